//  headroom: keeps the disk's free space known to the core, and reports a full disk
//  SPDX-License-Identifier: MPL-2.0

#include "broker/store/headroom.h"

#include "common/os/stint_log.h"

#define PART_MIN 65536  //  Fewest bytes that are worth a request for space

//  Logs when the disk becomes full, and when there is room again. While a backlog frees
//  space and pushes use it, the disk may be full many times; this is logged as one period.

static void
s_tell (headroom_t *self, const core_t *core, int64_t now, uint64_t room)
{
    bool full = disk_is_short (core);
    if (full)
        self->calm_at = now + HEADROOM_CALM_MS;
    if (full == self->told || (!full && now < self->calm_at))
        return;
    self->told = full;
    if (full)
        stint_log (STINT_LOG_WARNING, "store.full", stint_field_number ("room", room),
                   stint_field_number ("needed", disk_reserve (core)),
                   stint_field_text ("now", "the disk is full, or too many disks of the "
                                            "cluster: new tasks are refused until "
                                            "there is space, and accepted ones continue "
                                            "while their results fit"));
    else
        stint_log (STINT_LOG_INFO, "store.has_room", stint_field_number ("room", room),
                   stint_field_text ("now", "new tasks are accepted again"));
}

//  Measures the store and the free space of its file system, for queries.

static void
s_measure (headroom_t *self, core_t *core, const store_engine_t *engine,
           const store_t *store, int64_t now)
{
    uint64_t left = 0;
    if (now < self->size_at)
        return;
    self->size_at = now + HEADROOM_SIZE_MS;
    uint64_t taken = engine->size (store, &left);
    disk_measure (core, taken, left);
}

//  Asks for less and less space, after the engine could not get `wanted` bytes at once.
//  Returns the free bytes.

static uint64_t
s_take_part (const store_engine_t *engine, store_t *store, uint64_t room, uint64_t wanted)
{
    uint64_t part = (wanted - room) / 2;
    while (part >= PART_MIN && engine->room (store, room + part) < room + part)
        part /= 2;
    return engine->room (store, wanted);
}

void
headroom_look (headroom_t *self, core_t *core, const store_engine_t *engine, store_t *store,
               int64_t now, uint64_t bytes)
{
    bool full = disk_is_short (core);
    uint64_t wanted = disk_wanted (core, bytes);
    if (full && now < self->try_at)
        wanted = 0;
    else
        self->try_at = now + HEADROOM_RETRY_MS;
    uint64_t room = engine->room (store, wanted);
    if (room < wanted && disk_is_low (core))
        room = s_take_part (engine, store, room, wanted);
    disk_note (core, room, bytes);
    s_tell (self, core, now, room);
    s_measure (self, core, engine, store, now);
}
