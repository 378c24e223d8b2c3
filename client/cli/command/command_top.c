//  command_top: shows groups, workers, batches and alerts on the terminal, and changes them
//  SPDX-License-Identifier: MPL-2.0

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/command_options.h"
#include "client/cli/top/top_act.h"
#include "client/cli/top/top_draw.h"
#include "client/cli/top/top_page.h"
#include "client/cli/top/top_screen.h"
#include "client/shared/alerts/alert_list.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/pages.h"
#include "client/shared/print/text.h"
#include "common/os/stint_clock.h"

#define EVERY_MS 2000     //  Default of --every
#define FIRST_MS 1000     //  Time between the first two samples, which give the first rates
#define PATIENCE_MS 1000  //  Longest wait for an answer, because no key works meanwhile
#define PAGES 10          //  Most answers for workers and for batches
#define PLAIN_WIDTH 160   //  Width of the output if it is no terminal

typedef struct {
    const char *sort;  //  --sort
    int64_t every_ms;  //  --every
    int64_t late_ms;   //  --late
} s_options_t;

#define OPTIONS_TYPE s_options_t

static const command_option_t s_options [] = {
    OPTION_TEXT (
        "sort", 0, sort, "COLUMN",
        "sort groups by this column; \"name\" sorts alphabetically (default ready)"),
    OPTION_TIME ("every", 0, every_ms, INT_MAX, "refresh interval (default 2s)"),
    OPTION_TIME ("late", 0, late_ms, INT64_MAX / 4,
                 "also alert when a group's oldest ready task has waited this long"),
    OPTIONS_END,
};

typedef struct {
    command_call_t *call;        //  The parsed command line
    const s_options_t *options;  //  Options of the command
    top_state_t state;           //  What is shown
    top_act_t act;               //  What happens if the user presses y
    const char *by;              //  Name of the user
    top_screen_t *screen;        //  The terminal; null if there is none
    int signals;                 //  Descriptor that reports signals
    int64_t next;                //  Time of the next sample
    bool ends;                   //  The user wants to leave
    int code;                    //  Exit code
} s_top_t;

//  ---------------------------------------------------------------------------------
//  Samples

static void
s_describe_broker (top_state_t *state, stint_bytes_t map)
{
    char version [40];
    char span [TEXT_NUMBER_SIZE];
    char size [TEXT_NUMBER_SIZE];
    uint64_t workers = answer_number (map, FIELD_WORKERS);
    snprintf (
        state->broker, sizeof state->broker,
        "stint-broker %s  up %s  store %s  %llu worker%s",
        answer_text (map, FIELD_VERSION, version, sizeof version),
        text_span ((int64_t) answer_number (map, FIELD_UPTIME), span),
        text_size (answer_number (answer_value (map, FIELD_STORE), FIELD_BYTES), size),
        (unsigned long long) workers, workers == 1 ? "" : "s");
}

//  Reads one of the lists of the broker into its table. The query `status` has the groups.

static stint_status_t
s_read_list (s_top_t *self, top_view_t view)
{
    top_table_t *table = &self->state.tables [view];
    bool groups = view == TOP_GROUPS;
    pages_t pages = {.client = self->call->client,
                     .query = {.what = groups ? "status" : table->list},
                     .most = groups ? 0 : PAGES};
    for (stint_bytes_t map; pages_next (&pages, &map);) {
        if (pages.count == 1)
            top_table_begin (table, stint_clock_ms ());
        top_table_take (table, map);
        if (groups) {
            alerts_take_status (&self->state.alerts, map);
            s_describe_broker (&self->state, map);
        }
    }
    return pages.status;
}

//  Takes a new sample of everything. If the broker does not answer, the last sample
//  remains.

static void
s_sample (s_top_t *self)
{
    top_state_t *state = &self->state;
    stint_status_t status = STINT_OK;
    alerts_begin (&state->alerts);
    for (top_view_t view = TOP_GROUPS; view < TOP_TABLES && status == STINT_OK; view++)
        status = s_read_list (self, view);
    if (status == STINT_OK)
        status = alerts_end (&state->alerts, self->call->client);
    const char *why = stint_client_error (self->call->client);
    snprintf (state->trouble, sizeof state->trouble, "%s",
              status == STINT_OK ? ""
              : *why             ? why
                                 : stint_strerror (status));
    top_state_arrange (state);
    if (status == STINT_OK && self->screen)
        top_page_refresh (state, self->call->client, top_screen_width (self->screen),
                          top_screen_height (self->screen));
}

//  ---------------------------------------------------------------------------------
//  Frames

static void
s_add_line (void *screen, const char *line)
{
    top_screen_add (screen, line);
}

static void
s_end_lines (void *screen, const char *line)
{
    top_screen_end (screen, line);
}

static void
s_draw (s_top_t *self)
{
    top_screen_begin (self->screen);
    top_paper_t paper = {.width = top_screen_width (self->screen),
                         .height = top_screen_height (self->screen),
                         .add = s_add_line,
                         .end = s_end_lines,
                         .context = self->screen};
    top_draw (&self->state, &paper);
    if (!top_screen_show (self->screen))
        self->ends = true;
}

