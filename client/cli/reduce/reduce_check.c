//  reduce_check: refuses options of a mapreduce that contradict each other or do nothing
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/reduce/reduce_check.h"

#include <string.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/command_options.h"

#define BROKER "a permanent broker: stint-broker &"

//  Returns true if ":::" stands between two inputs.

static bool
s_has_two (const command_call_t *call)
{
    bool two = false;
    for (int at = 0; at < call->count; at++)
        two |= strcmp (call->words [at], ":::") == 0;
    return two;
}

//  Returns true if the reduce program reads the two sides of a join.

static bool
s_joins (const reduce_wish_t *wish)
{
    return wish->reduce && strstr (wish->reduce, "{1}") && strstr (wish->reduce, "{2}");
}

int
reduce_check_options (const command_call_t *call)
{
    const reduce_wish_t *wish = &call->reduce;
    bool two = s_has_two (call);
    bool open = strcmp (call->words [0], ":::") == 0
                || strcmp (call->words [call->count - 1], ":::") == 0;
    bool sums = wish->count || wish->sum;
    const command_mistake_t mistakes [] = {
        {(wish->reduce != NULL) + wish->count + wish->sum > 1,
         "use only one of --reduce, --count and --sum", NULL},
        {wish->combine && sums, "--count and --sum need no --combine", NULL},
        {call->local && (call->batch || call->broker),
         "--local uses a temporary broker, so --batch and --broker cannot be used", BROKER},
        {call->local && call->terms.needs, "--needs does not work with --local", BROKER},
        {open, "\":::\" must separate two inputs", "as in: orders.tsv ::: customers.tsv"},
        {wish->map2 && !two, "--map2 is for the input after \":::\", and there is none",
         "as in: orders.tsv ::: customers.tsv"},
        {two && !s_joins (wish),
         "two inputs need --reduce with {1} and {2}, the lines of each",
         "as in: --reduce 'join {1} {2}'"},
    };
    return command_check (call, mistakes, sizeof mistakes / sizeof *mistakes);
}

void
reduce_check_places (const command_call_t *call)
{
    static const char *const places [] = {"{/}", "{.}", "{//}", "{/.}"};
    const char *map = call->reduce.map ? call->reduce.map : "";
    for (size_t at = 0; at < sizeof places / sizeof *places; at++) {
        if (!strstr (map, places [at]) || strstr (map, "parallel"))
            continue;
        command_notice (call,
                        "--map: %s is not replaced; the file of a piece is "
                        "\"$STINT_FILE\", and its name\n       \"${STINT_FILE##*/}\"",
                        places [at]);
        return;
    }
}
