//  sim_aged: worlds that begin old, in which history has filled a small limit of some kind
//  SPDX-License-Identifier: MPL-2.0
//
//  Busy groups pass many times the limit through the broker, beside a quiet group, groups
//  and batches that are used once, and a backlog that grows until it is refused. Retentions
//  pass, and the broker restarts. A model of its own checks the three rules of
//  concepts.md, "Retention" (S29), and that only unfinished or needed tasks keep a push out
//  (L9).

#ifndef SIM_AGED_H
#define SIM_AGED_H

#include "tests/sim/sim_run.h"

#define SIM_AGED_SEEDS 128  //  One seed in so many has this world
#define SIM_AGED_REST 109   //  The remainder of these seeds, which is one of sim_fill.h

void sim_aged_live (sim_t *sim);

#endif
