//  sim_upgrade: checks that the leader writes nothing that an older broker cannot read
//  SPDX-License-Identifier: MPL-2.0
//
//  In some worlds with a standby, the cluster has a broker of the last version without
//  steps, until that broker is upgraded. Programs that ask for steps must wait until then.

#include "tests/sim/sim_part.h"
#include "tests/sim/sim_step.h"
#include "tests/sim/sim_terms.h"
#include "tests/sim/sim_truth.h"

#include <string.h>

#define OLD_NEWEST RECORD_ACCESS  //  Newest kind of record that the older broker can read

static bool s_old;         //  The older broker has not been upgraded yet
static uint64_t s_looked;  //  Last block whose records were checked

static void
s_begin (sim_t *self)
{
    s_old = self->plan.standby && (self->plan.seed % 16 == 10 || self->plan.limits.needs);
    s_looked = 0;
}

void
sim_upgrade_tell (const sim_t *self, core_t *core)
{
    if (self->plan.standby)
        core_tell_records (core, s_old ? OLD_NEWEST : RECORD_NEWEST, "tcp://old:5571");
}

void
sim_upgrade_end (void)
{
    s_old = false;
}

static void
s_recovered (sim_t *self)
{
    s_looked = s_looked < self->disk.durable ? s_looked : self->disk.durable;
}

static void
s_look_at (sim_t *self, uint64_t number)
{
    const sim_block_t *block = sim_disk_block (&self->disk, number);
    stint_reader_t reader = stint_reader_of (
        (stint_bytes_t){block->data + JOURNAL_HEADER, block->size - JOURNAL_HEADER});
    record_any_t record;
    while (record_read (&record, &reader) == 1)
        sim_promise (self, record.head.kind <= OLD_NEWEST, "C4",
                     "block %lu has a record %s, which a broker cannot read", number,
                     record_name (record.head.kind));
}

//  Checks the new blocks, and upgrades the older broker when its time has come.

static void
s_runs (sim_t *self)
{
    if (!s_old)
        return;
    s_looked = s_looked > self->disk.trimmed ? s_looked : self->disk.trimmed;
    while (s_looked < self->disk.appended)
        s_look_at (self, ++s_looked);
    sim_needs_fit_old (self);
    if (!self->calm && self->world_events < self->plan.events / 2)
        return;
    s_old = false;
    sim_story (self, "broker", 0, "hears that the last broker was upgraded");
    sim_upgrade_tell (self, self->broker.core);
}

static void
s_judge_follow (sim_t *self, const sim_message_t *message)
{
    if (!s_old || message->command != STP_PUSH || message->broken
        || message->terms.unique_then != TERMS_FOLLOW)
        return;
    uint64_t id = self->truths [message->items [0].body.of].id;
    sim_promise (self, !id, "C4", "task %lu has a term that a broker cannot read", id);
}

//  A program must not fail because of the older broker. A person is told why a request is
//  refused.

static void
s_after (sim_t *self, const sim_message_t *message, uint32_t session)
{
    const reply_t *reply = message->command == STP_STEP ? sim_answer (self, message) : NULL;
    (void) session;
    s_judge_follow (self, message);
    if (!reply || (reply->command == STP_ERROR && strcmp (reply->code, "denied") == 0))
        return;
    bool refused = reply->command == STP_ERROR || reply->command == STP_FULL;
    bool too_old = refused && strstr (reply->text, "too old");
    bool program = message->setting != SIM_GIVE && message->setting != SIM_SEND;
    sim_promise (self, too_old == s_old, "C4", "a step of task %lu is answered with %s",
                 message->id, stint_wire_name ((stp_command_t) reply->command));
    sim_promise (self, !too_old || program == (reply->command == STP_FULL), "C4",
                 "task %lu does not wait for the upgrade", message->id);
    if (too_old)
        sim_seen (self, RARE_STEP_TOO_NEW);
}

const sim_part_t sim_upgrade_part = {
    .begin = s_begin, .after = s_after, .runs = s_runs, .recovered = s_recovered};
