//  reduce_plan: the pieces of the input of a mapreduce
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/reduce/reduce_plan.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/map/map_hosts.h"
#include "client/shared/print/text.h"
#include "common/containers/stint_memory.h"
#include "common/proto/stint_piece.h"
#include "common/text/stint_text.h"

#define MEBIBYTE ((uint64_t) 1 << 20)
#define SPLIT_LEAST (8 * MEBIBYTE)  //  A smaller piece costs more than its task saves
#define SPLIT_MOST (64 * MEBIBYTE)  //  Size of a piece of an ordinary large input
#define PIECES_FEW 64               //  Pieces of an input that is not large
#define PIECES_MANY 4096            //  A very large input has larger pieces, not more
#define TEXT_MOST ((size_t) 64000)  //  Text of a task's pieces; Linux allows 128 KiB
#define PARTITION (256 * MEBIBYTE)  //  Input for each partition
#define PARTITIONS_MANY 1000        //  More partitions than this are only made on demand
#define ALONE (4 * MEBIBYTE)        //  An input up to this size has a single partition

//  Adds a piece. Returns an error message if the text is not a piece.

static const char *
s_add (reduce_plan_t *self, int side, stint_bytes_t text, stint_bytes_t hosts)
{
    stint_piece_t piece;
    const char *wrong = stint_piece_read (text, &piece);
    if (wrong)
        return wrong;
    self->pieces = stint_grow (self->pieces, self->count, sizeof *self->pieces);
    char *copy = stint_copy_part ((const char *) text.data, text.size);
    char prefers [MAP_HOSTS_SIZE];
    map_hosts_write (hosts, prefers);
    char *preferred = *prefers ? strdup (prefers) : NULL;
    assert (preferred || !*prefers);
    self->pieces [self->count++] = (reduce_piece_t){copy, side, preferred};
    if (piece.size != STINT_PIECE_REST)
        self->size_bytes += piece.size;
    return NULL;
}

char *
reduce_plan_add (reduce_plan_t *self, int side, stint_bytes_t list)
{
    while (list.size > 0) {
        stint_bytes_t line = text_take_line (&list);
        const uint8_t *tab = memchr (line.data, '\t', line.size);
        stint_bytes_t text = {line.data, tab ? (size_t) (tab - line.data) : line.size};
        const char *wrong = s_add (self, side, text, stint_text_skip (line, text.size));
        if (wrong) {
            char shown [120];
            return stint_format ("\"%s\": %s",
                                 text_first_line (text, 100, shown, sizeof shown), wrong);
        }
    }
    return NULL;
}

void
reduce_plan_clear (reduce_plan_t *self)
{
    for (size_t at = 0; at < self->count; at++) {
        free (self->pieces [at].text);
        free (self->pieces [at].prefers);
    }
    free (self->pieces);
    free (self->headers [0]);
    free (self->headers [1]);
    *self = (reduce_plan_t){.count = 0};
}

//  Returns the size of a piece; that of a whole compressed file is unknown, and very large.

static uint64_t
s_size (const reduce_piece_t *piece)
{
    stint_piece_t read;
    return stint_piece_read (stint_bytes_of (piece->text), &read) ? STINT_PIECE_REST
                                                                  : read.size;
}

//  Returns true if a task can have both pieces. Only with `apart`, pieces of different
//  machines remain apart.

static bool
s_fit (const reduce_piece_t *piece, const reduce_piece_t *next, bool apart)
{
    const char *prefers = piece->prefers ? piece->prefers : "";
    return piece->side == next->side
           && (!apart || strcmp (prefers, next->prefers ? next->prefers : "") == 0)
           && strlen (piece->text) + strlen (next->text) < TEXT_MOST;
}

//  Adds the text of the next piece to a piece, and frees the next one.

static void
s_append (reduce_piece_t *piece, reduce_piece_t *next)
{
    char *text = stint_format ("%s\n%s", piece->text, next->text);
    free (piece->text);
    free (next->text);
    free (next->prefers);
    piece->text = text;
}

void
reduce_plan_join (reduce_plan_t *self, uint64_t most_bytes)
{
    size_t most = self->count / PIECES_FEW;
    size_t last = 0;
    size_t inside = 1;
    bool apart = self->count <= REDUCE_STEPS_MAX;
    if (most < 2)
        return;
    uint64_t bytes = s_size (&self->pieces [0]);
    for (size_t at = 1; at < self->count; at++) {
        reduce_piece_t *next = &self->pieces [at];
        uint64_t size = s_size (next);
        if (inside < most && bytes <= most_bytes && size <= most_bytes - bytes
            && s_fit (&self->pieces [last], next, apart)) {
            s_append (&self->pieces [last], next);
            inside++;
            bytes += size;
            continue;
        }
        self->pieces [++last] = *next;
        inside = 1;
        bytes = size;
    }
    self->count = last + 1;
}

uint64_t
reduce_plan_split (uint64_t size_bytes)
{
    uint64_t split = size_bytes / PIECES_FEW;
    split = split < SPLIT_LEAST ? SPLIT_LEAST : split > SPLIT_MOST ? SPLIT_MOST : split;
    if (size_bytes / split > PIECES_MANY)
        split = size_bytes / PIECES_MANY;
    return (split + MEBIBYTE - 1) / MEBIBYTE * MEBIBYTE;
}

uint32_t
reduce_plan_partitions (uint64_t size_bytes, uint64_t slots)
{
    uint64_t count = (size_bytes + PARTITION - 1) / PARTITION;
    if (count < slots)
        count = slots;
    if (count > PARTITIONS_MANY)
        count = PARTITIONS_MANY;
    return size_bytes <= ALONE || count == 0 ? 1 : (uint32_t) count;
}
