//  stint_client_step: steps of a task, whose results its later attempts get
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_step.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "client/library/stint_client_batch.h"
#include "client/library/stint_client_branch.h"
#include "client/library/stint_client_compat.h"
#include "client/library/stint_client_key.h"
#include "client/library/stint_client_tasks.h"
#include "client/library/stint_client_zone.h"
#include "common/containers/stint_index.h"
#include "common/os/stint_clock.h"
#include "common/proto/stint_sum.h"

#define FULL_MAX_MS 60000  //  Longest wait after the broker has answered FULL

//  A request about a step. Texts that are null and numbers that are 0 are not sent.

typedef struct {
    const char *operation;         //  What the broker has to do
    const char *older;             //  The same for an older broker; null: it has none
    const stint_bytes_t *payload;  //  A result or value; null: none
    const stint_wait_t *wait;      //  What the step waits for; null: it does not wait
    const char *rule;              //  Rule of the time zone in `wait`
    const char *unique;            //  Unique key of a message
    const char *group;             //  Group of children, or of the task with the key `task`
    const char *task;              //  Unique key of the task that gets a message
    uint32_t sum;                  //  Checksum of the payloads of children
    uint32_t tries;                //  Number of the try that has failed
    int64_t at;                    //  Milliseconds since 1970 at which the wait ends
    const stint_awaited_t *first;  //  Messages of a wait for several
    const stint_bytes_t *create;   //  Payload of a new task, at the end of a message
} s_request_t;

static const stint_bytes_t s_nothing = {NULL, 0};

//  Adds the result of a step to the request. A large one becomes a frame of its own.

static void
s_add_payload (stint_client_t *self, stint_bytes_t payload)
{
    stint_item_t item = {.body = payload};
    self->parcel = stint_dealer_packet (&self->dealer);
    stint_packet_add (self->parcel, s_nothing, s_nothing);
    item.frame = stint_dealer_add (&self->dealer, self->parcel, payload);
    if (!item.frame)
        stint_dealer_release (&self->dealer, &self->parcel);
    stint_write_array (stint_client_field (self, 't'), 1);
    stint_wire_put (&self->out, STP_PUSH, &item);
}

static void
s_write_text (stint_writer_t *out, const char *name, const char *text)
{
    if (!text)
        return;
    stint_write_text (out, name);
    stint_write_text (out, text);
}

//  Writes the options of a wait for the first of several messages and a time.

static void
s_write_cases (stint_writer_t *out, uint64_t fence, const s_request_t *request)
{
    const stint_wait_t *wait = request->wait;
    bool timed = wait->line || wait->until_ms >= 0 || request->at;
    stint_write_map (out, 2);
    stint_write_text (out, "fence");
    stint_write_number (out, fence);
    stint_write_text (out, "first");
    stint_write_array (out, request->first->count + timed);
    for (uint32_t index = 0; index < request->first->count; index++) {
        stint_write_map (out, 2);
        s_write_text (out, "name", request->first->messages [index]);
        s_write_text (out, "message", request->first->messages [index]);
    }
    if (!timed)
        return;
    stint_write_map (out, 2U + !!wait->zone + !!request->rule);
    s_write_text (out, "name", STINT_CASE_TIMEOUT);
    s_write_text (out, "line", wait->line);
    s_write_text (out, "zone", wait->zone);
    s_write_text (out, "rule", request->rule);
    if (wait->line)
        return;
    stint_write_text (out, request->at ? "until" : "delay");
    stint_write_number (out, (uint64_t) (request->at ? request->at : wait->until_ms));
}

//  Writes a request, and returns its deadline.

static int64_t
s_write (stint_client_t *self, const stint_step_t *step, const s_request_t *request)
{
    static const stint_wait_t none = {.until_ms = -1};
    const stint_wait_t *wait = request->wait ? request->wait : &none;
    const stint_entry_t entries [] = {
        {step->fence, "fence", NULL, step->fence},
        {step->once, "once", NULL, 1},
        {wait->until_ms >= 0, "delay", NULL, (uint64_t) wait->until_ms},
        {wait->message, "message", wait->message, 0},
        {wait->line, "line", wait->line, 0},
        {wait->zone, "zone", wait->zone, 0},
        {request->at, "until", NULL, (uint64_t) request->at},
        {request->tries, "try", NULL, request->tries},
        {request->sum, "sum", NULL, request->sum},
        {request->task, "task", request->task, 0},
        {request->rule, "rule", request->rule, 0},
        {request->create, "create", NULL, request->create ? request->create->size : 0},
        {request->unique, "unique", request->unique, 0}};
    int64_t deadline = stint_client_request (self, STP_STEP);
    stint_client_text (self, 'o', request->operation);
    stint_write_number (stint_client_field (self, 'i'), step->task);
    stint_client_name (self, 'n', step->name);
    stint_client_name (self, 'g', request->group);
    stint_client_value (self, 'w', step->use);
    if (request->first)
        s_write_cases (stint_client_field (self, 'f'), step->fence, request);
    else
        stint_client_entries (self, entries, sizeof entries / sizeof entries [0]);
    if (request->payload)
        s_add_payload (self, *request->payload);
    return deadline;
}

