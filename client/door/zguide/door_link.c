//  door_link: the tasks of one group that the door has taken from the broker
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/zguide/door_link.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/containers/stint_memory.h"
#include "common/os/stint_log.h"
#include "common/os/stint_require.h"
#include "worker/library/stint_worker_key.h"

#define SPARE_US 10000   //  Work that may wait here for each worker
#define SPARE_MAX 32     //  Most tasks that may wait here for each worker
#define PATIENCE_MS 100  //  Longest time that they wait
#define LONG_US 1000000  //  Mean time that is assumed after they have waited

static void
s_connect (door_link_t *self, const door_settings_t *settings)
{
    char host [32] = "";
    char name [64];
    gethostname (host, sizeof host - 1);
    snprintf (name, sizeof name, "%s/door/%d", host, (int) getpid ());
    self->worker = stint_worker_new (settings->broker);
    stint_worker_set_name (self->worker, name);
    stint_worker_set_capacity (self->worker, 0);
    if (settings->key_file
        && stint_worker_set_key (self->worker, settings->key_file) != STINT_OK)
        stint_log (STINT_LOG_WARNING, "door.key",
                   stint_field_text ("why", stint_worker_error (self->worker)));
    stint_status_t status = stint_worker_serve (self->worker, self->group);
    assert (status == STINT_OK);
    stint_worker_start (self->worker);
    self->fd = stint_worker_fd (self->worker);
    stint_require (self->fd >= 0, "stint_worker_fd");
}

//  Tells the broker how many tasks the door can have.

static void
s_set_capacity (door_link_t *self)
{
    uint32_t all = self->count * (1 + self->spare);
    stint_worker_set_capacity (self->worker, all > self->spent ? all - self->spent : 0);
}

void
door_link_resize (door_link_t *self, const door_settings_t *settings, uint32_t count)
{
    self->count = count;
    if (!self->worker && count > 0)
        s_connect (self, settings);
    self->spent = 0;
    if (self->worker)
        s_set_capacity (self);
}

//  Sets how many tasks may wait here for each worker.

static void
s_spare (door_link_t *self, uint32_t spare)
{
    self->spare = spare;
    self->spent = 0;
    s_set_capacity (self);
}

void
door_link_learn (door_link_t *self, int64_t took_ms)
{
    //  A moving mean over about 16 tasks
    int64_t took_us = took_ms * 1000;
    self->mean_us =
        self->mean_us ? self->mean_us + (took_us - self->mean_us) / 16 : took_us;
    int64_t wanted = SPARE_US / (self->mean_us + 1);
    uint32_t spare = wanted < SPARE_MAX ? (uint32_t) wanted : SPARE_MAX;
    //  Small changes are not worth a message to the broker
    if (spare > 2 * self->spare || 2 * spare < self->spare || self->spent > 0)
        s_spare (self, spare);
}

stint_attempt_t *
door_link_next (door_link_t *self)
{
    if (self->attempt_count == 0)
        return NULL;
    stint_attempt_t *attempt = self->attempts [0];
    self->attempt_count--;
    memmove (self->attempts, self->attempts + 1,
             self->attempt_count * sizeof *self->attempts);
    return attempt;
}

static void
s_insert (door_link_t *self, uint32_t at, stint_attempt_t *attempt)
{
    self->attempts =
        stint_grow (self->attempts, self->attempt_count, sizeof *self->attempts);
    memmove (self->attempts + at + 1, self->attempts + at,
             (self->attempt_count - at) * sizeof *self->attempts);
    self->attempts [at] = attempt;
    self->attempt_count++;
}

void
door_link_put_back (door_link_t *self, stint_attempt_t *attempt)
{
    s_insert (self, 0, attempt);
}

static void
s_return_all (door_link_t *self)
{
    while (self->attempt_count > 0) {
        stint_attempt_t *attempt = self->attempts [--self->attempt_count];
        stint_attempt_return (&attempt);
    }
}

//  Asks for fewer tasks, because some wait here for too long. If the door did not ask for
//  more than it has workers, workers are still busy with tasks that were cancelled, which
//  the guide's protocols cannot tell them.

static void
s_relax (door_link_t *self)
{
    if (self->spare > 0) {
        self->mean_us = LONG_US;
        s_spare (self, 0);
        return;
    }
    self->spent += self->attempt_count;
    s_set_capacity (self);
}

//  Logs that the key of the door may not serve the group.

static void
s_complain (door_link_t *self)
{
    self->denied = true;
    stint_log (STINT_LOG_WARNING, "door.denied", stint_field_text ("group", self->group),
               stint_field_text ("why", stint_worker_error (self->worker)),
               stint_field_text ("hint", stint_worker_hint (self->worker)));
}

bool
door_link_turn (door_link_t *self, int64_t now)
{
    if (!self->worker)
        return false;
    stint_attempt_t *attempt;
    while ((attempt = stint_worker_next (self->worker, 0)))
        s_insert (self, self->attempt_count, attempt);
    if (!self->denied && stint_worker_denied (self->worker))
        s_complain (self);
    bool stuck = self->attempt_count > 0 && now - self->handed_at > PATIENCE_MS
                 && self->busy == self->count;
    if (stuck)
        s_relax (self);
    if (self->count == 0 || stuck)
        s_return_all (self);
    return stint_worker_draining (self->worker);
}

void
door_link_close (door_link_t *self)
{
    s_return_all (self);
    stint_worker_destroy (&self->worker);
    free (self->attempts);
    self->attempts = NULL;
}
