//  core_fixture: a core with a fake disk and a simulated clock, driven by STP/1 messages
//  SPDX-License-Identifier: MPL-2.0
//
//  A rig runs the core of a broker without sockets and files. Messages are encoded and
//  decoded as on the network. Replies about durable changes wait for a fake disk, which
//  stores each journal block with a digest of the core. In a simulated crash, blocks that
//  are not durable are lost, and all others are replayed into a new core.

#ifndef CORE_FIXTURE_H
#define CORE_FIXTURE_H

#include "tests/sim/core_audit.h"
#include "tests/support/core_post.h"
#include "tests/support/must.h"

#define rig_check must

typedef struct {
    uint8_t *data;    //  Contents of the block; null after a trim
    size_t size;      //  Size of the contents
    uint64_t digest;  //  Digest of the core at the seal; 0: not the last of several blocks
} rig_block_t;

//  A reply of the core.

typedef struct {
    reply_t reply;  //  Reply of the core; text and fields are invalid
    char *body;     //  Body of TASK and OUTCOME, code of ERROR or fields; with a final null
    size_t size;    //  Size of the body
    uint64_t gate;  //  Block that must be durable before
    uint32_t peer;  //  Receiver; the session's slot may be reused later
} rig_said_t;

typedef struct {
    core_t *core;              //  Core, replaced after a crash
    state_limits_t limits;     //  Limits of the core
    uint64_t slack;            //  Slack of the journal
    uint64_t epoch;            //  Epoch of the core
    int64_t now;               //  Simulated time
    uint64_t chance;           //  Random state
    bool keeps_up;             //  Each block is durable at once
    bool never_crashes;        //  Blocks need no digest, which is slow for a large core
    rig_block_t *blocks;       //  Blocks on the disk, by number
    uint64_t sealed;           //  Last sealed block
    uint64_t durable;          //  Last durable block
    uint64_t trimmed;          //  Last deleted block
    uint64_t fence;            //  Last fence, over all restarts
    uint64_t room;             //  Capacity of the array of blocks
    rig_said_t *waits;         //  Replies that wait for the disk
    size_t waits_count;        //  Number of these replies
    rig_said_t *said;          //  Replies not read by the test
    size_t said_count;         //  Number of these replies
    rig_said_t last;           //  Last result of rig_hear
    uint32_t peers [256];      //  Times that each session was opened
    uint64_t gates [256];      //  Block of each session's last delayed outcome
    effects_t *effects;        //  Replies of the turn
    core_post_t *post;         //  Sends all replies through the real outbox
    stint_writer_t header;     //  Header of the message being built
    stint_bytes_t frames [8];  //  Payload frames of the message
    size_t frame_count;        //  Number of payload frames
    size_t list;               //  Position of the list in the header
    uint32_t list_count;       //  Elements of the list
} rig_t;

//  Returns small limits, with heartbeats of 1000 ms of which 3 may be missed.
state_limits_t rig_limits (void);

//  Creates a rig whose disk confirms blocks immediately. Null `limits` mean rig_limits.
rig_t *rig_new (const state_limits_t *limits);
void rig_destroy (rig_t **self_p);

//  Returns the next random number, which is less than `limit` unless `limit` is 0.
uint64_t rig_random (rig_t *self, uint64_t limit);

//  Build a message with fields and a list, and send it to the core.
void rig_begin (rig_t *self, stp_command_t command);
void rig_number (rig_t *self, char letter, uint64_t value);
void rig_text (rig_t *self, char letter, const char *text);
void rig_groups (rig_t *self, const char *const *groups, uint32_t count);
void rig_list (rig_t *self);
void rig_item (rig_t *self, stp_command_t command, const stint_item_t *item);
void rig_send (rig_t *self, uint32_t session);

//  Opens a session at the core, and discards the greeting that the core sends.
uint32_t rig_open (rig_t *self);

//  rig_turn runs the core until it is idle, deletes old journal blocks, completes the
//  current block, and commits it if `keeps_up` is set. rig_pass advances the time first.
void rig_turn (rig_t *self);
void rig_pass (rig_t *self, int64_t span_ms);

//  rig_seal ends the current journal block. rig_commit makes blocks up to a number
//  durable.
void rig_seal (rig_t *self);
void rig_commit (rig_t *self, uint64_t number);

//  Simulates a crash: loses all blocks after `number` (at least the last durable block),
//  and replays the others into a new core, which must have the digest of the last block.
void rig_crash (rig_t *self, uint64_t number);

//  Changes a setting of the group "bread" until compaction has deleted all present blocks.
void rig_compact (rig_t *self);

//  Appends a block written by another broker, before the rig has written its own first one,
//  and sets the time of the block. rig_crash replays it.
void rig_import (rig_t *self, uint64_t number, stint_bytes_t block);

//  Removes and returns the next reply with this command to this session (0: any), or null
//  if there is no such reply. The reply is valid until the next call.
const rig_said_t *rig_hear (rig_t *self, uint32_t session, stp_command_t command);

//  Discards all replies.
void rig_deaf (rig_t *self);

//  ---------------------------------------------------------------------------------
//  Complete messages. Each is sent, followed by a turn.

//  Pushes tasks with the given body, numbered from sequence.
void rig_push (rig_t *self, uint32_t session, const char *group, uint64_t sequence,
               uint32_t count, const char *body);

//  Send a worker's messages: the first fields of a READY, a READY with running attempts,
//  a result, and a command with a list of attempts.
void rig_begin_ready (rig_t *self, uint64_t worker, const char *group, uint64_t credit);
void rig_ready (rig_t *self, uint32_t session, uint64_t worker, const char *group,
                uint64_t credit);
void rig_claim (rig_t *self, uint32_t session, uint64_t worker, const char *group,
                uint64_t credit, uint64_t id, uint64_t fence);
void rig_result (rig_t *self, uint32_t session, uint64_t id, uint64_t fence,
                 uint32_t verdict, const char *body, uint64_t delay);

//  Connect a worker of the group "bread", let it send a heartbeat, take task `id`
//  (returns the fence of the attempt), or expect no task.
uint32_t rig_worker (rig_t *self, uint64_t worker, uint64_t credit);
void rig_beat (rig_t *self, uint32_t session);
uint64_t rig_given (rig_t *self, uint32_t session, uint64_t id);
void rig_given_nothing (rig_t *self, uint32_t session);

//  Sends a client's command with up to three numbers in the fields named by `letters`.
void rig_ask (rig_t *self, uint32_t session, stp_command_t command, const char *letters,
              uint64_t one, uint64_t other, uint64_t third);

//  Changes a setting of a group.
void rig_set (rig_t *self, uint32_t session, const char *group, const char *setting,
              uint64_t value);

//  Returns the task with the given number, or null if it does not exist.
const task_t *rig_task (const rig_t *self, uint64_t id);

//  Fails the test if the tables, lists and counts of the core are inconsistent.
void core_audit (const core_t *core);

#endif
