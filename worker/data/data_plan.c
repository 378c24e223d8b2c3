//  data_plan: lists the pieces of files for a client that cannot see them
//  SPDX-License-Identifier: MPL-2.0
//
//  Standard input is the payload of a task: "SIZE RECORDS", then a location in each line.
//  This command passes them to "stint-data list", which checks the locations.

#include "common/proto/stint_piece.h"
#include "worker/data/data_command.h"
#include "worker/data/source/data_under.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LOCATIONS_MAX 10000  //  Limit of locations
#define OWN_WORDS 5          //  Words between the roots and the locations

//  Clients that can read the versions of files ask for them in the metadata of the task.
#define WANTED "STINT_META_STINT_VERSION"

//  Cuts the first line off a text, and returns it.

static char *
s_cut_line (char **text)
{
    char *line = *text;
    *text = strchrnul (line, '\n');
    if (**text)
        *(*text)++ = 0;
    return line;
}

//  Splits the first line into two words, the size and the records. They are words of a
//  command line, so they must not look like options.

static bool
s_read_order (char *line, char **size, char **records)
{
    stint_piece_t piece;
    size_t digits = strspn (line, "0123456789");
    if (digits == 0 || line [digits] != ' ')
        return false;
    line [digits] = 0;
    *size = line;
    *records = line + digits + 1;
    return stint_piece_read_records (stint_bytes_of (*records), &piece);
}

//  Lists the locations in a text. `count` words with the roots precede them.

static int
s_list (int count, char **roots, char *text)
{
    char *words [2 * DATA_UNDER_MAX + OWN_WORDS + LOCATIONS_MAX];
    char **next = words + count;
    memcpy (words, roots, (size_t) count * sizeof *words);
    next [0] = (char *) "--split";
    next [2] = (char *) "--records";
    next [4] = (char *) "--";
    if (!s_read_order (s_cut_line (&text), &next [1], &next [3]))
        return data_fail (DATA_USAGE, "plan: the first line must be SIZE RECORDS");
    for (next += OWN_WORDS; *text; *next++ = s_cut_line (&text)) {
        if (next == words + count + OWN_WORDS + LOCATIONS_MAX)
            return data_fail (DATA_USAGE, "plan: more than %d locations; name a folder",
                              LOCATIONS_MAX);
    }
    if (getenv (WANTED))
        setenv ("STINT_PIECE_VERSIONS", "1", 1);
    return data_list.run ((int) (next - words), words);
}

static int
s_on_plan (int count, char **words)
{
    char *roots [DATA_UNDER_MAX];
    char *text = NULL;
    size_t room = 0;
    data_under_t under;
    int taken;
    if (data_help (&data_plan, count, words))
        return DATA_OK;
    const char *wrong = data_under_read (&under, roots, count, words, &taken);
    if (!wrong && taken < count)
        wrong = "the locations belong on standard input";
    //  This reads up to the end, unless there is a null byte, which no path can have.
    if (!wrong && (getdelim (&text, &room, 0, stdin) <= 0 || !feof (stdin)))
        wrong = "standard input is not a list of locations";
    int code =
        wrong ? data_fail (DATA_USAGE, "plan: %s", wrong) : s_list (taken, words, text);
    free (text);
    return code;
}

const data_command_t data_plan = {"plan", "[--under ROOT]...",
                                  "list the files that a task names on standard input",
                                  "--under /data < payload", s_on_plan};
