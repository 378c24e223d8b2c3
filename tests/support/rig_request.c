//  rig_request: sends a request to the core of a rig, and names its answer
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/rig_request.h"

void
rig_request (rig_t *self, stp_command_t command, const char *operation, const char *group)
{
    rig_begin (self, command);
    rig_number (self, 'r', 1);
    rig_text (self, 'g', group);
    if (operation)
        rig_text (self, 'o', operation);
}

void
rig_request_push (rig_t *self, const char *group)
{
    rig_request (self, STP_PUSH, NULL, group);
    rig_number (self, 'p', rig_random (self, 0) | 1);
    rig_number (self, 's', 1);
}

const char *
rig_answer (rig_t *self, uint32_t session)
{
    const rig_said_t *said;
    rig_deaf (self);
    rig_send (self, session);
    rig_turn (self);
    do
        said = rig_hear (self, session, 0);
    while (said && said->reply.command == STP_HEARTBEAT);
    must (said, "the request has no answer");
    return said->reply.command == STP_ERROR ? said->body
                                            : stint_wire_name (said->reply.command);
}
