//  sqs_lock: the lock that has the name of a queue's group
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/sqs/sqs_lock.h"

#include <stdlib.h>

#include "client/shared/print/answer.h"

void
sqs_lock_ask (sqs_call_t *call, sqs_heard_fn *heard)
{
    sqs_call_query (call, &(stint_query_t){.what = "locks", .name = call->queue.group},
                    heard, 0);
}

static stint_bytes_t
s_bytes (const sqs_heard_t *heard)
{
    return answer_bytes (answer_first (heard->fields, FIELD_LOCKS), FIELD_VALUE);
}

json_t *
sqs_lock_value (const sqs_heard_t *heard)
{
    json_t *value = sqs_request_parse (s_bytes (heard), &(sqs_fault_t){SQS_FINE, ""});
    if (s_bytes (heard).size == 0 || json_object_get (value, "sqs")
        || json_object_get (value, SQS_LOCK_MOVES))
        return value;
    json_decref (value);
    return NULL;
}

json_t *
sqs_lock_record (const sqs_call_t *call, const sqs_heard_t *heard)
{
    json_t *record = sqs_queue_parse (call->queue.name, s_bytes (heard));
    json_object_del (record, "deleting");
    //  Only a manager can have made the setting that came with every redrive policy
    if (call->found.attempts != SQS_ATTEMPTS)
        json_object_del (json_object_get (record, "attributes"), "RedrivePolicy");
    return record;
}

static stint_client_t *
s_request (sqs_call_t *call, const char *operation, const sqs_lock_t *self)
{
    stint_client_t *client = sqs_call_request (call, STP_LOCK);
    stint_client_text (client, 'o', operation);
    stint_client_name (client, 'n', call->queue.group);
    stint_client_value (client, 'w', self->owner);
    stint_client_value (client, 'i', self->token);
    return client;
}

void
sqs_lock_take (sqs_call_t *call, sqs_lock_t *self, bool wait, sqs_heard_fn *heard)
{
    if (!self->owner)
        self->owner = stint_dealer_random ();
    stint_client_t *client = s_request (call, "take", self);
    stint_client_value (client, 'x', !wait);
    stint_client_entries (client, &(stint_entry_t){true, "by", "sqs", 0}, 1);
    sqs_call_ask (call, heard, 0);
}

void
sqs_lock_put (sqs_call_t *call, const sqs_lock_t *self, const json_t *value)
{
    char *text = value ? json_dumps (value, JSON_COMPACT) : NULL;
    stint_client_entries (s_request (call, "put", self),
                          &(stint_entry_t){true, "value", text ? text : "", 0}, 1);
    sqs_call_ask (call, NULL, 0);
    free (text);
}

//  A failed release is no error, because the lock also ends with the connection.

static void
s_on_release (sqs_call_t *call, const sqs_heard_t *heard)
{
    (void) call;
    (void) heard;
}

void
sqs_lock_release (sqs_call_t *call, const sqs_lock_t *self)
{
    if (!self->owner)
        return;
    s_request (call, "release", self);
    sqs_call_ask (call, s_on_release, 0);
}

static void
s_on_lock (sqs_call_t *branch, const sqs_heard_t *heard)
{
    sqs_lock_t *self = branch->state;
    if (heard->status == STINT_OK) {
        self->token = heard->message->id;
        sqs_lock_put (branch, self, NULL);
    }
    sqs_lock_release (branch, self);
}

static void
s_on_value (sqs_call_t *branch, const sqs_heard_t *heard)
{
    json_t *value = sqs_lock_value (heard);
    if (json_object_size (value) > 0)
        sqs_lock_take (branch, sqs_call_state (branch, sizeof (sqs_lock_t), NULL), false,
                       s_on_lock);
    json_decref (value);
}

void
sqs_lock_clear (sqs_call_t *call)
{
    sqs_call_t *branch = sqs_call_branch (call, call->queue.name, NULL, NULL);
    branch->queue = call->queue;
    sqs_lock_ask (branch, s_on_value);
    sqs_call_run (branch, NULL);
}
