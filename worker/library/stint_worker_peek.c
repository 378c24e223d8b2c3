//  stint_worker_peek: what only stint-worker tells its broker
//  SPDX-License-Identifier: MPL-2.0

#include "worker/library/stint_worker_peek.h"
#include "common/proto/stint_note.h"
#include "common/text/stint_text.h"
#include "worker/library/stint_worker_caller.h"

#include <assert.h>
#include <string.h>

bool
stint_worker_next_peek (stint_worker_t *self, stint_peek_t *peek, stint_attempt_t **attempt)
{
    stint_peeks_t *peeks = &self->peeks;
    if (peeks->count == 0)
        return false;
    *peek = peeks->list [0];
    memmove (peeks->list, peeks->list + 1, --peeks->count * sizeof peeks->list [0]);
    *attempt = self->live;
    while (*attempt
           && ((*attempt)->task->id != peek->id || (*attempt)->task->fence != peek->fence))
        *attempt = (*attempt)->next;
    return true;
}

void
stint_worker_tell_usage (stint_worker_t *self, stint_bytes_t fields)
{
    pthread_mutex_lock (&self->lock);
    stint_worker_connection_send_usage (self->connection, fields);
    pthread_mutex_unlock (&self->lock);
}

void
stint_worker_answer_peek (stint_worker_t *self, const stint_peek_t *peek,
                          const stint_attempt_t *attempt, uint64_t from,
                          stint_bytes_t bytes)
{
    assert (bytes.size <= STINT_PEEK_BYTES);
    pthread_mutex_lock (&self->lock);
    stint_worker_connection_send_output (self->connection, peek,
                                         attempt ? attempt->task->number : 0, from, bytes);
    pthread_mutex_unlock (&self->lock);
}

//  Copies the first line of a text without control characters and invalid UTF-8, because
//  the broker refuses both.

static void
s_clean (stint_bytes_t text, char line [STINT_NOTE_MAX + 1])
{
    size_t used = 0;
    stint_bytes_t rest = stint_note_cut (text);
    while (rest.size > 0) {
        uint32_t code;
        size_t size = stint_text_take (rest, &code);
        if (code == '\n' && used > 0)
            break;
        bool good = code != STINT_TEXT_BROKEN && !stint_text_controls (code);
        if (good)
            memcpy (line + used, rest.data, size);
        used += good ? size : 0;
        rest = stint_text_skip (rest, size);
    }
    line [used] = 0;
}

void
stint_worker_set_unable (stint_worker_t *self, stint_bytes_t why)
{
    assert (self);
    char line [STINT_NOTE_MAX + 1];
    s_clean (why, line);
    if (!self->connection)
        return;
    pthread_mutex_lock (&self->lock);
    stint_worker_connection_set_unable (self->connection, line);
    pthread_mutex_unlock (&self->lock);
}

void
stint_worker_set_slots (stint_worker_t *self, uint32_t slots)
{
    assert (self && !self->connection);
    self->settings.slots = slots;
}

double
stint_worker_trip_ms (const stint_worker_t *self)
{
    return (double) self->news.trip_us / 1000;
}

void
stint_worker_set_report (stint_worker_t *self, stint_bytes_t map)
{
    assert (self && self->connection);
    pthread_mutex_lock (&self->lock);
    stint_worker_connection_set_report (self->connection, map);
    pthread_mutex_unlock (&self->lock);
}

uint64_t
stint_worker_number (const stint_worker_t *self)
{
    return self->settings.worker;
}
