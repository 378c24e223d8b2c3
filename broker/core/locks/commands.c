//  locks/commands: the command LOCK: take, keep, renew, put, release and break locks
//  SPDX-License-Identifier: MPL-2.0

#include <string.h>

#include "broker/core/apply/apply.h"
#include "broker/core/commands/core_events.h"
#include "broker/core/journal/word.h"
#include "broker/core/locks/policy.h"
#include "broker/core/policy/memory_budget.h"
#include "broker/core/policy/permission.h"

static const char s_stale [] = "the lock is not held under this token any more";
static const char s_unknown [] =
    "f of a lock has delay, by, value, task and fence, and nothing else";

static stint_error_cause_t
s_cause (const char *fault)
{
    return fault == s_unknown ? STINT_ERROR_UNKNOWN_OPTION : STINT_ERROR_INVALID_VALUE;
}

//  Reads the client and the lock from a message. Returns null, or an error message when a
//  field is invalid.

static const char *
s_read (const stint_message_t *message, record_lock_t *record, stint_bytes_t *value)
{
    record->name = message->name;
    record->client = message->worker;
    record->most = message->count > 0 ? message->count : 1;
    stint_reader_t reader = stint_reader_of (message->fields);
    uint32_t pairs = message->fields.size > 0 ? stint_read_map (&reader) : 0;
    for (uint32_t pair = 0; pair < pairs && !reader.bad; pair++) {
        stint_bytes_t name = stint_read_bytes (&reader);
        if (word_is (name, "delay"))
            record->delay = stint_read_number (&reader);
        else if (word_is (name, "by"))
            record->by = stint_read_bytes (&reader);
        else if (word_is (name, "value"))
            *value = stint_read_bytes (&reader);
        else if (word_is (name, "task"))
            record->task = stint_read_number (&reader);
        else if (word_is (name, "fence"))
            record->attempt = stint_read_number (&reader);
        else
            return s_unknown;
    }
    if (value->size > STINT_LOCK_VALUE_MAX)
        return "the value of a lock has at most 4096 bytes: put the name of a file there";
    if (reader.bad || record->by.size > STINT_GROUP_MAX || !group_note_valid (record->by))
        return "the name of a lock holder has at most 64 bytes of UTF-8 without control "
               "characters";
    if (record->delay > STINT_LOCK_DELAY_MAX)
        return "the delay of a lock is at most an hour";
    if (record->most > STINT_LOCK_HOLDERS_MAX)
        return "a lock has at most 1000 holders at once";
    return NULL;
}

//  Returns the name of a holder. The name of its key replaces the name that it has sent,
//  but keeps a last word such as "web1/4711", which is the machine and the process.

static stint_bytes_t
s_holder (const right_t *asker, stint_bytes_t said, uint8_t name [STINT_GROUP_MAX])
{
    static const char on [] = {' ', 'o', 'n', ' '};
    stint_bytes_t who = permission_who (asker, said);
    size_t size = 0;
    bool place = false;
    for (; size < said.size && said.data [said.size - 1 - size] != ' '; size++)
        place |= said.data [said.size - 1 - size] == '/';
    if (!asker || !place || who.size + sizeof on + size > STINT_GROUP_MAX)
        return who;
    memcpy (name, who.data, who.size);
    memcpy (name + who.size, on, sizeof on);
    memcpy (name + who.size + sizeof on, said.data + said.size - size, size);
    return (stint_bytes_t){name, who.size + sizeof on + size};
}

//  Returns the name of the sender's key, which is empty without a key.

static const char *
s_key_name (const right_t *asker)
{
    return asker ? asker->name : "";
}

//  Makes a record that of a timed holder. Returns null, or an error message.

static const char *
s_read_lease (const stint_message_t *message, const right_t *asker, record_lock_t *record)
{
    if (record->delay || record->task)
        return "a lock with a lease has neither a delay nor a task";
    if (message->delay == 0 || message->delay > STINT_LOCK_DELAY_MAX)
        return "the lease of a lock lasts from a millisecond to an hour";
    record->timed = LOCK_TIMED;
    record->lease_ms = message->delay;
    record->owner = stint_bytes_of (s_key_name (asker));
    return NULL;
}

