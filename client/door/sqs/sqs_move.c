//  sqs_move: StartMessageMoveTask, ListMessageMoveTasks and CancelMessageMoveTask
//  SPDX-License-Identifier: MPL-2.0
//
//  A move task is a call without a client. It receives as many messages as its queue had at
//  its start, and moves each one. Its report is an entry of ListMessageMoveTasks, with the
//  name of the queue besides, and exists only in the memory of the door.

#include "client/door/sqs/sqs_action.h"
#include "client/door/sqs/sqs_transfer.h"
#include "client/shared/print/answer.h"
#include "common/os/stint_clock.h"
#include "common/text/stint_text.h"

#define REPORTS_MAX 100  //  Most move tasks that the door remembers for a key
#define RATE_MAX 500     //  Largest MaxNumberOfMessagesPerSecond
#define EMPTY_MS 100     //  A queue without a message for so long is empty

#define MOVED "ApproximateNumberOfMessagesMoved"
#define TO_MOVE "ApproximateNumberOfMessagesToMove"
#define RATE "MaxNumberOfMessagesPerSecond"

typedef struct {
    sqs_takings_t takings;        //  The messages of the last take
    json_t *report;               //  The report
    char target [SQS_NAME_SIZE];  //  Queue for all messages; "": that of each one
    int64_t rate;                 //  Most messages in a second; 0: no limit
    int64_t began;                //  When the move task started
    int64_t moved;                //  Messages that were moved
    int64_t most;                 //  Messages to move
} move_t;

static void
s_clear (void *state)
{
    move_t *self = state;
    sqs_takings_clear (&self->takings);
    json_decref (self->report);
}

static bool
s_is (const json_t *report, const char *name, const char *text)
{
    return stint_text_is (sqs_request_bytes (json_object_get (report, name)), text);
}

static bool
s_is_active (const json_t *report)
{
    return s_is (report, "Status", "RUNNING") || s_is (report, "Status", "CANCELLING");
}

//  ---------------------------------------------------------------------------------
//  The move task

//  Moves a message to the queue with a name, which is empty if its source is not known.

static void
s_move (sqs_call_t *call, sqs_taken_t *taken, stint_bytes_t queue)
{
    char name [SQS_NAME_SIZE];
    stint_text_copy_line (name, sizeof name, queue);
    if (sqs_queue_is_name (name))
        sqs_transfer (call, taken, name, false);
    else
        sqs_fail (
            &taken->fault, SQS_BAD_VALUE,
            "CouldNotDetermineMessageSource: the message %s is not a dead letter with a "
            "verified source. Name a queue in DestinationArn.",
            taken->id);
}

//  Believes the source that a task claims, if its pusher had no key or the key of this
//  call, and so could have pushed it there by itself.

static void
s_on_claimant (sqs_call_t *call, const sqs_heard_t *heard)
{
    sqs_taken_t *taken = &((move_t *) call->state)->takings.taken [heard->index];
    if (!sqs_heard_well (heard, &taken->fault))
        return;
    bool trusted = answer_value (heard->fields, FIELD_BY).size == 0
                   || answer_is (heard->fields, FIELD_BY, call->account->name);
    s_move (call, taken,
            trusted ? taken->message.notes [SQS_NOTE_CLAIM] : stint_bytes_of (""));
}

static void
s_on_take (sqs_call_t *call, const sqs_heard_t *heard)
{
    move_t *self = call->state;
    sqs_heard_well (heard, &call->fault);
    sqs_takings_fill (&self->takings, call, heard);
    for (size_t at = 0; at < self->takings.count; at++) {
        sqs_taken_t *taken = &self->takings.taken [at];
        const stint_bytes_t *notes = taken->message.notes;
        if (*self->target)
            s_move (call, taken, stint_bytes_of (self->target));
        else if (notes [SQS_NOTE_SOURCE].size > 0 || notes [SQS_NOTE_CLAIM].size == 0)
            s_move (call, taken, notes [SQS_NOTE_SOURCE]);
        else
            sqs_call_query (call,
                            &(stint_query_t){.what = "task", .task = taken->attempt.id},
                            s_on_claimant, at);
    }
}

static sqs_step_fn s_count;

