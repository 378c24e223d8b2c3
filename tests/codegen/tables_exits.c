//  tables_exits: the exit codes in the manual
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/call/exit_codes.h"
#include "tests/codegen/tables.h"
#include "tests/codegen/tables_markdown.h"

#define PUT_EXIT(name, code, meaning) fprintf (out, "| %d | %s |\n", code, meaning);

void
table_exits_stint (FILE *out)
{
    markdown_table (out, "Status | Meaning");
    COMMAND_EXITS (PUT_EXIT)
    fputc ('\n', out);
}
