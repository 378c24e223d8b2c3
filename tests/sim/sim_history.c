//  sim_history: checks marks, and that events and periods count nothing twice
//  SPDX-License-Identifier: MPL-2.0
//
//  Clients set and remove a few marks, and report that a few alerts begin and end. The
//  digest of the core shows that a recovery restores events, marks and periods.

#include "tests/sim/sim_part.h"
#include "tests/sim/sim_peer.h"
#include "tests/sim/sim_truth.h"

#include "broker/core/history/policy.h"

#include <string.h>

enum {
    SET,
    REMOVE,
    BEGAN,
    ENDED
};

static const char *const s_alerts [] = {"ash", "birch", "cedar"};

static uint64_t s_done;      //  Tasks that any broker of this world has seen succeed
static uint64_t s_finished;  //  Tasks that the groups had finished before a message
static uint64_t s_open;      //  Tasks that the open period had then
static uint64_t s_reports;   //  Events of alerts that the table had then
static bool s_held;          //  The mark of the message existed then
static int64_t s_looked;     //  Open period when all periods were last added up

static void
s_begin (sim_t *self)
{
    (void) self;
    s_done = 0;
}

static void
s_act (sim_t *self, uint32_t peer, uint64_t request, uint64_t *chance)
{
    sim_message_t message = {.command = STP_MARK, .request = request};
    message.setting = (uint8_t) sim_random (chance, ENDED + 1);
    message.group = (uint8_t) sim_random (chance, 2);
    message.sequence = sim_random (chance, 3);
    sim_link_send (self, peer, &message);
}

static void
s_write (const sim_message_t *message, stint_writer_t *out)
{
    static const char *const operations [] = {"set", "remove", "began", "ended"};
    stint_wire_begin (out, STP_MARK);
    stint_wire_number (out, 'r', message->request);
    stint_wire_text (out, 'o', operations [message->setting]);
    stint_wire_text (out, 'g', sim_groups [message->group]);
    stint_wire_text (out, 'm', "it burns");
    stint_wire_field (out, 'f');
    stint_write_map (out, 2);
    stint_write_text (out, "kind");
    stint_write_text (out, "seen");
    stint_write_text (out, "alert");
    stint_write_text (out, s_alerts [message->sequence]);
}

static bool
s_holds (const sim_t *self, const sim_message_t *message)
{
    const core_t *core = self->broker.core;
    const record_mark_t record =
        RECORD (MARK, .kind = message->setting < BEGAN ? MARK_SEEN : MARK_ALERT,
                .alert = stint_bytes_of (s_alerts [message->sequence]),
                .group = stint_bytes_of (sim_groups [message->group]));
    const marks_t *marks = &core->history.marks;
    return marks->rows.pool [marks_find (marks, &record)].until
           > history_wall (core, self->broker.now);
}

static uint64_t
s_count_reports (const core_t *core)
{
    const events_t *events = &core->history.events;
    uint64_t count = 0;
    for (uint32_t place = 0; place < events->rows.count; place++) {
        const event_t *event = events_at (events, place);
        count += event->kind >= EVENT_BEGAN ? event->number + event->sum.count : 0;
    }
    return count;
}

static uint64_t
s_count_finished (const core_t *core)
{
    uint64_t count = 0;
    for (uint32_t slot = 1; slot <= core->groups.groups.used; slot++)
        count += row_group (core, slot)->finished;
    return count;
}

static uint64_t
s_count_open (const core_t *core)
{
    return periods_counts (&core->history.periods, &core->groups, 0).list [0];
}

static void
s_before (sim_t *self, const sim_message_t *message, uint32_t session)
{
    const core_t *core = self->broker.core;
    (void) session;
    s_finished = s_count_finished (core);
    s_open = s_count_open (core);
    if (message->command != STP_MARK)
        return;
    s_reports = s_count_reports (core);
    s_held = s_holds (self, message);
}

static void
s_look_at_mark (sim_t *self, const sim_message_t *message)
{
    const reply_t *reply = sim_answer (self, message);
    if (!reply || reply->command != STP_ACCEPTED)
        return;
    bool wanted = message->setting == SET || message->setting == BEGAN;
    sim_promise (self, s_holds (self, message) == wanted, "S40",
                 "an accepted MARK has not had its effect");
    sim_promise (self,
                 message->setting < BEGAN || s_held != wanted
                     || s_reports == s_count_reports (self->broker.core),
                 "S40", "the second report of an alert is an event");
}

static void
s_after (sim_t *self, const sim_message_t *message, uint32_t session)
{
    const core_t *core = self->broker.core;
    (void) session;
    uint64_t done =
        message->command == STP_RESULT ? s_count_finished (core) - s_finished : 0;
    s_done += done;
    sim_audit (self, s_count_open (core) == s_open + done, "S41",
               "the open period does not count the %lu tasks of a %s", done,
               stint_wire_name (message->command));
    if (message->command == STP_MARK)
        s_look_at_mark (self, message);
}

//  No scale has more tasks than have succeeded, whatever has happened to the brokers.

static void
s_add_up (sim_t *self)
{
    const core_t *core = self->broker.core;
    uint64_t done [PERIOD_SCALES] = {0};
    s_looked = core->history.periods.open;
    for (uint32_t slot = 1; slot <= PERIODS; slot++) {
        const period_t *period = &core->history.periods.rows.pool [slot];
        period_sums_t sums;
        period_unpack (&sums, stint_writer_bytes (&period->packed));
        done [period->scale] += sums.all.list [0];
    }
    for (size_t scale = 0; scale < PERIOD_SCALES; scale++)
        sim_audit (self, done [scale] + s_count_open (core) <= s_done, "S41",
                   "the periods have %lu tasks, and only %lu have succeeded",
                   done [scale] + s_count_open (core), s_done);
}

static void
s_ran (sim_t *self, bool done)
{
    (void) done;
    if (self->broker.core->history.periods.open != s_looked)
        s_add_up (self);
}

const sim_part_t sim_history_part = {.begin = s_begin,
                                     .act = s_act,
                                     .command = STP_MARK,
                                     .write = s_write,
                                     .before = s_before,
                                     .after = s_after,
                                     .ran = s_ran,
                                     .recovered = s_add_up};
