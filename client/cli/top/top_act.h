//  top_act: what a user of stint top can do with a row, after a confirmation
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_TOP_ACT_H
#define CLIENT_TOP_ACT_H

#include "client/cli/top/top_state.h"
#include "client/library/stint_client.h"

typedef enum {
    TOP_NO_ACT,
    TOP_RETRY,
    TOP_PAUSE,
    TOP_DRAIN,
    TOP_RESUME,
    TOP_DROP,
    TOP_CANCEL,
    TOP_RAISE,
    TOP_BREAK,
    TOP_SEE
} top_verb_t;

//  An action on a group, a batch, a schedule, a worker, a task, a lock or an alert.

typedef struct {
    top_verb_t verb;     //  What to do; TOP_NO_ACT: nothing
    char group [80];     //  The group; "": none
    char batch [80];     //  Name of the batch in this group; "": the whole group
    char schedule [80];  //  The schedule; "": none
    char reason [280];   //  Only tasks that have failed for this reason; the setting; or ""
    char name [280];     //  The lock, or the key of the alert
    uint64_t number;  //  Number of the batch, the worker or the task; token, value or end
} top_act_t;

//  Prepares the action of a key ('r', 'p', 'd', 'u'; for an alert 'x', 'o' or a digit) for
//  the selected row, and writes a question to state->question. If the row has no such
//  action, writes a message instead, and returns TOP_NO_ACT as the verb.
top_act_t top_act_ask (top_state_t *state, int key);

//  Does it, and writes to state->message what has changed. `by` is the user for the broker.
void top_act_do (top_state_t *state, const top_act_t *act, stint_client_t *client,
                 const char *by);

#endif
