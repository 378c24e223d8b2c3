//  shuffle_combine: shortens a sorted partition with a program of the user
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/shuffle/shuffle_combine.h"
#include "common/containers/stint_memory.h"
#include "worker/data/shuffle/shuffle_store.h"
#include "worker/data/source/data_source.h"

#include <stdlib.h>
#include <string.h>

#define PART ((size_t) 64 << 10)  //  Bytes that are written to the program at once

//  Receives the output of the program. A key of another partition would be lost there.

static bool
s_take_output (void *argument, const uint8_t *bytes, size_t size)
{
    shuffle_combine_t *self = argument;
    shuffle_line_t line;
    for (size_t at = 0; shuffle_line_find (&self->plan->key, bytes, size, &at, &line, 1);) {
        if (shuffle_store_partition (bytes + line.from, line.key, self->plan->partitions)
            != self->partition)
            return data_fault (
                self->fault, DATA_INPUT, "the combine program has changed a key: \"%.*s\"",
                (int) (line.size < 60 ? line.size : 60), (const char *) bytes + line.from);
    }
    return shuffle_sorter_add (self->sorter, bytes, size);
}

bool
shuffle_combine_start (shuffle_combine_t *self, const shuffle_plan_t *plan,
                       uint32_t partition, char *fault)
{
    shuffle_plan_t sorted = {plan->key, SHUFFLE_LINES, 1, plan->memory / 4, NULL};
    *self = (shuffle_combine_t){.plan = plan, .partition = partition, .fault = fault};
    self->feed = (shuffle_feed_t){.take = s_take_output, .argument = self};
    int why = shuffle_filter_start (&self->filter, plan->combine, &self->feed);
    if (why != 0)
        return data_fault (fault, DATA_LATER, "cannot start the combine program: %s",
                           strerror (why));
    self->sorter = shuffle_sorter_new (&sorted, fault);
    self->lines = stint_resize (NULL, PART);
    return true;
}

//  The program may end before it has read everything. The remaining lines are then dropped.

bool
shuffle_combine_take (void *argument, const uint8_t *line, size_t size)
{
    shuffle_combine_t *self = argument;
    if (self->size + size > PART) {
        shuffle_filter_write (&self->filter, self->lines, self->size);
        self->size = 0;
    }
    if (size > PART)
        return shuffle_filter_write (&self->filter, line, size);
    memcpy (self->lines + self->size, line, size);
    self->size += size;
    return !self->filter.stopped;
}

bool
shuffle_combine_end (shuffle_combine_t *self, shuffle_writer_t *writer)
{
    uint64_t size = 0;
    shuffle_filter_write (&self->filter, self->lines, self->size);
    int code = shuffle_filter_end (&self->filter);
    bool done = shuffle_feed_end (&self->feed);
    if (!done && self->feed.too_long)
        data_fault (self->fault, DATA_INPUT,
                    "the combine program writes a line above 64 MiB");
    else if (done && code != 0)
        done = data_fault (self->fault, (data_exit_t) code,
                           "the combine program has ended with exit code %d", code);
    done = done && shuffle_sorter_write (self->sorter, writer->file, &size);
    writer->written += size;
    shuffle_sorter_destroy (&self->sorter);
    free (self->lines);
    return done;
}
