//  cluster_room: what a broker of a cluster does when its disk is full, or does not answer
//  SPDX-License-Identifier: MPL-2.0
//
//  A broker keeps a reserve of disk space, in which accepted tasks can be finished, and
//  refuses pushes when it has no more than that (disk_reserve.h). In a cluster, the leader
//  lets another broker lead before that. Hellos tell whether a broker has enough room to
//  lead; when no broker has, pushes are refused. A standby needs more room than a leader,
//  so that two brokers whose disks are nearly full do not replace each other all the time.
//
//  A standby on a full disk keeps what fits, and falls behind. The others do not wait for
//  it: when it has room again, the leader sends the blocks that it lacks. If the others are
//  too few without it, its disk limits the cluster, and the leader refuses pushes, too: the
//  rest of that disk is for the results of accepted tasks. Hellos also tell how large a
//  journal each disk can hold. The leader counts only the room that a majority has, so that
//  a deletion can always be committed. Only the leader compacts, so it also does that for a
//  standby that is full of garbage.
//
//  A leader accepts a task once its own disk has it as well. So it also lets another broker
//  lead when its disk has stored nothing for some time, although the others have.

#include "broker/cluster/cluster_inside.h"
#include "broker/cluster/cluster_view.h"

#include "broker/core/policy/disk_reserve.h"
#include "broker/store/store_watchdog.h"
#include "common/os/stint_log.h"

#define LOOK_MS 100              //  Between two looks at the disk
#define TRANSFER_AGAIN_MS 10000  //  Between two handovers because of the disk
#define STUCK_MS 3000            //  A disk that stores nothing for so long does not answer
#define SURVEY_BLOCKS 16384      //  Blocks of its journal that a standby surveys in a look
#define RESERVE_LEAST 4096       //  Reserve of a store without any task

static bool
s_serves (const cluster_t *self)
{
    return cluster_leads (self) && !self->core;
}

//  Returns the room that this broker needs to lead.

static uint64_t
s_wanted (const cluster_t *self)
{
    uint64_t reserve = self->core ? disk_reserve (self->core) : self->room.reserve;
    uint64_t margin = self->core ? disk_margin (self->core) : self->room.margin;
    reserve = reserve > RESERVE_LEAST ? reserve : RESERVE_LEAST;
    return reserve + (s_serves (self) ? margin / 2 : margin)
           + (self->room.full ? margin / 16 : 0);
}

//  Returns the largest journal that the disk can hold. `room` is the answer of the engine
//  to a request for `wanted` bytes.

static uint64_t
s_capacity (const cluster_t *self, uint64_t wanted, uint64_t room)
{
    uint64_t left, most = self->options.store.size_max;
    uint64_t size = self->disk->engine->size (self->disk->store, &left);
    if (size + left > most)
        left = most > size ? most - size : 0;
    if (room < wanted && room + left >= wanted)
        left = 0;  //  The store cannot use the free space, as with a quota
    uint64_t weight =
        self->core ? journal_totals (core_journal (self->core)).weight : self->room.weight;
    return weight + room + left;
}

//  Finds out whether the disk has not enough room for a leader, or may not have it at the
//  next look: twice as much may be written until then as since the last look.

static void
s_measure (cluster_t *self, store_t *store)
{
    if (self->core)
        journal_survey (core_journal (self->core), SURVEY_BLOCKS);
    uint64_t used = cluster_disk_used (self->disk);
    uint64_t written = used > self->room.used ? used - self->room.used : 0;
    self->room.used = used;
    uint64_t wanted = s_wanted (self) + (s_serves (self) ? 2 * written : 0);
    uint64_t room = self->disk->engine->room (store, wanted);
    self->room.full = room < wanted;
    self->room.capacity = s_capacity (self, wanted, room);
}

//  Allocates the reserve of a standby between two looks, because blocks may use it up in
//  that time. Returns true when this fails for the first time.

static bool
s_becomes_full (const cluster_t *self, store_t *store)
{
    if (!self->core || self->room.full)
        return false;
    uint64_t wanted = s_wanted (self);
    return self->disk->engine->room (store, wanted) < wanted;
}

//  Returns true when others have stored blocks that the own disk has not, for some time.

