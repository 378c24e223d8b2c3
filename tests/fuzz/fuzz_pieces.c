//  fuzz_pieces: a file of any bytes, read at once and in pieces
//  SPDX-License-Identifier: MPL-2.0
//
//  The first byte chooses the kind of records, and the second the size of the pieces. The
//  others are the file: text, CSV, or a compressed file that may be damaged. If no piece
//  reports an error, all pieces together must be the file as it is read at once.

#include "tests/fuzz/fuzz.h"
#include "worker/data/pieces/data_records.h"
#include "worker/data/source/data_source.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define READ_MAX ((size_t) 4 << 20)  //  Most bytes of a decompressed file that are compared

typedef struct {
    uint8_t *bytes;
    size_t size;
} s_content_t;

static bool
s_take (void *argument, const uint8_t *bytes, size_t size)
{
    s_content_t *self = argument;
    size_t left = READ_MAX - self->size;
    size_t copied = size < left ? size : left;
    must (size > 0, "an empty part");
    memcpy (self->bytes + self->size, bytes, copied);
    self->size += copied;
    return self->size < READ_MAX;
}

//  Reads a piece of the file. Returns false after an error, which must have a message.

static bool
s_read (int file, const char *records, uint64_t from, uint64_t size, s_content_t *content)
{
    char path [40];
    char fault [DATA_FAULT_SIZE] = "";
    stint_piece_t piece;
    must (stint_piece_read_records (
              (stint_bytes_t){(const uint8_t *) records, strlen (records)}, &piece),
          "%s are no records", records);
    snprintf (path, sizeof path, "/proc/self/fd/%d", file);
    piece.from = from;
    piece.size = size;
    piece.location = (stint_bytes_t){(uint8_t *) path, strlen (path)};
    data_exit_t code = data_records_copy (&piece, s_take, content, fault);
    must ((code == DATA_OK) == !*fault, "exit code %d with \"%s\"", (int) code, fault);
    return code == DATA_OK;
}

int
fuzz_pieces (const uint8_t *data, size_t size)
{
    static const char *const kinds [] = {"lines", "rows", "end=6162", "end=6161", "bytes"};
    fuzz_input_t input = {data, data + size};
    const char *records = kinds [fuzz_byte (&input) % 5];
    uint64_t step = (uint64_t) fuzz_byte (&input) + 1;
    size = (size_t) (input.end - input.at);
    while (size / step > 12)
        step *= 2;
    int file = memfd_create ("fuzz_pieces", MFD_CLOEXEC);
    must (file >= 0 && write (file, input.at, size) == (ssize_t) size, "no file in memory");
    s_content_t whole = {malloc (READ_MAX), 0};
    s_content_t pieces = {malloc (READ_MAX), 0};
    must (whole.bytes && pieces.bytes, "no memory");
    bool good = s_read (file, records, 0, STINT_PIECE_REST, &whole);
    bool parts = true;
    for (uint64_t from = 0; from < size && parts && pieces.size < READ_MAX; from += step)
        parts =
            s_read (file, records, from, size - from < step ? size - from : step, &pieces);
    must (good || !parts, "%s: the file is damaged, and no piece reports it", records);
    must (!parts
              || (whole.size == pieces.size
                  && memcmp (whole.bytes, pieces.bytes, whole.size) == 0),
          "%s: %zu bytes at once, and %zu in pieces of %zu", records, whole.size,
          pieces.size, (size_t) step);
    free (whole.bytes);
    free (pieces.bytes);
    close (file);
    return 0;
}
