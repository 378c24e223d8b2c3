//  stint_buffers: memory for large frames, which is used again
//  SPDX-License-Identifier: MPL-2.0
//
//  The size of each buffer is a power of two, and the unused buffers of one size are in a
//  list.

#include "common/net/stint_buffers.h"
#include "common/containers/stint_memory.h"

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#define LEAST 14  //  Frames of at least 2^14 bytes use buffers; malloc serves the others
#define SIZES 7   //  Sizes of buffers, up to 2^20 bytes
#define SPARE_MAX 16  //  Most unused buffers of a size

typedef struct s_buffer {
    struct s_buffer *next;          //  Next unused buffer of this size
    uint32_t size;                  //  Place of its size among all sizes
    _Alignas(16) uint8_t bytes [];  //  Bytes of the frame
} s_buffer_t;

struct stint_buffers {
    pthread_mutex_t lock;       //  Protects all other members
    s_buffer_t *spare [SIZES];  //  Unused buffers
    uint32_t spares [SIZES];    //  Number of unused buffers
    uint32_t users;             //  Frames in use, and the owner
};

stint_buffers_t *
stint_buffers_new (void)
{
    stint_buffers_t *self = stint_make (1, sizeof *self);
    pthread_mutex_init (&self->lock, NULL);
    self->users = 1;
    return self;
}

//  Ends one use, and frees the object after the last one. The caller must hold the lock,
//  which is released.

static void
s_leave (stint_buffers_t *self)
{
    bool last = --self->users == 0;
    pthread_mutex_unlock (&self->lock);
    if (!last)
        return;
    for (uint32_t size = 0; size < SIZES; size++) {
        while (self->spare [size]) {
            s_buffer_t *buffer = self->spare [size];
            self->spare [size] = buffer->next;
            free (buffer);
        }
    }
    pthread_mutex_destroy (&self->lock);
    free (self);
}

void
stint_buffers_destroy (stint_buffers_t **self_p)
{
    stint_buffers_t *self = *self_p;
    if (!self)
        return;
    pthread_mutex_lock (&self->lock);
    s_leave (self);
    *self_p = NULL;
}

static void
s_take_back (void *data, void *buffers)
{
    stint_buffers_t *self = buffers;
    s_buffer_t *buffer = (s_buffer_t *) ((uint8_t *) data - offsetof (s_buffer_t, bytes));
    pthread_mutex_lock (&self->lock);
    uint32_t size = buffer->size;
    bool keeps = self->spares [size] < SPARE_MAX;
    if (keeps) {
        buffer->next = self->spare [size];
        self->spare [size] = buffer;
        self->spares [size]++;
    }
    s_leave (self);
    if (!keeps)
        free (buffer);
}

//  Returns a buffer of 2^(LEAST + size) bytes.

static s_buffer_t *
s_take (stint_buffers_t *self, uint32_t size)
{
    pthread_mutex_lock (&self->lock);
    s_buffer_t *buffer = self->spare [size];
    if (buffer) {
        self->spare [size] = buffer->next;
        self->spares [size]--;
    }
    else
        buffer = stint_resize (NULL, sizeof *buffer + ((size_t) 1 << (LEAST + size)));
    buffer->size = size;
    self->users++;
    pthread_mutex_unlock (&self->lock);
    return buffer;
}

void
stint_buffers_frame (stint_buffers_t *self, zmq_msg_t *frame, size_t size)
{
    uint32_t place = 0;
    while (place < SIZES && size > (size_t) 1 << (LEAST + place))
        place++;
    bool own = place == SIZES || size < (size_t) 1 << LEAST;
    int rc = own ? zmq_msg_init_size (frame, size)
                 : zmq_msg_init_data (frame, s_take (self, place)->bytes, size, s_take_back,
                                      self);
    if (rc != 0)
        abort ();
}
