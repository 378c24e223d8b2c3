//  apply_check: finds records that the broker never writes, so that recovery refuses them
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/history/apply.h"
#include "broker/core/steps/apply.h"

#include "broker/core/state/batch.h"

#define NUMBER_MAX (UINT64_MAX / 2)  //  Greatest number of a task or batch
#define UP_MAX (INT64_MAX / 2)       //  Most milliseconds since the boot of a machine

static const char *
s_check_group (const core_t *core, const record_group_t *record)
{
    const record_settings_t *settings = &record->settings;
    if (!stint_wire_name_valid (record->name))
        return "it has a group with an invalid name";
    for (size_t index = 0; index < RECORD_SETTINGS; index++) {
        if (settings->list [index] > record_setting_table [index].most)
            return "it has a group with a setting that is out of its range";
    }
    if (record->by.size > STINT_GROUP_MAX || !group_note_valid (record->reason)
        || !group_note_valid (record->by))
        return "it has a group that was stopped for a reason that is not valid text";
    if (record->level > RATE_LEVEL_MAX)
        return "it has a token bucket above the maximum level";
    if (record->group == 0 || record->group > core->limits.groups)
        return NULL;  //  Such a record is refused when it is applied
    uint32_t found = groups_find (&core->groups, record->name);
    const group_t *group = row_group (core, record->group);
    if (found != (group->used && group->key ? record->group : 0))
        return "it has two names for a group, or two groups of one name";
    return NULL;
}

static const char *
s_check_description (const core_t *core, const record_description_t *record)
{
    if (record->text.size > STINT_DESCRIPTION_MAX)
        return "it has a group with a description that is too long";
    if (record->text.size > 0
        && (record->version == 0 || core_is_future (core, record->version)))
        return "it has a description with a version that was never given out";
    return NULL;
}

static const char *
s_check_batch (const core_t *core, const record_batch_t *record)
{
    if (!stint_wire_name_valid (record->name))
        return "it has a batch with an invalid name";
    if (record->group == 0 || record->group > core->limits.groups)
        return "it has a batch whose group id is out of range";
    if (record->owner.size > 0 && !stint_wire_name_valid (record->owner))
        return "it has a batch of a key with an invalid name";
    uint32_t named =
        batches_find_name (&core->batches, (uint32_t) record->group, record->name);
    uint32_t found = batches_find (&core->batches, record->batch);
    if (named != (found && row_batch (core, found)->key ? found : 0))
        return "it has two names for a batch, or two batches of one name";
    return NULL;
}

static const char *
s_check_kept_batch (const core_t *core, const record_kept_batch_t *record)
{
    record_batch_t opening = batch_opening (record);
    const char *fault = s_check_batch (core, &opening);
    if (fault)
        return fault;
    uint64_t most = record->pushed;
    uint64_t ended = record->done + record->dead + record->cancelled;
    if (record->head.kind == RECORD_BATCH_ALIAS) {
        uint32_t found = batches_find (&core->batches, record->batch);
        uint32_t known = batch_alias_find (&core->batches, record->alias);
        if (record->alias == 0
            || (known && (known != found || record->alias == record->batch)))
            return "it has a batch alias that collides with another batch's id";
    }
    if (most > NUMBER_MAX / 4 || record->done > most || record->dead > most
        || record->cancelled > most || ended > most || record->again > NUMBER_MAX / 4
        || record->collected > ended + record->again)
        return "it has a batch with more ended tasks than were pushed";
    if (record->flags > BATCH_FLAGS || record->most > NUMBER_MAX
        || record->labels.size > BATCH_LABELS_MAX)
        return "it has a batch in an impossible state";
    if (record->by.size > STINT_GROUP_MAX || !group_note_valid (record->by)
        || !group_note_valid (record->reason))
        return "it has a batch that was paused for a reason that is not valid text";
    return NULL;
}

