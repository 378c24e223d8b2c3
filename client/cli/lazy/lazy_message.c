//  lazy_message: zmq_msg_t for a program that may never load libzmq
//  SPDX-License-Identifier: MPL-2.0
//
//  The functions behave as in libzmq. A message refers to its bytes, which copies share.
//  When a message passes a socket of libzmq, a message of libzmq refers to the same bytes.

#include "client/cli/lazy/lazy.h"
#include "common/containers/stint_memory.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdbool.h>

typedef struct {
    atomic_size_t references;  //  A thread of libzmq may drop the last one
    void *bytes;               //  Contents of the message
    size_t size;               //  Number of these bytes
    zmq_free_fn *release;      //  Frees the bytes; may be null
    void *hint;                //  Second argument of `release`
    max_align_t room [];       //  The bytes, or the message of libzmq that has them
} s_content_t;

//  The state of a message, which this file stores in the opaque bytes of a zmq_msg_t.

typedef struct {
    s_content_t *content;  //  Null: the message is empty
    bool more;             //  Another frame was received after this one
} s_message_t;

static s_message_t
s_get (const zmq_msg_t *message)
{
    s_message_t self;
    memcpy (&self, message, sizeof self);
    return self;
}

static int
s_set (zmq_msg_t *message, s_message_t self)
{
    memcpy (message, &self, sizeof self);
    return 0;
}

static s_content_t *
s_content_new (size_t room)
{
    s_content_t *content = stint_resize (NULL, sizeof *content + room);
    atomic_init (&content->references, 1);
    content->bytes = content->room;
    content->size = room;
    content->release = NULL;
    content->hint = NULL;
    return content;
}

//  Drops a reference to the content `hint`. Has the type zmq_free_fn.

static void
s_drop (void *bytes, void *hint)
{
    (void) bytes;
    s_content_t *content = hint;
    if (!content || --content->references > 0)
        return;
    if (content->release)
        content->release (content->bytes, content->hint);
    free (content);
}

int
zmq_msg_init (zmq_msg_t *message)
{
    return s_set (message, (s_message_t){NULL, false});
}

int
zmq_msg_init_size (zmq_msg_t *message, size_t size)
{
    return s_set (message, (s_message_t){s_content_new (size), false});
}

int
zmq_msg_init_data (zmq_msg_t *message, void *bytes, size_t size, zmq_free_fn *release,
                   void *hint)
{
    s_content_t *content = s_content_new (0);
    content->bytes = bytes;
    content->size = size;
    content->release = release;
    content->hint = hint;
    return s_set (message, (s_message_t){content, false});
}

int
zmq_msg_close (zmq_msg_t *message)
{
    s_drop (NULL, s_get (message).content);
    return zmq_msg_init (message);
}

int
zmq_msg_copy (zmq_msg_t *to, zmq_msg_t *from)
{
    s_message_t self = s_get (from);
    if (self.content)
        self.content->references++;
    zmq_msg_close (to);
    return s_set (to, self);
}

int
zmq_msg_move (zmq_msg_t *to, zmq_msg_t *from)
{
    s_message_t self = s_get (from);
    zmq_msg_init (from);
    zmq_msg_close (to);
    return s_set (to, self);
}

void *
zmq_msg_data (zmq_msg_t *message)
{
    const s_content_t *content = s_get (message).content;
    return content ? content->bytes : message;
}

size_t
zmq_msg_size (const zmq_msg_t *message)
{
    const s_content_t *content = s_get (message).content;
    return content ? content->size : 0;
}

int
zmq_msg_more (const zmq_msg_t *message)
{
    return s_get (message).more;
}

//  ---------------------------------------------------------------------------------
//  Sockets of libzmq

int
zmq_msg_send (zmq_msg_t *message, void *socket, int flags)
{
    s_content_t *content = s_get (message).content;
    if (!content)
        return zmq_send (socket, "", 0, flags);
    zmq_msg_t native;
    content->references++;
    if (lazy_msg_init_data (&native, content->bytes, content->size, s_drop, content) != 0)
        abort ();
    int size = lazy_msg_send (&native, socket, flags);
    int error = errno;
    if (size < 0)
        lazy_msg_close (&native);
    else
        zmq_msg_close (message);
    errno = error;
    return size;
}

static void
s_close_native (void *bytes, void *native)
{
    (void) bytes;
    lazy_msg_close (native);
}

int
zmq_msg_recv (zmq_msg_t *message, void *socket, int flags)
{
    s_content_t *content = s_content_new (sizeof (zmq_msg_t));
    zmq_msg_t *native = content->bytes;
    lazy_msg_init (native);
    content->release = s_close_native;
    content->hint = native;
    int size = lazy_msg_recv (native, socket, flags);
    if (size < 0) {
        int error = errno;
        s_drop (NULL, content);
        errno = error;
        return -1;
    }
    content->bytes = lazy_msg_data (native);
    content->size = (size_t) size;
    zmq_msg_close (message);
    s_set (message, (s_message_t){content, lazy_msg_more (native) != 0});
    return size;
}
