//  draw_step: random messages about the steps of tasks, for fuzz_session
//  SPDX-License-Identifier: MPL-2.0

#ifndef DRAW_STEP_H
#define DRAW_STEP_H

#include "tests/support/core_fixture.h"

//  Builds a STEP message with any operation, a RETRY from a step, or the seal of a batch,
//  which the caller then sends. The seed decides its contents. Most messages name a task
//  and an attempt that exist, and one of a few steps.
void draw_step (rig_t *rig, uint64_t seed);

#endif
