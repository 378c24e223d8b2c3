//  typed: checks time zones and intervals, converts moments and task numbers
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_TYPED_H
#define CLIENT_TYPED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

//  Returns a warning about a valid time zone that may not do what the user expects: "CET+1"
//  is behind UTC, and the rule of Asia/Gaza misses clock changes after `now`. Returns null
//  for all other texts, and for null.
const char *typed_zone_warning (const char *text, int64_t now);

//  Returns the interval after "@every" if the interval is invalid, like "1h30", where the
//  second number has no unit. Returns null if the interval is valid, and for all other
//  schedules.
const char *typed_bad_span (const char *line);

//  Converts a moment to ms since 1970: "9:00" is the next such time of day after `after`,
//  "2h" is so long after it, and "2027-01-31 9:00" is itself, all in the local time zone.
//  Returns false for other texts.
bool typed_moment (const char *text, int64_t after, int64_t *at);

//  Expands words such as "17,18" and "20-22" to words with one task number each. Words that
//  are not numbers remain unchanged. Sets *count to the number of returned words. The
//  caller frees the returned array, whose memory includes the words. Aborts if memory runs
//  out.
char **typed_tasks (char *const *words, int *count);

#endif
