//  api_lock: locks with a lease, which the broker keeps ("Locks" in PROTOCOL.md)
//  SPDX-License-Identifier: MPL-2.0

#include <inttypes.h>

#include "client/shared/print/answer.h"
#include "client/web/api/api_reply.h"

//  Begins a request about the lock in the path, with the token in the path if there is one.

static stint_client_t *
s_write (api_visit_t *self, const char *operation)
{
    stint_client_t *client = api_client (self);
    stint_client_request (client, STP_LOCK);
    stint_client_text (client, 'o', operation);
    stint_client_name (client, 'n', self->wish.name);
    stint_client_value (client, 'i', self->wish.fence);
    return client;
}

static void
s_on_failed (api_visit_t *self, const stint_answer_t *answer)
{
    if (self->cause == STINT_ERROR_UNKNOWN_OPERATION)
        api_fail (self, MHD_HTTP_BAD_GATEWAY,
                  "the broker is too old for locks with a lease", "upgrade the broker");
    else if (answer->status == STINT_ERR_TAKEN)
        api_fail (self, MHD_HTTP_CONFLICT, "others hold the lock",
                  "the parameter wait lets the request wait for the lock");
    else if (answer->status == STINT_ERR_STALE)
        api_fail (self, MHD_HTTP_CONFLICT,
                  "this token does not hold the lock: it was released or broken, its lease "
                  "has run out, or it was granted to another key",
                  "stop working under the lock");
    else
        api_fail_answer (self, answer);
}

//  ---------------------------------------------------------------------------------
//  Taking

//  Begins a request about the place that this HTTP request has at the lock.

static stint_client_t *
s_write_own (api_visit_t *self, const char *operation)
{
    stint_client_t *client = s_write (self, operation);
    stint_client_value (client, 'w', *(const uint64_t *) self->state);
    return client;
}

static void
s_on_taken (api_visit_t *self, stint_message_t *answer)
{
    api_text_t text;
    fprintf (api_text_open (&text), "%" PRIu64 "\n", answer->id);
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
    //  Give up the place in the queue, or the lock if it was granted meanwhile
    stint_calls_ask (s_write_own (self, "release"), api_deadline (), NULL, NULL);
    s_on_failed (self, answer);
}

static void
s_ask (api_visit_t *self, bool waits)
{
    stint_client_t *client = s_write_own (self, "lease");
    stint_client_value (client, 'd', (uint64_t) self->wish.numbers [API_LEASE]);
    stint_client_value (client, 'c', (uint64_t) self->wish.numbers [API_MOST]);
    stint_client_value (client, 'x', !waits);
    stint_client_entries (client,
                          &(stint_entry_t){!*self->caller->token, "by", self->user, 0}, 1);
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

static void
s_keep (api_visit_t *self)
{
    s_write (self, "renew");
    api_ask (self, api_deadline (), api_reply_accepted, s_on_failed);
}

static void
s_unlock (api_visit_t *self)
{
    s_write (self, "release");
    api_ask (self, api_deadline (), api_reply_accepted, s_on_failed);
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
    stint_client_t *client = s_write (self, "put");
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
