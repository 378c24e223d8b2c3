//  outbox: packs the core's replies into messages, and delays those that must be durable
//  SPDX-License-Identifier: MPL-2.0

#include "broker/net/outbox.h"

#include "broker/store/fetch.h"
#include "common/net/stint_buffers.h"
#include "common/net/stint_shm.h"
#include "common/proto/stint_error.h"

#include <stdlib.h>
#include <string.h>

#define RIDE_MS 2  //  Ticks of the clock after which a rider is sent alone

//  A message that is being packed for one session.

typedef struct {
    stint_writer_t header;  //  Header as far as it is written
    uint64_t peer;          //  Receiver; 0: the parcel is empty
    stp_command_t command;  //  Command of the message
    uint32_t group;         //  TASK: group of all elements
    uint32_t need;          //  TASK: slot of what all elements need; 0: nothing
    uint64_t batch;         //  OUTCOME: batch of all elements; 0: an answer to a request
    uint64_t request;       //  OUTCOME without a batch, TASK: request of all elements
    uint64_t task;          //  OUTCOME without a batch: task of the last element
    bool ended;             //  The last element ends the answer to that request
    uint64_t cursor;        //  OUTCOME of a batch: cursor of the last element
    uint64_t again;         //  OUTCOME of a batch: ended tasks that were retried
    uint64_t gate;          //  Block that must be durable first
    size_t where;           //  Position of the list in the header
    uint32_t count;         //  Elements of the list
    zmq_msg_t *frames;      //  Frames for large payloads
    uint32_t frame_count;   //  Number of frames
    uint32_t frame_room;    //  Capacity of `frames`
    size_t bytes;           //  Bytes of all frames
} s_parcel_t;

//  A complete message that waits until a block of the journal is durable.

typedef struct {
    uint64_t gate;         //  Block that must be durable first
    uint64_t peer;         //  Receiver; the session may belong to another peer by then
    uint32_t session;      //  Session of the receiver
    uint32_t frame_count;  //  Frames after the header
    zmq_msg_t *frames;     //  Frames after the header
    zmq_msg_t header;      //  The header
    size_t bytes;          //  Bytes of the whole message
    bool rides;            //  It may be sent with the next message to the same peer
} s_letter_t;

//  How soon a message is sent.
typedef enum {
    S_NOW,    //  At the end of the turn
    S_RIDES,  //  With the next message to the same peer, or a millisecond later
    S_LAST    //  Now, and the session ends with it
} s_haste_t;

typedef struct {
    s_parcel_t now;       //  Elements that need not wait, or only for their pushes
    s_parcel_t later;     //  Elements that wait for a durable block
    uint64_t gate;        //  Block that the last delayed OUTCOME or TASK has waited for
    zmq_msg_t rider;      //  ACCEPTED that waits for the next message
    uint64_t rider_peer;  //  Its receiver; 0: there is no rider
    int64_t rider_until;  //  When it is sent alone
    bool listed_rider;    //  The session is in the outbox's list `riders`
    bool listed_now;      //  The session is in the outbox's list `now`
    bool listed_later;    //  The session is in the outbox's list `later`
} s_box_t;

struct outbox {
    outbox_options_t with;      //  The given options
    const outbox_post_t *post;  //  Replaces sockets and store; or null
    void *argument;             //  First argument of the functions in `post`
    journal_t *journal;         //  Journal of the core
    s_box_t *boxes;             //  Parcels by session
    uint32_t *now;              //  Sessions with elements that need not wait
    uint32_t now_count;         //  Number of sessions in `now`
    uint32_t *later;            //  Sessions with elements that wait
    uint32_t later_count;       //  Number of sessions in `later`
    uint32_t *riders;           //  Sessions that may have a rider
    uint32_t rider_count;       //  Number of sessions in `riders`
    s_letter_t *letters;        //  Ring of closed messages that wait
    uint64_t letters_first;     //  Number of the first letter
    uint64_t letters_next;      //  Number after the last letter
    uint64_t letters_room;      //  Capacity of the ring, a power of two
    s_letter_t *tasks;          //  Closed messages that wait only for pushes, in order
    size_t task_count;          //  Number of messages in `tasks`
    size_t task_room;           //  Capacity of `tasks`
    uint64_t durable;           //  Last durable block at the last release
    uint64_t waiting;           //  Bytes of all letters
    uint64_t awaited;           //  Last block that a client urgently waits for
    stint_writer_t single;      //  Buffer for a message with a single reply
    stint_writer_t places;      //  Buffer for a MEMORY
    stint_buffers_t *buffers;   //  Memory for large frames
};

