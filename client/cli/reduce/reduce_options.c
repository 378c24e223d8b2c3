//  reduce_options: the options of mapreduce, and checks that they fit together
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/reduce/reduce_options.h"

#include <string.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/command_options.h"
#include "client/cli/reduce/reduce_plan.h"

#define BROKER "a permanent broker: stint-broker &"

#define OPTIONS_TYPE reduce_options_t

const command_option_t reduce_options [] = {
    OPTION_TEXT ("map", 'm', map, "SHELL",
                 "program to run on each piece (default: copy its lines)"),
    OPTION_TEXT ("map2", 0, map2, "SHELL",
                 "map program for the second input, after \":::\""),
    OPTION_TEXT ("reduce", 'r', reduce, "SHELL",
                 "program for the sorted lines of each partition"),
    OPTION_SWITCH ("count", 'c', count, "count the lines of each key"),
    OPTION_SWITCH ("sum", 's', sum, "add up the last field of each key"),
    OPTION_TEXT ("combine", 0, combine, "SHELL",
                 "program that pre-aggregates the output of --map"),
    OPTION_COUNT ("key", 0, key, "N", 0, 1000,
                  "number of key fields (default 1); 0: the whole line"),
    OPTION_TEXT ("separator", 't', separator, "CHAR", "field separator (default tab)"),
    OPTION_PATH ("out", 'o', out, "PLACE",
                 "write result files to this location, and print their names"),
    OPTION_PATH ("shuffle", 0, shuffle, "PLACE",
                 "directory or URL for temporary files, shared by all workers"),
    OPTION_SWITCH ("local", 0, local, "start a broker and a worker for this run"),
    OPTION_COUNT ("jobs", 'j', jobs, "N", 1, 1000,
                  "maximum concurrent programs (default with --local: one per CPU)"),
    OPTION_TEXT ("group", 'g', group, "GROUP",
                 "the group of the workers (default " REDUCE_GROUP ")"),
    OPTION_TEXT ("batch", 0, batch, "NAME",
                 "name the batch, so that the run can be resumed"),
    OPTION_COUNT ("attempts", 0, terms.max_attempts, "N", 1, 1000,
                  "maximum attempts for each task (default 1)"),
    OPTION_TEXT ("needs", 0, terms.needs, "WORDS",
                 "resources and labels that workers must offer, such as 'mem=4 zone=eu'"),
    OPTION_TEXT (
        "records", 0, records, "KIND",
        "record format: lines (default), rows or end=HEX, optionally with ,header"),
    OPTION_ROW (SIZE, "split", 0, split, "SIZE", 1, INT64_MAX,
                "size of a piece (default: up to 64M)"),
    OPTION_COUNT ("partitions", 0, partitions, "N", 1, REDUCE_PARTITIONS_MAX,
                  "number of partitions (default: based on input size and workers)"),
    OPTION_ROW (SIZE, "memory", 0, memory, "SIZE", 1 << 20, INT64_MAX,
                "memory for sorting in each program"),
    OPTIONS_END,
};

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
s_joins (const reduce_options_t *options)
{
    return options->reduce && strstr (options->reduce, "{1}")
           && strstr (options->reduce, "{2}");
}

int
reduce_options_check (const command_call_t *call)
{
    const reduce_options_t *options = call->options;
    bool two = s_has_two (call);
    bool open = strcmp (call->words [0], ":::") == 0
                || strcmp (call->words [call->count - 1], ":::") == 0;
    bool sums = options->count || options->sum;
    const command_mistake_t mistakes [] = {
        {(options->reduce != NULL) + options->count + options->sum > 1,
         "use only one of --reduce, --count and --sum", NULL},
        {options->combine && sums, "--count and --sum need no --combine", NULL},
        {options->local && (options->batch || call->broker),
         "--local uses a temporary broker, so --batch and --broker cannot be used", BROKER},
        {options->local && options->shuffle && strstr (options->shuffle, "://"),
         "with --local, temporary files stay on this machine, so --shuffle cannot be a URL",
         "leave out --shuffle, or name a directory"},
        {open, "\":::\" must separate two inputs", "as in: orders.tsv ::: customers.tsv"},
        {two && !s_joins (options),
         "two inputs need --reduce with {1} and {2}, the lines of each",
         "as in: --reduce 'join {1} {2}'"},
    };
    return command_check (call, mistakes, sizeof mistakes / sizeof *mistakes);
}

bool
reduce_options_has_rows (const reduce_options_t *options)
{
    return options->records && strncmp (options->records, "rows", 4) == 0;
}

void
reduce_options_warn (const command_call_t *call)
{
    const reduce_options_t *options = call->options;
    static const char *const places [] = {"{/}", "{.}", "{//}", "{/.}"};
    const char *map = options->map ? options->map : "";
    const command_mistake_t mistakes [] = {
        {options->local && options->terms.needs, "--needs has no effect with --local",
         BROKER},
        {options->map2 && !s_has_two (call),
         "--map2 is for the input after \":::\", and there is none",
         "as in: orders.tsv ::: customers.tsv"},
    };
    command_warn (call, mistakes, sizeof mistakes / sizeof *mistakes);
    if (reduce_options_has_rows (options) && options->reduce && !options->map
        && !options->separator && options->key != 0)
        command_notice (
            call, "--records rows: without --separator, the key of a row ends at a tab\n"
                  "       for --reduce to get rows that are grouped by a field of CSV: "
                  "--separator ,");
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