static bool
s_never (void *argument)
{
    (void) argument;
    return false;
}

//  Waits as long as the broker has asked for in its answer FULL. Returns false if the
//  deadline is earlier.

static bool
s_pause (stint_client_t *self, int64_t deadline)
{
    uint64_t delay = self->answer ? self->answer->message.delay : 0;
    int64_t until =
        stint_clock_ms () + 1 + (int64_t) (delay < FULL_MAX_MS ? delay : FULL_MAX_MS);
    return until < deadline
           && stint_client_until (self, s_never, NULL, until) == STINT_ERR_PENDING;
}

//  Sends a request until the broker has answered with this command. After an answer, the
//  next call counts as another use of the step.

static stint_status_t
s_ask (stint_client_t *self, stint_step_t *step, const s_request_t *request,
       stp_command_t answer)
{
    assert (self && step && step->name);
    const stint_bytes_t *payload = request->payload;
    if (payload && payload->size > STINT_PAYLOAD_MAX)
        return stint_client_fail (self, STINT_ERR_INVALID,
                                  "the result has %zu bytes, and the limit is %zu",
                                  payload->size, STINT_PAYLOAD_MAX);
    if (step->use == 0)
        step->use = stint_dealer_random ();
    int64_t deadline = s_write (self, step, request);
    stint_status_t status = stint_client_ask (self, answer, deadline);
    while (status == STINT_ERR_FULL && s_pause (self, deadline)) {
        s_write (self, step, request);
        status = stint_client_ask (self, answer, deadline);
    }
    stint_dealer_release (&self->dealer, &self->parcel);
    if (status != STINT_ERR_TIMEOUT && status != STINT_ERR_UNREACHABLE
        && status != STINT_ERR_FULL)
        step->use = 0;
    return status;
}

//  Sends a request with the operation that the broker knows.

static stint_status_t
s_negotiate (stint_client_t *self, stint_branch_t *branch, s_request_t request)
{
    uint64_t use = branch->step.use;
    if (!branch->legacy) {
        stint_status_t status = s_ask (self, &branch->step, &request, STP_OUTCOME);
        if (status == STINT_OK || self->cause != STINT_ERROR_UNKNOWN_OPERATION)
            return status;
    }
    if (branch->modern || !request.older)
        return stint_client_fail (
            self, STINT_ERR_PENDING,
            "the broker is too old for the options of the step \"%s\"; upgrade the broker",
            branch->step.name);
    branch->legacy = true;
    branch->step.use = use;
    request.operation = request.older;
    return s_ask (self, &branch->step, &request, STP_OUTCOME);
}

//  Asks for the state of a step.

static stint_status_t
s_look_up (stint_client_t *self, stint_branch_t *branch, s_request_t request)
{
    stint_item_t item;
    stint_step_t *step = &branch->step;
    step->recorded = false;
    step->use = step->use ? step->use : stint_dealer_random ();
    uint64_t use = step->use;
    stint_status_t status = s_negotiate (self, branch, request);
    if (status != STINT_OK)
        return status;
    if (!stint_wire_next (&self->answer->message, &item) || item.verdict < STINT_DELAYED
        || item.verdict > (branch->legacy ? STINT_DONE : STINT_DEAD))
        return stint_client_fail (self, STINT_ERR_PROTOCOL,
                                  "the broker at %s sent an invalid step",
                                  self->dealer.endpoint);
    branch->state = (stint_state_t) item.verdict;
    branch->body = item.body;
    branch->failures = (uint32_t) item.attempts;
    step->recorded = item.verdict == STINT_DONE;
    if (!step->recorded)
        step->use = use;  //  The result belongs to the same use
    return STINT_OK;
}

//  Gives the answer for a branch to the caller of an exported function. Returns
//  STINT_ERR_PENDING when the step waits.

static stint_status_t
s_deliver (stint_client_t *self, stint_status_t status, const stint_branch_t *branch,
           stint_step_t *step, stint_bytes_t *value)
{
    *step = branch->step;
    *value = step->recorded ? branch->body : s_nothing;
    if (status == STINT_OK && branch->state == STINT_DELAYED)
        return stint_client_fail (self, STINT_ERR_PENDING, "the step \"%s\" waits",
                                  step->name);
    return status;
}

stint_status_t
stint_branch_open (stint_client_t *self, stint_branch_t *branch)
{
    return s_look_up (self, branch, (s_request_t){.operation = "open", .older = "begin"});
}

