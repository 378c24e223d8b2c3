//  shuffle_sorter: partitions and sorts any number of lines in limited memory
//  SPDX-License-Identifier: MPL-2.0
//
//  Lines collect in a store, which is spilled as a sorted run when it is full. With sums, a
//  table adds up equal keys before the store. With a combiner, each sorted partition passes
//  through the user's program, whose output a second sorter sorts again.

#include "worker/data/shuffle/shuffle_sorter.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_write.h"
#include "common/text/stint_dialect.h"
#include "common/text/stint_text.h"
#include "worker/data/shuffle/shuffle_block.h"
#include "worker/data/shuffle/shuffle_file.h"
#include "worker/data/shuffle/shuffle_merge.h"
#include "worker/data/shuffle/shuffle_number.h"
#include "worker/data/shuffle/shuffle_program.h"
#include "worker/data/shuffle/shuffle_store.h"
#include "worker/data/shuffle/shuffle_table.h"
#include "worker/data/source/data_source.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define SHOWN 60                            //  Most bytes of a line in an error message
#define COMBINER_BYTES ((size_t) 64 << 10)  //  Bytes written to a combiner at once

struct shuffle_sorter {
    shuffle_plan_t plan;     //  Key, sums and limits
    shuffle_key_t key;       //  Key of the lines that are stored
    char *fault;             //  Receives error messages; belongs to the caller
    shuffle_table_t *table;  //  Sums that are still growing, or null
    shuffle_store_t *store;  //  Lines that are not in a run
    int file;                //  Temporary file with the runs, or -1
    uint64_t *ends;          //  For each run: the offset behind each of its partitions
    size_t runs;             //  Number of runs
    uint64_t count;          //  Number of added lines
};

//  A store needs a fraction of the memory of the table that it empties: a line instead of
//  at least two entries.

shuffle_sorter_t *
shuffle_sorter_new (const shuffle_plan_t *plan, char *fault)
{
    shuffle_sorter_t *self = stint_make (1, sizeof *self);
    self->plan = *plan;
    self->key = plan->key;
    self->fault = fault;
    self->file = -1;
    size_t memory = plan->memory;
    if (plan->sum != SHUFFLE_LINES) {
        self->key.numbered = true;
        self->table = shuffle_table_new (memory / 8 * 5);
        memory = memory / 8 * 3;
    }
    self->store = shuffle_store_new (&self->key, plan->partitions, memory);
    return self;
}

void
shuffle_sorter_destroy (shuffle_sorter_t **self_p)
{
    shuffle_sorter_t *self = *self_p;
    if (!self)
        return;
    shuffle_table_destroy (&self->table);
    shuffle_store_destroy (&self->store);
    stint_close (&self->file);
    free (self->ends);
    free (self);
    *self_p = NULL;
}

static bool
s_fail_write (shuffle_sorter_t *self, int why)
{
    return data_fault (self->fault, DATA_LATER, "temporary file: %s; set TMPDIR",
                       strerror (why));
}

//  Receives the lines of a sorted partition.

static bool
s_write_line (void *argument, const uint8_t *line, size_t size)
{
    return shuffle_writer_add (argument, line, size);
}

//  Writes the lines of the store to the temporary file as a run.

static bool
s_spill (shuffle_sorter_t *self)
{
    uint32_t partitions = self->plan.partitions;
    shuffle_writer_t writer;
    if (self->file < 0)
        self->file = shuffle_file_temporary (self->fault);
    if (self->file < 0)
        return false;
    self->ends =
        stint_resize (self->ends, (self->runs + 1) * partitions * sizeof *self->ends);
    uint64_t from = self->runs > 0 ? self->ends [self->runs * partitions - 1] : 0;
    uint64_t *ends = self->ends + self->runs++ * partitions;
    shuffle_writer_init (&writer, &self->key, self->file);
    for (uint32_t at = 0; at < partitions && writer.failure == 0; at++) {
        shuffle_store_sort (self->store, at, s_write_line, &writer);
        shuffle_writer_end (&writer);
        ends [at] = from + writer.written;
    }
    shuffle_writer_clear (&writer);
    shuffle_store_empty (self->store);
    return writer.failure == 0 || s_fail_write (self, writer.failure);
}

static bool
s_store_line (shuffle_sorter_t *self, const uint8_t *line, size_t key, size_t size)
{
    return shuffle_store_add (self->store, line, key, size)
           || (s_spill (self) && shuffle_store_add (self->store, line, key, size));
}

//  ---------------------------------------------------------------------------------
//  Lines with sums

//  Receives a key of the table and its sum.

