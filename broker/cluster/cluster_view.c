//  cluster_view: what a broker knows about the members of its cluster
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/cluster_view.h"

#include "broker/cluster/cluster_inside.h"
#include "broker/cluster/raft/spare.h"
#include "broker/core/query/query_write.h"

#include <stdio.h>
#include <string.h>

#define TROUBLE_SIZE 600   //  Bytes of a text about all members, with its null
#define READY_LAG_MS 3000  //  Longest lag of a standby that is ready
#define NEAR_BLOCKS 2000   //  Blocks that a member usually stores within seconds

bool
cluster_leads (const cluster_t *self)
{
    return replica_role (self->replica) == REPLICA_LEADER;
}

const char *
cluster_leader (const cluster_t *self)
{
    const member_t *leader =
        members_find (replica_members (self->replica), replica_leader (self->replica));
    return leader ? leader->address : NULL;
}

static bool
s_is_own (const cluster_t *self, const member_t *member)
{
    return member->id == self->disk->hard_state.id;
}

//  Returns true when a member answers the blocks and heartbeats of this broker, so that
//  both hear each other. Hellos tell that later, because they are sent less often.

static bool
s_answers (const cluster_t *self, const member_t *member)
{
    int64_t heard_at;
    replica_match (self->replica, member->id, &heard_at);
    return heard_at > 0 && stint_clock_ms () - heard_at < DISCOVERY_LOST_MS;
}

//  Returns true when a member hears another one. A member of an earlier version does not
//  tell.

static bool
s_hears (const cluster_t *self, const member_t *member, const member_t *other)
{
    int64_t now = stint_clock_ms ();
    if (member->id == other->id)
        return true;
    if (s_is_own (self, member))
        return discovery_hears (&self->discovery, other->id, now)
               || s_answers (self, other);
    if (s_is_own (self, other) && s_answers (self, member))
        return true;
    const discovery_hello_t *last = discovery_hears (&self->discovery, member->id, now);
    return last && discovery_hello_hears (last, other->id);
}

//  Sets the role and the trouble: the first of these states that a member is in.

static void
s_judge (const cluster_t *self, const member_t *member, const discovery_hello_t *last,
         cluster_look_t *look)
{
    const members_t *members = replica_members (self->replica);
    const member_t *own = members_find (members, self->disk->hard_state.id);
    const discovery_hello_t *there =
        discovery_find (&self->discovery, member->address, stint_clock_ms ());
    bool lags = !look->ready && replica_lags (self->replica, member->id);
    const struct {
        bool is;
        const char *role;
        const char *trouble;
    } states [] = {
        {!look->runs && there && there->id != member->id, "gone", "has lost its store"},
        {!look->runs, "gone", "does not answer"},
        {last && last->deleted, "store deleted",
         "runs, but the files of its store were deleted: restart it"},
        {look->stalled_ms > 0, "disk stalled", "has a disk that does not respond"},
        {look->full, "disk full", "has a full disk"},
        {own && !s_hears (self, member, own), "cut off",
         "receives no messages from this broker"},
        {last && members_outdate (members, last->records), "too old",
         "is too old for the records of this cluster: upgrade it"},
        {member->id == replica_leader (self->replica), "leader", NULL},
        {!look->near || lags, "catching up", "has not copied all blocks yet"},
        {!look->ready, "catching up", NULL},
        {true, "standby", NULL},
    };
    size_t at = 0;
    while (!states [at].is)
        at++;
    look->role = states [at].role;
    look->trouble = states [at].trouble;
}

//  A standby knows the blocks of the others only from their hellos, which are always behind
//  under load. So it leaves the judgement of their lag to the leader.

static bool
s_follows (const cluster_t *self)
{
    uint64_t leader = replica_leader (self->replica);
    return leader && leader != self->disk->hard_state.id;
}

//  This broker itself. Its own disk tells how it is.

static cluster_look_t
s_look_at_own (const cluster_t *self)
{
    return (cluster_look_t){
        .blocks = replica_last (self->replica),
        .silence = 0,
        .runs = true,
        .near = true,
        .ready = true,
        .full = self->room.full,
        .stalled_ms = self->room.stalled_ms,
        .role = cluster_leads (self) ? "leader" : "standby",
        .trouble = self->room.deleted
                       ? "runs, but the files of its store were deleted: restart it"
                   : self->room.stalled_ms ? "has a disk that does not respond"
                   : self->room.full       ? "has a full disk"
                                           : NULL};
}

//  Combines the answers to the leader's blocks with the hellos. A new leader has no
//  answers yet, but all brokers greet each other all the time.

