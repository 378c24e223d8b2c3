//  stint_buffers: memory for large frames, which is used again
//  SPDX-License-Identifier: MPL-2.0
//
//  The C library returns a large block to the kernel when it is freed, and each page of the
//  next block costs a page fault. For payloads of 1 KiB, these took a third of a client's
//  time. So the memory of a freed frame is kept for the next frame.

#ifndef STINT_BUFFERS_H
#define STINT_BUFFERS_H

#include <stddef.h>
#include <zmq.h>

typedef struct stint_buffers stint_buffers_t;

stint_buffers_t *stint_buffers_new (void);

//  Frees the unused memory, and sets the caller's pointer to null. Frames in use remain
//  valid.
void stint_buffers_destroy (stint_buffers_t **self_p);

//  Initializes a frame of this size, whose bytes are not set. Any thread may close it.
void stint_buffers_frame (stint_buffers_t *self, zmq_msg_t *frame, size_t size);

#endif
