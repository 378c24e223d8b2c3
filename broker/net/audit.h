//  audit: logs who did what, and what happened to tasks and workers
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_AUDIT_H
#define BROKER_AUDIT_H

#include "broker/core/core.h"

//  The state of the log. All zeros at first.

typedef struct {
    uint64_t forgotten;    //  Surplus dead tasks logged so far
    int64_t forgotten_at;  //  When the log may report dead tasks again
    totals_t evicted;      //  Entries deleted to make room, logged so far
    int64_t evicted_at;    //  When the log may report such deletions again
} audit_t;

//  Logs which workers are held back or released. Also logs, at most once a minute, that
//  surplus dead tasks, or any entries to make room, were deleted early.
void audit_core (audit_t *self, core_t *core, int64_t now);

//  Logs dead tasks and lost workers. The log limits the number of these lines, escapes
//  control characters and cuts long texts.
void audit_news (core_t *core);

//  Logs a command that may change more than the sender's own tasks, or that was refused for
//  lack of rights, with its outcome. `right` is null for a local user. `replies` are those
//  that the message caused.
void audit_message (const right_t *right, uint32_t session, const stint_message_t *message,
                    const reply_t *replies, size_t count);

//  Logs that a peer was refused, and why.
void audit_refusal (const char *why);

//  Logs that a client with an API key has connected.
void audit_entry (const right_t *right, const char *address);

#endif
