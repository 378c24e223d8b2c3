//  reserved_record: reads the record of a reserved key from the journal
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_RESERVED_RECORD_H
#define BROKER_RESERVED_RECORD_H

#include "broker/core/state/state.h"

typedef struct {
    record_any_t record;                  //  A RECORD_UNIQUE or RECORD_TOKEN
    record_unique_t key;                  //  What both kinds have
    uint8_t bytes [RESERVED_RECORD_MAX];  //  Its bytes, from which it borrows its texts
} reserved_record_t;

//  Reads the record of the reserved key in a slot, from the disk if its block is not in
//  memory. Returns false if the core cannot read the disk.
bool reserved_record_read (reserved_record_t *self, const core_t *core, uint32_t slot);

#endif
