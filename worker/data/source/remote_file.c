//  remote_file: reads parts of a file at a web server
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/source/remote_file.h"
#include "common/containers/stint_memory.h"
#include "common/proto/stint_pack.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HEAD_SIZE ((size_t) 4096)        //  Bytes that are read with the size of the file
#define AHEAD_SIZE ((uint64_t) 1 << 20)  //  First request behind the announced end
#define AHEAD_MAX ((uint64_t) 64 << 20)  //  Largest request behind the announced end
#define TRUSTED_SIZE                                                                       \
    ((uint64_t) 1 << 20)                //  Bytes after which all data nodes are tried again
#define SKIP_MAX ((uint64_t) 64 << 20)  //  Most bytes to skip at a server without ranges

struct remote_file {
    remote_call_t call;             //  The server
    remote_key_t key;               //  Copy of the key
    char *url;                      //  Copy of the URL
    remote_file_options_t options;  //  As given, with both copies
    uint64_t size;                  //  Size of the file
    stint_writer_t head;            //  First bytes of the file, which show its format
    char version [256];             //  Version of the file, or empty
    bool strong;                    //  The server can compare the version
    bool is_open;                   //  An answer is being read
    uint64_t began;                 //  Offset where the reader began
    uint64_t at;                    //  Offset of the next byte
    uint64_t end;                   //  End of the current request
    uint64_t ahead;                 //  Size of the next request behind the announced end
    uint64_t asked;                 //  Offset where the current answer begins
    uint64_t progress;              //  Bytes that arrived since the last failure
};

uint64_t
remote_file_size (const remote_file_t *self)
{
    return self->size;
}

//  The version that the server names becomes a number (FNV-1a).

stint_piece_version_t
remote_file_version (const void *state)
{
    const remote_file_t *self = state;
    uint64_t hash = 14695981039346656037u;
    for (const char *at = self->version; *at; at++)
        hash = (hash ^ (uint8_t) *at) * 1099511628211u;
    return (stint_piece_version_t){.size = self->size,
                                   .change = self->version [0] ? hash : 0};
}

void
remote_file_close (void *state)
{
    remote_file_t *self = state;
    remote_call_clear (&self->call);
    free (self->url);
    stint_writer_clear (&self->head);
    explicit_bzero (&self->key, sizeof self->key);
    free (self);
}

//  ---------------------------------------------------------------------------------
//  Requests

//  Sends a request for the bytes from `from` to `end`.

static remote_outcome_t
s_request (remote_file_t *self, uint64_t from, uint64_t end, char *fault)
{
    char range [80];
    char match [300];
    remote_text_t url = {0};
    remote_text_print (&url, "%s", self->url);
    if (self->options.hadoop)
        remote_text_print (&url, "&offset=%" PRIu64, from);
    //  The last part has no length: see s_grow
    if (self->options.hadoop && end < self->size)
        remote_text_print (&url, "&length=%" PRIu64, end - from);
    snprintf (range, sizeof range, "Range: bytes=%" PRIu64 "-%" PRIu64, from, end - 1);
    snprintf (match, sizeof match, "If-Match: %s", self->version);
    remote_request_t request = {
        .method = "GET",
        .url = url.data,
        .headers = {self->options.hadoop ? NULL : range, self->strong ? match : NULL},
        .key = self->options.key,
        .netrc = self->options.netrc};
    remote_outcome_t outcome = remote_call_try (&self->call, &request, fault);
    remote_text_clear (&url);
    return outcome;
}

//  Reads at most `limit` of the first bytes. If the connection breaks, fewer bytes are
//  kept, and the result is false.

static bool
s_read_head (remote_file_t *self, size_t limit)
{
    ssize_t size = 1;
    self->head.size = 0;
    while (size > 0 && self->head.size < limit) {
        uint8_t *at = stint_write_start (&self->head, HEAD_SIZE);
        size =
            remote_link_read (self->call.link, at, self->head.capacity - self->head.size);
        self->head.size += size > 0 ? (size_t) size : 0;
    }
    return size >= 0;
}

static bool s_ask (remote_file_t *self, char *fault);