static void
s_print_line (void *call, const char *line)
{
    char cut [4096];
    top_screen_cut (line, PLAIN_WIDTH, ((command_call_t *) call)->colored, cut, sizeof cut);
    size_t size = strlen (cut);
    while (size > 0 && cut [size - 1] == ' ')
        size--;
    printf ("%.*s\n", (int) size, cut);
}

//  Prints one frame as text.

static int
s_print (s_top_t *self)
{
    top_paper_t paper = {.width = PLAIN_WIDTH, .add = s_print_line, .context = self->call};
    s_sample (self);
    if (*self->state.trouble)
        return command_fail (COMMAND_UNREACHABLE, NULL, "%s", self->state.trouble);
    poll (NULL, 0, FIRST_MS);
    s_sample (self);
    top_draw (&self->state, &paper);
    return command_finish (COMMAND_OK);
}

//  ---------------------------------------------------------------------------------
//  Keys

//  Adds a character to the filter, or ends it.

static void
s_type (top_state_t *state, int key)
{
    size_t size = strlen (state->filter);
    if (key == TOP_KEY_ESCAPE)
        state->filter [0] = 0;
    if (key == TOP_KEY_ESCAPE || key == '\n' || key == '\r')
        state->filtering = false;
    else if ((key == 127 || key == '\b') && size > 0)
        state->filter [size - 1] = 0;
    else if (key > ' ' && key < 127 && size < sizeof state->filter - 1)
        memcpy (state->filter + size, (char []){(char) key, 0}, 2);
    top_state_arrange (state);
}

//  Moves the selection, or scrolls the page. Returns false for other keys.

static bool
s_move (s_top_t *self, int key)
{
    top_state_t *state = &self->state;
    size_t height = top_screen_height (self->screen) / 2 + 1;
    size_t place = state->page ? state->page_first : state->selected;
    size_t up = key == TOP_KEY_UP || key == 'k' ? 1 : key == TOP_KEY_PAGE_UP ? height : 0;
    size_t down = key == TOP_KEY_DOWN || key == 'j' ? 1
                  : key == TOP_KEY_PAGE_DOWN        ? height
                                                    : 0;
    if (key == TOP_KEY_HOME)
        up = place;
    else if (key == TOP_KEY_END)
        down = state->page ? 0 : top_state_count (state);
    else if (up + down == 0)
        return false;
    place = up > place ? 0 : place - up + down;
    if (!state->page)
        top_state_select (state, place);
    else
        state->page_first = place;
    return true;
}

static void
s_show_view (top_state_t *state, top_view_t view)
{
    state->view = view;
    state->selected = state->first = 0;
    state->selected_name [0] = 0;
    top_page_close (state);
    top_state_arrange (state);
    top_state_select (state, 0);
}

//  Sorts by the next column.

static void
s_sort (top_state_t *state)
{
    const top_table_t *table = top_state_table (state);
    if (!table)
        return;
    size_t *column = &state->sorts [state->view];
    *column = table->columns [*column].head ? *column + 1 : 0;
    top_state_arrange (state);
    top_state_select (state, 0);
}

static void
s_answer (s_top_t *self, int key)
{
    self->state.question [0] = 0;
    if (key != 'y' && key != 'Y')
        return;
    top_act_do (&self->state, &self->act, self->call->client, self->by);
    self->next = 0;
}

//  Returns true if a key selects an action of an alert that only shows something.

static bool
s_opens (const top_state_t *state, int key)
{
    const alert_t *alert = top_state_alert (state);
    if (!alert || key < '1' || key >= '1' + (int) alert->action_count)
        return false;
    const char *name = alert->actions [key - '1'].name;
    return strcmp (name, "open") == 0 || strcmp (name, "input") == 0;
}

static void
s_press (s_top_t *self, int key)
{
    static const char views [] = "gwba";
    top_state_t *state = &self->state;
    const char *view = key < 128 ? strchr (views, key) : NULL;
    if (*state->question) {
        s_answer (self, key);
        return;
    }
    state->message [0] = 0;
    if (state->filtering || (key == TOP_KEY_ESCAPE && !state->page))
        s_type (state, key);
    else if (key == 'q')
        self->ends = true;
    else if (s_move (self, key))
        return;
    else if (key == TOP_KEY_ESCAPE)
        top_page_close (state);
    else if (view)
        s_show_view (state, (top_view_t) (view - views));
    else if (key == '\t')
        s_show_view (state, (top_view_t) ((state->view + 1) % TOP_VIEWS));
    else if (key == '\n' || key == '\r' || s_opens (state, key))
        top_page_write (state, self->call->client, top_screen_width (self->screen));
    else if (key == '/')
        state->filtering = true;
    else if (key == 's')
        s_sort (state);
    else if (key == 'S') {
        state->backwards = !state->backwards;
        top_state_arrange (state);
    }
    else
        self->act = top_act_ask (state, key);
}

//  ---------------------------------------------------------------------------------
//  The loop

//  Ctrl-Z: restores the terminal, and stops this process until the shell continues it.

