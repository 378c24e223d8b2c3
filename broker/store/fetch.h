//  fetch: reads bytes of the journal, from memory or from the engine
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_FETCH_H
#define BROKER_FETCH_H

#include "broker/core/core.h"
#include "broker/store/store.h"

//  Returns the bytes at a place in the journal. When the block with these bytes is not in
//  memory, reads the whole block, checks its checksum, and keeps it in memory for further
//  reads. The bytes are valid until the next call, or the next journal_durable. Stops the
//  broker when the block is damaged or missing, because the block contains accepted tasks
//  or results.
stint_bytes_t store_fetch (const store_engine_t *engine, store_t *store, journal_t *journal,
                           journal_place_t place);

//  A store and its journal.
typedef struct {
    const store_engine_t *engine;
    store_t *store;
    journal_t *journal;
} store_source_t;

//  Calls store_fetch; for the core, which does not know the store. `source` points to a
//  store_source_t.
stint_bytes_t store_fetch_from (journal_place_t place, void *source);

//  Reads bytes of a block that is not in memory, without loading or checking the block.
//  Returns null data if that fails. `source` points to a store_source_t.
stint_bytes_t store_peek_from (journal_place_t place, void *source);

//  Deletes old blocks without live records. When the journal has grown to more than twice
//  its live bytes, first copies the live records of the oldest block to the end of the
//  journal.
void store_make_room (const store_engine_t *engine, store_t *store, core_t *core,
                      int64_t now);

#endif
