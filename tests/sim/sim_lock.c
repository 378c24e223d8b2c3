//  sim_lock: simulated locks; checks that each has no more holders than allowed
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_lock.h"

#include <string.h>

#include "tests/sim/sim_part.h"
#include "tests/sim/sim_truth.h"

static const struct {
    const char *name;
    uint32_t most;
    uint32_t delay_ms;
} s_locks [SIM_LOCKS] = {{"crane", 1, 1500}, {"dock", 2, 400}};

enum {
    TAKE,
    TRY,
    KEEP,
    RELEASE,
    BREAK,
    PUT,
    LEASE,
    TRY_LEASE,
    RENEW,
    UNLOCK  //  A release that gives only the token
};

static bool
s_takes (uint8_t what)
{
    return what == TAKE || what == TRY || what == LEASE || what == TRY_LEASE;
}

//  ---------------------------------------------------------------------------------
//  Clients

//  Binds some lock requests to a task attempt, so that the broker releases the lock when
//  this attempt ends.

static void
s_tie (sim_t *self, sim_message_t *message)
{
    uint64_t worker = message->request % self->plan.workers;
    const sim_worker_t *holder = &self->peers [self->plan.clients + worker].worker;
    if (message->request % 3 != 0 || holder->held_count == 0)
        return;
    message->items [0].id = holder->held [0].id;
    message->items [0].fence = holder->held [0].fence;
    self->truths [holder->held [0].truth].locked_fence = holder->held [0].fence;
    message->item_count = 1;
}

static void
s_send (sim_t *self, uint32_t peer, uint8_t what, uint64_t request)
{
    sim_lock_t *lock = &self->peers [peer].client.lock;
    static const uint8_t timed [] = {LEASE, TRY_LEASE, RENEW, UNLOCK, BREAK, PUT};
    if (lock->timed && (what != RELEASE || lock->token))
        what = timed [what];
    sim_message_t message = {.command = STP_LOCK, .setting = what, .request = request};
    message.group = lock->name;
    message.producer = what == RENEW || what == UNLOCK ? 0 : lock->owner;
    message.id = s_takes (what) ? 0 : lock->token;
    if (s_takes (what) || what == KEEP || what == RENEW)
        lock->request = request;
    if (what == TAKE || what == TRY)
        s_tie (self, &message);
    sim_link_send (self, peer, &message);
}

void
sim_lock_join (sim_t *self, uint32_t peer, uint64_t request)
{
    const sim_lock_t *lock = &self->peers [peer].client.lock;
    if (lock->owner)
        s_send (self, peer, lock->token ? KEEP : TAKE, request);
}

//  Releases or changes a lock with the outdated token of an earlier holder, which must
//  not affect the current holder.

static void
s_lie (sim_t *self, uint32_t peer, uint8_t what, uint64_t request)
{
    sim_lock_t *lock = &self->peers [peer].client.lock;
    uint64_t token = lock->token;
    lock->token = lock->before;
    s_send (self, peer, what, request);
    lock->token = token;
}

void
sim_lock_act (sim_t *self, uint32_t peer, uint64_t request, uint64_t *chance)
{
    sim_client_t *client = &self->peers [peer].client;
    sim_lock_t *lock = &client->lock;
    uint64_t what = sim_random (chance, 10);
    if (!lock->owner) {
        lock->name = (uint8_t) sim_random (chance, SIM_LOCKS);
        lock->owner = client->id;
        lock->timed = request % 3 == 1;
        s_send (self, peer, self->calm ? BREAK : what < 2 ? TRY : TAKE, request);
        if (self->calm)
            lock->owner = 0;
    }
    else if (!self->calm && what < 3)
        sim_lock_join (self, peer, request);
    else if (!self->calm && what == 3)
        s_send (self, peer, BREAK, request);
    else if (!self->calm && what < 6 && lock->before)
        s_lie (self, peer, what == 4 ? PUT : RELEASE, request);
    else if (!self->calm && what < 7 && lock->token)
        s_send (self, peer, PUT, request);
    else {
        s_send (self, peer, RELEASE, request);
        if (lock->token)
            lock->before = lock->token;
        lock->owner = lock->token = 0;
    }
}

