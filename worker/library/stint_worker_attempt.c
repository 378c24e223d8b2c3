//  stint_worker_attempt: the attempts that the caller holds, and their results
//  SPDX-License-Identifier: MPL-2.0
//
//  Results are collected in one RESULT message. The message is sent when it is full, when
//  its first result has waited for a moment, and before the caller waits. Until then, the
//  message is in self->slot, so that the keeper thread can send it if the caller works for
//  long.

#include "common/containers/stint_memory.h"
#include "common/os/stint_clock.h"
#include "common/proto/stint_meta.h"
#include "common/text/stint_text.h"
#include "worker/library/stint_worker_caller.h"
#include "worker/library/stint_worker_meta.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#define RESULTS_MAX 1024                    //  Limit of results in a message
#define RESULTS_BYTES ((size_t) 256 << 10)  //  Size from which a message of results is full
#define RESULTS_WAIT_MS 2                   //  Time to wait for further results

static stint_attempt_t *
s_take_spare (stint_worker_t *self)
{
    if (!self->spare) {
        stint_chunk_t *chunk = stint_make (1, sizeof *chunk);
        chunk->next = self->chunks;
        self->chunks = chunk;
        for (size_t index = 0; index < ATTEMPTS_CHUNK; index++) {
            chunk->attempts [index].next = self->spare;
            self->spare = &chunk->attempts [index];
        }
    }
    stint_attempt_t *attempt = self->spare;
    self->spare = attempt->next;
    return attempt;
}

stint_attempt_t *
stint_worker_begin (stint_worker_t *self, stint_parcel_t *parcel,
                    const stint_parcel_task_t *task)
{
    stint_attempt_t *attempt = s_take_spare (self);
    *attempt = (stint_attempt_t){self, self->live, NULL, parcel, task, false, NULL, NULL};
    if (self->live)
        self->live->previous = attempt;
    self->live = attempt;
    parcel->users++;
    return attempt;
}

void
stint_worker_release (stint_parcel_t *parcel)
{
    if (--parcel->users == 0)
        stint_parcel_destroy (&parcel);
}

static void
s_drop_word (stint_attempt_t *self)
{
    stint_worker_t *worker = self->worker;
    pthread_mutex_lock (&worker->lock);
    stint_word_destroy (
        worker->connection ? stint_worker_connection_words (worker->connection) : NULL,
        &self->word);
    pthread_mutex_unlock (&worker->lock);
}

void
stint_worker_end (stint_attempt_t **self_p)
{
    stint_attempt_t *self = *self_p;
    stint_worker_t *worker = self->worker;
    *(self->previous ? &self->previous->next : &worker->live) = self->next;
    if (self->next)
        self->next->previous = self->previous;
    if (worker->running == self)
        worker->running = NULL;
    if (self->word)
        s_drop_word (self);
    stint_worker_release (self->parcel);
    free (self->portion);
    self->worker = NULL;
    self->next = worker->spare;
    worker->spare = self;
    *self_p = NULL;
}

uint64_t
stint_attempt_id (const stint_attempt_t *self)
{
    assert (self && self->worker);
    return self->task->id;
}

uint64_t
stint_attempt_fence (const stint_attempt_t *self)
{
    assert (self && self->worker);
    return self->task->fence;
}

uint32_t
stint_attempt_number (const stint_attempt_t *self)
{
    assert (self && self->worker);
    return self->task->number;
}

int64_t
stint_attempt_time_limit (const stint_attempt_t *self)
{
    assert (self && self->worker);
    return self->task->limit_ms;
}

const char *
stint_attempt_group (const stint_attempt_t *self)
{
    assert (self && self->worker);
    return self->parcel->group;
}

stint_bytes_t
stint_attempt_payload (const stint_attempt_t *self)
{
    assert (self && self->worker);
    return self->task->payload;
}

stint_bytes_t
stint_attempt_meta_map (const stint_attempt_t *self)
{
    assert (self && self->worker);
    const stint_parcel_t *parcel = self->parcel;
    return parcel->metas ? parcel->metas [self->task - parcel->tasks]
                         : (stint_bytes_t){NULL, 0};
}

stint_bytes_t
stint_attempt_needs (const stint_attempt_t *self)
{
    assert (self && self->worker);
    return self->parcel->needs;
}

