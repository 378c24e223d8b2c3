//  sim_task_record: checks that a done task keeps its record and its payload
//  SPDX-License-Identifier: MPL-2.0
//
//  The watch goes on through crashes, changes of the leader and restored backups. These may
//  undo a success, but a task that is done with the same attempt has the same record.

#include "tests/sim/sim_part.h"

#include "broker/core/policy/details.h"
#include "broker/core/policy/disk_reserve.h"
#include "broker/core/state/task_meta.h"
#include "broker/core/task_records/policy.h"
#include "common/proto/stint_sum.h"
#include "tests/sim/sim_truth.h"

#define WATCHED 64       //  Most tasks that are watched at once
#define ROOMY (1 << 20)  //  Free bytes with which no record of a simulation gives way

typedef struct {
    uint64_t id;       //  The task; 0: none
    uint64_t fence;    //  Its successful attempt
    bool due;          //  It ran when its result came, and has to get a record
    uint32_t payload;  //  Size of its payload before the success
    uint32_t size;     //  Size of its record; 0: the result is on its way
    uint32_t sum;      //  Checksum of its record
    uint64_t block;    //  Block in which the record was last compared
} s_watched_t;

static s_watched_t s_watched [WATCHED];

static void
s_forget (sim_t *self)
{
    (void) self;
    memset (s_watched, 0, sizeof s_watched);
}

//  Reads past the broker, whose cache must not change. Returns false for a damaged disk.

static bool
s_sum (sim_t *self, journal_place_t place, uint32_t *sum)
{
    stint_bytes_t bytes = journal_bytes (self->broker.core->journal, place);
    if (!bytes.data && (self->disk.unreadable || self->disk.flipped == place.block))
        return false;
    if (!bytes.data)
        bytes.data = sim_disk_read (&self->disk, place.block).data + place.offset;
    *sum = stint_sum ((stint_bytes_t){bytes.data, place.size});
    return true;
}

static void
s_compare (sim_t *self, s_watched_t *known, const task_t *task)
{
    journal_place_t place =
        task_record_place (row_task_record (self->broker.core, task), task);
    uint32_t sum = known->sum;
    if (known->size == 0 && place.size > 0 && s_sum (self, place, &known->sum))
        known->size = place.size;
    if (known->size == 0) {
        sim_promise (self, !known->due || place.size > 0, "S5", "task %lu got no record",
                     known->id);
        known->id = 0;
        return;
    }
    sim_promise (self,
                 place.size == known->size && task_payload (task).size == known->payload,
                 "S5", "task %lu has lost its record or its payload", known->id);
    if (place.block != known->block && s_sum (self, place, &sum))
        sim_promise (self, sum == known->sum, "S5", "the record of task %lu has changed",
                     known->id);
    known->block = place.block;
}

static void
s_look (sim_t *self)
{
    const core_t *core = self->broker.core;
    if (!self->plan.limits.defaults.records)
        return;
    //  Records give way when space is short (tasks.md, "Records")
    if (core->details.closed || details_budget (core, 0) < details_bytes (core) + ROOMY
        || disk_is_stalled (core) || disk_left (core) < ROOMY)
        s_forget (self);
    for (s_watched_t *known = s_watched; known < s_watched + WATCHED; known++) {
        const task_t *task = known->id ? sim_task (self, known->id) : NULL;
        if (task && task->state == STINT_DONE && task->fence == known->fence)
            s_compare (self, known, task);
        else if (known->size == 0)
            known->id = 0;
    }
}

static void
s_before (sim_t *self, const sim_message_t *message, uint32_t session)
{
    (void) session;
    for (uint32_t at = 0; message->command == STP_RESULT && at < message->item_count;
         at++) {
        const task_t *task = sim_task (self, message->items [at].id);
        if (task && task->state != STINT_DONE)
            s_watched [task->id % WATCHED] =
                (s_watched_t){.id = task->id,
                              .fence = message->items [at].fence,
                              .due = task_record_is_wanted (self->broker.core, task),
                              .payload = task_payload (task).size};
    }
}

static void
s_after (sim_t *self, const sim_message_t *message, uint32_t session)
{
    (void) session;
    if (message->command == STP_RESULT)
        s_look (self);
}

static void
s_recovered (sim_t *self)
{
    for (s_watched_t *known = s_watched; known < s_watched + WATCHED; known++)
        known->block = 0;
    s_look (self);
}

const sim_part_t sim_task_record_part = {.begin = s_forget,
                                         .before = s_before,
                                         .after = s_after,
                                         .runs = s_look,
                                         .recovered = s_recovered};
