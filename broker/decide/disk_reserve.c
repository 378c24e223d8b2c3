//  disk_reserve: keeps a reserve on the disk, so that accepted tasks can be finished
//  SPDX-License-Identifier: MPL-2.0

#include "disk_reserve.h"

#include "stint_cause.h"

#include "state.h"

#define RESERVE_LEAST ((uint64_t) 4 << 20)  //  Reserve of an empty store
#define RESERVE_MOST ((uint64_t) 64 << 20)  //  Most bytes of the reserve
#define RESERVE_SHARE 8  //  Part of the live bytes, or of a small store, to reserve: 1/8
#define SLACK_SHARE 4    //  Part of a small store that may be garbage: 1/4
#define TABLES_SHARE 64  //  Part of a store for groups, batches and clients: 1/64

uint64_t
disk_slack (const state_limits_t *limits)
{
    uint64_t share = limits->store_max / SLACK_SHARE;
    return limits->store_max && share < JOURNAL_SLACK ? share : JOURNAL_SLACK;
}

uint64_t
disk_most (const core_t *core)
{
    uint64_t most = core->limits.store_max;
    return most ? most - disk_slack (&core->limits) - most / TABLES_SHARE : UINT64_MAX;
}

uint64_t
disk_reserve (const core_t *core)
{
    uint64_t share = journal_totals (core->journal).live / RESERVE_SHARE;
    uint64_t reserve =
        RESERVE_LEAST + share < RESERVE_MOST ? RESERVE_LEAST + share : RESERVE_MOST;
    uint64_t most = core->limits.store_max / RESERVE_SHARE;
    return most && reserve > most ? most : reserve;
}

//  Returns how many bytes fit on the disk now.

static uint64_t
s_room (const core_t *core)
{
    const disk_space_t *disk = &core->disk;
    uint64_t waiting = journal_totals (core->journal).waiting;
    if (!disk->known)
        return UINT64_MAX;
    uint64_t room = disk->room + disk->waiting;
    return room > waiting ? room - waiting : 0;
}

void
disk_note (core_t *core, uint64_t room, uint64_t push)
{
    disk_space_t *disk = &core->disk;
    uint64_t reserve = disk_reserve (core);
    disk->known = true;
    disk->room = room;
    disk->waiting = journal_totals (core->journal).waiting;
    uint64_t usual = push < reserve / 4 ? push : 0;
    disk->full = room < reserve + (disk->full ? reserve / 16 : usual);
    journal_press (core->journal, disk->full ? room : UINT64_MAX);
}

void
disk_measure (core_t *core, uint64_t taken, uint64_t left)
{
    core->disk.taken = taken;
    core->disk.left = left;
}

void
disk_committed (core_t *core, int64_t took_us)
{
    histogram_add (&core->disk.commits, &histogram_of_commits, took_us);
}

void
disk_stall (core_t *core, uint64_t stalled_ms)
{
    core->disk.stalled_ms = stalled_ms;
}

bool
disk_is_stalled (const core_t *core)
{
    return core->disk.stalled_ms > 0;
}

void
disk_miss (core_t *core, bool missing)
{
    core->disk.missing = missing;
}

bool
disk_is_short (const core_t *core)
{
    return core->disk.full;
}

bool
disk_is_full (const core_t *core)
{
    return core->disk.full || core->disk.missing;
}

uint64_t
disk_left (const core_t *core)
{
    uint64_t room = s_room (core), reserve = disk_reserve (core);
    return room > reserve ? room - reserve : 0;
}

const char *
disk_lacks (const core_t *core, uint64_t size)
{
    if (core->disk.missing)
        return stint_cause_words (STINT_CAUSE_STORE_MISSING);
    if (core->disk.full)
        return stint_cause_words (STINT_CAUSE_DISK_FULL);
    if (core->disk.known && size > disk_left (core))
        return "the disk of the broker's store has no room for that many bytes";
    return NULL;
}

bool
disk_refuse (const core_t *core, const stint_message_t *message, effects_t *out)
{
    uint64_t size = (uint64_t) (message->list.end - message->list.at);
    for (size_t index = 0; index < message->frame_count; index++)
        size += message->frames [index].size;
    const char *lacks = disk_lacks (core, size);
    if (lacks)
        effects_full (out, lacks);
    return lacks != NULL;
}

bool
disk_is_low (const core_t *core)
{
    return core->disk.full && s_room (core) < disk_reserve (core) / 4;
}

bool
disk_may_start (const core_t *core)
{
    if (!disk_is_low (core))
        return true;
    for (uint32_t slot = 1; slot <= core->groups.groups.used; slot++) {
        if (row_group (core, slot)->counts [STINT_RUNNING] > 0)
            return false;
    }
    return true;
}