cluster_look_t
cluster_look (const cluster_t *self, const member_t *member)
{
    int64_t heard_at, now = stint_clock_ms ();
    const discovery_t *discovery = &self->discovery;
    if (s_is_own (self, member))
        return s_look_at_own (self);
    cluster_look_t look = {.silence = -1};
    look.blocks = replica_match (self->replica, member->id, &heard_at);
    const discovery_hello_t *last = discovery_last (discovery, member->id);
    if (last) {
        int64_t hello_at = discovery->heard_at [last - discovery->last];
        heard_at = heard_at < hello_at ? hello_at : heard_at;
        look.full = last->full;
        look.stalled_ms = last->stalled_ms;
        look.blocks = look.blocks ? look.blocks : last->blocks;
    }
    if (heard_at > 0)
        look.silence = now - heard_at;
    look.runs = heard_at > 0 && look.silence < DISCOVERY_LOST_MS;
    //  A new leader that has written no block yet knows only the hellos
    bool current = look.blocks >= replica_last (self->replica) || s_follows (self)
                   || replica_is_current (self->replica, member->id);
    look.near = look.runs && member->votes && look.blocks > 0
                && look.blocks + NEAR_BLOCKS >= replica_last (self->replica);
    look.ready = look.near && current;
    s_judge (self, member, last, &look);
    return look;
}

//  ---------------------------------------------------------------------------------
//  All members

uint32_t
cluster_running (const cluster_t *self, bool able)
{
    const members_t *members = replica_members (self->replica);
    uint32_t running = 0;
    for (uint32_t index = 0; index < members->count; index++) {
        cluster_look_t look = cluster_look (self, &members->list [index]);
        running |= (uint32_t) (able ? !look.trouble : look.runs) << index;
    }
    return running;
}

uint32_t
cluster_spare (const cluster_t *self, bool roomy, bool *accepts)
{
    const members_t *members = replica_members (self->replica);
    spare_member_t list [MEMBERS_MAX] = {{0}};
    for (uint32_t index = 0; index < members->count; index++) {
        const member_t *member = &members->list [index];
        cluster_look_t look = cluster_look (self, member);
        list [index] = (spare_member_t){.votes = member->votes,
                                        .runs = look.runs,
                                        .able = !look.trouble || (roomy && look.full)};
        for (uint32_t other = 0; other < members->count; other++)
            list [index].hears |= (uint32_t) s_hears (self, member, &members->list [other])
                                  << other;
    }
    *accepts = spare_goes_on (list, members->count, ~0U);
    return spare_count (list, members->count);
}

//  Returns true when the first of two brokers should rather lead.

static bool
s_is_better (const cluster_look_t *one, const cluster_look_t *other)
{
    if (!one->trouble != !other->trouble)
        return !one->trouble;
    return one->ready == other->ready ? one->blocks > other->blocks : one->ready;
}

const member_t *
cluster_successor (const cluster_t *self)
{
    const members_t *members = replica_members (self->replica);
    const member_t *successor = NULL;
    cluster_look_t best = {.trouble = "none found yet"};
    for (uint32_t index = 0; index < members->count; index++) {
        const member_t *member = &members->list [index];
        cluster_look_t state = cluster_look (self, member);
        if (member->id == replica_leader (self->replica) || !state.near)
            continue;
        //  The operator who asks a standby can reach that one
        if (s_is_own (self, member) && !state.trouble)
            return member;
        if (s_is_better (&state, &best)) {
            successor = member;
            best = state;
        }
    }
    return successor;
}

//  Writes what is wrong with each member that could not take over, as in "tcp://a:5571 does
//  not answer; tcp://b:5571 has a full disk". Returns the size of the text.

static size_t
s_write_troubles (const cluster_t *self, char *text, size_t size)
{
    const members_t *members = replica_members (self->replica);
    size_t used = 0;
    *text = 0;
    for (uint32_t index = 0; index < members->count && used < size; index++) {
        const member_t *member = &members->list [index];
        const char *trouble = cluster_look (self, member).trouble;
        if (trouble)
            used += (size_t) snprintf (text + used, size - used, "%s%s %s",
                                       used ? "; " : "", member->address, trouble);
    }
    return used < size ? used : size - 1;
}

//  Writes how many more brokers may be lost, and the troubles, as a sentence for people.

static void
s_summarize (const cluster_t *self, char *text, size_t size)
{
    bool accepts;
    char troubles [TROUBLE_SIZE];
    uint32_t spare = cluster_spare (self, false, &accepts);
    bool any = s_write_troubles (self, troubles, sizeof troubles) > 0;
    int used = spare > 0 ? snprintf (text, size,
                                     "the cluster survives the loss of %u more broker%s",
                                     spare, spare == 1 ? "" : "s")
                         : snprintf (text, size, "%s",
                                     accepts ? "if one more broker is lost, no task is "
                                               "accepted until a majority can store tasks"
                                             : "too few brokers can store new tasks");
    if (any && used > 0 && (size_t) used < size)
        snprintf (text + used, size - (size_t) used, ": %s", troubles);
}

//  ---------------------------------------------------------------------------------
//  The readiness of a standby

static const discovery_hello_t *
s_leader_hello (const cluster_t *self)
{
    return discovery_hears (&self->discovery, replica_leader (self->replica),
                            stint_clock_ms ());
}

