//  Tests of the files that a worker serves to others
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/support/check.h"
#include "worker/data/share/share_server.h"

static char s_path [64];
static share_folder_t s_folder;

static void
s_begin (void)
{
    char fault [256];
    snprintf (s_path, sizeof s_path, "%s/share", check_folder ());
    s_folder = (share_folder_t){.limit_bytes = 4096, .keep_s = 100};
    cr_assert (share_folder_open (&s_folder, s_path, fault, sizeof fault), "%s", fault);
}

static void
s_write (const char *name, size_t size)
{
    char path [256];
    snprintf (path, sizeof path, "%s/%s", s_path, name);
    *strrchr (path, '/') = '\0';
    mkdir (path, 0700);
    path [strlen (path)] = '/';
    FILE *file = fopen (path, "w");
    cr_assert_not_null (file, "%s", path);
    for (size_t at = 0; at < size; at++)
        putc ('x', file);
    fclose (file);
}

static bool
s_exists (const char *name)
{
    return faccessat (s_folder.folder, name, F_OK, AT_SYMLINK_NOFOLLOW) == 0;
}

static void
s_end (void)
{
    share_folder_drop (&s_folder, "stint-a");
    unlinkat (s_folder.folder, ".secret", 0);
    unlinkat (s_folder.folder, ".full", 0);
    close (s_folder.folder);
    rmdir (s_path);
}

TestSuite (share, .init = s_begin, .fini = s_end);

Test (share, only_files_of_runs_are_opened)
{
    uint64_t size = 0;
    s_write ("stint-a/m1.2", 7);
    int file = share_folder_file (&s_folder, "stint-a/m1.2", &size);
    cr_assert_geq (file, 0);
    cr_expect_eq (size, 7);
    close (file);
    cr_assert_eq (symlinkat ("/etc/passwd", s_folder.folder, "stint-a/link"), 0);
    const char *others [] = {"stint-a/link", "stint-a",         "stint-a/",
                             "/etc/passwd",  ".secret",         "stint-a/../.secret",
                             "../x/y",       "stint-a/m1.2/",   "",
                             "./.secret",    "stint-a/no\nline"};
    for (size_t at = 0; at < sizeof others / sizeof *others; at++)
        cr_expect_lt (share_folder_file (&s_folder, others [at], &size), 0, "%s",
                      others [at]);
    cr_expect_not (share_folder_drop (&s_folder, ".."));
    cr_expect_not (share_folder_drop (&s_folder, "other"));
    cr_expect (share_folder_drop (&s_folder, "stint-a"));
}

Test (share, the_secret_stays_the_same)
{
    char fault [256];
    share_folder_t again = {.limit_bytes = 1};
    cr_assert_eq (strlen (s_folder.secret), SHARE_SECRET);
    cr_assert (share_folder_open (&again, s_path, fault, sizeof fault));
    cr_expect_str_eq (again.secret, s_folder.secret);
    close (again.folder);
}

Test (share, old_runs_are_deleted_and_a_full_folder_is_marked)
{
    struct stat about;
    s_write ("stint-a/m1.2", 10000);
    cr_assert_eq (fstatat (s_folder.folder, "stint-a/m1.2", &about, 0), 0);
    share_folder_sweep (&s_folder, (int64_t) about.st_mtime + 50);
    cr_expect (s_exists ("stint-a/m1.2"));
    cr_expect (s_exists (".full"));
    share_folder_sweep (&s_folder, (int64_t) about.st_mtime + 101);
    cr_expect_not (s_exists ("stint-a"));
    cr_expect_not (s_exists (".full"));
}

Test (share, a_single_range_is_understood)
{
    static const struct {
        const char *value;
        unsigned status;
        uint64_t from;
        uint64_t size;
    } cases [] = {{NULL, 200, 0, 100},           {"bytes=0-9", 206, 0, 10},
                  {"bytes=90-200", 206, 90, 10}, {"bytes=99-", 206, 99, 1},
                  {"bytes=-5", 206, 95, 5},      {"bytes=-500", 206, 0, 100},
                  {"bytes=100-", 416, 0, 100},   {"bytes=-0", 416, 0, 100},
                  {"bytes=5-4", 200, 0, 100},    {"bytes=0-1,5-6", 200, 0, 100},
                  {"bytes=-", 200, 0, 100},      {"lines=1-2", 200, 0, 100}};
    for (size_t at = 0; at < sizeof cases / sizeof *cases; at++) {
        uint64_t from = 0;
        uint64_t size = 0;
        cr_expect_eq (share_server_range (cases [at].value, 100, &from, &size),
                      cases [at].status, "%s", cases [at].value);
        cr_expect_eq (from, cases [at].from, "%s", cases [at].value);
        cr_expect_eq (size, cases [at].size, "%s", cases [at].value);
    }
}
