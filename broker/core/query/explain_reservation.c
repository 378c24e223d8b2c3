//  explain_reservation: reports which worker a task that is overtaken gets, and when
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/backfill_plan.h"
#include "broker/core/query/explain_inside.h"
#include "broker/core/query/query_write.h"

//  Returns the session of the worker that is reserved for a need, or 0.

static uint32_t
s_reserved (const core_t *core, uint32_t need)
{
    const needs_t *needs = &core->groups.needs;
    for (uint32_t index = 0; index < needs->reserved; index++) {
        const reservation_t *reservation = &needs->reservations [index];
        if (reservation->need == need && row_need (core, need)->overtaken.reserved
            && backfill_serves (core, reservation->session, need))
            return reservation->session;
    }
    return 0;
}

//  Adds the task that a reservation is for to the sentence.

static void
s_add_task (explain_t *self, uint32_t need, bool first)
{
    explain_add (self, first        ? "it"
                       : self->task ? "an earlier task that needs "
                                    : "the first task that needs ");
    if (!first)
        explain_add (self, row_need (self->core, need)->text);
}

static void
s_say (explain_t *self, uint32_t need, const backfill_plan_t *plan, uint64_t wait_ms)
{
    const lane_t *lane = row_lane (self->core, backfill_lane (self->core, need));
    const char *name = row_session (self->core, plan->session)->name;
    bool reserved = row_need (self->core, need)->overtaken.reserved;
    bool first = self->task == row_task (self->core, lane_first (lane));
    explain_add (self, reserved ? "worker " : "smaller tasks go first; worker ");
    explain_add (self, *name ? name : "?");
    explain_add (self, reserved ? " is reserved for " : " will be reserved for ");
    s_add_task (self, need, first);
    if (!plan->foreseen) {
        explain_add (self,
                     "; the start is not known, because the broker cannot tell when a "
                     "task there will end");
        return;
    }
    if (wait_ms > 0) {
        explain_add (self, " in about ");
        stint_words_span (&self->words, wait_ms);
    }
    explain_add (self, first ? "; it should start in about "
                             : "; that task should start in about ");
    stint_words_span (&self->words, wait_ms + (uint64_t) plan->gap_ms);
}

void
explain_reservation (explain_t *self, uint32_t need)
{
    const core_t *core = self->core;
    const overtaken_t *wait = &row_need (core, need)->overtaken;
    bool in_line = !self->task || (self->task->state == STINT_READY && !self->task->apart);
    if (!wait->since || !in_line || !backfill_lane (core, need)
        || GROUPS_SETTING (&core->groups, self->slot, paused))
        return;
    uint32_t session = s_reserved (core, need);
    backfill_plan_t plan = session ? backfill_plan (core, self->now, session, need)
                                   : backfill_choose (core, self->now, need);
    if (!plan.session || (wait->reserved && !session))
        return;
    uint64_t wait_ms = session ? 0 : query_span (self->now, plan.reserve_at);
    s_say (self, need, &plan, wait_ms);
    explain_gate (self, "reservation", 3);
    explain_text (self, "worker", row_session (core, plan.session)->name);
    explain_number (self, "reserved", session > 0);
    uint64_t expected = wait_ms + (uint64_t) plan.gap_ms;
    explain_number (self, "expected", !plan.foreseen ? 0 : expected > 0 ? expected : 1);
}