outbox_t *
outbox_new (const outbox_options_t *options)
{
    outbox_t *self = calloc (1, sizeof *self);
    if (!self)
        abort ();
    self->with = *options;
    self->journal = core_journal (options->core);
    self->buffers = stint_buffers_new ();
    size_t boxes = (size_t) options->sessions + 1;
    self->boxes = calloc (boxes, sizeof *self->boxes);
    self->now = calloc (boxes, sizeof *self->now);
    self->later = calloc (boxes, sizeof *self->later);
    self->riders = calloc (boxes, sizeof *self->riders);
    self->letters_room = 1024;
    self->letters = calloc (self->letters_room, sizeof *self->letters);
    if (!self->boxes || !self->now || !self->later || !self->riders || !self->letters)
        abort ();
    return self;
}

void
outbox_set_post (outbox_t *self, const outbox_post_t *post, void *argument)
{
    self->post = post;
    self->argument = argument;
}

static void
s_clear_parcel (s_parcel_t *parcel)
{
    for (uint32_t index = 0; index < parcel->frame_count; index++)
        zmq_msg_close (&parcel->frames [index]);
    free (parcel->frames);
    stint_writer_clear (&parcel->header);
}

static s_letter_t *
s_letter (const outbox_t *self, uint64_t number)
{
    return &self->letters [number & (self->letters_room - 1)];
}

static void
s_close_letter (s_letter_t *letter)
{
    zmq_msg_close (&letter->header);
    for (uint32_t index = 0; index < letter->frame_count; index++)
        zmq_msg_close (&letter->frames [index]);
    free (letter->frames);
}

static void
s_drop_rider (s_box_t *box)
{
    if (box->rider_peer)
        zmq_msg_close (&box->rider);
    box->rider_peer = 0;
}

void
outbox_destroy (outbox_t **self_p)
{
    outbox_t *self = *self_p;
    if (!self)
        return;
    for (uint32_t slot = 0; slot <= self->with.sessions; slot++) {
        s_clear_parcel (&self->boxes [slot].now);
        s_clear_parcel (&self->boxes [slot].later);
        s_drop_rider (&self->boxes [slot]);
    }
    for (; self->letters_first < self->letters_next; self->letters_first++)
        s_close_letter (s_letter (self, self->letters_first));
    for (size_t index = 0; index < self->task_count; index++)
        s_close_letter (&self->tasks [index]);
    free (self->tasks);
    stint_writer_clear (&self->single);
    stint_writer_clear (&self->places);
    stint_buffers_destroy (&self->buffers);
    free (self->letters);
    free (self->boxes);
    free (self->now);
    free (self->later);
    free (self->riders);
    free (self);
    *self_p = NULL;
}

bool
outbox_has_riders (const outbox_t *self)
{
    return self->rider_count > 0;
}

uint64_t
outbox_awaited (const outbox_t *self)
{
    return self->awaited;
}

uint64_t
outbox_waiting (const outbox_t *self)
{
    return self->waiting;
}

//  ---------------------------------------------------------------------------------
//  Sending

static uint64_t
s_peer (const outbox_t *self, uint32_t session)
{
    const outbox_post_t *post = self->post;
    return post ? post->peer (self->argument, session)
                : peers_of (self->with.peers, session);
}

static void
s_fill (const outbox_t *self, zmq_msg_t *message, stint_bytes_t bytes)
{
    stint_buffers_frame (self->buffers, message, bytes.size);
    memcpy (zmq_msg_data (message), bytes.data, bytes.size);
}

