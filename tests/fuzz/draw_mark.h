//  draw_mark: random messages about marks and the history, for fuzz_session
//  SPDX-License-Identifier: MPL-2.0

#ifndef DRAW_MARK_H
#define DRAW_MARK_H

#include "tests/support/core_fixture.h"

//  Builds a MARK message with any operation, or a query of the history, which the caller
//  then sends. The seed decides its contents, of which some are invalid.
void draw_mark (rig_t *rig, uint64_t seed);

#endif
