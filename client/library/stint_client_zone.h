//  stint_client_zone: normalizes time zones, and reads their rules from the tz database
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_CLIENT_ZONE_H
#define STINT_CLIENT_ZONE_H

#include "common/text/stint_zone.h"

#define STINT_ZONE_OFFSET_SIZE 8  //  Bytes for an offset such as "+02:00"

//  Returns a time zone as the broker spells it. "gmt" and "Z" become "UTC". "UTC+2" and
//  "+2" become "+02:00", which is written into `zone`: two hours ahead of UTC, although
//  POSIX reads "UTC+2" as behind it. All other texts, and null, are returned unchanged.
const char *stint_client_zone_normalize (const char *text,
                                         char zone [STINT_ZONE_OFFSET_SIZE]);

//  Finds the POSIX rule of a time zone such as Europe/Berlin in the tz database of this
//  machine, which is in $TZDIR or /usr/share/zoneinfo. Returns null, or an error text if
//  the zone or the database does not exist, or if the future clock changes of the zone do
//  not follow a single rule, for example because they depend on Ramadan. `rule` is then
//  empty, unless the zone has a rule that only misses some of the changes.
const char *stint_client_zone_find (const char *name, int64_t now,
                                    char rule [STINT_ZONE_MAX + 1]);

//  Finds the POSIX rule of a time zone in the contents of a file of the tz database.
const char *stint_client_zone_read (stint_bytes_t file, int64_t now,
                                    char rule [STINT_ZONE_MAX + 1]);

#endif