//  Sends the places of payloads that are in the memory of the peer. Returns the number of
//  the other payload frames, which must be sent, and moves them to the front.

static uint32_t
s_send_places (outbox_t *self, uint32_t session, zmq_msg_t *frames, uint32_t frame_count)
{
    stint_shm_t *memory = peers_memory (self->with.peers, session);
    if (!memory || !stint_shm_fold (memory, frames, frame_count, &self->places))
        return frame_count;
    zmq_msg_t places;
    s_fill (self, &places, stint_writer_bytes (&self->places));
    peers_add (self->with.peers, self->with.router, session, &places, true);
    zmq_msg_close (&places);
    uint32_t kept = 0;
    for (uint32_t index = 0; index < frame_count; index++) {
        if (stint_shm_has (memory, &frames [index]))
            continue;
        zmq_msg_t frame = frames [kept];
        frames [kept++] = frames [index];
        frames [index] = frame;
    }
    return kept;
}

//  Sends a message to its peer. Returns false when the peer is gone or does not read.

static bool
s_send_frames (outbox_t *self, uint32_t session, zmq_msg_t *header, zmq_msg_t *frames,
               uint32_t frame_count, s_haste_t haste)
{
    peers_t *peers = self->with.peers;
    void *router = self->with.router;
    bool there = peers_begin (peers, router, session, haste == S_RIDES);
    s_box_t *box = &self->boxes [session];
    if (there && box->rider_peer == peers_of (peers, session))
        peers_add (peers, router, session, &box->rider, true);
    s_drop_rider (box);
    if (there && frame_count > 0)
        frame_count = s_send_places (self, session, frames, frame_count);
    if (there)
        peers_add (peers, router, session, header, frame_count > 0);
    for (uint32_t index = 0; there && index < frame_count; index++)
        peers_add (peers, router, session, &frames [index], index + 1 < frame_count);
    if (haste == S_LAST || !there)
        peers_drop (self->with.peers, session);
    return there;
}

//  Sends one message. Disconnects a peer when the message cannot be sent to it.

static void
s_send (outbox_t *self, int64_t now, uint32_t session, zmq_msg_t *header, zmq_msg_t *frames,
        uint32_t frame_count, s_haste_t haste)
{
    const outbox_post_t *post = self->post;
    bool sent = post ? post->send (self->argument, session, header, frames, frame_count,
                                   haste == S_LAST)
                     : s_send_frames (self, session, header, frames, frame_count, haste);
    if (!sent && haste != S_LAST)
        core_cut_off (self->with.core, now, session);
}

//  Delays a message until its block is durable and all messages that were delayed earlier
//  are sent. Returns the number of the block for which the message actually waits.

static uint64_t
s_hold (outbox_t *self, s_letter_t letter)
{
    if (self->letters_next - self->letters_first == self->letters_room) {
        s_letter_t *letters = calloc (self->letters_room * 2, sizeof *letters);
        if (!letters)
            abort ();
        for (uint64_t number = self->letters_first; number < self->letters_next; number++)
            letters [number & (self->letters_room * 2 - 1)] = *s_letter (self, number);
        free (self->letters);
        self->letters = letters;
        self->letters_room *= 2;
    }
    if (self->letters_next > self->letters_first) {
        uint64_t gate = s_letter (self, self->letters_next - 1)->gate;
        letter.gate = letter.gate > gate ? letter.gate : gate;
    }
    self->waiting += letter.bytes;
    *s_letter (self, self->letters_next++) = letter;
    return letter.gate;
}

//  Delays a message until the pushes of its tasks are durable, whatever else waits.

static void
s_hold_tasks (outbox_t *self, s_letter_t letter)
{
    if (self->task_count == self->task_room) {
        self->task_room = self->task_room * 2 + 16;
        self->tasks = reallocarray (self->tasks, self->task_room, sizeof *self->tasks);
        if (!self->tasks)
            abort ();
    }
    self->waiting += letter.bytes;
    self->tasks [self->task_count++] = letter;
}

//  Ends the list in a message, and adds the cursor after the list. s_open has already
//  counted the field of the cursor.

