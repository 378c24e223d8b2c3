//  data_source: reads a file at any offset, on this machine or at a server
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/source/data_source.h"
#include "common/containers/stint_memory.h"
#include "worker/data/source/remote_hadoop.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

struct data_source {
    const data_source_kind_t *kind;  //  Functions of this kind of source
    void *state;                     //  Their first argument
    uint64_t size;                   //  Size of the file as stored
    char *fault;                     //  Receives error messages; belongs to the caller
};

//  The schemes of URLs, and the functions that read them.

static const struct {
    const char *scheme;              //  Beginning of the location
    const data_source_kind_t *kind;  //  Functions that read it
} s_kinds [] = {
    {"/", &data_file},
    {"file://", &data_file},
    {"http://", &remote_http},
    {"https://", &remote_http},
    {"s3://", &remote_s3},
    {"webhdfs://", &remote_hdfs},
    {"swebhdfs://", &remote_hdfs},
};

//  Returns the functions for a location, or null with an error message.

static const data_source_kind_t *
s_find (const char *location, char *fault)
{
    for (size_t at = 0; at < sizeof s_kinds / sizeof *s_kinds; at++) {
        if (strncmp (location, s_kinds [at].scheme, strlen (s_kinds [at].scheme)) == 0)
            return s_kinds [at].kind;
    }
    if (remote_hadoop_check (location, fault))
        data_fault (
            fault, DATA_MISSING,
            "%s: begin with a \"/\", http://, https://, s3://, webhdfs:// or swebhdfs://",
            location);
    return NULL;
}

data_source_t *
data_source_open (const char *location, char *fault)
{
    uint64_t size = 0;
    const data_source_kind_t *kind = s_find (location, fault);
    void *state = kind ? kind->open (location, &size, fault) : NULL;
    if (!state)
        return NULL;
    data_source_t *self = stint_make (1, sizeof *self);
    *self = (data_source_t){kind, state, size, fault};
    return self;
}

void
data_source_close (data_source_t **self_p)
{
    data_source_t *self = *self_p;
    if (!self)
        return;
    self->kind->close (self->state);
    free (self);
    *self_p = NULL;
}

uint64_t
data_source_size (const data_source_t *self)
{
    return self->size;
}

stint_piece_version_t
data_source_version (const data_source_t *self)
{
    return self->kind->version (self->state);
}

int
data_source_descriptor (const data_source_t *self)
{
    return self->kind == &data_file ? data_file_descriptor (self->state) : -1;
}

bool
data_source_begin (data_source_t *self, uint64_t from, uint64_t until)
{
    return self->kind->begin (self->state, from, until, self->fault);
}

ssize_t
data_source_read (data_source_t *self, uint8_t *bytes, size_t room)
{
    return self->kind->read (self->state, bytes, room, self->fault);
}

bool
data_source_check (data_source_t *self)
{
    return !self->kind->check || self->kind->check (self->state, self->fault);
}

bool
data_source_list (const char *location, data_found_fn *found, void *argument, char *fault)
{
    const data_source_kind_t *kind = s_find (location, fault);
    return kind && kind->list (location, found, argument, fault);
}

bool
data_store (const char *location, const char *path, char *fault)
{
    struct stat about;
    if (stat (path, &about) != 0)
        return data_fault (fault, DATA_MISSING, "%s: %s", path, strerror (errno));
    if (!S_ISREG (about.st_mode))
        return data_fault (fault, DATA_MISSING, "%s: only files can be stored", path);
    const data_source_kind_t *kind = s_find (location, fault);
    return kind && kind->store (location, path, fault);
}

//  ---------------------------------------------------------------------------------
//  The hosts that have a part of a file

//  Returns the position behind the hosts of the first block, and the offset of the next
//  block.

static const char *
s_next (const char *hosts, uint64_t *offset)
{
    for (const char *word = hosts; *word;) {
        size_t size = strcspn (word, " ");
        if (size > 0 && strspn (word, "0123456789") == size) {
            *offset = strtoull (word, NULL, 10);
            return word;
        }
        word += size + (word [size] == ' ');
    }
    *offset = UINT64_MAX;
    return hosts + strlen (hosts);
}

void
data_source_hosts (const char *hosts, uint64_t from, uint64_t size, char *picked,
                   size_t room)
{
    uint64_t until = size > UINT64_MAX - from ? UINT64_MAX : from + size;
    uint64_t best = 0;
    uint64_t begin = 0;
    *picked = '\0';
    while (*hosts && begin < until) {
        uint64_t end;
        const char *next = s_next (hosts, &end);
        uint64_t low = begin > from ? begin : from;
        uint64_t high = end < until ? end : until;
        if (high > low && high - low > best) {
            size_t length = (size_t) (next - hosts);
            while (length > 0 && hosts [length - 1] == ' ')
                length--;
            snprintf (picked, room, "%.*s", (int) length, hosts);
            best = high - low;
        }
        hosts = next + strspn (next, "0123456789");
        hosts += *hosts == ' ';
        begin = end;
    }
}
