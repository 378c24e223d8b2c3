//  stint_worker_hear: processes the broker's messages to a worker
//  SPDX-License-Identifier: MPL-2.0
//
//  Messages that this worker does not understand are ignored.

#include "common/text/stint_text.h"
#include "worker/library/stint_worker_inside.h"

#include <string.h>

//  Moves attempts from the held to the revoked set, and notifies the caller. Attempts that
//  the worker does not hold are ignored.

static void
s_lose (stint_line_t *self, stint_message_t *message, bool stale)
{
    stint_news_t *news = &self->news;
    stint_item_t item;
    while (stint_wire_next (message, &item)) {
        if (!stint_held_drop (self->held, item.id, item.fence))
            continue;
        stint_held_add (self->revoked, item.id, item.fence);
        stint_refs_add (&news->lost, item.id, item.fence);
        news->stale += stale;
        news->fresh = true;
    }
}

void
stint_link_drop (stint_line_t *self, const stint_refs_t *refs)
{
    for (uint32_t index = 0; index < refs->count; index++) {
        const stint_ref_t *ref = &refs->items [index];
        if (!stint_held_drop (self->held, ref->id, ref->fence))
            stint_held_drop (self->revoked, ref->id, ref->fence);
    }
}

//  Adds the attempts of a TASK message to the held set. Adds none of them, and returns
//  false, if the message is invalid or contains an attempt that the worker already holds.

static bool
s_hold (stint_line_t *self, const stint_parcel_t *parcel)
{
    uint32_t added = 0;
    while (added < parcel->count
           && stint_held_add (self->held, parcel->tasks [added].id,
                              parcel->tasks [added].fence))
        added++;
    if (added == parcel->count)
        return added > 0;
    while (added-- > 0)
        stint_held_drop (self->held, parcel->tasks [added].id, parcel->tasks [added].fence);
    return false;
}

static void
s_give_back (stint_line_t *self, const stint_parcel_t *parcel)
{
    stint_refs_t refs = {NULL, 0, 0};
    for (uint32_t index = 0; index < parcel->count; index++)
        stint_refs_add (&refs, parcel->tasks [index].id, parcel->tasks [index].fence);
    stint_line_return (self, &refs);
    stint_refs_clear (&refs);
}

static void
s_on_task (stint_line_t *self, size_t frame_count)
{
    stint_parcel_t *parcel = stint_parcel_new (self->frames, frame_count);
    if (parcel)
        stint_shm_link_measure (&self->route.shm, parcel->largest);
    bool good = parcel && s_hold (self, parcel);
    if (good && !self->finishing) {
        stint_news_t *news = &self->news;
        *(news->first ? &news->last->next : &news->first) = parcel;
        news->last = parcel;
        news->fresh = true;
        return;
    }
    if (good)
        s_give_back (self, parcel);
    stint_parcel_destroy (&parcel);
}

//  Removes the results with this request number from the list, and returns them, or null.

static stint_outbox_t *
s_take_outbox (stint_line_t *self, uint64_t request)
{
    stint_outbox_t *before = NULL;
    for (stint_outbox_t *outbox = self->first; outbox != self->unsent;
         before = outbox, outbox = outbox->next) {
        if (outbox->request != request)
            continue;
        *(before ? &before->next : &self->first) = outbox->next;
        if (self->last == outbox)
            self->last = before;
        return outbox;
    }
    return NULL;
}

static void
s_on_accepted (stint_line_t *self, const stint_message_t *message)
{
    if (message->request >= READY_REQUESTS) {
        stint_peer_adopt (&self->peer, message->heartbeat, message->liveness);
        stint_route_hear (&self->route, message);
        if (message->request != self->request)
            return;
        self->ready = true;
        self->served = true;
        self->news.denied = false;
        stint_brokers_serve (&self->brokers);
        stint_words_renew (&self->words);
        stint_link_tell (self, true, "");
        return;
    }
    stint_outbox_t *outbox = s_take_outbox (self, message->request);
    if (outbox)
        stint_link_drop (self, &outbox->refs);
    stint_outbox_destroy (&outbox);
}