stint_status_t
stint_branch_fail (stint_client_t *self, stint_branch_t *branch, stint_bytes_t failure,
                   int64_t backoff_ms)
{
    const stint_wait_t backoff = {.until_ms = backoff_ms};
    s_request_t request = {.operation = "fail", .payload = &failure, .wait = &backoff};
    request.tries = branch->failures + 1;
    return s_look_up (self, branch, request);
}

stint_status_t
stint_branch_suspend (stint_client_t *self, stint_branch_t *branch, stint_bytes_t others)
{
    return s_look_up (self, branch,
                      (s_request_t){.operation = "suspend", .payload = &others});
}

stint_status_t
stint_client_begin_step (stint_client_t *self, stint_step_t *step, stint_bytes_t *result)
{
    stint_branch_t branch = {.step = *step, .legacy = true};
    return s_deliver (self, stint_branch_open (self, &branch), &branch, step, result);
}

stint_status_t
stint_client_end_step (stint_client_t *self, stint_step_t *step, stint_bytes_t result)
{
    return s_ask (self, step, &(s_request_t){.operation = "end", .payload = &result},
                  STP_ACCEPTED);
}

stint_status_t
stint_client_undo_step (stint_client_t *self, stint_step_t *step)
{
    return s_ask (self, step, &(s_request_t){.operation = "undo"}, STP_ACCEPTED);
}

stint_status_t
stint_client_read_checkpoint (stint_client_t *self, stint_step_t *step,
                              stint_bytes_t *value)
{
    stint_branch_t branch = {.step = *step, .legacy = true};
    stint_status_t status = s_look_up (self, &branch, (s_request_t){.older = "read"});
    return s_deliver (self, status, &branch, step, value);
}

stint_status_t
stint_client_write_checkpoint (stint_client_t *self, stint_step_t *step,
                               stint_bytes_t value)
{
    return s_ask (self, step, &(s_request_t){.operation = "write", .payload = &value},
                  STP_ACCEPTED);
}

stint_status_t
stint_branch_continue (stint_client_t *self, stint_step_t *step, stint_bytes_t payload)
{
    stint_status_t status =
        s_ask (self, step, &(s_request_t){.operation = "continue", .payload = &payload},
               STP_ACCEPTED);
    if (status == STINT_OK || !stint_compat_is_unknown (self))
        return status;
    return stint_client_fail (
        self, STINT_ERR_PENDING,
        "the broker is too old to continue a task as a new one; upgrade the broker");
}

stint_status_t
stint_client_give_step (stint_client_t *self, uint64_t task, const char *name,
                        stint_bytes_t result)
{
    stint_step_t step = {.task = task, .name = name};
    return s_ask (self, &step, &(s_request_t){.operation = "give", .payload = &result},
                  STP_ACCEPTED);
}

stint_status_t
stint_branch_watch (stint_client_t *self, stint_branch_t *branch,
                    const stint_awaited_t *watch)
{
    if (!watch)
        return s_look_up (self, branch,
                          (s_request_t){.operation = "watch", .older = "join"});
    char rule [STINT_ZONE_MAX + 1] = "";
    char zone [STINT_ZONE_OFFSET_SIZE];
    stint_wait_t wait = watch->wait;
    wait.zone = stint_client_zone_normalize (wait.zone, zone);
    wait.message = watch->count > 0 ? watch->messages [0] : NULL;
    stint_status_t status = stint_client_find_rule (self, wait.zone, rule);
    if (status != STINT_OK)
        return status;
    s_request_t request = {.operation = "watch",
                           .older = "wait",
                           .payload = watch->count > 1 ? NULL : &wait.other,
                           .wait = &wait,
                           .rule = *rule ? rule : NULL,
                           .at = watch->at,
                           .first = watch->count > 1 ? watch : NULL};
    return s_look_up (self, branch, request);
}

stint_status_t
stint_client_wait_step (stint_client_t *self, stint_step_t *step, const stint_wait_t *wait,
                        stint_bytes_t *result)
{
    assert (wait);
    stint_branch_t branch = {.step = *step, .legacy = true};
    const stint_awaited_t watch = {.wait = *wait, .messages = &wait->message, .count = 1};
    return s_deliver (self, stint_branch_watch (self, &branch, &watch), &branch, step,
                      result);
}

static stint_status_t
s_send (stint_client_t *self, stint_step_t *step, const s_request_t *request, bool *found)
{
    //  The request is repeated after a reconnect, so every message needs a key
    char key [17];
    s_request_t keyed = *request;
    snprintf (key, sizeof key, "%016" PRIx64, stint_dealer_random ());
    bool given = request->unique && *request->unique;
    keyed.unique = given ? request->unique : key;
    stint_status_t status = s_ask (self, step, &keyed, STP_ACCEPTED);
    if (found)
        *found = given && status == STINT_OK && self->answer->message.state == 1;
    return status;
}

