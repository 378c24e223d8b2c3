//  timeline: prints events, and between them how many tasks have ended
//  SPDX-License-Identifier: MPL-2.0
//
//  The counts of a period are printed before its events. Periods without events that follow
//  each other are one line. Times are local ones, and each day has a heading.

#ifndef CLIENT_TIMELINE_H
#define CLIENT_TIMELINE_H

#include "common/stint.h"

#define TIMELINE_COUNTS 5  //  Counts of a period

//  A timeline that is being printed to standard output. Set the first three members, and
//  the others to zero.

typedef struct {
    bool json;              //  Print lines of JSON
    stint_bytes_t periods;  //  Periods that are not printed yet, as QUERY `rates` has them
    int64_t span_ms;        //  Length of one period
    char day [32];          //  Heading of the day of the last line
    uint64_t sums [TIMELINE_COUNTS];  //  Counts of all periods so far
    uint32_t lines;                   //  Lines with counts so far
} timeline_t;

//  Prints an event of QUERY `events`, after the periods up to its own one.
void timeline_event (timeline_t *self, stint_bytes_t event);

//  Prints the remaining periods, and the sum of all of them if there were several lines.
void timeline_end (timeline_t *self);

#endif
