//  stint_need: requirements of tasks and capabilities of workers, as text
//  SPDX-License-Identifier: MPL-2.0
//
//  The needs of a task and the offers of a worker are words separated by spaces: "gpu=1
//  mem=4 zone=eu ssd". A value that is a whole number is an amount; each running task
//  reserves its part of the worker's amount. Any other value is a label, which must be
//  equal in the needs and the offers. A need without a value matches any value of the
//  worker. A word with the amount 0 is ignored.

#ifndef STINT_NEED_H
#define STINT_NEED_H

#include "common/stint.h"

#define STINT_NEED_TEXT_MAX 128             //  Bytes of a text
#define STINT_NEED_WORDS_MAX 16             //  Words of a text
#define STINT_NEED_AMOUNT_MAX 999999999999  //  Twelve digits: sums of them do not overflow

//  The label of workers that read pieces of files for their tasks: see stint_piece.h.
#define STINT_NEED_PIECES "pieces"

typedef struct {
    uint64_t name;    //  Hash of the name
    uint64_t label;   //  Hash of the label; 0 for an amount or a name alone
    uint64_t amount;  //  Amount; 0 for a label or a name alone
    uint8_t from;     //  Position of the word in the text
    uint8_t size;     //  Length of the word in bytes
} stint_need_word_t;

typedef struct {
    uint32_t count;                                  //  Number of words
    stint_need_word_t words [STINT_NEED_WORDS_MAX];  //  Words in the order of the text
} stint_need_t;

//  Returns true if a text has a word with this name, with or without a value.
bool stint_need_names (stint_bytes_t text, const char *name);

//  Parses a text. Returns null, or a readable description of the error. `salt` is secret,
//  so that users cannot choose names with equal hashes.
const char *stint_need_read (stint_need_t *self, stint_bytes_t text, uint64_t salt);

//  The words of workers that a task prefers (--prefers): "host=alpha host=beta". A worker
//  that offers at least one of them is preferred. An offer is compared as text: gpu=2 is
//  offered by a worker with gpu=2, and gpu by each worker with any gpu.

#define STINT_PREFERS_TEXT_MAX 256  //  Bytes of a text
#define STINT_PREFERS_WORDS_MAX 8   //  Words of a text

typedef struct {
    uint32_t count;                                 //  Number of words
    stint_bytes_t words [STINT_PREFERS_WORDS_MAX];  //  Words; borrowed from the text
} stint_prefers_t;

//  Splits a text into words. Returns null, or a readable description of the error.
const char *stint_prefers_read (stint_prefers_t *self, stint_bytes_t text);

#endif
