//  stint_client_reading: reads the results of a batch, or of all dependencies of a task
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker sends as many results of a batch as fit into a message. The last element of
//  this message has no result, but the number of the last task that the broker has checked.
//  The client keeps the message with the results until another call replaces it by its own
//  answer. The remaining results are then requested again, starting after the last result
//  that was returned.

#include "client/library/stint_client_sets.h"

#include <assert.h>

#include "client/library/stint_client_self.h"
#include "client/library/stint_client_tasks.h"
#include "common/proto/stint_fields.h"

//  Inserts a number into the sources from index `first` on, in ascending order.

static void
s_insert (stint_reading_t *reading, uint32_t first, uint64_t number)
{
    uint32_t at = reading->count++;
    for (; at > first && reading->sources [at - 1] > number; at--)
        reading->sources [at] = reading->sources [at - 1];
    reading->sources [at] = number;
}

//  Adds the numbers in the list with this name, from the broker's description of a task,
//  to the sources.

static void
s_take_list (stint_reading_t *reading, stint_bytes_t task, const char *name)
{
    uint32_t first = reading->count;
    stint_reader_t reader = stint_reader_of (task);
    uint32_t count = stint_read_find (&reader, name) ? stint_read_array (&reader) : 0;
    for (; count > 0 && reading->count < STINT_SOURCES_MAX; count--)
        s_insert (reading, first, stint_read_number (&reader));
}

static stint_status_t
s_begin (stint_client_t *self, stint_reading_t *reading)
{
    stint_bytes_t task;
    reading->count = reading->tasks = reading->at = 0;
    if (reading->batch > 0) {
        reading->sources [reading->count++] = reading->batch;
        reading->after = reading->above;
    }
    else {
        stint_status_t status = stint_client_query (
            self, &(stint_query_t){.what = "task", .task = reading->task}, &task);
        if (status != STINT_OK)
            return status;
        s_take_list (reading, task, FIELD_AFTER);
        reading->tasks = reading->count;
        s_take_list (reading, task, FIELD_AFTER_BATCHES);
    }
    reading->begun = true;
    return STINT_OK;
}

static stint_status_t
s_ask (stint_client_t *self, stint_reading_t *reading)
{
    int64_t deadline = stint_client_request (self, STP_QUERY);
    reading->request = self->request;
    stint_client_text (self, 'o', "results");
    stint_client_value (self, 'b', reading->sources [reading->at]);
    stint_client_value (self, 'a', reading->after);
    return stint_client_ask (self, STP_OUTCOME, deadline);
}

static void
s_next_source (stint_reading_t *reading)
{
    reading->at++;
    reading->after = 0;
    reading->request = 0;
}

//  Reads the next element of a batch. An element without a result only has the number of
//  the last task that the broker has checked; more results may follow after that task.

static stint_status_t
s_read_batch (stint_client_t *self, stint_reading_t *reading, stint_result_t *result)
{
    stint_item_t item;
    bool there = self->answer && reading->request > 0
                 && self->answer->message.request == reading->request;
    if (!there || !stint_wire_next (&self->answer->message, &item)) {
        stint_status_t status = s_ask (self, reading);
        if (status != STINT_OK)
            return status;
        if (!stint_wire_next (&self->answer->message, &item))
            return stint_client_fail (self, STINT_ERR_PROTOCOL,
                                      "the broker at %s sent invalid results",
                                      self->dealer.endpoint);
    }
    reading->after = item.id;
    if (item.verdict >= STINT_DONE && item.verdict <= STINT_CANCELLED)
        *result = (stint_result_t){item.id, item.number, item.attempts,
                                   (stint_state_t) item.verdict, item.body};
    else if (item.number == 0)
        s_next_source (reading);
    return STINT_OK;
}

//  Reads the result of a single task. A task that has not ended has no result.

static stint_status_t
s_read_task (stint_client_t *self, stint_reading_t *reading, stint_result_t *result)
{
    stint_status_t status =
        stint_client_read (self, reading->sources [reading->at], false, result);
    if (status != STINT_OK)
        return status;
    s_next_source (reading);
    if (result->state < STINT_DONE || result->state > STINT_CANCELLED)
        result->id = 0;
    return STINT_OK;
}

stint_status_t
stint_client_read_next (stint_client_t *self, stint_reading_t *reading,
                        stint_result_t *result)
{
    assert (self && reading && result && (reading->batch || reading->task));
    stint_status_t status = STINT_OK;
    *result = (stint_result_t){.id = 0};
    if (!reading->begun)
        status = s_begin (self, reading);
    while (status == STINT_OK && result->id == 0 && reading->at < reading->count)
        status = reading->at < reading->tasks ? s_read_task (self, reading, result)
                                              : s_read_batch (self, reading, result);
    return status;
}
