//  typed: converts time zones, intervals and task numbers from the command line
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/input/typed.h"

#include <assert.h>
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/input/span.h"
#include "common/containers/stint_memory.h"
#include "common/text/stint_units.h"

#define EVERY "@every"
#define DIGITS "0123456789"
#define BETWEEN ", \t\r\n"  //  Characters between the tasks in a word
#define TASKS_MAX 1000000   //  Limit of tasks in a range

//  Reads an offset such as "+2", "-3:30" or "+0530". Returns false if the offset is
//  invalid.

static bool
s_offset (const char *text, char zone [TYPED_ZONE_SIZE])
{
    if (*text != '+' && *text != '-')
        return false;
    const char *hours = text + 1;
    size_t size = strspn (hours, DIGITS);
    const char *rest = hours + size;
    bool colon = *rest == ':' && size <= 2 && strspn (rest + 1, DIGITS) == 2 && !rest [3];
    if (size < 1 || size > 4 || (*rest && !colon))
        return false;
    unsigned long number = strtoul (hours, NULL, 10);
    unsigned long minutes = colon ? strtoul (rest + 1, NULL, 10) : 0;
    if (size <= 2)
        number = number * 100 + minutes;
    snprintf (zone, TYPED_ZONE_SIZE, "%c%02lu:%02lu", *text, number / 100 % 100,
              number % 100);
    return true;
}

const char *
typed_zone (const char *text, char zone [TYPED_ZONE_SIZE])
{
    static const char *const names [] = {"UTC", "GMT", "Z"};
    size_t letters = 0;
    while ((text [letters] | 0x20) >= 'a' && (text [letters] | 0x20) <= 'z')
        letters++;
    const char *offset = text + letters + strspn (text + letters, " ");
    bool universal = letters == 0;
    for (size_t at = 0; at < sizeof names / sizeof names [0]; at++)
        universal |=
            strlen (names [at]) == letters && strncasecmp (names [at], text, letters) == 0;
    if (universal && letters > 0 && !*offset)
        return "UTC";
    if (universal && s_offset (offset, zone))
        return zone;
    bool bare = *offset && strspn (offset + 1, DIGITS ":") == strlen (offset + 1);
    bool doubtful = letters > 0 && bare
                    && (universal ? strchr (DIGITS, *offset) != NULL : *offset == '+');
    return doubtful ? NULL : text;
}

const char *
typed_bad_span (const char *line)
{
    int64_t span;
    if (strncmp (line, EVERY " ", sizeof EVERY) != 0)
        return NULL;
    line += sizeof EVERY;
    line += strspn (line, " ");
    return stint_units_parse_duration (line, &span) ? NULL : line;
}

//  Writes the numbers of the tasks that one word stands for, each followed by a null byte.
//  Returns their number.

static size_t
s_write_tasks (FILE *stream, const char *word)
{
    size_t count = 0;
    word += strspn (word, BETWEEN);
    do {
        span_t span;
        uint64_t numbers = 0;
        char part [2 * SPAN_TEXT_SIZE] = "";
        size_t size = strcspn (word, BETWEEN);
        if (size < sizeof part)
            memcpy (part, word, size);
        if (strchr (part, '-') && span_begin (&span, part, &numbers)
            && numbers <= TASKS_MAX)
            while (span_next (&span, part)) {
                fwrite (part, 1, strlen (part) + 1, stream);
                count++;
            }
        else {
            fprintf (stream, "%.*s%c", (int) size, word, 0);
            count++;
        }
        word += size;
        word += strspn (word, BETWEEN);
    } while (*word);
    return count;
}

char **
typed_tasks (char *const *words, int *count)
{
    char *texts = NULL;
    size_t size = 0;
    size_t found = 0;
    FILE *stream = stint_open_text (&texts, &size);
    for (int at = 0; at < *count; at++)
        found += s_write_tasks (stream, words [at]);
    fclose (stream);

    char **tasks = malloc ((found + 1) * sizeof *tasks + size);
    assert (tasks && found < INT_MAX);
    char *text = (char *) (tasks + found + 1);
    if (size > 0)
        memcpy (text, texts, size);
    for (size_t at = 0; at < found; at++, text += strlen (text) + 1)
        tasks [at] = text;
    tasks [found] = NULL;
    free (texts);
    *count = (int) found;
    return tasks;
}

//  Reads a date and a time of day, or only a time of day, into parts of the local time.

static bool
s_read_moment (const char *text, const char *format, struct tm *parts)
{
    struct tm read = *parts;
    const char *end = strptime (text, format, &read);
    if (!end || *end)
        return false;
    *parts = read;
    parts->tm_sec = 0;
    parts->tm_isdst = -1;
    return true;
}

bool
typed_moment (const char *text, int64_t after, int64_t *at)
{
    int64_t ms;
    struct tm parts;
    time_t seconds = (time_t) (after / 1000);
    if (stint_units_parse_duration (text, &ms))
        return !__builtin_add_overflow (after, ms, at);
    if (!localtime_r (&seconds, &parts))
        return false;
    if (s_read_moment (text, "%Y-%m-%d %H:%M", &parts)
        || s_read_moment (text, "%Y-%m-%dT%H:%M", &parts)) {
        int day = parts.tm_mday;
        *at = (int64_t) mktime (&parts) * 1000;
        return parts.tm_mday == day;  //  Not the 30th of February
    }
    if (!s_read_moment (text, "%H:%M", &parts))
        return false;
    struct tm tomorrow = parts;
    tomorrow.tm_mday++;
    *at = (int64_t) mktime (&parts) * 1000;
    if (*at <= after)
        *at = (int64_t) mktime (&tomorrow) * 1000;
    return true;
}
