//  door_lane: the thread that pushes the requests for one group as tasks
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/zguide/door_lane.h"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "client/library/stint_client_batch.h"
#include "client/library/stint_client_key.h"
#include "client/shared/print/answer.h"
#include "common/containers/stint_index.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_log.h"
#include "common/os/stint_require.h"
#include "common/os/stint_say.h"

#define OPEN_MS 2000         //  Longest time to open a batch
#define PUSH_MS 100          //  Longest time to wait until a push has room
#define WAIT_MS 1000         //  Longest time without a look at everything
#define RING_LEAST 256       //  Requests that the ring has room for at first
#define OPEN_MAX (1u << 22)  //  Most requests without a result
#define TURN_MAX 1024        //  Most pushes before a look at the results
#define FAILED_MAX 100       //  Most failed tasks that the broker keeps for a batch

struct door_lane {
    pthread_t thread;                  //  The thread
    const door_settings_t *settings;   //  Borrowed
    char group [STINT_GROUP_MAX + 1];  //  Name of the group
    door_mail_t *in;                   //  Requests to push
    door_mail_t *out;                  //  Answered requests; borrowed

    //  Used only by the thread
    stint_client_t *client;   //  Connection to the broker
    stint_batch_t *batch;     //  Batch of all tasks; null: not open
    door_requests_t waiting;  //  Requests to push, oldest first
    door_request_t **ring;    //  Pushed requests, by their places in the batch
    uint32_t mask;            //  Size of the ring minus 1
    uint32_t first;           //  Place of the oldest request in the ring
    uint32_t next;            //  Place of the next push
    uint32_t open;            //  Pushed requests without a result
    uint32_t open_max;        //  Most of them: the group has room for twice as many
    uint32_t failed;          //  Failed and cancelled tasks of the batch
    uint32_t failed_max;      //  Most of them that the broker keeps
    uint64_t sender;          //  Hash of the client whose key the next push has
    bool refused;             //  The broker answers, but did not open the batch
};

stint_client_t *
door_lane_client (const door_settings_t *settings)
{
    stint_client_t *client = stint_client_new (settings->broker);
    if (!settings->key_file
        || stint_client_set_key (client, settings->key_file) == STINT_OK)
        return client;
    stint_say ("stint-door: %s", stint_client_error (client));
    stint_client_destroy (&client);
    return NULL;
}

stint_status_t
door_lane_ask (stint_client_t *client, const char *group, const char *name,
               uint64_t *number)
{
    stint_bytes_t answer;
    stint_query_t query = {.what = "groups", .group = group};
    stint_status_t status = stint_client_query (client, &query, &answer);
    *number = 0;
    if (status == STINT_ERR_NOT_FOUND)
        return STINT_OK;
    if (status == STINT_OK)
        *number = answer_number (answer_first (answer, FIELD_GROUPS), name);
    return status;
}

//  ---------------------------------------------------------------------------------
//  Requests that have become tasks

static void
s_grow (door_lane_t *self)
{
    uint32_t size = 2 * (self->mask + 1);
    door_request_t **ring = stint_make (size, sizeof *ring);
    for (uint32_t place = self->first; place != self->next; place++)
        ring [place & (size - 1)] = self->ring [place & self->mask];
    free (self->ring);
    self->ring = ring;
    self->mask = size - 1;
}

//  Keeps a request until its result comes. The broker has the payload.

static void
s_keep (door_lane_t *self, door_request_t *request)
{
    if (self->next - self->first > self->mask)
        s_grow (self);
    free (request->body);
    request->body = NULL;
    request->size = 0;
    self->ring [self->next++ & self->mask] = request;
    self->open++;
}

//  Removes the request at a place of the batch from the ring. Returns null if there is
//  none.

static door_request_t *
s_release (door_lane_t *self, uint32_t place)
{
    if (place - self->first >= self->next - self->first)
        return NULL;
    door_request_t *request = self->ring [place & self->mask];
    self->ring [place & self->mask] = NULL;
    self->open -= request != NULL;
    while (self->first != self->next && !self->ring [self->first & self->mask])
        self->first++;
    return request;
}

//  Sends back all requests without a result: their clients repeat them.

