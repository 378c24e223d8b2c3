//  sim_access: the keys of a simulated cluster, in the folders of its machines
//  SPDX-License-Identifier: MPL-2.0
//
//  Operators create, replace, edit and revoke keys on any machine, also while its broker is
//  off. Brokers are killed, are cut off from the leader, and lead in turn; a leader that is
//  replaced may lose its last blocks. Each broker compares its folder with the table of
//  keys in its core, as auth_share.c does.
//
//  K1   a revoked public half that all brokers have confirmed is served by no leader again
//  K2   when the faults have ended, all folders soon have the same keys
//  K3   without faults, each change holds on all machines as the operator has made it

#include "tests/sim/sim_access.h"

#include "broker/core/core_access.h"
#include "broker/core/policy/own_clock.h"

#include <stdlib.h>
#include <string.h>

#define MACHINES 3
#define NAMES 4        //  Keys of different names
#define BLOCKS 4096    //  Most blocks
#define HALVES 1024    //  Most public halves
#define EVENTS 600     //  Events before the faults end
#define ROUNDS 12      //  Most rounds until all folders are the same
#define SKEW_MS 60000  //  Largest difference of two clocks

//  The file of a key.

typedef struct {
    uint32_t half;      //  Number of the public half; 0: there is no file
    uint32_t former;    //  Number of the former one; 0: none
    uint32_t edition;   //  Contents besides the halves
    int64_t changed;    //  Time of the change, by the clock of the machine
    uint32_t revoked;   //  Half in the file NAME.revoked; 0: there is none
    uint32_t last;      //  Half of the file, or that it had before it was removed
    bool settled;       //  The table had this file once
    bool unread;        //  The broker has not read the last change
    int64_t at;         //  Time that the broker gives the change, or 0
    uint32_t text [3];  //  Contents: the halves and the edition
    uint8_t bytes [2 * ACCESS_HALF];  //  Public halves as bytes
} s_file_t;

typedef struct {
    core_t *core;            //  With the table; null while the broker is off
    uint64_t applied;        //  Last block that was applied to it
    uint64_t has;            //  Last change that the folder has
    bool cut;                //  It does not reach the leader
    int64_t skew;            //  Clock of the machine minus the true time
    s_file_t files [NAMES];  //  The folder
} s_machine_t;

typedef struct {
    sim_t *sim;
    uint64_t *chance;
    int64_t now;         //  True time in milliseconds
    uint64_t epoch;      //  Of the last leader
    uint32_t leader;     //  Index of the leader; MACHINES: none
    uint64_t last;       //  Last block
    uint64_t committed;  //  Last block that no leader loses
    stint_writer_t blocks [BLOCKS];
    s_machine_t machines [MACHINES];
    uint32_t halves;          //  Public halves so far
    bool confirmed [HALVES];  //  All brokers have confirmed that the half is revoked
} s_world_t;

//  ---------------------------------------------------------------------------------
//  Blocks

static core_t *
s_new_core (const s_world_t *self)
{
    const state_limits_t limits = {.tasks = 64,
                                   .above = 8,
                                   .groups = 4,
                                   .batches = 4,
                                   .producers = 4,
                                   .schedules = 2,
                                   .locks = 4,
                                   .sessions = 4,
                                   .notes = 4,
                                   .pasts = 4,
                                   .heartbeat_ms = 1000,
                                   .liveness = 3,
                                   .waiting_max = 1 << 20,
                                   .memory_max = 1 << 20};
    return core_new (&limits, self->epoch);
}

static void
s_apply (s_world_t *self, s_machine_t *machine, uint64_t until)
{
    while (machine->applied < until) {
        uint64_t number = ++machine->applied;
        const char *fault = core_replay (machine->core, number,
                                         stint_writer_bytes (&self->blocks [number]));
        sim_audit (self->sim, !fault, "S14", "block %lu is refused: %s", number, fault);
    }
}

//  Takes the blocks of the leader.

