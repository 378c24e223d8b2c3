//  sim_client: simulated clients that push, cancel, wait, collect and query
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_depend.h"
#include "tests/sim/sim_keep.h"
#include "tests/sim/sim_lock.h"
#include "tests/sim/sim_operate.h"
#include "tests/sim/sim_part.h"
#include "tests/sim/sim_peer.h"
#include "tests/sim/sim_scope.h"
#include "tests/sim/sim_step.h"
#include "tests/sim/sim_terms.h"

#include "broker/core/policy/room.h"

#include <string.h>

//  The number of each request contains its purpose, so that the client recognizes the
//  reply.

enum {
    FOR_PUSH = 1,
    FOR_CANCEL,
    FOR_WATCH,
    FOR_BATCH,
    FOR_COLLECT,
    FOR_OTHER,
    FOR_LOCK = SIM_LOCK_REQUEST,
    FOR_STEP = SIM_STEP_REQUEST,
    FOR_KEY = SIM_KEY_REQUEST
};

#define REQUEST(kind, what) ((uint64_t) (kind) << 56 | (what))
#define KIND(request) ((request) >> 56)
#define WHAT(request) ((request) & (((uint64_t) 1 << 56) - 1))

//  The request number of a push also contains the number of its producer and the sequence
//  number.

#define PUSH(producer, sequence) REQUEST (FOR_PUSH, (producer) << 28 | (sequence))

static sim_client_t *
s_client (sim_t *self, uint32_t peer)
{
    return &self->peers [peer].client;
}

//  Returns the number of a request whose reply the client ignores.

static uint64_t
s_other (sim_t *self, uint32_t peer)
{
    return REQUEST (FOR_OTHER, ++self->peers [peer].requests);
}

//  ---------------------------------------------------------------------------------
//  Pushes

static void
s_send_push (sim_t *self, uint32_t peer, const sim_push_t *push)
{
    const sim_client_t *client = s_client (self, peer);
    sim_message_t message = {.command = STP_PUSH, .group = push->group};
    message.request = PUSH (client->id, push->sequence);
    message.producer = client->id;
    message.sequence = push->sequence;
    message.batch = push->batch;
    message.before = push->before;
    message.terms = push->terms;
    for (uint32_t index = 0; index < push->count; index++) {
        sim_item_t *item = &message.items [message.item_count++];
        item->delay = push->delay;
        item->body = (sim_body_t){push->truth + index, 0, 0, 1};
    }
    sim_link_send (self, peer, &message);
}

//  Repeats all unanswered pushes, in order.

void
sim_client_resend (sim_t *self, uint32_t peer)
{
    sim_client_t *client = s_client (self, peer);
    client->resend_at = 0;
    uint64_t first = client->pushed > SIM_PUSHES ? client->pushed - SIM_PUSHES : 0;
    for (uint64_t number = first; number < client->pushed; number++) {
        sim_push_t *push = &client->pushes [number % SIM_PUSHES];
        if (!push->answered)
            s_send_push (self, peer, push);
    }
}

void
sim_client_push (sim_t *self, uint32_t peer, const sim_push_t *wish)
{
    sim_client_t *client = s_client (self, peer);
    sim_push_t *push = &client->pushes [client->pushed % SIM_PUSHES];
    if (self->calm || self->truth_count + wish->count > SIM_TRUTHS
        || (client->pushed >= SIM_PUSHES && !push->answered))
        return;
    *push = *wish;
    push->sequence = client->next;
    push->truth = self->truth_count;
    for (uint32_t index = 0; index < push->count; index++) {
        sim_truth_t *truth = &self->truths [sim_truth_push (self, push)];
        truth->pusher = (uint8_t) (peer + 1);
        truth->terms = sim_unique_at (&push->terms, index);
    }
    client->pushed++;
    client->next += push->count;
    s_send_push (self, peer, push);
}

static void
s_push (sim_t *self, uint32_t peer, uint64_t *chance)
{
    sim_push_t push = {.count = 1 + (uint32_t) sim_random (chance, SIM_ITEMS)};
    push.group = (uint8_t) sim_random (chance, SIM_GROUPS);
    push.batch = sim_random (chance, 2) ? s_client (self, peer)->batch : 0;
    if (sim_random (chance, 100) < self->plan.delays)
        push.delay = 1 + sim_random (chance, 4000);
    push.terms = sim_terms_draw (self, chance, push.delay);
    sim_prefers_draw (self, chance, &push.terms);
    push.before = sim_keep_draw (self, chance, push.batch);
    push.terms.after = sim_depend_draw (self, chance, push.batch);
    push.terms.own |= push.terms.after.chain;
    sim_unique_draw (self, chance, &push.terms);
    push.count = sim_unique_count (self, chance, &push.terms, push.count);
    sim_client_push (self, peer, &push);
}

