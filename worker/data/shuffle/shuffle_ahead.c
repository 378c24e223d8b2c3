//  shuffle_ahead: reads parts from the servers of other workers before they are needed
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/shuffle/shuffle_ahead.h"
#include "common/containers/stint_memory.h"
#include "worker/data/source/remote_call.h"

#include <assert.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define GONE_MAX 64                   //  Servers that are remembered
#define PART_MOST ((size_t) 4 << 20)  //  Larger parts gain nothing: see s_is_left

//  A part that is being read, or that waits for the reader.

typedef struct {
    uint8_t *bytes;                //  Memory for its bytes
    size_t room;                   //  Size of this memory
    bool ready;                    //  The part has been read, or cannot be read
    shuffle_ahead_end_t end;       //  How it has ended
    char fault [DATA_FAULT_SIZE];  //  Error message
} s_slot_t;

struct shuffle_ahead {
    const shuffle_place_t *places;   //  All parts
    size_t count;                    //  Their number
    size_t largest;                  //  Largest part that is read here
    size_t begun;                    //  Parts that the threads have begun
    size_t taken;                    //  Parts that the reader has taken
    bool stopped;                    //  The threads must end
    s_slot_t slots [SHUFFLE_AHEAD];  //  Each part has the slot of its index
    char *gone [GONE_MAX];           //  "http://HOST:PORT/" of servers that do not answer
    size_t gone_count;               //  Their number
    pthread_mutex_t mutex;           //  Protects all members except `places`
    pthread_cond_t changed;          //  A part is ready, was taken, or the threads must end
    pthread_t threads [SHUFFLE_AHEAD];  //  The threads
    size_t threads_count;               //  Their number
};

//  Returns true for a part that the caller must read. Only workers serve files by http, and
//  a large part takes no more time than its transfer.

static bool
s_is_left (const shuffle_ahead_t *self, const shuffle_place_t *place)
{
    return strncmp (place->location, "http://", 7) != 0 || place->size > self->largest;
}

//  Names the server and the file in messages, without the secret between them.

static void
s_name (remote_call_t *call, const char *location)
{
    const char *file = strrchr (location, '/');
    int server = 7 + (int) strcspn (location + 7, "/");
    free (call->location);
    call->location = stint_format ("%.*s/...%s", server, location, file);
}

//  Reads the answer. Returns false if the connection breaks.

static bool
s_read_answer (remote_call_t *call, uint8_t *bytes, size_t size)
{
    while (size > 0) {
        ssize_t part = remote_link_read (call->link, bytes, size);
        if (part <= 0)
            return false;
        bytes += part;
        size -= (size_t) part;
    }
    return true;
}

//  Reads a part. Returns false after an error message.

static bool
s_read (remote_call_t *call, const shuffle_place_t *place, uint8_t *bytes, char *fault)
{
    char range [80];
    snprintf (range, sizeof range, "Range: bytes=%" PRIu64 "-%" PRIu64, place->from,
              place->from + place->size - 1);
    const remote_request_t request = {
        .method = "GET", .url = place->location, .headers = {range}};
    s_name (call, place->location);
    call->failures = 0;
    for (;;) {
        if (!remote_call_send (call, &request, fault))
            return false;
        const remote_answer_t *answer = remote_link_answer (call->link);
        if (answer->status != 206 || answer->size != (int64_t) place->size)
            return data_fault (fault, DATA_LOST, "%s is shorter than %" PRIu64 " bytes",
                               call->location, place->from + place->size);
        if (s_read_answer (call, bytes, (size_t) place->size))
            return true;
        remote_call_note (call);
        if (!remote_call_again (call, fault))
            return false;
    }
}

//  Returns true if the server of a location does not answer. The caller holds the mutex.

static bool
s_is_gone (const shuffle_ahead_t *self, const char *location)
{
    for (size_t at = 0; at < self->gone_count; at++) {
        if (strncmp (location, self->gone [at], strlen (self->gone [at])) == 0)
            return true;
    }
    return false;
}

//  A worker that has failed takes all of its files with it. If its server were not
//  remembered, each of them would cost the whole time that repeated requests take.

void
shuffle_ahead_failed (shuffle_ahead_t *self, const char *location, const char *fault)
{
    bool remote = strncmp (location, "http://", 7) == 0;
    const char *slash = remote ? strchr (location + 7, '/') : NULL;
    if (!slash || data_fault_exit (fault) != DATA_LATER)
        return;
    pthread_mutex_lock (&self->mutex);
    if (!s_is_gone (self, location) && self->gone_count < GONE_MAX)
        self->gone [self->gone_count++] =
            stint_copy_part (location, (size_t) (slash + 1 - location));
    pthread_mutex_unlock (&self->mutex);
}

