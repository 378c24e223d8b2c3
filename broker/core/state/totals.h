//  totals: counters of the core since its start, for logs and tests
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_TOTALS_H
#define BROKER_TOTALS_H

#include "common/proto/stint_metrics.h"
#include "common/stint.h"

#define TOTALS_METRIC(member, ...) uint64_t member;

typedef struct {
    uint64_t tasks;      //  Tasks that the broker has
    uint64_t sessions;   //  Connected peers
    uint64_t workers;    //  Connected workers
    uint64_t running;    //  Tasks at workers
    uint64_t orphans;    //  Running tasks whose worker has not reconnected since a restart
    uint64_t awaited;    //  Workers that have not reconnected since a restart
    uint64_t adopted;    //  Attempts that continued over a restart of the broker
    uint64_t lost;       //  Attempts lost with their worker
    uint64_t forgotten;  //  Dead tasks deleted because their group had too many

    METRICS_OF_BROKER (TOTALS_METRIC)
} totals_t;

#endif
