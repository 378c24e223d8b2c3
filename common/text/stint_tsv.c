//  stint_tsv: finds the rows of tab-separated values, with or without quoting
//  SPDX-License-Identifier: MPL-2.0

#include "common/text/stint_tsv.h"

#include <string.h>

#define LOOK ((size_t) 64 << 10)  //  Bytes of even lines after which an open quote is text

bool
stint_tsv_is_even (stint_bytes_t lines, bool cut)
{
    size_t first = 0;
    size_t tabs = 0;
    bool text = false;
    for (size_t at = 0; at <= lines.size; at++) {
        uint8_t byte = at < lines.size ? lines.data [at] : '\n';
        if (byte != '\n' && byte != '\r') {
            tabs += byte == '\t';
            text |= byte != ' ';
            continue;
        }
        if (!text || (at == lines.size && cut && first > 0))
            continue;
        if (tabs == 0 || (first > 0 && tabs != first))
            return false;
        first = tabs;
        tabs = 0;
        text = false;
    }
    return first > 0;
}

static bool
s_begins_field (stint_csv_dialect_t dialect, stint_bytes_t bytes, size_t at)
{
    while (dialect.spaced && at > 0 && bytes.data [at - 1] == ' ')
        at--;
    return at == 0 || bytes.data [at - 1] == '\t';
}

//  Takes the open quote as text, and continues behind it.

static void
s_rewind (stint_tsv_t *self)
{
    self->at = self->open;
    self->open = 0;
}

//  Examines the next byte within quotes. `next` is the byte behind it.

static void
s_step_within (stint_tsv_t *self, stint_bytes_t bytes, uint8_t end, uint8_t next)
{
    uint8_t byte = bytes.data [self->at++];
    self->hides |= byte == '\t';
    if (byte == '"' && next == '"')
        self->at++;
    else if (byte == '"' && memchr ("\t\r\n", next, 3)) {
        self->hidden |= self->hides;
        self->open = 0;
    }
    else if (byte == '"')
        s_rewind (self);
    else if (byte == end && self->hides && !self->looked && self->at - self->open > LOOK) {
        self->looked = true;
        if (stint_tsv_is_even ((stint_bytes_t){bytes.data, self->at}, false))
            s_rewind (self);
    }
}

//  Reduces a complete row to its first line if its lines are probably rows themselves.

static void
s_settle (stint_tsv_t *self, stint_bytes_t bytes, uint8_t end)
{
    const uint8_t *first = self->hidden ? memchr (bytes.data, end, self->at) : NULL;
    self->doubtful =
        first && stint_tsv_is_even ((stint_bytes_t){bytes.data, self->at}, false);
    if (self->doubtful)
        self->at = (size_t) (first - bytes.data);
}

bool
stint_tsv_find (stint_tsv_t *self, stint_csv_dialect_t dialect, stint_bytes_t bytes,
                bool last)
{
    const uint8_t end = dialect.returns ? '\r' : '\n';
    while (self->open > 0 || (self->at < bytes.size && bytes.data [self->at] != end)) {
        bool more = self->at + 1 < bytes.size;
        if (self->open == 0) {
            if (bytes.data [self->at] == '"' && s_begins_field (dialect, bytes, self->at))
                *self = (stint_tsv_t){self->at, self->at + 1, .hidden = self->hidden};
            self->at++;
        }
        else if (!more && !last)
            return false;
        else if (self->at == bytes.size)
            s_rewind (self);
        else
            s_step_within (self, bytes, end, more ? bytes.data [self->at + 1] : end);
    }
    if (self->at == bytes.size && !last)
        return false;
    s_settle (self, bytes, end);
    return true;
}
