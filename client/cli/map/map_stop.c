//  map_stop: cancels the tasks of a map that ends before its input
//  SPDX-License-Identifier: MPL-2.0

#include <inttypes.h>
#include <poll.h>
#include <unistd.h>

#include "client/cli/call/change_all.h"
#include "client/cli/call/command_call.h"
#include "client/cli/map/map_batch.h"
#include "client/cli/map/map_inside.h"
#include "client/library/stint_client_sets.h"
#include "common/os/stint_clock.h"

#define HALT_MS 1000  //  Interval for cancelling the remaining tasks after --halt

//  Cancels the waiting tasks of the map, or all of its unfinished tasks if --halt contains
//  "now". Repeated calls cancel tasks that have failed since the last call and wait for
//  another attempt.

static void
s_cancel_rest (map_t *self)
{
    static const stint_state_t waiting [] = {STINT_READY, STINT_DELAYED, STINT_BLOCKED};
    stint_status_t status = stint_batch_flush (self->batch);
    stint_selection_t selection = {.group = self->group,
                                   .batch = stint_batch_number (self->batch)};
    for (size_t at = 0; at < (self->halt.now ? 1 : 3) && status != STINT_ERR_TIMEOUT
                        && status != STINT_ERR_UNREACHABLE;
         at++) {
        uint64_t count = 0;
        selection.state = self->halt.now ? 0 : waiting [at];
        status = change_all (self->call->client, STINT_CHANGE_CANCEL, selection, UINT64_MAX,
                             &count);
    }
    if (status != STINT_OK && status != STINT_ERR_FULL)
        map_endure (self, status);
}

//  A batch that the user has named stays open, so that the rest of the input can be pushed
//  later. But if other tasks wait for the end of the batch, it is sealed.

void
map_halt (map_t *self)
{
    progress_counts_t counts;
    int64_t now = stint_clock_ms ();
    map_count (self, &counts);
    if (self->halted_at ? now - self->halted_at < HALT_MS || self->ended == self->pushed
                        : !map_halt_due (&self->halt, &counts))
        return;
    if (!self->halted_at && !follow_wanted (&self->options->task))
        self->seals = false;
    self->halted_at = now;
    s_cancel_rest (self);
}

void
map_say_halted (const map_t *self, const progress_counts_t *counts)
{
    uint64_t done = self->ended - self->failed - self->given_up;
    bool whole = counts->exact && counts->total == self->pushed;
    bool names = !self->options->batch && !self->options->local && self->failed > 0;
    command_notice (self->call,
                    "stopped by --halt %s: %" PRIu64 " done, %" PRIu64 " failed, %" PRIu64
                    " cancelled%s%s",
                    self->options->halt, done, self->failed, self->given_up,
                    whole ? "" : ", and the rest of the input was not pushed",
                    names
                        ? "\n"
                          "       with --batch NAME, a map can be continued: stint help map"
                        : "");
}

//  Returns true if the reader of a pipe has closed it, as head does, or if a terminal is
//  gone.

static bool
s_is_closed (int file)
{
    struct pollfd item = {.fd = file};
    return poll (&item, 1, 0) > 0 && (item.revents & (POLLERR | POLLHUP));
}

//  A reader that has closed the pipe before the first result may not want any, and tasks
//  without output run on.

bool
map_is_unread (const map_t *self)
{
    return self->printed && reorder_count (self->reorder) > 0
           && s_is_closed (STDOUT_FILENO);
}

//  A batch with a name, or with follow-up tasks, does not need this program.

void
map_leave (map_t *self)
{
    command_call_t *call = self->call;
    bool needed = self->options->batch || follow_wanted (&self->options->task);
    int code = self->code;
    if (needed || !(map_is_unread (self) || s_is_closed (STDERR_FILENO))) {
        map_batch_say_left (call, self->batch, self->seals, self->state.keep_ms);
        return;
    }
    self->halt.now = true;
    s_cancel_rest (self);
    if (self->code == code)
        command_notice (call,
                        "stopped because the output was closed; cancelled tasks: %" PRIu64,
                        self->pushed - self->ended);
    stint_batch_seal (self->batch);
    self->code = code;
}
