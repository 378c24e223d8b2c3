//  sqs_remove: PurgeQueue and DeleteQueue
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker does not remove a group that a worker serves, or that has reserved unique
//  keys. The record of the queue then says that it is deleted, and the door tries twice
//  more: when its own workers have left, and when the keys of a FIFO queue have expired.

#include "client/door/sqs/sqs_action.h"
#include "client/door/sqs/sqs_limits.h"

#define LEAVE_MS 10  //  Time in which the workers of the door usually leave

//  Times before the further tries to remove a group, for which no client waits.
static const int64_t s_pauses_ms [] = {1000, SQS_REPEAT_MS + 10000};

typedef struct {
    size_t tries;  //  Failed tries
    bool removed;  //  The group is gone
} removal_t;

//  Cancels or deletes the tasks of the group above a number. The index is the command.

static sqs_heard_fn s_on_tasks;

static void
s_ask_tasks (sqs_call_t *call, stp_command_t command, uint64_t after)
{
    stint_client_t *client = sqs_call_request (call, command);
    stint_client_name (client, 'g', call->queue.group);
    stint_client_value (client, 'a', after);
    sqs_call_ask (call, s_on_tasks, command);
}

static void
s_on_tasks (sqs_call_t *call, const sqs_heard_t *heard)
{
    if (sqs_heard_well (heard, &call->fault) && heard->message->state)
        s_ask_tasks (call, (stp_command_t) heard->index, heard->message->id);
}

//  A FIFO queue also forgets its deduplication ids: see sqs_send.c.

static void
s_note_purge (sqs_call_t *call)
{
    int64_t wall = sqs_wall_ms (), before = (int64_t) call->queue.purged;
    json_object_set_new (call->found.record, "purged",
                         json_integer (wall == before ? wall + 1 : wall));
    sqs_lookup_store (call, call->found.record);
}

static void
s_read_purged (sqs_call_t *call)
{
    sqs_lookup (call, SQS_LOOKUP_FRESH);
    call->next = s_note_purge;
}

static void
s_lock_purged (sqs_call_t *call)
{
    sqs_lookup_lock (call);
    call->next = s_read_purged;
}

void
sqs_remove_messages (sqs_call_t *call)
{
    s_ask_tasks (call, STP_CANCEL, 0);
    if (call->queue.fifo && !call->found.foreign)
        call->next = s_lock_purged;
}

//  ---------------------------------------------------------------------------------
//  DeleteQueue, from its last step to its first

static stint_client_t *
s_request (sqs_call_t *call, const char *operation)
{
    stint_client_t *client = sqs_call_request (call, STP_GROUP);
    stint_client_text (client, 'o', operation);
    stint_client_name (client, 'g', call->queue.group);
    return client;
}

static sqs_step_fn s_lock;

static void
s_try_later (const sqs_call_t *call)
{
    size_t tries = ((const removal_t *) call->state)->tries;
    if (tries == sizeof s_pauses_ms / sizeof s_pauses_ms [0])
        return;
    sqs_call_t *later = sqs_call_new (call->service, call->account);
    removal_t *self = sqs_call_state (later, sizeof *self, NULL);
    self->tries = tries + 1;
    later->queue = call->queue;
    sqs_call_pause (later, s_pauses_ms [tries]);
    sqs_call_run (later, s_lock);
}

static void
s_mark (sqs_call_t *call)
{
    json_t *record = sqs_queue_record (call->queue.name, 0);
    json_object_set_new (record, "deleted",
                         json_integer ((json_int_t) call->found.counts.pushed));
    sqs_lookup_store (call, record);
    json_decref (record);
    //  A broker that has no room for a group deletes an unused one without settings
    stint_client_entries (s_request (call, "set"),
                          &(stint_entry_t){true, "max_attempts", NULL, 0}, 1);
    sqs_call_ask (call, NULL, 0);
    s_try_later (call);
}

static void
s_conclude (sqs_call_t *call)
{
    const removal_t *self = call->state;
    if (self->removed) {
        if (!call->found.foreign)
            sqs_lookup_store (call, NULL);
    }
    else if (self->tries > 0)
        s_try_later (call);
    else {
        sqs_lookup (call, SQS_LOOKUP_FRESH);
        call->next = s_mark;
    }
}

static void
s_on_removal (sqs_call_t *call, const sqs_heard_t *heard)
{
    removal_t *self = call->state;
    self->removed = heard->status == STINT_OK || heard->status == STINT_ERR_NOT_FOUND;
    if (!self->removed && heard->status != STINT_ERR_INVALID)
        sqs_heard_well (heard, &call->fault);
}

static void
s_remove_group (sqs_call_t *call)
{
    s_request (call, "remove");
    sqs_call_ask (call, s_on_removal, 0);
    call->next = s_conclude;
}

static void
s_drop (sqs_call_t *call)
{
    s_ask_tasks (call, STP_DROP, 0);
    call->next = s_remove_group;
}

static void
s_cancel (sqs_call_t *call)
{
    for (size_t at = 0; at < call->service->count; at++) {
        sqs_account_t *account = &call->service->accounts [at];
        proxy_leave (account->proxy, call->queue.group);
        account->due = 0;
    }
    sqs_call_pause (call, LEAVE_MS);
    s_ask_tasks (call, STP_CANCEL, 0);
    call->next = s_drop;
}

//  Lets the broker check that the key may manage the group, before anything is deleted.

static void
s_check_right (sqs_call_t *call)
{
    const removal_t *self = call->state;
    if (self->tries > 0) {
        call->next = call->queue.exists ? NULL : s_remove_group;
        return;
    }
    s_request (call, "set");
    sqs_call_ask (call, NULL, 0);
    call->next = s_cancel;
}

static void
s_read_again (sqs_call_t *call)
{
    const removal_t *self = call->state;
    sqs_lookup (call, SQS_LOOKUP_FRESH | (self->tries > 0 ? SQS_LOOKUP_MAYBE : 0));
    call->next = s_check_right;
}

static void
s_lock (sqs_call_t *call)
{
    sqs_lookup_lock (call);
    call->next = s_read_again;
}

void
sqs_remove_queue (sqs_call_t *call)
{
    sqs_call_state (call, sizeof (removal_t), NULL);
    call->next = s_lock;
}
