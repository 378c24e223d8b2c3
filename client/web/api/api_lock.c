//  api_lock: locks that the server holds for its callers, each for a lease
//  SPDX-License-Identifier: MPL-2.0
//
//  The lease is also the delay of the lock (PROTOCOL.md, "Locks"). If the server is lost,
//  the broker therefore keeps the lock for at least as long as the peer counts on it.

#include <inttypes.h>

#include "client/shared/print/answer.h"
#include "client/web/api/api_reply.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_clock.h"

struct api_lock {
    LIST_ENTRY (api_lock) link;       //  Locks of the caller
    api_caller_t *caller;             //  The caller
    char name [STINT_GROUP_MAX + 1];  //  Name of the lock
    uint64_t owner;                   //  Number of this holder at the broker
    uint64_t token;                   //  Its token
    int64_t lease_ms;                 //  How long it holds the lock after each keep
    int64_t until;                    //  When the lock is released
    uint32_t releases;                //  Releases that may have reached the broker
    stint_call_t *keep;               //  Call that ends when the lock is lost
};

static stint_client_t *
s_write (api_caller_t *caller, const char *operation, const char *name, uint64_t owner,
         uint64_t token)
{
    stint_client_t *client = proxy_client (caller->proxy);
    caller->due = 0;
    stint_client_request (client, STP_LOCK);
    stint_client_text (client, 'o', operation);
    stint_client_name (client, 'n', name);
    stint_client_value (client, 'w', owner);
    stint_client_value (client, 'i', token);
    return client;
}

static void
s_forget (api_lock_t *self)
{
    LIST_REMOVE (self, link);
    stint_calls_forget (&self->keep);
    free (self);
}

static api_lock_t *
s_find (const api_caller_t *caller, const char *name, uint64_t token)
{
    api_lock_t *self;
    LIST_FOREACH (self, &caller->locks, link)
    {
        if (self->token == token && strcmp (self->name, name) == 0)
            return self;
    }
    return NULL;
}

//  Releases a lock, or gives up a place in its queue, without waiting for the answer.

static void
s_release (api_caller_t *caller, const char *name, uint64_t owner)
{
    stint_calls_ask (s_write (caller, "release", name, owner, 0), api_deadline (), NULL,
                     NULL);
}

int64_t
api_locks_turn (api_caller_t *caller, int64_t now)
{
    int64_t due = INT64_MAX;
    for (api_lock_t *self = LIST_FIRST (&caller->locks), *next; self; self = next) {
        next = LIST_NEXT (self, link);
        if (now < self->until)
            due = stint_clock_earlier (due, self->until);
        else {
            s_release (caller, self->name, self->owner);
            s_forget (self);
        }
    }
    return due;
}

void
api_locks_clear (api_caller_t *caller)
{
    //  The dealer says BYE only to a broker that it has heard, and BYE would free the locks
    if (!LIST_EMPTY (&caller->locks))
        proxy_client (caller->proxy)->dealer.heard = false;
    for (api_lock_t *self = LIST_FIRST (&caller->locks), *next; self; self = next) {
        next = LIST_NEXT (self, link);
        s_forget (self);
    }
}

//  ---------------------------------------------------------------------------------
//  Taking

static void
s_on_lost (const stint_answer_t *answer, void *argument)
{
    api_lock_t *self = argument;
    (void) answer;
    self->keep = NULL;
    s_forget (self);
}

//  Gives up the place of a request in the queue of its lock, or the lock if the grant is on
//  its way.

static void
s_give_up (api_visit_t *self)
{
    s_release (self->caller, self->wish.name, *(const uint64_t *) self->state);
}

static void
s_on_taken (api_visit_t *self, stint_message_t *answer)
{
    api_lock_t *lock = stint_make (1, sizeof *lock);
    *lock = (api_lock_t){.caller = self->caller,
                         .owner = *(const uint64_t *) self->state,
                         .token = answer->id,
                         .lease_ms = self->wish.numbers [API_LEASE]};
    lock->until = stint_clock_ms () + lock->lease_ms;
    memcpy (lock->name, self->wish.name, sizeof lock->name);
    LIST_INSERT_HEAD (&self->caller->locks, lock, link);
    lock->keep = stint_calls_ask (
        s_write (self->caller, "keep", lock->name, lock->owner, lock->token), INT64_MAX,
        s_on_lost, lock);
    api_text_t text;
    fprintf (api_text_open (&text), "%" PRIu64 "\n", lock->token);
    api_reply (self, MHD_HTTP_OK, api_response (&text, API_PLAIN));
}

static void s_ask (api_visit_t *self, bool waits);

static void
s_on_not_taken (api_visit_t *self, const stint_answer_t *answer)
{
    //  The grant may be on its way. A last request, which does not wait, decides that
    if (answer->status == STINT_ERR_PENDING && self->until != 0 && !self->abandoned) {
        self->until = 0;
        s_ask (self, false);
        return;
    }
    s_give_up (self);
    if (answer->status == STINT_ERR_TAKEN)
        api_fail (self, MHD_HTTP_CONFLICT, "others hold the lock",
                  "the parameter wait lets the request wait for the lock");
    else
        api_fail_answer (self, answer);
}

