//  stint_zone: local time in a time zone, computed from its POSIX rule
//  SPDX-License-Identifier: MPL-2.0
//
//  A zone is "UTC" or empty; a fixed offset from UTC, such as "+02:00"; or a rule in the
//  POSIX format of the variable TZ (IEEE Std 1003.1-2017, 8.3), which is also the last line
//  of each file of the tz database (RFC 9636, 3.3):
//
//      CET-1CEST,M3.5.0,M10.5.0/3     standard time, its offset behind UTC, summer time
//                                     [its offset, by default an hour less], start, end
//      <+1030>-10:30<+11>-11,M10.1.0,M4.1.0    names in <> may have digits and signs
//
//  The day of a clock change is written as Mm.w.d, weekday d (0 is Sunday) of week w (5 is
//  the last) of month m; as Jn, day 1 to 365 without a leap day; or as n, day 0 to 365 with
//  the leap day. After the day and a slash follows the time of the change, by the clock
//  before the change, from -167 to 167 hours, by default 2.

#ifndef STINT_ZONE_H
#define STINT_ZONE_H

#include "common/stint.h"

#define STINT_ZONE_MAX 64                //  Bytes of the name of a zone, and of its rule
#define STINT_ZONE_EVER (INT64_MAX / 4)  //  Beyond any point in time

//  The date and time of a clock change in each year.

typedef struct {
    char kind;        //  Format of the day: 'M', 'J' or 'n', as above
    uint8_t month;    //  For 'M': month from 1
    uint8_t week;     //  For 'M': week from 1; 5 is the last
    uint16_t day;     //  For 'M': day of the week; otherwise day of the year
    int32_t time_ms;  //  Milliseconds after the start of the day, by the clock before the
                      //  change
} stint_zone_change_t;

typedef struct {
    bool changes;                    //  The zone has summer time
    int32_t ahead_ms [2];            //  Offset from UTC: standard time, summer time
    stint_zone_change_t change [2];  //  Start and end of summer time
} stint_zone_t;

//  A time span with a constant offset from UTC.

typedef struct {
    int64_t from;    //  First millisecond of the span, or -STINT_ZONE_EVER
    int64_t until;   //  First millisecond after the span, or STINT_ZONE_EVER
    int64_t ahead;   //  Offset from UTC in milliseconds
    int64_t before;  //  Offset just before the span, in milliseconds
} stint_zone_span_t;

//  Parses a zone. Returns null, or a readable description of the error.
const char *stint_zone_parse (stint_zone_t *self, stint_bytes_t text);

//  Returns true if the text may be the name of a zone in the tz database, such as
//  Europe/Berlin.
bool stint_zone_is_name (stint_bytes_t text);

//  Returns the span that contains a point in time. The following span may have the same
//  offset from UTC.
stint_zone_span_t stint_zone_at (const stint_zone_t *self, int64_t at);

#endif
