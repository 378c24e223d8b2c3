//  stint_direct: messages between two processes of one machine without threads of libzmq
//  SPDX-License-Identifier: MPL-2.0

#include "common/net/stint_direct.h"
#include "common/containers/stint_memory.h"
#include "common/net/stint_buffers.h"
#include "common/proto/stint_stp.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <sys/queue.h>
#include <sys/socket.h>
#include <unistd.h>

#define MORE ((uint32_t) 1 << 31)      //  Bit of a size: another frame follows
#define READ ((size_t) 32 << 10)       //  Bytes that are read at once, besides large frames
#define READ_MAX ((size_t) 256 << 10)  //  Most bytes read at once
#define LARGE ((size_t) 16 << 10)      //  Frames that are sent and received without a copy
#define KEPT ((size_t) 256 << 10)  //  Largest buffer for sending that is kept when empty
#define PARTS 32                   //  Most chunks in one system call

#define ZMTP_MORE 1  //  Flag of ZMTP: another frame follows
#define ZMTP_LONG 2  //  Flag of ZMTP: the size has eight bytes, in network order, not one

//  Bytes that the socket did not take. Each chunk is freed as soon as it is sent.

typedef struct s_chunk {
    STAILQ_ENTRY (s_chunk) link;  //  In the backlog
    zmq_msg_t bytes;              //  A large frame, or small frames with their sizes
    size_t at;                    //  First unsent byte
    size_t messages;              //  Messages that end in this chunk
} s_chunk_t;

struct stint_direct {
    int file;                  //  Descriptor of the socket
    bool zmtp;                 //  Frames have the format of ZMTP
    bool torn;                 //  The peer no longer reads
    bool ended;                //  The peer has ended the connection, or sent invalid bytes
    bool empty;                //  The last read got all that the socket had
    stint_buffers_t *buffers;  //  Memory of frames and chunks

    uint8_t in [READ];  //  Bytes that were read
    size_t in_at;       //  First byte in `in` that was not used yet
    size_t in_end;      //  End of the bytes in `in`
    bool within;        //  A part of `frame` is still missing
    zmq_msg_t frame;    //  Frame that is being received
    size_t have;        //  Bytes of `frame` that have arrived
    bool more;          //  Another frame follows `frame`
    zmq_msg_t *frames;  //  Frames of the current message that are complete
    size_t count;       //  Number of these frames
    size_t room;        //  Capacity of `frames`
    bool whole;         //  The current message was returned to the caller

    STAILQ_HEAD (, s_chunk) backlog;  //  Chunks that are sent before `out`
    size_t backlog_bytes;             //  Unsent bytes of the chunks
    size_t backlog_messages;          //  Messages that end in the chunks

    uint8_t *out;         //  Bytes to be sent
    size_t out_messages;  //  Messages that end in `out`
    size_t out_end;       //  End of the bytes in `out`
    size_t out_room;      //  Capacity of `out`
};

stint_direct_t *
stint_direct_new (int file)
{
    stint_direct_t *self = stint_make (1, sizeof *self);
    self->file = file;
    self->buffers = stint_buffers_new ();
    STAILQ_INIT (&self->backlog);
    return self;
}

stint_direct_t *
stint_direct_new_zmtp (int file)
{
    stint_direct_t *self = stint_direct_new (file);
    self->zmtp = true;
    return self;
}

//  Removes bytes from the front of the backlog.

static void
s_consume (stint_direct_t *self, size_t size)
{
    self->backlog_bytes -= size;
    while (size > 0) {
        s_chunk_t *chunk = STAILQ_FIRST (&self->backlog);
        size_t left = zmq_msg_size (&chunk->bytes) - chunk->at;
        if (size < left) {
            chunk->at += size;
            return;
        }
        size -= left;
        self->backlog_messages -= chunk->messages;
        STAILQ_REMOVE_HEAD (&self->backlog, link);
        zmq_msg_close (&chunk->bytes);
        free (chunk);
    }
}

void
stint_direct_destroy (stint_direct_t **self_p)
{
    stint_direct_t *self = *self_p;
    if (!self)
        return;
    close (self->file);
    s_consume (self, self->backlog_bytes);
    if (self->within)
        zmq_msg_close (&self->frame);
    for (size_t index = 0; !self->whole && index < self->count; index++)
        zmq_msg_close (&self->frames [index]);
    stint_buffers_destroy (&self->buffers);
    free (self->frames);
    free (self->out);
    free (self);
    *self_p = NULL;
}

int
stint_direct_file (const stint_direct_t *self)
{
    return self->file;
}

bool
stint_direct_ended (const stint_direct_t *self)
{
    return self->ended || self->torn;
}

//  ---------------------------------------------------------------------------------
//  Sending

