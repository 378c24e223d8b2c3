//  reduce_work: what remains to be done of a mapreduce
//  SPDX-License-Identifier: MPL-2.0
//
//  The sizes of all partitions in the output of all pieces are by far the most numbers
//  here: 640,000 for 100 GB. They are stored as varints of 7 bits, the lowest first, with
//  128 in all but the last octet. Steps ask for one partition after the other, so each
//  output remembers where the last one lies.

#include "client/cli/reduce/reduce_work.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/containers/stint_memory.h"
#include "common/text/stint_text.h"

typedef enum {
    STEP_WAITS,
    STEP_RUNS,
    STEP_DONE
} s_state_t;

typedef struct {
    s_state_t state;  //  State of the step
    uint32_t losses;  //  Times that its output was lost
    char *location;   //  File with its output; null if it was not mapped
    uint8_t *sizes;   //  Size of each partition in this file, as varints
    uint32_t next;    //  Partition whose size begins at `at`
    uint32_t at;      //  Offset of this size in `sizes`
    uint64_t from;    //  Offset of this partition in the file
} s_map_t;

//  The indices of waiting steps, first in first out. Each index is in the queue at most
//  once, so the ring has room for all of them.

typedef struct {
    uint32_t *ring;  //  Indices of the steps
    bool *inside;    //  For each step: it is in the queue
    uint32_t size;   //  Number of elements of both arrays
    uint32_t first;  //  Element that leaves next
    uint32_t count;  //  Number of indices in the queue
} s_queue_t;

struct reduce_work {
    const reduce_plan_t *plan;  //  Pieces of the input
    uint32_t partitions;        //  Number of partitions
    s_map_t *maps;              //  A map step for each piece
    s_state_t *reduces;         //  A reduce step for each partition
    s_queue_t waiting [2];      //  Waiting steps of both kinds
    uint32_t done [2];          //  Ended steps of both kinds
};

static void
s_put (s_queue_t *queue, uint32_t index)
{
    if (queue->inside [index])
        return;
    queue->inside [index] = true;
    queue->ring [(queue->first + queue->count++) % queue->size] = index;
}

static uint32_t
s_take (s_queue_t *queue)
{
    uint32_t index = queue->ring [queue->first];
    queue->inside [index] = false;
    queue->first = (queue->first + 1) % queue->size;
    queue->count--;
    return index;
}

static s_queue_t
s_queue_of (uint32_t size)
{
    s_queue_t queue = {calloc (size + 1, sizeof (uint32_t)), calloc (size + 1, 1), size, 0,
                       0};
    assert (queue.ring && queue.inside);
    for (uint32_t index = 0; index < size; index++)
        s_put (&queue, index);
    return queue;
}

reduce_work_t *
reduce_work_new (const reduce_plan_t *plan, uint32_t partitions)
{
    assert (partitions > 0);
    reduce_work_t *self = stint_make (1, sizeof *self);
    self->plan = plan;
    self->partitions = partitions;
    self->maps = calloc (plan->count + 1, sizeof *self->maps);
    self->reduces = calloc (partitions, sizeof *self->reduces);
    assert (self->maps && self->reduces);
    self->waiting [REDUCE_MAP] = s_queue_of ((uint32_t) plan->count);
    self->waiting [REDUCE_REDUCE] = s_queue_of (partitions);
    return self;
}

static void
s_forget (s_map_t *map)
{
    free (map->location);
    free (map->sizes);
    map->location = NULL;
    map->sizes = NULL;
    map->next = map->at = 0;
    map->from = 0;
}

void
reduce_work_destroy (reduce_work_t **self_p)
{
    assert (self_p);
    reduce_work_t *self = *self_p;
    if (!self)
        return;
    for (size_t at = 0; at < self->plan->count; at++)
        s_forget (&self->maps [at]);
    free (self->maps);
    free (self->reduces);
    for (int kind = 0; kind < 2; kind++) {
        free (self->waiting [kind].ring);
        free (self->waiting [kind].inside);
    }
    free (self);
    *self_p = NULL;
}

static s_state_t *
s_state_of (reduce_work_t *self, reduce_step_t step)
{
    assert (step.index
            < (step.kind == REDUCE_MAP ? self->plan->count : (size_t) self->partitions));
    return step.kind == REDUCE_MAP ? &self->maps [step.index].state
                                   : &self->reduces [step.index];
}

//  Returns the next step of a kind that still waits. A step can have ended while it was in
//  the queue, because an earlier attempt was successful after all.

static bool
s_next (reduce_work_t *self, reduce_step_t *step)
{
    while (self->waiting [step->kind].count > 0) {
        step->index = s_take (&self->waiting [step->kind]);
        s_state_t *state = s_state_of (self, *step);
        if (*state != STEP_WAITS)
            continue;
        *state = STEP_RUNS;
        return true;
    }
    return false;
}

bool
reduce_work_next (reduce_work_t *self, reduce_step_t *step)
{
    step->kind = REDUCE_MAP;
    if (s_next (self, step))
        return true;
    step->kind = REDUCE_REDUCE;
    return self->done [REDUCE_MAP] == self->plan->count && s_next (self, step);
}

bool
reduce_work_done (const reduce_work_t *self, reduce_step_t step)
{
    return (step.kind == REDUCE_MAP ? self->maps [step.index].state
                                    : self->reduces [step.index])
           == STEP_DONE;
}

uint32_t
reduce_work_count (const reduce_work_t *self, reduce_kind_t kind)
{
    return self->done [kind];
}

bool
reduce_work_finished (const reduce_work_t *self)
{
    return self->done [REDUCE_REDUCE] == self->partitions;
}

