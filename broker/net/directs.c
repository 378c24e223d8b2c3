//  directs: direct connections to clients and workers on this machine, by session
//  SPDX-License-Identifier: MPL-2.0

#include "broker/net/directs.h"

#include "common/containers/stint_memory.h"
#include "common/net/stint_direct.h"
#include "common/os/stint_require.h"

#include <errno.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#define MOST 4096  //  Most direct connections; other peers use libzmq's socket
#define SHARE 4    //  They take at most this part of all descriptors
#define UNREAD_MAX                                                                         \
    10000          //  Most messages that a peer leaves unread, as for libzmq's socket
#define EVENTS 64  //  Connections that are looked at together

//  Unsent bytes at which directs_throttle takes effect.
#define BACKLOG_MAX ((size_t) 16 << 20)

typedef struct {
    stint_direct_t *direct;  //  The connection; null: none
    bool begun;              //  Messages to the peer go over it
    bool listens;            //  Messages of the peer are read from it
    bool listed;             //  The session is in the list `ready`
    bool dirty;              //  The session is in the list `unsent`
    bool hurries;            //  Unsent messages must not wait for others
    int64_t since;           //  When the first unsent message was added
    size_t backlog;          //  Bytes that the last flush left unsent
    bool throttled;          //  The backlog contains results that the peer has requested
    bool paused;             //  The peer's messages are not read until the backlog shrinks
    uint32_t events;         //  Events that epoll reports; 0: not registered
    int64_t heard_at;        //  When the last bytes arrived
} s_entry_t;

struct directs {
    s_entry_t *entries;     //  Connections by session
    uint32_t sessions;      //  Most sessions
    uint32_t count;         //  Number of connections
    uint32_t most;          //  Most connections
    int watch;              //  Epoll descriptor of all connections
    int64_t now;            //  Time of the last directs_look
    uint32_t *ready;        //  Ring of sessions whose messages have arrived
    uint32_t ready_first;   //  Place of the first one
    uint32_t ready_count;   //  Number of sessions in `ready`
    uint32_t *unsent;       //  Sessions with unsent bytes
    uint32_t unsent_count;  //  Number of sessions in `unsent`
};

directs_t *
directs_new (uint32_t sessions)
{
    directs_t *self = stint_make (1, sizeof *self);
    struct rlimit files = {0, 0};
    getrlimit (RLIMIT_NOFILE, &files);
    self->sessions = sessions;
    self->most = files.rlim_cur / SHARE < MOST ? (uint32_t) (files.rlim_cur / SHARE) : MOST;
    self->entries = stint_make ((size_t) sessions + 1, sizeof *self->entries);
    self->ready = stint_make ((size_t) sessions + 1, sizeof *self->ready);
    self->unsent = stint_make ((size_t) sessions + 1, sizeof *self->unsent);
    self->watch = epoll_create1 (EPOLL_CLOEXEC);
    stint_require (self->watch >= 0, "epoll_create1");
    return self;
}

void
directs_destroy (directs_t **self_p)
{
    directs_t *self = *self_p;
    if (!self)
        return;
    for (uint32_t session = 0; session <= self->sessions; session++)
        directs_drop (self, session);
    close (self->watch);
    free (self->entries);
    free (self->ready);
    free (self->unsent);
    free (self);
    *self_p = NULL;
}

int
directs_watch_fd (const directs_t *self)
{
    return self->watch;
}

//  ---------------------------------------------------------------------------------
//  Connections

int
directs_make (directs_t *self, uint32_t session)
{
    int files [2];
    directs_drop (self, session);
    if (self->count >= self->most
        || socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, files) != 0)
        return -1;
    self->entries [session].direct = stint_direct_new (files [0]);
    self->count++;
    return files [1];
}

void
directs_begin (directs_t *self, uint32_t session)
{
    self->entries [session].begun = true;
}

static void
s_append (directs_t *self, uint32_t session)
{
    uint32_t place = self->ready_first + self->ready_count++;
    self->ready [place % (self->sessions + 1)] = session;
}

//  Updates the events that epoll reports. If epoll refuses, closes the connection, and the
//  peer falls back to libzmq's socket.

static void
s_watch (directs_t *self, uint32_t session)
{
    s_entry_t *entry = &self->entries [session];
    uint32_t events = (entry->paused ? 0 : EPOLLIN) | (entry->backlog > 0 ? EPOLLOUT : 0);
    if (!entry->listens || events == entry->events)
        return;
    struct epoll_event event = {.events = events, .data.u32 = session};
    int operation = entry->events ? EPOLL_CTL_MOD : EPOLL_CTL_ADD;
    entry->events = events;
    if (epoll_ctl (self->watch, operation, stint_direct_file (entry->direct), &event) != 0)
        directs_drop (self, session);
}

void
directs_listen (directs_t *self, uint32_t session)
{
    s_entry_t *entry = &self->entries [session];
    if (!entry->begun || entry->listens)
        return;
    entry->listens = true;
    s_watch (self, session);
}

bool
directs_has (const directs_t *self, uint32_t session)
{
    return self->entries [session].begun;
}

int64_t
directs_heard_at (const directs_t *self, uint32_t session)
{
    return self->entries [session].heard_at;
}

