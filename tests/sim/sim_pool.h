//  sim_pool: a world of elastic pools, with dead hosts, queue times and replaced pools
//  SPDX-License-Identifier: MPL-2.0
//
//  The real core and the real decisions of pools (worker/pool/launches.h) exchange real
//  messages. A site is a simulated place that runs workers as jobs: this machine, hosts
//  behind ssh, or a cluster with a queue. The world checks these rules:
//
//    S30  A site never has more jobs than its maximum, plus its surge during a
//         replacement, nor two in one place.
//    S31  No recall ends a busy worker, and no pool drains the worker of another one.
//    S32  Pools launch no more workers than the tasks that could start would fill.
//    S33  A pool whose launches are refused submits ever more slowly.
//    L10  A task that could start gets a worker within a bound, also beside a site without
//         capacity, and with a surge, beside the long tasks of a replaced pool.
//    L11  Without tasks, each pool returns to its minimum. A stopped pool leaves no job,
//         and one with children stops without a broker. A task tells how its worker died.

#ifndef SIM_POOL_H
#define SIM_POOL_H

#include "tests/sim/sim_run.h"
#include "worker/pool/launches.h"

#define SIM_POOL_SEEDS 32  //  One seed in so many has this world
#define SIM_POOL_REST 26   //  The remainder of these seeds

#define SIM_SITES 2          //  Most sites
#define SIM_SITE_MAX 6       //  Highest maximum of a site
#define SIM_SITE_PLACES 8    //  Most places of a site, with its surge
#define SIM_POOL_TASKS 60    //  Most tasks
#define SIM_POOL_LAG_MS 300  //  Longest delay of a report

void sim_pool_live (sim_t *sim);

//  A connection that registers as a worker.

typedef struct {
    char name [32];      //  Its name
    uint64_t number;     //  Its random number
    uint32_t slots;      //  Its slots
    uint32_t gpus;       //  The amount of "gpu" that it offers
    int64_t idle_ms;     //  Its idle time; 0: none
    uint32_t session;    //  Its session; 0: not connected
    int64_t connect_at;  //  When it connects
} sim_pool_peer_t;

//  A run of stint-worker --max.

typedef struct {
    launches_t *launches;        //  Its decisions; null: it is not running
    sim_pool_peer_t peer;        //  Its connection
    int64_t turn_at;             //  Time of its next turn
    stint_launch_report_t sent;  //  Its last report
    int64_t sent_until;          //  When that report arrives; 0: it has arrived
    uint32_t refusals;   //  Refused launches since a job of the site last began or ended
    int64_t refused_at;  //  Time of the first of them
    struct {
        int64_t until;  //  When the command ends; 0: none is running
        bool success;   //  It succeeds
        bool recalls;   //  It is the recall command
    } commands [SIM_SITE_PLACES];
} sim_supervisor_t;

typedef struct {
    sim_supervisor_t *owner;  //  The pool that launched the job; null: there is no job
    sim_pool_peer_t peer;     //  Its worker
    int64_t submitted_at;     //  When it was launched
    bool started;             //  Its worker has connected once
    bool signalled;           //  It is a child, and has got SIGTERM
    bool draining;            //  Its worker exits when it has no task
    bool outdated;            //  A stopping pool has drained it
} sim_job_t;

typedef struct {
    const char *name;              //  Name of its pools
    launches_settings_t settings;  //  Settings of its pools
    uint32_t gpus;                 //  The amount of "gpu" that each worker offers
    uint32_t dead;                 //  A bit for each place whose host is down
    bool silent;                   //  Launches on such hosts hang instead of failing
    bool exhausted;                //  The site has no capacity: all its places are dead
    uint32_t submit_limit;         //  The site refuses more jobs than this; 0: no limit
    bool renews;         //  Workers exit as soon as they have finished their tasks
    int64_t queue_ms;    //  Longest time until a job starts
    int64_t full_until;  //  No job starts before this time
    sim_supervisor_t supervisors [2];  //  The first pool, and the one that replaces it
    sim_job_t jobs [SIM_SITE_PLACES];  //  Jobs by place
} sim_site_t;

