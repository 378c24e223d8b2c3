//  sim_part: parts of the simulation that send messages and check promises on their own
//  SPDX-License-Identifier: MPL-2.0
//
//  A part simulates one feature of the broker, in files of its own. It has a struct with
//  the functions that the simulation calls, each of which may be null, and a line in
//  sim_part.c. A part of a world (sim_world.h) surrounds the core of a broker, and a part
//  of a cluster (sim_cluster.h) the brokers that copy blocks to each other.

#ifndef SIM_PART_H
#define SIM_PART_H

#include "tests/sim/sim_cluster.h"

typedef struct {
    //  Begins a world: forgets what is known of the last one.
    void (*begin) (sim_t *self);

    //  Lets a client act, in one of a hundred of its acts. The messages of the part have
    //  this request number, so that the client ignores the answers.
    void (*act) (sim_t *self, uint32_t peer, uint64_t request, uint64_t *chance);

    //  Encodes the messages with this command.
    stp_command_t command;
    void (*write) (const sim_message_t *message, stint_writer_t *out);

    //  Called before and after the core takes a message.
    void (*before) (sim_t *self, const sim_message_t *message, uint32_t session);
    void (*after) (sim_t *self, const sim_message_t *message, uint32_t session);

    //  Called before and after the core runs; `done` is true if it has nothing left to do.
    void (*runs) (sim_t *self);
    void (*ran) (sim_t *self, bool done);

    //  A reply leaves the broker.
    void (*leaves) (sim_t *self, const sim_said_t *said);

    //  A broker has recovered: after a crash, as the next leader, or from a backup.
    void (*recovered) (sim_t *self);
} sim_part_t;

typedef struct {
    void (*begin) (sim_cluster_t *self);

    //  Called after each event of a cluster, and once after all faults have ended and all
    //  brokers have the same blocks.
    void (*look) (sim_cluster_t *self);
    void (*healed) (sim_cluster_t *self);
} sim_cluster_part_t;

//  Call the function of each part that has one.
void sim_parts_begin (sim_t *self);
void sim_parts_act (sim_t *self, uint32_t peer, uint64_t request, uint64_t *chance);
void sim_parts_before (sim_t *self, const sim_message_t *message, uint32_t session);
void sim_parts_after (sim_t *self, const sim_message_t *message, uint32_t session);
void sim_parts_runs (sim_t *self);
void sim_parts_ran (sim_t *self, bool done);
void sim_parts_leaves (sim_t *self, const sim_said_t *said);
void sim_parts_recovered (sim_t *self);
void sim_cluster_parts_begin (sim_cluster_t *self);
void sim_cluster_parts_look (sim_cluster_t *self);
void sim_cluster_parts_healed (sim_cluster_t *self);

//  Tells a core, before it writes anything, which records all brokers can read.
void sim_upgrade_tell (const sim_t *self, core_t *core);

//  Upgrades the older broker at once: it could not read a restored store.
void sim_upgrade_end (void);

//  Encodes a message of a part. Returns false if no part has its command.
bool sim_parts_write (const sim_message_t *message, stint_writer_t *out);

#endif
