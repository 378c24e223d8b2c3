//  sim_slow: simulated messages whose transfer takes longer than a lease
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_slow.h"

#include "broker/core/commands/core_events.h"

#include <string.h>

#define RARELY 100          //  One in so many messages is slow
#define LONGEST_US 9000000  //  Longest transfer

//  Times at which the first and the last byte of the latest slow message arrive on each
//  connection, in both directions.
static int64_t s_from [SIM_LINKS][2], s_until [SIM_LINKS][2];

int64_t
sim_slow_begin (sim_t *self, uint32_t link, uint32_t way)
{
    s_from [link][way] = s_until [link][way] = 0;
    if (self->calm || sim_random (&self->chance, RARELY))
        return 0;
    int64_t span = 1 + (int64_t) sim_random (&self->chance, LONGEST_US);
    s_from [link][way] = self->now;
    s_until [link][way] = self->now + span;
    return span;
}

void
sim_slow_forget (uint32_t link)
{
    memset (s_from [link], 0, sizeof s_from [link]);
    memset (s_until [link], 0, sizeof s_until [link]);
}

//  Returns when the last byte of a slow message has arrived. A network cut interrupts the
//  transfer; the rest of the message arrives when the network works again.

int64_t
sim_slow_heard (const sim_t *self, uint32_t link, uint32_t way)
{
    int64_t at = s_until [link][way] < self->now ? s_until [link][way] : self->now;
    int64_t cut_from = self->links [link].cut_from [way];
    return cut_from > s_from [link][way] && cut_from < at ? cut_from : at;
}

//  Returns the time on the broker's clock at which the last byte of a slow message from
//  the session has arrived, or 0 if there is no slow message.

static int64_t
s_heard_at (const sim_t *self, uint32_t session)
{
    const sim_session_t *known = &self->broker.sessions [session];
    int64_t at = sim_slow_heard (self, known->link, 0);
    bool same = known->number && self->links [known->link].number == known->number;
    return same && at ? at / 1000 + self->broker.offset : 0;
}

static void
s_note (sim_t *self, uint32_t session, int64_t at)
{
    sim_session_t *known = &self->broker.sessions [session];
    if (at > known->heard_at)
        known->heard_at = at;
}

//  The broker asks for bytes only from the sessions that the core lists as nearly lost.
//  The simulator determines these sessions itself, so that it detects an incomplete list.

void
sim_slow_listen (sim_t *self)
{
    core_t *core = self->broker.core;
    int64_t now = self->broker.now, patience = pace_patience (&core->sessions.pace);
    for (uint32_t session = 1; session <= SIM_LEASES; session++) {
        if (now - self->broker.sessions [session].heard_at >= patience)
            s_note (self, session, s_heard_at (self, session));
    }
    uint32_t next;
    for (uint32_t late = core_late (core, now, 0); late; late = next) {
        next = core_late (core, now, late);
        int64_t at = s_heard_at (self, late);
        if (!at)
            continue;
        if (now - at < patience)
            sim_seen (self, RARE_SLOW);
        s_note (self, late, at);
        core_arrives (core, late, at);
    }
}
