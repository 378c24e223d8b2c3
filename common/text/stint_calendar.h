//  stint_calendar: days and months of the Gregorian calendar
//  SPDX-License-Identifier: MPL-2.0
//
//  Days are counted from 1 January 1970, a Thursday, and months from January of the year 0.
//  The Gregorian calendar is used for all times, also before 1582; it repeats every 400
//  years, which are a whole number of weeks. The algorithms are days_from_civil and
//  civil_from_days by Howard Hinnant, whose years begin in March.

#ifndef STINT_CALENDAR_H
#define STINT_CALENDAR_H

#include <stdint.h>

#define STINT_DAY_MS ((int64_t) 24 * 60 * 60 * 1000)

//  Returns the first day of a month.

static inline int64_t
stint_month_begin (int64_t month)
{
    int64_t shifted = month - 2;
    int64_t year = (shifted >= 0 ? shifted : shifted - 11) / 12;
    int64_t era = (year >= 0 ? year : year - 399) / 400;
    int64_t of_era = year - era * 400;
    int64_t of_year = (153 * (shifted - year * 12) + 2) / 5;
    return era * 146097 + of_era * 365 + of_era / 4 - of_era / 100 + of_year - 719468;
}

//  Returns the month that a day is in.

static inline int64_t
stint_month_of (int64_t day)
{
    int64_t shifted = day + 719468;
    int64_t era = (shifted >= 0 ? shifted : shifted - 146096) / 146097;
    int64_t of_era = shifted - era * 146097;
    int64_t year = (of_era - of_era / 1460 + of_era / 36524 - of_era / 146096) / 365;
    int64_t of_year = of_era - (365 * year + year / 4 - year / 100);
    return (year + era * 400) * 12 + (5 * of_year + 2) / 153 + 2;
}

//  Returns the day of the week of a day: 0 is Sunday.

static inline int64_t
stint_weekday (int64_t day)
{
    return ((day + 4) % 7 + 7) % 7;
}

//  Returns the day that a point in time is in, in milliseconds since 1970.

static inline int64_t
stint_day_of (int64_t at)
{
    return (at >= 0 ? at : at - STINT_DAY_MS + 1) / STINT_DAY_MS;
}

#endif