static void
s_store (s_world_t *self)
{
    core_t *core = self->machines [self->leader].core;
    uint64_t number;
    stint_bytes_t block;
    core_seal (core, self->now);
    while (journal_take (core_journal (core), &number, &block)) {
        assert (number == self->last + 1 && number < BLOCKS);
        self->blocks [number].size = 0;
        stint_write_raw (&self->blocks [number], block);
        self->last = self->machines [self->leader].applied = number;
    }
}

static uint32_t
s_reachable (const s_world_t *self)
{
    uint32_t count = 0;
    for (uint32_t index = 0; index < MACHINES; index++)
        count += self->machines [index].core && !self->machines [index].cut;
    return count;
}

static void
s_commit (s_world_t *self)
{
    if (self->leader == MACHINES || s_reachable (self) <= MACHINES / 2)
        return;
    self->committed = self->last;
    journal_durable (core_journal (self->machines [self->leader].core), self->last);
}

static void
s_stop (s_machine_t *machine)
{
    core_destroy (&machine->core);
    machine->applied = machine->has = 0;
    for (uint32_t name = 0; name < NAMES; name++) {
        s_file_t *file = &machine->files [name];
        file->settled = false;
        file->unread = true;
        file->at = 0;
    }
}

//  Ends the leader's term. Blocks that were not committed are lost.

static void
s_depose (s_world_t *self)
{
    if (self->leader == MACHINES)
        return;
    s_machine_t *machine = &self->machines [self->leader];
    s_stop (machine);
    machine->core = s_new_core (self);
    self->last = self->committed;
    self->leader = MACHINES;
}

static void
s_elect (s_world_t *self, uint32_t index)
{
    s_machine_t *machine = &self->machines [index];
    if (index == self->leader || !machine->core || machine->cut
        || s_reachable (self) <= MACHINES / 2)
        return;
    s_depose (self);
    s_apply (self, machine, self->last);
    const char *fault = core_recovered (machine->core, self->now, ++self->epoch);
    sim_audit (self->sim, !fault, "S14", "a leader cannot begin: %s", fault);
    const stint_clocks_t clocks = {1, self->now, self->now};
    own_clock_tell (machine->core, self->now, &clocks);
    self->leader = index;
    s_store (self);
}

//  ---------------------------------------------------------------------------------
//  Folders

static void
s_put_half (uint8_t *bytes, uint32_t half)
{
    memset (bytes, 7, ACCESS_HALF);
    memcpy (bytes, &half, sizeof half);
}

static void
s_describe (uint32_t name, s_file_t *file, record_access_t *record)
{
    static const char *const names [NAMES] = {"ann", "bob", "eve", "kim"};
    s_put_half (file->bytes, file->half);
    s_put_half (file->bytes + ACCESS_HALF, file->former);
    file->text [0] = file->half;
    file->text [1] = file->former;
    file->text [2] = file->edition;
    *record = RECORD (ACCESS, .name = stint_bytes_of (names [name]));
    record->state = ACCESS_VALID;
    record->at = file->at;
    record->text = (stint_bytes_t){(uint8_t *) file->text, sizeof file->text};
    record->halves = (stint_bytes_t){file->bytes, ACCESS_HALF * (file->former ? 2u : 1u)};
}

static void
s_offer (s_world_t *self, const s_machine_t *machine, const record_access_t *change)
{
    if (self->leader == MACHINES || machine->cut || self->machines [self->leader].cut
        || sim_random (self->chance, 8) == 0)
        return;
    core_offer_access (self->machines [self->leader].core, self->now, change);
    s_store (self);
}

static void
s_write (s_file_t *file, const access_row_t *row)
{
    assert (row->size == sizeof file->text);
    memcpy (file->text, row->text, row->size);
    file->half = file->text [0];
    file->former = file->text [1];
    file->edition = file->text [2];
    file->changed = file->at = row->changed;
    file->settled = true;
    file->unread = false;
}