static void
s_ask (api_visit_t *self, bool waits)
{
    const stint_entry_t entries [] = {
        {true, "delay", NULL, (uint64_t) self->wish.numbers [API_LEASE]},
        {!*self->caller->token, "by", self->user, 0}};
    stint_client_t *client =
        s_write (self->caller, "take", self->wish.name, *(const uint64_t *) self->state, 0);
    stint_client_value (client, 'c', (uint64_t) self->wish.numbers [API_MOST]);
    stint_client_value (client, 'x', !waits);
    stint_client_entries (client, entries, 2);
    api_ask (self, waits ? self->until : api_deadline (), s_on_taken, s_on_not_taken);
}

static void
s_take (api_visit_t *self)
{
    *(uint64_t *) api_state (self, sizeof (uint64_t)) = stint_dealer_random ();
    s_ask (self, self->wish.numbers [API_WAIT] > 0);
}

//  ---------------------------------------------------------------------------------
//  Holding

//  Returns the lock of the request, or null after an error was answered. A lock that may
//  have been released is found only for another release.

static api_lock_t *
s_held (api_visit_t *self, bool releasing)
{
    api_lock_t *lock = s_find (self->caller, self->wish.name, self->wish.fence);
    if (lock && lock->releases > 0 && !releasing)
        lock = NULL;
    if (!lock)
        api_fail (self, MHD_HTTP_CONFLICT,
                  "this token does not hold the lock here: it was released or broken, its "
                  "lease has run out, or another stint-web process has granted it",
                  "stop working under the lock");
    return lock;
}

static void
s_on_confirmed (api_visit_t *self, stint_message_t *answer)
{
    api_lock_t *lock = s_held (self, false);
    (void) answer;
    if (!lock)
        return;
    lock->until = stint_clock_ms () + lock->lease_ms;
    api_reply_nothing (self);
}

//  Renews a lease only after a ping: the broker then still hears the server, and has said
//  before if the lock is lost.

static void
s_keep (api_visit_t *self)
{
    if (s_held (self, false))
        api_query (self, (stint_query_t){.what = "ping"}, s_on_confirmed, NULL);
}

static void
s_on_released (api_visit_t *self, stint_message_t *answer)
{
    api_lock_t *lock = s_find (self->caller, self->wish.name, self->wish.fence);
    if (lock)
        s_forget (lock);
    api_reply_accepted (self, answer);
}

//  The lock stays in the list, so that the peer can repeat the request, and so that the
//  end of the lease releases the lock otherwise.

static void
s_on_not_released (api_visit_t *self, const stint_answer_t *answer)
{
    api_lock_t *lock = s_find (self->caller, self->wish.name, self->wish.fence);
    if (lock && answer->status == STINT_ERR_UNREACHABLE)
        lock->releases--;
    api_fail_answer (self, answer);
}

static void
s_unlock (api_visit_t *self)
{
    api_lock_t *lock = s_held (self, true);
    if (!lock)
        return;
    lock->releases++;
    s_write (self->caller, "release", lock->name, lock->owner, lock->token);
    api_ask (self, api_deadline (), s_on_released, s_on_not_released);
}

//  ---------------------------------------------------------------------------------
//  Values

static void
s_put (api_visit_t *self)
{
    if (self->body.size > STINT_LOCK_VALUE_MAX) {
        api_fail (self, MHD_HTTP_CONTENT_TOO_LARGE,
                  "the value of a lock has at most 4096 bytes", NULL);
        return;
    }
    stint_client_t *client =
        s_write (self->caller, "put", self->wish.name, 0, self->wish.fence);
    stint_writer_t *out = stint_client_field (client, 'f');
    size_t map = stint_write_map_open (out);
    stint_write_text (out, "value");
    stint_write_bytes (out, stint_writer_bytes (&self->body));
    stint_write_map_close (out, map);
    api_ask (self, api_deadline (), api_reply_accepted, NULL);
}

static void
s_on_value (api_visit_t *self, stint_message_t *answer)
{
    stint_bytes_t value =
        answer_value (answer_first (answer->fields, FIELD_LOCKS), FIELD_VALUE);
    stint_reader_t reader = stint_reader_of (value);
    if (value.size > 0)
        value = stint_read_bytes (&reader);
    if (value.size > 0)
        api_reply (self, MHD_HTTP_OK, api_response_bytes (value));
    else
        api_fail (self, MHD_HTTP_NOT_FOUND, "the lock has no value", NULL);
}

static void
s_get (api_visit_t *self)
{
    api_query (self, (stint_query_t){.what = "locks", .name = self->wish.name}, s_on_value,
               NULL);
}

const api_route_t api_lock_routes [] = {
    {"POST",
     "lock/{lock}",
     API_HAS (WAIT) | API_HAS (LEASE) | API_HAS (MOST),
     NULL,
     "acquires a lock; 409: the lock is held by other clients",
     {{200, API_PLAIN, "the holder's fencing token"}},
     s_take,
     false},
    {"POST",
     "keep-lock/{lock}/{token}",
     0,
     NULL,
     "renews the lease of a lock",
     {{204, NULL, "the token still holds the lock"}},
     s_keep,
     false},
    {"POST",
     "unlock/{lock}/{token}",
     0,
     NULL,
     "releases a lock",
     {{204, NULL, "the lock is released"}},
     s_unlock,
     false},
    {"POST",
     "value/{lock}/{token}",
     0,
     API_BYTES,
     "writes the body as the value of a held lock",
     {{204, NULL, "the value is durable"}},
     s_put,
     false},
    {"GET",
     "value/{lock}",
     0,
     NULL,
     "returns the value of a lock",
     {{200, API_BYTES, "the value"}},
     s_get,
     false},
    {.method = NULL},
};
