//  sqs_change: the calls that create a queue, or change its attributes and tags
//  SPDX-License-Identifier: MPL-2.0
//
//  A change edits a copy of the record, and stores it unless another door has stored one
//  meanwhile; in that case it begins again. A call that changes nothing succeeds for a key
//  without the right to manage the group.

#include <strings.h>

#include "client/door/sqs/sqs_action.h"
#include "client/door/sqs/sqs_policy.h"

//  Makes the changes of a call in a copy of the record. Returns false with an error.
typedef bool (edit_fn) (sqs_call_t *call, json_t *record);

typedef struct {
    edit_fn *edit;      //  The changes
    bool creates;       //  The call is CreateQueue
    bool optional;      //  The call also succeeds if the key may not store the record
    json_t *record;     //  The changed record
    sqs_queue_t queue;  //  The queue with this record
} change_t;

static void
s_clear (void *state)
{
    json_decref (((change_t *) state)->record);
}

//  Works out the new record. Returns true if it has to be stored: if it differs, or if the
//  old one is still in a lock.

static bool
s_edit (sqs_call_t *call)
{
    change_t *self = call->state;
    const json_t *old = call->found.record;
    int64_t wall = sqs_wall_ms ();
    self->optional = false;
    json_decref (self->record);
    self->record = call->queue.exists ? json_deep_copy (old)
                                      : sqs_queue_record (call->queue.name, wall);
    if (!self->edit (call, self->record))
        return false;
    self->queue = call->queue;
    sqs_queue_read (&self->queue, self->record);
    if (sqs_queue_differs (self->record, old, call->queue.name))
        json_object_set_new (self->record, "modified", json_integer (wall));
    else if (call->queue.exists && self->queue.purged == call->queue.purged
             && json_equal (json_object_get (self->record, "tags"),
                            json_object_get (old, "tags"))) {
        self->optional = true;
        return call->queue.version == 0
               && json_integer_value (json_object_get (old, "modified")) > 0;
    }
    return true;
}

static sqs_step_fn s_try;

static void
s_read (sqs_call_t *call)
{
    const change_t *self = call->state;
    sqs_lookup (call, SQS_LOOKUP_FRESH | (self->creates ? SQS_LOOKUP_MAYBE : 0));
    call->next = s_try;
}

static void
s_on_store (sqs_call_t *call, const sqs_heard_t *heard)
{
    const change_t *self = call->state;
    if (heard->status == STINT_ERR_STALE)
        call->next = s_read;
    else if (heard->status == STINT_ERR_INVALID)  //  A cluster is being upgraded
        sqs_fail (&call->fault, SQS_UNAVAILABLE, "stint: %s", heard->error);
    else if (heard->status != STINT_ERR_DENIED || !self->optional)
        sqs_heard_well (heard, &call->fault);
}

static void
s_store (sqs_call_t *call)
{
    const change_t *self = call->state;
    bool lasts =
        !call->queue.exists || self->queue.receives_max != call->queue.receives_max;
    sqs_lookup_store (call, self->record, lasts ? SQS_ATTEMPTS : -1, s_on_store);
}

static void
s_on_deletion (sqs_call_t *branch)
{
    branch->parent->fault = branch->fault;
}

static void
s_on_target (sqs_call_t *branch)
{
    sqs_fault_t *fault = &branch->parent->fault;
    if (branch->fault.error == SQS_NO_QUEUE)
        sqs_fail (
            fault, SQS_BAD_VALUE,
            "The queue \"%s\" that RedrivePolicy names does not exist. Create it first.",
            branch->queue.name);
    else
        *fault = branch->fault;
}

static void
s_try (sqs_call_t *call)
{
    const change_t *self = call->state;
    if (call->found.deleting) {
        sqs_call_t *branch = sqs_call_branch (call, call->queue.name, s_on_deletion, NULL);
        sqs_lookup (branch, SQS_LOOKUP_FRESH | SQS_LOOKUP_MAYBE);
        sqs_call_run (branch, sqs_remove_rest);
        call->next = s_read;
        return;
    }
    if (!s_edit (call))
        return;
    const char *target = self->queue.dead_letters;
    if (*target
        && (!call->queue.exists || strcmp (target, call->queue.dead_letters) != 0)) {
        sqs_call_t *branch = sqs_call_branch (call, target, s_on_target, NULL);
        sqs_lookup (branch, SQS_LOOKUP_FRESH);
        sqs_call_run (branch, NULL);
    }
    call->next = s_store;
}

static change_t *
s_begin (sqs_call_t *call, edit_fn *edit)
{
    change_t *self = sqs_call_state (call, sizeof *self, s_clear);
    self->edit = edit;
    call->next = s_try;
    return self;
}

//  ---------------------------------------------------------------------------------
//  The calls

static json_t *
s_map (sqs_call_t *call, const char *name)
{
    return sqs_request_value (call->request, name, JSON_OBJECT, &call->fault);
}

