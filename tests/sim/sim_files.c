//  sim_files: loses, zeroes, truncates, rolls back or replaces one file of a closed store
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_files.h"

#include "broker/store/store_verify.h"

#define STORE 7  //  Identity of the simulated store
#define LAG 16   //  Most blocks by which one file is behind another

typedef enum {
    S_MISSING,
    S_ZEROED,
    S_TRUNCATED,
    S_OLDER,
    S_EARLIER_RUN,
    S_FOREIGN,
    S_FAULTS
} s_fault_t;

static const char *const s_faults [] = {
    "missing",           "zeroed", "truncated", "rolled back", "from an earlier run",
    "from another store"};

typedef struct {
    uint64_t chance;      //  Random state; the one of the world is left alone
    store_files_t files;  //  The files; `found` is data.mdb without the log
    uint64_t log_after;   //  The log has the blocks after this one
    uint64_t log_last;    //  Last intact block of the log
    bool lags;            //  A power failure has taken the last writes to stint.store
} s_store_t;

static uint64_t
s_earlier (s_store_t *self, uint64_t block)
{
    return block - sim_random (&self->chance, (block < LAG ? block : LAG) + 1);
}

//  Lays out the files after a graceful shutdown, a crash of the broker or a power failure.

static void
s_close (s_store_t *self, uint64_t epoch, uint64_t last)
{
    store_files_t *files = &self->files;
    files->witness = files->found = (store_position_t){STORE, epoch, last, 0};
    uint64_t end = sim_random (&self->chance, 3);
    if (end == 0)
        return;
    files->log_mark = files->log.mark = 2 * epoch + 2;
    files->found.last = s_earlier (self, last);
    self->log_after = s_earlier (self, files->found.last);
    self->log_last = last;
    self->lags = end == 2;
    if (self->lags)
        files->witness.last = s_earlier (self, last);
}

static void
s_damage_log (s_store_t *self, s_fault_t fault)
{
    store_log_t *log = &self->files.log;
    bool partial = fault == S_OLDER || fault == S_TRUNCATED;
    self->log_last = partial ? s_earlier (self, self->log_last) : 0;
    log->missing = fault == S_MISSING;
    log->resized = fault == S_TRUNCATED;
    if (!partial)
        log->mark = fault == S_EARLIER_RUN || fault == S_FOREIGN ? log->mark - 2 : 0;
}

static void
s_damage_position (s_store_t *self, store_position_t *position, s_fault_t fault)
{
    position->last = s_earlier (self, position->last);
    if (fault == S_EARLIER_RUN)
        position->epoch--;
    else if (fault == S_FOREIGN)
        *position =
            (store_position_t){STORE + 2, position->epoch + 1, position->last + LAG, 0};
    else if (fault != S_OLDER)
        *position = (store_position_t){0};
}

//  Opens the store. Returns its fault, or null, and sets the position that it would have.

static const char *
s_open (const s_store_t *self, store_position_t *position)
{
    store_files_t files = self->files;
    if (files.log_mark && self->log_last > files.found.last) {
        files.log.synced = self->log_last - 1;
        if (self->log_after <= files.found.last)
            files.found.last = self->log_last;
    }
    *position = files.found;
    return store_verify (&files);
}

//  Damages a random file, and returns its name.

static const char *
s_damage (s_store_t *self, s_fault_t fault)
{
    //  A roll-back to what a lagging stint.store records cannot be detected (storage.md,
    //  "What cannot be detected")
    uint64_t file = self->lags && fault == S_OLDER ? 0 : sim_random (&self->chance, 3);
    if (file == 0) {
        s_damage_position (self, &self->files.witness, fault);
        return "stint.store";
    }
    if (file == 1) {
        s_damage_log (self, fault);
        return "stint.wal";
    }
    s_damage_position (self, &self->files.found, fault);
    if (fault != S_OLDER || sim_random (&self->chance, 2))
        self->files.log_mark = 0;
    return "data.mdb";
}

bool
sim_files_damage (sim_t *sim, const char *who, uint64_t epoch, uint64_t last)
{
    store_position_t found;
    s_store_t self = {.chance = stint_index_mix (sim->chance ^ last)};
    s_close (&self, epoch, last);
    const char *refusal = s_open (&self, &found);
    sim_audit (sim, !refusal, "S14", "an intact store is refused: %s", refusal);

    s_fault_t fault = (s_fault_t) sim_random (&self.chance, S_FAULTS);
    const char *file = s_damage (&self, fault);
    refusal = s_open (&self, &found);
    sim_story (sim, who, 0, "finds %s %s: %s", file, s_faults [fault],
               refusal ? refusal : "the store opens");
    sim_seen (sim, refusal ? RARE_FILE_REFUSED : RARE_FILE_HARMLESS);
    sim_promise (
        sim,
        refusal || (found.store == STORE && found.epoch == epoch && found.last == last),
        "S1", "%s is %s, and the store opens with %lu of %lu blocks", file,
        s_faults [fault], found.last, last);
    return refusal != NULL;
}
