//  cron: computes when a schedule runs, from its line or interval, and its time zone
//  SPDX-License-Identifier: MPL-2.0
//
//  The times of a schedule are a line "minute hour day-of-month month day-of-week". A field
//  is a list of numbers and ranges with steps: "*", "5", "1-5", "*/15", "10-30/5", "1,15".
//  Months and days of the week also have names of three letters, and Sunday is 0 and 7.
//  When both day fields are restricted, a day has to match only one of them, as in Vixie
//  cron, where a field that begins with "*" is not restricted. "@hourly", "@daily",
//  "@weekly", "@monthly" and "@yearly" stand for lines. "@every 90s" runs at that interval
//  from the time when the schedule was set; the units are s, m, h and d.

#ifndef BROKER_CRON_H
#define BROKER_CRON_H

#include "common/text/stint_zone.h"

#define CRON_LINE_MAX 128  //  Most bytes of a line
#define CRON_MINUTE_MS ((int64_t) 60 * 1000)

typedef struct {
    uint64_t minutes;   //  One bit for each minute, from 0
    uint32_t hours;     //  One bit for each hour, from 0
    uint32_t days;      //  One bit for each day of the month, from 1
    uint32_t months;    //  One bit for each month, from 1
    uint32_t weekdays;  //  One bit for each day of the week, from 0, Sunday
    bool either;        //  A day has to match only one of the two day fields
    int64_t every_ms;   //  Interval of "@every"; 0: a line
    int64_t begin;      //  Time from which an interval is counted; itself a run, if it is
                        //  later than the time up to which the runs are done
    stint_zone_t zone;  //  Time zone of a line
} cron_t;

//  Parses the complete line of a schedule. Returns null, or an error message when the line
//  is invalid or never runs. Does not set the members `begin` and `zone`.
const char *cron_parse (cron_t *self, stint_bytes_t line);

//  Returns the time of a schedule's first run after a point in time, both in milliseconds
//  since 1970. In zones with summer time, a schedule that runs every hour runs whenever the
//  clock shows its time. A schedule that does not run every hour runs once for each of its
//  times: a time that is skipped in spring runs at the end of the skipped hour, and a time
//  that occurs twice in autumn runs the first time.
int64_t cron_next (const cron_t *self, int64_t after);

#endif
