//  period: how many tasks have ended in each period of the last day and month
//  SPDX-License-Identifier: MPL-2.0
//
//  Packed sums are msgpack values in a row: the counts of all groups, and then the name and
//  the counts of each group.

#include "broker/core/history/period.h"

#include "broker/core/journal/word.h"
#include "common/containers/stint_memory.h"
#include "common/proto/stint_fields.h"

#define COUNTER(name, counter) group->counter,

const period_scale_t period_scales [PERIOD_SCALES] = {
    {FIELD_DAY, PERIOD_MS, 145, 1},
    {FIELD_MONTH, (int64_t) 36 * PERIOD_MS, 121, 146},
};

void
periods_init (periods_t *self, uint32_t groups)
{
    self->bases = stint_make ((size_t) groups + 1, sizeof *self->bases);
}

void
periods_clear (periods_t *self)
{
    for (uint32_t slot = 1; slot <= PERIODS; slot++)
        stint_writer_clear (&self->rows.pool [slot].packed);
    free (self->bases);
}

uint32_t
periods_slot (uint32_t scale, int64_t at)
{
    const period_scale_t *own = &period_scales [scale];
    return own->first + (uint32_t) (at / own->span_ms % own->count);
}

void
period_add (period_counts_t *self, const period_counts_t *other)
{
    for (size_t index = 0; index < PERIOD_COUNTS; index++)
        self->list [index] += other->list [index];
}

bool
period_any (const period_counts_t *self)
{
    return memcmp (self, &(period_counts_t){{0}}, sizeof *self) != 0;
}

//  Returns the counters of a group less other numbers.

static period_counts_t
s_less (const groups_t *groups, uint32_t slot, const period_counts_t *other)
{
    const group_t *group = &groups->groups.pool [slot];
    period_counts_t counts = {{PERIOD_COUNTERS (COUNTER)}};
    for (size_t index = 0; index < PERIOD_COUNTS; index++)
        counts.list [index] -= other->list [index];
    return counts;
}

void
periods_rebase (periods_t *self, const groups_t *groups, uint32_t slot,
                const period_counts_t *counts)
{
    self->bases [slot] = s_less (groups, slot, counts);
}

void
periods_open (periods_t *self, const groups_t *groups, int64_t at)
{
    self->open = at - at % PERIOD_MS;
    self->gone = (period_counts_t){{0}};
    for (uint32_t slot = 1; slot <= groups->groups.used; slot++)
        periods_rebase (self, groups, slot, &self->gone);
}

period_counts_t
periods_counts (const periods_t *self, const groups_t *groups, uint32_t slot)
{
    if (slot)
        return s_less (groups, slot, &self->bases [slot]);
    period_counts_t all = self->gone;
    for (slot = 1; slot <= groups->groups.used; slot++) {
        period_counts_t own = s_less (groups, slot, &self->bases [slot]);
        period_add (&all, &own);
    }
    return all;
}

void
periods_lose_group (periods_t *self, const groups_t *groups, uint32_t slot)
{
    period_counts_t counts = periods_counts (self, groups, slot);
    period_add (&self->gone, &counts);
    self->bases [slot] = (period_counts_t){{0}};
}

//  Returns true when counts tell more than others: they have more failures of any sort, or
//  as many and more tasks that succeeded.

static bool
s_tells_more (const period_counts_t *one, const period_counts_t *other)
{
    uint64_t own = 0, others = 0;
    for (size_t index = 1; index < PERIOD_COUNTS; index++) {
        own += one->list [index];
        others += other->list [index];
    }
    return own != others ? own > others : one->list [0] > other->list [0];
}

static void
s_add_group (period_sums_t *sums, uint32_t most, const char *name,
             const period_counts_t *counts)
{
    uint32_t least = 0;
    for (uint32_t index = 0; index < sums->count; index++) {
        if (strcmp (sums->groups [index].name, name) == 0) {
            period_add (&sums->groups [index].counts, counts);
            return;
        }
        if (s_tells_more (&sums->groups [least].counts, &sums->groups [index].counts))
            least = index;
    }
    if (sums->count < most)
        least = sums->count++;
    else if (!s_tells_more (counts, &sums->groups [least].counts))
        return;
    word_copy (sums->groups [least].name, STINT_GROUP_MAX + 1, stint_bytes_of (name));
    sums->groups [least].counts = *counts;
}

void
periods_sum (const periods_t *self, const groups_t *groups, uint32_t most,
             period_sums_t *sums)
{
    period_add (&sums->all, &self->gone);
    for (uint32_t slot = 1; slot <= groups->groups.used; slot++) {
        period_counts_t counts = periods_counts (self, groups, slot);
        period_add (&sums->all, &counts);
        if (period_any (&counts))
            s_add_group (sums, most, groups->groups.pool [slot].name, &counts);
    }
}

static void
s_write_counts (stint_writer_t *out, const period_counts_t *counts)
{
    for (size_t index = 0; index < PERIOD_COUNTS; index++)
        stint_write_number (out, counts->list [index]);
}

void
period_pack (const period_sums_t *sums, stint_writer_t *out)
{
    s_write_counts (out, &sums->all);
    for (uint32_t index = 0; index < sums->count; index++) {
        stint_write_text (out, sums->groups [index].name);
        s_write_counts (out, &sums->groups [index].counts);
    }
}

static void
s_read_counts (stint_reader_t *reader, period_counts_t *counts)
{
    for (size_t index = 0; index < PERIOD_COUNTS; index++)
        counts->list [index] = stint_read_number (reader);
}

bool
period_unpack (period_sums_t *sums, stint_bytes_t packed)
{
    sums->all = (period_counts_t){{0}};
    sums->count = 0;
    if (packed.size == 0)
        return true;
    stint_reader_t reader = stint_reader_of (packed);
    s_read_counts (&reader, &sums->all);
    while (!reader.bad && reader.at < reader.end) {
        stint_bytes_t name = stint_read_bytes (&reader);
        if (sums->count == PERIOD_GROUPS || !stint_wire_name_valid (name))
            return false;
        word_copy (sums->groups [sums->count].name, STINT_GROUP_MAX + 1, name);
        s_read_counts (&reader, &sums->groups [sums->count++].counts);
    }
    return !reader.bad;
}

void
periods_describe (const periods_t *self, uint32_t slot, record_period_t *record)
{
    const period_t *period = &self->rows.pool [slot];
    record->scale = period->scale;
    record->at = period->at;
    record->counts = stint_writer_bytes (&period->packed);
}