//  Sends one of the last pushes again, or a push with a wrong sequence number.

static void
s_push_oddly (sim_t *self, uint32_t peer, uint64_t *chance)
{
    const sim_client_t *client = s_client (self, peer);
    if (client->pushed == 0)
        return;
    uint64_t back = 1 + sim_random (chance, client->pushed < 8 ? client->pushed : 8);
    sim_push_t push = client->pushes [(client->pushed - back) % SIM_PUSHES];
    if (sim_random (chance, 3) == 0 || push.sequence == 1)
        push.sequence = client->next + 100000 + sim_random (chance, 9);
    s_send_push (self, peer, &push);
}

static sim_push_t *
s_push_of (sim_client_t *client, uint64_t request)
{
    for (uint32_t index = 0; index < SIM_PUSHES; index++) {
        if (client->pushes [index].count > 0
            && PUSH (client->id, client->pushes [index].sequence) == request)
            return &client->pushes [index];
    }
    return NULL;
}

static void
s_hear_accepted (sim_t *self, uint32_t peer, const reply_t *reply)
{
    sim_client_t *client = s_client (self, peer);
    sim_push_t *push = s_push_of (client, reply->request);
    if (!push || !reply->id)
        return;
    sim_promise (self, !push->answered || push->id == reply->id, "S3",
                 "a push is task %lu, then %lu", push->id, reply->id);
    sim_promise (self, reply->count == push->count, "S3", "%lu of %u tasks accepted",
                 reply->count, push->count);
    if (!push->answered) {
        self->counts.accepted += push->count;
        client->last_at = sim_broker_now (self);
    }
    push->answered = true;
    push->id = reply->id;
    if (reply->state) {
        self->truths [push->truth].found_told = true;
        return;
    }
    for (uint32_t index = 0; index < push->count; index++) {
        sim_truth_t *truth = &self->truths [push->truth + index];
        sim_promise (self, truth->id == reply->id + index, "S3",
                     "task %lu was accepted as %lu", truth->id, reply->id + index);
        truth->accepted = true;
    }
}

//  Lets the client restart with a new producer number; it never learns whether its
//  unanswered pushes were accepted.

static void
s_begin_again (sim_t *self, uint32_t peer)
{
    sim_client_t *client = s_client (self, peer);
    client->id = ++self->names;
    client->next = 1;
    client->left = client->restored = false;
    client->pushed = 0;
    client->resend_at = client->last_at = 0;
    memset (client->pushes, 0, sizeof client->pushes);
}

//  Forgets all pushes that could be repeated.

void
sim_client_forget (sim_t *self, uint32_t peer)
{
    const sim_client_t *client = s_client (self, peer);
    for (uint32_t index = 0; index < SIM_PUSHES; index++) {
        if (client->pushes [index].count > 0 && !client->pushes [index].answered) {
            s_begin_again (self, peer);
            return;
        }
    }
}

//  Gives up a list with taken keys. A copy of it may still be accepted.

static void
s_hear_holders (sim_t *self, uint32_t peer, const reply_t *reply)
{
    const sim_push_t *push = s_push_of (s_client (self, peer), reply->request);
    if (push && !push->answered)
        s_begin_again (self, peer);
}

static void
s_hear_no_producer (sim_t *self, uint32_t peer)
{
    const sim_client_t *client = s_client (self, peer);
    //  The broker forgets a producer after a silence, which began before its answer arrived
    //  (PROTOCOL.md, "Repeating a push"), after BYE (PROTOCOL.md, "From both"), and in a
    //  restore (PROTOCOL.md, "After a restore")
    bool silent = self->broker.now + 20000 > client->last_at + ROOM_PUSH_MS;
    bool accepted = client->last_at > 0;
    sim_promise (self, !accepted || silent || client->left || client->restored, "S3",
                 "a producer is forgotten early");
    if (accepted || client->restored)
        s_begin_again (self, peer);
}

//  Checks the next sequence number that the broker tells a client: it must be higher than
//  that of each accepted push.

static void
s_hear_sequence (sim_t *self, uint32_t peer, uint64_t next)
{
    const sim_client_t *client = s_client (self, peer);
    for (uint32_t index = 0; index < SIM_PUSHES; index++) {
        const sim_push_t *push = &client->pushes [index];
        sim_promise (self, !push->answered || next >= push->sequence + push->count, "S3",
                     "push %lu of %u tasks is accepted, and push %lu the next one",
                     push->sequence, push->count, next);
    }
}

