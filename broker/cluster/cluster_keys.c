//  cluster_keys: shares the keys of clients between the brokers of a cluster
//  SPDX-License-Identifier: MPL-2.0

#include "broker/cluster/cluster_keys.h"

#include "broker/cluster/auth_share.h"
#include "broker/cluster/cluster_inside.h"
#include "broker/core/core_access.h"
#include "common/containers/stint_memory.h"
#include "common/net/stint_key_news.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zmq.h>

#define CHANGE 8                        //  In the place of a replica_command_t
#define FIELDS 7                        //  Elements of a change
#define VERSION 1                       //  Of its format
#define WAITING_MAX ((size_t) 4 << 20)  //  Bytes of changes that wait for the core
#define TELL_MS 100                     //  Time between two looks at the other brokers

struct cluster_keys {
    char *folder;            //  Folder of the files
    auth_share_t *share;     //  Compares them with the table
    stint_writer_t waiting;  //  Changes that other brokers have sent to this leader
    int64_t tell_at;         //  When to look again which brokers have which changes
};

cluster_keys_t *
cluster_keys_new (const char *folder)
{
    if (!folder)
        return NULL;
    cluster_keys_t *self = stint_make (1, sizeof *self);
    self->folder = stint_copy (folder);
    self->share = auth_share_new (folder);
    return self;
}

void
cluster_keys_destroy (cluster_keys_t **self_p)
{
    cluster_keys_t *self = *self_p;
    if (!self)
        return;
    auth_share_destroy (&self->share);
    stint_writer_clear (&self->waiting);
    free (self->folder);
    free (self);
    *self_p = NULL;
}

uint64_t
cluster_keys_has (const cluster_keys_t *self)
{
    return self ? auth_share_has (self->share) : 0;
}

//  ---------------------------------------------------------------------------------
//  Changes on their way to the leader

static void
s_pack (const record_access_t *change, stint_writer_t *out)
{
    stint_write_array (out, FIELDS);
    stint_write_number (out, VERSION);
    stint_write_number (out, CHANGE);
    stint_write_number (out, change->state);
    stint_write_signed (out, change->at);
    stint_write_bytes (out, change->name);
    stint_write_bytes (out, change->halves);
    stint_write_bytes (out, change->text);
}

//  Reads a change, which borrows the bytes. Returns false if it is none.

static bool
s_unpack (stint_reader_t *reader, record_access_t *change)
{
    *change = RECORD (ACCESS);
    if (stint_read_array (reader) != FIELDS || stint_read_number (reader) != VERSION
        || stint_read_number (reader) != CHANGE)
        return false;
    change->state = stint_read_number (reader);
    change->at = stint_read_signed (reader);
    change->name = stint_read_bytes (reader);
    change->halves = stint_read_bytes (reader);
    change->text = stint_read_bytes (reader);
    return !reader->bad && change->at >= 0 && !access_check (change);
}

bool
cluster_take_key (cluster_t *cluster, stint_bytes_t header)
{
    record_access_t change;
    cluster_keys_t *self = cluster->keys;
    stint_reader_t reader = stint_reader_of (header);
    if (!stint_pack_valid (header, 2 * FIELDS) || !s_unpack (&reader, &change))
        return false;
    if (self && cluster_leads (cluster) && self->waiting.size < WAITING_MAX)
        stint_write_raw (&self->waiting, header);
    return true;
}

//  A core, and where its changes go.

typedef struct {
    cluster_t *cluster;
    core_t *core;
    int64_t now;  //  Time of the core; 0: this broker does not serve
} s_target_t;

//  Sends a change to the leader, if its version knows them.

static void
s_send (cluster_t *cluster, const record_access_t *change)
{
    const discovery_t *discovery = &cluster->discovery;
    uint64_t leader = replica_leader (cluster->replica);
    const char *address = cluster_leader (cluster);
    int64_t now = stint_clock_ms ();
    if (!address || cluster_leads (cluster))
        return;
    address = discovery_where (discovery, leader, address, now);
    const discovery_hello_t *known = discovery_find (discovery, address, now);
    if (!known || known->records < RECORD_ACCESS)
        return;
    stint_writer_t out = {NULL, 0, 0};
    s_pack (change, &out);
    stint_bytes_t header = stint_writer_bytes (&out);
    cluster_link_send (cluster->link, address, false, &header, 1);
    stint_writer_clear (&out);
}

static void
s_on_offer (void *argument, const record_access_t *change)
{
    const s_target_t *target = argument;
    if (target->now)
        core_offer_access (target->core, target->now, change);
    else
        s_send (target->cluster, change);
}

//  Passes the changes of other brokers to the core.

static void
s_take_waiting (cluster_keys_t *self, const s_target_t *target)
{
    stint_reader_t reader = stint_reader_of (stint_writer_bytes (&self->waiting));
    record_access_t change;
    while (target->now && reader.at < reader.end && s_unpack (&reader, &change))
        core_offer_access (target->core, target->now, &change);
    self->waiting.size = 0;
}

//  ---------------------------------------------------------------------------------
//  The news for `stint key`

static void
s_add_change (stint_key_news_t *news, const access_row_t *row)
{
    stint_key_change_t *change = &news->changes [news->change_count++];
    change->revoked = row->revoked;
    change->number = row->revision;
    zmq_z85_encode (change->public_key, row->halves [0], ACCESS_HALF);
}

static void
s_tell (cluster_t *cluster, const access_t *access)
{
    const discovery_t *discovery = &cluster->discovery;
    const members_t *members = replica_members (cluster->replica);
    stint_key_news_t news = {.broker_count = members->count};
    const char *oldest;
    int64_t now = stint_clock_ms ();
    if (members_records (members, &oldest) < RECORD_ACCESS)
        snprintf (news.why, sizeof news.why,
                  "the broker at %s is too old to share keys; upgrade it", oldest);
    for (uint32_t index = 0; index < members->count; index++) {
        const member_t *member = &members->list [index];
        const char *address = discovery_where (discovery, member->id, member->address, now);
        const discovery_hello_t *known = discovery_find (discovery, address, now);
        bool own = member->id == cluster->disk->hard_state.id;
        memcpy (news.brokers [index].address, member->address, sizeof member->address);
        news.brokers [index].change = own     ? cluster_keys_has (cluster->keys)
                                      : known ? known->keys
                                              : 0;
    }
    for (uint32_t slot = 1; slot <= access->rows.used; slot++) {
        const access_row_t *row = &access->rows.pool [slot];
        if (row->name [0] && row->revision + STINT_KEY_NEWS_CHANGES > access->revision)
            s_add_change (&news, row);
    }
    stint_key_news_write (&news, cluster->keys->folder);
}

void
cluster_share_keys (cluster_t *cluster, core_t *core, int64_t now)
{
    static_assert (STINT_KEY_NEWS_BROKERS >= MEMBERS_MAX, "all members fit");
    cluster_keys_t *self = cluster->keys;
    s_target_t target = {cluster, core, now};
    int64_t time = stint_clock_ms ();
    if (!self || !core)
        return;
    s_take_waiting (self, &target);
    if (auth_share_turn (self->share, time, core_access (core), s_on_offer, &target)
        && time >= self->tell_at) {
        self->tell_at = time + TELL_MS;
        s_tell (cluster, core_access (core));
    }
}