static bool
s_is_stuck (cluster_t *self, int64_t now)
{
    uint64_t stored = cluster_disk_stored (self->disk);
    if (stored != self->room.stored || stored >= replica_committed (self->replica)) {
        self->room.stored = stored;
        self->room.stored_at = now;
    }
    return now - self->room.stored_at >= STUCK_MS;
}

//  Logs whether the disk of a standby is full. broker.c does so for the leader.

static void
s_tell (cluster_t *self)
{
    if (self->room.full == self->room.told_full)
        return;
    self->room.told_full = self->room.full;
    if (self->room.full)
        stint_log (STINT_LOG_WARNING, "store.full",
                   stint_field_text ("store", self->options.store.directory),
                   stint_field_text ("now", "this broker does not lead, and stores only "
                                            "what fits, until there is room"));
    else
        stint_log (STINT_LOG_INFO, "store.has_room",
                   stint_field_text ("now", "this broker stores all blocks again"));
}

//  Logs when the files of the store are deleted, and when they are back.

static void
s_look_for_files (cluster_t *self)
{
    bool deleted = cluster_disk_deleted (self->disk);
    if (deleted == self->room.deleted)
        return;
    self->room.deleted = deleted;
    if (deleted)
        stint_log (STINT_LOG_ERROR, "store.missing",
                   stint_field_text ("store", self->options.store.directory),
                   stint_field_text ("why", "its files were deleted or moved while the "
                                            "broker runs"),
                   stint_field_text ("now", "this broker does not count toward the quorum, "
                                            "and loses its blocks when it ends"),
                   stint_field_text ("do",
                                     "move them back; or restart this broker while the "
                                     "others run, which sends it all blocks"));
    else
        stint_log (STINT_LOG_INFO, "store.found",
                   stint_field_text ("store", self->options.store.directory));
}

//  Returns the last hello of a member that runs and has no room to lead; otherwise null.

static const discovery_hello_t *
s_hello_if_full (const cluster_t *self, const member_t *member, int64_t now)
{
    const discovery_hello_t *last = discovery_find (&self->discovery, member->address, now);
    return last && last->id == member->id && last->full ? last : NULL;
}

//  Lets another broker lead that has room, if there is one. Without a reason this broker
//  was just elected: with a full disk it never commits its first block if it needs its own
//  disk for a majority.

static void
s_transfer (cluster_t *self, int64_t now, const char *why)
{
    const member_t *successor = cluster_successor (self);
    if (!successor || s_hello_if_full (self, successor, now)
        || cluster_look (self, successor).stalled_ms)
        return;
    self->room.transfer_at = now + (why ? TRANSFER_AGAIN_MS : REPLICA_ELECTION_MS);
    if (!why) {
        replica_transfer_leadership (self->replica, now, successor->id);
        return;
    }
    stint_log (STINT_LOG_WARNING, "cluster.yielding", stint_field_text ("why", why),
               stint_field_text ("next", successor->address));
    cluster_let_lead (self, successor);
}

//  Returns true when the cluster cannot store tasks, and could if no disk were full.

static bool
s_is_crowded (const cluster_t *self)
{
    bool accepts, could;
    cluster_spare (self, false, &accepts);
    cluster_spare (self, true, &could);
    return could && !accepts;
}

//  Returns the longest stall of a member's disk if the cluster cannot store tasks, or 0.

static uint64_t
s_halted_ms (const cluster_t *self)
{
    const members_t *members = replica_members (self->replica);
    uint64_t longest_ms = 0;
    for (uint32_t index = 0; index < members->count; index++) {
        cluster_look_t look = cluster_look (self, &members->list [index]);
        if (look.runs && look.stalled_ms > longest_ms)
            longest_ms = look.stalled_ms;
    }
    bool accepts = true;
    if (longest_ms)
        cluster_spare (self, false, &accepts);
    return accepts ? 0 : longest_ms;
}

uint64_t
cluster_stalled_ms (const cluster_t *self)
{
    return self->room.halted_ms;
}

//  Returns the largest journal that enough standbys for a majority can hold, or 0 when that
//  is unknown. Brokers of earlier versions count as unlimited.

