//  sim_flood: a world in which small tasks never end, and a few large ones want their turn
//  SPDX-License-Identifier: MPL-2.0
//
//  Workers offer as many "cpu" as they have slots. Tasks that need one of them always wait,
//  and tasks that need most or all are pushed among them. The world has the real core, and
//  no faults. It checks two rules: a large task starts within a bounded time (L7), and
//  from its push to its start each worker is used to 90 % (L8).

#ifndef SIM_FLOOD_H
#define SIM_FLOOD_H

#include "tests/sim/sim_run.h"

#define SIM_FLOOD_SEEDS 32  //  One seed in so many has this world
#define SIM_FLOOD_REST 5    //  The remainder of these seeds

void sim_flood_live (sim_t *self, uint64_t seed);

//  ---------------------------------------------------------------------------------
//  The broker of this world: sim_flood_broker.c. It is `broker.core` of the world, its time
//  is `broker.now`, and its replies are in `broker.effects`.

//  Starts the broker, and returns the session of a client.
uint32_t sim_flood_start (sim_t *self);

//  Connects a worker of the groups "small" and "large", and returns its session.
uint32_t sim_flood_join (sim_t *self, uint32_t slots);

//  A task to be pushed.

typedef struct {
    const char *group;    //  Name of its group
    const char *needs;    //  Its needs
    uint64_t time_limit;  //  Its time limit in ms; 0: none
    uint64_t batch;       //  Its batch; 0: none
    bool new_producer;    //  It is the first push of a producer
} sim_flood_task_t;

//  Pushes the task with the next sequence number, which becomes its number.
void sim_flood_push (sim_t *self, uint32_t client, uint64_t sequence,
                     const sim_flood_task_t *task);

//  Like sim_flood_push, but returns false if the broker refuses the task.
bool sim_flood_offer (sim_t *self, uint32_t client, uint64_t sequence,
                      const sim_flood_task_t *task);

//  Opens a batch, and returns its number.
uint64_t sim_flood_open_batch (sim_t *self, uint32_t client, const char *group);

//  Reports the success of the attempt in a TASK reply.
void sim_flood_finish (sim_t *self, const reply_t *given);

//  Runs the core until it has nothing to do, and makes its journal durable.
void sim_flood_turn (sim_t *self);

#endif
