//  dependency_end: records the end of a batch for the tasks that wait for it
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_DEPENDENCY_END_H
#define BROKER_DEPENDENCY_END_H

#include "broker/core/state/state.h"

//  Makes room in the open block for two records: the end of a task or the change of a
//  batch, with `bytes` bytes of payload, and the end of the batch. A crash must not lose
//  only the record of the batch's end, so both records must be in one block.
void dependency_reserve (core_t *core, size_t bytes);

//  Notifies the tasks that wait for a batch, if the batch is complete now. The caller has
//  just recorded that the last task of the batch has ended, or that the batch was sealed.
void dependency_batch_ended (core_t *core, uint32_t batch);

#endif