static void
s_another_batch (sim_t *self, uint32_t peer, uint64_t *chance)
{
    sim_client_t *client = s_client (self, peer);
    client->batch = client->request = 0;
    client->batch_name = (uint8_t) sim_random (chance, SIM_GROUPS * SIM_GROUPS);
}

static void
s_hear_refused_push (sim_t *self, uint32_t peer, const sim_said_t *said)
{
    sim_client_t *client = s_client (self, peer);
    sim_push_t *push = s_push_of (client, said->reply.request);
    bool own = WHAT (said->reply.request) >> 28 == client->id;
    bool gone = said->code == 'p' || (said->code == 's' && client->restored);
    if (!gone && said->code == 's' && own && said->reply.sequence)
        s_hear_sequence (self, peer, said->reply.sequence);
    if (gone && own)
        s_hear_no_producer (self, peer);
    else if (said->code == 'k' && push) {
        sim_seen (self, RARE_KEY_NEVER);
        s_begin_again (self, peer);
        return;
    }
    else if ((said->code == 'u' || said->code == 'b' || said->code == 'm'
              || said->code == 'o')
             && push)
        push->batch = 0;
    else if (said->code == 'i' && push)
        push->terms.after = (sim_after_t){0};
    if (said->code == 'b' && sim_random (&self->peers [peer].chance, 2))
        s_another_batch (self, peer, &self->peers [peer].chance);
    if (push)
        push->refused = true;
    client->resend_at = self->now + 100000;
}

//  ---------------------------------------------------------------------------------
//  Batches

static void
s_open_batch (sim_t *self, uint32_t peer)
{
    const sim_client_t *client = s_client (self, peer);
    sim_message_t message = {.command = STP_BATCH, .request = REQUEST (FOR_BATCH, 0)};
    message.group = client->batch_name % SIM_GROUPS;
    message.setting = client->batch_name / SIM_GROUPS;
    sim_link_send (self, peer, &message);
}

static void
s_send_cursor (sim_t *self, uint32_t peer, uint64_t *chance)
{
    sim_client_t *client = s_client (self, peer);
    sim_message_t message = {.command = STP_COLLECT, .request = client->request};
    if (client->received > client->cursor && (self->calm || sim_random (chance, 2)))
        client->cursor = client->received;
    message.batch = client->batch;
    message.count = 1 + sim_random (chance, 20);
    message.cursor = client->cursor;
    sim_link_send (self, peer, &message);
}

void
sim_client_collect (sim_t *self, uint32_t peer, uint64_t *chance)
{
    sim_client_t *client = s_client (self, peer);
    if (!client->batch)
        s_open_batch (self, peer);
    else if (client->request && !client->fresh)
        s_send_cursor (self, peer, chance);
    else if (!client->request) {
        client->request = REQUEST (FOR_COLLECT, ++self->peers [peer].requests);
        client->fresh = true;
        client->number = 0;
        s_send_cursor (self, peer, chance);
    }
}

static void
s_hear_outcome (sim_t *self, uint32_t peer, const sim_said_t *said)
{
    sim_client_t *client = s_client (self, peer);
    const reply_t *reply = &said->reply;
    if (reply->batch != client->batch || !client->request)
        return;
    uint64_t place = reply->cursor;
    //  The request may have reached another broker, or another client may have collected in
    //  between; then the outcomes start again (PROTOCOL.md, "Collecting outcomes")
    bool again = said->number != client->number || said->turn != client->turn;
    client->number = said->number;
    client->turn = said->turn;
    //  The cursor may be ahead of the outcomes received on this connection, because some
    //  acknowledged ones may have been on their way (PROTOCOL.md, "Collecting outcomes")
    bool next = place == client->received + 1 || place == client->cursor + 1
                || (place > client->received && place <= client->cursor);
    sim_promise (self, again || (client->fresh ? place > client->cursor : next), "S10",
                 "outcome %lu comes behind %lu", place, client->received);
    client->fresh = false;
    client->received = place;
}

static void
s_hear_batch (sim_t *self, uint32_t peer, const reply_t *reply)
{
    sim_client_t *client = s_client (self, peer);
    if (client->batch == reply->batch && !client->outdated)
        return;
    client->batch = reply->batch;
    client->cursor = client->received = reply->cursor;
    client->request = client->outdated = 0;
}

//  ---------------------------------------------------------------------------------
//  Other requests

