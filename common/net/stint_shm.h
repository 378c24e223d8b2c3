//  stint_shm: memory that a peer shares with its broker, for large payloads
//  SPDX-License-Identifier: MPL-2.0
//
//  A payload of 64 KiB that travels through a socket is copied four times by the kernel. On
//  the same machine, client, worker and broker therefore place large payloads in a memory
//  that both sides have mapped, and messages only name the place (PROTOCOL.md, "Shared
//  memory").
//
//  Each connection has its own memory. The peer creates it, and the broker opens it. If the
//  broker may not do that, because the peer belongs to another user, the broker creates the
//  memory and passes it to the peer (stint_shm_pass.h).
//
//  Each side allocates only in its own half, and only reads the other half. In front of a
//  payload is a counter, which the reader increases when it no longer needs the payload;
//  then the writer uses the space again. When the connection ends, neither side writes any
//  more, so that a program which still reads a payload never sees another one. The memory
//  is freed when both sides have closed their last frame in it.
//
//  A program could always damage its own payloads. It cannot do more: the size of the
//  memory is sealed, so reading never fails, and all sizes and places that either side
//  relies on are in its private memory, or are checked. A payload of another user could
//  change after the broker has checked it, or while the broker calculates the checksum of a
//  block with tasks of others. So the broker copies it first.

#ifndef STINT_SHM_H
#define STINT_SHM_H

#include "common/proto/stint_wire.h"

#include <sys/types.h>
#include <zmq.h>

#define STINT_SHM_FROM ((size_t) 8 << 10)  //  Least bytes of a payload in the memory
#define STINT_SHM_HALF                                                                     \
    ((size_t) 64 << 20)  //  Bytes of each half, of which unused pages
                         //  take no space

typedef struct stint_shm stint_shm_t;

//  The values with which the broker opens the memory of a peer.

typedef struct {
    uint64_t file;   //  Descriptor of the memory in the process of the peer
    uint64_t token;  //  Random number at the beginning of the memory
} stint_shm_offer_t;

//  The sum of the memory that the broker has used for all of its peers.

typedef struct {
    _Atomic size_t used;  //  Bytes used so far by all connections, and their tables
    size_t most;          //  Limit of `used`
} stint_shm_budget_t;

//  Creates a memory for a new connection. The token is a random number other than 0.
//  Returns null if the system refuses.
stint_shm_t *stint_shm_new (uint64_t token, stint_shm_offer_t *offer);

//  Opens the memory that a process offers. Returns null if this process must not open it,
//  or if it is not a sealed memory with the right size and token. Borrows the budget, for
//  the life of all memories.
stint_shm_t *stint_shm_open (pid_t process, const stint_shm_offer_t *offer,
                             stint_shm_budget_t *budget);

//  Creates a memory for a process of another user. The payloads that this process places in
//  it are copied before they are used. Sets the descriptor that the process needs, which is
//  valid until stint_shm_settle. Returns null if the system or the budget refuses. Borrows
//  the budget, like stint_shm_open.
stint_shm_t *stint_shm_serve (uint64_t token, stint_shm_budget_t *budget, int *file);

//  Uses a memory that the broker has created. Takes the descriptor. Returns null if it is
//  not a sealed memory with the right size and token, or if the system refuses.
stint_shm_t *stint_shm_join (int file, uint64_t token);

//  Ends the use of the memory, and sets the caller's pointer to null. Frames in the memory
//  remain valid.
void stint_shm_close (stint_shm_t **self_p);

//  Closes the descriptor of the memory, after the other side has opened or received it.
void stint_shm_settle (stint_shm_t *self);

//  Initializes a frame with a copy of the bytes in the memory. Returns false, and leaves
//  the frame alone, if there is no room. The frame may be sent like any other, too. All
//  calls for one memory must come from one thread at a time; frames may be closed by any.
bool stint_shm_fill (stint_shm_t *self, zmq_msg_t *frame, stint_bytes_t bytes);

//  Writes a MEMORY, which the caller sends in front of a message, and which names the
//  places of the payload frames. A frame outside of this memory has the place 0, and is
//  sent behind the header as usual. Returns false if no frame is in the memory.
bool stint_shm_fold (stint_shm_t *self, zmq_msg_t *frames, size_t count,
                     stint_writer_t *out);

//  Returns true if a frame is in the memory, so that it need not be sent.
bool stint_shm_has (const stint_shm_t *self, zmq_msg_t *frame);

//  Returns how many frames a received message will have after stint_shm_unfold, or 0 if its
//  first frame is no MEMORY with places.
size_t stint_shm_frames (zmq_msg_t *first);

//  Reverses stint_shm_fold: replaces the frames of a received message, a MEMORY, a header,
//  and the payloads that were sent, by the header and all payloads. The array has `room`
//  frames. Returns the new number of frames, or 0 if the message is invalid or `self` is
//  null; then the frames are unchanged.
size_t stint_shm_unfold (stint_shm_t *self, zmq_msg_t *frames, size_t count, size_t room);

#endif
