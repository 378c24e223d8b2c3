//  stint_shm: memory that a peer shares with its broker, for large payloads
//  SPDX-License-Identifier: MPL-2.0
//
//  A half is divided into regions of whole pages, which are used or free. The private table
//  `regions` has an entry for each page; only the entry of the first page of a region
//  counts. A new payload gets the first region, if that is free, or the next free one after
//  the last payload. So the same few pages are used again and again: new pages are slow,
//  and old ones may still be in the processor's cache.

#include "common/net/stint_shm.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#define NAME "stint"          //  Name of the memory in /proc
#define HEAD ((size_t) 64)    //  Bytes in front of a payload, for its counter
#define PAGE ((size_t) 4096)  //  Regions begin at a multiple of this
#define PAGES (STINT_SHM_HALF / PAGE)
#define WHOLE (2 * STINT_SHM_HALF)  //  Bytes of the memory
#define STEPS 64                    //  Most regions that are examined for a payload
#define BASE ((size_t) 256 << 10)   //  Bytes that the tables of a memory may take

typedef struct {
    uint32_t pages;    //  Size of the region
    uint32_t sent;     //  How often a message has named the payload
    atomic_bool held;  //  A frame on this side still uses the payload
    bool used;         //  The region has a payload, or had one when last examined
} s_region_t;

struct stint_shm {
    uint8_t *bytes;              //  The mapped memory
    size_t own;                  //  Offset of the half in which this side writes
    int file;                    //  Descriptor of the memory; -1: closed
    pid_t process;               //  The process that uses the memory
    atomic_uint users;           //  The owner, and each frame in the memory
    uint32_t next;               //  First page of the region to examine next
    size_t reached;              //  Bytes of the own half that were ever used
    stint_shm_budget_t *budget;  //  Limit for all memories; null: none
    bool copies;                 //  Copy received payloads: the other side may change them
    s_region_t regions [PAGES];  //  Regions of the own half
};

//  ---------------------------------------------------------------------------------
//  Budget

static void
s_return (stint_shm_budget_t *self, size_t bytes)
{
    if (self)
        atomic_fetch_sub (&self->used, bytes);
}

//  Returns false, and takes nothing, if less is left.

static bool
s_spend (stint_shm_budget_t *self, size_t bytes)
{
    if (!self || atomic_fetch_add (&self->used, bytes) + bytes <= self->most)
        return true;
    s_return (self, bytes);
    return false;
}

//  ---------------------------------------------------------------------------------
//  Life

//  Maps a memory, whose first page has the token. Takes the file.

