//  stint_launch: the states of a pool's launches, and the report that tells them the broker
//  SPDX-License-Identifier: MPL-2.0
//
//  A pool has numbered places, from 1. A launch occupies a place from the request for a
//  worker until that worker is gone. The worker in place 3 of the pool "far" is "far/3".

#ifndef STINT_LAUNCH_H
#define STINT_LAUNCH_H

#include "common/proto/stint_pack.h"
#include "common/proto/stint_stp.h"
#include "common/text/stint_words.h"

#define STINT_PLACES_MAX 1024  //  Most places of a pool
#define STINT_DEATHS_MAX 16    //  Most deaths in a report

//  The report has the position of a row, so a new state goes to the end.

#define STINT_LAUNCH_STATES(ROW)                                                           \
    ROW (GONE, gone, "The place is free.")                                                 \
    ROW (REQUESTED, requested, "The launch command is running.")                           \
    ROW (QUEUED, queued,                                                                   \
         "The command has succeeded, and the worker has not connected yet.")               \
    ROW (CONNECTED, connected, "The worker takes tasks.")                                  \
    ROW (DRAINING, draining, "The worker takes no more tasks, and has not exited yet.")    \
    ROW (RECALLED, recalled, "The pool is withdrawing the launch.")                        \
    ROW (FAILED, failed, "The last launch has failed, and the place is in backoff.")       \
    ROW (LOST, lost, "The broker has lost the worker, which may still reconnect.")

#define STINT_LAUNCH_CONSTANT(state, ...) STINT_LAUNCH_##state,

typedef enum {
    STINT_LAUNCH_STATES (STINT_LAUNCH_CONSTANT) STINT_LAUNCH_STATE_COUNT
} stint_launch_state_t;

//  The claim that other pools of the same name have on a place.

typedef enum {
    STINT_PLACE_FREE,      //  Nothing
    STINT_PLACE_TAKEN,     //  A connected pool has a launch there
    STINT_PLACE_ABANDONED  //  A lost pool had a launch there whose worker has not connected
} stint_place_claim_t;

//  How a process has ended.

typedef struct {
    uint8_t signal;  //  The signal that has ended it; 0: none
    uint8_t code;    //  Otherwise its exit status
} stint_launch_exit_t;

//  A worker on the pool's machine that has ended without success.

typedef struct {
    char name [STINT_GROUP_MAX + 1];  //  Name of the worker; empty: an unused entry
    stint_launch_exit_t exit;         //  How it has ended
} stint_launch_death_t;

typedef struct {
    uint64_t serial;    //  Number of the report; it rises with each change
    uint64_t slots;     //  Slots of each worker
    uint64_t max;       //  Most workers
    uint64_t room;      //  Further workers that the pool could launch now
    uint64_t failures;  //  Launches that have failed since a worker last connected
    uint64_t launched;  //  Launches since the pool has started
    uint64_t failed;    //  Those of them that have failed
    uint64_t remote;    //  1: the pool has a launch command
    uint64_t stopping;  //  1: the pool only waits for its workers to exit
    uint64_t places;    //  Number of `states`; all later places are free
    uint8_t states [STINT_PLACES_MAX];  //  A stint_launch_state_t for each place, from 0
    uint64_t died;                      //  Deaths since the pool has started
    stint_launch_death_t deaths [STINT_DEATHS_MAX];  //  The last ones, the newest first
} stint_launch_report_t;

//  Writes a report as a map.
void stint_launch_write (const stint_launch_report_t *report, stint_writer_t *out);

//  Reads a report from validated msgpack. Returns false if it is malformed.
bool stint_launch_read (stint_launch_report_t *report, stint_bytes_t map);

//  Returns the name of a state, such as "queued".
const char *stint_launch_name (stint_launch_state_t state);

//  Adds "signal 9" or "exit 1" to a sentence.
void stint_launch_add_exit (stint_words_t *words, stint_launch_exit_t exit);

//  Returns the number of a worker's place in a pool, or 0 if the name is that of no place.
uint32_t stint_launch_place (const char *pool, stint_bytes_t worker);

//  Returns true while the pool expects the worker of a launch to connect.
static inline bool
stint_launch_is_pending (stint_launch_state_t state)
{
    return state == STINT_LAUNCH_REQUESTED || state == STINT_LAUNCH_QUEUED;
}

//  Returns true while a launch counts against the pool's maximum.
static inline bool
stint_launch_occupies (stint_launch_state_t state)
{
    return state != STINT_LAUNCH_GONE && state != STINT_LAUNCH_FAILED;
}

#endif