stint_status_t
stint_client_send (stint_client_t *self, uint64_t task, const char *name,
                   stint_bytes_t value, const char *unique, bool *found)
{
    s_request_t request = {.operation = "send", .payload = &value, .unique = unique};
    return s_send (self, &(stint_step_t){.task = task, .name = name}, &request, found);
}

stint_status_t
stint_branch_send (stint_client_t *self, uint64_t task, const char *name,
                   stint_bytes_t value, stint_bytes_t payload, const char *unique,
                   bool *found)
{
    stint_writer_t writer = {NULL, 0, 0};
    stint_write_raw (&writer, value);
    stint_write_raw (&writer, payload);
    stint_bytes_t both = stint_writer_bytes (&writer);
    s_request_t request = {
        .operation = "send", .payload = &both, .unique = unique, .create = &payload};
    stint_status_t status =
        s_send (self, &(stint_step_t){.task = task, .name = name}, &request, found);
    stint_writer_clear (&writer);
    return status != STINT_OK && stint_compat_is_unknown (self)
               ? stint_client_send (self, task, name, value, unique, found)
               : status;
}

stint_status_t
stint_client_send_by_key (stint_client_t *self, const char *group, const char *task,
                          const char *name, stint_bytes_t value, const char *unique,
                          bool *found)
{
    assert (group && task);
    s_request_t request = {.operation = "send", .payload = &value, .unique = unique};
    request.group = group;
    request.task = task;
    return s_send (self, &(stint_step_t){.name = name}, &request, found);
}

//  ---------------------------------------------------------------------------------
//  Children: tasks that a step pushes and waits for

//  Returns the checksum with which an earlier version of the library may have begun the
//  push.

static uint32_t
s_legacy_checksum (const stint_children_t *children)
{
    uint64_t sum = 0;
    for (size_t index = 0; index < children->count; index++) {
        stint_bytes_t payload = children->payloads [index];
        sum = stint_index_text (payload.data, payload.size, sum + 1);
    }
    return (uint32_t) sum;
}

//  Pushes the payloads that the batch does not have yet, and seals it.

static stint_status_t
s_push_rest (stint_client_t *self, const char *name, stint_children_t *children)
{
    stint_status_t status = STINT_OK;
    stint_batch_t *batch = stint_batch_open (self, children->group, name);
    if (!batch)
        return stint_client_failure (self);
    stint_batch_leave_results (batch);
    stint_batch_go_on (batch);
    children->batch = batch->number;
    children->pushed = batch->was_sealed ? batch->pushed : children->count;
    for (uint64_t at = batch->pushed; at < children->pushed && status == STINT_OK; at++)
        status = stint_batch_push (batch, children->payloads [at]);
    if (status == STINT_OK && !batch->was_sealed)
        status = stint_batch_seal (batch);
    stint_batch_close (&batch);
    //  A push of the attempt before may have arrived late
    return status == STINT_ERR_TAKEN ? STINT_ERR_PENDING : status;
}

static stint_status_t
s_retry_failed (stint_client_t *self, const stint_children_t *children)
{
    stint_selection_t all = {.group = children->group, .batch = children->batch};
    return stint_client_change_all (self, STINT_CHANGE_RETRY, &all, NULL);
}

stint_status_t
stint_branch_spawn (stint_client_t *self, stint_branch_t *branch,
                    stint_children_t *children)
{
    assert (children && children->group);
    char name [STINT_GROUP_MAX + 1];
    s_request_t request = {.operation = "spawn",
                           .older = "children",
                           .group = children->group,
                           .sum = stint_sum_children (children->payloads, children->count)};
    stint_status_t status = s_look_up (self, branch, request);
    if (status == STINT_ERR_INVALID) {
        request.sum = s_legacy_checksum (children);
        status = s_look_up (self, branch, request);
    }
    if (status != STINT_OK
        || (branch->state != STINT_READY && branch->state != STINT_RUNNING))
        return status;
    snprintf (name, sizeof name, "%.*s", (int) branch->body.size,
              (const char *) branch->body.data);
    status = s_push_rest (self, name, children);
    if (status == STINT_OK && branch->state == STINT_READY)
        status = s_retry_failed (self, children);
    return status == STINT_OK ? stint_branch_watch (self, branch, NULL) : status;
}

stint_status_t
stint_client_run_children (stint_client_t *self, stint_step_t *step,
                           stint_children_t *children, stint_bytes_t *result)
{
    stint_branch_t branch = {.step = *step, .legacy = true};
    return s_deliver (self, stint_branch_spawn (self, &branch, children), &branch, step,
                      result);
}
