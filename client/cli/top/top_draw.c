//  top_draw: draws a frame of stint top as lines
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/top/top_draw.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/top/top_screen.h"
#include "client/shared/alerts/alert_order.h"
#include "client/shared/alerts/alert_print.h"
#include "client/shared/print/text.h"
#include "common/proto/stint_fields.h"

#define LINE_SIZE 2048  //  Size of a line with its attributes
#define NAME_LEAST 10   //  Least and largest width of the column of names
#define NAME_MOST 40
#define ALERTS_SHOWN 4  //  Most alerts above a table

//  ---------------------------------------------------------------------------------
//  Numbers

//  Writes a number in at most `width` characters: 123456, 1234k, 12M.

static void
s_count (uint64_t value, int width, char text [TEXT_NUMBER_SIZE])
{
    static const char units [] = " kMGTPE";
    size_t unit = 0;
    int size = snprintf (text, TEXT_NUMBER_SIZE, "%" PRIu64, value);
    while (size > width && unit + 2 < sizeof units) {
        value /= 1000;
        size = snprintf (text, TEXT_NUMBER_SIZE, "%" PRIu64 "%c", value, units [++unit]);
    }
}

static void
s_value (const top_column_t *column, uint64_t value, char text [TEXT_NUMBER_SIZE])
{
    static const struct {
        uint64_t ms;
        const char *name;
    } units [] = {{86400000, "d"}, {3600000, "h"}, {60000, "min"}, {1000, "s"}, {1, "ms"}};
    size_t unit = 0;
    if (column->kind == TOP_COUNT)
        s_count (value, column->width, text);
    else if (column->kind == TOP_RATE && value < 1000)
        snprintf (text, TEXT_NUMBER_SIZE, "%" PRIu64 ".%" PRIu64, value / 10, value % 10);
    else if (column->kind == TOP_RATE)
        s_count (value / 10, column->width, text);
    else if (value == 0)
        snprintf (text, TEXT_NUMBER_SIZE, "-");
    else {
        while (value < units [unit].ms)
            unit++;
        snprintf (text, TEXT_NUMBER_SIZE, "%" PRIu64 " %s", value / units [unit].ms,
                  units [unit].name);
    }
}

//  ---------------------------------------------------------------------------------
//  The head

static void
s_draw_totals (const top_state_t *state, const top_paper_t *paper)
{
    const top_table_t *groups = &state->tables [TOP_GROUPS];
    static const struct {
        const char *field;
        const char *name;
        top_kind_t kind;
    } sums [] = {{"ready", "ready", TOP_COUNT},    {"running", "running", TOP_COUNT},
                 {"dead", "dead", TOP_COUNT},      {"pushed", "pushed/s", TOP_RATE},
                 {"finished", "done/s", TOP_RATE}, {"failed", "failed/s", TOP_RATE}};
    char line [LINE_SIZE] = "";
    size_t size = 0;
    for (size_t at = 0; at < sizeof sums / sizeof sums [0]; at++) {
        char text [TEXT_NUMBER_SIZE];
        uint64_t sum = top_table_sum (groups, sums [at].field, sums [at].kind);
        s_value (&(top_column_t){.kind = sums [at].kind, .width = 9}, sum, text);
        size += (size_t) snprintf (
            line + size, sizeof line - size, "%s%s%s %s%s", at > 0 ? "   " : "",
            sum > 0 && sums [at].name [0] == 'd' && at == 2 ? TOP_RED : "", text,
            sums [at].name, sum > 0 && at == 2 ? TOP_PLAIN : "");
    }
    uint64_t retrying = top_table_sum (groups, FIELD_RETRYING, TOP_COUNT);
    if (retrying > 0)
        snprintf (line + size, sizeof line - size,
                  "   " TOP_YELLOW "%" PRIu64 " retrying" TOP_PLAIN, retrying);
    paper->add (paper->context, line);
}

static void
s_draw_alert (const top_paper_t *paper, const alert_t *alert, bool selected)
{
    char line [LINE_SIZE];
    const char *by = alert->maintenance ? alert->maintenance->by
                     : alert->seen      ? alert->seen->by
                                        : "";
    const char *color = selected                         ? TOP_REVERSE
                        : alert_is_quiet (alert)         ? ""
                        : alert->severity == ALERT_FAILS ? TOP_RED
                        : alert->severity == ALERT_WAITS ? TOP_YELLOW
                                                         : "";
    snprintf (line, sizeof line, "%s%-7s%s  %s%s%s%s", color, alert_label (alert),
              *color && !selected ? TOP_PLAIN : "", *by ? "by " : "", by, *by ? ": " : "",
              alert->text);
    paper->add (paper->context, line);
}

//  Draws the worst alerts. Returns the number of lines.

