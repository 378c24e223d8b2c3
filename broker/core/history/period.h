//  period: how many tasks have ended in each period of the last day and month
//  SPDX-License-Identifier: MPL-2.0
//
//  No task adds to a period. Groups count their tasks anyway, and the counts of the open
//  period are the difference between these counters and their values at its beginning. A
//  recovery restores the counters, and with them the open period. When ten minutes are
//  over, their counts are added to a period of each scale, in one record for each.

#ifndef BROKER_PERIOD_H
#define BROKER_PERIOD_H

#include "broker/core/state/group.h"

#define PERIOD_MS 600000  //  Length of the periods of the finest scale
#define PERIOD_GROUPS 32  //  Most groups with counts of their own in one period

//  The counts: the name in answers, and the counter of group_t.
#define PERIOD_COUNTERS(ROW)                                                               \
    ROW (done, finished)                                                                   \
    ROW (dead, failed) ROW (retried, retried) ROW (lost, lost) ROW (refused, refused)

enum {
    PERIOD_COUNTS = PERIOD_COUNTERS (RECORD_COUNT),
    PERIOD_SCALES = 2,
    PERIODS = 145 + 121  //  Periods of all scales
};

typedef struct {
    const char *name;  //  Name in answers
    int64_t span_ms;   //  Length of one period
    uint32_t count;    //  Number of periods, the open one included
    uint32_t first;    //  Slot of the first of them
} period_scale_t;

extern const period_scale_t period_scales [PERIOD_SCALES];

typedef struct {
    uint64_t list [PERIOD_COUNTS];  //  In the order of PERIOD_COUNTERS
} period_counts_t;

//  The counts of a period, unpacked.

typedef struct {
    period_counts_t all;  //  Sum of all groups
    uint32_t count;       //  Number of `groups`
    struct {
        char name [STINT_GROUP_MAX + 1];  //  Name of the group
        period_counts_t counts;           //  Its counts
    } groups [PERIOD_GROUPS];
} period_sums_t;

typedef struct {
    int64_t at;              //  Beginning of the period, by the wall clock
    uint32_t scale;          //  Index into period_scales
    stint_writer_t packed;   //  A packed period_sums_t; empty: no period
    journal_place_t kept;    //  Location of the record
    stint_node_t kept_node;  //  Link in the list of all periods, by `kept`
} period_t;

STINT_LIST_DEFINE (period_kept, period_t, kept_node);

typedef struct {
    struct {
        period_t pool [PERIODS + 1];  //  A ring for each scale: see periods_slot
    } rows;
    period_kept_t kept;      //  Periods by location of their record, oldest first
    int64_t open;            //  Beginning of the open period, by the wall clock
    period_counts_t *bases;  //  Counters of each group at that time, by its slot
    period_counts_t gone;    //  Counts of the groups that were removed since
} periods_t;

void periods_init (periods_t *self, uint32_t groups);
void periods_clear (periods_t *self);

//  Returns the slot in which a scale has the period with this time.
uint32_t periods_slot (uint32_t scale, int64_t at);

//  Begins the period with this time: all its counts are 0.
void periods_open (periods_t *self, const groups_t *groups, int64_t at);

//  Returns the counts of a group in the open period; of all groups for slot 0.
period_counts_t periods_counts (const periods_t *self, const groups_t *groups,
                                uint32_t slot);

//  Lets the counts of a group in the open period be these, after its counters were set.
void periods_rebase (periods_t *self, const groups_t *groups, uint32_t slot,
                     const period_counts_t *counts);

//  Keeps the counts of a group that is about to be removed for the sum of all groups.
void periods_lose_group (periods_t *self, const groups_t *groups, uint32_t slot);

//  period_add adds counts to others. period_any returns true when a count is not 0.
void period_add (period_counts_t *self, const period_counts_t *other);
bool period_any (const period_counts_t *self);

//  Adds the open period to sums. Of more than `most` groups, those with the most failures
//  and then the most tasks keep counts of their own.
void periods_sum (const periods_t *self, const groups_t *groups, uint32_t most,
                  period_sums_t *sums);

//  Pack and unpack sums. Empty bytes are sums of 0; malformed ones return false.
void period_pack (const period_sums_t *sums, stint_writer_t *out);
bool period_unpack (period_sums_t *sums, stint_bytes_t packed);

//  Writes a period into a record, which borrows its bytes.
void periods_describe (const periods_t *self, uint32_t slot, record_period_t *record);

#endif