static void
s_settle_file (s_world_t *self, s_machine_t *machine, uint32_t name)
{
    s_file_t *file = &machine->files [name];
    const access_t *access = core_access (machine->core);
    record_access_t record;
    if (file->unread)
        file->at = access_time (file->changed, file->at);
    file->unread = false;
    s_describe (name, file, &record);
    uint32_t slot = access_named (access, record.name);
    switch (access_judge (access, &record)) {
        case ACCESS_SAME:
            file->settled = true;
            file->at = access->rows.pool [slot].changed;
            break;
        case ACCESS_NEWER:
            s_offer (self, machine, &record);
            break;
        case ACCESS_OLDER:
            s_write (file, &access->rows.pool [slot]);
            break;
        case ACCESS_REFUSED:
        default:
            file->revoked = file->half;
            file->half = 0;
            file->settled = false;
    }
}

static void
s_settle_row (s_world_t *self, s_machine_t *machine, uint32_t name)
{
    s_file_t *file = &machine->files [name];
    const access_t *access = core_access (machine->core);
    record_access_t record;
    uint8_t half [ACCESS_HALF];
    s_describe (name, file, &record);
    uint32_t slot = access_named (access, record.name);
    if (!slot)
        return;
    const access_row_t row = access->rows.pool [slot];
    s_put_half (half, file->settled ? file->last : file->revoked);
    if (!access_withdrawn (access, slot, half)) {
        s_write (file, &row);
        return;
    }
    record_access_t change = RECORD (ACCESS, .name = record.name, .at = row.changed);
    change.state = ACCESS_REVOKED;
    change.halves = (stint_bytes_t){half, ACCESS_HALF};
    s_offer (self, machine, &change);
}

//  Checks that the leader, which is the only broker that serves clients, has no file with a
//  half that all brokers have confirmed as revoked.

static void
s_check_folder (const s_world_t *self, uint32_t index)
{
    for (uint32_t name = 0; name < NAMES; name++) {
        const s_file_t *file = &self->machines [index].files [name];
        sim_promise (self->sim, !self->confirmed [file->half], "K1",
                     "machine %u accepts half %u again, which was revoked", index,
                     file->half);
    }
}

static void
s_turn (s_world_t *self, uint32_t index)
{
    s_machine_t *machine = &self->machines [index];
    if (!machine->core)
        return;
    if (index != self->leader && !machine->cut && self->committed > 0)
        s_apply (self, machine, self->committed - 1);
    uint64_t seen = core_access (machine->core)->revision;
    for (uint32_t name = 0; name < NAMES; name++) {
        if (machine->files [name].half)
            s_settle_file (self, machine, name);
        else
            s_settle_row (self, machine, name);
    }
    //  A leader may not have committed its last change yet
    machine->has =
        index == self->leader && self->committed < self->last ? machine->has : seen;
    if (index == self->leader)
        s_check_folder (self, index);
}

//  Notes which revoked halves all brokers have.

static void
s_confirm (s_world_t *self)
{
    uint64_t has = UINT64_MAX;
    for (uint32_t index = 0; index < MACHINES; index++)
        has = self->machines [index].has < has ? self->machines [index].has : has;
    if (self->leader == MACHINES || has == 0)
        return;
    const access_t *access = core_access (self->machines [self->leader].core);
    for (uint32_t slot = 1; slot <= access->rows.used; slot++) {
        const access_row_t *row = &access->rows.pool [slot];
        uint32_t half;
        memcpy (&half, row->halves [0], sizeof half);
        if (row->revoked && row->revision <= has)
            self->confirmed [half] = true;
    }
}

//  ---------------------------------------------------------------------------------
//  Operators

static void
s_change (s_world_t *self, s_file_t *file, int64_t at, bool restores)
{
    uint64_t what = sim_random (self->chance, 6);
    uint32_t fresh = self->halves + 1 < HALVES ? ++self->halves : 0;
    if (!fresh)
        return;
    uint32_t before = file->half;
    file->changed = at;
    if (!before && file->revoked && restores && what == 0)
        file->half = file->revoked;  //  mv NAME.revoked NAME.key
    else if (!before)
        file->half = fresh, file->former = file->edition = 0;
    else if (what < 2) {  //  stint key revoke, or rm NAME.key
        file->revoked = what == 0 ? before : file->revoked;
        file->last = before;
        file->half = 0;
    }
    else if (what == 2) {  //  stint key rotate
        file->former = file->former ? file->former : before;
        file->half = fresh;
    }
    else if (what == 3)  //  stint key rotate --finish
        file->former = 0;
    else
        file->edition++;
    file->unread = true;
}

