//  data_flow: the content of a range of a file, decompressed if necessary
//  SPDX-License-Identifier: MPL-2.0
//
//  The content begins with the first block that begins at or behind the first byte of a
//  piece, and continues behind the last byte of the piece up to the end of the file. In an
//  uncompressed file, each byte is a block.

#ifndef WORKER_DATA_FLOW_H
#define WORKER_DATA_FLOW_H

#include "worker/data/pieces/data_format.h"

typedef struct data_flow data_flow_t;

//  Prepares to read the content of a range. `format` is null for files that are not
//  compressed, and if the bytes as stored are wanted. Returns null after an error, which
//  the input records. Borrows the input.
data_flow_t *data_flow_new (data_input_t *input, const data_format_t *format, uint64_t from,
                            uint64_t until);

//  Ends the reading and sets the caller's pointer to null.
void data_flow_destroy (data_flow_t **self_p);

//  Reads the next part.
data_flow_status_t data_flow_next (data_flow_t *self, data_part_t *part);

//  Continues at another offset of a file that is not compressed. Returns false after an
//  error.
bool data_flow_jump (data_flow_t *self, uint64_t from);

#endif
