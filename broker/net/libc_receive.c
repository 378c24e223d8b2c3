//  libc_receive: replaces recv, to note when bytes arrive and read large frames in pieces
//  SPDX-License-Identifier: MPL-2.0
//
//  libzmq delivers a message only when it is complete, and the heartbeats of its sender
//  wait behind it. On a slow network a large payload may take longer than the time after
//  which a silent peer counts as lost. So the replaced recv notes when bytes arrive. The
//  kernel reports this time only for tcp, but ssh may forward an ipc socket over a slow
//  network. No option or event of libzmq 4.3.5 reports it.
//
//  libzmq reads a frame of more than 8 KiB directly into its message, as much as the socket
//  has, while all other peers of the same I/O thread wait. The replaced recv returns at
//  most 256 KiB at a time; without this limit, up to 2.7 MB came from one tcp peer at once.
//  ZMQ_RCVBUF would bound that too, but also the throughput of distant peers. If recv
//  returned at most 8 KiB at a time, payloads of 64 KiB would take a fifth longer.

#include "broker/net/libc.h"
#include "common/os/stint_clock.h"

#include <stdatomic.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

//  Number of descriptors watched; unused entries take no memory. LeakSanitizer reads the
//  whole table at the end of a process, so sanitized programs have a smaller one.
#ifdef __SANITIZE_ADDRESS__
#define FILES_MAX (1 << 14)
#else
#define FILES_MAX (1 << 20)
#endif

//  Static, because a function that replaces recv () has no argument for its state.
static _Atomic int64_t s_heard_at [FILES_MAX];  //  When the last bytes came, in ms of the
                                                //  monotonic clock; 0: none so far
static _Atomic uint64_t s_browsers;

static _Atomic int64_t *
s_file (int file)
{
    return file >= 0 && file < FILES_MAX ? &s_heard_at [file] : NULL;
}

void
libc_begin_connection (int file)
{
    if (s_file (file))
        atomic_store (s_file (file), 0);
}

int64_t
libc_silence (int file)
{
    //  Unread bytes also count: libzmq may decrypt a large frame for seconds
    int unread = 0;
    if (ioctl (file, FIONREAD, &unread) == 0 && unread > 0)
        return 0;
    int64_t heard_at = s_file (file) ? atomic_load (s_file (file)) : 0;
    return heard_at ? stint_clock_ms () - heard_at : INT64_MAX;
}

uint64_t
libc_browsers (void)
{
    return atomic_exchange (&s_browsers, 0);
}

//  Counts connections that begin with an HTTP request, which libzmq ends without a report.
//  Later bytes may look the same: payloads contain such lines, too.

static void
s_note_browser (const uint8_t *bytes)
{
    if (memcmp (bytes, "GET ", 4) == 0 || memcmp (bytes, "POST", 4) == 0
        || memcmp (bytes, "HEAD", 4) == 0)
        atomic_fetch_add (&s_browsers, 1);
}

//  Declared with the linker name "recv", because headers that check buffer sizes define
//  recv themselves.
STINT_EXPORT ssize_t libc_receive (int file, void *bytes, size_t size,
                                   int flags) __asm__("recv");

ssize_t
libc_receive (int file, void *bytes, size_t size, int flags)
{
    size_t most = size < LIBC_RECEIVE_MAX ? size : LIBC_RECEIVE_MAX;
    ssize_t got = recvfrom (file, bytes, most, flags, NULL, NULL);
    _Atomic int64_t *heard_at = got > 0 ? s_file (file) : NULL;
    if (!heard_at)
        return got;
    if (got > 4 && atomic_load_explicit (heard_at, memory_order_relaxed) == 0)
        s_note_browser (bytes);
    atomic_store_explicit (heard_at, stint_clock_ms (), memory_order_relaxed);
    return got;
}
