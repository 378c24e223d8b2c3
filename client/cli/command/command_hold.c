//  command_hold: holds a lock while a command runs
//  SPDX-License-Identifier: MPL-2.0
//
//  Signals, also the one for the end of the command, are read from a descriptor that ends
//  any wait of the client. The lock is therefore released as soon as the command ends.
//  After a signal, and when the lock is lost, all processes of the command end before.

#include "client/cli/command/command_hold.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "client/cli/call/command_call.h"
#include "client/cli/local/lock_keeper.h"
#include "client/library/stint_client_lock.h"
#include "client/shared/alerts/alert_list.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/text.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_clock.h"
#include "common/os/stint_hangup.h"
#include "common/text/stint_units.h"

#define CHUNK_MS 1000   //  Longest call of the library
#define LATE_MS 200     //  Longest wait for an answer after a signal
#define DELAY_MS 10000  //  Default of --delay
#define PAUSE_MS 50     //  Pause before repeating a call that failed at once
#define GRACE_MS 5000   //  Longest time for the end of the command when the lock is lost

typedef struct {
    command_call_t *call;                //  The parsed command line
    const hold_options_t *options;       //  Options of the command
    stint_lock_t lock;                   //  The lock
    char holder [COMMAND_USER_MAX + 1];  //  Name of the holder: "ann on web1/4711"
    uint64_t token;                      //  Token of the lock, kept after the lock is lost
    sigset_t before;       //  Signals that were blocked when this program started
    int interrupted;       //  Signal that ended the wait for the lock; 0: none
    lock_keeper_t keeper;  //  Runs the command
    int code;              //  Exit code of the command; -1: it has not ended
    int64_t away;          //  Since when the broker is unreachable; 0: it is reachable
    bool lost;             //  True if another client may have the lock
} s_hold_t;

//  ---------------------------------------------------------------------------------
//  Signals

