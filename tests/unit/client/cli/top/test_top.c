//  Tests of stint top: rates, order, and frames that fit the terminal
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/top/top_draw.h"
#include "client/cli/top/top_screen.h"
#include "client/shared/alerts/alert_list.h"
#include "client/shared/print/text.h"
#include "common/proto/stint_pack.h"

static top_state_t s_state;
static stint_writer_t s_writer;
static char s_lines [300][400];
static size_t s_count;

static void
s_begin (void)
{
    s_state = (top_state_t){.tables = {top_groups, top_workers, top_batches}};
    s_count = 0;
}

static void
s_end (void)
{
    for (size_t at = 0; at < TOP_TABLES; at++)
        top_table_clear (&s_state.tables [at]);
    alerts_clear (&s_state.alerts);
    free (s_state.page);
    stint_writer_clear (&s_writer);
}

TestSuite (top, .init = s_begin, .fini = s_end);

//  Takes a sample of `count` groups: group gN has N ready tasks, and has finished N tasks
//  for each second since the beginning.

static void
s_sample (uint32_t count, uint64_t now)
{
    s_writer.size = 0;
    stint_write_map (&s_writer, 1);
    stint_write_text (&s_writer, "groups");
    stint_write_array (&s_writer, count);
    for (uint32_t at = 0; at < count; at++) {
        char name [20];
        snprintf (name, sizeof name, "g%u", at);
        stint_write_map (&s_writer, 3);
        stint_write_text (&s_writer, "group");
        stint_write_text (&s_writer, name);
        stint_write_text (&s_writer, "ready");
        stint_write_number (&s_writer, at);
        stint_write_text (&s_writer, "finished");
        stint_write_number (&s_writer, at * now / 1000);
    }
    top_table_begin (&s_state.tables [TOP_GROUPS], (int64_t) now);
    top_table_take (&s_state.tables [TOP_GROUPS], stint_writer_bytes (&s_writer));
    top_state_arrange (&s_state);
}

Test (top, rates_come_from_two_samples)
{
    s_sample (10, 1000);
    cr_expect_eq (top_table_sum (&s_state.tables [TOP_GROUPS], "finished", TOP_RATE), 0);
    s_sample (12, 3000);
    cr_expect_eq (top_table_sum (&s_state.tables [TOP_GROUPS], "finished", TOP_RATE), 450);
}

Test (top, the_selection_stays_at_its_row_when_the_order_changes)
{
    cr_expect (top_state_sort_by (&s_state, "ready"));
    s_sample (10, 1000);
    top_state_select (&s_state, 1);
    cr_expect_str_eq (top_state_row (&s_state)->name, "g8");
    s_sample (20, 2000);
    cr_expect_str_eq (top_state_row (&s_state)->name, "g8");
    cr_expect_eq (s_state.selected, 11);
    snprintf (s_state.filter, sizeof s_state.filter, "G1");
    top_state_arrange (&s_state);
    cr_expect_eq (top_state_count (&s_state), 11);
    cr_expect_not (top_state_sort_by (&s_state, "nothing"));
}

static void
s_keep (void *context, const char *line)
{
    size_t width = *(const size_t *) context;
    cr_assert_lt (s_count, 300);
    top_screen_cut (line, width, false, s_lines [s_count], sizeof s_lines [0]);
    s_count++;
}

static void
s_draw (size_t width, size_t height)
{
    s_count = 0;
    top_draw (&s_state, &(top_paper_t){width, height, s_keep, s_keep, &width});
}

Test (top, frames_fit_any_terminal)
{
    s_sample (200, 1000);
    for (int at = 0; at < 9; at++)
        alert_say (alert_add (&s_state.alerts, "full", ALERT_WAITS, "g"), "alert %d", at);
    for (s_state.view = TOP_GROUPS; s_state.view < TOP_VIEWS; s_state.view++) {
        for (size_t height = 4; height < 60; height++) {
            s_draw (20 + height * 2, height);
            cr_expect_leq (s_count, height, "view %d: %zu lines of %zu", (int) s_state.view,
                           s_count, height);
        }
    }
}

Test (top, a_narrow_terminal_shows_the_most_important_columns)
{
    s_sample (3, 1000);
    s_draw (30, 24);
    cr_expect_str_eq (s_lines [3], "GROUP        READY  RUNNING  ");
    s_draw (80, 24);
    cr_expect (strstr (s_lines [3], "WORKERS"));
    cr_expect_leq (strlen (s_lines [3]), 80);
}

Test (top, the_selected_row_is_always_visible)
{
    s_sample (200, 1000);
    for (size_t place = 0; place < 400; place += 37) {
        char name [160];
        bool seen = false;
        top_state_select (&s_state, place);
        s_draw (80, 24);
        snprintf (name, sizeof name, "%s ", top_state_row (&s_state)->name);
        for (size_t at = 4; at < s_count; at++)
            seen |= strncmp (s_lines [at], name, strlen (name)) == 0;
        cr_expect (seen, "%s", name);
    }
}

Test (top, lines_are_cut_after_characters_not_after_bytes_or_attributes)
{
    char text [40];
    top_screen_cut (TOP_RED "\xc3\xa4"
                            "bc" TOP_PLAIN "def",
                    4, true, text, sizeof text);
    cr_expect_str_eq (text, TOP_RED "\xc3\xa4"
                                    "bc" TOP_PLAIN "d");
    top_screen_cut (TOP_RED "abc" TOP_PLAIN "def", 2, false, text, sizeof text);
    cr_expect_str_eq (text, "ab");
    top_screen_cut ("abcdef", 80, true, text, 4);
    cr_expect_str_eq (text, "abc");
}