static void
s_step (s_world_t *self)
{
    uint64_t what = sim_random (self->chance, 32);
    uint32_t index = (uint32_t) sim_random (self->chance, MACHINES);
    s_machine_t *machine = &self->machines [index];
    self->now += 1 + (int64_t) sim_random (self->chance, 2000);
    self->sim->counts.events++;
    if (what < 4)
        s_change (self, &machine->files [sim_random (self->chance, NAMES)],
                  self->now + machine->skew, true);
    else if (what == 4 && machine->core) {
        if (index == self->leader)
            s_depose (self);
        s_stop (machine);
    }
    else if (what < 7 && !machine->core)
        machine->core = s_new_core (self);
    else if (what == 7)
        machine->cut = !machine->cut;
    else if (what == 8)
        s_elect (self, index);
    else if (what < 14)
        s_commit (self);
    else
        s_turn (self, index);
    s_confirm (self);
}

//  ---------------------------------------------------------------------------------
//  The end

static bool
s_is_same (const s_file_t *one, const s_file_t *other)
{
    return one->half == other->half
           && (!one->half
               || (one->former == other->former && one->edition == other->edition));
}

//  Lets all brokers compare their folders until these are the same.

static void
s_settle (s_world_t *self, const char *promise)
{
    for (int round = 0; round < ROUNDS; round++) {
        for (uint32_t index = 0; index < MACHINES; index++) {
            s_commit (self);
            s_turn (self, index);
        }
    }
    for (uint32_t name = 0; name < NAMES; name++) {
        for (uint32_t index = 1; index < MACHINES; index++)
            sim_promise (self->sim,
                         s_is_same (&self->machines [0].files [name],
                                    &self->machines [index].files [name]),
                         promise, "machines 0 and %u have another key %u", index, name);
    }
}

static void
s_end (s_world_t *self)
{
    for (uint32_t index = 0; index < MACHINES; index++) {
        s_machine_t *machine = &self->machines [index];
        machine->cut = false;
        if (!machine->core)
            machine->core = s_new_core (self);
    }
    s_elect (self, (uint32_t) sim_random (self->chance, MACHINES));
    s_settle (self, "K2");
    for (int count = 0; count < 8; count++) {
        s_machine_t *machine = &self->machines [sim_random (self->chance, MACHINES)];
        s_file_t *file = &machine->files [sim_random (self->chance, NAMES)];
        self->now += 1000;
        s_change (self, file, self->now + machine->skew, false);
        const s_file_t wanted = *file;
        s_settle (self, "K3");
        sim_promise (self->sim, s_is_same (file, &wanted), "K3",
                     "a change of half %u was undone", wanted.half);
    }
}

void
sim_access_live (sim_t *sim, uint64_t seed)
{
    static s_world_t *self;
    if (!self)
        self = calloc (1, sizeof *self);
    assert (self);
    for (uint32_t index = 0; index < MACHINES; index++)
        core_destroy (&self->machines [index].core);
    for (uint32_t number = 0; number < BLOCKS; number++)
        stint_writer_clear (&self->blocks [number]);
    memset (self, 0, sizeof *self);
    sim->chance = stint_index_mix (seed ^ 0x6b657973);
    self->sim = sim;
    self->chance = &sim->chance;
    self->now = 1000000;
    self->leader = MACHINES;
    for (uint32_t index = 0; index < MACHINES; index++) {
        self->machines [index].core = s_new_core (self);
        self->machines [index].skew = (int64_t) sim_random (self->chance, SKEW_MS);
    }
    for (int count = 0; count < EVENTS; count++)
        s_step (self);
    s_end (self);
    sim->hash = stint_index_mix (self->last ^ self->halves);
}