static const char *
s_check_rate (const record_rate_t *record)
{
    terms_t terms = {.key = record->key};
    if (terms_check (&terms, 0) || (record->key_level > 0 && record->key.size == 0))
        return "it has a token bucket with an invalid key";
    if (record->level > RATE_LEVEL_MAX || record->key_level > RATE_LEVEL_MAX)
        return "it has a token bucket above the maximum level";
    return NULL;
}

//  No more tasks of a batch can end than were pushed. This can be checked once the recovery
//  has read the full record of the batch, which has the number of tasks pushed so far;
//  later pushes add to it.

static const char *
s_check_end (const core_t *core, uint64_t number)
{
    uint32_t slot = batches_find (&core->batches, number);
    const batch_t *batch = row_batch (core, slot);

    if (slot && batch->key && batch_ended (batch) >= batch->pushed)
        return "it ends more tasks of a batch than were pushed";
    return NULL;
}

static const char *
s_check_done (const core_t *core, const record_done_t *record)
{
    if (!terms_is_text (record->owner))
        return "it has a task of a key with an invalid name";
    if (!terms_is_text (record->unique))
        return "it has a unique key that is not valid text";
    return s_check_end (core, record->batch);
}

static const char *
s_check_blame (uint64_t blame)
{
    return blame > STINT_KILLS_MAX + 1
               ? "it has a task that is charged with too many lost workers"
               : NULL;
}

//  A retried task must be among the dead or cancelled tasks of its batch.

static const char *
s_check_retry (const core_t *core, const record_retried_t *record)
{
    uint32_t slot = batches_find (&core->batches, record->batch);
    const batch_t *batch = row_batch (core, slot);
    if (record->state != STINT_DEAD && record->state != STINT_CANCELLED)
        return "it retries a task that is neither dead nor cancelled";
    uint64_t ended = record->state == STINT_DEAD ? batch->dead : batch->cancelled;
    if (slot && batch->key && ended == 0)
        return "it retries more tasks of a batch than have ended";
    return NULL;
}

//  Checks what the records of unique keys, of tokens and of their ends have in common.

static const char *
s_check_unique (record_unique_t record)
{
    bool kept = record.head.kind != RECORD_UNIQUE_GONE;
    stint_bytes_t text = record.name;
    bool token =
        text.size > 0 && text.size <= TERMS_TEXT_MAX && text.data [0] == RESERVED_TOKEN;
    if (text.size == 0
        || !terms_is_text ((stint_bytes_t){text.data + token, text.size - token})
        || (kept && token != (record.head.kind == RECORD_TOKEN)))
        return "it has a unique key that is not valid text";
    if (!terms_is_text (record.owner) || record.head.whole.size > RESERVED_RECORD_MAX)
        return "it has an invalid record of a unique key";
    if (record.group == 0 || (kept && record.until == 0))
        return "it has a unique key without a task";
    return NULL;
}

static const char *
s_check_unique_gone (const record_unique_gone_t *record)
{
    return s_check_unique (
        (record_unique_t){record->head, .group = record->group, .name = record->name});
}

static const char *
s_check_token (const record_token_t *record)
{
    if (record->further >= STINT_LIST_MAX || record->keep > RECORD_SPAN_MAX)
        return "it has a token with invalid terms";
    return s_check_unique (reserved_of_token (record));
}

static const char *
s_check_lease (const record_lease_t *record)
{
    bool valid = record->fence > 0 && record->lease_ms <= STINT_LEASE_MAX_MS
                 && record->name.size <= STINT_GROUP_MAX && group_note_valid (record->name)
                 && record->owner.size <= RIGHT_NAME_MAX;
    return valid ? NULL : "it has an invalid timed lease";
}

//  A push without tasks is a repetition whose unique key belongs to an existing task. A
//  push without tasks may have a producer, but neither batch nor group.