static size_t
s_draw_alerts (const top_state_t *state, const top_paper_t *paper)
{
    const alerts_t *alerts = &state->alerts;
    size_t room = paper->height == 0                 ? alerts->count
                  : paper->height / 6 < ALERTS_SHOWN ? paper->height / 6
                                                     : ALERTS_SHOWN;
    size_t shown = alerts->count <= room ? alerts->count : room > 0 ? room - 1 : 0;
    for (size_t at = 0; at < shown; at++)
        s_draw_alert (paper, &alerts->list [at], false);
    if (alerts->count <= room || room == 0)
        return shown;
    char line [80];
    snprintf (line, sizeof line, "         and %zu more: press a", alerts->count - shown);
    paper->add (paper->context, line);
    return room;
}

//  Draws the names of the views with the numbers of their rows.

static void
s_draw_views (const top_state_t *state, const top_paper_t *paper)
{
    static const char *const names [] = {"groups", "workers", "batches", "alerts"};
    char line [LINE_SIZE] = "";
    size_t size = 0;
    for (size_t view = 0; view < TOP_VIEWS; view++) {
        bool here = view == state->view;
        size_t count = view < TOP_TABLES ? state->tables [view].count : state->alerts.count;
        size += (size_t) snprintf (line + size, sizeof line - size, "%s %s %zu %s  ",
                                   here ? TOP_BOLD TOP_REVERSE : "", names [view], count,
                                   here ? TOP_PLAIN : "");
    }
    if (*state->filter || state->filtering)
        snprintf (line + size, sizeof line - size, "only: %s%s", state->filter,
                  state->filtering ? "_" : "");
    paper->add (paper->context, line);
}

//  ---------------------------------------------------------------------------------
//  Tables

typedef struct {
    int name;                  //  Width of the column of names
    bool shown [TOP_COLUMNS];  //  The column has room
} s_layout_t;

//  Cuts long names to half of the width, and leaves out the least important columns until
//  the others fit.

static s_layout_t
s_lay_out (const top_table_t *table, size_t width)
{
    s_layout_t layout = {.name = NAME_LEAST};
    for (size_t at = 0; at < table->shown; at++) {
        int size = (int) text_width (table->rows [table->order [at]].name);
        layout.name = size > layout.name ? size : layout.name;
    }
    int most = (int) width / 2 < NAME_MOST ? (int) width / 2 : NAME_MOST;
    most = most > NAME_LEAST ? most : NAME_LEAST;
    layout.name = layout.name < most ? layout.name : most;
    size_t taken = (size_t) layout.name;
    for (size_t at = 0; table->columns [at].head; at++) {
        layout.shown [at] = true;
        taken += 2 + (size_t) table->columns [at].width;
    }
    while (taken > width) {
        size_t least = TOP_COLUMNS;
        for (size_t at = 0; table->columns [at].head; at++) {
            if (layout.shown [at]
                && (least == TOP_COLUMNS
                    || table->columns [at].weight < table->columns [least].weight))
                least = at;
        }
        if (least == TOP_COLUMNS)
            break;
        layout.shown [least] = false;
        taken -= 2 + (size_t) table->columns [least].width;
    }
    return layout;
}

static void
s_draw_head (const top_table_t *table, const s_layout_t *layout, size_t sort,
             const top_paper_t *paper)
{
    char line [LINE_SIZE];
    size_t size = (size_t) snprintf (line, sizeof line, "%s%-*s%s",
                                     sort == 0 ? TOP_REVERSE : TOP_BOLD, layout->name,
                                     table->head, TOP_PLAIN);
    for (size_t at = 0; table->columns [at].head; at++) {
        if (layout->shown [at])
            size += (size_t) snprintf (line + size, sizeof line - size, "  %s%*s%s",
                                       sort == at + 1 ? TOP_REVERSE : TOP_BOLD,
                                       table->columns [at].width, table->columns [at].head,
                                       TOP_PLAIN);
    }
    snprintf (line + size, sizeof line - size, "  " TOP_BOLD "%s" TOP_PLAIN, table->note);
    paper->add (paper->context, line);
}

static void
s_draw_row (const top_table_t *table, const s_layout_t *layout, const top_row_t *row,
            bool selected, const top_paper_t *paper)
{
    char line [LINE_SIZE];
    char name [200];
    int blank = layout->name - (int) text_width (row->name);
    text_first_line (stint_bytes_of (row->name), (size_t) layout->name, name, sizeof name);
    size_t size =
        (size_t) snprintf (line, sizeof line, "%s%s%*s", selected ? TOP_REVERSE : "", name,
                           blank > 0 ? blank : 0, "");
    for (size_t at = 0; table->columns [at].head; at++) {
        const top_column_t *column = &table->columns [at];
        char text [TEXT_NUMBER_SIZE];
        bool bad = !selected && row->values [at] > 0
                   && (strcmp (column->field, "dead") == 0
                       || strcmp (column->field, "failed") == 0);
        if (!layout->shown [at])
            continue;
        s_value (column, row->values [at], text);
        size += (size_t) snprintf (line + size, sizeof line - size, "  %s%*s%s",
                                   bad ? TOP_RED : "", column->width, text,
                                   bad ? TOP_PLAIN : "");
    }
    snprintf (line + size, sizeof line - size, "  %s", row->note);
    paper->add (paper->context, line);
}

