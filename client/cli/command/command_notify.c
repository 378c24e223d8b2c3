//  command_notify: runs a command when something begins, or ceases, to need a person
//  SPDX-License-Identifier: MPL-2.0
//
//  One command runs at a time. It gets all changes since the last one that has succeeded,
//  so a storm of alerts is one call, and a command that fails is repeated with what is true
//  by then. The loop sleeps until a signal, the end of the command, or the next query.

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/command_options.h"
#include "client/shared/alerts/alert_marks.h"
#include "client/shared/alerts/alert_report.h"
#include "client/shared/alerts/told_message.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_clock.h"
#include "common/os/stint_process.h"

#define EVERY_MS 5000      //  Default of --every
#define HOLD_MS 10000      //  Default of --hold
#define GAP_MS 60000       //  Default of --gap
#define REPEAT_MS 3600000  //  Default of --repeat
#define AGAIN_MS 10000     //  Longest pause after the first failure of the command
#define PAUSE_MAX 300000   //  Longest pause after any failure
#define LIMIT_MS 60000     //  Longest duration of the command
#define KILL_MS 5000       //  Time from SIGTERM to SIGKILL

typedef struct {
    const char *program;  //  --exec
    int64_t hold_ms;      //  --hold
    int64_t gap_ms;       //  --gap
    int64_t repeat_ms;    //  --repeat
    bool once;            //  --once
    int64_t every_ms;     //  --every
    int64_t late_ms;      //  --late
    bool all;             //  --all
    const char *file;     //  --state
} s_options_t;

#define OPTIONS_TYPE s_options_t

static const command_option_t s_options [] = {
    OPTION_TEXT ("exec", 0, program, "COMMAND",
                 "shell command to run (default: print the alerts)"),
    OPTION_TIME ("hold", 0, hold_ms, INT64_MAX / 4,
                 "debounce: report only changes that last this long (default 10s)"),
    OPTION_TIME ("gap", 0, gap_ms, INT64_MAX / 4,
                 "minimum time between notifications (default 1m)"),
    OPTION_TIME ("repeat", 0, repeat_ms, INT64_MAX / 4,
                 "repeat unacknowledged alerts at this interval (default 1h)"),
    OPTION_SWITCH ("once", 0, once, "do not repeat unacknowledged alerts"),
    OPTION_TIME ("every", 0, every_ms, INT64_MAX / 4, "polling interval (default 5s)"),
    OPTION_TIME ("late", 0, late_ms, INT64_MAX / 4,
                 "also alert when a group's oldest ready task has waited this long"),
    OPTION_SWITCH ("all", 0, all, "also report deliberate pauses"),
    OPTION_PATH ("state", 0, file, "FILE",
                 "file that records sent notifications across restarts"),
    OPTIONS_END,
};

typedef struct {
    command_call_t *call;        //  The parsed command line
    const s_options_t *options;  //  Options of the command
    alerts_t alerts;             //  Alerts of the last query
    told_t told;                 //  Alerts that people know of
    alert_report_t report;       //  What the history of the broker lacks
    bool warned;                 //  The user knows that the broker keeps no marks
    sigset_t before;             //  Signals that were blocked when this program started
    pid_t pid;                   //  The running command; 0: none
    int64_t started;             //  When it was started
    int64_t next_query;          //  Time of the next query
    int64_t next_call;           //  Earliest time of the next command
    int64_t pause_ms;            //  Pause after the last command; 0: it has succeeded
} s_notify_t;

//  ---------------------------------------------------------------------------------
//  The state file

//  Returns the time of day in ms less that of stint_clock_ms.

static int64_t
s_ahead (void)
{
    struct timespec now;
    clock_gettime (CLOCK_REALTIME, &now);
    return (int64_t) now.tv_sec * 1000 + now.tv_nsec / 1000000 - stint_clock_ms ();
}

//  Replaces the file by a complete new one. After a loss of power it may be empty; alerts
//  are then told again.

static int
s_save (const s_notify_t *self)
{
    const char *name = self->options->file;
    if (!name)
        return COMMAND_OK;
    char *path = stint_format ("%s.new", name);
    FILE *file = fopen (path, "we");
    if (file)
        told_save (&self->told, file, s_ahead ());
    bool saved = file && !ferror (file);
    saved = file && fclose (file) == 0 && saved && rename (path, name) == 0;
    free (path);
    return saved ? COMMAND_OK
                 : command_fail (COMMAND_DISK, NULL, "cannot write --state %s: %s", name,
                                 strerror (errno));
}

static int
s_load (s_notify_t *self)
{
    const char *name = self->options->file;
    FILE *file = name ? fopen (name, "re") : NULL;
    if (!file && name && errno != ENOENT)
        return command_fail (COMMAND_DISK, NULL, "cannot read --state %s: %s", name,
                             strerror (errno));
    if (file && !told_load (&self->told, file, stint_clock_ms (), s_ahead ()))
        command_notice (self->call, "%s is damaged: some notifications may be repeated",
                        name);
    if (file)
        fclose (file);
    return s_save (self);
}