static bool
s_check_name (sqs_call_t *call, const json_t *attributes)
{
    const char *name = call->queue.name;
    const char *kind = json_string_value (json_object_get (attributes, "FifoQueue"));
    bool fifo = sqs_queue_is_fifo (name);
    if (name [strspn (name, SQS_LETTERS) + (fifo ? strlen (".fifo") : 0)])
        return sqs_fail (&call->fault, SQS_BAD_VALUE,
                         "The name of a new queue has no dot, except in the ending .fifo.");
    return fifo == (kind && strcasecmp (kind, "true") == 0)
           || sqs_fail (
               &call->fault, SQS_BAD_VALUE,
               "A FIFO queue needs both a name that ends in .fifo and the attribute "
               "FifoQueue=true.");
}

//  A queue that CreateQueue has made keeps its attributes and tags. Any other group gets
//  those of the call.

static bool
s_create (sqs_call_t *call, json_t *record)
{
    const char *name = call->queue.name;
    json_t *attributes = s_map (call, "Attributes");
    json_t *tags = s_map (call, json_object_get (call->request, "tags") ? "tags" : "Tags");
    if (call->fault.error || (!call->queue.exists && !s_check_name (call, attributes))
        || !sqs_queue_set (record, name, attributes, &call->fault))
        return false;
    if (!call->queue.exists || !json_integer_value (json_object_get (record, "modified")))
        return sqs_queue_tag (record, tags, &call->fault);
    const char *other = sqs_queue_differs (record, call->found.record, name);
    return !other
           || sqs_fail (&call->fault, SQS_QUEUE_EXISTS,
                        "The queue \"%s\" exists with another value of %s. "
                        "SetQueueAttributes changes it.",
                        name, other);
}

void
sqs_change_create (sqs_call_t *call)
{
    const char *name = sqs_request_text (call->request, "QueueName", &call->fault);
    if (!name)
        sqs_fail (&call->fault, SQS_MISSING,
                  "The request must contain the parameter QueueName.");
    else if (!sqs_queue_is_name (name))
        sqs_fail (&call->fault, SQS_BAD_VALUE,
                  "The name of a queue has 1 to %d of A-Z a-z 0-9 _ -.", SQS_NAME_MAX);
    if (call->fault.error)
        return;
    snprintf (call->queue.name, sizeof call->queue.name, "%s", name);
    sqs_call_add_queue_url (call, "QueueUrl", name);
    s_begin (call, s_create)->creates = true;
    s_read (call);
}

static bool
s_set (sqs_call_t *call, json_t *record)
{
    json_t *attributes = s_map (call, "Attributes");
    if (json_object_size (attributes) == 0)
        return sqs_fail (&call->fault, SQS_MISSING,
                         "The request must contain the parameter Attributes.");
    return sqs_queue_set (record, call->queue.name, attributes, &call->fault);
}

void
sqs_change_set (sqs_call_t *call)
{
    s_begin (call, s_set);
}

static bool
s_tag (sqs_call_t *call, json_t *record)
{
    json_t *tags = s_map (call, "Tags");
    if (json_object_size (tags) == 0)
        return sqs_fail (&call->fault, SQS_MISSING,
                         "The request must contain the parameter Tags.");
    return sqs_queue_tag (record, tags, &call->fault);
}

void
sqs_change_tag (sqs_call_t *call)
{
    s_begin (call, s_tag);
}

static bool
s_untag (sqs_call_t *call, json_t *record)
{
    const json_t *keys = sqs_request_texts (call->request, "TagKeys", &call->fault);
    if (json_array_size (keys) == 0)
        return sqs_fail (&call->fault, SQS_BAD_VALUE,
                         "TagKeys must name at least one tag.");
    for (size_t at = 0; at < json_array_size (keys); at++)
        json_object_del (json_object_get (record, "tags"),
                         json_string_value (json_array_get (keys, at)));
    return true;
}

void
sqs_change_untag (sqs_call_t *call)
{
    s_begin (call, s_untag);
}

static bool
s_permit (sqs_call_t *call, json_t *record)
{
    char arn [SQS_ARN_SIZE];
    return sqs_policy_add (record, sqs_queue_arn (call->region, call->queue.name, arn),
                           call->request, &call->fault);
}

void
sqs_change_permit (sqs_call_t *call)
{
    s_begin (call, s_permit);
}

static bool
s_unpermit (sqs_call_t *call, json_t *record)
{
    return sqs_policy_remove (record, call->request, &call->fault);
}

void
sqs_change_unpermit (sqs_call_t *call)
{
    s_begin (call, s_unpermit);
}

//  The time of the last purge is part of each deduplication id: see sqs_send.c. A key that
//  may not manage the group purges without this change.

static bool
s_purge (sqs_call_t *call, json_t *record)
{
    int64_t wall = sqs_wall_ms ();
    ((change_t *) call->state)->optional = true;
    json_object_set_new (record, "purged",
                         json_integer (wall + (wall == (int64_t) call->queue.purged)));
    return true;
}

void
sqs_change_purged (sqs_call_t *call)
{
    s_begin (call, s_purge);
}
