//  shuffle_combine: shortens a sorted partition with a program of the user
//  SPDX-License-Identifier: MPL-2.0

#ifndef WORKER_SHUFFLE_COMBINE_H
#define WORKER_SHUFFLE_COMBINE_H

#include "worker/data/shuffle/shuffle_block.h"
#include "worker/data/shuffle/shuffle_program.h"
#include "worker/data/shuffle/shuffle_sorter.h"

typedef struct {
    const shuffle_plan_t *plan;  //  Plan of the sorter whose partition this is
    uint32_t partition;          //  Number of the partition
    char *fault;                 //  Receives error messages
    shuffle_sorter_t *sorter;    //  Sorts the output of the program
    shuffle_feed_t feed;         //  Divides the output into lines
    shuffle_filter_t filter;     //  The program
    uint8_t *lines;              //  Lines that were not written to the program yet
    size_t size;                 //  Number of their bytes
} shuffle_combine_t;

//  Starts the program for a partition. Returns false after an error. Borrows the plan and
//  the fault.
bool shuffle_combine_start (shuffle_combine_t *self, const shuffle_plan_t *plan,
                            uint32_t partition, char *fault);

//  Passes a line to the program. This function is a shuffle_take_fn.
bool shuffle_combine_take (void *self, const uint8_t *line, size_t size);

//  Waits for the program, and writes its sorted output to the file of the writer, which has
//  no lines. Returns false after an error.
bool shuffle_combine_end (shuffle_combine_t *self, shuffle_writer_t *writer);

#endif