//  Reads a part into its slot.

static void
s_fill (shuffle_ahead_t *self, remote_call_t *call, const shuffle_place_t *place,
        s_slot_t *slot)
{
    slot->bytes = stint_renew (slot->bytes, &slot->room, (size_t) place->size);
    bool read = s_read (call, place, slot->bytes, slot->fault);
    slot->end = read ? SHUFFLE_AHEAD_READ : SHUFFLE_AHEAD_FAILED;
    if (!read)
        shuffle_ahead_failed (self, place->location, slot->fault);
}

//  Reads parts until all have been begun.

static void *
s_run (void *argument)
{
    shuffle_ahead_t *self = argument;
    remote_call_t call;
    remote_call_init (&call, "", "");
    pthread_mutex_lock (&self->mutex);
    while (!self->stopped && self->begun < self->count) {
        //  The slot of the part that the reader has taken last is still in use
        if (self->begun + 1 >= self->taken + SHUFFLE_AHEAD) {
            pthread_cond_wait (&self->changed, &self->mutex);
            continue;
        }
        const shuffle_place_t *place = &self->places [self->begun];
        s_slot_t *slot = &self->slots [self->begun++ % SHUFFLE_AHEAD];
        *slot->fault = '\0';
        slot->end = SHUFFLE_AHEAD_FAILED;
        if (s_is_left (self, place))
            slot->end = SHUFFLE_AHEAD_LEFT;
        else if (!s_is_gone (self, place->location)) {
            pthread_mutex_unlock (&self->mutex);
            s_fill (self, &call, place, slot);
            pthread_mutex_lock (&self->mutex);
        }
        slot->ready = true;
        pthread_cond_broadcast (&self->changed);
    }
    pthread_mutex_unlock (&self->mutex);
    remote_call_clear (&call);
    return NULL;
}

shuffle_ahead_t *
shuffle_ahead_new (const shuffle_place_t *places, size_t count, size_t memory)
{
    shuffle_ahead_t *self = stint_make (1, sizeof *self);
    self->places = places;
    self->count = count;
    self->largest = memory / SHUFFLE_AHEAD;
    if (self->largest > PART_MOST)
        self->largest = PART_MOST;
    pthread_mutex_init (&self->mutex, NULL);
    pthread_cond_init (&self->changed, NULL);
    size_t wanted = 0;
    for (size_t at = 0; at < count && wanted < SHUFFLE_AHEAD; at++)
        wanted += !s_is_left (self, &places [at]);
    //  Fewer threads than wanted are enough; without any, the caller reads all parts
    while (self->threads_count < wanted
           && pthread_create (&self->threads [self->threads_count], NULL, s_run, self) == 0)
        self->threads_count++;
    return self;
}

void
shuffle_ahead_destroy (shuffle_ahead_t **self_p)
{
    shuffle_ahead_t *self = *self_p;
    if (!self)
        return;
    pthread_mutex_lock (&self->mutex);
    self->stopped = true;
    pthread_cond_broadcast (&self->changed);
    pthread_mutex_unlock (&self->mutex);
    for (size_t at = 0; at < self->threads_count; at++)
        pthread_join (self->threads [at], NULL);
    for (size_t at = 0; at < SHUFFLE_AHEAD; at++)
        free (self->slots [at].bytes);
    while (self->gone_count > 0)
        free (self->gone [--self->gone_count]);
    pthread_cond_destroy (&self->changed);
    pthread_mutex_destroy (&self->mutex);
    free (self);
    *self_p = NULL;
}

shuffle_ahead_end_t
shuffle_ahead_next (shuffle_ahead_t *self, const uint8_t **bytes, char *fault)
{
    assert (self->taken < self->count);
    const shuffle_place_t *place = &self->places [self->taken];
    shuffle_ahead_end_t end = SHUFFLE_AHEAD_LEFT;
    *fault = '\0';
    pthread_mutex_lock (&self->mutex);
    s_slot_t *slot = &self->slots [self->taken++ % SHUFFLE_AHEAD];
    if (self->threads_count > 0) {
        pthread_cond_broadcast (&self->changed);
        while (!slot->ready)
            pthread_cond_wait (&self->changed, &self->mutex);
        slot->ready = false;
        end = slot->end;
        *bytes = slot->bytes;
        memcpy (fault, slot->fault, DATA_FAULT_SIZE);
    }
    if (end == SHUFFLE_AHEAD_LEFT && s_is_gone (self, place->location))
        end = SHUFFLE_AHEAD_FAILED;
    pthread_mutex_unlock (&self->mutex);
    return end;
}
