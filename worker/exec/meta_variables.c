//  meta_variables: the metadata of a task as variables for its program
//  SPDX-License-Identifier: MPL-2.0

#include "worker/exec/meta_variables.h"
#include "common/containers/stint_memory.h"
#include "common/text/stint_text.h"
#include "worker/exec/environment.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PREFIX "STINT_META"

bool
meta_variables_are (const char *variable)
{
    return strncmp (variable, "TRACEPARENT=", 12) == 0
           || strncmp (variable, "TRACESTATE=", 11) == 0
           || strncmp (variable, PREFIX "=", sizeof PREFIX) == 0
           || strncmp (variable, PREFIX "_", sizeof PREFIX) == 0;
}

//  Writes a text in quotes. Metadata is UTF-8 without control characters, so that only
//  quotes and backslashes need to be escaped, and blanks if the text must be a word.

static void
s_write_json (FILE *file, stint_bytes_t text, bool word)
{
    putc ('"', file);
    for (size_t at = 0; at < text.size; at++) {
        if (text.data [at] == ' ' && word) {
            fputs ("\\u0020", file);
            continue;
        }
        if (text.data [at] == '"' || text.data [at] == '\\')
            putc ('\\', file);
        putc (text.data [at], file);
    }
    putc ('"', file);
}

//  Returns the metadata as a JSON object with texts around it.

static char *
s_make_json (const char *before, stint_bytes_t meta, bool word, char end)
{
    char *text = NULL;
    size_t size = 0;
    uint32_t count;
    stint_reader_t reader = stint_meta_open (meta, &count);
    FILE *file = stint_open_text (&text, &size);
    fprintf (file, "%s{", before);
    for (uint32_t at = 0; at < count; at++) {
        if (at > 0)
            putc (',', file);
        s_write_json (file, stint_read_bytes (&reader), word);
        putc (':', file);
        s_write_json (file, stint_read_bytes (&reader), word);
    }
    putc ('}', file);
    if (end)
        putc (end, file);
    if (fclose (file) != 0)
        abort ();
    return text;
}

//  Returns "PREFIXNAME=value".

static char *
s_make (const char *prefix, stint_bytes_t name, stint_bytes_t value)
{
    char *text = NULL;
    size_t size = 0;
    FILE *file = stint_open_text (&text, &size);
    environment_put_name (file, prefix, name);
    fprintf (file, "=%.*s", (int) value.size, (const char *) value.data);
    if (fclose (file) != 0)
        abort ();
    return text;
}

char *
meta_variables_word (stint_bytes_t meta, char end)
{
    return s_make_json ("", meta, true, end);
}

void
meta_variables_make (stint_bytes_t meta, char *variables [META_VARIABLES + 1])
{
    uint32_t count;
    size_t made = 0;
    stint_reader_t reader = stint_meta_open (meta, &count);
    if (count > 0)
        variables [made++] = s_make_json (PREFIX "=", meta, false, '\0');
    for (uint32_t at = 0; at < count; at++) {
        stint_bytes_t name = stint_read_bytes (&reader);
        stint_bytes_t value = stint_read_bytes (&reader);
        bool traces = stint_text_is (name, STINT_TRACE_PARENT)
                      || stint_text_is (name, STINT_TRACE_STATE);
        char *variable = s_make (traces ? "" : PREFIX "_", name, value);
        variables [made] = NULL;
        if (environment_has (variables, variable))
            free (variable);
        else
            variables [made++] = variable;
    }
    variables [made] = NULL;
}