static void
s_forget (door_lane_t *self)
{
    for (; self->first != self->next; self->first++) {
        door_request_t *request = self->ring [self->first & self->mask];
        if (request)
            door_mail_put (self->out, &request);
    }
    self->open = 0;
}

//  ---------------------------------------------------------------------------------
//  The batch

//  Finds out how many requests may be open. The broker would never accept a push with more
//  tasks than the group can hold.

static void
s_find_limits (door_lane_t *self)
{
    uint64_t most;
    door_lane_ask (self->client, self->group, FIELD_MAX_TASKS, &most);
    self->open_max = most == 0 || most / 2 > OPEN_MAX ? OPEN_MAX
                     : most == 1                      ? 1
                                                      : (uint32_t) (most / 2);
    self->failed_max = self->open_max / 2 < FAILED_MAX ? self->open_max / 2 : FAILED_MAX;
}

static void
s_open (door_lane_t *self)
{
    char name [STINT_GROUP_MAX + 1];
    snprintf (name, sizeof name, "door-%016llx",
              (unsigned long long) stint_dealer_random ());
    stint_client_set_timeout (self->client, OPEN_MS);
    self->batch = stint_batch_open (self->client, self->group, name);
    if (self->batch)
        s_find_limits (self);
    stint_client_set_timeout (self->client, PUSH_MS);
    if (self->batch) {
        self->batch->keeps_failed = self->failed_max > 0;
        self->first = self->next = 1;
        self->failed = 0;
        return;
    }
    stint_status_t status = stint_client_failure (self->client);
    self->refused = status != STINT_ERR_UNREACHABLE && status != STINT_ERR_TIMEOUT;
    if (self->refused)
        stint_log (STINT_LOG_WARNING, "door.refused",
                   stint_field_text ("group", self->group),
                   stint_field_text ("why", stint_client_error (self->client)));
}

//  Seals the batch and closes it. The broker can then delete its failed tasks, which would
//  otherwise fill the group.

static void
s_seal (door_lane_t *self)
{
    stint_batch_seal (self->batch);
    stint_batch_close (&self->batch);
}

//  Counts a failed task. A batch with many of them ends when it has no open request. Until
//  then the broker keeps no more of them.

static void
s_count_failed (door_lane_t *self)
{
    if (++self->failed >= self->failed_max)
        self->batch->keeps_failed = false;
}

//  Ends a batch that cannot continue, for example because its tasks were deleted.

static void
s_abandon (door_lane_t *self)
{
    stint_log (STINT_LOG_WARNING, "door.forgotten", stint_field_text ("group", self->group),
               stint_field_number ("requests", self->next - self->first),
               stint_field_text ("why", stint_client_error (self->client)));
    s_forget (self);
    stint_batch_close (&self->batch);
}

//  Gives the next push the key of its client: tasks with different keys take turns, so that
//  a client with thousands of requests does not delay the others.

static void
s_set_terms (door_lane_t *self, const door_request_t *request)
{
    //  The routing id comes first, after a byte with its length
    uint64_t sender =
        stint_index_text (request->head, 1u + request->head [0], request->side);
    if (sender == self->sender)
        return;
    char key [24];
    snprintf (key, sizeof key, "client-%08x", (unsigned) sender);
    stint_terms_t terms = {.expires = self->settings->expires_ms, .key = key};
    stint_client_set_terms (self->client, &terms);
    self->sender = sender;
}

//  Pushes the next request. Returns false if it has to wait.

static bool
s_push (door_lane_t *self)
{
    door_request_t *request = STAILQ_FIRST (&self->waiting);
    if (!request || self->open >= self->open_max || self->next - self->first >= OPEN_MAX)
        return false;
    s_set_terms (self, request);
    stint_bytes_t payload = {request->body, request->size};
    stint_status_t status = payload.size > STINT_PAYLOAD_MAX
                                ? STINT_ERR_INVALID
                                : stint_batch_push (self->batch, payload);
    if (status != STINT_OK && payload.size <= STINT_PAYLOAD_MAX) {
        if (stint_batch_state (self->batch) != STINT_OK)
            s_abandon (self);
        return false;
    }
    STAILQ_REMOVE_HEAD (&self->waiting, link);
    if (status == STINT_OK)
        s_keep (self, request);
    else {
        stint_log (STINT_LOG_WARNING, "door.too_large",
                   stint_field_text ("group", self->group),
                   stint_field_number ("bytes", request->size));
        door_mail_put (self->out, &request);
    }
    return true;
}

