//  proxy_spare: tasks that have arrived from the broker, and that no peer has yet
//  SPDX-License-Identifier: MPL-2.0
//
//  The tasks for one take may come in several messages, and the take is answered with those
//  that are there. The others wait a moment for the next take, because a return would make
//  the broker send them again.

#include "client/shared/proxy/proxy_worker.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_clock.h"

#define SPARE_MS 100  //  Longest time that a task waits here

void
proxy_spare_add (proxy_worker_t *self, stint_packet_t **packet_p)
{
    if (self->spare)
        self->last_spare->next = *packet_p;
    else {
        self->spare = *packet_p;
        self->spare_until = stint_clock_ms () + SPARE_MS;
    }
    self->last_spare = *packet_p;
    *packet_p = NULL;
}

static void
s_release_first (proxy_worker_t *self)
{
    stint_packet_t *packet = self->spare;
    self->spare = packet->next;
    stint_dealer_release (&self->dealer, &packet);
}

void
proxy_spare_return (proxy_worker_t *self)
{
    stint_item_t item;
    while (self->spare) {
        if (stint_wire_next (&self->spare->message, &item))
            proxy_worker_return (self, item.id, item.fence);
        else
            s_release_first (self);
    }
}

static proxy_task_t
s_hold (proxy_worker_t *self, const stint_item_t *item, int64_t hold_ms, int64_t now)
{
    int64_t limit_ms = item->delay < INT64_MAX / 2 ? (int64_t) item->delay : 0;
    proxy_held_add (self->held,
                    (proxy_hold_t){.id = item->id,
                                   .fence = item->fence,
                                   .hold_ms = hold_ms,
                                   .limit_at = limit_ms ? now + limit_ms : INT64_MAX,
                                   .bytes = item->body.size + item->terms.size},
                    now);
    stint_shm_link_measure (&self->dealer.route.shm, item->body.size);
    return (proxy_task_t){item->id, item->fence, item->number,
                          limit_ms, item->body,  item->terms};
}

void
proxy_spare_give (proxy_worker_t *self, proxy_wait_t *take, int64_t now)
{
    proxy_task_t *tasks = stint_resize (NULL, take->count * sizeof *tasks);
    uint32_t count = 0;
    size_t bytes = 0;
    stint_item_t item;
    stint_packet_t *packet = self->spare;
    while (packet && count < take->count && bytes < STINT_PAYLOAD_MAX
           && proxy_held_count (self->held) < PROXY_HELD_MAX) {
        if (stint_wire_next (&packet->message, &item)) {
            tasks [count++] = s_hold (self, &item, take->hold_ms, now);
            bytes += item.body.size;
        }
        else
            packet = packet->next;
    }
    if (count > 0)
        proxy_wait_answer (take, &(proxy_answer_t){STINT_OK, "", "", tasks, count});
    free (tasks);
    while (self->spare && (self->spare != packet || packet->message.list_count == 0)) {
        packet = self->spare == packet ? packet->next : packet;
        s_release_first (self);
    }
}