static stint_shm_t *
s_map (int file, size_t own)
{
    //  If the address space has a limit, the program may need all of it
    struct rlimit space;
    bool unlimited = getrlimit (RLIMIT_AS, &space) == 0 && space.rlim_cur == RLIM_INFINITY;
    void *bytes = MAP_FAILED;
    if (unlimited)
        bytes = mmap (NULL, WHOLE, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    stint_shm_t *self = bytes == MAP_FAILED ? NULL : calloc (1, sizeof *self);
    if (!self) {
        if (bytes != MAP_FAILED)
            munmap (bytes, WHOLE);
        close (file);
        return NULL;
    }
    self->bytes = bytes;
    self->own = own;
    self->file = file;
    self->process = getpid ();
    atomic_init (&self->users, 1);
    //  The first page of each half has no payload
    self->next = 1;
    self->regions [1].pages = PAGES - 1;
    return self;
}

static void
s_leave (stint_shm_t *self)
{
    if (atomic_fetch_sub (&self->users, 1) > 1)
        return;
    munmap (self->bytes, WHOLE);
    s_return (self->budget, self->reached + BASE);
    free (self);
}

//  Creates a memory with a token in its first page. This side writes into the half at
//  `own`.

static stint_shm_t *
s_create (uint64_t token, size_t own)
{
    //  Beyond this limit, the kernel would end the process
    struct rlimit most;
    if (getrlimit (RLIMIT_FSIZE, &most) != 0 || most.rlim_cur < WHOLE)
        return NULL;
    int file = memfd_create (NAME, MFD_CLOEXEC | MFD_ALLOW_SEALING);
    if (file < 0)
        return NULL;
    if (ftruncate (file, WHOLE) != 0
        || fcntl (file, F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL) != 0) {
        close (file);
        return NULL;
    }
    stint_shm_t *self = s_map (file, own);
    if (self)
        memcpy (self->bytes, &token, sizeof token);
    return self;
}

stint_shm_t *
stint_shm_new (uint64_t token, stint_shm_offer_t *offer)
{
    stint_shm_t *self = s_create (token, 0);
    if (self)
        *offer = (stint_shm_offer_t){(uint64_t) self->file, token};
    return self;
}

stint_shm_t *
stint_shm_serve (uint64_t token, stint_shm_budget_t *budget, int *file)
{
    if (!s_spend (budget, BASE))
        return NULL;
    stint_shm_t *self = s_create (token, STINT_SHM_HALF);
    if (!self) {
        s_return (budget, BASE);
        return NULL;
    }
    self->budget = budget;
    self->copies = true;
    *file = self->file;
    return self;
}

//  Maps a memory that another process has created, if it is sealed and has the right size
//  and token. Takes the file.

static stint_shm_t *
s_adopt (int file, uint64_t token, size_t own)
{
    struct stat known;
    int seals = fcntl (file, F_GET_SEALS);
    if (seals < 0 || !(seals & F_SEAL_SHRINK) || fstat (file, &known) != 0
        || known.st_size != (off_t) WHOLE) {
        close (file);
        return NULL;
    }
    stint_shm_t *self = s_map (file, own);
    if (!self)
        return NULL;
    stint_shm_settle (self);
    if (memcmp (self->bytes, &token, sizeof token) != 0)
        stint_shm_close (&self);
    return self;
}

stint_shm_t *
stint_shm_join (int file, uint64_t token)
{
    return s_adopt (file, token, 0);
}

//  Returns true if a path in /proc is a memory that stint_shm_new has created, so that the
//  broker opens no device or other file that a peer names.

static bool
s_is_ours (const char *path)
{
    static const char wanted [] = "/memfd:" NAME " ";
    char found [sizeof wanted];
    ssize_t size = readlink (path, found, sizeof found);
    return size == (ssize_t) sizeof found && memcmp (found, wanted, sizeof wanted - 1) == 0;
}

stint_shm_t *
stint_shm_open (pid_t process, const stint_shm_offer_t *offer, stint_shm_budget_t *budget)
{
    char path [64];
    snprintf (path, sizeof path, "/proc/%ld/fd/%llu", (long) process,
              (unsigned long long) offer->file);
    int file = s_is_ours (path) ? open (path, O_RDWR | O_CLOEXEC | O_NONBLOCK) : -1;
    if (file < 0)
        return NULL;
    stint_shm_t *self = s_adopt (file, offer->token, STINT_SHM_HALF);
    if (self && !s_spend (budget, BASE))
        stint_shm_close (&self);
    if (self)
        self->budget = budget;
    return self;
}

void
stint_shm_settle (stint_shm_t *self)
{
    if (self->file >= 0)
        close (self->file);
    self->file = -1;
}

void
stint_shm_close (stint_shm_t **self_p)
{
    stint_shm_t *self = *self_p;
    if (!self)
        return;
    stint_shm_settle (self);
    s_leave (self);
    *self_p = NULL;
}

//  ---------------------------------------------------------------------------------
//  Space

//  Returns the counter in front of a payload. The reader of the payload changes it.

static atomic_uint *
s_counter (const uint8_t *payload)
{
    return (atomic_uint *) (uintptr_t) (payload - HEAD);
}

static uint8_t *
s_payload (const stint_shm_t *self, uint32_t page)
{
    return self->bytes + self->own + page * PAGE + HEAD;
}

//  Returns true if neither side uses the payload in this region any more.

static bool
s_is_free (stint_shm_t *self, uint32_t page)
{
    s_region_t *region = &self->regions [page];
    if (region->used && !atomic_load (&region->held)
        && atomic_load (s_counter (s_payload (self, page))) == region->sent)
        region->used = false;
    return !region->used;
}

//  Returns true if a region is free and has enough pages, perhaps together with the free
//  regions behind it.

static bool
s_fits (stint_shm_t *self, uint32_t page, uint32_t pages)
{
    s_region_t *region = &self->regions [page];
    if (!s_is_free (self, page))
        return false;
    while (region->pages < pages) {
        uint32_t behind = page + region->pages;
        if (behind == PAGES || !s_is_free (self, behind))
            return false;
        region->pages += self->regions [behind].pages;
        if (self->next == behind)
            self->next = page;
    }
    return true;
}

//  Returns the page of the region behind this one, or the first one.

static uint32_t
s_behind (const stint_shm_t *self, uint32_t page)
{
    uint32_t behind = page + self->regions [page].pages;
    return behind == PAGES ? 1 : behind;
}

//  Takes the memory up to the end of a region from the budget and from the system. Returns
//  false if there is not enough. Otherwise the system would end the program with SIGBUS
//  when it writes a payload. Linux before 5.14 cannot tell that beforehand.

static bool
s_reach (stint_shm_t *self, size_t reached)
{
    if (reached <= self->reached)
        return true;
    uint8_t *from = self->bytes + self->own + self->reached;
    size_t more = reached - self->reached;
    if (!s_spend (self->budget, more))
        return false;
    if (madvise (from, more, MADV_POPULATE_WRITE) != 0 && errno != EINVAL) {
        s_return (self->budget, more);
        return false;
    }
    self->reached = reached;
    return true;
}

//  Finds a free region with this number of pages, and cuts off the rest of it. Returns its
//  first page, or 0.

static uint32_t
s_allocate (stint_shm_t *self, uint32_t pages)
{
    uint32_t page = 1;
    bool found = s_fits (self, page, pages);
    for (int steps = 0; !found && steps < STEPS; steps++) {
        page = self->next;
        found = s_fits (self, page, pages);
        self->next = s_behind (self, page);
    }
    if (!found || !s_reach (self, (page + pages) * PAGE))
        return 0;
    s_region_t *region = &self->regions [page];
    if (region->pages > pages) {
        s_region_t *rest = region + pages;
        rest->pages = region->pages - pages;
        rest->used = false;
        region->pages = pages;
    }
    self->next = s_behind (self, page);
    return page;
}

//  libzmq calls this function when a frame in the own half is closed, in any thread.

static void
s_release (void *data, void *memory)
{
    stint_shm_t *self = memory;
    size_t at = (size_t) ((uint8_t *) data - self->bytes) - self->own;
    atomic_store (&self->regions [at / PAGE].held, false);
    s_leave (self);
}

bool
stint_shm_fill (stint_shm_t *self, zmq_msg_t *frame, stint_bytes_t bytes)
{
    //  A process that was forked would write into payloads of its parent
    size_t pages = (HEAD + bytes.size + PAGE - 1) / PAGE;
    bool fits = pages < PAGES && getpid () == self->process;
    uint32_t page = fits ? s_allocate (self, (uint32_t) pages) : 0;
    if (page == 0)
        return false;
    s_region_t *region = &self->regions [page];
    uint8_t *payload = s_payload (self, page);
    atomic_store (s_counter (payload), 0);
    memcpy (payload, bytes.data, bytes.size);
    region->sent = 0;
    region->used = true;
    atomic_store (&region->held, true);
    atomic_fetch_add (&self->users, 1);
    if (zmq_msg_init_data (frame, payload, bytes.size, s_release, self) != 0)
        abort ();
    return true;
}

//  ---------------------------------------------------------------------------------
//  Messages

//  Returns the offset of a frame in the memory, or 0 if the frame is elsewhere.

static size_t
s_place (const stint_shm_t *self, zmq_msg_t *frame)
{
    uintptr_t data = (uintptr_t) zmq_msg_data (frame);
    uintptr_t own = (uintptr_t) self->bytes + self->own;
    return data > own && data < own + STINT_SHM_HALF
               ? (size_t) (data - (uintptr_t) self->bytes)
               : 0;
}

bool
stint_shm_has (const stint_shm_t *self, zmq_msg_t *frame)
{
    return s_place (self, frame) > 0;
}

bool
stint_shm_fold (stint_shm_t *self, zmq_msg_t *frames, size_t count, stint_writer_t *out)
{
    size_t index = 0;
    while (index < count && !stint_shm_has (self, &frames [index]))
        index++;
    if (index == count)
        return false;
    stint_wire_begin (out, STP_MEMORY);
    size_t list = stint_wire_list (out);
    for (index = 0; index < count; index++) {
        stint_item_t item = {.id = s_place (self, &frames [index])};
        if (item.id > 0) {
            item.fence = zmq_msg_size (&frames [index]);
            self->regions [(item.id - self->own) / PAGE].sent++;
        }
        stint_wire_put (out, STP_MEMORY, &item);
    }
    stint_write_array_close (out, list, (uint32_t) count);
    return true;
}

//  libzmq calls this function when a frame in the other half is closed, in any thread. A
//  process that was forked has a copy of the frame, but must not count as the reader.

static void
s_finish (void *data, void *memory)
{
    stint_shm_t *self = memory;
    if (getpid () == self->process)
        atomic_fetch_add (s_counter (data), 1);
    s_leave (self);
}

//  Returns true if the place of a payload is in the other half, behind its first page.

static bool
s_is_valid (const stint_shm_t *self, const stint_item_t *item)
{
    size_t other = STINT_SHM_HALF - self->own;
    return item->id >= other + PAGE + HEAD && item->id < other + STINT_SHM_HALF
           && item->id % PAGE == HEAD && item->fence <= other + STINT_SHM_HALF - item->id;
}

//  Returns true if a MEMORY names valid places, and exactly as many other frames as have
//  been sent. Together the payloads are not larger than the half, because they do not
//  overlap: a message that names a place many times would fill the memory of the receiver.

static bool
s_check (const stint_shm_t *self, stint_message_t message, size_t sent, size_t room)
{
    stint_item_t item;
    size_t count = 0, bytes = 0;
    for (; stint_wire_next (&message, &item); count++) {
        if (item.id > 0 && !s_is_valid (self, &item))
            return false;
        bytes += item.id > 0 ? item.fence : 0;
        if (bytes > STINT_SHM_HALF)
            return false;
        if (item.id == 0 && sent-- == 0)
            return false;
    }
    return !message.list.bad && count > 0 && count < room && sent == 0;
}

//  Decodes the first frame of a message. Returns false if it is no MEMORY with places.

static bool
s_decode (stint_message_t *message, zmq_msg_t *first)
{
    stint_bytes_t head = {zmq_msg_data (first), zmq_msg_size (first)};
    return head.size > 4 && head.data [4] == STP_MEMORY
           && stint_wire_decode (message, &head, 1) == STINT_WIRE_OK
           && message->list_count > 0;
}

size_t
stint_shm_frames (zmq_msg_t *first)
{
    stint_message_t message;
    return s_decode (&message, first) ? message.list_count + 1 : 0;
}

//  Initializes a frame with a payload in the other half.

static void
s_read (stint_shm_t *self, zmq_msg_t *frame, const stint_item_t *item)
{
    uint8_t *payload = self->bytes + item->id;
    int rc;
    if (self->copies) {
        rc = zmq_msg_init_size (frame, item->fence);
        if (rc == 0)
            memcpy (zmq_msg_data (frame), payload, item->fence);
        atomic_fetch_add (s_counter (payload), 1);
    }
    else {
        atomic_fetch_add (&self->users, 1);
        rc = zmq_msg_init_data (frame, payload, item->fence, s_finish, self);
    }
    if (rc != 0)
        abort ();
}

size_t
stint_shm_unfold (stint_shm_t *self, zmq_msg_t *frames, size_t count, size_t room)
{
    //  A small frame has its bytes inside zmq_msg_t, so the message must not move after
    //  this
    zmq_msg_t memory = frames [0];
    stint_message_t message;
    if (!self || count < 2 || !s_decode (&message, &memory)
        || !s_check (self, message, count - 2, room))
        return 0;
    //  Move the frames that were sent to the end of the array, to take them from there
    size_t all = message.list_count + 1, sent = room - (count - 2);
    frames [0] = frames [1];
    memmove (&frames [sent], &frames [2], (count - 2) * sizeof *frames);
    stint_item_t item;
    for (size_t index = 1; index < all && stint_wire_next (&message, &item); index++) {
        if (item.id == 0) {
            frames [index] = frames [sent++];
            continue;
        }
        s_read (self, &frames [index], &item);
    }
    zmq_msg_close (&memory);
    return all;
}
