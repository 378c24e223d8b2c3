//  query_sums: writes the checksums of the payloads of a batch for QUERY
//  SPDX-License-Identifier: MPL-2.0
//
//  The tasks of a batch have the same order in the batch as by their numbers. So the
//  checksums of their payloads are written as an array of four bytes for each task, without
//  numbers. The checksum of a deleted task is written as zeros.

#include "broker/core/query/query_inside.h"

#define SUMS_MAX (1 << 14)  //  Most places in the array
#define SUM_SIZE 4          //  Bytes of a checksum, big-endian

typedef struct {
    uint8_t bytes [SUMS_MAX * SUM_SIZE];
    uint32_t first;  //  Place of the first checksum; 0: none
    uint32_t count;  //  Number of places
} s_row_t;

//  Adds the checksum of one task to the array. Returns false when the array has no room.

static bool
s_put (s_row_t *row, uint32_t place, uint32_t sum)
{
    if (row->first == 0)
        row->first = place;
    if (place - row->first >= SUMS_MAX)
        return false;
    for (; row->first + row->count < place; row->count++)
        memset (row->bytes + row->count * SUM_SIZE, 0, SUM_SIZE);
    uint8_t *at = row->bytes + row->count++ * SUM_SIZE;
    for (int index = 0; index < SUM_SIZE; index++)
        at [index] = (uint8_t) (sum >> (8 * (SUM_SIZE - 1 - index)));
    return true;
}

const char *
query_sums (core_t *core, const stint_message_t *message)
{
    uint32_t batch = batches_find (&core->batches, message->batch);
    uint64_t end = core->next_id;
    uint64_t after = message->after < end ? message->after : end - 1;
    if (!batch)
        return "unknown";
    s_row_t row = {.first = 0};
    uint64_t id = tasks_skip (&core->tasks, after + 1, end);
    for (int count = 0; id < end && count < QUERY_LOOKUPS_MAX; count++) {
        uint32_t slot = tasks_find (&core->tasks, id);
        const task_t *task = row_task (core, slot);
        if (slot && task->batch == batch && !s_put (&row, task->number, task->sum))
            break;
        after = id;
        id = tasks_skip (&core->tasks, id + 1, end);
    }
    stint_write_map (&core->state, 4);
    query_number (&core->state, "number", row.first);
    stint_write_text (&core->state, "sums");
    stint_write_bytes (&core->state, (stint_bytes_t){row.bytes, row.count * SUM_SIZE});
    query_number (&core->state, "after", id < end ? after : end - 1);
    query_number (&core->state, "last", end - 1);
    return NULL;
}
