//  shuffle_merge: merges sorted parts into one sequence of lines
//  SPDX-License-Identifier: MPL-2.0
//
//  A tournament tree of losers: each node remembers the part that has lost there, so that a
//  new line is compared once on each level. Most comparisons need only the first 7 bytes of
//  two keys, which are kept as numbers.

#include "worker/data/shuffle/shuffle_merge.h"
#include "common/containers/stint_memory.h"
#include "worker/data/shuffle/shuffle_block.h"
#include "worker/data/shuffle/shuffle_sort.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define BATCH 32          //  Lines that are found at once
#define ENDED UINT64_MAX  //  Word of a part without more lines

typedef struct {
    shuffle_part_t rest;                //  Blocks that were not read yet
    uint8_t head [SHUFFLE_BLOCK_HEAD];  //  Head of the next block, if it is in a file
    uint8_t *unpacked;                  //  Buffer for the lines of a block
    size_t room;                        //  Size of this buffer
    const uint8_t *lines;               //  Lines of the current block
    size_t size;                        //  Number of their bytes
    size_t at;                          //  Offset behind the lines that were found
    shuffle_line_t found [BATCH];       //  Lines that were found
    uint32_t next;                      //  Index of the current line among them
    uint32_t count;                     //  Number of lines that were found
} s_input_t;

struct shuffle_merge {
    shuffle_key_t key;   //  Key by which all parts are sorted
    size_t count;        //  Number of inputs, at least 1
    s_input_t *inputs;   //  All inputs
    uint64_t *words;     //  First bytes of the current line of each input
    uint32_t *losers;    //  Input that has lost at each node; at 0, the winner
    uint8_t *stored;     //  Buffer for a block from a file
    size_t stored_room;  //  Size of this buffer
    int failure;         //  errno of a failed read, or 0
    bool started;        //  The first line was returned
};

//  Reads bytes of a file. Returns 0 or an errno.

static int
s_read (int file, uint8_t *bytes, size_t size, uint64_t from)
{
    while (size > 0) {
        ssize_t part = pread (file, bytes, size, (off_t) from);
        if (part == 0)
            return EBADMSG;
        if (part < 0 && errno != EINTR)
            return errno;
        if (part > 0) {
            bytes += part;
            from += (uint64_t) part;
            size -= (size_t) part;
        }
    }
    return 0;
}

//  Returns the next bytes of an input, which are valid until the next call, or null after
//  an error.

static const uint8_t *
s_take (shuffle_merge_t *self, shuffle_part_t *rest, size_t size)
{
    const uint8_t *bytes = rest->memory;
    self->failure = rest->size < size ? EBADMSG : 0;
    if (self->failure == 0 && !bytes) {
        self->stored = stint_renew (self->stored, &self->stored_room, size + SHUFFLE_SLACK);
        self->failure = s_read (rest->file, self->stored, size, rest->from);
        bytes = self->stored;
    }
    if (self->failure != 0)
        return NULL;
    rest->from += size;
    rest->size -= size;
    if (rest->memory)
        rest->memory += size;
    return bytes;
}

//  Loads the next block of an input. Lines that are in memory as they are stay there.
//  Returns false at the end and after an error.

static bool
s_load (shuffle_merge_t *self, s_input_t *input)
{
    shuffle_block_t block;
    if (self->failure != 0 || input->rest.size == 0)
        return false;
    const uint8_t *bytes = s_take (self, &input->rest, SHUFFLE_BLOCK_HEAD);
    if (!bytes)
        return false;
    if (!shuffle_block_read (bytes, &block)) {
        self->failure = EBADMSG;
        return false;
    }
    bool in_place = input->rest.memory && !block.compressed;
    bytes = s_take (self, &input->rest, block.stored_size);
    if (!bytes)
        return false;
    if (!in_place)
        input->unpacked =
            stint_renew (input->unpacked, &input->room, block.size + SHUFFLE_SLACK);
    input->lines = in_place ? bytes : input->unpacked;
    input->size = block.size;
    input->at = 0;
    if (!shuffle_block_check (&block, bytes)
        || (!in_place && !shuffle_block_unpack (&block, bytes, input->unpacked)))
        self->failure = EBADMSG;
    return self->failure == 0;
}

