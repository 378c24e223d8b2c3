//  record_members: blocks that a replica of the cluster writes, and not its broker
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_RECORD_MEMBERS_H
#define BROKER_RECORD_MEMBERS_H

#include "broker/core/journal/record.h"

//  Returns true for a block that a replica has written without its broker: the block has no
//  record, or only a change of the cluster's members.
static inline bool
record_none_of_broker (stint_bytes_t block)
{
    return block.size == JOURNAL_HEADER
           || (block.size > JOURNAL_HEADER + 1
               && block.data [JOURNAL_HEADER + 1] == RECORD_MEMBERS);
}

#endif