static void
s_finish_list (s_parcel_t *parcel)
{
    stint_write_array_close (&parcel->header, parcel->where, parcel->count);
    if (parcel->batch)
        stint_wire_number (&parcel->header, 'k', parcel->cursor);
}

//  Completes a message: sends it, or delays it until its block is durable.

static void
s_close (outbox_t *self, int64_t now, uint32_t session, s_parcel_t *parcel,
         uint64_t durable)
{
    if (!parcel->peer)
        return;
    s_finish_list (parcel);
    zmq_msg_t header;
    s_fill (self, &header, stint_writer_bytes (&parcel->header));
    if (parcel->gate <= durable) {
        if (s_peer (self, session) == parcel->peer)
            s_send (self, now, session, &header, parcel->frames, parcel->frame_count,
                    S_NOW);
        zmq_msg_close (&header);
        for (uint32_t index = 0; index < parcel->frame_count; index++)
            zmq_msg_close (&parcel->frames [index]);
    }
    else {
        size_t bytes = parcel->header.size + parcel->bytes;
        s_letter_t letter = {parcel->gate,   parcel->peer, session, parcel->frame_count,
                             parcel->frames, header,       bytes,   false};
        s_box_t *box = &self->boxes [session];
        if (parcel == &box->now)
            s_hold_tasks (self, letter);
        else if (effects_is_ordered (parcel->command))
            box->gate = s_hold (self, letter);
        else
            s_hold (self, letter);
        parcel->frames = NULL;
        parcel->frame_room = 0;
    }
    parcel->peer = 0;
    parcel->frame_count = 0;
    parcel->bytes = 0;
}

//  ---------------------------------------------------------------------------------
//  Encoding of replies that have a message of their own

//  Writes the heartbeat interval, how many heartbeats a peer may miss before it counts as
//  lost, from which size on payloads can be in shared memory, and that peers of this
//  machine can have a direct connection.

static void
s_write_pace (stint_writer_t *out, const reply_t *reply, uint32_t liveness)
{
    stint_wire_number (out, 'u', reply->delay_ms);
    stint_wire_number (out, 'y', liveness);
    stint_wire_number (out, 'l', STINT_SHM_FROM);
    stint_wire_number (out, 'x', 1);
}

//  Writes an ACCEPTED, for a push, a batch, a READY, or any other command.

static void
s_write_accepted (stint_writer_t *out, const reply_t *reply, uint32_t liveness)
{
    stint_wire_begin (out, STP_ACCEPTED);
    stint_wire_number (out, 'r', reply->request);
    if (reply->batch) {
        if (reply->number > 0)
            stint_wire_number (out, 'j', reply->number);
        if (reply->state)
            stint_wire_number (out, 'x', 1);
        stint_wire_number (out, 'b', reply->batch);
        stint_wire_number (out, 'c', reply->count);
        stint_wire_number (out, 'k', reply->cursor);
        stint_wire_number (out, 'v', reply->id);
    }
    else if (reply->id || reply->state) {
        stint_wire_number (out, 'i', reply->id);
        stint_wire_number (out, 'c', reply->count);
        if (reply->state)
            stint_wire_number (out, 'x', reply->state != EFFECTS_ALL);
        if (reply->bound)
            stint_wire_number (out, 'k', reply->bound);
    }
    else if (!reply->durable)
        s_write_pace (out, reply, liveness);
    else if (reply->count > 0)
        stint_wire_number (out, 'c', reply->count);
}

static void
s_write_refusal (stint_writer_t *out, const reply_t *reply)
{
    stint_wire_begin (out, (stp_command_t) reply->command);
    stint_wire_number (out, 'r', reply->request);
    if (reply->id)
        stint_wire_number (out, 'i', reply->id);
    stint_wire_text (out, 'm', reply->text);
    stint_wire_text (out, 'o', stint_error_name (reply->state));
    if (reply->command == STP_FULL) {
        stint_wire_text (out, 'e', "full");
        stint_wire_number (out, 'd', reply->delay_ms);
    }
    else {
        stint_wire_text (out, 'e', reply->code);
        stint_wire_number (out, 's', reply->sequence);
    }
}