//  Scrolls so that the selected row is among `room` rows.

static void
s_scroll (top_state_t *state, size_t room)
{
    size_t count = top_state_count (state);
    if (state->selected < state->first)
        state->first = state->selected;
    if (state->selected >= state->first + room)
        state->first = state->selected + 1 - room;
    if (state->first + room > count)
        state->first = count > room ? count - room : 0;
}

static void
s_draw_table (top_state_t *state, const top_paper_t *paper, size_t room)
{
    const top_table_t *table = top_state_table (state);
    s_layout_t layout = s_lay_out (table, paper->width);
    s_draw_head (table, &layout, state->sorts [state->view], paper);
    s_scroll (state, room);
    for (size_t at = state->first; at < table->shown && at < state->first + room; at++)
        s_draw_row (table, &layout, &table->rows [table->order [at]],
                    paper->height > 0 && at == state->selected, paper);
}

//  Draws the list of alerts, and the actions of the selected one below it, with their keys.

static void
s_draw_list (top_state_t *state, const top_paper_t *paper, size_t room)
{
    const alerts_t *alerts = &state->alerts;
    const alert_t *chosen = top_state_alert (state);
    size_t actions = chosen ? chosen->action_count : 0;
    actions = actions < room ? actions : room - 1;
    room -= actions;
    s_scroll (state, room);
    if (alerts->count == 0)
        paper->add (paper->context, alerts_all_clear (alerts));
    for (size_t at = state->first; at < alerts->count && at < state->first + room; at++) {
        const alert_t *alert = &alerts->list [at];
        s_draw_alert (paper, alert, at == state->selected);
        for (size_t key = 0; key < actions && at == state->selected; key++) {
            char line [LINE_SIZE];
            snprintf (line, sizeof line, "      %zu  %s: %s", key + 1,
                      alert->actions [key].label, alert->actions [key].command);
            paper->add (paper->context, line);
        }
    }
}

//  ---------------------------------------------------------------------------------
//  The page about one row, and the last line

static void
s_draw_page (top_state_t *state, const top_paper_t *paper, size_t room)
{
    const char *line = state->page;
    for (size_t skipped = 0; skipped < state->page_first && strchr (line, '\n'); skipped++)
        line = strchr (line, '\n') + 1;
    for (size_t at = 0; at < room; at++) {
        char text [LINE_SIZE];
        int size = (int) strcspn (line, "\n");
        snprintf (text, sizeof text, "%.*s", size < LINE_SIZE ? size : LINE_SIZE - 1, line);
        paper->add (paper->context, text);
        line += size + (line [size] == '\n');
    }
}

//  Draws a question, the result of an action, or what keys do.

static void
s_draw_end (const top_state_t *state, const top_paper_t *paper)
{
    static const char *const keys [] = {
        [TOP_GROUPS] = "enter view  r retry  p pause  d drain  u resume",
        [TOP_WORKERS] = "enter view  d drain",
        [TOP_BATCHES] = "enter view  r retry  p pause  u resume",
        [TOP_ALERTS] = "enter open  1-4 act  o acknowledge"};
    char line [LINE_SIZE];
    if (*state->question)
        snprintf (line, sizeof line, TOP_BOLD "%s  y/n", state->question);
    else if (state->filtering)
        snprintf (line, sizeof line,
                  TOP_BOLD "type a part of a name, then enter; escape "
                           "shows all");
    else if (*state->message)
        snprintf (line, sizeof line, TOP_BOLD "%s", state->message);
    else if (state->page)
        snprintf (line, sizeof line, "up down scroll  escape back  q quit");
    else
        snprintf (line, sizeof line, "%s  tab next  s sort  /find  q quit",
                  keys [state->view]);
    paper->end (paper->context, line);
}

void
top_draw (top_state_t *state, const top_paper_t *paper)
{
    char line [LINE_SIZE];
    size_t used = 4;  //  The lines of the broker, the totals, the views, and the last one
    snprintf (line, sizeof line, "%s%s", *state->trouble ? TOP_RED : TOP_BOLD,
              *state->trouble ? state->trouble : state->broker);
    paper->add (paper->context, line);
    s_draw_totals (state, paper);
    if (state->view != TOP_ALERTS && !state->page)
        used += s_draw_alerts (state, paper);
    if (paper->height == 0) {
        s_draw_table (state, paper, state->tables [TOP_GROUPS].shown);
        return;
    }
    s_draw_views (state, paper);
    size_t room = paper->height > used ? paper->height - used : 0;
    if (state->page)
        s_draw_page (state, paper, room);
    else if (room > 0 && state->view == TOP_ALERTS)
        s_draw_list (state, paper, room);
    else if (room > 0)
        s_draw_table (state, paper, room - 1);
    s_draw_end (state, paper);
}
