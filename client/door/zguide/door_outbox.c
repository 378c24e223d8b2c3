//  door_outbox: sends replies to clients, also to those that read slowly
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/zguide/door_outbox.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "client/door/zguide/door_body.h"
#include "client/door/zguide/door_socket.h"
#include "common/containers/stint_index.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_log.h"

#define AGAIN_MS 5    //  Time between two attempts to send
#define MARKS 65536u  //  Size of the tables of clients, by the hash of a client
#define LARGE 1024    //  Larger replies are counted until they have left this process
#define SENT_MAX ((size_t) 4 << 20)  //  Most bytes that libzmq may hold for a client

struct door_outbox {
    void *routers [2];           //  Borrowed
    door_requests_t kept;        //  Answers whose clients do not read, oldest first
    size_t bytes;                //  Bytes of these answers
    int64_t again_at;            //  When to try again to send them
    uint8_t slow [MARKS];        //  1 for a client that has kept answers
    atomic_size_t sent [MARKS];  //  Bytes of large answers that libzmq holds for a client
    atomic_size_t all_sent;      //  Bytes of all these answers
    atomic_uint users;           //  Number of these answers, and 1 for the owner
};

door_outbox_t *
door_outbox_new (void *const routers [2])
{
    door_outbox_t *self = stint_make (1, sizeof *self);
    memcpy (self->routers, routers, sizeof self->routers);
    STAILQ_INIT (&self->kept);
    self->users = 1;
    return self;
}

//  libzmq frees the last answers after the owner has destroyed the outbox.

static void
s_leave (door_outbox_t *self)
{
    if (atomic_fetch_sub (&self->users, 1) == 1)
        free (self);
}

void
door_outbox_destroy (door_outbox_t **self_p)
{
    door_outbox_t *self = *self_p;
    if (!self)
        return;
    door_requests_clear (&self->kept);
    s_leave (self);
    *self_p = NULL;
}

//  Returns the place of a client in the tables.

static size_t
s_place (const door_request_t *request)
{
    //  The routing id comes first, after a byte with its length
    uint64_t hash = stint_index_text (request->head, 1u + request->head [0], request->side);
    return hash % MARKS;
}

//  ---------------------------------------------------------------------------------
//  Large answers: libzmq limits their number, but not their bytes

typedef struct {
    door_outbox_t *outbox;
    size_t place;  //  Place of the client
    size_t size;   //  Size of the answer
    uint8_t *body;
} parcel_t;

//  Returns true if libzmq may get one more large answer. It always may if it has none for
//  this client, so that others do not suffer from clients that do not read.

static bool
s_has_room (door_outbox_t *self, size_t place)
{
    size_t sent = atomic_load (&self->sent [place]);
    return sent == 0
           || (sent < SENT_MAX && atomic_load (&self->all_sent) < DOOR_OUTBOX_MAX / 2);
}

//  Frees the body of an answer. A thread of libzmq calls this when the last frame was
//  written, or its client is gone.

static void
s_on_gone (void *body, void *hint)
{
    parcel_t *parcel = hint;
    (void) body;
    atomic_fetch_sub (&parcel->outbox->sent [parcel->place], parcel->size);
    atomic_fetch_sub (&parcel->outbox->all_sent, parcel->size);
    s_leave (parcel->outbox);
    free (parcel->body);
    free (parcel);
}

//  Sends the frames of a large body, which the last frame takes from the request. libzmq
//  frees frames in their order.

static void
s_send_body (door_outbox_t *self, door_request_t *request, const stint_bytes_t *frames,
             size_t count)
{
    parcel_t *parcel = stint_resize (NULL, sizeof *parcel);
    *parcel = (parcel_t){self, s_place (request), request->size, request->body};
    atomic_fetch_add (&self->sent [parcel->place], parcel->size);
    atomic_fetch_add (&self->all_sent, parcel->size);
    atomic_fetch_add (&self->users, 1);
    request->body = NULL;
    request->size = 0;
    void *router = self->routers [request->side];
    size_t last = count - 1;
    for (size_t at = 0; at < last; at++)
        door_socket_send_part (router, frames [at], false, NULL, NULL);
    door_socket_send_part (router, frames [last], true, s_on_gone, parcel);
}

//  ---------------------------------------------------------------------------------
//  All answers

//  Sends an answer. Returns false if its client does not read now.

static bool
s_send (door_outbox_t *self, door_request_t *request)
{
    stint_bytes_t frames [DOOR_HEAD_MAX + DOOR_BODY_MAX];
    bool large = request->size > LARGE;
    if (large && !s_has_room (self, s_place (request)))
        return false;
    size_t head = door_request_head (request, frames);
    size_t body =
        door_body_split ((stint_bytes_t){request->body, request->size}, frames + head);
    int error = door_socket_send (self->routers [request->side], frames,
                                  large ? head : head + body, large);
    if (large && error == 0)
        s_send_body (self, request, frames + head, body);
    if (error == EHOSTUNREACH)
        stint_log (STINT_LOG_DEBUG, "client.gone",
                   stint_field_number ("bytes", request->size));
    return error != EAGAIN;
}

void
door_outbox_put (door_outbox_t *self, door_request_t **request_p)
{
    door_request_t *request = *request_p;
    uint8_t *mark = &self->slow [s_place (request)];
    size_t bytes = door_request_bytes (request);
    if (!*mark && s_send (self, request))
        door_request_destroy (request_p);
    else if (self->bytes + atomic_load (&self->all_sent) + bytes > DOOR_OUTBOX_MAX) {
        stint_log (
            STINT_LOG_WARNING, "client.slow", stint_field_number ("kept", self->bytes),
            stint_field_text ("why", "clients do not read their replies; one is lost"));
        door_request_destroy (request_p);
    }
    else {
        *mark = 1;
        self->bytes += bytes;
        STAILQ_INSERT_TAIL (&self->kept, request, link);
        *request_p = NULL;
    }
}

int64_t
door_outbox_turn (door_outbox_t *self, int64_t now)
{
    if (STAILQ_EMPTY (&self->kept))
        return INT64_MAX;
    if (now < self->again_at)
        return self->again_at;
    door_requests_t kept = STAILQ_HEAD_INITIALIZER (kept);
    STAILQ_CONCAT (&kept, &self->kept);
    memset (self->slow, 0, sizeof self->slow);
    self->bytes = 0;
    while (!STAILQ_EMPTY (&kept)) {
        door_request_t *request = STAILQ_FIRST (&kept);
        STAILQ_REMOVE_HEAD (&kept, link);
        door_outbox_put (self, &request);
    }
    self->again_at = now + AGAIN_MS;
    return STAILQ_EMPTY (&self->kept) ? INT64_MAX : self->again_at;
}
