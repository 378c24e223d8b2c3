//  sim_fence: checks that recorded results are of the last attempt that a worker received
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_FENCE_H
#define SIM_FENCE_H

#include "tests/sim/sim_run.h"

//  Called when an attempt leaves the broker. Checks that the broker sends a task again only
//  when the start of this attempt is durable: otherwise a crash could lose the start, and
//  the result of the previous attempt would be accepted. If the previous attempt was lost,
//  because of its worker or in a crash, the broker is usually killed immediately, and
//  suspended workers are resumed: one of them still runs the previous attempt.
void sim_fence_leaves (sim_t *self, const sim_said_t *said);

//  Records the fence of an attempt that a worker has received.
void sim_fence_begun (sim_t *self, const sim_said_t *said);

//  Checks, after the broker has handled a message, that it has not accepted the result of
//  an outdated attempt: no worker may have received the task with a higher fence.
void sim_fence_look (sim_t *self, const sim_message_t *message);

#endif
