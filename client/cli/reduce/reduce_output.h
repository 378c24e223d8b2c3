//  reduce_output: prints the partitions of a mapreduce in order
//  SPDX-License-Identifier: MPL-2.0
//
//  A partition that ends before an earlier one waits in an unlinked temporary file, so the
//  memory use does not depend on the size of the result.

#ifndef CLIENT_REDUCE_OUTPUT_H
#define CLIENT_REDUCE_OUTPUT_H

#include "common/stint.h"

typedef enum {
    REDUCE_PRINT_RESULT,  //  The answer is the result of the partition
    REDUCE_PRINT_FILE,    //  The answer names a file of this machine, which is printed
    REDUCE_PRINT_NAME     //  The answer names a file, and only the name is printed
} reduce_print_t;

typedef struct reduce_output reduce_output_t;

//  Creates the state. `json` selects a line of JSON for each partition.
reduce_output_t *reduce_output_new (reduce_print_t print, uint32_t partitions, bool json);

//  Changes what to print. No partition must have ended.
void reduce_output_set (reduce_output_t *self, reduce_print_t print);

//  Closes the temporary file and sets the caller's pointer to null.
void reduce_output_destroy (reduce_output_t **self_p);

//  Adds bytes to the answer of a partition, which is complete when reduce_output_take is
//  called with further bytes or none. No other partition must get bytes in between. Returns
//  null, or an error message as reduce_output_take does.
const char *reduce_output_add (reduce_output_t *self, uint32_t partition,
                               stint_bytes_t bytes);

//  Removes the bytes that were added to a partition.
void reduce_output_undo (reduce_output_t *self, uint32_t partition);

//  Takes the answer of a partition, and prints each partition that is next. An answer with
//  the name of a file is "LOCATION<TAB>SIZE". Returns null, or an error message, which is
//  valid until the next call.
const char *reduce_output_take (reduce_output_t *self, uint32_t partition,
                                stint_bytes_t answer);

#endif