static void
s_write_state (stint_writer_t *out, const reply_t *reply)
{
    stint_wire_begin (out, STP_STATE);
    stint_wire_number (out, 'r', reply->request);
    stint_wire_field (out, 'f');
    stint_write_raw (out, reply->fields);
}

static void
s_write_heartbeat (stint_writer_t *out, const reply_t *reply, uint32_t liveness)
{
    stint_wire_begin (out, STP_HEARTBEAT);
    stint_wire_number (out, 'z', reply->count);
    stint_wire_number (out, 'c', reply->slots);
    if (reply->state)
        s_write_pace (out, reply, liveness);
}

static void
s_write_peek (stint_writer_t *out, const reply_t *reply)
{
    stint_item_t item = {.id = reply->id, .fence = reply->fence};
    stint_wire_begin (out, STP_PEEK);
    stint_wire_number (out, 'r', reply->request);
    stint_wire_number (out, 'x', reply->state);
    stint_wire_number (out, 'a', reply->count);
    size_t list = stint_wire_list (out);
    stint_wire_put (out, STP_PEEK, &item);
    stint_write_array_close (out, list, 1);
}

//  Writes any reply except TASK, OUTCOME, REVOKE and STALE, which share messages.
//  `liveness` is how many heartbeats a peer may miss before it counts as lost.

static void
s_write_single (stint_writer_t *out, const reply_t *reply, uint32_t liveness)
{
    if (reply->command == STP_ACCEPTED)
        s_write_accepted (out, reply, liveness);
    else if (reply->command == STP_STATE)
        s_write_state (out, reply);
    else if (reply->command == STP_HEARTBEAT)
        s_write_heartbeat (out, reply, liveness);
    else if (reply->command == STP_PEEK)
        s_write_peek (out, reply);
    else if (reply->command == STP_BYE || reply->command == STP_DRAIN)
        stint_wire_begin (out, (stp_command_t) reply->command);
    else
        s_write_refusal (out, reply);
}

//  ---------------------------------------------------------------------------------
//  Packing

static void
s_release_memory (void *data, void *memory)
{
    (void) data;
    journal_release (memory);
}

//  Adds a large payload as a frame of its own: a copy in the memory of the peer, if there
//  is one and it has room. Otherwise, a payload that the journal has in memory is not
//  copied.

static void
s_add_frame (outbox_t *self, s_parcel_t *parcel, journal_place_t place, stint_bytes_t bytes,
             stint_shm_t *shm)
{
    if (parcel->frame_count == parcel->frame_room) {
        parcel->frame_room = parcel->frame_room ? parcel->frame_room * 2 : 8;
        parcel->frames =
            realloc (parcel->frames, parcel->frame_room * sizeof *parcel->frames);
        if (!parcel->frames)
            abort ();
    }
    zmq_msg_t *frame = &parcel->frames [parcel->frame_count++];
    parcel->bytes += bytes.size;
    if (shm && stint_shm_fill (shm, frame, bytes))
        return;
    journal_memory_t *memory = journal_keep (self->journal, place);
    if (memory)
        zmq_msg_init_data (frame, (void *) (uintptr_t) bytes.data, bytes.size,
                           s_release_memory, memory);
    else
        s_fill (self, frame, bytes);
}

static stint_bytes_t
s_body (outbox_t *self, journal_place_t place)
{
    if (!place.block || place.size == 0)
        return (stint_bytes_t){NULL, 0};
    stint_bytes_t bytes = journal_bytes (self->journal, place);
    if (bytes.data)
        return bytes;
    if (self->post)
        return self->post->fetch (place, self->argument);
    return store_fetch (self->with.engine, self->with.store, self->journal, place);
}

//  Returns the metadata of a task whose payload has just been read, so that their block is
//  in memory.

static stint_bytes_t
s_meta (outbox_t *self, const reply_t *reply)
{
    journal_place_t place = reply->place;
    place.offset += place.size;
    place.size = reply->meta;
    return s_body (self, place);
}

