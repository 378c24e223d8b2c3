//  sim_restore: restores a backup in a simulated world, and checks the new life
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_restore.h"

#include "tests/sim/sim_backup.h"
#include "tests/sim/sim_clock.h"
#include "tests/sim/sim_depend.h"
#include "tests/sim/sim_part.h"
#include "tests/sim/sim_standby.h"
#include "tests/sim/sim_step.h"
#include "tests/sim/sim_terms.h"

#include "broker/core/journal/record_members.h"
#include "broker/core/state/batch.h"

#include <string.h>

#define RESTORES_MAX 2                   //  Most restores in a world
#define LIFE_PLACES 50                   //  Places for the batches of a life: see sim_place
#define DAY_MS 86400000                  //  Time between restores by the wall clock
#define WALL_AT INT64_C (1800000000000)  //  Wall clock of the first restore

//  The state of the simulator when the last backup began.

static struct {
    sim_truth_t truths [SIM_TRUTHS];
    uint32_t truth_count;
    uint8_t acked [sizeof ((sim_t *) 0)->acked];
    sim_clock_t clock;
    timetable_row_t rows [8];  //  Schedules, if their state was durable
    uint32_t rows_count;
    uint64_t digest;  //  Digest of the core after the last block; 0: unknown
} s_known;

static uint32_t s_restores;  //  Number of restores in this world
static bool s_fresh;         //  The restored store was not opened by a broker yet
static uint64_t s_batches [RESTORES_MAX + 1];  //  First batch number of each life

void
sim_restore_forget (void)
{
    sim_backup_close ();
    sim_backup_forget ();
    s_restores = 0;
    s_fresh = false;
}

static uint32_t
s_life_of (uint64_t batch)
{
    uint32_t life = s_restores;
    while (batch < s_batches [life])
        life--;
    return life;
}

uint64_t
sim_restore_batches (uint64_t batch)
{
    return batch - s_batches [s_life_of (batch)];
}

uint64_t
sim_place (uint64_t batch)
{
    return (sim_restore_batches (batch) + s_life_of (batch) * LIFE_PLACES) % SIM_ACKED;
}

//  ---------------------------------------------------------------------------------
//  The backup

static void
s_remember (const sim_t *self)
{
    const core_t *core = self->broker.core;
    const timetable_pool_t *rows = &core->timetable.rows;
    memcpy (s_known.truths, self->truths, self->truth_count * sizeof *self->truths);
    s_known.truth_count = self->truth_count;
    memcpy (s_known.acked, self->acked, sizeof s_known.acked);
    s_known.clock = self->clock;
    s_known.digest = self->disk.confirmed > self->disk.trimmed
                         ? self->disk.blocks [self->disk.confirmed % SIM_BLOCKS].digest
                         : 0;
    s_known.rows_count = 0;
    if (journal_gate (self->broker.journal) <= self->disk.confirmed) {
        assert (rows->used < sizeof s_known.rows / sizeof *s_known.rows);
        memcpy (s_known.rows, rows->pool + 1, rows->used * sizeof *rows->pool);
        s_known.rows_count = rows->used;
    }
    sim_depend_remember (false);
    sim_step_remember (false);
}

//  ---------------------------------------------------------------------------------
//  The restore

//  Checks a backup. Returns the number of its first block.

static uint64_t
s_check_file (sim_t *self, stint_bytes_t file)
{
    stint_backup_t check;
    stint_backup_start (&check);
    bool well = stint_backup_take (&check, file) && check.complete;
    stint_backup_stop (&check);
    sim_promise (self, well, "S15", "a complete backup is refused: %s", check.fault);
    return check.head.first;
}

//  Appends one block of a backup to the disk. The members of a cluster are left out, as in
//  restore.c.

static void
s_copy_block (sim_t *self, stint_bytes_t block, journal_header_t *header)
{
    uint8_t alone [JOURNAL_HEADER];
    const char *fault = journal_check (block, header);
    sim_promise (self, !fault, "S15", "a backup has a damaged block: %s", fault);
    if (record_none_of_broker (block) && block.size > JOURNAL_HEADER) {
        journal_stamp (alone, sizeof alone, header, true);
        block = (stint_bytes_t){alone, sizeof alone};
    }
    sim_disk_append (&self->disk, header->number, block);
}

//  Replaces the contents of the disk with the blocks of a backup, like restore.c.

static void
s_copy (sim_t *self, stint_bytes_t file)
{
    sim_disk_t *disk = &self->disk;
    journal_header_t header = {0};
    bool atomic = disk->atomic;
    uint64_t first = s_check_file (self, file);
    sim_disk_clear (disk);
    disk->atomic = atomic;
    disk->trimmed = disk->appended = first - 1;
    size_t at = STINT_BACKUP_PART;
    while (at < file.size - STINT_BACKUP_END) {
        stint_bytes_t block = {file.data + at, journal_block_size (file.data + at)};
        s_copy_block (self, block, &header);
        at += block.size;
    }
    disk->durable = disk->confirmed = disk->appended;
    disk->epoch = header.epoch + 1;
}