void
sim_lock_hear (sim_t *self, uint32_t peer, const reply_t *reply)
{
    sim_lock_t *lock = &self->peers [peer].client.lock;
    if (!lock->owner || reply->request != lock->request || reply->command == STP_STATE)
        return;
    if (reply->command == STP_ACCEPTED)
        lock->token = reply->id ? reply->id : lock->token;
    else {
        if (lock->token)
            lock->before = lock->token;
        lock->owner = lock->token = 0;
    }
}

bool
sim_lock_releases (const sim_message_t *message)
{
    return message->command == STP_LOCK && message->setting == RELEASE;
}

void
sim_lock_write (const sim_message_t *message, stint_writer_t *out)
{
    static const char *const what [] = {"take", "take",  "keep",  "release", "break",
                                        "put",  "lease", "lease", "renew",   "release"};
    bool puts = message->setting == PUT;
    stint_wire_begin (out, STP_LOCK);
    stint_wire_number (out, 'r', message->request);
    stint_wire_text (out, 'o', what [message->setting]);
    stint_wire_text (out, 'n', s_locks [message->group].name);
    stint_wire_number (out, 'w', message->producer);
    if (puts) {
        stint_wire_field (out, 'f');
        stint_write_map (out, 1);
        stint_write_text (out, "value");
        stint_write_bytes (out, (stint_bytes_t){(const uint8_t *) &message->id, 8});
    }
    if (!s_takes (message->setting)) {
        stint_wire_number (out, 'i', message->id);
        return;
    }
    stint_wire_number (out, 'x', message->setting == TRY || message->setting == TRY_LEASE);
    stint_wire_number (out, 'c', s_locks [message->group].most);
    if (message->setting >= LEASE) {
        stint_wire_number (out, 'd', s_locks [message->group].delay_ms);
        return;
    }
    stint_wire_field (out, 'f');
    stint_write_map (out, 3);
    stint_write_text (out, "delay");
    stint_write_number (out, s_locks [message->group].delay_ms);
    stint_write_text (out, "task");
    stint_write_number (out, message->item_count ? message->items [0].id : 0);
    stint_write_text (out, "fence");
    stint_write_number (out, message->item_count ? message->items [0].fence : 0);
}

//  ---------------------------------------------------------------------------------
//  Behaviour of the broker

static const locker_t *
s_holder (const sim_t *self, uint8_t name, uint64_t token)
{
    const locks_t *locks = &self->broker.core->locks;
    uint32_t lock = locks_find (locks, stint_bytes_of (s_locks [name].name));
    uint32_t slot = lock ? locks_holder (locks, lock, token) : 0;
    return slot ? &locks->lockers.pool [slot] : NULL;
}

//  Returns true if it is correct that a lock has no holder any more: the message has
//  released or broken the lock or ended the holder's session, or the holder is lost and
//  the delay after its loss is over (PROTOCOL.md, "Losing"), or the lease that its client
//  was told is over (PROTOCOL.md, "Leases").

static bool
s_may_end (const sim_t *self, const sim_grant_t *grant, const sim_message_t *message,
           uint32_t session)
{
    if (!message && grant->timed)
        return grant->promised <= self->broker.now;
    if (!message)
        return grant->until && grant->until <= self->broker.now;
    if (message->broken)
        return false;
    if (message->command == STP_BYE)
        return grant->session == session;
    if (message->command != STP_LOCK || message->group != grant->name)
        return false;
    bool named = !message->id || message->id == grant->token;
    return named
           && (message->setting == BREAK || (message->setting == UNLOCK && grant->timed)
               || (message->setting == RELEASE && message->producer == grant->owner));
}

static bool
s_runs (const sim_t *self, const locker_t *holder)
{
    const task_t *task = sim_task (self, holder->task);
    return task && task->state == STINT_RUNNING && task->fence == holder->attempt;
}

//  Checks that the broker had a valid reason to take a lock from its holder: the holder
//  was silent for a whole lease, did not return after a restart, or had bound the lock to
//  a task attempt that has ended (PROTOCOL.md, "Losing").

static void
s_judge_lost (sim_t *self, const sim_grant_t *grant, const locker_t *holder)
{
    const sim_broker_t *broker = &self->broker;
    const char *name = s_locks [grant->name].name;
    int64_t lease = (int64_t) self->plan.limits.heartbeat_ms * self->plan.limits.liveness;
    int64_t silent = broker->now - broker->sessions [grant->session].heard_at;
    sim_seen (self, RARE_LOCK_LOST);
    if (!grant->session)
        silent = broker->now - broker->core->started_at;
    bool ended = holder->task && !s_runs (self, holder);
    if (ended && silent < lease)
        sim_seen (self, RARE_LOCK_ENDED);
    sim_promise (self, silent >= lease || ended, "S8", "%s is taken back after %ld ms",
                 name, silent);
    sim_promise (self, holder->until == broker->now + s_locks [grant->name].delay_ms, "S8",
                 "%s is lost, and free in %ld ms", name, holder->until - broker->now);
}