static void
s_stop (s_top_t *self)
{
    sigset_t stop;
    sigemptyset (&stop);
    sigaddset (&stop, SIGTSTP);
    top_screen_destroy (&self->screen);
    raise (SIGTSTP);
    sigprocmask (SIG_UNBLOCK, &stop, NULL);
    sigprocmask (SIG_BLOCK, &stop, NULL);
    self->screen = top_screen_new ();
}

static void
s_hear_signals (s_top_t *self)
{
    struct signalfd_siginfo signal;
    while (read (self->signals, &signal, sizeof signal) == (ssize_t) sizeof signal) {
        if (signal.ssi_signo == SIGTSTP)
            s_stop (self);
        else if (signal.ssi_signo == SIGINT) {
            self->ends = true;
            self->code = COMMAND_INTERRUPTED;
        }
    }
}

//  Waits for a key, a signal or the time of the next sample, and handles the keys.

static void
s_wait (s_top_t *self)
{
    bool gone = false;
    int64_t left = self->next - stint_clock_ms ();
    struct pollfd events [] = {
        {.fd = self->signals, .events = POLLIN},
        {.fd = isatty (STDIN_FILENO) ? STDIN_FILENO : -1, .events = POLLIN}};
    poll (events, 2, left > 0 ? (int) left : 0);
    s_hear_signals (self);
    for (int key; !self->ends && (key = top_screen_key (self->screen, &gone)) != 0;)
        s_press (self, key);
    self->ends |= gone || (events [1].revents & (POLLHUP | POLLERR)) != 0;
}

//  Blocks the signals that s_hear_signals handles. The threads of the client inherit this.
//  main.c turns SIGTERM and SIGHUP into SIGINT.

static void
s_hold_signals (s_top_t *self)
{
    sigset_t signals;
    sigemptyset (&signals);
    sigaddset (&signals, SIGINT);
    sigaddset (&signals, SIGTSTP);
    sigaddset (&signals, SIGWINCH);
    sigprocmask (SIG_BLOCK, &signals, NULL);
    self->signals = signalfd (-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
}

static void
s_run (s_top_t *self)
{
    int64_t every = self->options->every_ms;
    bool first = true;
    self->screen = top_screen_new ();
    while (!self->ends) {
        if (stint_clock_ms () >= self->next) {
            s_sample (self);
            self->next = stint_clock_ms () + (first && every > FIRST_MS ? FIRST_MS : every);
            first = false;
        }
        s_draw (self);
        s_wait (self);
    }
    top_screen_destroy (&self->screen);
}

static int
s_on_top (command_call_t *call)
{
    s_options_t *options = call->options;
    s_top_t self = {.call = call, .options = options, .code = COMMAND_OK};
    const char *term = getenv ("TERM");
    const char *sort = options->sort;
    bool drawn = call->terminal && term && strcmp (term, "dumb") != 0;
    self.state.tables [TOP_GROUPS] = top_groups;
    self.state.tables [TOP_WORKERS] = top_workers;
    self.state.tables [TOP_BATCHES] = top_batches;
    char broker_flags [ALERT_TEXT_SIZE];
    self.state.alerts.late_ms = (uint64_t) options->late_ms;
    self.state.alerts.options = command_same_broker (broker_flags, sizeof broker_flags);
    top_state_sort_by (&self.state, "ready");
    if (sort && !top_state_sort_by (&self.state, sort))
        return command_fail (COMMAND_USAGE, "as in: stint top --sort dead",
                             "--sort: there is no column \"%s\"", sort);
    if (!command_user (&self.by))
        return COMMAND_INPUT;
    options->every_ms = options->every_ms ? options->every_ms : EVERY_MS;
    if (drawn)
        s_hold_signals (&self);
    if (drawn && call->timeout_ms == 0)
        stint_client_set_timeout (call->client, PATIENCE_MS);
    if (drawn)
        s_run (&self);
    else
        self.code = s_print (&self);
    for (size_t at = 0; at < TOP_TABLES; at++)
        top_table_clear (&self.state.tables [at]);
    top_page_close (&self.state);
    alerts_clear (&self.state.alerts);
    return self.code;
}

//  ---------------------------------------------------------------------------------
//  The command

static const char s_top_text [] =
    "Shows alerts, followed by groups, workers or batches. Press q to quit. If the\n"
    "output is not a terminal, prints one frame and exits.\n\n"
    "    stint top --sort dead\n\n"
    "    g w b a, tab   groups, workers, batches, alerts\n"
    "    arrows, j k    move; also page up and down, home and end\n"
    "    enter          show details; escape goes back\n"
    "    s, S           sort by the next column; reverse the order\n"
    "    /              filter by name; escape clears the filter\n"
    "    r p d u        retry dead tasks, pause, drain, resume; asks first\n"
    "    1 to 4, x      run an alert's numbered or suggested action; asks first\n"
    "    o              acknowledge the selected alert for 4 hours\n";

const command_t command_top = {
    .name = "top",
    .summary = "monitor and manage groups, workers and alerts interactively",
    .text = s_top_text,
    .options = {{.rows = s_options}},
    .options_size = sizeof (s_options_t),
    .run = s_on_top,
};