//  Returns true in the worlds whose restores find a wall clock that was never set. No
//  backup is restored twice there (operations.md, "Task ids and fencing tokens").

static bool
s_lacks_clock (const sim_t *self)
{
    return stint_index_mix (self->plan.seed) % 4 == 0;
}

//  Begins the new life, like restore.c.

static void
s_revive (sim_t *self)
{
    sim_broker_t *broker = &self->broker;
    sim_disk_t *disk = &self->disk;
    core_t *core = core_new (&self->plan.limits, stint_index_mix (self->plan.seed));
    broker->core = core;
    broker->journal = core_journal (core);
    for (uint64_t number = disk->trimmed + 1; number <= disk->durable; number++) {
        const char *fault = core_replay (core, number, sim_disk_read (disk, number));
        sim_audit (self, !fault, "S14", "block %lu of a backup is refused: %s", number,
                   fault);
    }
    sim_audit (self, !s_known.digest || s_known.digest == core_digest (core), "S14",
               "a backup does not have what the broker knew");
    sim_clock_start (self);
    const char *fault = core_recovered (core, broker->now, disk->epoch);
    sim_audit (self, !fault, "S14", "a backup is refused: %s", fault);
    sim_clock_tell (self);
    sim_upgrade_end ();
    int64_t wall = s_lacks_clock (self) ? 0 : WALL_AT + (int64_t) s_restores * DAY_MS;
    core_begin_life (core, broker->now, wall, CORE_RESTORED);
    s_batches [++s_restores] = core->batches.next_id;
    core_stop (core, broker->now, &broker->effects);
    core_seal (core, broker->now);
    uint64_t number;
    stint_bytes_t block;
    while (journal_take (broker->journal, &number, &block))
        sim_disk_append (disk, number, block);
    disk->durable = disk->confirmed = disk->appended;
    broker->effects.count = 0;
    core_destroy (&broker->core);
    broker->journal = NULL;
}

//  ---------------------------------------------------------------------------------
//  The knowledge of the simulator after a restore

//  Notes the highest numbers that were given out until now.

static void
s_note_past (sim_t *self)
{
    const core_t *core = self->broker.core;
    sim_past_t *past = &self->past;
    past->fence = self->fence;
    for (size_t at = 0; at < SIM_TRUTHS * 4; at++) {
        if (self->ids [at].id > past->task)
            past->task = self->ids [at].id;
    }
    //  A client without a right to a batch names one that cannot exist
    for (size_t at = 0; at < SIM_ACKED; at++) {
        if (self->acked [at].id > past->batch && self->acked [at].id < TASK_NUMBER_END)
            past->batch = self->acked [at].id;
    }
    if (core && core->next_id > past->task)
        past->task = core->next_id - 1;
    if (core && core->batches.next_id > past->batch)
        past->batch = core->batches.next_id - 1;
}

//  Forgets what has happened to the tasks since the backup began (PROTOCOL.md, "After a
//  restore"). Only the pushes themselves are still known.

static void
s_recall (sim_t *self)
{
    memcpy (self->truths, s_known.truths, s_known.truth_count * sizeof *self->truths);
    for (uint32_t index = s_known.truth_count; index < self->truth_count; index++) {
        const sim_truth_t truth = self->truths [index];
        self->truths [index] = (sim_truth_t){.group = truth.group,
                                             .pusher = truth.pusher,
                                             .delay = truth.delay,
                                             .terms = truth.terms};
    }
    memcpy (self->acked, s_known.acked, sizeof s_known.acked);
    memset (self->grants, 0, sizeof self->grants);
    self->clock.at = s_known.clock.at;
    self->clock.now = s_known.clock.now;
    self->clock.step = s_known.clock.step;
    //  The time since the backup is checked if the machine was not restarted since then
    bool same =
        self->clock.boot == s_known.clock.boot && s_known.clock.block <= self->disk.durable;
    self->clock.block = same ? s_known.clock.block : 0;
    sim_depend_remember (true);
    sim_step_remember (true);
    sim_rate_recovered (self);
}

//  Lets a client push the tasks again whose push the backup may not have. Replies of the
//  dead broker do not arrive any more.

static void
s_recall_pushes (sim_t *self, uint32_t peer)
{
    sim_client_t *client = &self->peers [peer].client;
    for (uint32_t index = 0; index < SIM_PUSHES; index++) {
        sim_push_t *push = &client->pushes [index];
        const sim_truth_t *truth = &self->truths [push->truth];
        if (!push->answered || truth->accepted || truth->found_told)
            continue;
        push->answered = false;
        push->refused = true;
        push->id = 0;
    }
    client->restored = true;
}

