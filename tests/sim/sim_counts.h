//  sim_counts: the counters of a run of the simulator
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_COUNTS_H
#define SIM_COUNTS_H

#include "tests/sim/sim_check.h"
#include "tests/sim/sim_rare.h"

#include <stdint.h>

#define SIM_RARE_NAME(name, text) name,

typedef enum {
    SIM_RARE (SIM_RARE_NAME) RARE_COUNT
} sim_rare_t;

//  The damage that a failure stands for. It follows from the rule of the check, such as S1,
//  and not from its kind (sim_check.h).

typedef enum {
    SIM_LOST,       //  S1, S5: an accepted task or a recorded result is missing
    SIM_DOUBLED,    //  S3, S4: one push made two tasks, or one task has two results
    SIM_CORRUPT,    //  S2, S14, S15: undetected damage of bytes or tables
    SIM_OTHERWISE,  //  Any other rule, hangs and crashes
    SIM_DAMAGES
} sim_damage_t;

//  sim_damage returns the damage of a broken rule, and sim_damage_name its name.
sim_damage_t sim_damage (const char *rule);
const char *sim_damage_name (sim_damage_t damage);

//  Number of events in all simulated worlds together.

typedef struct {
    uint64_t worlds;
    uint64_t events;      //  Messages to and from the core, timers, commits, crashes
    uint64_t recoveries;  //  Replays that ended in a running broker
    uint64_t crashes;     //  Ends of a broker by a crash
    uint64_t stops;       //  Orderly ends of a broker
    uint64_t replayed;    //  Replayed blocks
    uint64_t moved_ms;    //  Simulated time
    uint64_t pushed;      //  Tasks that were pushed
    uint64_t accepted;    //  Tasks whose push was acknowledged
    uint64_t ended;       //  Tasks whose end was reported to a client
    uint64_t given;       //  Attempts sent to workers
    uint64_t damaged;     //  Recoveries with damaged blocks
    uint64_t broken [SIM_DAMAGES];  //  Failed worlds by their damage
    uint64_t failed [SIM_KINDS];    //  Failed worlds by the kind of check
    uint64_t rare [RARE_COUNT];
} sim_counts_t;

//  Prints all event counters of the simulator as a table.
void sim_counts_print (const sim_counts_t *self, double seconds);

//  Prints the rare events that never occurred, and returns their number.
int sim_counts_missing (const sim_counts_t *self);

//  Prints the summary line, which begins with `word`.
void sim_counts_close (const sim_counts_t *self, const char *word, double seconds,
                       uint64_t seed);

#endif
