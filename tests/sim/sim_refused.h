//  sim_refused: checks that a refused message has changed nothing durable
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_REFUSED_H
#define SIM_REFUSED_H

#include "tests/sim/sim_run.h"

//  Digest of the broker's durable state before it handles a message.

typedef struct {
    uint64_t digest;  //  Digest of the durable state; 0: not checked
    size_t replies;   //  Number of replies so far
} sim_refused_t;

//  Computes the digest of the durable state before a message is handled, but only for
//  some of the messages.
sim_refused_t sim_refused_before (const sim_t *self);

//  Checks that a message which was answered with ERROR or FULL has not changed the
//  durable state, and that a full table is reported. Messages of disconnected senders are
//  not checked.
void sim_refused_look (sim_t *self, const sim_refused_t *before,
                       const sim_message_t *message, uint32_t session);

//  Gives an ERROR of the core the letter by which a client knows it, and counts it.
void sim_refused_note (sim_t *self, sim_said_t *said);

#endif
