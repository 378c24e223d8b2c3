//  test_client_zone: the rules of named time zones, and missing ones
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_zone.h"
#include "tests/support/check.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define NOW ((int64_t) 1790000000000)  //  2026-09-21
#define AUTUMN ((int64_t) 1792890000)  //  2026-10-25 01:00 UTC, in seconds
#define SPRING ((int64_t) 1806195600)  //  2027-03-28 01:00 UTC
#define BERLIN "CET-1CEST,M3.5.0,M10.5.0/3"

//  A change between standard time and summer time, as stored in a file of the tz
//  database.

typedef struct {
    int64_t at;  //  Time of the change in seconds since 1970
    int hours;   //  Offset from UTC afterwards: 1 or 2
} change_t;

static void
s_put (FILE *file, uint64_t number, int size)
{
    while (size-- > 0)
        fputc ((int) (number >> size * 8 & 0xff), file);
}

//  Writes one part of a time zone file. Local time type 0 is one hour ahead of UTC, and
//  type 1 two hours.

static void
s_put_part (FILE *file, const change_t *changes, uint32_t count, int time_size)
{
    const uint32_t counts [] = {0, 0, 0, count, 2, 4};
    fputs ("TZif2", file);
    s_put (file, 0, 8);
    s_put (file, 0, 7);
    for (size_t at = 0; at < 6; at++)
        s_put (file, counts [at], 4);
    for (uint32_t at = 0; at < count; at++)
        s_put (file, (uint64_t) changes [at].at, time_size);
    for (uint32_t at = 0; at < count; at++)
        s_put (file, (uint64_t) changes [at].hours - 1, 1);
    for (uint64_t hours = 1; hours <= 2; hours++) {
        s_put (file, hours * 3600, 4);
        s_put (file, 0, 2);
    }
    s_put (file, 0x414c4c00, 4);
}

//  Writes a zone file with the given changes and rule, without its last `cut` bytes.
//  Returns the rule that stint reads from this file, or the error.

static const char *
s_read (const change_t *changes, uint32_t count, const char *rule, size_t cut)
{
    static char found [STINT_ZONE_MAX + 1];
    char *bytes = NULL;
    size_t size = 0;
    FILE *file = open_memstream (&bytes, &size);
    s_put_part (file, changes, 0, 4);
    s_put_part (file, changes, count, 8);
    fprintf (file, "\n%s\n", rule);
    fclose (file);
    cr_assert (size > cut);
    //  A separate copy, so that AddressSanitizer detects reads beyond its end
    uint8_t *copy = malloc (size - cut);
    memcpy (copy, bytes, size - cut);
    const char *fault =
        stint_client_zone_read ((stint_bytes_t){copy, size - cut}, NOW, found);
    free (copy);
    free (bytes);
    return fault ? fault : found;
}

Test (client_zone, a_file_has_its_rule_behind_all_changes)
{
    static const change_t changes [] = {
        {-5000000000, 1}, {1774746000, 2}, {AUTUMN, 1}, {SPRING, 2}};
    cr_assert_str_eq (s_read (changes, 4, BERLIN, 0), BERLIN);
    cr_assert_str_eq (s_read (changes, 2, BERLIN, 0), BERLIN);
    cr_assert_str_eq (s_read (changes, 0, "EST5", 0), "EST5");
}

Test (client_zone, a_clock_that_changes_by_no_one_rule_is_refused)
{
    static const change_t early [] = {{1774746000, 2}, {AUTUMN - 86400, 1}};
    static const change_t other [] = {{1774746000, 1}};
    static const change_t later [] = {
        {1774746000, 2}, {AUTUMN, 1}, {SPRING + 86400 * 365, 2}};
    cr_assert (strstr (s_read (early, 2, BERLIN, 0), "single rule"));
    cr_assert (strstr (s_read (other, 1, BERLIN, 0), "single rule"));
    cr_assert (strstr (s_read (later, 3, BERLIN, 0), "single rule"));
    cr_assert (strstr (s_read (early, 2, "", 0), "single rule"));
}

Test (client_zone, a_file_that_is_cut_is_refused)
{
    static const change_t changes [] = {{1774746000, 2}, {AUTUMN, 1}};
    cr_assert_str_eq (s_read (changes, 2, BERLIN, 0), BERLIN);
    for (size_t cut = 1; cut < 150; cut++)
        cr_assert (strstr (s_read (changes, 2, BERLIN, cut), "broken"), "%zu", cut);
}

Test (client_zone, what_is_not_there_is_told_with_what_to_do)
{
    char rule [STINT_ZONE_MAX + 1];
    char path [48];
    snprintf (path, sizeof path, "%s/XXXXXX", check_folder ());
    cr_assert (mkdtemp (path));
    setenv ("TZDIR", path, 1);
    const char *none = stint_client_zone_find ("Europe/Berlin", NOW, rule);
    rmdir (path);
    const char *empty = stint_client_zone_find ("Europe/Berlin", NOW, rule);
    cr_assert (none && strstr (none, "no such zone"), "%s", none);
    cr_assert (empty && strstr (empty, "install the package tzdata"), "%s", empty);
    const char *odd = stint_client_zone_find ("../Berlin", NOW, rule);
    cr_assert (odd && strstr (odd, "a zone is"), "%s", odd);
}
