//  map_resume: compares the input with tasks of an earlier map, and reads their results
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/map/map_resume.h"

#include <assert.h>
#include <stdlib.h>

#include "client/shared/print/answer.h"
#include "common/containers/stint_memory.h"
#include "common/proto/stint_pack.h"
#include "common/proto/stint_sum.h"

#define SUM_SIZE 4  //  Bytes of a checksum, big-endian

struct map_resume {
    stint_client_t *client;  //  Borrowed
    uint64_t batch;          //  Number of the batch
    uint64_t tasks;          //  Tasks in the batch before this map pushed any
    bool sealed;             //  The batch accepts no more tasks

    stint_writer_t sums;  //  Checksums of the payloads of consecutive tasks
    uint64_t sums_first;  //  Place of the first task with a checksum in `sums`; 0: none
    uint64_t sums_count;  //  Number of checksums
    uint64_t sums_after;  //  Number of the last task that the broker has looked at

    stint_reading_t reading;  //  Position in the results
    uint64_t last;            //  Last place whose result should be read
    bool read;                //  All results up to `last` were read
    bool holds;               //  `held` has a result that was not returned yet
    stint_result_t held;      //  The next result
    stint_writer_t bytes;     //  Copy of the bytes of `held`
    uint64_t brought;         //  Number of the last task whose result was returned
};

map_resume_t *
map_resume_new (stint_client_t *client, uint64_t batch, uint64_t tasks, bool sealed)
{
    map_resume_t *self = stint_make (1, sizeof *self);
    self->client = client;
    self->batch = batch;
    self->tasks = tasks;
    self->sealed = sealed;
    map_resume_again (self, 0, tasks);
    return self;
}

void
map_resume_destroy (map_resume_t **self_p)
{
    assert (self_p);
    if (!*self_p)
        return;
    stint_writer_clear (&(*self_p)->sums);
    stint_writer_clear (&(*self_p)->bytes);
    free (*self_p);
    *self_p = NULL;
}

void
map_resume_grow (map_resume_t *self, uint64_t tasks)
{
    self->tasks = tasks;
    map_resume_again (self, self->brought, tasks);
}

uint64_t
map_resume_tasks (const map_resume_t *self)
{
    return self->tasks;
}

bool
map_resume_knows (const map_resume_t *self, uint64_t place)
{
    return self->sealed || place <= self->tasks;
}

//  ---------------------------------------------------------------------------------
//  Payloads of the tasks

//  Asks the broker for the checksums of the next tasks of the batch.

static stint_status_t
s_ask_sums (map_resume_t *self)
{
    stint_query_t query = {.what = "sums", .batch = self->batch, .after = self->sums_after};
    stint_bytes_t map;
    stint_status_t status = stint_client_query (self->client, &query, &map);
    if (status != STINT_OK)
        return status;
    stint_reader_t reader = stint_reader_of (answer_value (map, FIELD_SUMS));
    stint_bytes_t sums = stint_read_bytes (&reader);
    self->sums.size = 0;
    stint_write_raw (&self->sums, sums);
    self->sums_first = answer_number (map, FIELD_NUMBER);
    self->sums_count = sums.size / SUM_SIZE;
    self->sums_after = answer_number (map, FIELD_AFTER);
    bool more = self->sums_after < answer_number (map, FIELD_LAST);
    return self->sums_count > 0 || more ? STINT_OK : STINT_ERR_NOT_FOUND;
}

stint_status_t
map_resume_check (map_resume_t *self, uint64_t place, stint_bytes_t task)
{
    if (place > self->tasks)
        return STINT_ERR_CLOSED;
    while (place >= self->sums_first + self->sums_count) {
        stint_status_t status = s_ask_sums (self);
        if (status != STINT_OK)
            return status;
    }
    uint32_t sum = 0;
    if (place >= self->sums_first) {
        const uint8_t *at = self->sums.data + (place - self->sums_first) * SUM_SIZE;
        for (int index = 0; index < SUM_SIZE; index++)
            sum = sum << 8 | at [index];
    }
    if (sum == 0)
        return STINT_ERR_NOT_FOUND;
    return sum == stint_sum (task) ? STINT_OK : STINT_ERR_INVALID;
}

//  ---------------------------------------------------------------------------------
//  Results of the tasks

stint_status_t
map_resume_next (map_resume_t *self, uint64_t place, stint_result_t *result)
{
    if (!self->holds && !self->read) {
        stint_status_t status =
            stint_client_read_next (self->client, &self->reading, &self->held);
        if (status != STINT_OK)
            return status;
        self->read = self->held.id == 0 || self->held.number > self->last;
        self->holds = !self->read;
    }
    if (self->read)
        return STINT_ERR_NOT_FOUND;
    if (self->held.number > place) {
        //  Other calls of the client will follow before this result is needed, so copy it
        if (self->held.result.data != self->bytes.data) {
            self->bytes.size = 0;
            stint_write_raw (&self->bytes, self->held.result);
        }
        self->held.result = stint_writer_bytes (&self->bytes);
        return STINT_ERR_PENDING;
    }
    self->holds = false;
    self->brought = self->held.id;
    *result = self->held;
    return STINT_OK;
}

void
map_resume_again (map_resume_t *self, uint64_t task, uint64_t place)
{
    self->last = place;
    self->reading = (stint_reading_t){.batch = self->batch, .above = task};
    self->read = self->holds = false;
}
