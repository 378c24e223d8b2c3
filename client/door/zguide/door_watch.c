//  door_watch: the thread that asks the broker which services have workers
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/zguide/door_watch.h"

#include <poll.h>
#include <pthread.h>
#include <stdlib.h>

#include "client/door/zguide/door_name.h"
#include "client/library/stint_client_key.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_log.h"
#include "common/os/stint_require.h"
#include "common/proto/stint_fields.h"

#define ANSWER_MS 1000  //  Longest time for an answer of the broker
#define LOOK_MS 2000    //  Time between two looks at the broker

struct door_watch {
    pthread_t thread;        //  The thread
    door_mail_t *in;         //  Requests for mmi.service
    door_mail_t *out;        //  Answered requests; borrowed
    stint_client_t *client;  //  Connection to the broker
    const char *groups;      //  Groups that peers may use; null: all; borrowed
    bool told;               //  The state of the broker was logged
    bool gone;               //  The state that was logged: it does not answer
};

//  Logs whether the broker answers, if that has changed.

static void
s_tell (door_watch_t *self, stint_status_t status)
{
    bool gone = status != STINT_OK;
    if (self->told && gone == self->gone)
        return;
    const char *hint = stint_client_hint (self->client);
    if (gone)
        stint_log (STINT_LOG_WARNING, "broker.gone",
                   stint_field_text ("why", stint_client_error (self->client)),
                   *hint ? stint_field_text ("hint", hint) : stint_field_end ());
    else
        stint_log (STINT_LOG_INFO, "broker.found",
                   stint_field_text ("endpoint", stint_client_broker (self->client)));
    self->told = true;
    self->gone = gone;
}

//  Answers a request, whose body is the name of a service.

static void
s_answer (door_watch_t *self, door_request_t *request)
{
    char group [DOOR_NAME_SIZE];
    uint64_t slots;
    door_name_group ((stint_bytes_t){request->body, request->size}, group);
    stint_status_t status = door_lane_ask (self->client, group, FIELD_SLOTS, &slots);
    if (!door_name_listed (self->groups, group))
        slots = 0;
    s_tell (self, status);
    if (status == STINT_OK)
        door_request_answer (request, stint_bytes_of (slots > 0 ? "200" : "404"));
    door_mail_put (self->out, &request);
}

static void *
s_run (void *argument)
{
    door_watch_t *self = argument;
    struct pollfd item = {.fd = door_mail_fd (self->in), .events = POLLIN};
    while (!door_mail_stopped (self->in)) {
        door_requests_t requests = STAILQ_HEAD_INITIALIZER (requests);
        s_tell (self, stint_client_ping (self->client, NULL));
        poll (&item, 1, LOOK_MS);
        door_mail_take (self->in, &requests);
        while (!STAILQ_EMPTY (&requests)) {
            door_request_t *request = STAILQ_FIRST (&requests);
            STAILQ_REMOVE_HEAD (&requests, link);
            s_answer (self, request);
        }
    }
    return NULL;
}

door_watch_t *
door_watch_new (const door_settings_t *settings, door_mail_t *out)
{
    stint_client_t *client = door_lane_client (settings);
    if (!client)
        return NULL;
    stint_client_set_timeout (client, ANSWER_MS);
    door_watch_t *self = stint_make (1, sizeof *self);
    self->client = client;
    self->groups = settings->groups;
    self->in = door_mail_new ();
    self->out = out;
    errno = pthread_create (&self->thread, NULL, s_run, self);
    stint_require (errno == 0, "pthread_create");
    return self;
}

void
door_watch_destroy (door_watch_t **self_p)
{
    door_watch_t *self = *self_p;
    if (!self)
        return;
    door_mail_stop (self->in);
    pthread_join (self->thread, NULL);
    stint_client_destroy (&self->client);
    door_mail_destroy (&self->in);
    free (self);
    *self_p = NULL;
}

door_mail_t *
door_watch_mail (const door_watch_t *self)
{
    return self->in;
}
