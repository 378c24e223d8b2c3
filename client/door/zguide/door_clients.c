//  door_clients: the clients of the door, and the services that they use
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/zguide/door_clients.h"

#include <stdlib.h>
#include <string.h>

#include "client/door/zguide/door_body.h"
#include "client/door/zguide/door_name.h"
#include "client/door/zguide/door_outbox.h"
#include "client/door/zguide/door_watch.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_log.h"

//  A service that clients use.

typedef struct {
    char group [DOOR_NAME_SIZE];  //  Name of its group
    door_lane_t *lane;            //  Pushes its requests
    uint64_t open;                //  Requests without an answer
    int64_t used_at;              //  When the last request came
} service_t;

struct door_clients {
    const door_settings_t *settings;  //  Borrowed
    const char *pirates;              //  Group of requests without a service; borrowed
    door_mail_t *answers;             //  Requests that come back
    door_outbox_t *outbox;            //  Sends replies
    door_watch_t *watch;              //  Answers mmi.service
    service_t services [DOOR_SERVICES_MAX];  //  All services
    uint16_t count;                          //  Number of services
};

door_clients_t *
door_clients_new (const door_settings_t *settings, const char *pirates,
                  void *const routers [2])
{
    door_clients_t *self = stint_make (1, sizeof *self);
    self->settings = settings;
    self->pirates = pirates;
    self->answers = door_mail_new ();
    self->outbox = door_outbox_new (routers);
    self->watch = door_watch_new (settings, self->answers);
    if (!self->watch)
        door_clients_destroy (&self);
    return self;
}

void
door_clients_destroy (door_clients_t **self_p)
{
    door_clients_t *self = *self_p;
    if (!self)
        return;
    //  All threads end at the same time: each may wait for the broker
    for (uint16_t at = 0; at < self->count; at++)
        door_mail_stop (door_lane_mail (self->services [at].lane));
    for (uint16_t at = 0; at < self->count; at++)
        door_lane_destroy (&self->services [at].lane);
    door_watch_destroy (&self->watch);
    door_outbox_destroy (&self->outbox);
    door_mail_destroy (&self->answers);
    free (self);
    *self_p = NULL;
}

//  ---------------------------------------------------------------------------------
//  Requests

//  Returns the place for a new service: a free one, or that of the service that was not
//  used for the longest time and has no open request. Returns null if there is none.

static service_t *
s_place (door_clients_t *self)
{
    if (self->count < DOOR_SERVICES_MAX)
        return &self->services [self->count++];
    service_t *oldest = NULL;
    for (uint16_t at = 0; at < self->count; at++) {
        service_t *service = &self->services [at];
        if (service->open == 0 && (!oldest || service->used_at < oldest->used_at))
            oldest = service;
    }
    if (oldest)
        door_lane_destroy (&oldest->lane);
    return oldest;
}

//  Returns the service of a group, or null if there are too many.

static service_t *
s_find (door_clients_t *self, const char *group)
{
    for (uint16_t at = 0; at < self->count; at++)
        if (strcmp (self->services [at].group, group) == 0)
            return &self->services [at];
    service_t *service = s_place (self);
    if (!service)
        return NULL;
    *service = (service_t){.lane = door_lane_new (self->settings, group, self->answers)};
    memcpy (service->group, group, strlen (group) + 1);
    return service;
}

//  Creates a request from a message. The reply begins with the envelope of the message, and
//  for MDP with its header.

static door_request_t *
s_request (int side, const door_message_t *message, const door_speech_t *speech)
{
    stint_bytes_t head [DOOR_HEAD_MAX];
    size_t count = 0, size;
    head [count++] = message->id;
    for (size_t at = 0; at < speech->envelope; at++)
        head [count++] = message->bytes [at];
    if (speech->named) {
        head [count++] = stint_bytes_of (DOOR_MDP_CLIENT);
        head [count++] = speech->service;
    }
    for (size_t at = 0; at < count; at++)
        if (head [at].size > UINT8_MAX)
            return NULL;
    uint8_t *body = door_body_join (speech->body, speech->body_count, &size);
    return door_request_new ((uint8_t) side, head, count, body, size);
}

static void
s_drop (const char *group, const char *why)
{
    stint_log (STINT_LOG_WARNING, "request.dropped", stint_field_text ("group", group),
               stint_field_text ("why", why));
}

//  Answers a request for a service of the door itself (ZeroMQ RFC 8).

static void
s_inquire (door_clients_t *self, door_request_t *request, stint_bytes_t service)
{
    request->lane = DOOR_SERVICES_MAX;
    if (service.size == 11 && memcmp (service.data, "mmi.service", 11) == 0) {
        if (door_mail_bytes (door_watch_mail (self->watch)) < DOOR_WAITING_MAX)
            door_mail_put (door_watch_mail (self->watch), &request);
        else
            door_request_destroy (&request);
        return;
    }
    door_request_answer (request, stint_bytes_of ("501"));
    door_outbox_put (self->outbox, &request);
}

//  Finds the group of a request, and logs if it has another name than the service.

static void
s_name (const door_clients_t *self, const door_speech_t *speech, char *group)
{
    if (!speech->named)
        memcpy (group, self->pirates, strlen (self->pirates) + 1);
    else if (!door_name_group (speech->service, group))
        stint_log (STINT_LOG_INFO, "service.renamed",
                   stint_field_bytes ("service", speech->service),
                   stint_field_text ("group", group));
}

void
door_clients_hear (door_clients_t *self, int64_t now, int side,
                   const door_message_t *message, const door_speech_t *speech)
{
    char group [DOOR_NAME_SIZE];
    door_request_t *request = s_request (side, message, speech);
    if (!request) {
        s_drop ("-", "its service or an address has more than 255 bytes");
        return;
    }
    if (speech->named && speech->service.size > 4
        && memcmp (speech->service.data, "mmi.", 4) == 0) {
        s_inquire (self, request, speech->service);
        return;
    }
    s_name (self, speech, group);
    bool listed = door_name_listed (self->settings->groups, group);
    service_t *service = listed ? s_find (self, group) : NULL;
    if (!listed)
        s_drop (group, "--groups does not name the group");
    else if (!service)
        s_drop (group, "clients use too many services");
    else if (door_mail_bytes (door_lane_mail (service->lane)) > DOOR_WAITING_MAX)
        s_drop (group, "too many requests wait for the broker; is it full, or gone?");
    else {
        request->lane = (uint16_t) (service - self->services);
        service->used_at = now;
        service->open++;
        door_mail_put (door_lane_mail (service->lane), &request);
        return;
    }
    door_request_destroy (&request);
}

//  ---------------------------------------------------------------------------------
//  Replies

int
door_clients_fd (const door_clients_t *self)
{
    return door_mail_fd (self->answers);
}

int64_t
door_clients_turn (door_clients_t *self, int64_t now)
{
    door_requests_t answers = STAILQ_HEAD_INITIALIZER (answers);
    door_mail_take (self->answers, &answers);
    while (!STAILQ_EMPTY (&answers)) {
        door_request_t *request = STAILQ_FIRST (&answers);
        STAILQ_REMOVE_HEAD (&answers, link);
        if (request->lane < DOOR_SERVICES_MAX)
            self->services [request->lane].open--;
        if (request->state == DOOR_ANSWERED)
            door_outbox_put (self->outbox, &request);
        else
            door_request_destroy (&request);
    }
    return door_outbox_turn (self->outbox, now);
}