void
cluster_measure_lag (cluster_t *self)
{
    cluster_lag_t *lag = &self->lag;
    const discovery_hello_t *leader = s_leader_hello (self);
    if (!leader)
        return;
    //  A standby applies all committed blocks but the last one
    bool reached =
        self->applied + 1 >= lag->goal && cluster_disk_stored (self->disk) >= lag->goal;
    if (reached)
        lag->current_at = lag->goal_at;
    //  A new leader may lack the last blocks of the previous one
    if (reached || leader->blocks < lag->goal) {
        lag->goal = leader->blocks;
        lag->goal_at = self->discovery.heard_at [leader - self->discovery.last];
    }
}

//  Returns why this broker, which has a leader, is not ready; or null.

static const char *
s_follower_trouble (const cluster_t *self)
{
    uint64_t id = self->disk->hard_state.id;
    const member_t *own = members_find (replica_members (self->replica), id);
    const discovery_hello_t *leader = s_leader_hello (self);
    const char *trouble = s_look_at_own (self).trouble;
    if (trouble)
        return trouble;
    if (!leader || !discovery_hello_hears (leader, id))
        return "is not connected with the leader in both directions";
    if (!self->lag.current_at || stint_clock_ms () - self->lag.current_at > READY_LAG_MS)
        return "has not caught up with the leader yet";
    return own && own->votes ? NULL : "does not vote yet";
}

const char *
cluster_standby_reason (cluster_t *self)
{
    char *text = self->standby_reason;
    const size_t size = sizeof self->standby_reason;
    if (s_follows (self)) {
        const char *trouble = s_follower_trouble (self);
        if (!trouble)
            return NULL;
        snprintf (text, size, "another broker leads the cluster, and this one %s", trouble);
        return text;
    }
    if (self->disk->hard_state.cluster == 0) {
        snprintf (text, size, "the cluster has not begun: %s", self->waits_for);
        return text;
    }
    size_t used =
        (size_t) snprintf (text, size,
                           "the cluster has no leader, which needs more than half "
                           "of its brokers: ");
    if (s_write_troubles (self, text + used, size - used) == 0)
        text [used - 2] = '\0';
    return text;
}

//  ---------------------------------------------------------------------------------
//  The answer to the query `cluster`

static void
s_write_known (stint_writer_t *out, const char *name, bool known, uint64_t value)
{
    stint_write_text (out, name);
    if (known)
        stint_write_number (out, value);
    else
        stint_write_nil (out);
}

static void
s_write_member (const cluster_t *self, const member_t *member, stint_writer_t *out)
{
    cluster_look_t look = cluster_look (self, member);
    uint64_t last = replica_last (self->replica);
    size_t map = stint_write_map_open (out);
    query_text (out, FIELD_ADDRESS, member->address);
    query_text (out, FIELD_ROLE, look.role);
    query_number (out, FIELD_VOTES, member->votes);
    s_write_known (out, FIELD_BEHIND, look.blocks > 0,
                   look.blocks < last ? last - look.blocks : 0);
    s_write_known (out, FIELD_HEARD, look.silence >= 0, (uint64_t) look.silence);
    query_text (out, FIELD_TROUBLE, look.trouble ? look.trouble : "");
    stint_write_map_close (out, map);
}

//  Writes the addresses of brokers that run and could be added.

static void
s_write_waiting (const cluster_t *self, stint_writer_t *out)
{
    const discovery_t *discovery = &self->discovery;
    const members_t *members = replica_members (self->replica);
    uint32_t count = 0;
    size_t where = stint_write_array_open (out);
    for (uint32_t index = 0; index < discovery->known; index++) {
        const char *address = discovery->list [index];
        const discovery_hello_t *broker =
            discovery_find (discovery, address, stint_clock_ms ());
        if (!broker || index == discovery->own || members_at (members, address)
            || members_find (members, broker->id)
            || members_dismissed (members, broker->id))
            continue;
        stint_write_text (out, address);
        count++;
    }
    stint_write_array_close (out, where, count);
}

stint_bytes_t
cluster_describe (cluster_t *self)
{
    const members_t *members = replica_members (self->replica);
    const member_t *successor = cluster_successor (self);
    const char *leader = cluster_leader (self);
    stint_writer_t *out = &self->view;
    char summary [TROUBLE_SIZE + 200];
    bool accepts;
    bool changing = self->request.term == replica_term (self->replica)
                    || (!s_follows (self) && !replica_may_change (self->replica));
    out->size = 0;
    size_t map = stint_write_map_open (out);
    query_text (out, FIELD_LEADER, leader ? leader : "");
    query_text (out, FIELD_HEIR, successor ? successor->address : "");
    query_number (out, FIELD_SPARE, cluster_spare (self, false, &accepts));
    stint_write_text (out, FIELD_SUMMARY);
    s_summarize (self, summary, sizeof summary);
    stint_write_text (out, summary);
    stint_write_text (out, FIELD_MEMBERS);
    stint_write_array (out, members->count);
    for (uint32_t index = 0; index < members->count; index++)
        s_write_member (self, &members->list [index], out);
    query_number (out, FIELD_CHANGING, changing);
    stint_write_text (out, FIELD_WAITING);
    s_write_waiting (self, out);
    stint_write_map_close (out, map);
    return stint_writer_bytes (out);
}
