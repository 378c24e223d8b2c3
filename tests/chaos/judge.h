//  judge: detects lost, duplicated and unexpected tasks in histories
//  SPDX-License-Identifier: MPL-2.0
//
//  The checks are those of the "total-queue" checker of Jepsen, a test tool for
//  distributed systems. The histories must be those of a complete run, at whose end
//  clients have collected all results. A push that was never answered is counted as
//  "unknown", and also as "recovered" if its task has a result.

#ifndef TESTS_JUDGE_H
#define TESTS_JUDGE_H

#include "tests/chaos/history.h"

typedef struct {
    uint64_t attempted;     //  Tasks that a client started to push
    uint64_t acknowledged;  //  Tasks that the broker has accepted
    uint64_t refused;       //  Tasks that the broker has definitely refused
    uint64_t unknown;       //  Tasks without an answer
    uint64_t recovered;     //  Unknown tasks that have a result
    uint64_t executions;    //  Started attempts
    uint64_t again;         //  Attempts after the first one of a task
    uint64_t recorded;      //  Tasks with a result
    uint64_t dead;          //  Tasks that have ended without a result
    uint64_t lost;          //  Accepted tasks whose end was never seen
    uint64_t duplicated;    //  Tasks with two different results or two numbers
    uint64_t unexpected;    //  Tasks that were never pushed, were refused or never ran;
                            //  wrong data
} judge_t;

//  Counts lost, duplicated and unexpected tasks in the lines of all histories.
judge_t judge_lines (const history_line_t *lines, size_t count);

//  Returns true if no task was lost, duplicated or unexpected.
bool judge_valid (const judge_t *self);

#endif
