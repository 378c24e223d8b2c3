//  step_kind: the kinds of rows in the table of steps, and their limits
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_STEP_KIND_H
#define BROKER_STEP_KIND_H

#include <stdbool.h>
#include <stdint.h>

#define STEPS_OF_TASK 100000         //  Most steps of a task
#define STEPS_OPEN 100               //  Most steps of a task that wait at once
#define STEPS_DEPTH 8                //  Most levels of children below a task
#define STEP_CLEANED_NAME "else-"    //  Beginning of the name of a STEP_CLEANED
#define STEPS_MESSAGES 1000          //  Most messages that wait at a task
#define STEPS_NEVER (INT64_MAX / 4)  //  Time at which a wait without a limit ends

//  The kind of a row in the table of steps; the journal stores these numbers.

typedef enum {
    STEP_ASKED,       //  A program has asked for it, and nothing is recorded
    STEP_RESULT,      //  A result
    STEP_CHECKPOINT,  //  A value that the program may overwrite
    STEP_BEGUN,       //  Its beginning, because it may run only once
    STEP_WAITS,       //  It waits for a time, a message or its children
    STEP_MESSAGE,     //  No step, but a message that no step has taken
    STEP_TAKEN,       //  A taken message, whose unique key is remembered
    STEP_CHILDREN,    //  It owns a batch, and does not wait for it now
    STEP_CLEANED,     //  No step, but the mark of a clean-up: see clean_up.h
    STEP_DECIDED,     //  No step, but the last retry from a step: see rewind.h
    STEP_KINDS,
    STEP_PROGRESS = 16  //  In a record: the failures of the task before it count no more
} step_kind_t;

//  Returns true for the few rows of a task that the core looks for without a name.
static inline bool
step_is_open (uint8_t kind)
{
    return kind == STEP_WAITS || kind == STEP_MESSAGE || kind == STEP_CHILDREN
           || kind == STEP_CLEANED;
}

//  Returns true for rows that a program asks for.
static inline bool
step_is_own (uint8_t kind)
{
    return kind <= STEP_WAITS || kind == STEP_CHILDREN;
}

#endif
