//  tables_records: the stored format of the journal, in the manual
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/journal/record.h"
#include "tests/codegen/tables.h"
#include "tests/codegen/tables_markdown.h"

static void
s_version (FILE *out, int version, int options, int settings, const char *release)
{
    fprintf (out, "| %d | %d | %d | ", version, options, settings);
    fprintf (out, *release ? "`%s` |\n" : "%sNone |\n", release);
}

#define VERSION(version, fields, options, words, settings, release)                        \
    s_version (out, version, options, settings, release);

void
table_record_versions (FILE *out)
{
    markdown_table (out, "Version | Options | Settings | Release");
    RECORD_VERSIONS (VERSION)
}

#define ENCODING(NAME, type, form) fputs ("| " #NAME " | " form " |\n", out);

void
table_record_encodings (FILE *out)
{
    markdown_table (out, "Encoding | Stored form");
    RECORD_ENCODINGS (ENCODING)
}

#define RULE_ALWAYS ""
#define RULE_SUBJECT ", required"
#define RULE_SINCE(version) ", since " #version
#define RULE_IF_SET(version) ", optional, since " #version
#define RULE_ONLY_IN(NAME) ", only in " #NAME

#define GATE_OPEN ""
#define GATE_ASK ""
#define GATE_REFUSE(...) ""
#define GATE_WRAP " The record is wrapped."
#define GATE_WRAP_AND_REFUSE(...) GATE_WRAP

#define LIST(...) #__VA_ARGS__
#define FIELD(name, AS, rule, meaning)                                                     \
    "| `" #name "` | " #AS RULE_##rule " | " meaning " |\n",
#define EITHER(name, others, AS, meaning)                                                  \
    "| `" #name ", " LIST others "` | " #AS " | " meaning " |\n",
#define HEADING(NAME, number, meaning) "\n### " #number ": " #NAME "\n\n" meaning "."
#define KIND(NAME, number, name, gate, meaning, ...)                                       \
    HEADING (NAME, number, meaning) GATE_##gate "\n", NULL, __VA_ARGS__
#define VARIANT(NAME, number, BASE, gate, meaning) HEADING (NAME, number, meaning) "\n",

void
table_record_kinds (FILE *out)
{
    //  Null stands for the head of a table
    static const char *const parts [] = {
        RECORD_TABLE (KIND, VARIANT, FIELD, EITHER, RECORD_NO_ROW)};
    for (size_t index = 0; index < sizeof parts / sizeof *parts; index++) {
        if (parts [index])
            fputs (parts [index], out);
        else
            markdown_table (out, "Field | Encoding | Meaning");
    }
}
