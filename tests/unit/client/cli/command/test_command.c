//  Tests of the command line of stint: the table of commands and their arguments
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <criterion/redirect.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/call/command_find.h"
#include "client/cli/command/command_hold.h"
#include "client/cli/command/command_line.h"
#include "client/cli/command/command_table.h"
#include "client/cli/map/map_options.h"

#define WORDS_MAX 16

static command_call_t s_call;

//  Parses a command line that is given as one text, with blanks between the words.

static int
s_parse (const char *line)
{
    static char text [256];
    static char *words [WORDS_MAX + 1];
    int count = 0;
    snprintf (text, sizeof text, "%s", line);
    for (char *at = text; *at && count < WORDS_MAX;) {
        words [count++] = at;
        at += strcspn (at, " ");
        if (*at)
            *at++ = 0;
    }
    words [count] = NULL;
    free (s_call.options);
    s_call = (command_call_t){.command = NULL};
    return command_parse (&s_call, count, words);
}

static const map_options_t *
s_map (void)
{
    return s_call.options;
}

static const hold_options_t *
s_lock (void)
{
    return s_call.options;
}

//  Returns the value of an option of a command whose struct is private.

static const void *
s_value (const char *flag)
{
    const command_option_t *option = s_call.command->options [0].rows;
    while (strcmp (option->row.flag, flag) != 0)
        option++;
    return (const char *) s_call.options + option->offset;
}

static void
s_expect_command (const char *name, int count)
{
    cr_assert_not_null (s_call.command);
    cr_expect_str_eq (s_call.command->name, name);
    cr_expect_eq (s_call.count, count);
}

//  Each test needs its own process, because Criterion redirects standard error only once.
Test (command, alone_it_is_no_command)
{
    cr_assert_eq (s_parse ("stint"), COMMAND_OK);
    cr_expect_null (s_call.command);
}

Test (command, options_stand_before_and_behind_the_command)
{
    cr_assert_eq (s_parse ("stint -b ipc:///x --json push -v resize --wait a.jpg"),
                  COMMAND_OK);
    s_expect_command ("push", 2);
    cr_expect_str_eq (s_call.broker, "ipc:///x");
    cr_expect (s_call.json && s_call.verbose && *(const bool *) s_value ("wait")
               && !s_call.quiet);
    cr_expect_str_eq (s_call.words [0], "resize");
    cr_expect_str_eq (s_call.words [1], "a.jpg");
}

Test (command, values_have_units_and_ranges)
{
    cr_assert_eq (s_parse ("stint map g --timeout=2m --window 10 -0u -oout"), COMMAND_OK);
    s_expect_command ("map", 1);
    cr_expect_eq (s_call.timeout_ms, 120000);
    cr_expect_eq (s_map ()->window, 10);
    cr_expect (s_map ()->null && s_map ()->unordered && !s_map ()->files);
    cr_expect_str_eq (s_map ()->out, "out");
}

Test (command, that_no_task_may_die_is_not_the_same_as_no_limit)
{
    cr_assert_eq (s_parse ("stint map g --max-failures 0 --then x -d"), COMMAND_OK);
    cr_expect_eq (s_map ()->max_failures, 0);
    cr_expect_str_eq (s_map ()->task.follow_success, "x");
    cr_expect (s_map ()->detach);
    cr_assert_eq (s_parse ("stint map g"), COMMAND_OK);
    cr_expect_eq (s_map ()->max_failures, -1);
}

Test (command, behind_two_dashes_nothing_is_an_option)
{
    cr_assert_eq (s_parse ("stint push g -- --wait"), COMMAND_OK);
    s_expect_command ("push", 2);
    cr_expect_str_eq (s_call.words [1], "--wait");
    cr_expect_not (*(const bool *) s_value ("wait"));
    cr_assert_eq (s_parse ("stint push g -"), COMMAND_OK);
    cr_expect_str_eq (s_call.words [1], "-");
}

Test (command, words_among_options_keep_their_order)
{
    cr_assert_eq (s_parse ("stint lock --count 2 a -n b -- -x c"), COMMAND_OK);
    s_expect_command ("lock", 4);
    cr_expect_str_eq (s_call.words [0], "a");
    cr_expect_str_eq (s_call.words [1], "b");
    cr_expect_str_eq (s_call.words [2], "-x");
    cr_expect_str_eq (s_call.words [3], "c");
    cr_expect_null (s_call.words [4]);
    cr_expect (s_lock ()->at_once);
}

Test (command, long_options_may_be_abbreviated)
{
    cr_assert_eq (s_parse ("stint --vers"), COMMAND_OK);
    cr_expect (s_call.version);
    cr_assert_eq (s_parse ("stint lock a --no --del=1s"), COMMAND_OK);
    cr_expect (s_lock ()->at_once);
    cr_expect_eq (s_lock ()->delay_ms, 1000);
    cr_assert_eq (s_parse ("stint --quiet push --no-quiet g"), COMMAND_OK);
    cr_expect_not (s_call.quiet);
}

