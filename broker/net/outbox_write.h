//  outbox_write: writes replies that have a message of their own
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_OUTBOX_WRITE_H
#define BROKER_OUTBOX_WRITE_H

#include "broker/core/policy/effects.h"

//  Writes any reply except TASK, OUTCOME, REVOKE and STALE, which share messages.
//  `liveness` is how many heartbeats a peer may miss before it counts as lost.
void outbox_write (stint_writer_t *out, const reply_t *reply, uint32_t liveness);

#endif
