//  outbox: packs the core's replies into messages, and delays those that must be durable
//  SPDX-License-Identifier: MPL-2.0
//
//  Replies to one session share a message when they are of the same kind: tasks of one
//  group, outcomes of one batch, or outdated attempts. A message is closed when a reply of
//  another kind follows, when it is large enough, or at the end of a turn. A message that
//  must wait for the disk is complete when its block is sealed. So a message contains many
//  replies under load, and without load no reply is delayed. Messages that wait for the
//  disk are sent in their original order, except that a task which waits only for its push
//  leaves as soon as the push is durable, so that later tasks do not overtake it.
//
//  An ACCEPTED that its peer does not wait for becomes a rider, if the peer allows it: the
//  first frame of the next message to that peer. Over tcp, a lone task then takes four
//  messages instead of six. A rider is durable already, is never overtaken, and is sent
//  alone after one or two milliseconds.

#ifndef BROKER_OUTBOX_H
#define BROKER_OUTBOX_H

#include "broker/core/core.h"
#include "broker/net/peers.h"
#include "broker/store/store.h"

#define OUTBOX_MESSAGE ((size_t) 512 << 10)  //  Size at which a message is closed

typedef struct outbox outbox_t;

//  The objects that an outbox uses. Borrowed for its life.

typedef struct {
    core_t *core;                  //  Has group names, and payloads in memory
    peers_t *peers;                //  Maps sessions to peers
    void *router;                  //  ROUTER socket
    const store_engine_t *engine;  //  Engine with payloads that are not in memory
    store_t *store;                //  Store of the engine
    uint32_t sessions;             //  Most sessions
    uint32_t liveness;             //  Heartbeats that a peer may miss
} outbox_options_t;

//  Functions that replace socket and store, for a simulated broker.

typedef struct {
    //  Returns the number of the peer that a session belongs to; 0: none. Each new peer has
    //  a new number.
    uint64_t (*peer) (void *argument, uint32_t session);

    //  Sends a message with all of its frames to the peer of a session. After a message
    //  with `last`, the session has no peer. Returns false when the peer is disconnected.
    bool (*send) (void *argument, uint32_t session, zmq_msg_t *header, zmq_msg_t *frames,
                  uint32_t frame_count, bool last);

    //  Returns the bytes at a place in the journal, valid until the next call.
    stint_bytes_t (*fetch) (journal_place_t place, void *argument);
} outbox_post_t;

outbox_t *outbox_new (const outbox_options_t *options);
void outbox_destroy (outbox_t **self_p);

//  Uses these functions instead of the peers, router, engine and store in the options.
//  Borrows both arguments.
void outbox_set_post (outbox_t *self, const outbox_post_t *post, void *argument);

//  Packs the replies and empties the effects. Replies that must wait for the disk wait for
//  the block that journal_gate returns now.
void outbox_take (outbox_t *self, int64_t now, effects_t *effects);

//  Sends messages that need not wait for the disk, and messages that wait for blocks up to
//  `durable`.
void outbox_release (outbox_t *self, int64_t now, uint64_t durable);

//  Returns true if riders wait, so that outbox_release is due in a millisecond.
bool outbox_has_riders (const outbox_t *self);

//  Returns the last block for which a reply to a client waits, so that the block should be
//  written soon.
uint64_t outbox_awaited (const outbox_t *self);

//  Returns the total size of the messages that wait for the disk, in bytes.
uint64_t outbox_waiting (const outbox_t *self);

#endif
