//  stint_client_lock: locks that programs on several machines share
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_lock.h"
#include "client/library/stint_client_self.h"
#include "common/containers/stint_memory.h"
#include "common/proto/stint_fields.h"

#include <assert.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

//  Begins a request that concerns a lock. Returns the deadline.

static int64_t
s_begin (stint_client_t *self, const char *name, const char *what)
{
    int64_t deadline = stint_client_request (self, STP_LOCK);
    stint_client_text (self, 'o', what);
    stint_client_name (self, 'n', name);
    return deadline;
}

//  ---------------------------------------------------------------------------------
//  Waiting for an answer, or until the caller's descriptor wakes the client

typedef struct {
    const stint_client_t *client;
    int wake;  //  Descriptor that ends the wait when it is readable; 0: none
} s_wait_t;

static bool
s_done (void *argument)
{
    const s_wait_t *wait = argument;
    struct pollfd item = {.fd = wait->wake, .events = POLLIN};
    return wait->client->answer || (wait->wake > 0 && poll (&item, 1, 0) > 0);
}

//  Waits for the answer to the current request. STINT_ERR_PENDING: the connection works,
//  but the broker has not answered before the deadline.

static stint_status_t
s_wait (stint_client_t *self, const stint_lock_t *lock, int64_t deadline)
{
    s_wait_t wait = {self, lock->wake};
    self->dealer.wake = lock->wake;
    stint_status_t status = stint_client_until (self, s_done, &wait, deadline);
    self->dealer.wake = 0;
    bool sent = self->greeting != 0;
    if (self->answer)
        return stint_client_ask (self, STP_ACCEPTED, deadline);
    if (status != STINT_OK && status != STINT_ERR_PENDING)
        return status;
    bool woken = status == STINT_OK;
    if ((sent || woken) && stint_dealer_well (&self->dealer))
        return STINT_ERR_PENDING;
    stint_client_late (self, sent);
    return STINT_ERR_UNREACHABLE;
}

//  ---------------------------------------------------------------------------------
//  Locks that this program holds already
//
//  A program that waits for a lock of which it has all places waits for ever. A list of
//  locks is a text with their names between blanks: client->locks, and $STINT_LOCKS, which
//  `stint lock` sets for its command.

//  Returns the place of a name in a list, or null.

static char *
s_find (const char *list, const char *name)
{
    size_t size = strlen (name);
    for (const char *at = list; at && *at; at += strcspn (at, " ")) {
        at += strspn (at, " ");
        if (strcspn (at, " ") == size && strncmp (at, name, size) == 0)
            return (char *) (uintptr_t) at;
    }
    return NULL;
}

static void
s_add (stint_client_t *self, const char *name)
{
    char *old = self->locks;
    self->locks = stint_format ("%s %s", old ? old : "", name);
    free (old);
}

static void
s_remove (stint_client_t *self, const char *name)
{
    char *at = s_find (self->locks, name);
    if (at)
        memmove (at, at + strlen (name), strlen (at + strlen (name)) + 1);
}

//  Records that the client no longer holds a lock.

static void
s_forget (stint_client_t *self, stint_lock_t *lock)
{
    if (lock->token)
        s_remove (self, lock->name);
    lock->token = lock->request = 0;
}

//  Returns true if the client uses the broker of the environment.

static bool
s_is_usual (const stint_client_t *self)
{
    bool is = false;
    stint_brokers_t usual;
    const char *broker = getenv ("STINT_BROKER");
    stint_brokers_start (&usual, broker ? broker : "");
    for (uint32_t at = 0; at < usual.given; at++)
        is |= strcmp (usual.items [at], self->dealer.brokers.items [0]) == 0;
    stint_brokers_stop (&usual);
    return is;
}

//  Returns the number of holders of a lock whose tokens are in $STINT_TOKENS. A daemon that
//  was started under a lock keeps this variable, but not the lock.

static uint32_t
s_count_inherited (stint_client_t *self, const char *name)
{
    stint_bytes_t map;
    stint_query_t query = {.what = "locks", .name = name};
    if (stint_client_query (self, &query, &map) != STINT_OK)
        return 0;
    uint32_t count = 0;
    stint_reader_t locks = stint_reader_of (map);
    if (!stint_read_find (&locks, FIELD_LOCKS) || stint_read_array (&locks) == 0
        || !stint_read_find (&locks, FIELD_HOLDERS))
        return 0;
    for (uint32_t left = stint_read_array (&locks); left > 0; left--) {
        char token [24] = "";
        stint_reader_t holder = locks;
        if (stint_read_find (&holder, FIELD_TOKEN))
            snprintf (token, sizeof token, "%" PRIu64, stint_read_number (&holder));
        count += *token && s_find (getenv ("STINT_TOKENS"), token);
        stint_read_skip (&locks);
    }
    return count;
}

//  Returns how this program has all places of a lock already, or null if it has not.

static const char *
s_has (stint_client_t *self, const stint_lock_t *lock)
{
    const char *name = lock->name;
    uint32_t count = 0;
    for (const char *at = self->locks; (at = s_find (at, name)); at += strlen (name))
        count++;
    const char *how = count > 0 ? "holds" : "runs under";
    if (s_find (getenv ("STINT_LOCKS"), name) && s_is_usual (self))
        count += s_count_inherited (self, name);
    return count > 0 && count >= lock->most ? how : NULL;
}

//  ---------------------------------------------------------------------------------
//  Locks

