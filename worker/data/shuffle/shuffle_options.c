//  shuffle_options: the command lines of stint-data map and stint-data reduce
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/shuffle/shuffle_options.h"
#include "common/config/stint_arguments.h"
#include "common/proto/stint_piece.h"
#include "worker/data/shuffle/shuffle_store.h"

#include <stdio.h>
#include <string.h>

#define SHELL_MAX 131071                  //  Longest argument on Linux
#define MEMORY_LEAST ((int64_t) 1 << 20)  //  Least value of --memory
#define MEMORY_MOST ((int64_t) 64 << 30)  //  Largest value: see shuffle_sort_record
#define FIELDS_MOST 1000                  //  Largest value of --key
#define WORDS_MOST 16                     //  Rows of a table

enum {
    PIECE,
    PARTITIONS,
    STORE,
    NAME,
    MAP,
    REDUCE,
    OUT,
    KEY,
    TAB,
    COMBINE,
    COUNT,
    SUM,
    MEMORY
};

#define TEXT(name, most, argument, help)                                                   \
    {                                                                                      \
        name, STINT_OPTION_TEXT, NULL, 1, most, NULL, name, 0, NULL, false, argument, help \
    }

static const stint_option_t s_options [] = {
    [PIECE] =
        TEXT ("piece", SHELL_MAX, "PIECE",
              "piece to map, such as '0+* lines /data/x'; separate several with newlines"),
    [PARTITIONS] = {"partitions", STINT_OPTION_COUNT, "1", 1, SHUFFLE_PARTITIONS_MAX, NULL,
                    "partitions", 0, NULL, false, "N", "number of partitions"},
    [STORE] = TEXT ("store", STINT_PIECE_LOCATION_MAX, "PREFIX",
                    "directory or URL for the partitions"),
    [NAME] = TEXT ("name", 255, "NAME", "name of the file with the partitions"),
    [MAP] =
        TEXT ("map", SHELL_MAX, "SHELL",
              "program that reads records and writes lines (default: copy the records)"),
    [REDUCE] = TEXT ("reduce", SHELL_MAX, "SHELL",
                     "program that reads the sorted lines; in a join, {1} and {2} are "
                     "files with the lines of each side"),
    [OUT] = TEXT ("out", STINT_PIECE_LOCATION_MAX, "LOCATION",
                  "path or URL of the output; without it, standard output"),
    [KEY] = {"key", STINT_OPTION_COUNT, "1", 0, FIELDS_MOST, NULL, "key", 0, NULL, false,
             "K", "the key of a line is its first K fields; 0: the whole line"},
    [TAB] = TEXT ("tab", 2, "CHAR", "field separator (default tab)"),
    [COMBINE] = TEXT ("combine", SHELL_MAX, "SHELL",
                      "program that pre-aggregates each sorted partition"),
    [COUNT] = {"count", STINT_OPTION_BOOLEAN, "no", 0, 0, NULL, "count", 0, NULL, false,
               NULL, "count the lines of each key; prints KEY<TAB>COUNT"},
    [SUM] = {"sum", STINT_OPTION_BOOLEAN, "no", 0, 0, NULL, "sum", 0, NULL, false, NULL,
             "sum the last field for each key; prints KEY<TAB>SUM"},
    [MEMORY] = {"memory", STINT_OPTION_SIZE, "256M", MEMORY_LEAST, MEMORY_MOST, NULL,
                "memory", 0, NULL, false, "SIZE",
                "memory limit; further lines spill to $TMPDIR"},
};

static const int s_map [] = {PIECE, PARTITIONS, STORE, NAME, MAP,    KEY,
                             TAB,   COMBINE,    COUNT, SUM,  MEMORY, -1};
static const int s_reduce [] = {REDUCE, OUT, KEY, TAB, COUNT, SUM, MEMORY, -1};

static int
s_help (const char *command, const stint_option_t *const *rows, size_t count)
{
    const char *example = strcmp (command, "map") == 0
                              ? "--piece '0+* lines /data/log' --store /data/tmp --name m1"
                              : "--reduce 'uniq -c' < partitions.txt";
    printf ("usage: stint-data %s OPTION...\n\n    stint-data %s %s\n\nOptions:\n", command,
            command, example);
    for (size_t at = 0; at < count; at++)
        stint_option_print_help (rows [at], rows [at]->initial, stdout);
    return DATA_OK;
}

