//  meta_variables: the metadata of a task as variables for its program
//  SPDX-License-Identifier: MPL-2.0

#include "worker/exec/meta_variables.h"
#include "common/containers/stint_memory.h"
#include "common/text/stint_json.h"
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

//  Returns the metadata as a JSON object with texts around it. `json` has the options.

static char *
s_make_json (const char *before, stint_bytes_t meta, stint_json_t json, char end)
{
    char *text = NULL;
    size_t size = 0;
    uint32_t count;
    stint_reader_t reader = stint_meta_open (meta, &count);
    json.file = stint_open_text (&text, &size);
    fputs (before, json.file);
    stint_json_object (&json, NULL);
    for (uint32_t at = 0; at < count; at++) {
        stint_json_key (&json, stint_read_bytes (&reader));
        stint_json_bytes (&json, NULL, stint_read_bytes (&reader));
    }
    stint_json_object_end (&json);
    if (end)
        putc (end, json.file);
    if (fclose (json.file) != 0)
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
    return s_make_json ("", meta, (stint_json_t){.escape_blanks = true}, end);
}

char *
meta_variables_header (stint_bytes_t meta)
{
    return s_make_json ("", meta, (stint_json_t){.escape_blanks = true, .ascii = true},
                        '\0');
}

void
meta_variables_make (stint_bytes_t meta, char *variables [META_VARIABLES + 1])
{
    uint32_t count;
    size_t made = 0;
    stint_reader_t reader = stint_meta_open (meta, &count);
    if (count > 0)
        variables [made++] = s_make_json (PREFIX "=", meta, (stint_json_t){0}, '\0');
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