typedef struct {
    uint64_t id;          //  Its number
    uint32_t gpus;        //  The amount of "gpu" that it needs
    uint32_t key;         //  Its key, 0 or 1
    bool done;            //  Its result was sent
    sim_job_t *job;       //  The job that runs it; or null
    uint64_t fence;       //  Fence of that attempt
    int64_t until;        //  When the attempt ends
    int64_t stuck_since;  //  Since when it has lacked a worker that a pool could launch
} sim_pool_task_t;

typedef struct {
    sim_t *sim;                              //  Has the core, its time and its replies
    uint32_t client;                         //  Session for pushes and surveys
    uint64_t numbers;                        //  Random numbers of peers given out
    uint64_t max_running;                    //  Setting of the group
    uint64_t key_running;                    //  Setting of the group
    bool paused;                             //  The group is paused
    bool needs;                              //  Some tasks need GPUs
    bool patient;                            //  The group has a goal of hours
    int64_t disturbed_at;                    //  Last restart of the broker or of a pool
    sim_site_t sites [SIM_SITES];            //  The sites
    uint32_t site_count;                     //  Number of sites
    sim_pool_task_t tasks [SIM_POOL_TASKS];  //  Pushed tasks
    uint32_t task_count;                     //  Number of tasks
} sim_pool_t;

static inline int64_t
sim_pool_draw (const sim_pool_t *self, int64_t limit)
{
    return (int64_t) sim_random (&self->sim->chance, (uint64_t) limit);
}

//  ---------------------------------------------------------------------------------
//  The broker and its messages: sim_pool_broker.c

//  sim_pool_start starts a broker with an empty store, and sim_pool_restart replaces it by
//  one that replays its journal. sim_pool_run lets it work, and returns true if it has more
//  to do.
void sim_pool_start (sim_pool_t *self);
void sim_pool_restart (sim_pool_t *self);
bool sim_pool_run (sim_pool_t *self);

//  Connects a peer, which claims the tasks of a job unless that is null.
void sim_pool_connect (sim_pool_t *self, sim_pool_peer_t *peer, const sim_job_t *job);

//  Sends HEARTBEAT, BYE, or a CREDIT for no tasks, unless the session is 0.
void sim_pool_say (sim_pool_t *self, uint32_t session, stp_command_t command);

void sim_pool_set (sim_pool_t *self, const char *setting, uint64_t value);
void sim_pool_push (sim_pool_t *self, sim_pool_task_t *task);
void sim_pool_finish (sim_pool_t *self, const sim_pool_task_t *task);
void sim_pool_report (sim_pool_t *self, const sim_supervisor_t *pool);
void sim_pool_drain (sim_pool_t *self, const char *name);

//  Returns true if the journal contains a text.
bool sim_pool_has_written (const char *text);

//  Returns a survey, which is valid until the next one.
const survey_t *sim_pool_survey (sim_pool_t *self, const sim_supervisor_t *pool);

//  ---------------------------------------------------------------------------------
//  Sites, with their pools and jobs: sim_pool_site.c

void sim_site_supervise (sim_pool_t *self, sim_site_t *site, sim_supervisor_t *pool);

//  Sends SIGTERM or SIGKILL to a pool.
void sim_site_stop (sim_site_t *site, sim_supervisor_t *pool, bool kill, int64_t now);

//  Kills a busy worker that runs on its pool's machine. Returns false if there is none.
bool sim_site_murder (sim_pool_t *self, sim_site_t *site);

//  Does what is due.
void sim_site_turn (sim_pool_t *self, sim_site_t *site);

//  ---------------------------------------------------------------------------------
//  Checks against a model of the tasks: sim_pool_judge.c

void sim_pool_judge_launch (const sim_pool_t *self, const sim_site_t *site,
                            const sim_supervisor_t *pool);
void sim_pool_judge_place (const sim_pool_t *self, const sim_site_t *site,
                           const sim_supervisor_t *pool, uint32_t place);
void sim_pool_judge_refusal (const sim_pool_t *self, const sim_site_t *site,
                             sim_supervisor_t *pool);
void sim_pool_judge_waits (sim_pool_t *self);

#endif
