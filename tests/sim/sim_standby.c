//  sim_standby: a second broker that applies the blocks of the first, and takes over
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_standby.h"

#include "broker/cluster/raft/replica.h"

#include <string.h>

static void
s_apply (sim_t *self, uint64_t number)
{
    sim_standby_t *standby = &self->standby;
    const sim_block_t *block = sim_disk_block (&self->disk, number);
    const char *fault =
        core_replay (standby->core, number, (stint_bytes_t){block->data, block->size});
    sim_audit (self, !fault, "S14", "a standby refuses block %lu: %s", number, fault);
    standby->applied = number;
    //  Tasks that were copied forward are missing until the copies are applied as well
    bool whole = number >= standby->whole_at && block->digest;
    sim_audit (self, !whole || block->digest == core_digest (standby->core), "S14",
               "a standby knows something else than the broker after block %lu", number);
}

static void
s_trim (sim_t *self)
{
    journal_t *journal = core_journal (self->standby.core);
    uint64_t oldest;
    while ((oldest = journal_oldest (journal)) && journal_empty (journal, oldest))
        journal_moved (journal, oldest);
    if (journal_trim (journal))
        sim_seen (self, RARE_STANDBY_TRIMMED);
}

void
sim_standby_follow (sim_t *self)
{
    sim_standby_t *standby = &self->standby;
    if (!self->plan.standby)
        return;
    if (!standby->core) {
        standby->core = core_new (&self->plan.limits, stint_index_mix (self->plan.seed));
        journal_set_slack (core_journal (standby->core), self->plan.slack);
        standby->applied = self->disk.trimmed;
        standby->whole_at = self->disk.confirmed;
    }
    while (standby->applied + 1 < self->disk.confirmed)
        s_apply (self, standby->applied + 1);
    s_trim (self);
}

core_t *
sim_standby_take (sim_t *self)
{
    core_t *core = self->standby.core;
    self->standby.core = NULL;
    if (core)
        sim_seen (self, RARE_STANDBY_TOOK_OVER);
    else
        self->standby.applied = 0;
    return core;
}

void
sim_standby_begin_term (sim_t *self)
{
    sim_disk_t *disk = &self->disk;
    if (!self->plan.standby || disk->durable == disk->trimmed
        || sim_random (&self->chance, 2))
        return;
    uint8_t block [JOURNAL_HEADER];
    journal_header_t header;
    const char *fault = journal_check (sim_disk_read (disk, disk->durable), &header);
    sim_audit (self, !fault, "S14", "the last block is broken: %s", fault);
    header.number = disk->durable + 1;
    header.epoch = disk->epoch;
    journal_stamp (block, sizeof block, &header, true);
    stint_bytes_t bytes = {block, sizeof block};
    sim_disk_append (disk, header.number, bytes);
    if (self->clock.block >= header.number)
        self->clock.block = 0;  //  That block was lost, and its number is used again
    fault = core_replay (self->broker.core, header.number, bytes);
    sim_audit (self, !fault, "S14", "a block without records is refused: %s", fault);
}

//  Writes the record of a change of the members.

static void
s_write_members (const sim_t *self, stint_writer_t *out)
{
    members_t members = {.count = 0};
    members_put (&members, 1 + (uint64_t) self->now % 7, "tcp://a:5571", true);
    replica_write_change (&members, out);
}

void
sim_standby_found (sim_t *self)
{
    sim_disk_t *disk = &self->disk;
    if (!self->plan.standby)
        return;
    core_destroy (&self->standby.core);
    self->standby.applied = 0;
    journal_header_t header;
    const char *fault = journal_check (sim_disk_read (disk, disk->durable), &header);
    sim_audit (self, !fault, "S14", "the last block of a backup is broken: %s", fault);
    header.number = disk->durable + 1;
    header.epoch = disk->epoch;
    stint_writer_t out = {NULL, 0, 0};
    stint_writer_t block = {NULL, 0, 0};
    s_write_members (self, &out);
    stint_writer_reserve (&block, JOURNAL_HEADER + out.size);
    memcpy (block.data + JOURNAL_HEADER, out.data, out.size);
    block.size = JOURNAL_HEADER + out.size;
    journal_stamp (block.data, block.size, &header, true);
    sim_disk_append (disk, header.number, stint_writer_bytes (&block));
    disk->durable = disk->confirmed = disk->appended;
    stint_writer_clear (&out);
    stint_writer_clear (&block);
    sim_seen (self, RARE_STANDBY_RESTORED);
}

void
sim_standby_change (sim_t *self)
{
    if (!self->plan.standby || sim_random (&self->chance, 200) != 0)
        return;
    stint_writer_t out = {NULL, 0, 0};
    s_write_members (self, &out);
    core_write_alone (self->broker.core, self->broker.now, stint_writer_bytes (&out));
    stint_writer_clear (&out);
    sim_seen (self, RARE_STANDBY_MEMBERS);
}