static void
s_finish (reduce_work_t *self, reduce_step_t step)
{
    s_state_t *state = s_state_of (self, step);
    self->done [step.kind] += *state != STEP_DONE;
    *state = STEP_DONE;
}

//  Writes a varint. Returns its size.

static size_t
s_put_size (uint8_t *to, uint64_t value)
{
    size_t size = 0;
    for (; value > 127; value >>= 7)
        to [size++] = (uint8_t) (value | 128);
    to [size++] = (uint8_t) value;
    return size;
}

//  Reads a varint, and moves *at behind it.

static uint64_t
s_get_size (const uint8_t *bytes, uint32_t *at)
{
    uint64_t value = 0;
    unsigned shift = 0;
    for (; bytes [*at] > 127; shift += 7)
        value |= (uint64_t) (bytes [(*at)++] & 127) << shift;
    return value | (uint64_t) bytes [(*at)++] << shift;
}

//  Reads the sizes of the partitions. Returns them as varints, or null if the text does not
//  have exactly one number for each of them. A number takes less room as a varint than as
//  text with the character behind it.

static uint8_t *
s_read_sizes (const char *text, uint32_t partitions)
{
    uint8_t *sizes = malloc (strlen (text) + 1);
    size_t size = 0;
    assert (sizes);
    for (uint32_t at = 0; at < partitions; at++) {
        char *rest = NULL;
        bool digit = *text >= '0' && *text <= '9';
        uint64_t value = strtoull (text, &rest, 10);
        if (!digit || *rest != (at + 1 < partitions ? ' ' : '\0')) {
            free (sizes);
            return NULL;
        }
        size += s_put_size (sizes + size, value);
        text = rest + 1;
    }
    //  A copy, because memory that is made smaller leaves a gap that is never used again
    uint8_t *fitting = stint_resize (NULL, size + 1);
    memcpy (fitting, sizes, size);
    free (sizes);
    return fitting;
}

bool
reduce_work_mapped (reduce_work_t *self, uint32_t piece, stint_bytes_t answer)
{
    s_map_t *map = &self->maps [piece];
    if (map->state == STEP_DONE)
        return true;
    while (answer.size > 0 && answer.data [answer.size - 1] == '\n')
        answer.size--;
    char *text = stint_copy_part ((const char *) answer.data, answer.size);
    char *tab = strrchr (text, '\t');
    uint8_t *sizes = tab > text ? s_read_sizes (tab + 1, self->partitions) : NULL;
    if (!sizes) {
        free (text);
        return false;
    }
    map->location = stint_copy_part (text, (size_t) (tab - text));
    free (text);
    map->sizes = sizes;
    s_finish (self, (reduce_step_t){REDUCE_MAP, piece});
    return true;
}

void
reduce_work_reduced (reduce_work_t *self, uint32_t partition)
{
    s_finish (self, (reduce_step_t){REDUCE_REDUCE, partition});
}

void
reduce_work_again (reduce_work_t *self, reduce_step_t step)
{
    s_state_t *state = s_state_of (self, step);
    if (*state != STEP_RUNS)
        return;
    *state = STEP_WAITS;
    s_put (&self->waiting [step.kind], step.index);
}

//  Returns the index of the piece that belongs to the name of a file, "mINDEX.NUMBER", or
//  the number of pieces if the name has another form.

static size_t
s_find (const reduce_work_t *self, stint_bytes_t location)
{
    const uint8_t *slash = memrchr (location.data, '/', location.size);
    const uint8_t *end = location.data + location.size;
    size_t index = 0;
    const uint8_t *at = slash ? slash + 1 : end;
    if (at == end || *at++ != 'm')
        return self->plan->count;
    for (; at < end && *at >= '0' && *at <= '9' && index < self->plan->count; at++)
        index = index * 10 + (size_t) (*at - '0');
    return index < self->plan->count ? index : self->plan->count;
}

uint32_t
reduce_work_lost (reduce_work_t *self, stint_bytes_t location)
{
    size_t at = s_find (self, location);
    s_map_t *map = &self->maps [at];
    if (at == self->plan->count || !map->location
        || !stint_text_is (location, map->location))
        return 0;
    s_forget (map);
    map->state = STEP_WAITS;
    self->done [REDUCE_MAP]--;
    s_put (&self->waiting [REDUCE_MAP], (uint32_t) at);
    return ++map->losses;
}

//  Returns the size of a partition in the output of a piece, and sets *from to its offset.

static uint64_t
s_part (s_map_t *map, uint32_t partition, uint64_t *from)
{
    if (partition < map->next) {
        map->next = map->at = 0;
        map->from = 0;
    }
    for (; map->next < partition; map->next++)
        map->from += s_get_size (map->sizes, &map->at);
    uint32_t at = map->at;
    *from = map->from;
    return s_get_size (map->sizes, &at);
}

uint64_t
reduce_work_size (const reduce_work_t *self, uint32_t partition)
{
    uint64_t size = 0;
    uint64_t from;
    for (size_t at = 0; at < self->plan->count; at++)
        size += s_part (&self->maps [at], partition, &from);
    return size;
}

void
reduce_work_write (const reduce_work_t *self, uint32_t partition, FILE *file)
{
    for (size_t at = 0; at < self->plan->count; at++) {
        s_map_t *map = &self->maps [at];
        uint64_t from;
        uint64_t size = s_part (map, partition, &from);
        if (size > 0)
            fprintf (file, "%d %" PRIu64 " %" PRIu64 " %s\n", self->plan->pieces [at].side,
                     from, size, map->location);
    }
}

const char *
reduce_work_location (const reduce_work_t *self, uint32_t piece)
{
    return self->maps [piece].location;
}
