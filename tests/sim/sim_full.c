//  sim_full: checks the behaviour of the broker while other programs fill the disk
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_full.h"
#include "tests/sim/sim_truth.h"

#include "broker/core/policy/disk_reserve.h"

void
sim_full_tell (sim_t *self)
{
    sim_disk_t *disk = &self->disk;
    core_t *core = self->broker.core;
    bool was_full = disk_is_full (core);
    uint64_t wanted = disk_wanted (core, 500), reserve = disk_reserve (core);
    bool fills = !disk->full && self->now < disk->full_until;
    disk->full = self->now < disk->full_until;
    //  After a snapshot, even the allocated space cannot be overwritten
    if (fills && stint_index_mix ((uint64_t) disk->full_until) % 2)
        disk->owned = disk->kept;
    uint64_t room = sim_disk_room (disk, wanted);
    disk_note (core, room, 0);
    sim_predict (self, disk_is_full (core) || room >= reserve, "S16",
                 "the disk has room for %lu bytes, and nobody has noticed", room);
    //  Results that wait at their workers go first (storage.md, "The disk is full")
    sim_predict (self, !disk_is_full (core) || disk->full || core->disk.deferred, "L6",
                 "the disk has room again, and nobody has noticed");
    bool waits = core->disk.deferred || core->disk.recalling;
    sim_predict (self,
                 disk_may_start (core) || waits
                     || core->disk.room + disk_margin (core) / 2 < reserve,
                 "L6", "the disk has room for results, and nothing may begin");
    if (disk->stuck)
        sim_seen (self, RARE_FULL_STUCK);
    if (was_full && !disk_is_full (core))
        sim_seen (self, RARE_FULL_OVER);
}

static uint64_t
s_ended (const core_t *core)
{
    uint64_t ended = 0;
    for (uint32_t slot = 1; slot <= core->groups.groups.used; slot++)
        ended += core->groups.groups.pool [slot].finished;
    return ended;
}

sim_full_t
sim_full_before (const sim_t *self)
{
    const core_t *core = self->broker.core;
    return (sim_full_t){core->next_id, s_ended (core), disk_is_full (core)};
}

void
sim_full_look (sim_t *self, const sim_full_t *before, const sim_message_t *message)
{
    const core_t *core = self->broker.core;
    if (!before->full)
        return;
    if (s_ended (core) > before->ended)
        sim_seen (self, RARE_FULL_ENDED);
    if (message->command != STP_PUSH)
        return;
    sim_seen (self, RARE_FULL_REFUSED);
    sim_promise (self, core->next_id == before->next_id, "S16",
                 "task %lu is taken though the disk is full", before->next_id);
}

const sim_message_t *
sim_full_handled (sim_t *self, const sim_message_t *message, uint32_t session,
                  sim_message_t *part)
{
    if (message->command != STP_RESULT
        || !row_session (self->broker.core, session)->deferred_task)
        return message;
    *part = *message;
    for (part->item_count = 0; part->item_count < message->item_count; part->item_count++) {
        const task_t *task = sim_task (self, message->items [part->item_count].id);
        if (self->before.tasks [part->item_count].matches && task
            && task->state == STINT_RUNNING)
            break;
    }
    self->before.message = part;
    return part;
}
