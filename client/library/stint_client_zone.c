//  stint_client_zone: normalizes time zones, and reads their rules from the tz database
//  SPDX-License-Identifier: MPL-2.0
//
//  A file of the tz database (RFC 9636) has two similar parts. Each part has a header of 44
//  octets, which ends in six counts; the times of the clock changes; an index into the
//  clock types for each change; the clock types, each of which begins with its offset from
//  UTC in seconds; and other data. Times have four octets in the first part of the file,
//  and eight in the second. After both parts, between two line feeds, follows the rule for
//  all times after the last clock change. All numbers in the file are big-endian.

#include "client/library/stint_client_zone.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/containers/stint_memory.h"
#include "common/text/stint_text.h"

#define DIRECTORY "/usr/share/zoneinfo"
#define FILE_MAX 65536  //  Largest file that is read; real files have up to 4 KiB
#define HEADER_SIZE 44
#define TYPE_SIZE 6
#define DIGITS "0123456789"

static const char s_broken [] = "its file in the tz database of this machine is broken, or "
                                "older than 2005: reinstall the package tzdata";

//  One of the two parts of a file of the tz database. The pointers refer to the bytes of
//  the file.

typedef struct {
    const uint8_t *times;    //  Times of the clock changes
    const uint8_t *indices;  //  Clock type after each change
    const uint8_t *types;    //  All clock types
    uint32_t time_count;     //  Number of clock changes
    uint32_t type_count;     //  Number of clock types
} s_part_t;

static uint64_t
s_number (const uint8_t *at, size_t size)
{
    uint64_t number = 0;
    for (size_t index = 0; index < size; index++)
        number = number << 8 | at [index];
    return number;
}

//  Removes a part from the beginning of the file. Returns false if the file is invalid.

static bool
s_take_part (stint_bytes_t *file, size_t time_size, s_part_t *part)
{
    if (file->size < HEADER_SIZE || memcmp (file->data, "TZif", 4) != 0)
        return false;
    uint64_t counts [6];
    for (size_t index = 0; index < 6; index++)
        counts [index] = s_number (file->data + 20 + index * 4, 4);
    part->time_count = (uint32_t) counts [3];
    part->type_count = (uint32_t) counts [4];
    part->times = file->data + HEADER_SIZE;
    uint64_t size = HEADER_SIZE + counts [3] * (time_size + 1) + counts [4] * TYPE_SIZE
                    + counts [5] + counts [2] * (time_size + 4) + counts [1] + counts [0];
    if (size > file->size)
        return false;
    part->indices = part->times + part->time_count * time_size;
    part->types = part->indices + part->time_count;
    *file = stint_text_skip (*file, (size_t) size);
    return true;
}

//  Returns the time of a clock change in milliseconds, or STINT_ZONE_EVER for the change
//  after the last one.

static int64_t
s_time (const s_part_t *part, uint32_t change)
{
    if (change == part->time_count)
        return STINT_ZONE_EVER;
    int64_t at = (int64_t) s_number (part->times + (size_t) change * 8, 8);
    return at > -STINT_ZONE_EVER / 1000 ? at * 1000 : -STINT_ZONE_EVER;
}

//  Returns true if the clock is `ahead` milliseconds ahead of UTC after this change.

static bool
s_is_ahead (const s_part_t *part, uint32_t change, int64_t ahead)
{
    size_t type = part->indices [change];
    return type < part->type_count
           && (int32_t) s_number (part->types + type * TYPE_SIZE, 4) == ahead / 1000;
}

//  Returns true if the rule predicts exactly the future clock changes that are in the file,
//  up to the last of them.

static bool
s_is_ruled (const s_part_t *part, const stint_zone_t *zone, int64_t now)
{
    for (uint32_t change = 0; change < part->time_count; change++) {
        int64_t from = s_time (part, change);
        int64_t until = s_time (part, change + 1);
        if (until <= now)
            continue;
        stint_zone_span_t span = stint_zone_at (zone, from > now ? from : now);
        if (!s_is_ahead (part, change, span.ahead)
            || (span.until < until && until < STINT_ZONE_EVER))
            return false;
    }
    return true;
}

