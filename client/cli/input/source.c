//  source: reads and decodes the text of files, and keeps it until it is used
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/input/source.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/containers/stint_memory.h"

#define READ_SIZE ((size_t) 64 << 10)
#define READ_ROOM (2 * READ_SIZE)  //  Room for the bytes of one read after decoding

static void
s_close_file (source_t *self)
{
    if (self->file > STDIN_FILENO)
        close (self->file);
    self->file = -1;
}

bool
source_open (source_t *self, const char *name, bool decodes)
{
    struct stat about;
    self->file = strcmp (name, "-") == 0 ? STDIN_FILENO : open (name, O_RDONLY | O_CLOEXEC);
    if (self->file < 0 || fstat (self->file, &about))
        return false;
    self->regular = S_ISREG (about.st_mode);
    self->whole = false;
    self->text = (stint_text_t){.form = decodes ? STINT_TEXT_UNKNOWN : STINT_TEXT_PLAIN};
    return true;
}

//  Makes room for the bytes of one more read.

static void
s_make_room (source_t *self)
{
    if (self->start > 0) {
        memmove (self->data, self->data + self->start, self->size - self->start);
        self->size -= self->start;
        self->start = 0;
    }
    if (self->capacity - self->size < READ_ROOM) {
        self->capacity = self->capacity ? self->capacity * 2 : READ_ROOM;
        self->data = stint_resize (self->data, self->capacity);
    }
}

//  Detects the encoding of a file, once enough of it was read, and decodes the bytes.

static void
s_find_form (source_t *self)
{
    size_t mark;
    stint_bytes_t bytes = {self->data + self->start, self->size - self->start};
    self->text.form = stint_text_form (bytes, self->whole, &mark);
    self->start += mark;
    if (self->text.form <= STINT_TEXT_PLAIN)
        return;
    if (!self->raw)
        self->raw = stint_resize (NULL, READ_ROOM);
    bytes = (stint_bytes_t){self->raw, bytes.size - mark};
    memcpy (self->raw, self->data + self->start, bytes.size);
    self->size = self->start;
    self->size +=
        stint_text_decode (&self->text, bytes, self->whole, self->data + self->size);
}

bool
source_is_text (const char *name)
{
    uint8_t bytes [SOURCE_BEGIN_SIZE];
    size_t mark;
    int file = open (name, O_RDONLY | O_CLOEXEC);
    ssize_t size = file < 0 ? 0 : read (file, bytes, sizeof bytes);
    if (file >= 0)
        close (file);
    stint_bytes_t begin = {bytes, size > 0 ? (size_t) size : 0};
    return size <= 0 || !memchr (bytes, 0, begin.size)
           || stint_text_form (begin, true, &mark) != STINT_TEXT_PLAIN;
}

source_status_t
source_read (source_t *self)
{
    if (!self->regular) {
        struct pollfd item = {.fd = self->file, .events = POLLIN};
        if (poll (&item, 1, 0) <= 0)
            return SOURCE_LATER;
    }
    s_make_room (self);
    bool decodes = self->text.form > STINT_TEXT_PLAIN;
    uint8_t *end = self->data + self->size;
    ssize_t got = read (self->file, decodes ? self->raw : end, READ_SIZE);
    if (got < 0)
        return errno == EAGAIN || errno == EINTR ? SOURCE_LATER : SOURCE_ERROR;

    stint_bytes_t bytes = {self->raw, (size_t) got};
    self->whole = got == 0;
    self->size +=
        decodes ? stint_text_decode (&self->text, bytes, self->whole, end) : bytes.size;
    if (self->text.form == STINT_TEXT_UNKNOWN)
        s_find_form (self);
    if (self->whole)
        s_close_file (self);
    return self->whole ? SOURCE_END : SOURCE_MORE;
}

stint_bytes_t
source_rest (const source_t *self)
{
    if (!self->data || self->text.form == STINT_TEXT_UNKNOWN)
        return (stint_bytes_t){NULL, 0};
    return (stint_bytes_t){self->data + self->start, self->size - self->start};
}

void
source_close (source_t *self)
{
    s_close_file (self);
    free (self->raw);
    free (self->data);
    *self = (source_t){.file = -1};
}