//  Reads a whole file whose size the server does not know: a page that it makes for each
//  request. A second request might get another page, so this one is kept in memory.

static bool
s_read_whole (remote_file_t *self, char *fault)
{
    if (!s_read_head (self, SKIP_MAX)) {
        remote_call_note (&self->call);
        return remote_call_again (&self->call, fault) && s_ask (self, fault);
    }
    self->size = self->head.size;
    return self->head.size < SKIP_MAX
           || data_fault (fault, DATA_MISSING,
                          "%s: the server does not say how large the file is, and it has "
                          "more than 64 MiB: save it first",
                          self->call.location);
}

//  Finds out the size and the version of the file with a request for its first bytes.
//  Unlike HEAD, this works with signed URLs, and an error comes with an explanation.

static bool
s_ask (remote_file_t *self, char *fault)
{
    remote_outcome_t outcome;
    while ((outcome = s_request (self, 0, HEAD_SIZE, fault)) == REMOTE_AGAIN) {
        if (!remote_call_again (&self->call, fault))
            return false;
    }
    const remote_answer_t *answer = remote_link_answer (self->call.link);
    //  Only an empty file has no first byte.
    bool is_empty = outcome == REMOTE_FINAL && answer->status == 416 && answer->total <= 0;
    if (outcome == REMOTE_FINAL && !is_empty)
        return false;
    int64_t size = is_empty ? 0 : answer->status == 200 ? answer->size : answer->total;
    self->strong = answer->strong;
    snprintf (self->version, sizeof self->version, "%s", answer->version);
    if (size < 0 && answer->status == 200)
        return s_read_whole (self, fault);
    if (size < 0)
        return data_fault (fault, DATA_MISSING,
                           "%s: the server does not say how large the file is",
                           self->call.location);
    self->size = (uint64_t) size;
    self->call.failures = 0;
    if (outcome == REMOTE_DONE)
        s_read_head (self, HEAD_SIZE);
    return true;
}

remote_file_t *
remote_file_new (const remote_file_options_t *options, char *fault)
{
    remote_file_t *self = stint_make (1, sizeof *self);
    self->url = stint_copy (options->url);
    self->options = *options;
    remote_call_init (&self->call, options->location, options->hint);
    self->call.hadoop = options->hadoop;
    self->call.limited = !options->hadoop;
    self->call.secrets [0] = options->secret;
    if (options->key) {
        self->key = *options->key;
        self->options.key = &self->key;
        self->call.secrets [0] = self->key.secret;
        self->call.secrets [1] = self->key.token;
    }
    if (options->size >= 0)
        self->size = (uint64_t) options->size;
    else if (!s_ask (self, fault)) {
        remote_file_close (self);
        return NULL;
    }
    return self;
}

//  ---------------------------------------------------------------------------------
//  Reading

bool
remote_file_begin (void *state, uint64_t from, uint64_t until, char *fault)
{
    remote_file_t *self = state;
    (void) fault;
    self->is_open = false;
    self->began = self->at = from;
    self->end = until < self->size && self->size > self->head.size ? until : self->size;
    self->ahead = AHEAD_SIZE;
    return true;
}

//  Reads and drops the bytes before the offset, for a server that always sends whole files.
//  Returns false if the connection breaks.

static bool
s_skip (remote_file_t *self, uint64_t size)
{
    uint8_t part [64 << 10];
    while (size > 0) {
        ssize_t got = remote_link_read (self->call.link, part,
                                        size < sizeof part ? (size_t) size : sizeof part);
        if (got <= 0)
            return false;
        size -= (uint64_t) got;
    }
    return true;
}

//  Checks that an answer belongs to the file that was opened. Returns null, or an error.

static const char *
s_compare (const remote_file_t *self)
{
    const remote_answer_t *answer = remote_link_answer (self->call.link);
    bool whole = answer->status == 200 && !self->options.hadoop;
    int64_t total = whole ? answer->size : answer->total;
    if ((self->version [0] && answer->version [0]
         && strcmp (self->version, answer->version) != 0)
        || (total >= 0 && (uint64_t) total != self->size))
        return "the file has changed while it was read";
    if (answer->status == 206 && answer->first >= 0 && (uint64_t) answer->first != self->at)
        return "the server sends another part of the file than it was asked for";
    return NULL;
}