static void
s_on_heartbeat (stint_line_t *self, const stint_message_t *message)
{
    stint_peer_adopt (&self->peer, message->heartbeat, message->liveness);
    stint_news_t *news = &self->news;
    if (!stint_wire_has (message, 'z')
        || (message->wanted == news->wanted && message->count == news->slots))
        return;
    news->wanted = message->wanted;
    news->slots = message->count;
    news->fresh = true;
}

//  Handles the BYE of a standby, which has ignored all messages of this worker. Returns
//  false for any other BYE.

static bool
s_on_standby (stint_line_t *self, const stint_message_t *message)
{
    char cause [STINT_CAUSE_MAX];
    char hint [STINT_HINT_MAX];
    if (!stint_brokers_bye (&self->brokers, message, cause, sizeof cause, hint,
                            sizeof hint))
        return false;
    stint_link_give_up (self, "%s", cause);
    stint_link_advise (self, "%s", hint);
    stint_link_tell (self, false, cause);
    return true;
}

//  Handles BYE, which the broker sends if it does not know this worker, or when it stops.
//  Sends READY again, but gives up the connection if the last BYE was less than a heartbeat
//  ago. Ignores a BYE while a READY is unanswered, because it refers to an earlier message.
//  But if the READY has been unanswered for long, it was lost, and the connection is given
//  up.

static void
s_on_bye (stint_line_t *self, const stint_message_t *message)
{
    if (s_on_standby (self, message))
        return;
    stint_link_reset_route (self);
    if (!self->ready && self->now >= self->ready_at + self->peer.heartbeat_ms)
        stint_link_give_up (self, "the broker at %s does not answer READY", self->endpoint);
    if (!self->ready)
        return;
    char text [STINT_CAUSE_MAX / 2];
    stint_text_copy_line (text, sizeof text, message->text);
    if (self->bye_at && self->now < self->bye_at + self->peer.heartbeat_ms) {
        stint_link_give_up (self, "the broker at %s closed the connection: %s",
                            self->endpoint,
                            text [0] ? text : "it does not know this worker");
        return;
    }
    self->bye_at = self->now;
    stint_link_tell (self, false,
                     text [0] ? text : "the broker did not know this worker any more");
    stint_link_send_ready (self);
}

//  Handles a missing right. If the worker never had the right, its caller is told. If the
//  worker had the right before, the right may be granted again.

static void
s_on_denied (stint_line_t *self)
{
    self->news.denied = !self->served;
    self->news.fresh = true;
    if (self->key [0])
        stint_link_advise (self,
                           "rights of this key, on the broker's machine: stint key show %s",
                           self->key);
}

//  Handles an ERROR. A refused READY ends the connection. Refused results cannot be
//  recorded, so their tasks are returned to the broker.

static void
s_on_error (stint_line_t *self, const stint_message_t *message)
{
    char code [64];
    char text [STINT_CAUSE_MAX / 2];
    stint_text_copy_line (code, sizeof code, message->error);
    stint_text_copy_line (text, sizeof text, message->text);
    bool about_ready = message->request >= self->request_first || message->request == 0;
    bool denied = about_ready && strcmp (code, "denied") == 0;
    if (denied || (about_ready && !self->ready))
        stint_link_give_up (self, "the broker at %s refuses this worker: %s: %s",
                            self->endpoint, code, text);
    if (denied)
        s_on_denied (self);
    if (about_ready || strcmp (code, "stopping") == 0)
        return;
    stint_outbox_t *outbox = s_take_outbox (self, message->request);
    if (!outbox)
        return;
    stint_link_drop (self, &outbox->refs);
    stint_link_send_return (self, &outbox->refs);
    stint_outbox_destroy (&outbox);
}

//  Handles DRAIN. Notifies the caller with the next news. From now on, the broker is told
//  a capacity of 0, also on a new connection.

static void
s_on_drain (stint_line_t *self)
{
    self->news.draining = true;
    self->news.fresh = true;
    stint_line_set_capacity (self, 0);
}