//  Begins a message that contains a list of replies.

static void
s_open (outbox_t *self, s_parcel_t *parcel, const reply_t *reply, uint64_t peer)
{
    stint_writer_t *out = &parcel->header;
    bool outcome = reply->command == STP_OUTCOME;
    parcel->command = (stp_command_t) reply->command;
    parcel->group = reply->group;
    parcel->batch = outcome ? reply->batch : 0;
    parcel->request = outcome && !reply->batch ? reply->request : 0;
    if (reply->command == STP_TASK)
        parcel->request = reply->take;
    parcel->again = parcel->batch ? reply->again : 0;
    parcel->need = outcome ? 0 : reply->state;
    parcel->count = 0;
    parcel->peer = peer;
    if (reply->command == STP_TASK) {
        stint_wire_begin (out, STP_TASK);
        stint_wire_text (out, 'g', core_group_name (self->with.core, reply->group));
        if (reply->take)
            stint_wire_number (out, 'r', reply->take);
        if (parcel->need > 0) {
            stint_wire_field (out, 'q');
            size_t map = stint_write_map_open (out);
            stint_write_text (out, "needs");
            stint_write_text (out, core_needs_text (self->with.core, parcel->need));
            stint_write_map_close (out, map);
        }
    }
    else if (parcel->batch) {
        stint_wire_begin (out, STP_OUTCOME);
        stint_wire_number (out, 'b', parcel->batch);
        if (parcel->again > 0)
            stint_wire_number (out, 'j', parcel->again);
    }
    else if (outcome) {
        stint_wire_begin (out, STP_OUTCOME);
        stint_wire_number (out, 'r', parcel->request);
        if (reply->step.order > 0)
            stint_wire_number (out, reply->state == STINT_DELAYED ? 'd' : 'k',
                               reply->step.order);
        if (reply->step.settled > 0)
            stint_wire_number (out, 'a', reply->step.settled);
    }
    else
        stint_wire_begin (out, (stp_command_t) reply->command);
    parcel->where = stint_wire_list (out);
}

//  Returns true for the empty element that ends the answer to a query for several tasks.

static bool
s_ends_answer (const reply_t *reply)
{
    return reply->command == STP_OUTCOME && !reply->batch && !reply->state;
}

//  Returns true for an OUTCOME whose message has fields that describe its step.

static bool
s_has_step_fields (const reply_t *reply)
{
    return reply->command == STP_OUTCOME && !reply->batch
           && (reply->step.order > 0 || reply->step.settled > 0);
}

//  Returns true when a reply has the same fields as the message that is being packed, so
//  that the reply can join its list. The numbers of batch and request are compared
//  separately, because a batch and a request may have the same number.

static bool
s_is_like (const s_parcel_t *parcel, const reply_t *reply)
{
    if (parcel->command != reply->command)
        return false;
    if (reply->command == STP_TASK)
        return parcel->group == reply->group && parcel->need == reply->state
               && parcel->request == reply->take && !parcel->ended;
    if (reply->command != STP_OUTCOME)
        return true;
    if (parcel->batch != reply->batch)
        return false;
    //  The tasks of one answer ascend. A repeated request gets a message of its own.
    if (!reply->batch)
        return parcel->request == reply->request && !parcel->ended
               && !s_has_step_fields (reply)
               && (reply->id > parcel->task || s_ends_answer (reply));
    //  The cursor after the list is for all of its elements
    return parcel->again == reply->again && parcel->cursor + 1 == reply->cursor;
}

//  Returns the number of elements at which a message is closed before this reply is added.
//  Tasks with metadata have more values, and peers limit the values of a message.

static uint32_t
s_most (const reply_t *reply)
{
    bool marked = reply->command == STP_TASK && reply->meta > 0;
    return marked ? STINT_LIST_MAX / 4 : STINT_LIST_MAX;
}

//  The empty element that ends the answer to a query joins a message of any size. So do the
//  tasks for a take, which the core has limited.