Test (command, behind_a_program_nothing_is_an_option)
{
    cr_assert_eq (s_parse ("stint run -g gpus ls --json -q"), COMMAND_OK);
    s_expect_command ("run", 3);
    cr_expect_str_eq (*(const char *const *) s_value ("group"), "gpus");
    cr_expect_str_eq (s_call.words [1], "--json");
    cr_expect (!s_call.json && !s_call.quiet);
}

Test (command, help_needs_no_arguments)
{
    cr_assert_eq (s_parse ("stint push --help"), COMMAND_OK);
    cr_expect (s_call.help);
}

static void
s_expect_usage (const char *line, const char *text)
{
    cr_redirect_stderr ();
    cr_expect_eq (s_parse (line), COMMAND_USAGE, "%s", line);
    fflush (stderr);
    cr_expect_stderr_eq_str (text);
}

#define USAGE_MAP "       usage: stint map GROUP [FILE...]      more: stint help map\n"

Test (command, an_unknown_command_is_told_with_its_neighbour)
{
    s_expect_usage ("stint psuh x",
                    "stint: \"psuh\" is not a command; did you mean \"push\"?\n"
                    "       all commands: stint help\n");
}

Test (command, an_unknown_option_is_told_with_its_neighbour)
{
    s_expect_usage ("stint map g --windwo=3",
                    "stint: --windwo is not an option; did you mean --window?\n" USAGE_MAP);
}

Test (command, an_ambiguous_abbreviation_is_told)
{
    s_expect_usage ("stint --ver", "stint: --ver may be --verbose or --version\n"
                                   "       all commands: stint help\n");
}

Test (command, an_unknown_letter_is_told)
{
    s_expect_usage ("stint map g -ux", "stint: -x is not an option\n" USAGE_MAP);
}

Test (command, a_missing_value_is_told)
{
    s_expect_usage ("stint map g --window",
                    "stint: --window requires a value: --window N\n" USAGE_MAP);
}

Test (command, a_value_that_is_too_many_is_told)
{
    s_expect_usage ("stint map --json=1 g", "stint: --json takes no value\n" USAGE_MAP);
}

Test (command, a_number_out_of_its_range_is_told)
{
    s_expect_usage ("stint map g --window 1000001",
                    "stint: --window: 1000001 is out of range: from 1 to 1000000\n");
}

Test (command, a_duration_without_a_unit_is_told)
{
    s_expect_usage ("stint --timeout 5 ping",
                    "stint: --timeout: \"5\" is not a duration such as 500ms, 30s, 5m or "
                    "2h30m, 1ms or more; did you mean 5s?\n");
}

Test (command, an_empty_value_is_told)
{
    s_expect_usage ("stint --broker= ping",
                    "stint: --broker: its ENDPOINT is empty; give one, or leave the option "
                    "out\n       all commands: stint help\n");
}

Test (command, a_missing_argument_is_told)
{
    s_expect_usage ("stint map", "stint: map: an argument is missing\n" USAGE_MAP);
}

Test (command, an_argument_too_many_is_told)
{
    s_expect_usage ("stint show 1 2",
                    "stint: show: \"2\" is an unexpected argument\n"
                    "       usage: stint show ID      more: stint help show\n");
}

static void
s_expect_options (const command_option_t *option, size_t size)
{
    for (; option->row.flag; option++) {
        cr_expect_eq (option->row.argument == NULL,
                      option->row.type == STINT_OPTION_BOOLEAN);
        cr_expect_lt (option->offset, size);
        cr_expect_not_null (option->row.help, "%s", option->row.flag);
    }
}

static void
s_expect_lines (const command_t *command)
{
    for (const char *line = command->text; line && *line; line = strchr (line, '\n') + 1) {
        cr_assert_not_null (strchr (line, '\n'), "%s", command->name);
        cr_expect_leq (strcspn (line, "\n"), 84, "%s", command->name);
    }
}

Test (command, the_table_is_sound)
{
    for (const command_t *const *row = command_table (); *row; row++) {
        const command_t *command = *row;
        cr_expect_eq (command_find (command_table (), command->name), command);
        cr_expect_not_null (command->run);
        cr_expect_leq (strlen (command->summary), 66, "%s", command->name);
        cr_expect (command->summary [0] >= 'a' && command->summary [0] <= 'z');
        s_expect_lines (command);
        for (size_t at = 0; at < COMMAND_TABLES && command->options [at].rows; at++)
            s_expect_options (command->options [at].rows,
                              command->options_size - command->options [at].offset);
    }
}
