//  sim_check: the three kinds of checks, and the failure that ends a simulated world
//  SPDX-License-Identifier: MPL-2.0
//
//  A check gets its kind from the statement that it judges, not from the tables that it
//  reads. A check that judges statements of several kinds has the first of these kinds.
//
//  sim_promise: a guarantee as clients, workers and operators see it, under any policy.
//  Nothing is lost, a task has one result, a request has its effect, work makes progress,
//  and fences, orders, rights and configured limits hold.
//
//  sim_audit: an internal invariant. Tables, counters, the journal and replicas agree with
//  each other, and the simulator's own tables and messages are valid.
//
//  sim_predict: a decision of policy, which the check computes a second time. Examples are
//  which task starts next, how long a backoff lasts, which task is blamed for a lost
//  worker, and when a pool launches. A prediction that fails wrongly becomes a unit test
//  with a fixed clock, and gets no further exception.

#ifndef SIM_CHECK_H
#define SIM_CHECK_H

#include <stdint.h>
#include <stdio.h>

typedef enum {
    SIM_PROMISE,
    SIM_AUDIT,
    SIM_PREDICTION,
    SIM_CRASHED,  //  No check has failed: an assertion, a fatal signal or an endless loop
    SIM_KINDS
} sim_kind_t;

typedef struct {
    sim_kind_t kind;  //  Kind of the failed check
    char rule [16];   //  Such as S1, or the cause of a crash; empty: nothing has failed
    char text [240];  //  Description of the failure
} sim_failure_t;

//  A check takes the world, a condition, a rule such as "S1", and a description as for
//  printf. It ends the world if the condition is false. Several kinds may share a rule.

#define sim_promise(self, ...) SIM_CHECK (self, SIM_PROMISE, __VA_ARGS__)
#define sim_audit(self, ...) SIM_CHECK (self, SIM_AUDIT, __VA_ARGS__)
#define sim_predict(self, ...) SIM_CHECK (self, SIM_PREDICTION, __VA_ARGS__)

#define SIM_CHECK(self, kind, condition, ...)                                              \
    do {                                                                                   \
        if (!(condition))                                                                  \
            sim_break (self, kind, __VA_ARGS__);                                           \
    } while (0)

//  Returns "promise", "audit", "prediction" or "crash".
const char *sim_kind_name (sim_kind_t kind);

//  Returns one line that tells the developer what to do about a failure.
const char *sim_kind_advice (sim_kind_t kind);

//  Prints one line with the seed, the kind, the rule and the description of a failure.
void sim_failure_print (const sim_failure_t *self, uint64_t seed, FILE *out);

#endif