//  Reads the byte between two fields. "\t" and "\0" are allowed because a shell cannot pass
//  a null and people cannot type a tab.

static bool
s_read_tab (const char *text, uint8_t *tab)
{
    if (text [0] == '\\' && text [1]) {
        *tab = text [1] == 't' ? '\t' : '\0';
        return text [1] == 't' || text [1] == '0';
    }
    *tab = (uint8_t) text [0];
    return text [1] == '\0' && text [0] != '\n';
}

//  Sets the member for an option whose value is valid. Returns false if the text is not.

static bool
s_set (shuffle_options_t *options, int row, const char *text, int64_t number)
{
    const char **texts [] = {[PIECE] = &options->piece,
                             [STORE] = &options->store,
                             [NAME] = &options->name,
                             [MAP] = &options->program,
                             [REDUCE] = &options->program,
                             [OUT] = &options->out,
                             [COMBINE] = &options->plan.combine,
                             [MEMORY] = NULL};
    shuffle_plan_t *plan = &options->plan;
    if (texts [row])
        *texts [row] = text;
    else if (row == PARTITIONS)
        plan->partitions = (uint32_t) number;
    else if (row == KEY)
        plan->key.fields = (uint32_t) number;
    else if (row == MEMORY)
        plan->memory = (size_t) number;
    else if (row == TAB)
        return s_read_tab (text, &plan->key.tab);
    else if (number != 0 || plan->sum == (row == COUNT ? SHUFFLE_COUNT : SHUFFLE_SUM))
        plan->sum = number == 0    ? SHUFFLE_LINES
                    : row == COUNT ? SHUFFLE_COUNT
                                   : SHUFFLE_SUM;
    return true;
}

static int
s_read_all (const char *command, stint_arguments_t *line, shuffle_options_t *options)
{
    char problem [STINT_OPTION_PROBLEM_MAX];
    stint_argument_t found;
    while ((found = stint_arguments_next (line)) != STINT_ARGUMENT_END) {
        int64_t number = 0;
        if (found == STINT_ARGUMENT_WORD)
            return data_fail (DATA_USAGE, "%s: \"%s\" is not an option", command,
                              line->text);
        if (found == STINT_ARGUMENT_WRONG)
            return data_fail (DATA_USAGE, "%s: %s", command, line->text);
        if (!stint_option_read (line->option, line->text, &number, problem))
            return data_fail (DATA_USAGE, "%s: --%s: %s", command, line->option->flag,
                              problem);
        if (!s_set (options, (int) (line->option - s_options), line->text, number))
            return data_fail (DATA_USAGE, "%s: --tab: name one character, or \\t or \\0",
                              command);
    }
    if (line->at < line->argc)
        return data_fail (DATA_USAGE, "%s: \"%s\" is not an option", command,
                          line->argv [line->at]);
    return -1;
}

int
shuffle_options_read (const char *command, int count, char **words,
                      shuffle_options_t *options)
{
    const int *wanted = strcmp (command, "map") == 0 ? s_map : s_reduce;
    const stint_option_t *rows [WORDS_MOST];
    size_t rows_count = 0;
    for (; wanted [rows_count] >= 0; rows_count++)
        rows [rows_count] = &s_options [wanted [rows_count]];
    *options = (shuffle_options_t){
        .plan = {.key = {1, '\t', false}, .partitions = 1, .memory = (size_t) 256 << 20}};
    if (count > 0 && (strcmp (words [0], "--help") == 0 || strcmp (words [0], "-h") == 0))
        return s_help (command, rows, rows_count);
    stint_arguments_t line = {
        .argv = words, .argc = count, .options = rows, .count = rows_count};
    int code = s_read_all (command, &line, options);
    const char *other = options->plan.combine ? "--combine" : "--reduce";
    if (code < 0 && options->plan.sum != SHUFFLE_LINES
        && (options->plan.combine || (wanted == s_reduce && options->program)))
        return data_fail (DATA_USAGE, "%s: choose one of --count, --sum and %s", command,
                          other);
    return code;
}