static bool
s_store_sum (void *argument, const uint8_t *key, size_t size, int64_t sum)
{
    shuffle_sorter_t *self = argument;
    uint8_t few [256];
    uint8_t *line = size + SHUFFLE_NUMBER_SIZE <= sizeof few
                        ? few
                        : stint_resize (NULL, size + SHUFFLE_NUMBER_SIZE);
    memcpy (line, key, size);
    size_t whole = size + shuffle_number_write (self->key.tab, sum, line + size);
    bool done = s_store_line (self, line, size, whole);
    if (line != few)
        free (line);
    return done;
}

static bool
s_fail_number (shuffle_sorter_t *self, const uint8_t *line, size_t size)
{
    return data_fault (self->fault, DATA_INPUT,
                       "the line \"%.*s\" does not end in a whole number after its key",
                       (int) stint_text_head ((stint_bytes_t){line, size}, SHOWN).size,
                       (const char *) line);
}

static bool
s_fail_sum (shuffle_sorter_t *self)
{
    return data_fault (self->fault, DATA_INPUT, "a sum is larger than 9223372036854775807");
}

//  Adds a batch of lines to the table. Many files end in blank lines, which have no number.

static bool
s_add_batch (shuffle_sorter_t *self, const uint8_t *bytes, shuffle_line_t *lines,
             size_t count)
{
    int64_t numbers [SHUFFLE_TABLE_BATCH];
    bool is_sum = self->plan.sum == SHUFFLE_SUM;
    size_t kept = 0;
    for (size_t at = 0; at < count; at++) {
        shuffle_line_t line = lines [at];
        const uint8_t *text = bytes + line.from;
        shuffle_line_trim (text, &line);
        if ((is_sum || self->plan.skips)
            && stint_dialect_is_blank ((stint_bytes_t){text, line.size},
                                       (char) self->plan.key.tab))
            continue;
        if (is_sum && !shuffle_number_split (&self->plan.key, text, &line, &numbers [kept]))
            return s_fail_number (self, text, line.size);
        lines [kept++] = line;
    }
    if (shuffle_table_is_full (self->table)
        && !shuffle_table_empty (self->table, s_store_sum, self))
        return false;
    return shuffle_table_add (self->table, bytes, lines, is_sum ? numbers : NULL, kept)
           || s_fail_sum (self);
}

bool
shuffle_sorter_add (void *argument, const uint8_t *bytes, size_t size)
{
    shuffle_sorter_t *self = argument;
    shuffle_line_t lines [SHUFFLE_TABLE_BATCH];
    size_t at = 0;
    size_t count;
    while ((count = shuffle_line_find (&self->plan.key, bytes, size, &at, lines,
                                       SHUFFLE_TABLE_BATCH))) {
        self->count += count;
        if (self->table) {
            if (!s_add_batch (self, bytes, lines, count))
                return false;
            continue;
        }
        for (size_t next = 0; next < count; next++) {
            const shuffle_line_t *line = &lines [next];
            if (!s_store_line (self, bytes + line->from, line->key, line->size + 1))
                return false;
        }
    }
    return true;
}

uint64_t
shuffle_sorter_count (const shuffle_sorter_t *self)
{
    return self->count;
}

//  ---------------------------------------------------------------------------------
//  The combiner: a program of the user that shortens a sorted partition

typedef struct {
    const shuffle_plan_t *plan;      //  Plan of the sorter whose partition this is
    uint32_t partition;              //  Number of the partition
    char *fault;                     //  Receives error messages
    shuffle_sorter_t *sorter;        //  Sorts the output of the program
    shuffle_feed_t feed;             //  Divides the output into lines
    shuffle_filter_t filter;         //  The program
    uint8_t lines [COMBINER_BYTES];  //  Lines that were not written to the program yet
    size_t size;                     //  Number of their bytes
} s_combiner_t;

//  Receives the output of the program. A key of another partition would be lost there.

static bool
s_on_combined (void *argument, const uint8_t *bytes, size_t size)
{
    s_combiner_t *self = argument;
    shuffle_line_t line;
    for (size_t at = 0; shuffle_line_find (&self->plan->key, bytes, size, &at, &line, 1);) {
        if (shuffle_store_partition (bytes + line.from, line.key, self->plan->partitions)
            != self->partition)
            return data_fault (self->fault, DATA_INPUT,
                               "the combine program has changed a key: \"%.*s\"",
                               (int) (line.size < SHOWN ? line.size : SHOWN),
                               (const char *) bytes + line.from);
    }
    return shuffle_sorter_add (self->sorter, bytes, size);
}

//  Starts the program for a partition. Returns false after an error. Borrows the plan and
//  the fault.

