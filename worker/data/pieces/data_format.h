//  data_format: compressed files, decompressed from any of their blocks on
//  SPDX-License-Identifier: MPL-2.0
//
//  Each format has a table of functions in a file of its own. A block is the smallest part
//  of a file that can be decompressed without the bytes before it. A block belongs to the
//  piece that has the first byte of the block.

#ifndef WORKER_DATA_FORMAT_H
#define WORKER_DATA_FORMAT_H

#include "worker/data/pieces/data_input.h"

#define DATA_FORMAT_HEAD ((size_t) 4096)  //  Bytes that identify a format and an encoding

//  Consecutive bytes of the content of a file.

typedef struct {
    const uint8_t *bytes;  //  Valid until the next call
    size_t size;           //  Their number, at least 1
    bool behind;           //  Their block begins behind the last byte of the piece
} data_part_t;

typedef enum {
    DATA_FLOW_PART,  //  The part is set
    DATA_FLOW_END,   //  The file has ended
    DATA_FLOW_FAULT  //  An error, which is recorded in the input
} data_flow_status_t;

typedef struct {
    //  Returns true if a file that begins with these bytes has the format.
    bool (*is) (const uint8_t *head, size_t size);

    //  Prepares to decompress the first block that begins at or behind offset `from`. If it
    //  begins at or behind `until`, the content may be empty. Returns null after an error.
    void *(*open) (data_input_t *input, uint64_t from, uint64_t until);

    //  Decompresses the next part.
    data_flow_status_t (*next) (void *state, data_part_t *part);

    //  Ends the decompression.
    void (*close) (void *state);

    //  Returns true if it is worth to split the file; null: never.
    bool (*splits) (data_input_t *input);
} data_format_t;

//  The formats.
extern const data_format_t data_bgzf;
extern const data_format_t data_bzip2;
extern const data_format_t data_gzip;
extern const data_format_t data_xz;
extern const data_format_t data_zstd;

//  Text that is not compressed, but must be converted. This format has no function `is`.
extern const data_format_t data_text;

//  Returns true if a file is in UTF-16, or, with `lines`, if its lines end in CR alone. The
//  window of the input has the beginning of the file, as after data_format_find.
bool data_text_differs (data_input_t *input, bool lines);

//  Sets *format to the format of a file, or to null if the file is not compressed. Returns
//  false after an error, for example if the format is known and not supported.
bool data_format_find (data_input_t *input, const data_format_t **format);

//  Returns false after an error if the content of a file begins as an archive or another
//  format without records. `head` are its first bytes, decompressed.
bool data_format_check (data_input_t *input, const uint8_t *head, size_t size);

//  Decompresses the beginning of a file, and checks it in the same way.
bool data_format_check_content (data_input_t *input, const data_format_t *format);

#endif
