//  command_wait: waits for tasks, for room, for a lost broker, and for Ctrl-C
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_COMMAND_WAIT_H
#define CLIENT_COMMAND_WAIT_H

#include "client/cli/call/command.h"
#include "common/proto/stint_stp.h"

//  Returns the time, on the clock of stint_clock_ms, until which a command waits for tasks:
//  --timeout from now. Without --timeout, the time is five seconds from now, or INT64_MAX
//  if `forever` is true.
int64_t command_deadline (const command_call_t *call, bool forever);

//  Pushes a task like stint_client_push. While there is no room, tells the user and tries
//  again, for up to --timeout; without it, for 5 s, and 1 s more for each MB of the
//  payload, which may have to wait for a slow disk or connection. Does not wait for a group
//  that drains.
stint_status_t command_push_patiently (command_call_t *call, const char *group,
                                       stint_bytes_t payload, uint64_t *id);

//  A task to wait for. A wait for a key goes on with the task that replaces its own.

typedef struct {
    uint64_t id;  //  Number of the task; changes if the task is replaced
    char group [STINT_GROUP_MAX + 1];  //  Group of the key
    const char *key;  //  Unique key by which the user has named the task; null: none
} command_awaited_t;

//  Returns the task `id`, which the user has named by a word. Borrows the word.
command_awaited_t command_awaited (const char *word, uint64_t id);

//  Waits until a task has ended, also across restarts of the broker. Returns COMMAND_OK
//  if the task has ended, successfully or not; COMMAND_OPEN, without a message, if it has
//  not ended at the deadline; or another exit code after an error message. The result is
//  valid until the next call of the client.
int command_wait_for (command_call_t *call, command_awaited_t *task, int64_t until,
                      stint_result_t *result);

//  Does the same, but does not say after Ctrl-C that the task continues. For callers that
//  then cancel it.
int command_wait_quietly (command_call_t *call, uint64_t id, int64_t until,
                          stint_result_t *result);

//  Returns true if a failed call should be repeated, because the broker has been
//  unreachable for at most a minute, or for --timeout if that is longer. Before it returns
//  true, waits a moment, and tells the user once. *away is the time since when the broker
//  is unreachable; the caller sets it to 0 whenever the broker answers.
bool command_patient (const command_call_t *call, stint_status_t status, int64_t *away);

//  Blocks the signal of Ctrl-C, so that command_interrupted reports it. Call this function
//  before the first request, because the threads of the client inherit the blocked signal.
void command_hold_interrupt (void);
bool command_interrupted (void);

#endif
