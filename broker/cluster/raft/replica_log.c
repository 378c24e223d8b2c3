//  replica_log: what a replica remembers of the blocks it has
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/raft/replica_log.h"

#include "common/containers/stint_memory.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

void
replica_log_init (replica_log_t *self, uint64_t last_included, uint64_t last_included_term)
{
    memset (self, 0, sizeof *self);
    self->last_included = self->last = last_included;
    self->last_included_term = last_included_term;
}

void
replica_log_clear (replica_log_t *self)
{
    free (self->spans);
    free (self->changes);
    memset (self, 0, sizeof *self);
}

void
replica_log_add (replica_log_t *self, uint64_t term, const members_t *members)
{
    self->last++;
    if (self->span_count == 0 || self->spans [self->span_count - 1].term != term) {
        assert (self->span_count == 0 || self->spans [self->span_count - 1].term < term);
        self->spans = stint_grow (self->spans, self->span_count, sizeof *self->spans);
        self->spans [self->span_count++] = (replica_span_t){self->last, term};
    }
    if (members) {
        self->changes =
            stint_grow (self->changes, self->change_count, sizeof *self->changes);
        self->changes [self->change_count++] = (replica_change_t){self->last, *members};
    }
}

void
replica_log_cut (replica_log_t *self, uint64_t number)
{
    assert (number >= self->last_included && number <= self->last);
    while (self->span_count > 0 && self->spans [self->span_count - 1].from > number)
        self->span_count--;
    while (self->change_count > 0 && self->changes [self->change_count - 1].number > number)
        self->change_count--;
    self->last = number;
}

const replica_change_t *
replica_log_trim (replica_log_t *self, uint64_t number)
{
    assert (number > self->last_included && number <= self->last);
    self->last_included_term = replica_log_term (self, number);
    self->last_included = number;
    size_t spans = 0;
    while (spans + 1 < self->span_count && self->spans [spans + 1].from <= number + 1)
        spans++;
    if (number == self->last)
        spans = self->span_count;
    self->span_count -= spans;
    memmove (self->spans, self->spans + spans, self->span_count * sizeof *self->spans);

    size_t changes = 0;
    while (changes < self->change_count && self->changes [changes].number <= number)
        changes++;
    if (changes == 0)
        return NULL;
    //  The last one that goes moves behind those that stay
    replica_change_t gone = self->changes [changes - 1];
    self->change_count -= changes;
    memmove (self->changes, self->changes + changes,
             self->change_count * sizeof *self->changes);
    self->changes [self->change_count] = gone;
    return &self->changes [self->change_count];
}

uint64_t
replica_log_term (const replica_log_t *self, uint64_t number)
{
    if (number == self->last_included)
        return self->last_included_term;
    if (number < self->last_included || number > self->last)
        return 0;
    size_t low = 0, high = self->span_count;
    while (high - low > 1) {
        size_t middle = (low + high) / 2;
        if (self->spans [middle].from <= number)
            low = middle;
        else
            high = middle;
    }
    return self->spans [low].term;
}