//  Goes to the next line of an input.

static void
s_advance (shuffle_merge_t *self, size_t index)
{
    s_input_t *input = &self->inputs [index];
    if (++input->next >= input->count) {
        input->next = input->count = 0;
        while (input->count == 0) {
            if (input->at >= input->size && !s_load (self, input)) {
                self->words [index] = ENDED;
                return;
            }
            input->count = (uint32_t) shuffle_line_find (
                &self->key, input->lines, input->size, &input->at, input->found, BATCH);
            if (input->count == 0)  //  The last line has no newline
                self->failure = EBADMSG;
            if (self->failure != 0)
                input->at = input->size;
        }
    }
    const shuffle_line_t *line = &input->found [input->next];
    self->words [index] = shuffle_sort_word (input->lines + line->from, line->key);
}

//  Returns true if the current line of one input comes before that of another.

static inline bool
s_is_before (const shuffle_merge_t *self, uint32_t left, uint32_t right)
{
    uint64_t word = self->words [left];
    if (word != self->words [right])
        return word < self->words [right];
    if (word == ENDED)
        return false;
    const s_input_t *one = &self->inputs [left];
    const s_input_t *other = &self->inputs [right];
    const shuffle_line_t *line = &one->found [one->next];
    const shuffle_line_t *next = &other->found [other->next];
    return shuffle_sort_compare (one->lines + line->from, line->key,
                                 other->lines + next->from, next->key, 0)
           < 0;
}

//  Lets all inputs below a node play. Returns the winner.

static uint32_t
s_play (shuffle_merge_t *self, size_t node)
{
    if (node >= self->count)
        return (uint32_t) (node - self->count);
    uint32_t left = s_play (self, 2 * node);
    uint32_t right = s_play (self, 2 * node + 1);
    bool swap = s_is_before (self, right, left);
    self->losers [node] = swap ? left : right;
    return swap ? right : left;
}

//  Lets an input play again after its line has changed.

static void
s_replay (shuffle_merge_t *self, uint32_t index)
{
    for (size_t node = (index + self->count) / 2; node > 0; node /= 2) {
        if (s_is_before (self, self->losers [node], index)) {
            uint32_t winner = self->losers [node];
            self->losers [node] = index;
            index = winner;
        }
    }
    self->losers [0] = index;
}

shuffle_merge_t *
shuffle_merge_new (const shuffle_key_t *key, const shuffle_part_t *parts, size_t count)
{
    shuffle_merge_t *self = stint_make (1, sizeof *self);
    self->key = *key;
    self->count = count > 0 ? count : 1;
    self->inputs = stint_make (self->count, sizeof *self->inputs);
    self->words = stint_make (self->count, sizeof *self->words);
    self->losers = stint_make (self->count, sizeof *self->losers);
    for (size_t at = 0; at < count; at++)
        self->inputs [at].rest = parts [at];
    return self;
}

void
shuffle_merge_destroy (shuffle_merge_t **self_p)
{
    shuffle_merge_t *self = *self_p;
    if (!self)
        return;
    for (size_t at = 0; at < self->count; at++)
        free (self->inputs [at].unpacked);
    free (self->inputs);
    free (self->words);
    free (self->losers);
    free (self->stored);
    free (self);
    *self_p = NULL;
}

const uint8_t *
shuffle_merge_next (shuffle_merge_t *self, shuffle_line_t *line)
{
    if (self->started) {
        s_advance (self, self->losers [0]);
        s_replay (self, self->losers [0]);
    }
    else {
        for (size_t at = 0; at < self->count; at++)
            s_advance (self, at);
        self->losers [0] = self->count > 1 ? s_play (self, 1) : 0;
        self->started = true;
    }
    uint32_t winner = self->losers [0];
    if (self->failure != 0 || self->words [winner] == ENDED)
        return NULL;
    const s_input_t *input = &self->inputs [winner];
    *line = input->found [input->next];
    return input->lines + line->from;
}

int
shuffle_merge_failure (const shuffle_merge_t *self)
{
    return self->failure;
}
