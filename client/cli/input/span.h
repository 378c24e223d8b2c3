//  span: parses lists of whole numbers and ranges: "1-100:2,200"
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_SPAN_H
#define CLIENT_SPAN_H

#include "common/stint.h"

#define SPAN_TEXT_SIZE 24  //  Size of a number as text, with the final null

//  The unread part of a list.

typedef struct {
    const char *rest;  //  The text after the current range; borrowed
    uint64_t next;     //  Next number; the range has ended if it is above `last`
    uint64_t last;     //  Last number of the current range
    uint64_t step;     //  Difference between two numbers
    int width;         //  Smallest number of digits, as in 01-12; 0: any
} span_t;

//  Begins a list and sets *count to the number of its numbers. Returns false if the list is
//  invalid or has more than 2^63 numbers. A step without a range ("1:100") is invalid, and
//  so is a number whose digits seem to be grouped by commas ("10,000").
bool span_begin (span_t *self, const char *list, uint64_t *count);

//  Returns true if the user may have meant a range up to a number with grouped digits, as
//  in "1-10,500".
bool span_is_doubtful (const char *list);

//  Writes the next number of the list. Returns false at the end of the list.
bool span_next (span_t *self, char text [SPAN_TEXT_SIZE]);

#endif