stint_bytes_t
stint_attempt_meta (const stint_attempt_t *self, const char *name)
{
    return stint_meta_find (stint_attempt_meta_map (self), name);
}

bool
stint_attempt_cancelled (stint_attempt_t *self)
{
    assert (self && self->worker);
    stint_worker_look (self->worker);
    return self->cancelled;
}

//  Converts progress to thousandths. Rounds down, so that only a finished task shows 100
//  %, but corrects the rounding errors of a division.

static uint32_t
s_thousandths (double done)
{
    if (!(done > 0))
        return 0;
    return done >= 1 ? STINT_NOTE_DONE : (uint32_t) (done * STINT_NOTE_DONE + 1e-6);
}

void
stint_attempt_progress (stint_attempt_t *self, double done, const char *text)
{
    assert (self && self->worker);
    stint_worker_t *worker = self->worker;
    uint32_t thousandths = s_thousandths (done);
    stint_bytes_t cut = stint_note_cut (stint_bytes_of (text ? text : ""));
    //  Only this thread changes the report, so no lock is needed to compare it
    if (self->cancelled || (self->word && stint_word_is (self->word, thousandths, cut)))
        return;
    pthread_mutex_lock (&worker->lock);
    if (!self->word)
        self->word = stint_word_new (stint_worker_connection_words (worker->connection),
                                     self->task->id, self->task->fence);
    stint_word_set (self->word, thousandths, cut);
    bool sooner = stint_worker_connection_has_word (worker->connection);
    pthread_mutex_unlock (&worker->lock);
    if (sooner)
        stint_keeper_ring (worker->wake_fd);
}

//  ---------------------------------------------------------------------------------
//  Units: which of the worker's offers an attempt may use

//  Chooses units that no other attempt has. Returns false if too few are free.

static bool
s_choose (stint_attempt_t *self)
{
    stint_portion_t taken = {0};
    stint_portion_t own;
    for (const stint_attempt_t *other = self->worker->live; other; other = other->next) {
        if (other->portion)
            stint_portion_add (&taken, other->portion);
    }
    if (!stint_portions_choose (self->worker->portions, self->parcel->needs, &taken, &own))
        return false;
    self->portion = stint_resize (NULL, sizeof own);
    *self->portion = own;
    return true;
}

uint32_t
stint_attempt_units (stint_attempt_t *self, const char *name, uint32_t *numbers,
                     uint32_t most)
{
    assert (self && self->worker && name);
    stint_worker_t *worker = self->worker;
    if (!worker->portions)
        worker->portions = stint_portions_new (worker->offers, 0, NULL);
    if (!worker->portions || (!self->portion && !s_choose (self)))
        return 0;
    stint_bytes_t word;
    uint32_t index = 0;
    while ((word = stint_portions_name (worker->portions, index)).size
           && !stint_text_is (word, name))
        index++;
    return word.size ? stint_portions_numbers (worker->portions, self->portion, index,
                                               numbers, most)
                     : 0;
}

//  ---------------------------------------------------------------------------------
//  Results

static stint_outbox_t *
s_take_outbox (stint_worker_t *self)
{
    stint_outbox_t *outbox = atomic_exchange (&self->slot, NULL);
    if (outbox)
        return outbox;
    outbox = stint_outbox_new (++self->request, self->header_bytes);
    outbox->since = self->waits_since = stint_clock_coarse_ms ();
    self->asked = false;
    return outbox;
}

static void
s_send_outbox (stint_worker_t *self, stint_outbox_t *outbox)
{
    self->header_bytes = outbox->writer.size;
    pthread_mutex_lock (&self->lock);
    stint_worker_connection_send_results (self->connection, outbox);
    pthread_mutex_unlock (&self->lock);
}

void
stint_worker_flush (stint_worker_t *self)
{
    stint_outbox_t *outbox = atomic_exchange (&self->slot, NULL);
    self->waits_since = 0;
    if (!outbox)
        return;
    self->header_bytes = outbox->writer.size;
    stint_worker_connection_send_results (self->connection, outbox);
}

//  Returns true if the message has enough results to be sent. With the results of a quarter
//  of the worker's capacity in each message, both the broker and the worker are always
//  busy.

static bool
s_is_full (const stint_worker_t *self, const stint_outbox_t *outbox)
{
    return outbox->refs.count >= RESULTS_MAX || outbox->refs.count >= self->capacity / 4
           || outbox->bytes >= RESULTS_BYTES || outbox->frame_count == STINT_OUTBOX_FRAMES;
}