static uint64_t
s_quorum_capacity (const cluster_t *self, int64_t now)
{
    const members_t *members = replica_members (self->replica);
    uint64_t descending [MEMBERS_MAX] = {0};
    uint32_t count = 0, needed = members_voters (members) / 2;
    for (uint32_t index = 0; index < members->count; index++) {
        const member_t *member = &members->list [index];
        const discovery_hello_t *last =
            discovery_find (&self->discovery, member->address, now);
        if (!member->votes || member->id == replica_leader (self->replica) || !last
            || last->id != member->id)
            continue;
        uint64_t capacity = last->capacity ? last->capacity : UINT64_MAX;
        uint32_t at = count++;
        for (; at > 0 && descending [at - 1] < capacity; at--)
            descending [at] = descending [at - 1];
        descending [at] = capacity;
    }
    return needed > 0 ? descending [needed - 1] : 0;
}

static uint64_t
s_full_capacity (const cluster_t *self, int64_t now)
{
    const members_t *members = replica_members (self->replica);
    uint64_t most = 0;
    for (uint32_t index = 0; index < members->count; index++) {
        const discovery_hello_t *full = s_hello_if_full (self, &members->list [index], now);
        if (full && full->capacity > most)
            most = full->capacity;
    }
    return most;
}

uint64_t
cluster_full_capacity (const cluster_t *self)
{
    return self->room.standby;
}

void
cluster_look_for_room (cluster_t *self, int64_t now)
{
    store_t *store = self->disk->store;
    if (!store || (now < self->room.look_at && !s_becomes_full (self, store)))
        return;
    self->room.look_at = now + LOOK_MS;
    s_look_for_files (self);
    self->room.stalled_ms = watchdog_stalled_ms (self->options.store.watchdog);
    self->room.halted_ms = s_serves (self) ? s_halted_ms (self) : 0;
    bool before = self->room.full, stuck = s_is_stuck (self, now) || self->room.stalled_ms;
    if (!self->room.stalled_ms)
        s_measure (self, store);
    if (self->room.full
        != before)  //  A new leader must not choose this broker as the next one
        cluster_send_hellos (self, now);
    self->room.crowded = s_serves (self) && s_is_crowded (self);
    self->room.quorum = s_quorum_capacity (self, now);
    self->room.standby = s_full_capacity (self, now);
    if (replica_role (self->replica) == REPLICA_ELECTED && self->room.full
        && now >= self->room.transfer_at)
        s_transfer (self, now, NULL);
    if (!s_serves (self))
        s_tell (self);
    else if ((self->room.full || stuck) && now >= self->room.transfer_at)
        s_transfer (self, now,
                    self->room.full ? "the disk of this broker is nearly full"
                                    : "the disk of this broker does not answer");
}

void
cluster_keep_room (cluster_t *self, uint64_t reserve, uint64_t margin,
                   journal_totals_t journal)
{
    self->room.reserve = reserve;
    self->room.margin = margin;
    self->room.weight = journal.weight;
    self->room.live = journal.live;
}

uint64_t
cluster_room (const cluster_t *self, uint64_t wanted)
{
    uint64_t room = self->disk->engine->room (self->disk->store, wanted);
    const cluster_room_t *known = &self->room;
    uint64_t shared = known->quorum > known->weight ? known->quorum - known->weight : 0;
    if (known->quorum && room > shared)
        room = shared;

    //  This much room refuses pushes, but admits results
    uint64_t most = known->reserve - known->margin / 8;
    return known->crowded && room > most ? most : room;
}

uint64_t
cluster_trim_past_full (const cluster_t *self, int64_t now)
{
    const members_t *members = replica_members (self->replica);
    uint64_t number = self->trim_to;
    bool any = false;
    for (uint32_t index = 0; index < members->count; index++) {
        const member_t *member = &members->list [index];
        int64_t heard_at;
        bool full = s_hello_if_full (self, member, now) != NULL;
        any |= full;
        if (full || member->id == replica_leader (self->replica))
            continue;
        uint64_t stored = replica_match (self->replica, member->id, &heard_at);
        if (now - heard_at < REPLICA_CONNECTED_MS && stored < number)
            number = stored;
    }
    return any ? number : 0;
}
