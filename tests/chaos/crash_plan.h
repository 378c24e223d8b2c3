//  crash_plan: the dependencies of the tasks in tests/e2e/e2e_batch_kill.sh
//  SPDX-License-Identifier: MPL-2.0
//
//  The plan says which tasks depend on each other. The program that pushes the tasks and
//  the program that checks them derive the same plan from a seed.

#ifndef TESTS_CRASH_PLAN_H
#define TESTS_CRASH_PLAN_H

#include "tests/chaos/crash.h"

#define PLAN_ORDERS 32  //  Number of different orders
#define PLAN_AFTER 2    //  Most dependencies of a task
#define PLAN_REACH 200  //  Largest distance to a dependency

typedef struct {
    uint32_t order;                //  Order, from 1; 0: none
    size_t count;                  //  Number of dependencies
    uint64_t before [PLAN_AFTER];  //  Distance to each dependency
    bool any;                      //  Start regardless of the dependencies' outcome
} plan_t;

//  Returns the dependencies of a task. A third of the tasks depend on other tasks, a
//  third belong to an order, and some tasks do both.

static inline plan_t
plan_of (uint64_t seed, uint64_t index)
{
    uint64_t chance = crash_mix (crash_mix (seed) ^ index);
    uint64_t reach = index < PLAN_REACH ? index : PLAN_REACH;
    plan_t plan = {.any = chance & 1};
    if ((chance >> 1) % 3 == 0)
        plan.order = 1 + (uint32_t) ((chance >> 8) % PLAN_ORDERS);
    if ((chance >> 16) % 3 == 0 && reach > 0)
        plan.count = 1 + (chance >> 24) % PLAN_AFTER;
    for (size_t at = 0; at < plan.count; at++)
        plan.before [at] = 1 + crash_mix (chance + at) % reach;
    return plan;
}

//  The tasks that start after the batch has ended. Their indexes follow the indexes of
//  the tasks in the batch.

static const char *const plan_followers [] = {"success", "any", "failure"};

#define PLAN_FOLLOWERS (sizeof plan_followers / sizeof plan_followers [0])

#endif
