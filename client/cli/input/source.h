//  source: reads and decodes the text of files, and keeps it until it is used
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_SOURCE_H
#define CLIENT_SOURCE_H

#include "common/text/stint_text.h"

#define SOURCE_BEGIN_SIZE ((size_t) 4096)  //  Examined to detect binary files

typedef enum {
    SOURCE_MORE,   //  New bytes were read
    SOURCE_LATER,  //  A pipe has no data now
    SOURCE_END,    //  The whole file was read
    SOURCE_ERROR   //  Reading has failed; see errno
} source_status_t;

//  The state of a source. Initially, `file` is -1 and all other members are zero.

typedef struct {
    int file;           //  Descriptor of the current file; -1: none
    bool regular;       //  The file is a regular file, not a pipe
    bool whole;         //  The whole file was read
    stint_text_t text;  //  State of the decoder
    uint8_t *raw;       //  Bytes before decoding
    uint8_t *data;      //  Decoded bytes
    size_t start;       //  Number of decoded bytes that were used
    size_t size;        //  Number of decoded bytes
    size_t capacity;    //  Capacity of `data`
} source_t;

//  Opens a file, or standard input if the name is "-". All bytes of the previous file
//  must have been used. Decodes the text only if `decodes` is true. Returns false and
//  sets errno if opening fails.
bool source_open (source_t *self, const char *name, bool decodes);

//  Reads more of the file, without waiting.
source_status_t source_read (source_t *self);

//  Returns the bytes that were read but not used. Returns no bytes until the encoding of
//  the file is known. Valid until the next read.
stint_bytes_t source_rest (const source_t *self);

//  Returns true if a file begins with text, or cannot be examined in advance.
bool source_is_text (const char *name);

//  Closes the file and frees the memory.
void source_close (source_t *self);

#endif