//  Lets a client wait for its token, which it gets at once if it repeats a request that was
//  granted. The lease of a timed holder then counts from this answer.

static void
s_seat (core_t *core, uint32_t slot, effects_t *out)
{
    const locker_t *locker = row_locker (core, slot);
    if (locker_is_timed (locker))
        grant_renew (core, slot);
    else
        locks_seat (&core->locks, slot, out->session, out->request);
    if (locker->token)
        grant_tell (core, slot, out->session, out->request, out);
}

static void
s_take (core_t *core, int64_t now, const stint_message_t *message, effects_t *out)
{
    record_lock_t record = RECORD (LOCK, .at = now);
    stint_bytes_t unused = {NULL, 0};
    const char *fault = s_read (message, &record, &unused);
    bool timed = word_is (message->operation, "lease");
    if (!fault && timed)
        fault = s_read_lease (message, out->asker, &record);
    uint8_t name [STINT_GROUP_MAX];
    record.by = s_holder (out->asker, record.by, name);
    locks_t *locks = &core->locks;
    uint32_t lock = locks_find (locks, message->name);
    uint32_t slot = lock ? locks_locker (locks, lock, message->worker) : 0;
    const lock_t *row = &locks->locks.pool [lock];
    if (!fault && row->holders.count + row->waiters.count > 0 && row->most != record.most)
        fault = "the lock is in use with another count of holders";
    if (!fault && slot && row_locker (core, slot)->timed != timed)
        fault = "a client cannot change between \"take\" and \"lease\" at a lock";
    bool busy = row->waiters.count > 0 || !lock_has_place (row);
    bool holds = slot && row_locker (core, slot)->token;
    if (fault)
        effects_refuse (out, s_cause (fault), fault);
    else if (busy && !holds && message->state) {
        if (slot)
            grant_free (core, slot);
        effects_refuse (out, STINT_ERROR_LOCK_HELD, "others hold the lock");
    }
    else if ((!slot && locks->lockers.count == locks->lockers.capacity)
             || (!lock && locks->locks.count == locks->locks.capacity))
        effects_full (out, refusal_of_table (STINT_FULL_LOCKS));
    else if (!slot && !memory_budget_has_row (core, lock ? 0 : sizeof *locks->locks.pool))
        effects_full (out, refusal_of_table (STINT_FULL_MEMORY));
    else
        s_seat (core, slot ? slot : locks_ask (locks, &record), out);
}

//  Takes a lock away from its holder, and notifies the holder if the holder has asked for
//  that.

static void
s_break (core_t *core, uint32_t slot, effects_t *out)
{
    const locker_t *locker = row_locker (core, slot);
    if (locker->request)
        effects_error (out, locker->session, locker->request, STINT_ERROR_LOCK_LOST,
                       "the lock was broken by another client");
    grant_free (core, slot);
}

static void
s_break_all (core_t *core, const stint_message_t *message, uint32_t lock, effects_t *out)
{
    uint64_t count = 0;
    uint32_t slot = lock ? core->locks.locks.pool [lock].holders.head : 0;
    while (slot) {
        uint32_t next = row_locker (core, slot)->node.next;
        if (!message->id || row_locker (core, slot)->token == message->id) {
            s_break (core, slot, out);
            count++;
        }
        slot = next;
    }
    if (count == 0)
        effects_refuse (out, STINT_ERROR_NO_HOLDER, "nobody holds this lock");
    else
        effects_accept (out)->count = count;
}

//  Writes the value of a lock. Only the present holder of the lock may write its value.

static void
s_put (core_t *core, int64_t now, const stint_message_t *message, uint32_t lock,
       effects_t *out)
{
    record_lock_value_t record = RECORD (LOCK_VALUE, .at = now, .token = message->id);
    record.name = message->name;
    const char *fault = s_read (message, &RECORD (LOCK), &record.value);
    uint32_t slot =
        lock && message->id ? locks_holder (&core->locks, lock, message->id) : 0;
    if (fault)
        effects_refuse (out, s_cause (fault), fault);
    else if (!slot || row_locker (core, slot)->until)
        effects_refuse (out, STINT_ERROR_LOCK_LOST, s_stale);
    else {
        apply_now (core, &record.head);
        effects_accept (out);
    }
}

