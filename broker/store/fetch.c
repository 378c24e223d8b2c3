//  fetch: reads bytes of the journal, from memory or from the engine
//  SPDX-License-Identifier: MPL-2.0

#include "broker/store/fetch.h"

#include "common/os/stint_clock.h"
#include "common/os/stint_exit.h"
#include "common/os/stint_log.h"

#define MOVES_MAX 4    //  Most blocks copied forward in one turn
#define MOVES_US 2000  //  Time after which no further one is begun

stint_bytes_t
store_fetch (const store_engine_t *engine, store_t *store, journal_t *journal,
             journal_place_t place)
{
    stint_bytes_t bytes = journal_bytes (journal, place);
    if (bytes.data)
        return bytes;
    stint_bytes_t block =
        engine->read (store, place.block, 0, journal_size (journal, place.block));
    const char *fault = journal_load (journal, place.block, block);
    if (fault)
        stint_log_fatal (STINT_PROGRAM_FILE, "store.block_broken",
                         stint_field_number ("block", place.block),
                         stint_field_text ("fault", fault),
                         stint_field_text ("do", "restore a backup: see stint backup"));
    return journal_bytes (journal, place);
}

stint_bytes_t
store_fetch_from (journal_place_t place, void *source)
{
    const store_source_t *self = source;
    return store_fetch (self->engine, self->store, self->journal, place);
}

stint_bytes_t
store_peek_from (journal_place_t place, void *source)
{
    const store_source_t *self = source;
    const store_engine_t *engine = self->engine;
    return (engine->peek ? engine->peek : engine->read) (self->store, place.block,
                                                         place.offset, place.size);
}

void
store_make_room (const store_engine_t *engine, store_t *store, core_t *core, int64_t now)
{
    journal_t *journal = core_journal (core);
    store_source_t source = {engine, store, journal};
    int64_t until_us = 0;
    for (int moves = 0; moves < MOVES_MAX; moves++) {
        uint64_t oldest = journal_oldest (journal);
        if (!oldest)
            break;
        if (journal_empty (journal, oldest)) {
            journal_moved (journal, oldest);
            moves--;
            continue;
        }
        int64_t now_us = stint_clock_us ();
        until_us = moves == 0 ? now_us + MOVES_US : until_us;
        if (now_us >= until_us)
            break;
        journal_place_t all = {oldest, 0, (uint32_t) journal_size (journal, oldest)};
        stint_bytes_t block = store_fetch_from (all, &source);
        journal_memory_t *memory = journal_keep (journal, all);
        core_move (core, now, oldest, block, store_fetch_from, &source);
        journal_release (memory);
    }
}
