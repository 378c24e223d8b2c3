//  token: recognizes a push that the same access key has sent before, through any gateway
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/token.h"

#include "broker/core/apply/apply.h"
#include "broker/core/policy/disk_reserve.h"
#include "broker/core/policy/permission.h"
#include "broker/core/state/reserved_record.h"
#include "common/proto/stint_fields.h"

#define OWNER_DIGITS 16  //  Hexadecimal digits of the hash of a key's name
#define RENEW_MS 60000   //  Least time between two records of a token with unfinished tasks

_Static_assert(1 + OWNER_DIGITS + STINT_TOKEN_MAX <= TERMS_TEXT_MAX,
               "a token fits into the table of unique keys");

//  Writes the hash of a text. The hash is in the journal, so it has no secret salt.

static void
s_write_hash (char digits [OWNER_DIGITS], stint_bytes_t text)
{
    uint64_t hash = stint_index_text (text.data, text.size, 0);
    for (size_t at = 0; at < OWNER_DIGITS; at++, hash >>= 4)
        digits [at] = "0123456789abcdef" [hash & 15];
}

//  Begins a text with the mark of the sender. Only the operator chooses the names of keys,
//  so no key can get the mark of another one.

static void
s_write_owner (token_t *self, const right_t *asker)
{
    self->text [0] = RESERVED_TOKEN;
    s_write_hash (self->text + 1, permission_who (asker, stint_bytes_of ("")));
}

stint_bytes_t
token_of_message (token_t *self, const right_t *asker, stint_bytes_t unique)
{
    s_write_owner (self, asker);
    s_write_hash (self->text + 1 + OWNER_DIGITS, unique);
    return (stint_bytes_t){(const uint8_t *) self->text, 1 + 2 * OWNER_DIGITS};
}

//  Sets the text of a token. Returns false if the name is invalid.

static bool
s_name (token_t *self, const right_t *asker, stint_bytes_t name)
{
    if (name.size == 0 || name.size > STINT_TOKEN_MAX || !terms_is_text (name))
        return false;
    s_write_owner (self, asker);
    memcpy (self->text + 1 + OWNER_DIGITS, name.data, name.size);
    return true;
}

const char *
token_read (token_t *self, const right_t *asker, stint_bytes_t terms)
{
    stint_reader_t reader = stint_reader_of (terms);
    if (terms.size == 0 || !stint_read_find (&reader, "token"))
        return NULL;
    bool valid = stint_read_array (&reader) == 4;
    valid = valid && s_name (self, asker, stint_read_bytes (&reader));
    self->span_ms = stint_read_number (&reader);
    self->from_end = stint_read_number (&reader) != 0;
    self->sum = stint_read_number (&reader);
    return valid && !reader.bad && self->span_ms > 0 && self->span_ms <= RECORD_SPAN_MAX
               ? NULL
               : "token is an array of a name of 1 to 40 bytes, milliseconds from 1, a "
                 "flag "
                 "and a checksum";
}

//  Returns when a token is over; CORE_NEVER while it waits for a task to end. The end of a
//  deleted task is not known, so that task counts as ending now.

static int64_t
s_over_at (const core_t *core, int64_t now, const record_token_t *token)
{
    if (token->keep == 0)
        return token->until;
    int64_t last = 0;
    for (uint32_t index = 0; index <= token->further; index++) {
        uint32_t slot = tasks_find (&core->tasks, token->id + index);
        const task_t *task = row_task (core, slot);
        if (slot && !task_ended (task->state))
            return CORE_NEVER;
        int64_t at = slot ? core_ended_at (core, task) : now;
        last = at > last ? at : last;
    }
    return last + (int64_t) token->keep;
}

//  Returns the slot of a token in a group, or 0 if there is none or it is over. A token
//  whose record cannot be read is not over.

static uint32_t
s_find (const core_t *core, int64_t now, uint32_t group, const token_t *self)
{
    if (!*self->text || !group)
        return 0;
    uint32_t slot = reserved_find (&core->reserved, group, stint_bytes_of (self->text));
    const reserved_key_t *key = &core->reserved.keys.pool [slot];
    reserved_record_t read;
    if (!key->lasts)
        return key->until > now ? slot : 0;
    bool known = !disk_is_stalled (core) && reserved_record_read (&read, core, slot);
    return known && s_over_at (core, now, &read.record.token) <= now ? 0 : slot;
}

uint64_t
token_find (const core_t *core, int64_t now, uint32_t group, const token_t *self)
{
    return core->reserved.keys.pool [s_find (core, now, group, self)].task;
}

void
token_keep (core_t *core, const token_t *self, const record_pushed_t *push, uint32_t count)
{
    apply_now (core, &RECORD (TOKEN, .group = push->group,
                              .name = stint_bytes_of (self->text), .owner = push->terms.by,
                              .id = push->id, .further = count - 1, .batch = push->batch,
                              .sum = self->sum, .keep = self->from_end ? self->span_ms : 0,
                              .until = push->at + (int64_t) self->span_ms)
                          .head);
}

bool
token_renew (core_t *core, int64_t now, record_token_t *record)
{
    int64_t over_at = s_over_at (core, now, record);
    if (over_at <= now)
        return false;
    if (over_at == CORE_NEVER)
        record->until = now + (int64_t) (record->keep > RENEW_MS ? record->keep : RENEW_MS);
    else {
        record->until = over_at;
        record->keep = 0;
    }
    apply_now (core, &record->head);
    return true;
}

void
token_query (core_t *core, int64_t now, const stint_message_t *message, effects_t *out)
{
    token_t token = {.span_ms = 0};
    s_name (&token, out->asker, message->name);
    uint32_t slot = s_find (core, now, groups_find (&core->groups, message->group), &token);
    reserved_record_t read;
    if (!slot) {
        effects_refuse (out, STINT_ERROR_NO_TOKEN, "no push to this group has the token");
        return;
    }
    if (disk_is_stalled (core) || !reserved_record_read (&read, core, slot)) {
        effects_full (out, REFUSAL (STORE_UNREADABLE,
                                    "the broker cannot read the token from its store now"));
        return;
    }
    const record_token_t *found = &read.record.token;
    const char *const names [] = {FIELD_TASK, FIELD_COUNT, FIELD_BATCH, FIELD_SUM};
    const uint64_t values [] = {found->id, found->further + 1, found->batch, found->sum};
    core->state.size = 0;
    stint_write_map (&core->state, 4);
    for (size_t at = 0; at < 4; at++) {
        stint_write_text (&core->state, names [at]);
        stint_write_number (&core->state, values [at]);
    }
    reply_t *reply = effects_answer (out, STP_STATE);
    reply->fields = stint_writer_bytes (&core->state);
    reply->durable = true;
}
