//  sim_plan: the parameters of a simulated world, and its maximum sizes
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_PLAN_H
#define SIM_PLAN_H

#include "broker/core/core.h"
#include "broker/core/state/state.h"
#include "tests/sim/core_audit.h"

#define SIM_PEERS 14               //  Most clients and workers
#define SIM_LINKS (SIM_PEERS * 2)  //  Each player's connection and its previous one
#define SIM_ITEMS 6                //  Most elements of a list in a message
#define SIM_ACTORS 20              //  Players and fault injectors
#define SIM_ACTS 4096              //  Most acts of an actor that can be left out
#define SIM_TRUTHS 1024            //  Most tasks pushed in a world
#define SIM_GROUPS 4               //  Number of group names
#define SIM_LOCKS 2                //  Number of lock names
#define SIM_RIGHTS 3               //  Number of keys
#define SIM_GRANTS 4               //  Recorded lock holders, more than there may be
#define SIM_KEY_REQUEST 9   //  Highest octet of the request numbers of waits for a key
#define SIM_LOCK_REQUEST 7  //  Highest octet of the request numbers of locks
#define SIM_PAUSED 8        //  GROUP: the setting that pauses a group
#define SIM_DRAINING 9      //  GROUP: the setting that refuses new tasks
#define SIM_PAUSES 1        //  BATCH: pause the batch
#define SIM_RESUMES 2       //  BATCH: resume the batch
#define SIM_LEASES 64       //  Most sessions
#define SIM_NAMES 4         //  Number of keys and orders of tasks, including none
#define SIM_NEEDS 6         //  Number of different needs, including none
#define SIM_PREFERS 6       //  Number of different preferences, including none
#define SIM_LANES (10 * SIM_NAMES * SIM_NEEDS)  //  Most lanes of a group
#define SIM_DEEP                                                                           \
    100  //  `programs` of worlds in which few tasks have children, and these have more
#define SIM_ACKED 256  //  Most batches that are tracked

//  Kinds of simulated faults. Each kind has an actor number after those of the clients
//  and workers.

typedef enum {
    SIM_CRASH = SIM_PEERS,  //  Kills the broker, or stops it properly
    SIM_NET,                //  Cuts, breaks and blocks links
    SIM_DISK,               //  Makes the disk fail
    SIM_CLOCK,              //  Changes the wall clock, stalls the broker
    SIM_PAUSE,              //  Suspends players and resumes them later
    SIM_RESTORE             //  Takes backups, and restores them
} sim_nemesis_t;

//  Seeds that differ by a multiple of this number are variants: they have the same
//  parameters, but other events. Each number by whose remainder a seed chooses a feature
//  should divide it. It is 2^13 * 3^2 * 5 * 7 * 13 * 41.

#define SIM_VARIANT_STEP 1375395840

//  The parameters of a simulation, all derived from its seed.

typedef struct {
    uint64_t seed;
    state_limits_t limits;         //  Limits of the core
    uint64_t slack;                //  Slack of the journal
    uint32_t clients;              //  Number of clients
    uint32_t workers;              //  Number of workers
    uint32_t act_us [SIM_ACTORS];  //  Mean time between acts of an actor; 0: never
    uint32_t link_us;              //  Mean transit time of a message
    uint32_t turn_us;              //  Time from a message's arrival to the turn
    uint32_t turn_max;             //  Most messages handled in a turn
    uint32_t commit_us;            //  Mean duration of a commit
    uint32_t work_us;              //  Mean duration of an attempt
    uint32_t seals;                //  Percentage of turns during a commit that seal
    uint32_t down_us;              //  Mean time from a crash to the restart
    uint32_t body_max;             //  Most bytes of a body after its head
    uint32_t fails;                //  Percentage of attempts that fail
    uint32_t delays;               //  Percentage of pushes with a delay
    uint32_t terms;                //  Percentage of pushes with terms
    uint32_t lies;                 //  Percentage of false messages among a worker's acts
    uint32_t programs;             //  Percentage of attempts that begin with a step
    uint32_t events;               //  Number of events until all faults end
    bool atomic;                   //  A commit survives a crash completely or not at all
    bool scarce;                   //  Tasks with terms need one or two GPUs
    bool sleeps;                   //  The whole cluster may be suspended for an hour
    bool digests;                  //  Record the digest at each seal
    bool cluster;                  //  Simulate only a cluster: see sim_cluster.h
    bool standby;                  //  A second broker takes over: see sim_standby.h
    bool faults [SIM_ACTORS];      //  Active fault injectors
} sim_plan_t;

#endif
