//  map_halt: decides when --halt stops a map, as in --halt now,fail=3
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/map/map_halt.h"

#include <string.h>

#include "client/cli/call/command_call.h"
#include "common/text/stint_units.h"

#define TOTAL_MIN 100  //  Percentages refer to at least this many tasks

//  Removes a word from the beginning of a text. Returns false if the text does not begin
//  with the word.

static bool
s_take (const char **text, const char *word)
{
    size_t size = strlen (word);
    if (strncmp (*text, word, size) != 0)
        return false;
    *text += size;
    return true;
}

//  Reads a number such as "3", or a percentage such as "10%".

static bool
s_read_number (const char *text, map_halt_t *halt)
{
    int64_t number;
    halt->percent = strchr (text, '%') != NULL;
    if (!stint_units_parse_percent (text, &number) || number < 1
        || (halt->percent && number > 100))
        return false;
    halt->number = (uint64_t) number;
    return true;
}

int
map_halt_read (const char *text, map_halt_t *halt)
{
    const char *at = text;
    *halt = (map_halt_t){.why = HALT_NEVER};
    if (!text || strcmp (text, "never") == 0)
        return COMMAND_OK;
    halt->now = s_take (&at, "now,");
    if (halt->now || s_take (&at, "soon,"))
        halt->why = s_take (&at, "fail=")      ? HALT_FAIL
                    : s_take (&at, "success=") ? HALT_SUCCESS
                    : s_take (&at, "done=")    ? HALT_DONE
                                               : HALT_NEVER;
    if (halt->why != HALT_NEVER && s_read_number (at, halt))
        return COMMAND_OK;
    return command_fail (COMMAND_USAGE,
                         "as in: --halt now,fail=1 --halt soon,fail=10% "
                         "--halt now,success=1",
                         "--halt: \"%s\" is not soon or now, and then fail, success or "
                         "done=N",
                         text);
}

bool
map_halt_due (const map_halt_t *self, const progress_counts_t *counts)
{
    uint64_t count = self->why == HALT_FAIL      ? counts->failed
                     : self->why == HALT_SUCCESS ? counts->ended - counts->failed
                                                 : counts->ended;
    uint64_t total = counts->total > counts->pushed ? counts->total : counts->pushed;
    if (self->why == HALT_NEVER)
        return false;
    if (!self->percent)
        return count >= self->number;
    if (!counts->exact && total < TOTAL_MIN)
        total = TOTAL_MIN;
    return count > 0 && count * 100 >= self->number * total;
}
