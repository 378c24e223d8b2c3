//  dependency_end: records the end of a batch for the tasks that wait for it
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/dependency_end.h"

#include "broker/core/apply/apply.h"
#include "broker/core/state/batch.h"

void
dependency_reserve (core_t *core, size_t bytes)
{
    journal_begin (core->journal, bytes + RECORD_FIELDS_MAX * 2);
}

void
dependency_batch_ended (core_t *core, uint32_t slot)
{
    const batch_t *batch = row_batch (core, slot);
    uint64_t key = after_key (batch->id, true);
    if (!batch_complete (batch) || !depends_source (&core->depends, key))
        return;
    apply_now (core, &RECORD (BATCH_ENDED, .batch = batch->id,
                              .state = batch_well (batch) ? STINT_DONE : STINT_DEAD)
                          .head);
}
