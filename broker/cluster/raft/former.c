//  former: which blocks a store has of a cluster that it has left
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/raft/former.h"

#include <string.h>

bool
former_covers (const former_t *self, uint64_t cluster, const former_run_t *newest)
{
    if (cluster == 0 || cluster != self->cluster || newest->number == 0)
        return false;
    for (uint32_t index = 0; index < FORMER_RUNS; index++) {
        if (self->runs [index].epoch == newest->epoch
            && self->runs [index].number >= newest->number)
            return true;
    }
    return false;
}

//  Returns the first block of an epoch that has the block `last`. Epochs never decrease.

static uint64_t
s_begin (uint64_t first, uint64_t last, uint64_t of, former_epoch_fn *epoch, void *argument)
{
    while (first < last) {
        uint64_t middle = first + (last - first) / 2;
        if (epoch (argument, middle) < of)
            first = middle + 1;
        else
            last = middle;
    }
    return first;
}

void
former_note (former_t *self, uint64_t cluster, uint64_t first, uint64_t last,
             former_epoch_fn *epoch, void *argument)
{
    memset (self, 0, sizeof *self);
    self->cluster = cluster;
    for (uint32_t index = 0; index < FORMER_RUNS && last >= first && last > 0; index++) {
        uint64_t of = epoch (argument, last);
        self->runs [index] = (former_run_t){of, last};
        last = s_begin (first, last, of, epoch, argument) - 1;
    }
}

void
former_write (const former_t *self, stint_writer_t *out)
{
    uint32_t count = 0;
    while (count < FORMER_RUNS && self->runs [count].number)
        count++;
    stint_write_array (out, 2 + 2 * count);
    stint_write_number (out, self->cluster);
    stint_write_number (out, self->next_id);
    for (uint32_t index = 0; index < count; index++) {
        stint_write_number (out, self->runs [index].epoch);
        stint_write_number (out, self->runs [index].number);
    }
}

void
former_read (former_t *self, stint_reader_t *reader)
{
    memset (self, 0, sizeof *self);
    uint32_t fields = stint_read_array (reader);
    if (fields < 2)
        return;
    self->cluster = stint_read_number (reader);
    self->next_id = stint_read_number (reader);
    for (uint32_t index = 0; index < FORMER_RUNS && 2 * index + 3 < fields; index++) {
        self->runs [index].epoch = stint_read_number (reader);
        self->runs [index].number = stint_read_number (reader);
    }
}
