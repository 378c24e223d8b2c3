//  sim_refused: checks that a refused message has changed nothing durable
//  SPDX-License-Identifier: MPL-2.0
//
//  The check compares digests of all state that the journal restores. A digest takes as
//  long as many messages, so most simulations check only one message in 16.

#include "tests/sim/sim_refused.h"
#include "tests/sim/sim_lock.h"

#include <string.h>

//  Leaves the events out, because a push that a limit refuses is one (PROTOCOL.md, "Other
//  queries").

static uint64_t
s_digest (const sim_t *self)
{
    return core_digest (self->broker.core) - core_digest_events (self->broker.core);
}

sim_refused_t
sim_refused_before (const sim_t *self)
{
    bool looks = self->plan.digests
                 || stint_index_mix (self->world_events + self->plan.seed) % 16 == 0;
    return (sim_refused_t){looks ? s_digest (self) : 0, self->broker.effects.count};
}

//  Returns the reply with which the core has refused a message, or null. If the core has
//  also disconnected the sender, returns null, because the return of its tasks changes
//  the state (PROTOCOL.md, "Changed rights").

static const reply_t *
s_refusal (const sim_t *self, const sim_refused_t *before, const sim_message_t *message,
           uint32_t session)
{
    const effects_t *effects = &self->broker.effects;
    const reply_t *refusal = NULL;
    for (size_t at = before->replies; at < effects->count; at++) {
        const reply_t *reply = &effects->replies [at];
        if (reply->session != session)
            continue;
        if (reply->command == STP_BYE)
            return NULL;
        bool refuses = reply->command == STP_ERROR || reply->command == STP_FULL;
        if (refuses && reply->request == message->request)
            refusal = reply;
    }
    return refusal;
}

//  Checks that a refusal which names a limit of the broker is reported, under this limit.

static void
s_check_report (sim_t *self, const reply_t *refusal)
{
    //  The answer about an evicted task names the limit too, but no limit has refused it
    if (!strstr (refusal->text, "limits/")
        || (refusal->command == STP_ERROR && refusal->state == STINT_ERROR_NO_TASK))
        return;
    bool reported = false;
    for (stint_full_t table = 0; table < STINT_FULL_NONE; table++) {
        const full_refusal_t *noted = &self->broker.core->full.tables [table];
        reported |= noted->first && noted->last == self->broker.now
                    && strstr (refusal->text, stint_full_row (table)->setting);
    }
    sim_audit (self, reported, "S12", "the refusal \"%s\" raises no alert", refusal->text);
}

void
sim_refused_look (sim_t *self, const sim_refused_t *before, const sim_message_t *message,
                  uint32_t session)
{
    const reply_t *refusal = s_refusal (self, before, message, session);
    if (refusal)
        s_check_report (self, refusal);
    if (!refusal || !before->digest)
        return;
    //  Releasing a lost lock ends the delay that keeps its place, although it is answered
    //  with "stale" (PROTOCOL.md, "Losing")
    bool full = refusal->command == STP_FULL;
    if (!full && sim_lock_releases (message) && strcmp (refusal->code, "stale") == 0)
        return;
    //  After a restore, a step that runs only once is recorded as begun (PROTOCOL.md,
    //  "Steps")
    if (!full && self->past.task && strcmp (refusal->code, "begun") == 0)
        return;
    sim_seen (self, RARE_REFUSED_ALL);
    sim_promise (self, before->digest == s_digest (self), "S28",
                 "%s is refused with \"%s\", and has changed something",
                 stint_wire_name (message->command), refusal->text);
}

void
sim_refused_note (sim_t *self, sim_said_t *said)
{
    const reply_t *reply = &said->reply;
    said->code = reply->code [0];
    if (said->code == 'u' && strstr (reply->text, "producer"))
        said->code = 'p';
    if (strstr (reply->text, "in one push"))
        said->code = 'k';
    if (strstr (reply->text, "a child with the order"))
        said->code = 'o';
    if (strcmp (reply->code, "moved") == 0)
        sim_seen (self, RARE_BATCH_MOVED);
    if (strcmp (reply->code, "draining") == 0)
        sim_seen (self, RARE_DRAINING);
    if (strcmp (reply->code, "sealed") == 0 || strcmp (reply->code, "aborted") == 0) {
        said->code = 'b';
        sim_seen (self, RARE_SEALED_REFUSED);
    }
}
