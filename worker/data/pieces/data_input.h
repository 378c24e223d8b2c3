//  data_input: reads a file through a window of bytes
//  SPDX-License-Identifier: MPL-2.0

#ifndef WORKER_DATA_INPUT_H
#define WORKER_DATA_INPUT_H

#include "worker/data/source/data_exit.h"

#include "worker/data/source/data_source.h"
#include <stdbool.h>
#include <stddef.h>

#define DATA_INPUT_PART ((size_t) 256 << 10)  //  Size of a read

//  An input has read the `size` bytes of the file that begin at offset `from`. Readers look
//  at them, and skip what they have used.

typedef struct {
    const uint8_t *bytes;             //  The next bytes of the file
    size_t size;                      //  Their number
    uint64_t from;                    //  Offset of the first of them
    bool ended;                       //  No more bytes follow them
    data_source_t *source;            //  The file
    uint8_t *store;                   //  Memory of the window
    size_t room;                      //  Size of the memory
    data_exit_t code;                 //  Exit code of the first error, or DATA_OK
    char *fault;                      //  Its message; belongs to the caller
    char location [DATA_SHOWN_SIZE];  //  Location of the file, for messages
} data_input_t;

//  Opens a file. Returns null after an error, and sets *code to its exit code. Borrows
//  `fault`, which must have DATA_FAULT_SIZE bytes.
data_input_t *data_input_new (const char *location, char *fault, data_exit_t *code);

//  Closes the file and sets the caller's pointer to null.
void data_input_destroy (data_input_t **self_p);

//  Continues at another offset. Bytes from `until` on will probably not be read. Returns
//  false after an error.
bool data_input_seek (data_input_t *self, uint64_t from, uint64_t until);

//  Returns an offset that is `size` bytes behind another one, or UINT64_MAX if there is
//  none.
uint64_t data_input_add (uint64_t offset, uint64_t size);

//  Reads until the window has at least `least` bytes or the file ends. Returns false after
//  an error. The bytes may move in memory.
bool data_input_fill (data_input_t *self, size_t least);

//  Skips bytes of the window.
void data_input_skip (data_input_t *self, size_t size);

//  Skips the rest of the file.
void data_input_finish (data_input_t *self);

//  Records an error, with a message that begins with the location. Returns false.
bool data_input_fail (data_input_t *self, data_exit_t code, const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));

//  Records that the file ends within its compressed data. Returns false.
bool data_input_fail_cut (data_input_t *self);

//  Skips bytes up to the next ones for which `is` returns true, and which begin with
//  `first`. It gets at least `least` bytes, or those up to the end of the file. Returns
//  false if none begin before `until`.
bool data_input_find (data_input_t *self, uint64_t until, size_t least,
                      bool (*is) (const uint8_t *bytes, size_t size), uint8_t first);

#endif