static void
s_take (sqs_call_t *call)
{
    const move_t *self = call->state;
    int64_t left = self->most - self->moved, count = self->rate > 0 ? 1 : SQS_BATCH_MAX;
    if (left <= 0 || !s_is (self->report, "Status", "RUNNING"))
        return;
    sqs_call_take (call, (uint32_t) (left < count ? left : count), SQS_TRANSFER_MS,
                   stint_clock_ms () + EMPTY_MS, s_on_take);
    call->next = s_count;
}

static void
s_count (sqs_call_t *call)
{
    move_t *self = call->state;
    for (size_t at = 0; at < self->takings.count; at++) {
        const sqs_taken_t *taken = &self->takings.taken [at];
        self->moved += taken->moved;
        if (taken->moved)
            continue;
        proxy_return (sqs_call_proxy (call), taken->attempt);
        call->fault = taken->fault;
    }
    json_object_set_new (self->report, MOVED, json_integer (self->moved));
    int64_t early_ms =
        self->rate > 0 ? self->began + self->moved * 1000 / self->rate - stint_clock_ms ()
                       : 0;
    if (early_ms > 0)
        sqs_call_pause (call, early_ms);
    call->next = self->takings.count > 0 ? s_take : NULL;
}

static void
s_done (sqs_call_t *call)
{
    json_t *report = ((move_t *) call->state)->report;
    const char *status = call->fault.error                    ? "FAILED"
                         : s_is (report, "Status", "RUNNING") ? "COMPLETED"
                                                              : "CANCELLED";
    json_object_set_new (report, "Status", json_string (status));
    if (call->fault.error)
        json_object_set_new (report, "FailureReason", json_string (call->fault.text));
}

//  ---------------------------------------------------------------------------------
//  The calls

static void
s_on_lookup (sqs_call_t *branch)
{
    sqs_call_t *call = branch->parent;
    if (branch->fault.error == SQS_NO_QUEUE)
        sqs_fail (&call->fault, SQS_NO_RESOURCE, "The queue \"%s\" of %s does not exist.",
                  branch->queue.name, (const char *) branch->owner);
    else if (branch->fault.error)
        call->fault = branch->fault;
    else if (strcmp (branch->queue.name, call->queue.name) == 0) {
        call->queue = branch->queue;
        call->found.counts = branch->found.counts;
    }
}

//  Reads the name of a queue from an ARN, and checks that the queue exists.

static void
s_look_up (sqs_call_t *call, char *parameter, char name [SQS_NAME_SIZE])
{
    const char *arn = sqs_request_need (call->request, parameter, &call->fault);
    if (!arn || strncmp (arn, "arn:", 4) != 0 || !sqs_queue_name (arn, name)) {
        sqs_fail (&call->fault, SQS_BAD_VALUE, "%s must be the ARN of a queue.", parameter);
        return;
    }
    sqs_call_t *branch = sqs_call_branch (call, name, s_on_lookup, parameter);
    sqs_lookup (branch, SQS_LOOKUP_FRESH);
    sqs_call_run (branch, NULL);
}

//  Makes room for a report. Returns false if the move task cannot start.

static bool
s_admit (sqs_call_t *call)
{
    json_t *reports = call->account->moves;
    size_t ended = REPORTS_MAX;
    for (size_t at = 0; at < json_array_size (reports); at++) {
        const json_t *report = json_array_get (reports, at);
        if (!s_is_active (report))
            ended = at;
        else if (s_is (report, "queue", call->queue.name))
            return sqs_fail (&call->fault, SQS_BAD_VALUE,
                             "The queue \"%s\" has a running move task. Wait for it, or "
                             "cancel it.",
                             call->queue.name);
    }
    return json_array_size (reports) < REPORTS_MAX
           || json_array_remove (reports, ended) == 0
           || sqs_fail (&call->fault, SQS_OVER_LIMIT,
                        "A key has at most %d running move tasks.", REPORTS_MAX);
}