static bool
s_fits (const s_parcel_t *parcel, const reply_t *reply, uint64_t peer, uint64_t gate)
{
    bool joins = s_ends_answer (reply) || (reply->command == STP_TASK && reply->take);
    return parcel->peer == peer && s_is_like (parcel, reply) && parcel->gate == gate
           && parcel->count < s_most (reply) && parcel->frame_count < STINT_FRAMES_MAX - 1
           && (joins || parcel->header.size + parcel->bytes < OUTBOX_MESSAGE);
}

//  Adds one reply to the message that is being packed for a session.

static void
s_add (outbox_t *self, int64_t now, const reply_t *reply, uint64_t peer, uint64_t gate)
{
    s_box_t *box = &self->boxes [reply->session];
    bool waits = effects_waits (reply, self->journal, box->gate);
    s_parcel_t *parcel = waits ? &box->later : &box->now;
    if (!waits)
        gate = effects_push_gate (reply, self->journal);
    if (gate > self->awaited)
        self->awaited = gate;
    if (!s_fits (parcel, reply, peer, gate)) {
        s_close (self, now, reply->session, parcel, waits ? 0 : self->durable);
        s_open (self, parcel, reply, peer);
        parcel->gate = gate;
    }
    if (waits && effects_is_ordered (reply->command))
        box->gate = gate;  //  s_close may have changed the gate
    stint_item_t item = {.id = reply->id, .fence = reply->fence};
    item.number = reply->command == STP_TASK ? reply->attempts : reply->number;
    item.verdict = reply->state;
    item.attempts = reply->attempts;
    item.delay = reply->command == STP_TASK ? reply->limit_ms : 0;
    item.body = s_body (self, reply->place);
    stint_shm_t *shm = self->post ? NULL : peers_memory (self->with.peers, reply->session);
    if (item.body.size >= (shm ? STINT_SHM_FROM : STINT_INLINE_MAX + 1)) {
        s_add_frame (self, parcel, reply->place, item.body, shm);
        item.frame = parcel->frame_count;
    }
    if (reply->command == STP_TASK && reply->meta > 0)
        item.terms = s_meta (self, reply);
    stint_wire_put (&parcel->header, (stp_command_t) reply->command, &item);
    parcel->count++;
    parcel->cursor = reply->cursor;
    parcel->task = reply->id;
    parcel->ended = reply->command == STP_TASK
                        ? reply->last
                        : s_ends_answer (reply) || s_has_step_fields (reply);

    bool *listed = waits ? &box->listed_later : &box->listed_now;
    if (!*listed) {
        *listed = true;
        if (waits)
            self->later [self->later_count++] = reply->session;
        else
            self->now [self->now_count++] = reply->session;
    }
}

//  Packs a reply that does not share its message with others.

static void
s_put (outbox_t *self, int64_t now, const reply_t *reply, uint64_t gate)
{
    s_write_single (&self->single, reply, self->with.liveness);

    zmq_msg_t header;
    s_fill (self, &header, stint_writer_bytes (&self->single));
    s_box_t *box = &self->boxes [reply->session];
    uint64_t peer = s_peer (self, reply->session);
    if (reply->durable) {
        if (!reply->patient)
            self->awaited = gate;
        s_close (self, now, reply->session, &box->later, 0);
        s_hold (self, (s_letter_t){gate, peer, reply->session, 0, NULL, header,
                                   self->single.size, reply->patient});
        return;
    }
    //  Sending the open parcel may show that the peer is gone
    s_close (self, now, reply->session, &box->now, self->durable);
    if (s_peer (self, reply->session) == peer)
        s_send (self, now, reply->session, &header, NULL, 0,
                reply->command == STP_BYE ? S_LAST : S_NOW);
    zmq_msg_close (&header);
}

static bool
s_is_list (stp_command_t command)
{
    return command == STP_TASK || command == STP_OUTCOME || command == STP_STALE
           || command == STP_REVOKE;
}