//  Returns true when a client repeats the release of a lock, because it missed the answer.
//  After a restart the broker does not know earlier releases: until all holders have had
//  time to reconnect, an old token counts as released.

static bool
s_again (const core_t *core, int64_t now, uint64_t token)
{
    return locks_was_released (&core->locks, token)
           || (token > 0 && token < core->fence_base
               && now < core_patience (core, core->orphans_until));
}

//  Lets the next client have a lock before the delay is over, when its lost holder has
//  returned to release the lock.

static void
s_release_lost (core_t *core, uint32_t lock, const stint_message_t *message)
{
    uint32_t slot = lock ? locks_holder (&core->locks, lock, message->id) : 0;
    if (slot && row_locker (core, slot)->owner == message->worker)
        grant_free (core, slot);
}

//  Handles "keep" and "release" of a client that gives its number.

static void
s_change (core_t *core, int64_t now, const stint_message_t *message, uint32_t lock,
          effects_t *out)
{
    uint32_t slot = lock ? locks_locker (&core->locks, lock, message->worker) : 0;
    bool holds = slot && message->id && row_locker (core, slot)->token == message->id;
    bool keeps = word_is (message->operation, "keep");
    if (!keeps && !holds && s_again (core, now, message->id))
        effects_accept (out);
    else if (!holds && (keeps || message->id)) {
        if (!keeps)
            s_release_lost (core, lock, message);
        effects_refuse (out, STINT_ERROR_LOCK_LOST, s_stale);
    }
    else if (keeps && row_locker (core, slot)->timed)
        effects_refuse (out, STINT_ERROR_INVALID_VALUE,
                        "a lock with a lease is kept with \"renew\"");
    else if (keeps)
        locks_seat (&core->locks, slot, out->session, message->request);
    else {
        if (slot)
            grant_release (core, now, slot);
        effects_accept (out);
    }
}

//  Handles "renew" and "release" of a timed holder that only its token names. Tokens are no
//  secrets, so the sender must have the key that has taken the lock.

static void
s_change_timed (core_t *core, int64_t now, const stint_message_t *message, uint32_t lock,
                effects_t *out)
{
    uint32_t slot = lock ? locks_holder (&core->locks, lock, message->id) : 0;
    const locker_t *locker = row_locker (core, slot);
    bool own = strcmp (locker->taker, s_key_name (out->asker)) == 0;
    bool holds = slot && locker->timed && own;
    bool renews = word_is (message->operation, "renew");
    if (!holds && (renews || !locks_was_released (&core->locks, message->id))) {
        effects_refuse (out, STINT_ERROR_LOCK_LOST, s_stale);
        return;
    }
    if (renews)
        grant_renew (core, slot);
    else if (holds)
        grant_release (core, now, slot);
    effects_accept (out);
}

void
core_on_lock (core_t *core, int64_t now, stint_message_t *message, effects_t *out)
{
    stint_bytes_t what = message->operation;
    uint32_t lock = locks_find (&core->locks, message->name);
    bool releases = word_is (what, "release");
    if (!stint_wire_name_valid (message->name))
        effects_refuse (out, STINT_ERROR_INVALID_VALUE,
                        "the name of a lock is 1 to 64 of A-Z a-z 0-9 . _ -, not beginning "
                        "with . or -");
    else if (word_is (what, "break"))
        s_break_all (core, message, lock, out);
    else if (word_is (what, "put"))
        s_put (core, now, message, lock, out);
    else if (word_is (what, "renew") || (releases && !message->worker && message->id))
        s_change_timed (core, now, message, lock, out);
    else if (message->worker == 0)
        effects_refuse (out, STINT_ERROR_INVALID_VALUE,
                        "w is the number of who asks, and not 0");
    else if (word_is (what, "take") || word_is (what, "lease"))
        s_take (core, now, message, out);
    else if (releases || word_is (what, "keep"))
        s_change (core, now, message, lock, out);
    else
        effects_refuse (out, STINT_ERROR_UNKNOWN_OPERATION,
                        "o is take, keep, lease, renew, put, release or break");
}