//  Returns the number of a random task, preferably of a dead or cancelled one.

static uint64_t
s_any_task (const sim_t *self, int tries, uint64_t *chance)
{
    const sim_truth_t *truth = &self->truths [sim_random (chance, self->truth_count)];
    while (--tries > 0 && truth->told != STINT_DEAD && truth->told != STINT_CANCELLED)
        truth = &self->truths [sim_random (chance, self->truth_count)];
    return truth->id;
}

static void
s_ask (sim_t *self, uint32_t peer, stp_command_t command, uint64_t *chance)
{
    sim_message_t message = {.command = command};
    message.request = REQUEST (FOR_OTHER, ++self->peers [peer].requests);
    if (self->truth_count > 0)
        message.id = s_any_task (self, command == STP_RETRY ? 8 : 1, chance);
    uint64_t broken = command == STP_RETRY ? sim_many_draw_broken (self, chance) : 0;
    if (broken && sim_random (chance, 2))
        message.id = broken;
    else if (command == STP_RETRY && self->truth_count > 0 && message.request % 3 == 0) {
        message.id = s_any_task (self, 1, chance);
        message.hastens = true;
    }
    message.group = (uint8_t) sim_random (chance, SIM_GROUPS);
    if (command == STP_CANCEL)
        message.request = REQUEST (FOR_CANCEL, message.id);
    else if (command == STP_COLLECT) {
        bool keyed = self->peers [peer].requests % 2 && sim_unique_name (self, &message);
        message.request = REQUEST (keyed ? FOR_KEY : FOR_WATCH, message.id);
    }
    else if (command == STP_QUERY) {
        message.setting = (uint8_t) sim_random (chance, 9);
        message.cursor = sim_operate_after (self, chance);
    }
    else if (command == STP_GROUP) {
        static const uint64_t least [] = {0, 5, 500,   1, 500,   1, 0, 1, 0,
                                          0, 0, 18000, 0, 18000, 0, 0, 0};
        static const uint64_t more [] = {1, 60, 20000,  3000, 100000, 6, 5, 4,   2,
                                         2, 4,  720000, 6,    360000, 4, 9, 2000};
        message.setting = (uint8_t) (sim_random (chance, 3) ? sim_random (chance, 17) : 0);
        message.cursor = sim_random (chance, SIM_GROUPS * SIM_GROUPS);
        message.count =
            least [message.setting] + sim_random (chance, more [message.setting]);
    }
    if (message.id || command == STP_QUERY || command == STP_GROUP)
        sim_link_send (self, peer, &message);
}

static void
s_operate (sim_t *self, uint32_t peer, uint64_t *chance)
{
    uint64_t number = sim_random (chance, 20);
    if (number < 11)
        s_ask (self, peer, STP_RETRY, chance);
    else if (number < 15)
        sim_operate_many (self, peer, s_other (self, peer), STP_RETRY, chance);
    else if (number < 16)
        sim_operate_many (self, peer, s_other (self, peer), STP_CANCEL, chance);
    else if (number < 19)
        s_ask (self, peer, STP_DROP, chance);
    else
        sim_operate_many (self, peer, s_other (self, peer), STP_DROP, chance);
}

//  Requests a lock, or extends, changes or releases the lock that the client has already
//  requested.

static void
s_lock (sim_t *self, uint32_t peer, uint64_t *chance)
{
    sim_lock_act (self, peer, REQUEST (FOR_LOCK, ++self->peers [peer].requests), chance);
}

//  Seals a random batch, or limits its dead tasks.

static void
s_set_batch (sim_t *self, uint32_t peer, uint64_t *chance)
{
    sim_message_t message = sim_depend_draw_batch (self, chance);
    message.request = REQUEST (FOR_OTHER, ++self->names);
    sim_link_send (self, peer, &message);
}

//  Queries tasks that were pushed with other keys.

static bool
s_ask_for_others (sim_t *self, uint32_t peer, uint64_t *chance)
{
    uint64_t request = REQUEST (FOR_OTHER, ++self->peers [peer].requests);
    return sim_scope_act (self, peer, request, chance);
}

//  Makes the client finish its work after the last simulated fault.

static void
s_act_calmly (sim_t *self, uint32_t peer, uint64_t number, uint64_t *chance)
{
    sim_client_collect (self, peer, chance);
    if (number < 100)
        sim_client_resend (self, peer);
    else if (number < 200)
        sim_operate_resume (self, peer, s_other (self, peer), chance);
    else if (number < 300)
        sim_parts_act (self, peer, s_other (self, peer), chance);
    else if (number < 500)
        s_set_batch (self, peer, chance);
    else if (number < 700)
        s_lock (self, peer, chance);
    else if (number < 800)
        sim_step_act (self, peer, chance);
}

