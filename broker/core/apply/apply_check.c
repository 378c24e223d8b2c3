//  apply_check: finds records that the broker never writes, so that recovery refuses them
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/history/apply.h"
#include "broker/core/steps/apply.h"

#include "broker/core/state/batch.h"

#define NUMBER_MAX (UINT64_MAX / 2)  //  Greatest number of a task or batch
#define TIME_MAX (INT64_MAX / 2)     //  Later than any valid time plus any valid span

static const char *
s_check_group (const core_t *core, const record_t *record)
{
    const record_settings_t *settings = &record->settings;
    if (!stint_wire_name_valid (record->name))
        return "it has a group with an invalid name";
    for (size_t index = 0; index < RECORD_SETTINGS; index++) {
        if (settings->list [index] > record_setting_table [index].most)
            return "it has a group with a setting that is out of its range";
    }
    if (record->by.size > STINT_GROUP_MAX || !group_note_valid (record->result)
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
s_check_description (const core_t *core, const record_t *record)
{
    if (record->payload.size > STINT_DESCRIPTION_MAX)
        return "it has a group with a description that is too long";
    if (record->payload.size > 0
        && (record->fence == 0 || core_is_future (core, record->fence)))
        return "it has a description with a version that was never given out";
    return NULL;
}

static const char *
s_check_batch (const core_t *core, const record_t *record)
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
    uint64_t most = record->pushed;
    uint64_t ended = record->done + record->dead + record->cancelled;
    if (record->kind == RECORD_BATCH_ALIAS) {
        uint32_t known = batch_alias_find (&core->batches, record->id);
        if (record->id == 0 || (known && (known != found || record->id == record->batch)))
            return "it has a batch alias that collides with another batch's id";
    }
    if (record->kind != RECORD_BATCH
        && (most > NUMBER_MAX / 4 || record->done > most || record->dead > most
            || record->cancelled > most || ended > most || record->again > NUMBER_MAX / 4
            || record->position > ended + record->again))
        return "it has a batch with more ended tasks than were pushed";
    if (record->state > BATCH_FLAGS || record->failures > NUMBER_MAX
        || record->result.size > BATCH_LABELS_MAX)
        return "it has a batch in an impossible state";
    if (record->by.size > STINT_GROUP_MAX || !group_note_valid (record->by)
        || !group_note_valid (record->payload))
        return "it has a batch that was paused for a reason that is not valid text";
    return NULL;
}

static const char *
s_check_rate (const record_t *record)
{
    terms_t terms = {.key = record->by};
    if (terms_check (&terms, 0) || (record->key_level > 0 && record->by.size == 0))
        return "it has a token bucket with an invalid key";
    if (record->level > RATE_LEVEL_MAX || record->key_level > RATE_LEVEL_MAX)
        return "it has a token bucket above the maximum level";
    return NULL;
}

//  No more tasks of a batch can end than were pushed. This can be checked once the recovery
//  has read the full record of the batch, which has the number of tasks pushed so far;
//  later pushes add to it.

static const char *
s_check_end (const core_t *core, const record_t *record)
{
    uint32_t slot = batches_find (&core->batches, record->batch);
    const batch_t *batch = row_batch (core, slot);
    if (!terms_is_text (record->owner))
        return "it has a task of a key with an invalid name";
    if (!terms_is_text (record->unique))
        return "it has a unique key that is not valid text";
    if (slot && batch->key && batch_ended (batch) >= batch->pushed)
        return "it ends more tasks of a batch than were pushed";
    return NULL;
}

//  A retried task must be among the dead or cancelled tasks of its batch.

static const char *
s_check_retry (const core_t *core, const record_t *record)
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

static const char *
s_check_unique (const record_t *record)
{
    bool kept = record->kind != RECORD_UNIQUE_GONE;
    stint_bytes_t text = record->name;
    bool token =
        text.size > 0 && text.size <= TERMS_TEXT_MAX && text.data [0] == RESERVED_TOKEN;
    if (text.size == 0
        || !terms_is_text ((stint_bytes_t){text.data + token, text.size - token})
        || (kept && token != (record->kind == RECORD_TOKEN)))
        return "it has a unique key that is not valid text";
    if (record->further >= STINT_LIST_MAX || record->keep > RECORD_SPAN_MAX)
        return "it has a token with invalid terms";
    if (!terms_is_text (record->owner) || record->whole.size > RESERVED_RECORD_MAX)
        return "it has an invalid record of a unique key";
    if (record->group == 0 || (kept && record->until == 0))
        return "it has a unique key without a task";
    return NULL;
}

static const char *
s_check_lease (const record_t *record)
{
    bool valid = record->fence > 0 && record->delay <= STINT_LEASE_MAX_MS
                 && record->name.size <= STINT_GROUP_MAX && group_note_valid (record->name);
    return valid ? NULL : "it has an invalid timed lease";
}

//  A push without tasks is a repetition whose unique key belongs to an existing task. A
//  push without tasks may have a producer, but neither batch nor group.

static const char *
s_check_push (const core_t *core, const record_t *record)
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

//  Checks what only some kinds of records have.

static const char *
s_check_kind (const core_t *core, const record_t *record)
{
    if (record->kind == RECORD_ACCESS)
        return access_check (record);
    if (record->kind >= RECORD_EVENT && record->kind <= RECORD_PERIOD)
        return apply_history_check (record);
    if (record->kind == RECORD_STEP || record->kind == RECORD_STEPS_GONE)
        return apply_step_check (record);
    if (record->kind == RECORD_PUSHED)
        return s_check_push (core, record);
    if (record->kind == RECORD_UNIQUE || record->kind == RECORD_UNIQUE_GONE
        || record->kind == RECORD_TOKEN)
        return s_check_unique (record);
    if (record->kind == RECORD_GROUP)
        return s_check_group (core, record);
    if (record->kind == RECORD_DESCRIPTION)
        return s_check_description (core, record);
    if (record->kind == RECORD_RATE)
        return s_check_rate (record);
    if (record->kind == RECORD_BATCH || record->kind == RECORD_KEPT_BATCH
        || record->kind == RECORD_BATCH_ALIAS)
        return s_check_batch (core, record);
    if (record->kind == RECORD_BATCH_ENDED && record->state != STINT_DONE
        && record->state != STINT_DEAD)
        return "it has an invalid end of a batch";
    if (record->kind == RECORD_TIMETABLE || record->kind == RECORD_TIMETABLE_RUN
        || record->kind == RECORD_TIMETABLE_META)
        return apply_timetable_check (core, record);
    if (record->kind == RECORD_LOCK || record->kind == RECORD_LOCK_GONE
        || record->kind == RECORD_LOCK_VALUE)
        return apply_lock_check (core, record);
    if (record->kind == RECORD_DONE || record->kind == RECORD_CANCELLED)
        return s_check_end (core, record);
    if (record->kind == RECORD_LEASE)
        return s_check_lease (record);
    if (record->kind == RECORD_RETRIED)
        return s_check_retry (core, record);
    return NULL;
}

const char *
apply_check (const core_t *core, const record_t *record)
{
    if (!record_has_subject (record))
        return "it has a record without a subject";
    bool own = record->kind == RECORD_WORKER || record->kind == RECORD_WORKER_GONE
               || record->kind == RECORD_LOCK;  //  Peers choose the numbers of workers and
                                                //  locks
    if ((record->id > NUMBER_MAX && !own) || record->batch > NUMBER_MAX)
        return "it has an id that was never given out";
    if (record->at < 0 || record->at > TIME_MAX || record->until < 0
        || record->until > TIME_MAX)
        return "it has an invalid time";
    if (record->kind == RECORD_CLOCK && record->delay > TIME_MAX)
        return "it has a clock that has run for too long";
    if (record->kind == RECORD_CLOCK && core_is_future (core, record->fence))
        return "it has a clock record from a future epoch";
    if (record->kind == RECORD_TIMETABLE_RUN && record->id < core->next_id)
        return "it reuses a task id that was given out before";
    if (record->blame > STINT_KILLS_MAX + 1)
        return "it has a task that is charged with too many lost workers";
    if (terms_check (&record->terms, 0))
        return "it has tasks with invalid terms";
    if (record->kind == RECORD_BODY_META || record->kind == RECORD_TIMETABLE_META) {
        const uint8_t *end = record->payload.data;  //  Null if the record has no payload
        if (end)
            end += record->payload.size;
        bool follows = record->meta.data == end;
        if (stint_meta_check (record->meta)
            || (record->kind == RECORD_BODY_META && !follows))
            return "it has a task with invalid metadata";
    }
    return s_check_kind (core, record);
}
