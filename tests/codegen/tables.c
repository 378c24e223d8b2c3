//  tables: writes the parts of files that repeat a table of the code
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: tables write FILE...        write them
//         tables check FILE...        fail if one of them differs from its table

#include "tests/codegen/tables.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define TABLE_ROW(name) {#name, table_##name},

static const struct {
    const char *name;
    void (*print) (FILE *out);
} s_tables [] = {TABLES (TABLE_ROW)};

//  Prints the table that a line begins. Returns false if there is none with this name.

static bool
s_print (const char *name, size_t size, FILE *out)
{
    for (size_t index = 0; index < sizeof s_tables / sizeof s_tables [0]; index++) {
        if (strlen (s_tables [index].name) == size
            && memcmp (s_tables [index].name, name, size) == 0) {
            s_tables [index].print (out);
            return true;
        }
    }
    return false;
}

//  Copies a file, with its tables as they should be. Returns what is wrong with it, or
//  null.

static const char *
s_copy (FILE *in, FILE *out)
{
    static const char begin [] = "begin table ";
    const char *fault = NULL;
    char *line = NULL;
    size_t size = 0;
    bool inside = false;
    while (!fault && getline (&line, &size, in) > 0) {
        inside = inside && !strstr (line, "end table");
        if (inside)
            continue;
        fputs (line, out);
        const char *name = strstr (line, begin);
        if (!name)
            continue;
        name += sizeof begin - 1;
        inside = s_print (name, strcspn (name, ": \n"), out);
        if (!inside)
            fault = "names a table that is not in tests/codegen/tables.h";
    }
    free (line);
    return fault ? fault : inside ? "has a table without an end" : NULL;
}

static bool
s_is (const char *path, const char *text, size_t size)
{
    FILE *file = fopen (path, "r");
    bool same = file != NULL;
    for (size_t at = 0; same && at < size; at++)
        same = getc (file) == (unsigned char) text [at];
    same = same && getc (file) == EOF;
    if (file)
        fclose (file);
    return same;
}

//  Writes the tables of a file, or only looks at them. Returns false after a message.

static bool
s_update (const char *path, bool write)
{
    char *text = NULL;
    size_t size = 0;
    FILE *file = fopen (path, "r");
    FILE *out = open_memstream (&text, &size);
    const char *fault = file && out ? s_copy (file, out) : "cannot be read";
    if (file)
        fclose (file);
    if (out)
        fclose (out);
    if (!fault && !s_is (path, text, size)) {
        file = write ? fopen (path, "w") : NULL;
        if (!write)
            fault = "differs from a table of the code; `make tables` writes it";
        else if (!file || fwrite (text, 1, size, file) != size || fclose (file) != 0)
            fault = "cannot be written";
        else
            printf ("%s: written\n", path);
    }
    if (fault)
        fprintf (stderr, "%s: %s\n", path, fault);
    free (text);
    return !fault;
}

int
main (int argc, char *argv [])
{
    if (argc < 3 || (strcmp (argv [1], "write") != 0 && strcmp (argv [1], "check") != 0)) {
        fputs ("usage: tables write|check FILE...\n", stderr);
        return 64;
    }
    bool good = true;
    for (int index = 2; index < argc; index++)
        good = s_update (argv [index], strcmp (argv [1], "write") == 0) && good;
    return good ? 0 : 1;
}
