//  run_output: prints the output of a command that runs on a worker
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/map/run_output.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/peek.h"
#include "common/proto/stint_pack.h"
#include "common/text/stint_text.h"

#define READER_MS 500     //  Interval of requests while the reader takes nothing
#define SUM_BASE 1000003  //  Base of the polynomial checksum

static uint64_t
s_sum (uint64_t sum, const uint8_t *bytes, size_t size)
{
    for (size_t at = 0; at < size; at++)
        sum = sum * SUM_BASE + bytes [at];
    return sum;
}

//  Asks for the output behind the present position, and acknowledges all before it.

static stint_status_t
s_ask (run_output_t *self, peek_t *peek)
{
    stint_client_t *client = self->call->client;
    stint_status_t status = self->peeks
                                ? peek_ask (client, self->id, false, self->frames.at, peek)
                                : peek_take (client, self->id, self->frames.at, peek);
    self->peeks |= status == STINT_ERR_INVALID;
    return status;
}

static bool
s_is_stopped (const run_output_t *self)
{
    return self->failure || command_interrupted ();
}

//  Writes in parts that do not block, so that Ctrl-C works and the worker keeps hearing
//  from this client while the reader pauses. A failure of standard error does not matter,
//  unless its reader has left.

static void
s_write (run_output_t *self, FILE *file, stint_bytes_t bytes)
{
    struct pollfd item = {.fd = fileno (file), .events = POLLOUT};
    while (bytes.size > 0 && !self->failure) {
        peek_t unused;
        if (item.fd >= 0 && poll (&item, 1, READER_MS) <= 0) {
            if (command_interrupted ())
                self->failure = EINTR;
            else if (!self->ended)
                s_ask (self, &unused);
            continue;
        }
        size_t size = bytes.size < PIPE_BUF ? bytes.size : PIPE_BUF;
        if ((fwrite (bytes.data, 1, size, file) != size || fflush (file) != 0)
            && (file == self->output || errno == EPIPE))
            self->failure = errno;
        bytes = stint_text_skip (bytes, size);
    }
}

//  Prints the frames in bytes that begin at the present position.

static void
s_print (run_output_t *self, stint_bytes_t bytes)
{
    frames_status_t status = FRAMES_OUTPUT;
    while ((status == FRAMES_OUTPUT || status == FRAMES_ERROR) && !self->failure) {
        stint_bytes_t part = {NULL, 0};
        size_t before = self->frames.at;
        status = frames_next (&self->frames, bytes, &part, &self->code);
        self->sum = s_sum (self->sum, bytes.data, self->frames.at - before);
        s_write (self, status == FRAMES_OUTPUT ? self->output : self->error, part);
        bytes = stint_text_skip (bytes, self->frames.at - before);
    }
}

//  Notes which attempt has written the next output. `other`: it does not continue what was
//  printed, even if the attempt has the same number, as after the shutdown of a worker.

static void
s_begin (run_output_t *self, uint64_t attempt, bool other)
{
    if (self->attempt && (other || self->attempt != attempt)) {
        command_notice (self->call, "it runs again, from its beginning");
        self->frames = (frames_t){.at = 0};
        self->sum = 0;
        self->code = -1;
    }
    self->attempt = attempt;
}

bool
run_output_follow (run_output_t *self)
{
    stint_writer_t copy = {NULL, 0, 0};  //  Outlives the requests of s_write
    bool runs = true;
    size_t before;
    do {
        peek_t peek;
        before = self->frames.at;
        if (s_ask (self, &peek) != STINT_OK)
            break;
        self->ended = peek.ended;
        runs = peek.attempt > 0;
        if (!runs)
            break;
        s_begin (self, peek.attempt, peek.from < before && peek.bytes.size == 0);
        copy.size = 0;
        stint_write_raw (&copy, peek.bytes);
        if (peek.from == self->frames.at)
            s_print (self, stint_writer_bytes (&copy));
    } while (self->frames.at != before && !s_is_stopped (self));
    stint_writer_clear (&copy);
    return runs;
}

bool
run_output_finish (run_output_t *self, const stint_result_t *result)
{
    stint_bytes_t rest = result->result;
    size_t origin = frames_take_origin (&rest);
    size_t at = self->frames.at;
    self->ended = true;
    if (origin == 0)
        s_begin (self, result->attempts,
                 at > rest.size || s_sum (0, rest.data, at) != self->sum);
    else if (at < origin || at - origin > rest.size)
        return false;
    if (self->code < 0)
        s_print (self, stint_text_skip (rest, self->frames.at - origin));
    return true;
}