void
directs_drop (directs_t *self, uint32_t session)
{
    s_entry_t *entry = &self->entries [session];
    if (!entry->direct)
        return;
    stint_direct_flush (entry->direct);
    stint_direct_destroy (&entry->direct);
    self->count--;
    //  The session may be in both lists until they are read
    *entry = (s_entry_t){.listed = entry->listed, .dirty = entry->dirty};
}

//  Returns true if the peer has closed its end, and has sent nothing that is still unread.

static bool
s_is_closed (const s_entry_t *entry)
{
    char octet;
    ssize_t got = recv (stint_direct_file (entry->direct), &octet, sizeof octet,
                        MSG_PEEK | MSG_DONTWAIT);
    return got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR);
}

void
directs_leave (directs_t *self, uint32_t session)
{
    const s_entry_t *entry = &self->entries [session];
    if (entry->listens || (entry->begun && s_is_closed (entry)))
        directs_drop (self, session);
}

//  ---------------------------------------------------------------------------------
//  Sending

bool
directs_is_full (const directs_t *self, uint32_t session)
{
    return stint_direct_unsent (self->entries [session].direct) >= UNREAD_MAX;
}

void
directs_throttle (directs_t *self, uint32_t session)
{
    self->entries [session].throttled = self->entries [session].begun;
}

static void
s_mark_unsent (directs_t *self, uint32_t session)
{
    s_entry_t *entry = &self->entries [session];
    if (entry->dirty)
        return;
    entry->dirty = true;
    entry->since = self->now;
    self->unsent [self->unsent_count++] = session;
}

void
directs_add (directs_t *self, uint32_t session, zmq_msg_t *frame, bool more)
{
    stint_direct_share (self->entries [session].direct, frame, more);
    s_mark_unsent (self, session);
}

void
directs_tell (directs_t *self, uint32_t session, stint_bytes_t message)
{
    if (directs_is_full (self, session))
        return;
    stint_direct_add (self->entries [session].direct, message, false);
    s_mark_unsent (self, session);
    directs_hurry (self, session);
}

void
directs_hurry (directs_t *self, uint32_t session)
{
    self->entries [session].hurries = true;
}

//  Sends what the socket takes. Returns false if bytes are left; then epoll reports when
//  the peer has read.

static bool
s_flush (directs_t *self, uint32_t session)
{
    s_entry_t *entry = &self->entries [session];
    size_t backlog = entry->direct ? stint_direct_flush (entry->direct) : 0;
    bool paused = entry->throttled && backlog >= BACKLOG_MAX;
    //  The heartbeats of a paused peer are unread, so its reading shows that it is alive
    if (entry->paused && backlog < entry->backlog)
        entry->heard_at = self->now;
    //  epoll does not report messages that were buffered before the pause
    if (entry->paused && !paused && !entry->listed) {
        entry->listed = true;
        s_append (self, session);
    }
    entry->backlog = backlog;
    entry->paused = paused;
    s_watch (self, session);
    if (entry->backlog > 0)
        return false;
    entry->throttled = false;
    entry->hurries = false;
    return true;
}

//  Begins with the last session: a task is sent to its worker before its client learns that
//  it was accepted, and an outcome to its client before the worker learns that its result
//  was.

bool
directs_flush (directs_t *self, int64_t now)
{
    bool later = false;
    for (uint32_t index = self->unsent_count; index-- > 0;) {
        uint32_t session = self->unsent [index];
        s_entry_t *entry = &self->entries [session];
        if (entry->hurries || now > entry->since)
            entry->dirty = !s_flush (self, session);
        else
            later = true;
        if (!entry->dirty)
            self->unsent [index] = self->unsent [--self->unsent_count];
    }
    return later;
}

//  ---------------------------------------------------------------------------------
//  Receiving

void
directs_look (directs_t *self, int64_t now)
{
    struct epoll_event events [EVENTS];
    int fresh = EVENTS;
    self->now = now;
    while (self->count > 0 && fresh == EVENTS) {
        int count = epoll_wait (self->watch, events, EVENTS, 0);
        fresh = 0;
        for (int index = 0; index < count; index++) {
            uint32_t session = events [index].data.u32;
            self->entries [session].heard_at = now;
            if (self->entries [session].listed)
                continue;
            self->entries [session].listed = true;
            s_append (self, session);
            fresh++;
        }
    }
}

bool
directs_has_more (const directs_t *self)
{
    return self->ready_count > 0;
}

uint32_t
directs_receive (directs_t *self, zmq_msg_t **frames, size_t *count)
{
    while (self->ready_count > 0) {
        uint32_t session = self->ready [self->ready_first];
        s_entry_t *entry = &self->entries [session];
        self->ready_first = (self->ready_first + 1) % (self->sessions + 1);
        self->ready_count--;
        *count = entry->listens && !entry->paused
                     ? stint_direct_receive (entry->direct, frames)
                     : 0;
        if (*count > 0) {
            s_append (self, session);  //  The other sessions come first
            return session;
        }
        entry->listed = false;
        if (entry->listens && stint_direct_ended (entry->direct))
            directs_drop (self, session);
    }
    return 0;
}
