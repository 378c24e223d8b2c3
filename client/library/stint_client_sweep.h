//  stint_client_sweep: changes all tasks of a selection, in as many requests as that takes
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker changes a part of the tasks for each request, and its first answer fixes the
//  highest number of the selection (PROTOCOL.md, "Selecting tasks").

#ifndef STINT_CLIENT_SWEEP_H
#define STINT_CLIENT_SWEEP_H

#include "client/library/stint_client_tasks.h"
#include "common/proto/stint_changes.h"
#include "common/proto/stint_wire.h"

typedef struct {
    stint_change_t change;        //  What to do
    stint_selection_t selection;  //  The tasks; `after` moves on with each answer
    const char *reason;           //  Only tasks that are dead for this reason; null: any
    const char *step;             //  Retry from this step; null: where the task has ended
    uint64_t last;                //  Highest number of the selection; 0: not fixed yet
    uint64_t count;               //  Tasks that were changed so far
} stint_sweep_t;

//  Returns the command of a change.
stp_command_t stint_change_command (stint_change_t change);

//  For callers that do not block. stint_sweep_write begins the next request and returns its
//  deadline. stint_sweep_read takes its ACCEPTED, and returns true if tasks remain.
int64_t stint_sweep_write (const stint_sweep_t *self, stint_client_t *client);
bool stint_sweep_read (stint_sweep_t *self, const stint_message_t *accepted);

//  Sends the next request, and waits until its ACCEPTED is in client->answer.
stint_status_t stint_sweep_ask (const stint_sweep_t *self, stint_client_t *client);

//  stint_sweep_next changes the next part of a group's tasks, and returns STINT_ERR_PENDING
//  if tasks remain. stint_sweep_all changes all parts.
stint_status_t stint_sweep_next (stint_sweep_t *self, stint_client_t *client);
stint_status_t stint_sweep_all (stint_sweep_t *self, stint_client_t *client);

#endif