const char *
stint_client_zone_read (stint_bytes_t file, int64_t now, char rule [STINT_ZONE_MAX + 1])
{
    s_part_t part;
    *rule = '\0';
    if (!s_take_part (&file, 4, &part) || !s_take_part (&file, 8, &part))
        return s_broken;
    const uint8_t *end = file.size > 1 ? memchr (file.data + 1, '\n', file.size - 1) : NULL;
    if (!end || *file.data != '\n' || end - file.data - 1 > STINT_ZONE_MAX)
        return s_broken;
    stint_bytes_t text = {file.data + 1, (size_t) (end - file.data - 1)};
    stint_zone_t zone;
    if (!stint_zone_parse (&zone, text))
        snprintf (rule, STINT_ZONE_MAX + 1, "%.*s", (int) text.size,
                  (const char *) text.data);
    if (!*rule || !s_is_ruled (&part, &zone, now))
        return "its future clock changes do not follow a single rule: use a fixed offset, "
               "such as +01:00, and set the schedule again when they change";
    return NULL;
}

const char *
stint_client_zone_find (const char *name, int64_t now, char rule [STINT_ZONE_MAX + 1])
{
    const char *given = getenv ("TZDIR");
    const char *directory = given && *given ? given : DIRECTORY;
    char path [4096];
    *rule = '\0';
    if (!stint_zone_is_name (stint_bytes_of (name)))
        return "a zone is UTC, a fixed offset such as +02:00, a name such as "
               "Europe/Berlin, "
               "or a rule such as CET-1CEST,M3.5.0,M10.5.0/3";
    snprintf (path, sizeof path, "%s/%s", directory, name);
    FILE *file = fopen (path, "rb");
    uint8_t *bytes = stint_resize (NULL, FILE_MAX);
    size_t size = file ? fread (bytes, 1, FILE_MAX, file) : 0;
    const char *fault = NULL;
    if (size > 0)
        fault = stint_client_zone_read ((stint_bytes_t){bytes, size}, now, rule);
    else if (access (directory, R_OK) == 0)
        fault = "the tz database of this machine has no such zone: its names are those of "
                "the files in /usr/share/zoneinfo, such as Europe/Berlin";
    else
        fault = "this machine has no tz database: install the package tzdata, or use a "
                "fixed offset such as +02:00, or a rule such as CET-1CEST,M3.5.0,M10.5.0/3";
    if (file)
        fclose (file);
    free (bytes);
    return fault;
}

//  Reads an offset such as "+2", "-3:30", "+0530" or "+02:00:00". Returns false if the
//  offset is invalid.

static bool
s_offset (const char *text, char zone [STINT_ZONE_OFFSET_SIZE])
{
    if (*text != '+' && *text != '-')
        return false;
    const char *hours = text + 1;
    size_t size = strspn (hours, DIGITS);
    const char *rest = hours + size;
    bool colon = *rest == ':' && size <= 2 && strspn (rest + 1, DIGITS) == 2;
    const char *end = colon ? rest + 3 : rest;
    while (strncmp (end, ":0", 2) == 0)
        end += end [2] == '0' ? 3 : 2;
    if (size < 1 || size > 4 || *end)
        return false;
    unsigned long number = strtoul (hours, NULL, 10);
    unsigned long minutes = colon ? strtoul (rest + 1, NULL, 10) : 0;
    if (size <= 2)
        number = number * 100 + minutes;
    snprintf (zone, STINT_ZONE_OFFSET_SIZE, "%c%02lu:%02lu", *text, number / 100 % 100,
              number % 100);
    return true;
}

const char *
stint_client_zone_normalize (const char *text, char zone [STINT_ZONE_OFFSET_SIZE])
{
    static const char *const prefixes [] = {"UTC", "GMT", "Z", ""};
    if (!text)
        return NULL;
    const char *const *prefix = prefixes;
    while (strncasecmp (text, *prefix, strlen (*prefix)) != 0)
        prefix++;
    const char *offset = text + strlen (*prefix);
    offset += strspn (offset, " ");
    if (**prefix && !*offset)
        return "UTC";
    return s_offset (offset, zone) ? zone : text;
}