static void
s_on_peek (stint_line_t *self, stint_message_t *message)
{
    stint_item_t item;
    if (!stint_wire_next (message, &item))
        return;
    stint_peek_t peek = {.id = item.id,
                         .fence = item.fence,
                         .request = message->request,
                         .from = message->after,
                         .error = message->state == 2};
    stint_peeks_add (&self->news.peeks, &peek);
    self->news.fresh = true;
}

//  Handles an answer about shared memory or a direct connection. A MEMORY with places is
//  still there if they are wrong. Then the connection is replaced, so that the broker gives
//  the tasks to other workers.

static void
s_on_route (stint_line_t *self, const stint_message_t *message)
{
    if (message->list_count > 0)
        stint_link_give_up (self, "the broker at %s names a payload that is not there",
                            self->endpoint);
    stint_route_hear (&self->route, message);
    stint_link_watch_route (self);
}

static void
s_on_message (stint_line_t *self, stint_message_t *message)
{
    switch (message->command) {
        case STP_ACCEPTED:
            s_on_accepted (self, message);
            break;
        case STP_HEARTBEAT:
            s_on_heartbeat (self, message);
            break;
        case STP_REVOKE:
            s_lose (self, message, false);
            break;
        case STP_STALE:
            s_lose (self, message, true);
            break;
        case STP_BYE:
            s_on_bye (self, message);
            break;
        case STP_ERROR:
            s_on_error (self, message);
            break;
        case STP_DRAIN:
            s_on_drain (self);
            break;
        case STP_PEEK:
            s_on_peek (self, message);
            break;
        case STP_MEMORY:
        case STP_DIRECT:
            s_on_route (self, message);
            break;
        case STP_TASK:
        case STP_PUSH:
        case STP_BATCH:
        case STP_COLLECT:
        case STP_CANCEL:
        case STP_GROUP:
        case STP_QUERY:
        case STP_WORKER:
        case STP_CLUSTER:
        case STP_BACKUP:
        case STP_RETRY:
        case STP_DROP:
        case STP_SCHEDULE:
        case STP_LOCK:
        case STP_STEP:
        case STP_MARK:
        case STP_READY:
        case STP_CREDIT:
        case STP_RESULT:
        case STP_RETURN:
        case STP_PROGRESS:
        case STP_WRITTEN:
        case STP_OUTCOME:
        case STP_STATE:
        case STP_FULL:
        default:
            break;
    }
}

static void
s_on_frames (stint_line_t *self, size_t frame_count)
{
    const stint_bytes_t *header = &self->bytes [0];
    if (header->size >= 5 && header->data [4] == STP_TASK) {
        s_on_task (self, frame_count);
        return;
    }
    stint_message_t message;
    stint_wire_status_t status = stint_wire_decode (&message, self->bytes, frame_count);
    if (status == STINT_WIRE_OK)
        s_on_message (self, &message);
    else if (status == STINT_WIRE_VERSION_BAD && !self->ready)
        stint_link_give_up (self, "the broker at %s speaks STP/%u, and this worker STP/%u",
                            self->endpoint, (unsigned) header->data [3],
                            (unsigned) STINT_WIRE_VERSION);
}

//  Uses libzmq's socket again if the direct connection has ended. READY then tells the
//  broker what the worker holds.

static bool
s_falls_back (stint_line_t *self)
{
    if (!stint_route_is_lost (&self->route))
        return false;
    stint_link_reset_route (self);
    stint_link_send_ready (self);
    return true;
}

bool
stint_link_receive (stint_line_t *self)
{
    size_t count = stint_route_receive (&self->route, &self->frames);
    if (count == 0)
        return s_falls_back (self);
    stint_peer_heard (&self->peer, self->now);
    for (size_t index = 0; index < count && index < STINT_FRAMES_MAX; index++)
        self->bytes [index] = (stint_bytes_t){zmq_msg_data (&self->frames [index]),
                                              zmq_msg_size (&self->frames [index])};
    if (count <= STINT_FRAMES_MAX)
        s_on_frames (self, count);
    for (size_t index = 0; index < count; index++)
        zmq_msg_close (&self->frames [index]);
    return true;
}