//  ---------------------------------------------------------------------------------
//  The command

//  Returns a file without a name that has the message as JSON. Unlike a pipe, it never
//  blocks this program if the command does not read it.

static int
s_write_input (const told_message_t *message, const char *broker)
{
    int input = memfd_create ("stint-notify", MFD_CLOEXEC);
    FILE *file = input >= 0 ? fdopen (dup (input), "w") : NULL;
    if (file) {
        told_message_print_json (message, file, broker);
        fclose (file);
        lseek (input, 0, SEEK_SET);
    }
    return input;
}

//  Writes the message to the environment of the command, and the broker and the key, so
//  that the command can call stint.

static void
s_set_environment (const s_notify_t *self, const told_message_t *message)
{
    char number [24];
    setenv ("STINT_ALERT_TEXT", message->text, 1);
    setenv ("STINT_ALERT_DETAILS", message->details, 1);
    snprintf (number, sizeof number, "%zu", message->count);
    setenv ("STINT_ALERT_COUNT", number, 1);
    snprintf (number, sizeof number, "%d", message->severity);
    setenv ("STINT_ALERT_SEVERITY", number, 1);
    command_set_broker (self->call);
}

//  Handles the end of a command. `what` and `number` say why it has failed; `what` is null
//  if it has succeeded.

static void
s_end (s_notify_t *self, const char *what, int number)
{
    const s_options_t *options = self->options;
    int64_t now = stint_clock_ms ();
    self->pid = 0;
    if (!what) {
        told_confirm (&self->told, now);
        self->pause_ms = 0;
        self->next_call = now + options->gap_ms;
        s_save (self);
        return;
    }
    int64_t first = options->gap_ms < AGAIN_MS ? options->gap_ms : AGAIN_MS;
    self->pause_ms = self->pause_ms > 0 ? 2 * self->pause_ms : first;
    if (self->pause_ms > PAUSE_MAX)
        self->pause_ms = PAUSE_MAX;
    self->next_call = now + self->pause_ms;
    command_fail (COMMAND_FAILED, NULL, "the command %s %d; it is tried again in %lld s",
                  what, number, (long long) (self->pause_ms + 999) / 1000);
}

//  Starts the command in a process group of its own, so that all of it can be ended.

static void
s_start (s_notify_t *self, const told_message_t *message)
{
    int input = s_write_input (message, self->call->endpoint.address);
    s_set_environment (self, message);
    self->started = stint_clock_ms ();
    const stint_process_options_t child = {
        .fds = {STINT_FD (input)}, .set_group = true, .mask = &self->before};
    self->pid = stint_process_fork (&child);
    if (self->pid == 0) {
        execl ("/bin/sh", "sh", "-c", self->options->program, (char *) NULL);
        _exit (127);
    }
    int why = errno;
    if (input >= 0)
        close (input);
    if (self->pid < 0)
        s_end (self, "could not be started: error", why);
}

//  Checks whether the command has ended, and ends it if it takes too long.

static void
s_reap (s_notify_t *self)
{
    int status;
    int64_t took = stint_clock_ms () - self->started;
    if (self->pid == 0)
        return;
    if (waitpid (self->pid, &status, WNOHANG) != self->pid) {
        if (took >= LIMIT_MS)
            kill (-self->pid, took >= LIMIT_MS + KILL_MS ? SIGKILL : SIGTERM);
    }
    else if (WIFSIGNALED (status))
        s_end (self,
               took >= LIMIT_MS ? "took too long, and was ended by signal"
                                : "was ended by signal",
               WTERMSIG (status));
    else
        s_end (self, WEXITSTATUS (status) == 0 ? NULL : "has failed with exit code",
               WEXITSTATUS (status));
}

//  ---------------------------------------------------------------------------------
//  The loop

//  Prints the message if there is no command.

static int
s_print (s_notify_t *self, const told_message_t *message)
{
    if (self->call->json)
        told_message_print_json (message, stdout, self->call->endpoint.address);
    else
        fputs (message->details, stdout);
    int code = command_finish (COMMAND_OK);
    if (code == COMMAND_OK)
        s_end (self, NULL, 0);
    return code;
}

//  Tells people of the changes, if there are any and it is time.

static int
s_tell (s_notify_t *self)
{
    told_message_t message;
    int64_t now = stint_clock_ms ();
    int code = COMMAND_OK;
    if (self->pid != 0 || now < self->next_call || told_collect (&self->told, now) == 0)
        return COMMAND_OK;
    told_message_init (&message, &self->told);
    if (self->options->program)
        s_start (self, &message);
    else
        code = s_print (self, &message);
    told_message_clear (&message);
    return code;
}

//  Waits for the end of the command, for the time to repeat it, for the next query, or for
//  a signal that ends this program. Returns false after such a signal.

