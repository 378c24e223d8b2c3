//  door_request: a request of a client, on its way between the threads of the door
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/zguide/door_request.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "common/containers/stint_memory.h"
#include "common/os/stint_require.h"

door_request_t *
door_request_new (uint8_t side, const stint_bytes_t *head, size_t count, uint8_t *body,
                  size_t size)
{
    size_t room = 0;
    assert (count <= DOOR_HEAD_MAX);
    for (size_t at = 0; at < count; at++)
        room += 1 + head [at].size;
    door_request_t *self = stint_resize (NULL, sizeof *self + room);
    *self = (door_request_t){
        .body = body, .size = size, .head_size = (uint32_t) room, .side = side};
    uint8_t *out = self->head;
    for (size_t at = 0; at < count; at++) {
        assert (head [at].size <= UINT8_MAX);
        *out++ = (uint8_t) head [at].size;
        if (head [at].size > 0)
            memcpy (out, head [at].data, head [at].size);
        out += head [at].size;
    }
    return self;
}

void
door_request_destroy (door_request_t **self_p)
{
    if (*self_p) {
        free ((*self_p)->body);
        free (*self_p);
    }
    *self_p = NULL;
}

void
door_requests_clear (door_requests_t *list)
{
    door_request_t *request;
    while ((request = STAILQ_FIRST (list))) {
        STAILQ_REMOVE_HEAD (list, link);
        door_request_destroy (&request);
    }
}

size_t
door_request_head (const door_request_t *self, stint_bytes_t *head)
{
    size_t count = 0;
    for (uint32_t at = 0; at < self->head_size; at += 1 + self->head [at])
        head [count++] = (stint_bytes_t){self->head + at + 1, self->head [at]};
    return count;
}

void
door_request_answer (door_request_t *self, stint_bytes_t result)
{
    free (self->body);
    self->body = stint_resize (NULL, result.size + 1);
    if (result.size > 0)
        memcpy (self->body, result.data, result.size);
    self->size = result.size;
    self->state = DOOR_ANSWERED;
}

size_t
door_request_bytes (const door_request_t *self)
{
    return sizeof *self + self->head_size + self->size;
}

//  ---------------------------------------------------------------------------------
//  The mailbox

struct door_mail {
    pthread_mutex_t mutex;     //  Guards everything below
    int fd;                    //  eventfd: not zero while there is something to read
    bool stopped;              //  The reader was told to stop
    size_t bytes;              //  Bytes of all requests
    door_requests_t requests;  //  The oldest request is the first
};

door_mail_t *
door_mail_new (void)
{
    door_mail_t *self = stint_make (1, sizeof *self);
    self->fd = eventfd (0, EFD_CLOEXEC | EFD_NONBLOCK);
    stint_require (self->fd >= 0, "eventfd");
    STAILQ_INIT (&self->requests);
    int rc = pthread_mutex_init (&self->mutex, NULL);
    assert (rc == 0);
    return self;
}

void
door_mail_destroy (door_mail_t **self_p)
{
    door_mail_t *self = *self_p;
    if (!self)
        return;
    door_requests_clear (&self->requests);
    close (self->fd);
    pthread_mutex_destroy (&self->mutex);
    free (self);
    *self_p = NULL;
}

int
door_mail_fd (const door_mail_t *self)
{
    return self->fd;
}

size_t
door_mail_put (door_mail_t *self, door_request_t **request_p)
{
    pthread_mutex_lock (&self->mutex);
    bool first = STAILQ_EMPTY (&self->requests);
    self->bytes += door_request_bytes (*request_p);
    size_t bytes = self->bytes;
    STAILQ_INSERT_TAIL (&self->requests, *request_p, link);
    *request_p = NULL;
    pthread_mutex_unlock (&self->mutex);
    if (first)
        eventfd_write (self->fd, 1);
    return bytes;
}

size_t
door_mail_bytes (door_mail_t *self)
{
    pthread_mutex_lock (&self->mutex);
    size_t bytes = self->bytes;
    pthread_mutex_unlock (&self->mutex);
    return bytes;
}

void
door_mail_take (door_mail_t *self, door_requests_t *list)
{
    eventfd_t count;
    eventfd_read (self->fd, &count);
    pthread_mutex_lock (&self->mutex);
    STAILQ_CONCAT (list, &self->requests);
    self->bytes = 0;
    pthread_mutex_unlock (&self->mutex);
}

void
door_mail_stop (door_mail_t *self)
{
    pthread_mutex_lock (&self->mutex);
    self->stopped = true;
    pthread_mutex_unlock (&self->mutex);
    eventfd_write (self->fd, 1);
}

bool
door_mail_stopped (door_mail_t *self)
{
    pthread_mutex_lock (&self->mutex);
    bool stopped = self->stopped;
    pthread_mutex_unlock (&self->mutex);
    return stopped;
}