void
sim_client_act (sim_t *self, uint32_t peer, uint64_t *chance)
{
    bool programs = self->plan.programs && !self->calm && sim_random (chance, 4) > 0;
    uint64_t number = sim_random (chance, programs ? 490 : 1000);
    if (s_ask_for_others (self, peer, chance))
        return;
    if (self->calm)
        s_act_calmly (self, peer, number, chance);
    else if (number < (self->plan.programs ? 90 : 400))
        s_push (self, peer, chance);
    else if (number < 490)
        sim_step_act (self, peer, chance);
    else if (number < 510)
        s_lock (self, peer, chance);
    else if (number < 518)
        sim_output_ask (self, peer, chance);
    else if (number < 520)
        sim_output_log (self, peer);
    else if (number < 550)
        s_operate (self, peer, chance);
    else if (number < 600)
        s_push_oddly (self, peer, chance);
    else if (number < 620)
        sim_client_resend (self, peer);
    else if (number < 700)
        s_ask (self, peer, STP_CANCEL, chance);
    else if (number < 740)
        s_ask (self, peer, STP_COLLECT, chance);
    else if (number < 750)
        s_ask (self, peer, STP_QUERY, chance);
    else if (number < 770)
        s_ask (self, peer, STP_GROUP, chance);
    else if (number < 775)
        sim_operate_drain (self, peer, s_other (self, peer), chance);
    else if (number < 785)
        sim_parts_act (self, peer, s_other (self, peer), chance);
    else if (number < 795)
        s_set_batch (self, peer, chance);
    else if (number < 975)
        sim_client_collect (self, peer, chance);
    else if (number < 980)
        sim_link_send (self, peer, &(sim_message_t){.command = STP_PUSH, .broken = true});
    else if (number < 985)
        sim_peer_join (self, peer);
    else if (number < 990)
        sim_client_begin (self, peer);
    else if (number < 995) {
        sim_link_send (self, peer, &(sim_message_t){.command = STP_BYE});
        s_client (self, peer)->left = true;
        sim_client_forget (self, peer);
    }
    else
        s_another_batch (self, peer, chance);
}

void
sim_client_begin (sim_t *self, uint32_t peer)
{
    sim_client_t *client = s_client (self, peer);
    *client = (sim_client_t){.id = ++self->names, .next = 1};
    client->batch_name = (uint8_t) (peer % 4);
}

void
sim_client_join (sim_t *self, uint32_t peer)
{
    sim_client_t *client = s_client (self, peer);
    client->request = 0;
    sim_client_resend (self, peer);
    sim_lock_join (self, peer, REQUEST (FOR_LOCK, ++self->peers [peer].requests));
    if (client->batch)
        sim_client_collect (self, peer, &self->peers [peer].chance);
}

void
sim_client_hear (sim_t *self, uint32_t peer, const sim_said_t *said)
{
    const reply_t *reply = &said->reply;
    uint64_t kind = KIND (reply->request);
    bool accepted = reply->command == STP_ACCEPTED;
    bool refused = reply->command == STP_ERROR || reply->command == STP_FULL;
    if (kind == FOR_LOCK)
        sim_lock_hear (self, peer, reply);
    else if (kind == FOR_STEP)
        sim_step_hear (self, peer, said);
    else if (kind == FOR_PUSH && accepted)
        s_hear_accepted (self, peer, reply);
    else if (kind == FOR_PUSH && refused)
        s_hear_refused_push (self, peer, said);
    else if (kind == FOR_PUSH && reply->command == STP_STATE)
        s_hear_holders (self, peer, reply);
    else if (kind == FOR_CANCEL && accepted)
        sim_truth_told (self, WHAT (reply->request), STINT_CANCELLED, 0, 0);
    else if (kind == FOR_WATCH && reply->command == STP_OUTCOME) {
        sim_seen (self, RARE_WATCH);
        sim_promise (self, WHAT (reply->request) == reply->id, "S4",
                     "an outcome of another task");
    }
    else if (kind == FOR_BATCH && accepted)
        s_hear_batch (self, peer, reply);
    else if (kind == FOR_COLLECT && refused)
        s_client (self, peer)->batch = s_client (self, peer)->request = 0;
    else if (reply->command == STP_OUTCOME && reply->batch)
        s_hear_outcome (self, peer, said);
}