static const char *
s_check_push (const core_t *core, const record_pushed_t *record)
{
    bool again = record->item_count == 0;
    if (again && (record->producer == 0 || record->batch != 0 || record->group != 0))
        return "it has a push without tasks";
    if (!again && record->id < core->next_id)
        return "it reuses a task id that was given out before";
    if (record->item_count > 1 && record->terms.unique.size > 0)
        return "it gives several tasks of a push one unique key";
    return NULL;
}

static const char *
s_check_batch_ended (const record_batch_ended_t *record)
{
    bool valid = record->state == STINT_DONE || record->state == STINT_DEAD;
    return valid ? NULL : "it has an invalid end of a batch";
}

static const char *
s_check_clock (const core_t *core, const record_clock_t *record)
{
    if (record->up > UP_MAX)
        return "it has a clock that has run for too long";
    return core_is_future (core, record->life) ? "it has a clock record from a future epoch"
                                               : NULL;
}

//  The metadata of a task lies directly behind its payload.

static const char *
s_check_body_meta (const record_body_t *record)
{
    const uint8_t *end = record->payload.data + record->payload.size;
    bool follows = record->meta.size > 0 && record->meta.data == end;
    return follows && !stint_meta_check (record->meta)
               ? NULL
               : "it has a task with invalid metadata";
}

//  Like APPLY_CASE, for a check that needs only the record.
#define ALONE_CASE(NAME, function)                                                         \
    case RECORD_##NAME:                                                                    \
        return function (RECORD_AS (NAME, record))

const char *
apply_check (const core_t *core, const record_t *record)
{
    const char *fault = record_check (record);
    if (fault)
        return fault;
    switch ((int) record->kind) {
        APPLY_CASE (PUSHED, s_check_push);
        APPLY_CASE (DONE, s_check_done);
        APPLY_CASE (RETRIED, s_check_retry);
        APPLY_CASE (GROUP, s_check_group);
        APPLY_CASE (DESCRIPTION, s_check_description);
        APPLY_CASE (BATCH, s_check_batch);
        APPLY_CASE (TIMETABLE_RUN, apply_timetable_run_check);
        APPLY_CASE (LOCK, apply_lock_check);
        APPLY_CASE (LOCK_GONE, apply_lock_gone_check);
        APPLY_CASE (LOCK_VALUE, apply_lock_value_check);
        APPLY_CASE (CLOCK, s_check_clock);
        ALONE_CASE (BATCH_ENDED, s_check_batch_ended);
        ALONE_CASE (RATE, s_check_rate);
        ALONE_CASE (LEASE, s_check_lease);
        ALONE_CASE (TOKEN, s_check_token);
        ALONE_CASE (UNIQUE_GONE, s_check_unique_gone);
        ALONE_CASE (ACCESS, access_check);
        ALONE_CASE (STEP, apply_step_check);
        ALONE_CASE (EVENT, events_check);
        ALONE_CASE (MARK, apply_mark_check);
        ALONE_CASE (PERIOD, apply_period_check);
        case RECORD_CANCELLED:
            return s_check_end (core, RECORD_AS (CANCELLED, record)->batch);
        case RECORD_FAILED:
            return s_check_blame (RECORD_AS (FAILED, record)->blame);
        case RECORD_KEPT_TASK:
            return s_check_blame (RECORD_AS (KEPT_TASK, record)->blame);
        case RECORD_BODY_META:
            return s_check_body_meta (RECORD_AS (BODY, record));
        case RECORD_UNIQUE:
            return s_check_unique (*RECORD_AS (UNIQUE, record));
        case RECORD_KEPT_BATCH:
        case RECORD_BATCH_ALIAS:
            return s_check_kept_batch (core, RECORD_AS (KEPT_BATCH, record));
        case RECORD_TIMETABLE:
        case RECORD_TIMETABLE_META:
            return apply_timetable_check (RECORD_AS (TIMETABLE, record));
        default:
            return NULL;
    }
}
