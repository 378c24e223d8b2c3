//  alert_order: sorts alerts by their urgency
//  SPDX-License-Identifier: MPL-2.0
//
//  The urgency is a sum of points: for the tasks concerned, for their growth, and for the
//  tasks and clients that wait for them. Each counts by its logarithm, so that none alone
//  decides. Pauses follow all trouble, and quiet alerts come last. The first ALERT_TURN of
//  each kind go before the next ones, so that no kind hides another from a reader who sees
//  only the first lines.

#include "client/shared/alerts/alert_order.h"

#include <stdlib.h>
#include <string.h>

#define DOUBLE 10     //  Points for twice as many tasks, or twice the growth
#define WAITER 2      //  A doubling of waiters counts so many times
#define FAILING 30    //  Points for failed work: as much as for 8 times as many tasks
#define BROKER 10000  //  Points for a failure of the broker, which stops all groups
#define MINUTE_MS 60000

bool
alert_is_quiet (const alert_t *self)
{
    return self->seen || self->maintenance;
}

uint64_t
alert_growth (uint64_t count, uint64_t since_ms)
{
    return since_ms > MINUTE_MS ? count * MINUTE_MS / since_ms : count;
}

//  Returns DOUBLE times the binary logarithm of number + 1, linear between powers of two.

static uint32_t
s_points (uint64_t number)
{
    uint64_t value = (number < UINT32_MAX ? number : UINT32_MAX) + 1;
    uint32_t power = 0;
    while (value >> (power + 1))
        power++;
    return (uint32_t) (DOUBLE * power + (DOUBLE * value >> power) - DOUBLE);
}

static uint64_t
s_larger (uint64_t one, uint64_t other)
{
    return one > other ? one : other;
}

//  The tasks of the parts may be those of the line again, so the larger number counts.

static uint32_t
s_urgency (const alert_t *alert)
{
    uint64_t count = 0, growth = 0, waiters = 0;
    for (size_t at = 0; at < alert->part_count; at++) {
        count += alert->parts [at].count;
        growth += alert->parts [at].growth;
        waiters += alert->parts [at].waiters;
    }
    bool fails = alert->severity == ALERT_FAILS;
    bool all = strcmp (alert->kind, "broker_gone") == 0
               || strcmp (alert->kind, "disk_full") == 0
               || strcmp (alert->kind, "disk_stalled") == 0
               || strcmp (alert->kind, "standby") == 0;
    return s_points (s_larger (count, alert->count))
           + s_points (s_larger (growth, alert->growth))
           + WAITER * s_points (s_larger (waiters, alert->waiters)) + (fails ? FAILING : 0)
           + (all ? fails ? BROKER : 2 * FAILING : 0);
}

static int
s_class (const alert_t *alert)
{
    return alert_is_quiet (alert) ? 2 : alert->severity == ALERT_STOPPED ? 1 : 0;
}

int
alert_compare (const alert_t *one, const alert_t *other)
{
    if (s_class (one) != s_class (other))
        return s_class (one) - s_class (other);
    if (one->turn != other->turn)
        return one->turn < other->turn ? -1 : 1;
    if (one->urgency != other->urgency)
        return one->urgency > other->urgency ? -1 : 1;
    return strcmp (one->id, other->id);
}

static int
s_compare (const void *left, const void *right)
{
    return alert_compare (left, right);
}

static int
s_compare_kinds (const void *left, const void *right)
{
    int order = strcmp (((const alert_t *) left)->kind, ((const alert_t *) right)->kind);
    return order != 0 ? order : alert_compare (left, right);
}

static void
s_sort (alert_t *list, size_t count)
{
    for (size_t at = 0; at < count; at++) {
        list [at].turn = 0;
        list [at].urgency = s_urgency (&list [at]);
    }
    if (count < 2)
        return;
    qsort (list, count, sizeof *list, s_compare_kinds);
    for (size_t at = 0, first = 0; at < count; at++) {
        first = strcmp (list [at].kind, list [first].kind) == 0 ? first : at;
        list [at].turn = (uint32_t) ((at - first) / ALERT_TURN);
    }
    qsort (list, count, sizeof *list, s_compare);
}

void
alerts_sort (alerts_t *self)
{
    alerts_prune (self);
    for (size_t at = 0; at < self->count; at++)
        s_sort (self->list [at].parts, self->list [at].part_count);
    s_sort (self->list, self->count);
}
