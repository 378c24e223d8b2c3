//  shuffle_sorter: partitions and sorts any number of lines in limited memory
//  SPDX-License-Identifier: MPL-2.0
//
//  Lines that do not fit into the memory are sorted and written to a temporary file as a
//  run. At the end, all runs are merged.
//
//  The functions return false after an error, whose message and exit code are in the fault
//  that was passed to shuffle_sorter_new: see data_source.h.

#ifndef WORKER_SHUFFLE_SORTER_H
#define WORKER_SHUFFLE_SORTER_H

#include "worker/data/shuffle/shuffle_line.h"

typedef enum {
    SHUFFLE_LINES,  //  Keep the lines as they are
    SHUFFLE_COUNT,  //  Count the lines of each key
    SHUFFLE_SUM     //  Add up the numbers in the last fields of the lines of each key
} shuffle_sum_t;

typedef struct {
    shuffle_key_t key;    //  Key of the lines
    shuffle_sum_t sum;    //  Lines are kept, counted or added up
    uint32_t partitions;  //  Number of partitions, at most SHUFFLE_PARTITIONS_MAX
    size_t memory;        //  Limit of the memory in bytes
    const char *combine;  //  Program for each sorted partition, or null
    bool skips;           //  Blank lines are not counted
} shuffle_plan_t;

typedef struct shuffle_sorter shuffle_sorter_t;

//  Creates a sorter. Borrows the texts of the plan, and `fault`.
shuffle_sorter_t *shuffle_sorter_new (const shuffle_plan_t *plan, char *fault);

//  Frees the sorter and sets the caller's pointer to null.
void shuffle_sorter_destroy (shuffle_sorter_t **self_p);

//  Adds complete lines. SHUFFLE_SLACK bytes behind them are readable. This function is a
//  shuffle_lines_fn, and `self` is the sorter.
bool shuffle_sorter_add (void *self, const uint8_t *lines, size_t size);

//  Returns the number of lines that were added.
uint64_t shuffle_sorter_count (const shuffle_sorter_t *self);

//  Writes all partitions to a file, one behind the other, as blocks, and sets sizes [n] to
//  the bytes of partition n. The sorter is empty afterwards.
bool shuffle_sorter_write (shuffle_sorter_t *self, int file, uint64_t *sizes);

#endif