//  Puts a message with results into self->slot. If the keeper thread has put another
//  message there in the meantime, that message is sent, so that no result is lost.

static void
s_put_back (stint_worker_t *self, stint_outbox_t *outbox)
{
    stint_outbox_t *other = atomic_exchange (&self->slot, outbox);
    if (other)
        s_send_outbox (self, other);
}

void
stint_worker_leave (stint_worker_t *self, int64_t now)
{
    if (self->waits_since == 0)
        return;
    if (now - self->waits_since >= RESULTS_WAIT_MS) {
        stint_outbox_t *outbox = atomic_exchange (&self->slot, NULL);
        self->waits_since = 0;
        if (outbox)
            s_send_outbox (self, outbox);
    }
    else if (!self->asked) {
        self->asked = true;
        stint_keeper_ask (self);
    }
}

//  Adds a result, or the text of a failure, to the message. A large result is copied into
//  the memory that the worker shares with the broker, if there is one.

static void
s_put (stint_worker_t *self, stint_outbox_t *outbox, const stint_item_t *item)
{
    zmq_msg_t frame;
    bool shared = false;
    if (item->verdict == 0 && item->body.size >= STINT_SHM_FROM) {
        pthread_mutex_lock (&self->lock);
        shared = stint_worker_connection_fill (self->connection, &frame, item->body);
        pthread_mutex_unlock (&self->lock);
    }
    stint_outbox_put (outbox, item, shared ? &frame : NULL);
}

//  Returns an attempt to the broker. For a cancelled one, this reports its end.

static void
s_return (const stint_attempt_t *self)
{
    stint_ref_t ref = {self->task->id, self->task->fence};
    pthread_mutex_lock (&self->worker->lock);
    stint_worker_connection_return (self->worker->connection, &(stint_refs_t){&ref, 1, 1});
    pthread_mutex_unlock (&self->worker->lock);
}

//  Adds the result of an attempt to the message, unless the attempt was cancelled, and
//  ends the attempt.

static void
s_finish (stint_attempt_t **self_p, const stint_item_t *item)
{
    stint_attempt_t *self = *self_p;
    stint_worker_t *worker = self->worker;
    if (self->cancelled)
        s_return (self);
    else {
        stint_outbox_t *outbox = s_take_outbox (worker);
        s_put (worker, outbox, item);
        if (s_is_full (worker, outbox)) {
            worker->waits_since = 0;
            s_send_outbox (worker, outbox);
        }
        else
            s_put_back (worker, outbox);
    }
    stint_worker_end (self_p);
    if (worker->live)
        stint_worker_leave (worker, stint_clock_coarse_ms ());
}

void
stint_attempt_done (stint_attempt_t **self_p, stint_bytes_t result)
{
    assert (self_p && *self_p && (*self_p)->worker);
    if (result.size > STINT_PAYLOAD_MAX) {
        char text [64];
        snprintf (text, sizeof text, "its result is larger than %zu MiB",
                  STINT_PAYLOAD_MAX >> 20);
        stint_attempt_fail (self_p, STINT_REFUSE, 0, stint_bytes_of (text));
        return;
    }
    stint_item_t item = {
        .id = (*self_p)->task->id, .fence = (*self_p)->task->fence, .body = result};
    s_finish (self_p, &item);
}

void
stint_attempt_fail (stint_attempt_t **self_p, stint_verdict_t verdict, int64_t delay_ms,
                    stint_bytes_t text)
{
    assert (self_p && *self_p && (*self_p)->worker);
    assert (verdict >= STINT_RETRY && verdict <= STINT_REFUSE);
    if (text.size > STINT_ERROR_MAX)
        text.size = STINT_ERROR_MAX;
    stint_item_t item = {.id = (*self_p)->task->id,
                         .fence = (*self_p)->task->fence,
                         .verdict = (uint32_t) verdict,
                         .delay = delay_ms > 0 ? (uint64_t) delay_ms : 0,
                         .body = text};
    s_finish (self_p, &item);
}

void
stint_attempt_return (stint_attempt_t **self_p)
{
    assert (self_p && *self_p && (*self_p)->worker);
    s_return (*self_p);
    stint_worker_end (self_p);
}