void
outbox_take (outbox_t *self, int64_t now, effects_t *effects)
{
    uint64_t gate = journal_gate (self->journal);
    for (size_t index = 0; index < effects->count; index++) {
        const reply_t *reply = &effects->replies [index];
        uint64_t peer = s_peer (self, reply->session);
        if (!peer)
            continue;
        if (s_is_list ((stp_command_t) reply->command))
            s_add (self, now, reply, peer, gate);
        else
            s_put (self, now, reply, gate);
    }
    effects->count = 0;
}

//  ---------------------------------------------------------------------------------
//  Sending of delayed messages

//  Keeps a letter as the rider of its session. Returns false if it must be sent now. A
//  second ACCEPTED takes the first one along, so that a peer never runs out of its window.

static bool
s_rides (outbox_t *self, int64_t now, s_letter_t *letter)
{
    s_box_t *box = &self->boxes [letter->session];
    if (!letter->rides || self->post || box->rider_peer
        || !peers_takes_riders (self->with.peers, letter->session))
        return false;
    zmq_msg_init (&box->rider);
    zmq_msg_move (&box->rider, &letter->header);
    box->rider_peer = letter->peer;
    box->rider_until = now + RIDE_MS;
    if (!box->listed_rider)
        self->riders [self->rider_count++] = letter->session;
    box->listed_rider = true;
    return true;
}

//  Sends the riders that no message has taken along in time.

static void
s_release_riders (outbox_t *self, int64_t now)
{
    uint32_t kept = 0;
    for (uint32_t index = 0; index < self->rider_count; index++) {
        uint32_t session = self->riders [index];
        s_box_t *box = &self->boxes [session];
        box->listed_rider = box->rider_peer && now < box->rider_until;
        if (box->listed_rider)
            self->riders [kept++] = session;
        else if (box->rider_peer) {
            bool there = box->rider_peer == s_peer (self, session);
            box->rider_peer = 0;
            if (there)
                s_send (self, now, session, &box->rider, NULL, 0, S_NOW);
            zmq_msg_close (&box->rider);
        }
    }
    self->rider_count = kept;
}

static void
s_release_letters (outbox_t *self, int64_t now, uint64_t durable)
{
    while (self->letters_first < self->letters_next) {
        s_letter_t *letter = s_letter (self, self->letters_first);
        if (letter->gate > durable)
            return;
        self->letters_first++;
        self->waiting -= letter->bytes;
        if (s_peer (self, letter->session) == letter->peer && !s_rides (self, now, letter))
            s_send (self, now, letter->session, &letter->header, letter->frames,
                    letter->frame_count, letter->rides ? S_RIDES : S_NOW);
        s_close_letter (letter);
    }
}

//  Sends the messages whose pushes have become durable.

static void
s_release_tasks (outbox_t *self, int64_t now)
{
    size_t kept = 0;
    for (size_t index = 0; index < self->task_count; index++) {
        s_letter_t *letter = &self->tasks [index];
        if (letter->gate > self->durable) {
            self->tasks [kept++] = *letter;
            continue;
        }
        self->waiting -= letter->bytes;
        if (s_peer (self, letter->session) == letter->peer)
            s_send (self, now, letter->session, &letter->header, letter->frames,
                    letter->frame_count, S_NOW);
        s_close_letter (letter);
    }
    self->task_count = kept;
}

void
outbox_release (outbox_t *self, int64_t now, uint64_t durable)
{
    if (durable != self->durable) {
        self->durable = durable;
        s_release_tasks (self, now);
    }
    for (uint32_t index = 0; index < self->now_count; index++) {
        uint32_t session = self->now [index];
        self->boxes [session].listed_now = false;
        s_close (self, now, session, &self->boxes [session].now, durable);
    }
    self->now_count = 0;

    s_release_letters (self, now, durable);
    uint32_t kept = 0;
    for (uint32_t index = 0; index < self->later_count; index++) {
        uint32_t session = self->later [index];
        s_box_t *box = &self->boxes [session];
        if (box->later.peer && box->later.gate > durable) {
            self->later [kept++] = session;
            continue;
        }
        box->listed_later = false;
        s_close (self, now, session, &box->later, durable);
    }
    self->later_count = kept;
    s_release_riders (self, now);
}