static void
s_keep (stint_direct_t *self, const void *bytes, size_t size)
{
    if (self->out_end + size > self->out_room) {
        self->out_room = (self->out_end + size) * 2;
        self->out = stint_resize (self->out, self->out_room);
    }
    memcpy (self->out + self->out_end, bytes, size);
    self->out_end += size;
}

//  Sends bytes without waiting. Returns how many the socket has taken.

static size_t
s_send (stint_direct_t *self, struct iovec *parts, size_t count)
{
    struct msghdr message = {.msg_iov = parts, .msg_iovlen = count};
    ssize_t sent = -1;
    do
        sent = sendmsg (self->file, &message, MSG_DONTWAIT | MSG_NOSIGNAL);
    while (sent < 0 && errno == EINTR);
    if (sent < 0 && errno != EAGAIN && errno != ENOBUFS)
        self->torn = true;
    return sent > 0 ? (size_t) sent : 0;
}

//  Appends bytes to the backlog. If they are the end of `frame`, shares that frame; with a
//  null frame, copies them.

static void
s_enqueue (stint_direct_t *self, stint_bytes_t bytes, zmq_msg_t *frame, size_t messages)
{
    s_chunk_t *chunk = stint_make (1, sizeof *chunk);
    if (frame) {
        zmq_msg_init (&chunk->bytes);
        zmq_msg_copy (&chunk->bytes, frame);
        chunk->at = zmq_msg_size (frame) - bytes.size;
    }
    else {
        stint_buffers_frame (self->buffers, &chunk->bytes, bytes.size);
        memcpy (zmq_msg_data (&chunk->bytes), bytes.data, bytes.size);
    }
    chunk->messages = messages;
    self->backlog_bytes += bytes.size;
    self->backlog_messages += messages;
    STAILQ_INSERT_TAIL (&self->backlog, chunk, link);
}

//  Sends as much of the backlog as the socket takes. Returns true if nothing is left.

static bool
s_send_backlog (stint_direct_t *self)
{
    while (self->backlog_bytes > 0) {
        struct iovec parts [PARTS];
        size_t count = 0;
        s_chunk_t *chunk = STAILQ_FIRST (&self->backlog);
        for (; chunk && count < PARTS; chunk = STAILQ_NEXT (chunk, link))
            parts [count++] =
                (struct iovec){(uint8_t *) zmq_msg_data (&chunk->bytes) + chunk->at,
                               zmq_msg_size (&chunk->bytes) - chunk->at};
        size_t sent = s_send (self, parts, count);
        if (sent == 0)
            return false;
        s_consume (self, sent);
    }
    return true;
}

//  Sends the backlog, `out`, and then `large`, which may be empty. Moves the rest of `out`
//  to the backlog. Returns how many bytes of `large` were sent.

static size_t
s_send_all (stint_direct_t *self, stint_bytes_t large)
{
    size_t kept = self->out_end;
    struct iovec parts [] = {{self->out, kept},
                             {(void *) (uintptr_t) large.data, large.size}};
    size_t sent =
        s_send_backlog (self) && kept > 0 ? s_send (self, parts, large.size ? 2 : 1) : 0;
    if (sent < kept)
        s_enqueue (self, (stint_bytes_t){self->out + sent, kept - sent}, NULL,
                   self->out_messages);
    self->out_end = self->out_messages = 0;
    return sent > kept ? sent - kept : 0;
}

//  Adds the bytes that precede a frame. ZMTP allows the long size for all frames.

static void
s_keep_head (stint_direct_t *self, size_t size, bool more)
{
    if (!self->zmtp) {
        uint32_t head = (uint32_t) size | (more ? MORE : 0);
        s_keep (self, &head, sizeof head);
        return;
    }
    uint8_t flags = more ? ZMTP_LONG | ZMTP_MORE : ZMTP_LONG;
    uint64_t ordered = htobe64 (size);
    s_keep (self, &flags, sizeof flags);
    s_keep (self, &ordered, sizeof ordered);
}

static void
s_add (stint_direct_t *self, stint_bytes_t bytes, zmq_msg_t *frame, bool more)
{
    assert (bytes.size < MORE);
    if (self->torn)
        return;
    s_keep_head (self, bytes.size, more);
    if (bytes.size < LARGE) {
        if (bytes.size > 0)
            s_keep (self, bytes.data, bytes.size);
        self->out_messages += !more;
        return;
    }
    size_t sent = s_send_all (self, bytes);
    if (sent < bytes.size)
        s_enqueue (self, (stint_bytes_t){bytes.data + sent, bytes.size - sent}, frame,
                   !more);
}

void
stint_direct_add (stint_direct_t *self, stint_bytes_t frame, bool more)
{
    s_add (self, frame, NULL, more);
}

void
stint_direct_share (stint_direct_t *self, zmq_msg_t *frame, bool more)
{
    s_add (self, (stint_bytes_t){zmq_msg_data (frame), zmq_msg_size (frame)}, frame, more);
}

size_t
stint_direct_unsent (const stint_direct_t *self)
{
    return self->backlog_messages + self->out_messages;
}

