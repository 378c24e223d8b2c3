//  cluster: the loop of a broker that belongs to a cluster
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/cluster_inside.h"

#include "broker/cluster/cluster_relay.h"
#include "broker/cluster/cluster_search.h"
#include "broker/cluster/cluster_view.h"
#include "broker/cluster/cluster_watch.h"
#include "broker/core/policy/memory_budget.h"
#include "broker/core/policy/memory_forecast.h"
#include "common/containers/stint_index.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_log.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define MESSAGES_MAX 256  //  Taken from other brokers in one turn
#define APPLY_MS 1        //  Longest time that a follower applies blocks in one go
#define BEHIND_MAX 100    //  Blocks that a new leader applies in a moment
#define TRIM_MS 1000      //  Between two trims, each of which syncs the hard state
#define TRIM_SHARE 32  //  Part of store/size_max that is written between two trims, at most
#define LAG_SLACK (8u << 20)  //  Bytes that a leader keeps for lagging members in any case
#define BUFFER_SHARE 32       //  Part of the memory budget for a buffer of blocks: 1/32
#define BINDS_MAX 20          //  Attempts to bind an address that was free
#define BIND_AGAIN_MS 20      //  Time between two of them
#define LOOKUP_MS 500         //  Time between two lookups of the own name

//  Returns how many bytes of blocks may wait to be applied, or to be sent to one member.

static uint64_t
s_buffer_max (const cluster_options_t *options)
{
    return options->limits.budget ? options->limits.budget / BUFFER_SHARE : UINT64_MAX;
}

//  ---------------------------------------------------------------------------------
//  Beginning and end

//  Repeats a search while its result depends on the name service. Returns false if the
//  broker is to end.

static bool
s_search (const cluster_options_t *options, cluster_search_t *search, int *code)
{
    char why [sizeof search->error] = "looking up the names of the cluster";
    bool named = false;
    for (uint32_t index = 0; index < search->count; index++)
        named |= cluster_address_is_named (search->list [index]);
    if (!named || !options->wait) {
        cluster_search_run (search);
        return true;
    }
    while (true) {
        int file = cluster_search_start (search);
        bool done = options->wait (options->argument, file, why, code);
        if (done)
            cluster_search_take (search, file);
        close (file);
        if (!done || !search->pending)
            return done;
        if (strcmp (why, search->error) != 0)
            stint_log (
                STINT_LOG_WARNING, "cluster.unresolved",
                stint_field_text ("why", search->error),
                stint_field_text ("now", "waiting for a name to resolve to this machine"),
                stint_field_text ("do",
                                  "if this lasts, check --cluster and the name service"));
        memcpy (why, search->error, sizeof why);
        search->delay_ms = LOOKUP_MS;
    }
}

//  Binds the own address. It may be taken for a moment: by a broker that was killed just
//  now, or by one that looks for its own. Brokers of one machine that start together must
//  not exchange their addresses, so a broker first insists on its former one.

static bool
s_bind (cluster_t *self, const cluster_options_t *options, char *error, size_t error_size,
        int *code)
{
    discovery_t *discovery = &self->discovery;
    cluster_search_t search = {.count = discovery->count};
    memcpy (search.list, discovery->list, sizeof search.list);
    memcpy (search.former, self->disk->hard_state.address, sizeof search.former);
    *code = STINT_PROGRAM_LISTEN;
    for (int tries = 0; tries < BINDS_MAX && *code == STINT_PROGRAM_LISTEN; tries++) {
        search.insists = tries < BINDS_MAX / 2;
        search.delay_ms = tries > 0 ? BIND_AGAIN_MS : 0;
        *error = '\0';
        if (!s_search (options, &search, code))
            return false;
        snprintf (error, error_size, "%s", search.error);
        if (search.own < 0)
            continue;
        discovery->own = (uint32_t) search.own;
        //  A second lookup could block, or get another answer
        const char *address = cluster_address_is_valid (search.bound)
                                  ? search.bound
                                  : search.list [search.own];
        self->link = cluster_link_new (address, options->key, error, error_size, code);
    }
    hard_state_t hard_state = self->disk->hard_state;
    if (self->link && strcmp (hard_state.address, discovery->list [discovery->own]) != 0) {
        memcpy (hard_state.address, discovery->list [discovery->own],
                sizeof hard_state.address);
        cluster_disk_save (self->disk, &hard_state, false);
    }
    return self->link;
}