static void
s_watch (s_hold_t *self)
{
    sigset_t signals;
    sigemptyset (&signals);
    sigaddset (&signals, SIGINT);
    sigaddset (&signals, SIGTERM);
    stint_hangup_add (&signals);
    sigaddset (&signals, SIGCHLD);
    sigprocmask (SIG_BLOCK, &signals, &self->before);
    self->lock.wake = signalfd (-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
}

//  Returns true if the command does not receive a signal itself. Ctrl-C reaches both. When
//  the terminal is closed, only the leader of the session gets SIGHUP: with `ssh -t HOST
//  stint lock ...`, that is this process.

static bool
s_must_forward (const struct signalfd_siginfo *info)
{
    return info->ssi_code <= 0 || (info->ssi_signo == SIGHUP && getsid (0) == getpid ());
}

//  Forwards signals to the command. Before the command has started, a signal ends the wait
//  for the lock.

static void
s_hear_signals (s_hold_t *self)
{
    struct signalfd_siginfo info;
    while (read (self->lock.wake, &info, sizeof info) == (ssize_t) sizeof info) {
        if (info.ssi_signo == SIGCHLD)
            self->code = self->code < 0 ? lock_keeper_code (&self->keeper) : self->code;
        else if (self->keeper.pid == 0)
            self->interrupted = (int) info.ssi_signo;
        else
            lock_keeper_signal (&self->keeper,
                                s_must_forward (&info) ? (int) info.ssi_signo : 0);
    }
}

//  ---------------------------------------------------------------------------------
//  The lock

//  Prints which clients hold the lock.

static int
s_refuse (s_hold_t *self)
{
    char hint [ALERT_TEXT_SIZE + 32];
    char word [ALERT_TEXT_SIZE];
    char by [COMMAND_USER_MAX + 1] = "";
    char span [TEXT_NUMBER_SIZE];
    stint_bytes_t map;
    const char *name = self->lock.name;
    stint_query_t query = {.what = "locks", .name = name};
    snprintf (hint, sizeof hint, "who: stint lock show %s", alert_quote (name, word));
    if (stint_client_query (self->call->client, &query, &map) != STINT_OK
        || answer_count (map, FIELD_LOCKS) == 0)
        return command_fail (COMMAND_FULL, hint, "others hold the lock \"%s\"", name);
    stint_bytes_t lock = answer_first (map, FIELD_LOCKS);
    answer_text (lock, FIELD_BY, by, sizeof by);
    text_span ((int64_t) answer_number (lock, FIELD_SINCE), span);
    return command_fail (COMMAND_FULL, hint, "the lock \"%s\" is held%s%s, for %s", name,
                         *by ? " by " : "", by, span);
}

//  Releases the lock, or gives up the place in the queue for the lock.

static stint_status_t
s_let_go (s_hold_t *self)
{
    stint_client_set_timeout (self->call->client, command_timeout (self->call));
    return stint_client_unlock (self->call->client, &self->lock);
}

//  Releases a lost lock after the command has ended, so that the next client need not wait
//  for the delay. If the broker cannot be reached, the next client waits until this delay
//  has passed.

static void
s_let_go_early (s_hold_t *self)
{
    self->lock.token = self->token;
    stint_client_set_timeout (self->call->client, CHUNK_MS);
    stint_client_unlock (self->call->client, &self->lock);
}

//  Inside a worker's program, binds the lock to the attempt of the task, so that both end
//  together. Does nothing if --broker is given, because another broker may have the lock.

static void
s_tie (s_hold_t *self)
{
    int64_t task = 0, fence = 0;
    const char *id = getenv ("STINT_TASK_ID");
    const char *attempt = getenv ("STINT_FENCE");
    if (self->call->broker || !id || !attempt || !stint_units_parse_count (id, &task)
        || !stint_units_parse_count (attempt, &fence))
        return;
    self->lock.task = (uint64_t) task;
    self->lock.fence = (uint64_t) fence;
}

//  Receives an answer that came together with a signal. If the broker has given the lock
//  and taken it back since, because the task was cancelled, only the token in this answer
//  can release the lock before its delay has passed.

static stint_status_t
s_look_again (s_hold_t *self)
{
    stint_client_set_timeout (self->call->client, LATE_MS);
    return stint_client_lock (self->call->client, &self->lock, true);
}

//  Waits for the lock. Returns COMMAND_OK, or another exit code after an error message.

static int
s_take (s_hold_t *self)
{
    int64_t took_us;
    stint_client_t *client = self->call->client;
    int64_t patience = self->options->patience_ms;
    //  The broker is silent while a client waits for a lock, so first check that there is
    //  a broker
    stint_status_t there = stint_client_ping (client, &took_us);
    if (there != STINT_OK)
        return command_code (self->call, there);
    int64_t until = patience > 0 ? stint_clock_ms () + patience : INT64_MAX;
    for (;;) {
        int64_t left = until - stint_clock_ms ();
        left = left < 0 ? 0 : left;
        stint_client_set_timeout (client, left < CHUNK_MS ? (int) left : CHUNK_MS);
        stint_status_t status =
            stint_client_lock (client, &self->lock, !self->options->at_once);
        s_hear_signals (self);
        if (self->interrupted && status == STINT_ERR_PENDING)
            status = s_look_again (self);
        bool over = self->interrupted || stint_clock_ms () >= until;
        if (status == STINT_ERR_PENDING)
            self->away = 0;
        if (over && (status == STINT_ERR_PENDING || self->interrupted))
            s_let_go (self);
        if (self->interrupted)
            return 128 + self->interrupted;
        if (status == STINT_OK)
            return COMMAND_OK;
        if (status == STINT_ERR_STALE)
            return command_fail (COMMAND_LOST, NULL,
                                 "the attempt that the lock \"%s\" is for has ended",
                                 self->lock.name);
        if (status == STINT_ERR_TAKEN || (status == STINT_ERR_PENDING && over))
            return s_refuse (self);
        if (status != STINT_ERR_PENDING
            && (over || !command_patient (self->call, status, &self->away)))
            return command_code (self->call, status);
    }
}

//  Like s_take. A wait with a limit cannot hang, and the command around this one may end
//  meanwhile. So the library, which would refuse such a wait, does not get $STINT_LOCKS.

static int
s_take_inside (s_hold_t *self)
{
    const char *outer = getenv ("STINT_LOCKS");
    if (!outer || self->options->patience_ms == 0)
        return s_take (self);
    char *locks = stint_copy (outer);
    unsetenv ("STINT_LOCKS");
    int code = s_take (self);
    setenv ("STINT_LOCKS", locks, 1);
    free (locks);
    return code;
}

//  Ends the command, and tells the user why.

static void
s_lose (s_hold_t *self, const char *why)
{
    self->lost = true;
    lock_keeper_end (&self->keeper);
    command_fail (COMMAND_LOST, NULL,
                  "the lock \"%s\" is lost: %s; terminating the command", self->lock.name,
                  why);
}

//  Confirms the lock at the broker. If the broker is down, no other client can get the
//  lock. But if the broker is up and only this machine cannot reach it, another client gets
//  the lock after the time in --delay. A lock that could not be confirmed for half of this
//  time therefore counts as lost.

static void
s_keep (s_hold_t *self)
{
    stint_client_set_timeout (self->call->client, CHUNK_MS);
    stint_status_t status = stint_client_keep (self->call->client, &self->lock);
    s_hear_signals (self);
    if (self->code >= 0)
        return;
    if (status == STINT_OK)
        self->away = 0;
    else if (status == STINT_ERR_STALE)
        s_lose (self, "other clients may have it");
    else {
        self->away = self->away ? self->away : stint_clock_ms ();
        if (stint_clock_ms () - self->away >= self->lock.delay_ms / 2)
            s_lose (self, "the broker cannot be reached");
        poll (&(struct pollfd){.fd = self->lock.wake, .events = POLLIN}, 1, PAUSE_MS);
    }
}

//  ---------------------------------------------------------------------------------
//  The command

//  Adds a word to a list in the environment: $STINT_LOCKS has the locks of one broker that
//  a program runs under, and $STINT_TOKENS their tokens. Clients refuse to wait for one of
//  these.

static void
s_add_word (const s_hold_t *self, const char *variable, const char *word)
{
    const char *broker = getenv ("STINT_BROKER");
    const char *outer = getenv (variable);
    bool same = outer && broker && strcmp (broker, self->call->endpoint.address) == 0;
    char *list = stint_format ("%s%s%s", same ? outer : "", same ? " " : "", word);
    setenv (variable, list, 1);
    free (list);
}

//  Starts the command, with the lock, its token and the broker in the environment, so
//  that the command can call stint. A lost holder keeps its place for the delay. All
//  processes of the command get the SIGKILL within this time, also if half of it has
//  passed.

static void
s_start (s_hold_t *self)
{
    char token [24];
    char **words = self->call->words + 1;
    self->token = self->lock.token;
    snprintf (token, sizeof token, "%" PRIu64, self->lock.token);
    setenv ("STINT_LOCK", self->lock.name, 1);
    s_add_word (self, "STINT_LOCKS", self->lock.name);
    s_add_word (self, "STINT_TOKENS", token);
    setenv ("STINT_TOKEN", token, 1);
    command_set_broker (self->call);
    int64_t grace_ms = self->lock.delay_ms / 4;
    self->keeper.grace_ms = grace_ms < GRACE_MS ? grace_ms : GRACE_MS;
    bool started = lock_keeper_start (&self->keeper, words, &self->before);
    int error = errno;
    //  The lock must be released even if nobody reads the messages of this program any
    //  more
    signal (SIGPIPE, SIG_IGN);
    if (!started)
        self->code = command_fail (COMMAND_FULL, NULL, "cannot start a process: %s",
                                   strerror (error));
}

//  Adds the machine and the process to a login name, so that a person can find the holder.
//  The name in $STINT_USER stays as it is, and so does one that leaves no room.

static void
s_name_holder (s_hold_t *self)
{
    char host [HOST_NAME_MAX + 1] = "";
    const char *named = getenv ("STINT_USER");
    gethostname (host, sizeof host - 1);
    int size = snprintf (self->holder, sizeof self->holder, "%s on %.*s/%d", self->lock.by,
                         (int) strcspn (host, "."), host, (int) getpid ());
    if (!(named && *named) && size < (int) sizeof self->holder)
        self->lock.by = self->holder;
}

int
command_hold (command_call_t *call, const hold_options_t *options)
{
    s_hold_t self = {.call = call, .options = options, .code = -1};
    self.lock.name = call->words [0];
    self.lock.most = (uint32_t) options->holders;
    self.lock.delay_ms = options->delay_ms > 0 ? options->delay_ms : DELAY_MS;
    if (!command_user (&self.lock.by))
        return COMMAND_INPUT;
    s_name_holder (&self);
    s_tie (&self);
    s_watch (&self);
    int code = s_take_inside (&self);
    if (code != COMMAND_OK)
        return code;
    s_start (&self);
    while (self.code < 0 && !self.lost)
        s_keep (&self);
    while (self.code < 0) {
        poll (&(struct pollfd){.fd = self.lock.wake, .events = POLLIN}, 1, -1);
        s_hear_signals (&self);
    }
    if (self.lost) {
        s_let_go_early (&self);
        return COMMAND_LOST;
    }
    //  The library forgets the token of a lock that was lost when the command ended
    self.lock.token = self.token;
    if (s_let_go (&self) != STINT_ERR_STALE)
        return self.code;
    return command_fail (COMMAND_LOST, NULL,
                         "the lock \"%s\" was lost before the command had ended",
                         self.lock.name);
}