//  Takes the size of a file in HDFS from the answer for its last part. While a file is open
//  for writing, only its data nodes know its size, and that of the name node may end within
//  a record.

static void
s_grow (remote_file_t *self)
{
    int64_t size = remote_link_answer (self->call.link)->size;
    if (self->end == self->size && size > 0 && (uint64_t) size > self->size - self->at)
        self->end = self->size = self->at + (uint64_t) size;
}

//  Starts a request at the next byte.

static remote_outcome_t
s_open (remote_file_t *self, char *fault)
{
    if (self->at >= self->end) {
        self->end =
            self->size - self->at < self->ahead ? self->size : self->at + self->ahead;
        self->ahead = self->ahead < AHEAD_MAX ? 2 * self->ahead : AHEAD_MAX;
    }
    if (self->options.check && (self->at > self->began || self->call.failures > 0)
        && !self->options.check (self->options.argument, fault))
        return REMOTE_FINAL;
    remote_outcome_t outcome = s_request (self, self->at, self->end, fault);
    if (outcome != REMOTE_DONE)
        return outcome;
    const char *wrong = s_compare (self);
    if (wrong) {
        data_fault (fault, DATA_LATER, "%s: %s", self->call.location, wrong);
        return REMOTE_FINAL;
    }
    self->is_open = true;
    self->asked = self->at;
    if (self->options.hadoop)
        s_grow (self);
    if (self->options.hadoop || remote_call_status (&self->call) != 200 || self->at == 0)
        return REMOTE_DONE;
    if (self->at == self->began && self->at > SKIP_MAX) {
        data_fault (
            fault, DATA_MISSING,
            "%s: the server sends only whole files (it has no ranges): read the file "
            "in one piece, or copy it to another server",
            self->call.location);
        return REMOTE_FINAL;
    }
    return s_skip (self, self->at) ? REMOTE_DONE : REMOTE_AGAIN;
}

//  Reads from the current answer. Returns 0 if it ends too early, and -1 if it was complete
//  and has only a part of the wanted range: servers may answer so (RFC 9110, 15.3.7).

static ssize_t
s_read_part (remote_file_t *self, uint8_t *bytes, size_t room)
{
    uint64_t left = self->end - self->at;
    ssize_t size =
        remote_link_read (self->call.link, bytes, left < room ? (size_t) left : room);
    if (size <= 0) {
        remote_call_note (&self->call);
        return size == 0 && self->at > self->asked ? -1 : 0;
    }
    self->at += (uint64_t) size;
    self->is_open = self->at < self->end;
    self->progress += (uint64_t) size;
    self->call.failures = 0;
    if (self->options.hadoop && self->progress >= TRUSTED_SIZE)
        remote_text_reset (&self->options.hadoop->avoided);
    return size;
}

//  Reads from the first bytes, if the reader wants no others.

static ssize_t
s_read_known (remote_file_t *self, uint8_t *bytes, size_t room)
{
    if (self->is_open || self->at >= self->end || self->end > self->head.size)
        return 0;
    size_t left = (size_t) (self->end - self->at);
    size_t size = left < room ? left : room;
    memcpy (bytes, self->head.data + self->at, size);
    self->at += size;
    return (ssize_t) size;
}

ssize_t
remote_file_read (void *state, uint8_t *bytes, size_t room, char *fault)
{
    remote_file_t *self = state;
    ssize_t known = s_read_known (self, bytes, room);
    if (known > 0)
        return known;
    while (self->at < self->size && room > 0) {
        remote_outcome_t outcome = self->is_open ? REMOTE_DONE : s_open (self, fault);
        if (outcome == REMOTE_FINAL)
            return -1;
        ssize_t size = outcome == REMOTE_DONE ? s_read_part (self, bytes, room) : 0;
        if (size > 0)
            return size;
        self->is_open = false;
        if (size < 0)
            continue;
        self->progress = 0;
        if (!remote_call_again (&self->call, fault))
            return -1;
    }
    return 0;
}
