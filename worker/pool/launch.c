//  launch: asks the broker for the workers that a pool has launched elsewhere
//  SPDX-License-Identifier: MPL-2.0

#include "worker/pool/launch.h"
#include "client/library/stint_client_admin.h"
#include "client/library/stint_client_key.h"
#include "common/containers/stint_memory.h"
#include "common/proto/stint_fields.h"
#include "common/proto/stint_pack.h"
#include "common/text/stint_text.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LOOK_MS 1000            //  Interval of the queries
#define ANSWER_MS 1000          //  Timeout of a query
#define ANSWER_ITEMS (1 << 20)  //  Limit of values in an answer

struct launch {
    stint_client_t *client;  //  Client that queries the broker
    const char *name;        //  Name of the pool
    bool *there;             //  For each worker, whether the broker knows it
    uint32_t most;           //  Largest number of workers
    bool stopping;           //  The workers must drain
    bool lost;               //  The broker was unreachable since the last query
    int64_t deadline;        //  Time of the next query
};

launch_t *
launch_new (const char *endpoint, const char *key_file, const char *name, uint32_t most)
{
    launch_t *self = stint_make (1, sizeof (launch_t));
    *self = (launch_t){.client = stint_client_new (endpoint),
                       .name = name,
                       .there = stint_make (most, sizeof (bool)),
                       .most = most,
                       .deadline = INT64_MIN};
    //  An invalid key was already reported for the worker
    stint_client_set_key (self->client, key_file);
    stint_client_set_timeout (self->client, ANSWER_MS);
    return self;
}

void
launch_destroy (launch_t **self_p)
{
    launch_t *self = *self_p;
    if (!self)
        return;
    stint_client_destroy (&self->client);
    free (self->there);
    free (self);
    *self_p = NULL;
}

//  Returns the number in the name of one of the pool's workers, or 0 for other workers.

static uint32_t
s_number (const launch_t *self, stint_bytes_t name)
{
    uint64_t number;
    size_t size = strlen (self->name);
    bool own = name.size > size && memcmp (name.data, self->name, size) == 0
               && name.data [size] == '/'
               && stint_text_number (stint_text_skip (name, size + 1), self->most, &number);
    return own ? (uint32_t) number : 0;
}

//  Reads the broker's description of a worker.

static void
s_read_worker (launch_t *self, stint_bytes_t worker)
{
    stint_reader_t reader = stint_reader_of (worker);
    uint32_t number = stint_read_find (&reader, FIELD_NAME)
                          ? s_number (self, stint_read_bytes (&reader))
                          : 0;
    if (number)
        self->there [number - 1] = true;
}

//  Asks the broker for all workers. Returns false if the broker does not answer.

static bool
s_look (launch_t *self)
{
    stint_bytes_t state;
    stint_query_t query = {.what = "workers"};
    memset (self->there, 0, self->most * sizeof (bool));
    if (stint_client_query (self->client, &query, &state) != STINT_OK
        || !stint_pack_valid (state, ANSWER_ITEMS))
        return false;
    stint_reader_t reader = stint_reader_of (state);
    bool found = stint_read_find (&reader, FIELD_WORKERS);
    for (uint32_t left = found ? stint_read_array (&reader) : 0; left > 0; left--)
        s_read_worker (self, stint_read_skip (&reader));
    return !reader.bad;
}

static void
s_drain (launch_t *self)
{
    for (uint32_t index = 0; index < self->most; index++) {
        char name [80];
        uint64_t count = 0;
        if (!self->there [index])
            continue;
        snprintf (name, sizeof name, "%s/%u", self->name, index + 1);
        stint_client_worker_drain (self->client, name, 0, &count);
    }
}

void
launch_turn (launch_t *self, pool_t *pool, bool connected, int64_t now)
{
    self->lost |= !connected;
    if (now < self->deadline)
        return;
    self->deadline = now + LOOK_MS;
    bool answered = connected && s_look (self);
    if (self->lost || !answered)
        pool_see (pool, NULL, now);
    self->lost = !answered;
    if (answered)
        pool_see (pool, self->there, now);
    if (answered && self->stopping)
        s_drain (self);
}

void
launch_stop (launch_t *self)
{
    self->stopping = true;
    self->deadline = INT64_MIN;
}

int64_t
launch_deadline (const launch_t *self)
{
    return self->deadline;
}