static void
s_start (sqs_call_t *call)
{
    char handle [SQS_UUID_SIZE];
    if (!s_admit (call))
        return;
    sqs_call_t *task = sqs_call_new (call->service, call->account);
    move_t *self = sqs_call_state (task, sizeof *self, s_clear);
    *self = *(const move_t *) call->state;
    self->began = stint_clock_ms ();
    self->most = (int64_t) call->found.counts.visible;
    sqs_receipt_uuid (stint_dealer_random (), stint_dealer_random (), handle);
    self->report = json_pack (
        "{sssssssOsisIsI}", "queue", call->queue.name, "TaskHandle", handle, "Status",
        "RUNNING", "SourceArn", json_object_get (call->request, "SourceArn"), MOVED, 0,
        TO_MOVE, (json_int_t) self->most, "StartedTimestamp", (json_int_t) sqs_wall_ms ());
    if (*self->target)
        json_object_set (self->report, "DestinationArn",
                         json_object_get (call->request, "DestinationArn"));
    if (self->rate > 0)
        json_object_set_new (self->report, RATE, json_integer (self->rate));
    json_array_insert (call->account->moves, 0, self->report);
    sqs_answer_text (&call->answer, "TaskHandle", handle);
    task->queue = call->queue;
    task->done = s_done;
    sqs_call_run (task, s_take);
}

void
sqs_move_start (sqs_call_t *call)
{
    move_t *self = sqs_call_state (call, sizeof *self, NULL);
    const char *target = sqs_request_text (call->request, "DestinationArn", &call->fault);
    self->rate = sqs_request_number (call->request, RATE, 1, RATE_MAX, 0, &call->fault);
    s_look_up (call, "SourceArn", call->queue.name);
    if (target && *target)
        s_look_up (call, "DestinationArn", self->target);
    if (*self->target
        && (strcmp (self->target, call->queue.name) == 0
            || sqs_queue_is_fifo (self->target) != sqs_queue_is_fifo (call->queue.name)))
        sqs_fail (
            &call->fault, SQS_BAD_VALUE,
            "DestinationArn must name another queue of the same kind, FIFO or standard.");
    call->next = s_start;
}

static void
s_write_report (json_t *report, sqs_answer_t *answer)
{
    const char *name;
    json_t *value;
    sqs_answer_open (answer, NULL);
    json_object_foreach (report, name, value)
    {
        if (json_is_integer (value))
            sqs_answer_number (answer, name, (uint64_t) json_integer_value (value));
        else if (strcmp (name, "queue") != 0
                 && (strcmp (name, "TaskHandle") != 0
                     || s_is (report, "Status", "RUNNING")))
            sqs_answer_bytes (answer, name, sqs_request_bytes (value));
    }
    sqs_answer_close (answer);
}

static void
s_write_reports (sqs_call_t *call)
{
    const json_t *reports = call->account->moves;
    int64_t room =
        sqs_request_number (call->request, "MaxResults", 1, SQS_BATCH_MAX, 1, &call->fault);
    sqs_answer_list (&call->answer, "Results", "ListMessageMoveTasksResultEntry");
    for (size_t at = 0; at < json_array_size (reports); at++)
        if (s_is (json_array_get (reports, at), "queue", call->queue.name) && room-- > 0)
            s_write_report (json_array_get (reports, at), &call->answer);
    sqs_answer_close (&call->answer);
}

void
sqs_move_list (sqs_call_t *call)
{
    s_look_up (call, "SourceArn", call->queue.name);
    call->next = s_write_reports;
}

void
sqs_move_cancel (sqs_call_t *call)
{
    const json_t *reports = call->account->moves;
    const char *handle = sqs_request_need (call->request, "TaskHandle", &call->fault);
    for (size_t at = 0; handle && at < json_array_size (reports); at++) {
        json_t *report = json_array_get (reports, at);
        if (!s_is (report, "TaskHandle", handle) || !s_is_active (report))
            continue;
        json_object_set_new (report, "Status", json_string ("CANCELLING"));
        sqs_answer_number (&call->answer, MOVED,
                           (uint64_t) json_integer_value (json_object_get (report, MOVED)));
        return;
    }
    sqs_fail (&call->fault,
              handle && strlen (handle) == SQS_UUID_SIZE - 1 ? SQS_NO_RESOURCE
                                                             : SQS_BAD_VALUE,
              "No running move task of this key has that TaskHandle. ListMessageMoveTasks "
              "shows them.");
}