static bool
s_combiner_start (s_combiner_t *self, const shuffle_plan_t *plan, uint32_t partition,
                  char *fault)
{
    shuffle_plan_t sorted = {plan->key, SHUFFLE_LINES, 1, plan->memory / 4, NULL, false};
    *self = (s_combiner_t){.plan = plan, .partition = partition, .fault = fault};
    self->feed = (shuffle_feed_t){.take = s_on_combined, .argument = self};
    int why = shuffle_filter_start (&self->filter, plan->combine, &self->feed);
    if (why != 0)
        return data_fault (fault, DATA_LATER, "cannot start the combine program: %s",
                           strerror (why));
    self->sorter = shuffle_sorter_new (&sorted, fault);
    return true;
}

//  Passes a line to the program. This function is a shuffle_take_fn.
//  The program may end before it has read everything. The remaining lines are then dropped.

static bool
s_combiner_write (void *argument, const uint8_t *line, size_t size)
{
    s_combiner_t *self = argument;
    if (self->size + size > COMBINER_BYTES) {
        shuffle_filter_write (&self->filter, self->lines, self->size);
        self->size = 0;
    }
    if (size > COMBINER_BYTES)
        return shuffle_filter_write (&self->filter, line, size);
    memcpy (self->lines + self->size, line, size);
    self->size += size;
    return !self->filter.stopped;
}

//  Waits for the program, and writes its sorted output to the file of the writer, which has
//  no lines. Returns false after an error.

static bool
s_combiner_end (s_combiner_t *self, shuffle_writer_t *writer)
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
    return done;
}

//  ---------------------------------------------------------------------------------
//  The final partitions

//  Merges a partition of all runs.

static bool
s_merge (shuffle_sorter_t *self, uint32_t partition, shuffle_take_fn *take, void *argument)
{
    shuffle_part_t *parts = stint_make (self->runs, sizeof *parts);
    size_t count = 0;
    for (size_t run = 0; run < self->runs; run++) {
        size_t at = run * self->plan.partitions + partition;
        uint64_t from = at > 0 ? self->ends [at - 1] : 0;
        if (self->ends [at] > from)
            parts [count++] =
                (shuffle_part_t){NULL, self->file, from, self->ends [at] - from};
    }
    shuffle_merge_t *merge = shuffle_merge_new (&self->key, parts, count);
    shuffle_line_t line;
    const uint8_t *bytes;
    while ((bytes = shuffle_merge_next (merge, &line))
           && take (argument, bytes, line.size + 1))
        continue;
    int why = shuffle_merge_failure (merge);
    shuffle_merge_destroy (&merge);
    free (parts);
    return why == 0 || s_fail_write (self, why);
}

//  Receives the sorted lines with sums. Several lines may have the same key.

static bool
s_add_total (void *argument, const uint8_t *line, size_t size)
{
    shuffle_total_t *total = argument;
    const uint8_t *tab = memrchr (line, total->tab, size);
    int64_t number = 0;
    assert (tab);
    shuffle_number_read (tab + 1, (size_t) (line + size - 1 - (tab + 1)), &number);
    return shuffle_total_add (total, line, (size_t) (tab - line), number);
}

//  Passes the sorted lines of a partition to `take`.

static bool
s_sort (shuffle_sorter_t *self, uint32_t partition, shuffle_take_fn *take, void *argument)
{
    if (self->runs > 0)
        return s_merge (self, partition, take, argument);
    shuffle_store_sort (self->store, partition, take, argument);
    return true;
}

//  Writes a partition as its lines, its sums, or what the program makes of it.

static bool
s_write_partition (shuffle_sorter_t *self, uint32_t partition, shuffle_writer_t *writer)
{
    if (self->plan.combine) {
        s_combiner_t combine;
        return s_combiner_start (&combine, &self->plan, partition, self->fault)
               && s_sort (self, partition, s_combiner_write, &combine)
               && s_combiner_end (&combine, writer);
    }
    if (!self->table)
        return s_sort (self, partition, s_write_line, writer);
    shuffle_total_t total = {s_write_line, writer, .tab = self->key.tab};
    bool done = s_sort (self, partition, s_add_total, &total);
    shuffle_total_end (&total);
    return done && (!total.overflow || s_fail_sum (self));
}

bool
shuffle_sorter_write (shuffle_sorter_t *self, int file, uint64_t *sizes)
{
    if (self->table && !shuffle_table_empty (self->table, s_store_sum, self))
        return false;
    if (self->runs > 0 && !s_spill (self))
        return false;
    shuffle_writer_t writer;
    shuffle_writer_init (&writer, &self->key, file);
    bool done = true;
    for (uint32_t at = 0; at < self->plan.partitions && done; at++) {
        uint64_t before = writer.written;
        done = s_write_partition (self, at, &writer);
        shuffle_writer_end (&writer);
        sizes [at] = writer.written - before;
        if (writer.failure != 0)
            done = data_fault (self->fault, DATA_LATER, "output file: %s",
                               strerror (writer.failure));
    }
    shuffle_writer_clear (&writer);
    shuffle_store_empty (self->store);
    return done;
}
