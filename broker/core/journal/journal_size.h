//  journal_size: limits for the size of blocks and records in the journal
//  SPDX-License-Identifier: MPL-2.0
//
//  A block is sealed when the next record does not fit in JOURNAL_BLOCK bytes. A record
//  that is larger than JOURNAL_BLOCK gets a block of its own. An engine refuses blocks of
//  more than STINT_BLOCK_MAX bytes, so one record holds payloads of at most
//  JOURNAL_WHOLE blocks, or a single payload. When a push has larger payloads together,
//  each payload gets a record of its own (RECORD_BODY), before the record of the tasks.

#ifndef BROKER_JOURNAL_SIZE_H
#define BROKER_JOURNAL_SIZE_H

#include "common/proto/stint_stp.h"

#define JOURNAL_HEADER 64                  //  Bytes before the first record
#define JOURNAL_BLOCK ((size_t) 1 << 20)   //  Bytes after which a block is sealed
#define JOURNAL_WHOLE 16                   //  Most blocks' worth of payloads in one record
#define JOURNAL_SLACK ((size_t) 16 << 20)  //  Bytes of garbage that are never worth a copy
#define JOURNAL_OVERHEAD 64  //  Bytes counted for each live item besides its own

#endif