//  Notes a message that renews the lease of a holder. The lease must last from now on, and
//  from the answer on.

static void
s_note_renewal (sim_t *self, sim_grant_t *grant, const sim_message_t *message,
                uint32_t session)
{
    if (!message || message->broken || message->command != STP_LOCK
        || message->group != grant->name || message->setting != RENEW
        || message->id != grant->token)
        return;
    const reply_t *reply = sim_answer (self, message);
    if (!reply || reply->command != STP_ACCEPTED)
        return;
    grant->renewal = message->request;
    grant->renewer = session;
    grant->promised = self->broker.now + s_locks [grant->name].delay_ms;
    if (grant->token < self->broker.core->fence_base)
        sim_seen (self, RARE_LOCK_RENEWED);
}

static void
s_look_at (sim_t *self, sim_grant_t *grant, const sim_message_t *message, uint32_t session)
{
    const locker_t *holder = s_holder (self, grant->name, grant->token);
    if (!holder) {
        sim_promise (self, s_may_end (self, grant, message, session), "S8",
                     "%s is not held under token %lx any more", s_locks [grant->name].name,
                     grant->token);
        if (message && message->setting == BREAK)
            sim_seen (self, RARE_LOCK_BROKEN);
        if (!message && grant->timed)
            sim_seen (self, RARE_LOCK_EXPIRED);
        *grant = (sim_grant_t){0};
        return;
    }
    sim_audit (self, holder->timed == grant->timed && !(holder->timed && holder->until),
               "S8", "the lease of %s depends on a session", s_locks [grant->name].name);
    s_note_renewal (self, grant, message, session);
    bool keeps = message && !message->broken && message->command == STP_LOCK
                 && message->setting == KEEP && message->id == grant->token
                 && message->producer == grant->owner
                 && !core_has_left (self->broker.core, session);
    sim_audit (self, !keeps || holder->until || holder->session == session, "S8",
               "%s is awaited, and its holder is back", s_locks [grant->name].name);
    if (holder->until && !grant->until)
        s_judge_lost (self, grant, holder);
    if (holder->session && !grant->session && !grant->until)
        sim_seen (self, RARE_LOCK_KEPT);
    grant->session = holder->session;
    grant->until = holder->until;
}

//  The clients that waited for each lock before the current run, in order.

static struct {
    uint64_t owners [SIM_PEERS];
    uint32_t count;
} s_lines [SIM_LOCKS];

static const lock_t *
s_lock (const sim_t *self, uint8_t name)
{
    const locks_t *locks = &self->broker.core->locks;
    return &locks->locks.pool [locks_find (locks, stint_bytes_of (s_locks [name].name))];
}

void
sim_lock_before (const sim_t *self)
{
    const locker_t *pool = self->broker.core->locks.lockers.pool;
    for (uint8_t name = 0; name < SIM_LOCKS; name++) {
        uint32_t count = 0;
        uint32_t slot = s_lock (self, name)->waiters.head;
        for (; slot && count < SIM_PEERS; slot = pool [slot].node.next)
            s_lines [name].owners [count++] = pool [slot].owner;
        s_lines [name].count = count;
    }
}

//  Checks that the new holder of a lock was the first in the queue of waiting clients.

static void
s_judge_order (sim_t *self, uint8_t name, const locker_t *holder)
{
    const locks_t *locks = &self->broker.core->locks;
    for (uint32_t at = 0; at < s_lines [name].count; at++) {
        uint64_t owner = s_lines [name].owners [at];
        if (owner == holder->owner)
            return;
        uint32_t slot = locks_locker (locks, holder->lock, owner);
        sim_promise (self, !slot || locks->lockers.pool [slot].token, "S9",
                     "%s was not given to the first in its line", s_locks [name].name);
    }
}

//  Records the new holder of a lock. The token of a new holder must be higher than all
//  earlier tokens; a holder from before a crash keeps its token.

