//  stint_piece: names a part of a file whose records are the input of one task
//  SPDX-License-Identifier: MPL-2.0

#include "common/proto/stint_piece.h"
#include "common/text/stint_text.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define HEADER ",header"
#define SECOND 1000000  //  In microseconds

//  Cuts the text at the first occurrence of `mark`: returns the part before it, and leaves
//  the part behind it. Without the mark, the returned part is empty.

static stint_bytes_t
s_cut (stint_bytes_t *text, char mark)
{
    const uint8_t *found = text->size > 0 ? memchr (text->data, mark, text->size) : NULL;
    stint_bytes_t part = {text->data, found ? (size_t) (found - text->data) : 0};
    if (found)
        *text = stint_text_skip (*text, part.size + 1);
    return part;
}

static int
s_digit (uint8_t character)
{
    static const char digits [] = "0123456789abcdef";
    const char *found = character ? strchr (digits, character) : NULL;
    return found ? (int) (found - digits) : -1;
}

//  Reads a number without a sign and without leading zeros.
static bool
s_read_number (stint_bytes_t text, unsigned base, uint64_t most, uint64_t *number)
{
    *number = 0;
    for (size_t at = 0; at < text.size; at++) {
        unsigned digit = (unsigned) s_digit (text.data [at]);
        if (digit >= base || *number > (most - digit) / base)
            return false;
        *number = *number * base + digit;
    }
    return text.size > 0 && (text.data [0] != '0' || text.size == 1);
}

static bool
s_read_end (stint_bytes_t hex, stint_piece_t *piece)
{
    if (hex.size == 0 || hex.size % 2 || hex.size / 2 > STINT_PIECE_END_MAX)
        return false;
    for (size_t at = 0; at < hex.size; at += 2) {
        int high = s_digit (hex.data [at]);
        int low = s_digit (hex.data [at + 1]);
        if (high < 0 || low < 0)
            return false;
        piece->end [at / 2] = (uint8_t) (high << 4 | low);
    }
    piece->end_size = hex.size / 2;
    return true;
}

bool
stint_piece_read_records (stint_bytes_t word, stint_piece_t *piece)
{
    size_t cut = strlen (HEADER);
    piece->records = STINT_PIECE_LINES;
    piece->end [0] = '\n';
    piece->end_size = 1;
    piece->version = (stint_piece_version_t){0};
    piece->header =
        word.size > cut && memcmp (word.data + word.size - cut, HEADER, cut) == 0;
    if (piece->header)
        word.size -= cut;
    if (stint_text_is (word, "lines"))
        return true;
    if (stint_text_is (word, "rows")) {
        piece->records = STINT_PIECE_ROWS;
        return true;
    }
    if (stint_text_is (word, "bytes")) {
        piece->records = STINT_PIECE_BYTES;
        return !piece->header;
    }
    return word.size > 4 && memcmp (word.data, "end=", 4) == 0
           && s_read_end ((stint_bytes_t){word.data + 4, word.size - 4}, piece);
}

const char *
stint_piece_check_location (stint_bytes_t location)
{
    if (location.size == 0)
        return "it names no file";
    if (location.size > STINT_PIECE_LOCATION_MAX)
        return "its path is longer than 4096 bytes";
    for (size_t at = 0; at < location.size; at++) {
        if (location.data [at] < ' ' || location.data [at] == 127)
            return "its path contains a control character; rename the file";
    }
    if (location.data [0] == '/')
        return NULL;
    const char *mark = memmem (location.data, location.size, "://", 3);
    return mark && mark != (const char *) location.data
               ? NULL
               : "its path is neither absolute nor a URL";
}

uint64_t
stint_piece_time (struct timespec time)
{
    return (uint64_t) time.tv_sec * SECOND + (uint64_t) time.tv_nsec / 1000;
}

stint_piece_version_t
stint_piece_version_of (const struct stat *about)
{
    return (stint_piece_version_t){.size = (uint64_t) about->st_size,
                                   .change = stint_piece_time (about->st_mtim),
                                   .file = about->st_ino,
                                   .placed = stint_piece_time (about->st_ctim)};
}

