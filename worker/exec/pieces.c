//  pieces: how a program gets a piece of a file that its task names
//  SPDX-License-Identifier: MPL-2.0

#include "worker/exec/pieces.h"

#include "common/containers/stint_memory.h"
#include "common/proto/stint_meta.h"
#include "common/proto/stint_piece.h"

#include <string.h>

//  Other values are metadata of users, who may have chosen this name before it had a
//  meaning.

pieces_t
pieces_kind (stint_bytes_t meta)
{
    if (meta.size == 0)
        return PIECES_NONE;
    stint_bytes_t value = stint_meta_find (meta, STINT_META_PIECE);
    if (value.size != 4)
        return PIECES_NONE;
    return memcmp (value.data, "read", 4) == 0   ? PIECES_READ
           : memcmp (value.data, "list", 4) == 0 ? PIECES_LIST
                                                 : PIECES_NONE;
}

bool
pieces_allowed (stint_bytes_t meta, const program_limits_t *limits)
{
    return limits->roots || pieces_kind (meta) == PIECES_NONE;
}

static size_t
s_count_roots (const program_limits_t *limits)
{
    size_t count = 0;
    while (limits->roots && limits->roots [count])
        count++;
    return count;
}

//  Writes "stint-data COMMAND --under ROOT ..." and returns the number of words.

static size_t
s_write (const program_limits_t *limits, const char *command, char **words)
{
    size_t at = 0;
    words [at++] = (char *) limits->reader;
    words [at++] = (char *) command;
    for (char *const *root = limits->roots; *root; root++) {
        words [at++] = (char *) "--under";
        words [at++] = *root;
    }
    return at;
}

size_t
pieces_words (const program_limits_t *limits)
{
    return limits->roots ? 4 + 2 * s_count_roots (limits) : 0;
}

void
pieces_fill (const program_limits_t *limits, char **words)
{
    if (limits->roots)
        words [s_write (limits, "feed", words) + 1] = (char *) "--";
}

char **
pieces_plan (const program_limits_t *limits)
{
    char **words = stint_make (3 + 2 * s_count_roots (limits), sizeof *words);
    if (limits->roots)
        s_write (limits, "plan", words);
    return words;
}

stint_bytes_t
pieces_location (stint_bytes_t text)
{
    stint_piece_t piece;
    bool valid = !memchr (text.data ? text.data : (const uint8_t *) "", 0, text.size)
                 && text.size < STINT_PIECE_TEXT_SIZE && !stint_piece_read (text, &piece);
    return valid ? piece.location : (stint_bytes_t){NULL, 0};
}