static void
s_note (sim_t *self, uint8_t name, const locker_t *holder, bool recovered)
{
    uint32_t at = 0, room = SIM_GRANTS;
    for (; at < SIM_GRANTS && self->grants [at].token != holder->token; at++)
        room = self->grants [at].token ? room : at;
    if (at < SIM_GRANTS)
        return;
    if (!recovered)
        s_judge_order (self, name, holder);
    sim_promise (self, room < SIM_GRANTS, "S8", "%s is held by too many",
                 s_locks [name].name);
    sim_promise (self, recovered || holder->token > self->tokens [name], "S8",
                 "%s has token %lx behind %lx", s_locks [name].name, holder->token,
                 self->tokens [name]);
    if (holder->token > self->tokens [name])
        self->tokens [name] = holder->token;
    self->grants [room] =
        (sim_grant_t){.token = holder->token,
                      .owner = holder->owner,
                      .session = holder->session,
                      .until = holder->until,
                      .name = name,
                      .timed = holder->timed,
                      .promised = self->broker.now + s_locks [name].delay_ms};
}

//  Checks that the value stored with a lock was changed only by a holder that gave the
//  correct token.

static void
s_judge_value (sim_t *self, uint8_t name, const lock_t *lock, const sim_message_t *message)
{
    uint64_t before = self->writers [name];
    self->writers [name] = lock->writer;
    if (lock->writer == before)
        return;
    bool puts = message && message->command == STP_LOCK && message->setting == PUT;
    const locker_t *holder = s_holder (self, name, lock->writer);
    sim_promise (self, puts && message->id == lock->writer && holder && !holder->until,
                 "S8", "the value of %s is written under token %lx", s_locks [name].name,
                 lock->writer);
    sim_promise (self, memcmp (lock->value, &lock->writer, 8) == 0, "S4",
                 "the value of %s is another one", s_locks [name].name);
    sim_seen (self, RARE_LOCK_VALUE);
}

static void
s_note_all (sim_t *self, const sim_message_t *message, bool recovered)
{
    const locks_t *locks = &self->broker.core->locks;
    for (uint8_t name = 0; name < SIM_LOCKS; name++) {
        const lock_t *lock = s_lock (self, name);
        sim_promise (self, lock->holders.count <= s_locks [name].most, "S8",
                     "%s is held by %u at once", s_locks [name].name, lock->holders.count);
        const locker_t *pool = locks->lockers.pool;
        for (uint32_t at = lock->holders.head; at; at = pool [at].node.next)
            s_note (self, name, &pool [at], recovered);
        if (lock->waiters.count > 0)
            sim_seen (self, RARE_LOCK_WAITED);
        if (recovered)
            self->writers [name] = lock->writer;
        s_judge_value (self, name, lock, message);
    }
}

void
sim_lock_look (sim_t *self, const sim_message_t *message, uint32_t session)
{
    for (uint32_t at = 0; at < SIM_GRANTS; at++) {
        if (self->grants [at].token)
            s_look_at (self, &self->grants [at], message, session);
    }
    s_note_all (self, message, false);
}

void
sim_lock_leaves (sim_t *self, const sim_said_t *said)
{
    const reply_t *reply = &said->reply;
    bool stale = reply->command == STP_ERROR && said->code == 's';
    if (reply->request >> 56 != SIM_LOCK_REQUEST)
        return;
    if (stale)
        sim_seen (self, RARE_LOCK_STALE);
    for (uint32_t at = 0; at < SIM_GRANTS && reply->command == STP_ACCEPTED; at++) {
        sim_grant_t *grant = &self->grants [at];
        bool grants = reply->id && grant->token == reply->id;
        grant->told |= grants;
        if (grants
            || (grant->renewal == reply->request && grant->renewer == reply->session))
            grant->promised = self->broker.now + s_locks [grant->name].delay_ms;
    }
}

void
sim_lock_recovered (sim_t *self)
{
    for (uint32_t at = 0; at < SIM_GRANTS; at++) {
        const sim_grant_t *grant = &self->grants [at];
        const locker_t *holder = s_holder (self, grant->name, grant->token);
        sim_promise (self, !grant->told || (holder && holder->timed == grant->timed), "S8",
                     "token %lx of %s was told, and a crash has lost it", grant->token,
                     s_locks [grant->name].name);
    }
    memset (self->grants, 0, sizeof self->grants);
    s_note_all (self, NULL, true);
}
