//  proxy_hear: what the broker says to a worker of the proxy
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/print/answer.h"
#include "client/shared/proxy/proxy_worker.h"
#include "common/os/stint_clock.h"
#include "common/proto/stint_error.h"
#include "common/text/stint_text.h"

#define TURN_MAX 64  //  Most messages in one turn

//  Handles REVOKE and STALE.

static void
s_on_loss (proxy_worker_t *self, stint_message_t *message)
{
    stint_item_t item;
    proxy_wait_t *end;
    proxy_spare_return (self);  //  The attempts may be among them
    while (stint_wire_next (message, &item)) {
        proxy_held_remove (self->held, proxy_held_find (self->held, item.id, item.fence));
        TAILQ_FOREACH (end, &self->ends, link)
        {
            end->stale |= end->item.id == item.id && end->item.fence == item.fence;
        }
    }
}

static void
s_on_accepted (proxy_worker_t *self, uint64_t request)
{
    if (request == self->ping) {
        self->ping = 0;
        self->pings++;
    }
    for (proxy_wait_t *end = TAILQ_FIRST (&self->ends), *next; end; end = next) {
        next = TAILQ_NEXT (end, link);
        if (end->request != request)
            continue;
        proxy_wait_tell (end, end->stale ? STINT_ERR_NOT_FOUND : STINT_OK,
                         end->stale ? NULL : "");
        proxy_wait_remove (end, &self->ends);
    }
}

//  Adopts one page of the tasks that the broker has given to the worker's identity.

static void
s_adopt (proxy_worker_t *self, stint_bytes_t answer)
{
    int64_t now = stint_clock_ms ();
    stint_bytes_t tasks = answer_elements (answer, "tasks"), task;
    while (answer_next (&tasks, &task) && proxy_held_count (self->held) < PROXY_HELD_MAX)
        proxy_held_add (self->held,
                        (proxy_hold_t){.id = answer_number (task, "task"),
                                       .fence = answer_number (task, "fence"),
                                       .hold_ms = self->hold_ms,
                                       .limit_at = INT64_MAX,
                                       .bytes = answer_number (task, "payload")},
                        now);
    self->query = 0;
    self->adopted = !answer_continues (answer, &self->after);
}

static void
s_on_error (proxy_worker_t *self, const stint_message_t *message)
{
    char text [256];
    stint_text_copy_line (text, sizeof text, message->text);
    if (stint_text_is (message->error, "stopping"))
        stint_dealer_lose (&self->dealer);
    else if (self->query && message->request == self->query
             && stint_text_is (message->error, "unknown"))
        self->adopted = true;
    else
        proxy_worker_fail (self,
                           message->command == STP_FULL
                               ? STINT_ERR_FULL
                               : stint_error_status (message->error),
                           text, "");
}

void
proxy_hear (proxy_worker_t *self)
{
    stint_packet_t *packet;
    for (int count = 0;
         count < TURN_MAX && !self->over && (packet = stint_dealer_receive (&self->dealer));
         count++) {
        stint_message_t *message = &packet->message;
        if (message->command == STP_TASK)
            proxy_spare_add (self, &packet);
        else if (message->command == STP_REVOKE || message->command == STP_STALE)
            s_on_loss (self, message);
        else if (message->command == STP_ACCEPTED && message->request)
            s_on_accepted (self, message->request);
        else if (message->command == STP_STATE && self->query
                 && message->request == self->query)
            s_adopt (self, message->fields);
        else if (message->command == STP_ERROR || message->command == STP_FULL)
            s_on_error (self, message);
        else if (message->command == STP_DRAIN)
            self->draining = true;
        stint_dealer_release (&self->dealer, &packet);
    }
}