static void
s_deliver (door_lane_t *self, const stint_result_t *result)
{
    door_request_t *request = s_release (self, result->number);
    if (!request)
        return;
    if (result->state == STINT_DONE)
        door_request_answer (request, result->result);
    else
        s_count_failed (self);
    if (result->state == STINT_DEAD)
        stint_log (STINT_LOG_WARNING, "door.failed",
                   stint_field_text ("group", self->group),
                   stint_field_number ("task", result->id),
                   stint_field_bytes ("why", result->result));
    door_mail_put (self->out, &request);
}

//  Returns true if there is something to do besides waiting for the broker. New requests
//  are left in the mailbox, whose size is limited, until the earlier ones are pushed.

static bool
s_is_woken (void *argument)
{
    const door_lane_t *self = argument;
    struct pollfd item = {.fd = door_mail_fd (self->in), .events = POLLIN};
    return self->batch->first || self->batch->failed != STINT_OK
           || self->client->pushes.batch_status != STINT_OK
           || (STAILQ_EMPTY (&self->waiting) && poll (&item, 1, 0) > 0);
}

//  Waits until a result or a request comes. The open push is sent at once.

static void
s_wait (door_lane_t *self)
{
    bool stuck = !STAILQ_EMPTY (&self->waiting);
    struct pollfd item = {.fd = door_mail_fd (self->in), .events = POLLIN};
    if (!self->batch) {
        poll (&item, !stuck, stuck && !self->refused ? PUSH_MS : WAIT_MS);
        return;
    }
    int64_t deadline = stint_client_begin (self->client, stuck ? PUSH_MS : WAIT_MS);
    self->batch->urgent = true;
    self->client->dealer.wake = stuck ? 0 : item.fd;
    stint_client_until (self->client, s_is_woken, self, deadline);
    self->client->dealer.wake = 0;
    self->batch->urgent = false;
}

static void
s_turn (door_lane_t *self)
{
    stint_result_t result;
    if (STAILQ_EMPTY (&self->waiting))
        door_mail_take (self->in, &self->waiting);
    if (!self->batch && !STAILQ_EMPTY (&self->waiting))
        s_open (self);
    int pushed = 0;
    while (self->batch && pushed < TURN_MAX && s_push (self))
        pushed++;
    while (self->batch && stint_batch_next (self->batch, 0, &result) == STINT_OK)
        s_deliver (self, &result);
    if (self->batch && stint_batch_state (self->batch) != STINT_OK)
        s_abandon (self);
    if (self->batch && self->failed_max > 0 && self->failed >= self->failed_max
        && self->open == 0)
        s_seal (self);
    if (pushed < TURN_MAX)
        s_wait (self);
}

static void *
s_run (void *argument)
{
    door_lane_t *self = argument;
    self->client = door_lane_client (self->settings);
    if (!self->client)
        return NULL;
    while (!door_mail_stopped (self->in))
        s_turn (self);
    if (self->batch)
        s_seal (self);
    s_forget (self);
    door_requests_clear (&self->waiting);
    stint_client_destroy (&self->client);
    return NULL;
}

//  ---------------------------------------------------------------------------------
//  For the thread of the sockets

door_lane_t *
door_lane_new (const door_settings_t *settings, const char *group, door_mail_t *out)
{
    door_lane_t *self = stint_make (1, sizeof *self);
    self->settings = settings;
    snprintf (self->group, sizeof self->group, "%s", group);
    self->in = door_mail_new ();
    self->out = out;
    STAILQ_INIT (&self->waiting);
    self->ring = stint_make (RING_LEAST, sizeof (door_request_t *));
    self->mask = RING_LEAST - 1;
    errno = pthread_create (&self->thread, NULL, s_run, self);
    stint_require (errno == 0, "pthread_create");
    return self;
}

void
door_lane_destroy (door_lane_t **self_p)
{
    door_lane_t *self = *self_p;
    if (!self)
        return;
    door_mail_stop (self->in);
    pthread_join (self->thread, NULL);
    door_mail_destroy (&self->in);
    free (self->ring);
    free (self);
    *self_p = NULL;
}

door_mail_t *
door_lane_mail (const door_lane_t *self)
{
    return self->in;
}