//  Watches the notifications of the store, which is opened again at times.

static void
s_watch_disk (cluster_t *self)
{
    const store_t *store = self->disk->store;
    if (store && self->opened != self->disk->openings) {
        self->opened = self->disk->openings;
        cluster_watch (self->poll_fd, self->disk->engine->notify_fd (store));
    }
}

cluster_t *
cluster_new (const cluster_options_t *options, char *error, size_t error_size, int *code)
{
    cluster_t *self = stint_make (1, sizeof *self);
    self->options = *options;
    host_memory_start (&self->memory);
    self->poll_fd = cluster_watch_new ();
    self->timer_fd = timerfd_create (CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
    cluster_require (self->timer_fd >= 0, "timerfd_create");
    uint64_t id = stint_index_mix (options->seed) >> 11;
    *code = 64;
    bool well = discovery_read_list (&self->discovery, options->list, error, error_size);
    if (well)
        self->disk =
            cluster_disk_new (&options->store, id ? id : 1, error, error_size, code);
    if (well && self->disk && s_bind (self, options, error, error_size, code)) {
        cluster_link_limit (self->link, s_buffer_max (options));
        cluster_watch (self->poll_fd, self->timer_fd);
        cluster_watch (self->poll_fd, cluster_link_fd (self->link));
        self->keys = cluster_keys_new (options->keys);
        cluster_rewind (self);
        const char *fault = cluster_begin (self);
        if (!fault)
            return self;
        snprintf (error, error_size, "store %s: %s; restore it from a copy",
                  options->store.directory, fault);
        *code = 78;
    }
    cluster_destroy (&self);
    return NULL;
}

void
cluster_destroy (cluster_t **self_p)
{
    cluster_t *self = *self_p;
    if (!self)
        return;
    replica_destroy (&self->replica);
    cluster_link_destroy (&self->link);
    cluster_keys_destroy (&self->keys);
    cluster_disk_destroy (&self->disk);
    core_destroy (&self->core);
    stint_writer_clear (&self->parcel);
    stint_writer_clear (&self->change);
    stint_writer_clear (&self->view);
    host_memory_stop (&self->memory);
    close (self->poll_fd);
    close (self->timer_fd);
    free (self);
    *self_p = NULL;
}

//  ---------------------------------------------------------------------------------
//  A turn

static void
s_take (cluster_t *self, int64_t now, const stint_bytes_t *frames, size_t count)
{
    if (count == 1
        && (cluster_take_hello (self, now, frames [0])
            || cluster_take_key (self, frames [0])
            || cluster_take_handover (self, frames [0])))
        return;
    replica_taken_t taken =
        replica_receive (self->replica, now, frames [0], frames + 1, count - 1);
    if (taken == REPLICA_MALFORMED)
        stint_log (STINT_LOG_WARNING, "cluster.malformed",
                   stint_field_number ("frames", count));
}

static void
s_set_timer (cluster_t *self, int64_t at)
{
    if (at == self->timer_at)
        return;
    struct itimerspec when = {.it_value = {at / 1000, at % 1000 * 1000000 + 1}};
    timerfd_settime (self->timer_fd, TFD_TIMER_ABSTIME, &when, NULL);
    self->timer_at = at;
}

static void
s_tell_role (cluster_t *self)
{
    uint64_t leader = replica_leader (self->replica);
    const char *address = cluster_leader (self);
    //  A new member does not know the address of its leader yet
    if (leader == self->told_leader || (leader && !address))
        return;
    self->told_leader = leader;
    if (leader)
        stint_log (STINT_LOG_INFO, "cluster.leader", stint_field_text ("leader", address),
                   stint_field_number ("term", replica_term (self->replica)));
    else
        stint_log (STINT_LOG_INFO, "cluster.electing",
                   stint_field_number ("term", replica_term (self->replica)));
}

//  Logs a change of the members once it is committed.

static void
s_tell_members (cluster_t *self)
{
    const members_t *members = replica_members (self->replica);
    uint32_t told = members->count * (MEMBERS_MAX + 1) + members_voters (members);
    if (told == self->told_members || !replica_may_change (self->replica))
        return;
    self->told_members = told;
    stint_log (STINT_LOG_INFO, "cluster.changed",
               stint_field_number ("brokers", members->count),
               stint_field_number ("voting", members_voters (members)));
}

//  Returns true if the disk holds more for lagging members than a new copy would cost them.
//  The journal takes up to twice its live bytes, so the store then takes three times these.

static bool
s_keeps_too_much (const cluster_t *self)
{
    uint64_t weight = self->room.weight;
    uint64_t copy = weight < self->room.live ? weight : self->room.live;
    return cluster_disk_used (self->disk) > weight + copy + LAG_SLACK;
}

//  Returns the block up to which a trim waits for no member. A member that only lacks the
//  blocks that were freed in the last second is not slow, however many these are.

static uint64_t
s_must_trim (const cluster_t *self, int64_t now)
{
    if (cluster_disk_used (self->disk) > self->options.store.size_max / 2)
        return self->trim_to;
    uint64_t must = cluster_trim_past_full (self, now);
    return must < self->trim_was && s_keeps_too_much (self) ? self->trim_was : must;
}

//  Trims what cluster_trim has named, when it is time: each trim syncs the hard state.

static void
s_trim (cluster_t *self, int64_t now)
{
    bool is_due = now >= self->trim_at;
    if ((!is_due && self->disk->appended < self->trim_after)
        || self->trim_to <= self->disk->trimmed || self->room.stalled_ms)
        return;
    uint64_t must = s_must_trim (self, now);
    self->trim_after = self->disk->appended + self->options.store.size_max / TRIM_SHARE;
    self->trim_at = is_due ? now + TRIM_MS : self->trim_at;
    self->trim_was = is_due ? self->trim_to : self->trim_was;
    cluster_disk_trim (self->disk, replica_trim (self->replica, now, self->trim_to, must));
}

void
cluster_turn (cluster_t *self)
{
    int64_t now = stint_clock_ms ();
    const stint_bytes_t *frames;
    store_t *store = self->disk->store;
    if (store)
        self->disk->engine->acknowledge (store);
    replica_stored (self->replica, now, cluster_disk_stored (self->disk));
    size_t count = 1;
    int taken = 0;
    for (; taken < MESSAGES_MAX && (count = cluster_link_receive (self->link, &frames));
         taken++)
        s_take (self, now, frames, count);
    if (now >= self->hello_at) {
        cluster_send_hellos (self, now);
        cluster_disk_repair (self->disk);
    }
    if (self->disk->hard_state.cluster == 0)
        cluster_bootstrap (self, now);
    replica_tick (self->replica, now);
    const char *fault = replica_failed (self->replica);
    if (fault)
        stint_log_fatal (78, "cluster.failed", stint_field_text ("why", fault),
                         stint_field_text ("do",
                                           "move the store of this broker away; it gets "
                                           "its blocks from the others"));
    if (!cluster_leads (self))
        cluster_disk_return_applied (self->disk, self->applied,
                                     s_buffer_max (&self->options));
    cluster_look_for_room (self, now);
    cluster_await_successor (self, now);
    s_trim (self, now);
    cluster_run_erasure (self, now);
    s_tell_role (self);
    s_tell_members (self);
    s_watch_disk (self);
    int64_t at = replica_deadline (self->replica);
    at = self->hello_at < at ? self->hello_at : at;
    s_set_timer (self, count ? now : at);
}

void
cluster_transfer_leadership (cluster_t *self)
{
    const member_t *successor = cluster_leads (self) ? cluster_successor (self) : NULL;
    if (!successor)
        return;
    cluster_let_lead (self, successor);
    //  No new blocks are written any more, so a broker that lacks some soon has all
    int64_t until = stint_clock_ms () + REPLICA_ELECTION_MS * (self->transfer.id ? 2 : 1);
    while (cluster_leads (self) && stint_clock_ms () < until) {
        struct pollfd item = {self->poll_fd, POLLIN, 0};
        poll (&item, 1, 100);
        cluster_turn (self);
    }
}

void
cluster_trim (cluster_t *self, uint64_t number)
{
    if (number > self->trim_to)
        self->trim_to = number;
}

//  ---------------------------------------------------------------------------------
//  Applying the blocks of the leader, until this broker leads

//  Ends a broker whose memory budget is too small for the blocks from `number` on.

static void
s_stop_too_large (cluster_t *self, uint64_t number, uint64_t committed)
{
    stint_words_t words = {.size = 0};
    memory_forecast_t forecast = memory_forecast_begin (self->core);
    for (; number <= committed; number++)
        memory_forecast_add (&forecast, cluster_block (self, number));
    memory_forecast_advise (&forecast, &words);
    stint_log_fatal (78, "store.too_large", stint_field_text ("why", words.text));
}

//  Applies committed blocks until a time, at least one, but not the last one: a broker that
//  takes the core over compares that one with its epoch. Returns false when there are more.

static bool
s_apply (cluster_t *self, int64_t until)
{
    uint64_t committed = replica_committed (self->replica);
    uint64_t base = self->disk->hard_state.last_included;
    if (!self->core && base + 1 < committed) {
        self->core = core_new (&self->options.limits, self->options.seed);
        cluster_rewind (self);
    }
    //  Without a core, the last committed block is the only one
    while (self->core && self->applied + 1 < committed) {
        uint64_t number = self->applied + 1;
        const char *fault = core_replay (self->core, number, cluster_block (self, number));
        if (fault && strcmp (fault, MEMORY_FAULT) == 0)
            s_stop_too_large (self, number, committed);
        if (fault)
            stint_log_fatal (78, "store.block_broken", stint_field_number ("block", number),
                             stint_field_text ("fault", fault));
        self->applied = number;
        if (stint_clock_ms () >= until)
            return false;
    }
    return true;
}

//  Trims blocks that hold nothing live any more.

static void
s_trim_applied (cluster_t *self)
{
    journal_t *journal = self->core ? core_journal (self->core) : NULL;
    uint64_t oldest;
    while (journal && (oldest = journal_oldest (journal))
           && journal_empty (journal, oldest))
        journal_moved (journal, oldest);
    uint64_t number = journal ? journal_trim (journal) : 0;
    if (number)
        cluster_trim (self, number);
}

static bool
s_has_majority (const cluster_t *self)
{
    return members_formed (replica_members (self->replica), self->discovery.count);
}

//  Admits other brokers before there is a broker that writes blocks.

static void
s_change_alone (cluster_t *self)
{
    if (!cluster_leads (self) || s_has_majority (self)
        || cluster_next_change (self).size == 0)
        return;
    stint_writer_t block = {NULL, 0, 0};
    uint64_t number = cluster_make_change (self, replica_term (self->replica), &block);
    cluster_disk_keep (self->disk, number, stint_writer_bytes (&block));
    replica_submit (self->replica, stint_clock_ms (), number);
    stint_writer_clear (&block);
}

bool
cluster_may_serve (const cluster_t *self)
{
    return cluster_leads (self) && s_has_majority (self);
}

bool
cluster_follow_step (cluster_t *self, int64_t until)
{
    cluster_turn (self);
    bool done = s_apply (self, until);
    //  Another member can serve sooner than one that has many blocks to apply first, and
    //  for longer than one with a full disk
    bool behind = self->applied + BEHIND_MAX < replica_committed (self->replica);
    replica_defer_candidacy (self->replica,
                             behind || self->room.full || self->room.stalled_ms);
    cluster_measure_lag (self);
    s_trim_applied (self);
    if (self->core)
        host_memory_look (&self->memory, self->core, self->options.limits.budget,
                          stint_clock_ms ());
    cluster_share_keys (self, self->core, 0);
    s_change_alone (self);
    return done;
}

bool
cluster_follow (cluster_t *self, int control_fd)
{
    bool done = true;
    while (!cluster_may_serve (self)) {
        struct pollfd items [] = {{self->poll_fd, POLLIN, 0}, {control_fd, POLLIN, 0}};
        poll (items, 2, done ? 1000 : 0);
        if (items [1].revents)
            return false;
        done = cluster_follow_step (self, stint_clock_ms () + APPLY_MS);
    }
    return true;
}

core_t *
cluster_take_core (cluster_t *self)
{
    core_t *core = self->core;
    if (!core)
        cluster_rewind (self);
    self->core = NULL;
    return core;
}
