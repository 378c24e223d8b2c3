//  stint_error: why the broker refuses a request, one row for each reason
//  SPDX-License-Identifier: MPL-2.0
//
//  ERROR has the code of one of these rows in its field `e`. To add a code, add a row: it
//  then stands in PROTOCOL.md, too, after `make tables`. Columns:
//
//    code     word in the protocol
//    status   what the functions of the library return for it
//    meaning  explanation for PROTOCOL.md

#ifndef STINT_ERROR_H
#define STINT_ERROR_H

#include "common/stint.h"

#define STINT_REFUSALS(REFUSAL)                                                            \
    REFUSAL (version, STINT_ERR_PROTOCOL,                                                  \
             "the peer uses another protocol version; `m` names both versions")            \
    REFUSAL (malformed, STINT_ERR_INVALID,                                                 \
             "the message is STP/1, but invalid or over a limit")                          \
    REFUSAL (command, STINT_ERR_PROTOCOL, "unknown command")                               \
    REFUSAL (unknown, STINT_ERR_NOT_FOUND,                                                 \
             "there is no such task, group, batch, schedule, producer or worker, or the "  \
             "lock has no holder")                                                         \
    REFUSAL (denied, STINT_ERR_DENIED,                                                     \
             "the connection's access key lacks the permission, or was revoked")           \
    REFUSAL (held, STINT_ERR_TAKEN, "other clients hold the lock")                         \
    REFUSAL (stale, STINT_ERR_STALE,                                                       \
             "this token no longer holds the lock, this attempt of a task has ended, or "  \
             "the group does not have the version `v`")                                    \
    REFUSAL (sequence, STINT_ERR_PROTOCOL,                                                 \
             "the push is out of sequence for its producer; `s` is the expected number")   \
    REFUSAL (ended, STINT_ERR_INVALID,                                                     \
             "the task or the attempt to be moved has already ended, or the children of "  \
             "the step are gone")                                                          \
    REFUSAL (occupied, STINT_ERR_INVALID,                                                  \
             "the group still has tasks or reserved unique keys, or a batch that other "   \
             "tasks wait for")                                                             \
    REFUSAL (sealed, STINT_ERR_INVALID, "the batch accepts no more tasks")                 \
    REFUSAL (moved, STINT_ERR_TAKEN,                                                       \
             "the batch size differs from what the push expects, because another client "  \
             "is pushing to it")                                                           \
    REFUSAL (aborted, STINT_ERR_INVALID,                                                   \
             "the batch has exceeded `max_failures` and accepts no more tasks")            \
    REFUSAL (draining, STINT_ERR_FULL,                                                     \
             "the group is draining and accepts no tasks until it is resumed")             \
    REFUSAL (taken, STINT_ERR_TAKEN,                                                       \
             "another task of the group has the unique key or the token; `i` is its id")   \
    REFUSAL (used, STINT_ERR_INVALID, "the attempt has already used this step name")       \
    REFUSAL (begun, STINT_ERR_TAKEN, "an earlier attempt started this at-most-once step")  \
    REFUSAL (later, STINT_ERR_PENDING,                                                     \
             "the broker has no capacity for the step or its children now; the program "   \
             "defers its task")                                                            \
    REFUSAL (invalid, STINT_ERR_INVALID,                                                   \
             "a value is out of range, a name is not valid, or the push alone exceeds a "  \
             "limit of its group or of the store")                                         \
    REFUSAL (stopping, STINT_ERR_PROTOCOL, "the broker is stopping")

//  Returns the status for the code of an ERROR; STINT_ERR_PROTOCOL if a newer broker has
//  sent a code that is not in the table.
stint_status_t stint_error_status (stint_bytes_t code);

#endif