static bool
s_wait (const s_notify_t *self)
{
    sigset_t signals;
    int64_t now = stint_clock_ms ();
    int64_t until = self->next_query;
    if (self->pid > 0 && self->started + LIMIT_MS < until)
        until = now + 1000;
    if (self->pause_ms > 0 && self->next_call > now && self->next_call < until)
        until = self->next_call;
    int64_t left = until > now ? until - now : 0;
    struct timespec time = {.tv_sec = left / 1000, .tv_nsec = left % 1000 * 1000000};
    sigemptyset (&signals);
    sigaddset (&signals, SIGINT);
    sigaddset (&signals, SIGCHLD);
    return sigtimedwait (&signals, NULL, &time) != SIGINT;
}

//  Reads the alerts. Nobody can stop repetitions at a broker that keeps no marks, so there
//  are none by default.

static void
s_look (s_notify_t *self)
{
    const s_options_t *options = self->options;
    bool answered = alerts_read (&self->alerts, self->call->client) == STINT_OK;
    if (answered)
        alerts_report (&self->report, &self->alerts, self->call->client);
    if (answered && !self->alerts.marked && !self->warned) {
        self->warned = true;
        command_notice (
            self->call,
            "alerts cannot be acknowledged or recorded in the event log; " ALERT_UNMARKED);
    }
    if (options->repeat_ms == 0 && !options->once)
        self->told.repeat_ms = self->alerts.marked ? REPEAT_MS : 0;
    told_take (&self->told, &self->alerts, stint_clock_ms ());
    self->next_query = stint_clock_ms () + options->every_ms;
}

static int
s_run (s_notify_t *self)
{
    int code = COMMAND_OK;
    for (bool runs = true; runs && code == COMMAND_OK; runs = runs && s_wait (self)) {
        s_reap (self);
        if (stint_clock_ms () >= self->next_query)
            s_look (self);
        code = s_tell (self);
    }
    //  Give a running command the time to end, so that its alerts are not told again
    for (int64_t until = stint_clock_ms () + KILL_MS;
         self->pid > 0 && stint_clock_ms () < until;) {
        self->next_query = until;
        s_wait (self);
        s_reap (self);
    }
    if (self->pid > 0)
        kill (-self->pid, SIGKILL);
    return code;
}

static void
s_set_defaults (s_options_t *options)
{
    options->every_ms = options->every_ms > 0 ? options->every_ms : EVERY_MS;
    options->hold_ms = options->hold_ms > 0 ? options->hold_ms : HOLD_MS;
    options->gap_ms = options->gap_ms > 0 ? options->gap_ms : GAP_MS;
}

static int
s_on_notify (command_call_t *call)
{
    s_options_t *options = call->options;
    if (options->once && options->repeat_ms > 0)
        return command_fail (COMMAND_USAGE, "leave out one of them",
                             "notify: --once contradicts --repeat");
    s_set_defaults (options);
    s_notify_t self = {.call = call,
                       .options = options,
                       .alerts = {.late_ms = (uint64_t) options->late_ms}};
    self.told.hold_ms = options->hold_ms;
    self.told.repeat_ms = options->repeat_ms;
    self.told.least = options->all ? ALERT_STOPPED : ALERT_WAITS;
    char broker_flags [ALERT_TEXT_SIZE];
    self.alerts.options = command_same_broker (broker_flags, sizeof broker_flags);
    sigset_t child;
    sigemptyset (&child);
    sigaddset (&child, SIGCHLD);
    sigprocmask (SIG_BLOCK, &child, &self.before);
    command_hold_interrupt ();
    int code = s_load (&self);
    if (code == COMMAND_OK)
        code = s_run (&self);
    told_clear (&self.told);
    alerts_clear (&self.alerts);
    return code;
}

//  ---------------------------------------------------------------------------------
//  The command

static const char s_notify_text [] =
    "Runs until stopped, and calls COMMAND when an alert begins, worsens or ends.\n"
    "An unreachable broker also counts as an alert. Changes close in time are\n"
    "combined into one call. A call that fails or takes more than a minute is\n"
    "retried. Alerts repeat until acknowledged with stint seen; stint maintenance\n"
    "silences them.\n\n"
    "    stint notify --exec 'echo \"$STINT_ALERT_DETAILS\" |\n"
    "        mail -s \"$STINT_ALERT_TEXT\" ops@example.org'\n"
    "    stint notify --exec 'curl -fsS --json @- https://chat.example.org/hook'\n\n"
    "    $STINT_ALERT_TEXT      one-line summary of the most severe change\n"
    "    $STINT_ALERT_DETAILS   all changes, with suggested commands\n"
    "    $STINT_ALERT_SEVERITY  2: failing, 1: waiting, 0: resolved or paused\n"
    "    $STINT_ALERT_COUNT     number of changes\n"
    "    standard input         the same information as JSON\n";

const command_t command_notify = {
    .name = "notify",
    .summary = "run a command when alerts change",
    .text = s_notify_text,
    .options = {{.rows = s_options}},
    .options_size = sizeof (s_options_t),
    .run = s_on_notify,
};
