//  import_places: where the tasks of an imported file are now
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/export/import_places.h"

#include <stdlib.h>

#include "common/containers/stint_memory.h"

//  An export writes the tasks of one group after the other, each in the order of their
//  numbers. A new row begins where the numbers do not ascend.

void
import_places_add (import_places_t *self, uint64_t origin, uint32_t group, uint64_t place)
{
    import_run_t *last = self->count > 0 ? &self->runs [self->count - 1] : NULL;
    uint64_t next = last ? last->origin + last->count : 0;
    if (last && origin == next && group == last->group && place == last->place + last->count
        && last->count < UINT32_MAX) {
        last->count++;
        return;
    }
    if (!last || origin < next) {
        self->rows = stint_grow (self->rows, self->row_count, sizeof *self->rows);
        self->rows [self->row_count++] = self->count;
    }
    self->runs = stint_grow (self->runs, self->count, sizeof *self->runs);
    self->runs [self->count++] = (import_run_t){origin, place, group, 1};
}

//  Returns the last run from `begin` to before `end` that does not begin behind a task, or
//  null.

static const import_run_t *
s_search (const import_places_t *self, size_t begin, size_t end, uint64_t origin)
{
    size_t low = begin;
    while (low < end) {
        size_t middle = low + (end - low) / 2;
        if (self->runs [middle].origin <= origin)
            low = middle + 1;
        else
            end = middle;
    }
    return low > begin ? &self->runs [low - 1] : NULL;
}

bool
import_places_find (const import_places_t *self, uint64_t origin, uint32_t *group,
                    uint64_t *place)
{
    size_t end = self->count;
    for (size_t row = self->row_count; row > 0; row--) {
        const import_run_t *run = s_search (self, self->rows [row - 1], end, origin);
        if (run && origin - run->origin < run->count) {
            *group = run->group;
            *place = run->place + (origin - run->origin);
            return true;
        }
        end = self->rows [row - 1];
    }
    return false;
}

void
import_places_clear (import_places_t *self)
{
    free (self->runs);
    free (self->rows);
    *self = (import_places_t){.count = 0};
}
