//  web_ask: messages between the thread of the visitors and the thread of the broker
//  SPDX-License-Identifier: MPL-2.0

#include "client/web/web_ask.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "common/containers/stint_memory.h"
#include "common/os/stint_require.h"

struct web_mail {
    pthread_mutex_t mutex;             //  Guards the messages
    int fd;                            //  eventfd: not zero while there are messages
    STAILQ_HEAD (, web_ask) messages;  //  The oldest message is the first
};

web_ask_t *
web_ask_new (web_ask_kind_t kind)
{
    web_ask_t *self = stint_make (1, sizeof *self);
    self->kind = kind;
    return self;
}

void
web_ask_destroy (web_ask_t **self_p)
{
    web_ask_t *self = *self_p;
    if (!self)
        return;
    web_snapshot_destroy (&self->snapshot);
    web_alerts_destroy (&self->alerts);
    web_histograms_destroy (&self->histograms);
    free (self->body);
    free (self);
    *self_p = NULL;
}

web_mail_t *
web_mail_new (void)
{
    web_mail_t *self = stint_make (1, sizeof *self);
    self->fd = eventfd (0, EFD_CLOEXEC | EFD_NONBLOCK);
    stint_require (self->fd >= 0, "eventfd");
    STAILQ_INIT (&self->messages);
    int rc = pthread_mutex_init (&self->mutex, NULL);
    assert (rc == 0);
    return self;
}

void
web_mail_destroy (web_mail_t **self_p)
{
    web_mail_t *self = *self_p;
    if (!self)
        return;
    web_ask_t *ask;
    while ((ask = web_mail_take (self)))
        web_ask_destroy (&ask);
    close (self->fd);
    pthread_mutex_destroy (&self->mutex);
    free (self);
    *self_p = NULL;
}

int
web_mail_fd (const web_mail_t *self)
{
    return self->fd;
}

void
web_mail_put (web_mail_t *self, web_ask_t **ask_p)
{
    pthread_mutex_lock (&self->mutex);
    STAILQ_INSERT_TAIL (&self->messages, *ask_p, link);
    *ask_p = NULL;
    int rc = eventfd_write (self->fd, 1);
    assert (rc == 0);
    pthread_mutex_unlock (&self->mutex);
}

web_ask_t *
web_mail_take (web_mail_t *self)
{
    pthread_mutex_lock (&self->mutex);
    web_ask_t *ask = STAILQ_FIRST (&self->messages);
    if (ask)
        STAILQ_REMOVE_HEAD (&self->messages, link);
    eventfd_t count;
    if (STAILQ_EMPTY (&self->messages))
        eventfd_read (self->fd, &count);
    pthread_mutex_unlock (&self->mutex);
    return ask;
}
