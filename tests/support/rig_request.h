//  rig_request: sends a request to the core of a rig, and names its answer
//  SPDX-License-Identifier: MPL-2.0

#ifndef RIG_REQUEST_H
#define RIG_REQUEST_H

#include "tests/support/core_fixture.h"

//  Begin a request about a group, or the first PUSH of a new producer. `operation` may be
//  null. The caller adds further fields.
void rig_request (rig_t *self, stp_command_t command, const char *operation,
                  const char *group);
void rig_request_push (rig_t *self, const char *group);

//  Sends the request. Returns the code of an ERROR, or the name of another answer, which is
//  in `last`. Discards all earlier replies.
const char *rig_answer (rig_t *self, uint32_t session);

#endif