static void
s_write_take (stint_client_t *self, const stint_lock_t *lock, bool waits)
{
    const stint_entry_t entries [] = {{true, "delay", NULL, (uint64_t) lock->delay_ms},
                                      {lock->by, "by", lock->by, 0},
                                      {lock->task, "task", NULL, lock->task},
                                      {lock->task, "fence", NULL, lock->fence}};
    stint_client_value (self, 'w', lock->owner);
    stint_client_value (self, 'c', lock->most > 0 ? lock->most : 1);
    stint_client_value (self, 'x', !waits);
    stint_client_entries (self, entries, 4);
}

stint_status_t
stint_client_lock (stint_client_t *self, stint_lock_t *lock, bool waits)
{
    assert (self && lock && lock->name && lock->delay_ms >= 0);
    if (!stint_wire_name_valid (stint_bytes_of (lock->name)))
        return stint_client_bad_name (self, lock->name);
    if (lock->owner == 0)
        lock->owner = stint_dealer_random ();
    const char *has = waits && lock->token == 0 ? s_has (self, lock) : NULL;
    int64_t deadline = s_begin (self, lock->name, "take");
    s_write_take (self, lock, waits && !has);
    self->greeting = 0;
    stint_status_t status = s_wait (self, lock, deadline);
    self->request = 0;
    if (status == STINT_OK) {
        if (lock->token == 0)
            s_add (self, lock->name);
        lock->token = self->answer->message.id;
    }
    else if (status == STINT_ERR_TAKEN && has)
        return stint_client_fail (
            self, STINT_ERR_INVALID,
            "this program %s the lock \"%s\" already, and would wait for itself", has,
            lock->name);
    else if (status == STINT_ERR_PENDING)
        return stint_client_fail (self, status, "others hold the lock \"%s\"", lock->name);
    return status;
}

stint_status_t
stint_client_keep (stint_client_t *self, stint_lock_t *lock)
{
    assert (self && lock && lock->token);
    int64_t deadline;
    if (lock->request == 0 || lock->request != self->requests) {
        deadline = s_begin (self, lock->name, "keep");
        stint_client_value (self, 'w', lock->owner);
        stint_client_value (self, 'i', lock->token);
        lock->request = self->request;
        self->greeting = 0;
    }
    else {
        //  The broker already has this request, and will answer only when the lock is
        //  lost
        self->request = lock->request;
        deadline = stint_client_begin (self, self->timeout_ms);
    }
    stint_status_t status = s_wait (self, lock, deadline);
    self->request = 0;
    if (status == STINT_ERR_STALE)
        s_forget (self, lock);
    return status == STINT_ERR_PENDING ? STINT_OK : status;
}

stint_status_t
stint_client_unlock (stint_client_t *self, stint_lock_t *lock)
{
    assert (self && lock && lock->name);
    int64_t deadline = s_begin (self, lock->name, "release");
    stint_client_value (self, 'w', lock->owner);
    stint_client_value (self, 'i', lock->token);
    stint_status_t status = stint_client_ask (self, STP_ACCEPTED, deadline);
    if (status == STINT_OK || status == STINT_ERR_STALE)
        s_forget (self, lock);
    return status;
}

stint_status_t
stint_client_break (stint_client_t *self, const char *name, uint64_t token, uint64_t *count)
{
    assert (self && name && count);
    *count = 0;
    int64_t deadline = s_begin (self, name, "break");
    stint_client_value (self, 'i', token);
    stint_status_t status = stint_client_ask (self, STP_ACCEPTED, deadline);
    if (status == STINT_OK)
        *count = self->answer->message.count;
    return status;
}

stint_status_t
stint_client_put (stint_client_t *self, const char *name, uint64_t token,
                  stint_bytes_t value)
{
    assert (self && name);
    if (value.size > STINT_LOCK_VALUE_MAX)
        return stint_client_fail (self, STINT_ERR_INVALID,
                                  "the value of a lock has at most %d bytes",
                                  STINT_LOCK_VALUE_MAX);
    int64_t deadline = s_begin (self, name, "put");
    stint_client_value (self, 'i', token);
    size_t map = stint_write_map_open (stint_client_field (self, 'f'));
    stint_write_text (&self->out, "value");
    stint_write_bytes (&self->out, value);
    stint_write_map_close (&self->out, map);
    return stint_client_ask (self, STP_ACCEPTED, deadline);
}

stint_status_t
stint_client_get (stint_client_t *self, const char *name, stint_bytes_t *value,
                  uint64_t *token)
{
    assert (self && name && value);
    stint_bytes_t map;
    *value = (stint_bytes_t){NULL, 0};
    if (!stint_wire_name_valid (stint_bytes_of (name)))
        return stint_client_bad_name (self, name);
    stint_status_t status =
        stint_client_query (self, &(stint_query_t){.what = "locks", .name = name}, &map);
    if (status != STINT_OK)
        return status;
    stint_reader_t locks = stint_reader_of (map);
    if (stint_read_find (&locks, FIELD_LOCKS) && stint_read_array (&locks) > 0) {
        stint_reader_t writer = locks;
        if (stint_read_find (&locks, FIELD_VALUE))
            *value = stint_read_bytes (&locks);
        if (token)
            *token =
                stint_read_find (&writer, FIELD_WRITER) ? stint_read_number (&writer) : 0;
    }
    if (value->size > 0)
        return STINT_OK;
    return stint_client_fail (self, STINT_ERR_NOT_FOUND, "the lock \"%s\" has no value",
                              name);
}