size_t
stint_direct_flush (stint_direct_t *self)
{
    s_send_all (self, (stint_bytes_t){NULL, 0});
    if (self->torn)
        s_consume (self, self->backlog_bytes);
    if (self->out_room > KEPT) {
        free (self->out);
        self->out = NULL;
        self->out_room = 0;
    }
    return self->backlog_bytes;
}

//  ---------------------------------------------------------------------------------
//  Receiving

//  Reads from the socket: into the current frame if much of it is missing, otherwise into
//  the buffer, whose bytes are all used except for a part of a size. Returns false if
//  nothing has arrived.

static bool
s_read (stint_direct_t *self)
{
    size_t missing = self->within ? zmq_msg_size (&self->frame) - self->have : 0;
    bool large = missing >= LARGE;
    size_t left = self->in_end - self->in_at;
    if (!large) {
        memmove (self->in, self->in + self->in_at, left);
        self->in_at = 0;
        self->in_end = left;
    }
    uint8_t *to = large ? (uint8_t *) zmq_msg_data (&self->frame) + self->have
                        : self->in + self->in_end;
    size_t most = large ? missing : READ - self->in_end;
    if (most > READ_MAX)
        most = READ_MAX;
    ssize_t got = recvfrom (self->file, to, most, MSG_DONTWAIT, NULL, NULL);
    if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR))
        self->ended = true;
    if (got <= 0)
        return false;
    self->empty = (size_t) got < most;
    *(large ? &self->have : &self->in_end) += (size_t) got;
    return true;
}

//  Reads the bytes that precede a frame, and sets `more` and *size. Returns their number,
//  or 0 if some are missing.

static size_t
s_read_head (stint_direct_t *self, uint64_t *size)
{
    uint32_t head;
    if (self->in_end - self->in_at < sizeof head)
        return 0;
    memcpy (&head, self->in + self->in_at, sizeof head);
    self->more = (head & MORE) != 0;
    *size = head & ~MORE;
    return sizeof head;
}

//  Like s_read_head. The broker sends no commands after the handshake, so they get an
//  invalid size.

static size_t
s_read_zmtp_head (stint_direct_t *self, uint64_t *size)
{
    const uint8_t *head = self->in + self->in_at;
    size_t have = self->in_end - self->in_at;
    size_t needed = have > 0 && (head [0] & ZMTP_LONG) ? 1 + sizeof *size : 2;
    if (have < needed)
        return 0;
    *size = 0;
    for (size_t at = 1; at < needed; at++)
        *size = *size << 8 | head [at];
    if (head [0] > (ZMTP_LONG | ZMTP_MORE))
        *size = UINT64_MAX;
    self->more = (head [0] & ZMTP_MORE) != 0;
    return needed;
}

//  Begins the next frame. Returns false if its size has not arrived, or is invalid.

static bool
s_begin (stint_direct_t *self)
{
    uint64_t size;
    size_t head = self->zmtp ? s_read_zmtp_head (self, &size) : s_read_head (self, &size);
    if (head == 0)
        return false;
    if (size > STINT_PAYLOAD_MAX) {
        self->ended = true;
        return false;
    }
    self->in_at += head;
    stint_buffers_frame (self->buffers, &self->frame, (size_t) size);
    self->have = 0;
    self->within = true;
    return true;
}

//  Adds the complete frame to the current message.

static void
s_end (stint_direct_t *self)
{
    self->within = false;
    if (self->count > STINT_FRAMES_MAX) {
        zmq_msg_close (&self->frame);
        return;
    }
    if (self->count == self->room) {
        self->room = self->room ? self->room * 2 : 4;
        self->frames = stint_resize (self->frames, self->room * sizeof *self->frames);
    }
    self->frames [self->count++] = self->frame;
}

//  Takes the next frame from the buffer. Returns true if it is complete.

static bool
s_take (stint_direct_t *self)
{
    if (!self->within && !s_begin (self))
        return false;
    size_t missing = zmq_msg_size (&self->frame) - self->have;
    size_t left = self->in_end - self->in_at;
    size_t taken = left < missing ? left : missing;
    if (taken > 0)
        memcpy ((uint8_t *) zmq_msg_data (&self->frame) + self->have,
                self->in + self->in_at, taken);
    self->in_at += taken;
    self->have += taken;
    if (taken < missing)
        return false;
    s_end (self);
    return true;
}

size_t
stint_direct_receive (stint_direct_t *self, zmq_msg_t **frames)
{
    if (self->whole)
        self->count = 0;
    self->whole = false;
    for (;;) {
        if (s_take (self)) {
            self->whole = !self->more;
            if (self->more)
                continue;
            *frames = self->frames;
            return self->count;
        }
        bool empty = self->empty;
        self->empty = false;
        if (empty || self->ended || !s_read (self))
            return 0;
    }
}