bool
stint_piece_read_version (stint_bytes_t text, stint_piece_version_t *version)
{
    uint64_t *const numbers [] = {&version->size, &version->change, &version->file};
    for (size_t at = 0; at < 3; at++) {
        if (!s_read_number (s_cut (&text, '.'), 16, UINT64_MAX, numbers [at]))
            return false;
    }
    return s_read_number (text, 16, UINT64_MAX, &version->seen) && version->change > 0;
}

char *
stint_piece_write_version (const stint_piece_version_t *version,
                           char text [STINT_PIECE_VERSION_SIZE])
{
    *text = '\0';
    if (version->change > 0)
        snprintf (text, STINT_PIECE_VERSION_SIZE,
                  "%" PRIx64 ".%" PRIx64 ".%" PRIx64 ".%" PRIx64, version->size,
                  version->change, version->file, version->seen);
    return text;
}

bool
stint_piece_is_same (const stint_piece_version_t *old, const stint_piece_version_t *now)
{
    if (old->change == 0 || now->change == 0)
        return true;
    if (now->size > old->size)
        return old->file > 0 && now->file == old->file;
    if (now->size < old->size)
        return false;
    //  Some file systems tell only whole seconds
    bool coarse = old->change % SECOND == 0 || now->change % SECOND == 0;
    uint64_t unit = coarse ? SECOND : 1;
    return now->change / unit == old->change / unit
           || (now->placed > 0 && now->placed / unit < old->seen / unit);
}

const char *
stint_piece_read (stint_bytes_t text, stint_piece_t *piece)
{
    stint_bytes_t from = s_cut (&text, '+');
    stint_bytes_t size = s_cut (&text, ' ');
    stint_bytes_t records = s_cut (&text, ' ');
    if (!s_read_number (from, 10, INT64_MAX, &piece->from))
        return "it does not begin with FROM+SIZE";
    if (!stint_piece_read_records (records, piece))
        return "its records are neither lines, rows, bytes nor end=HEX";
    stint_bytes_t version = size;
    if (size.size > 0 && memchr (size.data, '@', size.size)) {
        size = s_cut (&version, '@');
        if (!stint_piece_read_version (version, &piece->version))
            return "the version of its file is not valid";
    }
    if (stint_text_is (size, "*"))
        piece->size = STINT_PIECE_REST;
    else if (!s_read_number (size, 10, INT64_MAX, &piece->size) || piece->size == 0)
        return "its size is neither a positive number nor *";
    piece->location = text;
    return stint_piece_check_location (text);
}

//  Writes the word for RECORDS, at most 44 bytes with the final null.

static void
s_write_records (const stint_piece_t *piece, char word [48])
{
    static const char *const names [] = {"lines", "rows", "bytes"};
    size_t size = (size_t) snprintf (word, 48, "%s", names [piece->records]);
    if (piece->records == STINT_PIECE_LINES
        && (piece->end_size != 1 || piece->end [0] != '\n')) {
        size = (size_t) snprintf (word, 48, "end=");
        for (size_t at = 0; at < piece->end_size; at++)
            size += (size_t) snprintf (word + size, 48 - size, "%02x", piece->end [at]);
    }
    if (piece->header)
        snprintf (word + size, 48 - size, HEADER);
}

char *
stint_piece_write (const stint_piece_t *piece, char *text)
{
    char records [48];
    char size [24] = "*";
    char version [STINT_PIECE_VERSION_SIZE];
    assert (!stint_piece_check_location (piece->location));
    s_write_records (piece, records);
    if (piece->size != STINT_PIECE_REST)
        snprintf (size, sizeof size, "%" PRIu64, piece->size);
    stint_piece_write_version (&piece->version, version);
    snprintf (text, STINT_PIECE_TEXT_SIZE, "%" PRIu64 "+%s%s%s %s %.*s", piece->from, size,
              *version ? "@" : "", version, records, (int) piece->location.size,
              (const char *) piece->location.data);
    return text;
}
