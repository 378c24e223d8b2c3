//  stint_words: builds sentences with numbers in them, without the C library
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_WORDS_H
#define STINT_WORDS_H

#include <stddef.h>
#include <stdint.h>

//  A sentence that is being built. Text that does not fit is cut. All zeros is an empty
//  one.

typedef struct {
    char text [1024];  //  Text of the sentence, null-terminated
    size_t size;       //  Bytes without the null
} stint_words_t;

void stint_words_add (stint_words_t *self, const char *text);
void stint_words_number (stint_words_t *self, uint64_t number);

//  Adds a number and a noun, which gets an "s" unless the number is 1.
void stint_words_count (stint_words_t *self, uint64_t number, const char *noun);

//  Adds a time span in its two largest units, rounded down: "850 ms", "12 s", "4 min 10 s",
//  "3 h 5 min", "2 d 4 h".
void stint_words_span (stint_words_t *self, uint64_t span_ms);

#endif
