//  history/apply: the records of events, marks and periods
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/history/apply.h"
#include "broker/core/apply/apply_body.h"

const char *
apply_mark_check (const record_mark_t *record)
{
    return marks_valid (record) ? NULL : "it has an impossible mark";
}

const char *
apply_period_check (const record_period_t *record)
{
    period_sums_t sums;
    return record->scale < PERIOD_SCALES && period_unpack (&sums, record->counts)
               ? NULL
               : "it has impossible counts of a period";
}

//  Notes where a record lies. The `size` of its texts counts as live, because all of them
//  together may be more than the garbage that a small store is allowed.

static void
s_keep (core_t *core, journal_place_t *kept, const record_t *record, size_t size)
{
    apply_drop_record (core, kept);
    *kept = (journal_place_t){record->block, 0, (uint32_t) size};
    journal_hold (core->journal, *kept);
}

const char *
apply_event (core_t *core, const record_event_t *record)
{
    events_t *events = &core->history.events;
    event_t *pool = events->rows.pool;
    if (!core->limits.events)
        return NULL;
    uint32_t replaced = events_find (events, record->replaces);
    if (replaced) {
        apply_drop_record (core, &pool [replaced].kept);
        events_remove (events, replaced);
    }
    if (events->rows.count == events->rows.capacity
        && !events_find (events, record->number))
        return "it has more events than a broker keeps";
    uint32_t slot = events_set (events, record);
    s_keep (core, &pool [slot].kept, &record->head,
            record->groups.size + record->name.size + record->by.size + record->text.size);
    event_kept_renew (&events->kept, pool, slot);
    return NULL;
}

const char *
apply_mark (core_t *core, const record_mark_t *record)
{
    marks_t *marks = &core->history.marks;
    mark_t *pool = marks->rows.pool;
    uint32_t slot = marks_find (marks, record);
    if (slot && record->until == 0) {
        apply_drop_record (core, &pool [slot].kept);
        marks_remove (marks, slot);
    }
    if (record->until == 0 || !core->limits.events)
        return NULL;
    if (!slot && marks->counts [record->kind] == marks->rows.capacity / MARK_KINDS)
        return "it has more marks than a broker keeps";
    slot = marks_set (marks, record);
    s_keep (core, &pool [slot].kept, &record->head,
            record->group.size + record->alert.size + record->by.size + record->text.size);
    mark_kept_renew (&marks->kept, pool, slot);
    return NULL;
}

//  Replaces the period in a slot of its ring. A record with `next_at` has taken the counts
//  of the open period, and begins the next one.

const char *
apply_period (core_t *core, const record_period_t *record)
{
    periods_t *periods = &core->history.periods;
    if (!core->limits.events)
        return NULL;
    uint32_t slot = periods_slot ((uint32_t) record->scale, record->at);
    period_t *period = &periods->rows.pool [slot];
    period->at = record->at;
    period->scale = (uint32_t) record->scale;
    period->packed.size = 0;
    stint_write_raw (&period->packed, record->counts);
    s_keep (core, &period->kept, &record->head, record->counts.size);
    period_kept_renew (&periods->kept, periods->rows.pool, slot);
    if (record->next_at)
        periods_open (periods, &core->groups, record->next_at);
    return NULL;
}

int64_t
apply_period_time (const core_t *core, int64_t now)
{
    int64_t ahead = core->clock.clocks.wall - core->clock.at;
    return now > -ahead && now < INT64_MAX / 2 - ahead ? now + ahead : 0;
}

void
apply_period_block (core_t *core, int64_t sealed_at)
{
    periods_t *periods = &core->history.periods;
    int64_t at = apply_period_time (core, sealed_at);
    if (at - at % PERIOD_MS != periods->open)
        periods_open (periods, &core->groups, at);
}