//  Marks a client, and its messages in transit: it has opened its batch before the restore.
//  Some clients are suspended, so that others open their batches, and get outcomes, first.

static void
s_outdate (sim_t *self, uint32_t peer, uint64_t *chance)
{
    self->peers [peer].client.outdated = true;
    if (sim_random (chance, 2))
        self->peers [peer].paused_until =
            self->now
            + (int64_t) sim_random (chance, 200 * (uint64_t) self->plan.act_us [0]);
    for (uint32_t link = peer * 2; link < peer * 2 + 2; link++) {
        for (uint32_t at = 0; at < SIM_UP; at++)
            self->links [link].up [at].outdated = true;
    }
}

static void
s_restore (sim_t *self, uint64_t *chance)
{
    s_note_past (self);
    if (self->broker.core)
        sim_broker_die (self, false);
    sim_story (self, "broker", 0, "is dead for good, and the backup is restored");
    sim_seen (self, RARE_RESTORED);
    s_copy (self, sim_backup_file ());
    s_recall (self);
    for (uint32_t peer = 0; peer < self->peer_count; peer++) {
        for (uint32_t link = peer * 2; link < peer * 2 + 2; link++) {
            self->links [link].down_first = self->links [link].down_next = 0;
            sim_set (self, SIM_AT_DOWN + link, CORE_NEVER);
        }
        if (peer >= self->plan.clients)
            continue;
        s_recall_pushes (self, peer);
        s_outdate (self, peer, chance);
    }
    s_revive (self);
    sim_standby_found (self);
    if (s_lacks_clock (self) || sim_random (chance, 2))
        sim_backup_forget ();
    s_fresh = true;
}

void
sim_restore_act (sim_t *self, uint64_t *chance)
{
    const sim_broker_t *broker = &self->broker;
    bool complete = sim_backup_file ().size > 0;
    if (complete && s_restores < RESTORES_MAX && sim_random (chance, 3) == 0)
        s_restore (self, chance);
    else if (!broker->core || broker->closing)
        return;
    else if (sim_backup_runs ())
        sim_backup_read (self, chance);
    else if (!complete || sim_random (chance, 4) == 0) {
        s_remember (self);
        sim_backup_begin (self);
    }
}

uint64_t
sim_restore_batch (const sim_t *self, uint64_t number)
{
    const batches_t *batches = &self->broker.core->batches;
    uint32_t slot = batch_alias_find (batches, number);
    return slot ? batches->batches.pool [slot].id : number;
}

void
sim_restore_name (const sim_t *self, sim_message_t *message)
{
    message->batch = sim_restore_batch (self, message->batch);
    message->terms.after.batch = sim_restore_batch (self, message->terms.after.batch);
}

//  ---------------------------------------------------------------------------------
//  Checks

//  Checks that no schedule has gone back behind its state in the backup, and would repeat
//  its last runs.

static void
s_judge_schedules (sim_t *self)
{
    const timetable_pool_t *rows = &self->broker.core->timetable.rows;
    for (uint32_t index = 0; index < s_known.rows_count; index++) {
        const timetable_row_t *known = &s_known.rows [index];
        uint32_t slot = 1;
        while (slot <= rows->used && rows->pool [slot].key != known->key)
            slot++;
        if (!known->key)
            continue;
        sim_promise (self, slot <= rows->used, "S1", "schedule %s was lost in a restore",
                     known->name);
        const record_schedule_t *state = &rows->pool [slot].state;
        sim_promise (
            self, state->from >= known->state.from && state->runs == known->state.runs,
            "S9", "schedule %s had run %lu times until %lu, and now %lu until %lu",
            known->name, known->state.runs, known->state.from, state->runs, state->from);
    }
}

void
sim_restore_started (sim_t *self)
{
    const core_t *core = self->broker.core;
    const sim_past_t *past = &self->past;
    sim_promise (self, core->next_id > past->task, "S6",
                 "task %lu is the next one, and task %lu was given out before the restore",
                 core->next_id, past->task);
    sim_promise (
        self, core->batches.next_id > past->batch, "S6",
        "batch %lu is the next one, and batch %lu was given out before the restore",
        core->batches.next_id, past->batch);
    if (!s_fresh)
        return;
    s_fresh = false;
    sim_promise (self, core->locks.lockers.count == 0, "S8",
                 "a lock is held from before the restore");
    s_judge_schedules (self);
}

void
sim_restore_claimed (sim_t *self, const task_t *task)
{
    sim_promise (self, task->state != STINT_RUNNING || task->fence > self->past.fence, "S4",
                 "task %lu goes on with fence %lx from before the restore", task->id,
                 task->fence);
}
