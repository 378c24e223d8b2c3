//  test_data_under: which files a task can name, whatever it tries
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/check.h"
#include "tests/support/store_fixture.h"
#include "worker/data/source/data_source.h"
#include "worker/data/source/data_under.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char s_folder [64];
static char s_fault [DATA_FAULT_SIZE];

static const char *
s_at (const char *name)
{
    static char paths [4][160];
    static int next;
    char *path = paths [next++ % 4];
    snprintf (path, sizeof paths [0], "%s/%s", s_folder, name);
    return path;
}

static void
s_write (const char *path)
{
    FILE *file = fopen (path, "w");
    cr_assert_not_null (file);
    fclose (file);
}

//  Creates data/in, database/out, and links between them.

static void
s_set_up (void)
{
    snprintf (s_folder, sizeof s_folder, "%s/XXXXXX", check_folder ());
    cr_assert_not_null (mkdtemp (s_folder));
    cr_assert_eq (mkdir (s_at ("data"), 0700), 0);
    cr_assert_eq (mkdir (s_at ("database"), 0700), 0);
    s_write (s_at ("data/in"));
    s_write (s_at ("database/out"));
    cr_assert_eq (symlink ("../database/out", s_at ("data/to_out")), 0);
    cr_assert_eq (symlink ("../database", s_at ("data/folder")), 0);
    cr_assert_eq (symlink ("data", s_at ("root")), 0);
    cr_assert_eq (mkfifo (s_at ("data/pipe"), 0600), 0);
}

static void
s_tear_down (void)
{
    cr_assert (store_fixture_remove (s_folder));
}

TestSuite (data_under, .init = s_set_up, .fini = s_tear_down);

static data_exit_t
s_check (const char *root, const char *location)
{
    int file = -1;
    char *roots [] = {(char *) root};
    data_under_t under = {roots, 1};
    data_exit_t code = data_under_check (&under, location, &file, s_fault);
    if (code == DATA_OK && file >= 0)
        close (file);
    return code;
}

static void
s_refuses (const char *root, const char *location)
{
    cr_assert_eq (s_check (root, location), DATA_MISSING, "%s allows %s", root, location);
}

static void
s_allows (const char *root, const char *location)
{
    cr_assert_eq (s_check (root, location), DATA_OK, "%s: %s", root, s_fault);
}

Test (data_under, a_file_below_the_root_is_allowed_by_all_its_names)
{
    char scheme [200];
    s_allows (s_at ("data"), s_at ("data/in"));
    s_allows (s_at ("data/"), s_at ("data/../data/./in"));
    s_allows (s_at ("data/in"), s_at ("data/in"));
    s_allows (s_at ("root"), s_at ("data/in"));
    s_allows (s_at ("data"), s_at ("root/in"));
    s_allows ("/", s_at ("database/out"));
    snprintf (scheme, sizeof scheme, "file://%s", s_at ("data/in"));
    s_allows (s_at ("data"), scheme);
}

Test (data_under, no_name_leads_out_of_the_root)
{
    char scheme [200];
    const char *const outside [] = {"database/out", "data/../database/out", "data/to_out",
                                    "data/folder/out", "data/folder"};
    for (size_t at = 0; at < 5; at++)
        s_refuses (s_at ("data"), s_at (outside [at]));
    snprintf (scheme, sizeof scheme, "file://%s", s_at ("database/out"));
    s_refuses (s_at ("data"), scheme);
    s_refuses (s_at ("data"), "file://data/in");
    s_refuses (s_at ("data"), "/proc/self/environ");
    s_refuses ("relative", s_at ("data/in"));
    s_refuses ("http://example.org", s_at ("data/in"));
}

Test (data_under, a_pipe_is_not_opened)
{
    s_refuses (s_at ("data"), s_at ("data/pipe"));
}

Test (data_under, nobody_learns_which_files_exist_outside)
{
    static const char *const names [] = {"database/out", "database/none",
                                         "data/../database/none", "data/../none"};
    for (size_t at = 0; at < 4; at++) {
        s_refuses (s_at ("data"), s_at (names [at]));
        cr_assert (strstr (s_fault, "not under a --data ROOT"), "%s", s_fault);
    }
    s_refuses (s_at ("data"), s_at ("data/none"));
    cr_assert (strstr (s_fault, "No such file"), "%s", s_fault);
}

Test (data_under, a_URL_must_have_the_same_server_and_the_names_of_the_root)
{
    static const char root [] = "https://example.org/data";
    s_allows (root, "https://example.org/data/a?b=1");
    s_allows (root, "HTTPS://Example.org:443/data");
    s_allows ("https://example.org/data/", "https://example.org/data/a%20b");
    s_allows ("https://example.org", "https://example.org/any");
    s_allows ("s3://bucket/logs", "s3://bucket/logs/1");
    s_allows ("s3://bucket/logs", "s3://bucket/logs/a b#c?d;e");
    s_allows ("webhdfs://node:9870/logs", "webhdfs://node/logs/1");
    s_allows ("http://[::1]:80", "http://[::1]/x");
    const char *const others [] = {"https://example.org/database",
                                   "https://example.org/",
                                   "http://example.org/data/a",
                                   "https://example.org:444/data/a",
                                   "https://example.org.evil/data/a",
                                   "https://example.org@evil/data/a",
                                   "https://ann:secret@example.org/data",
                                   "https://evil#@example.org/data",
                                   "https://evil\\@example.org/data",
                                   "https://example.org/data/../x",
                                   "https://example.org/data/%2e%2E/x",
                                   "https://example.org/data/%252e./x",
                                   "https://example.org/data/..%2fx",
                                   "https://example.org/data/..%5Cx",
                                   "https://example.org/data/..;a/x",
                                   "https://example.org/data/x%3f/../../x",
                                   "https://example.org/data/x%23/../../x",
                                   "https://example.org:/data/a",
                                   "https://example.org:443x/data/a",
                                   "https:///data/a",
                                   "ftp://example.org/data/a"};
    for (size_t at = 0; at < sizeof others / sizeof *others; at++)
        s_refuses (root, others [at]);
    s_refuses ("s3://bucket/logs", "s3://bucket2/logs/1");
    s_refuses ("s3://bucket/logs", "s3://bucket/logs?/1");
    s_refuses ("s3://bucket/logs", "s3://bucket/logs/a?/../../x");
    s_refuses ("webhdfs://node/logs", "webhdfs://node/logs?/../x");
    s_refuses ("webhdfs://node/logs", "webhdfs://node#x/logs/1");
    s_refuses (s_at ("data"), "https://example.org/data");
    s_refuses ("https://ann@example.org", "https://ann@example.org/x");
}

Test (data_under, each_name_node_of_a_location_must_be_one_of_the_root)
{
    static const char root [] = "webhdfs://one,two:9880/logs";
    s_allows (root, "webhdfs://one,two:9880/logs/1");
    s_allows (root, "webhdfs://two:9880,one:9870/logs/a,b");
    s_allows (root, "webhdfs://two:9880/logs/1");
    s_allows ("swebhdfs://[::1],[::2]", "swebhdfs://[::2]:9871/x");
    s_refuses (root, "webhdfs://one,two/logs/1");
    s_refuses (root, "webhdfs://one,three/logs/1");
    s_refuses (root, "webhdfs://three,one/logs/1");
    s_refuses (root, "webhdfs://one,/logs/1");
    s_refuses (root, "webhdfs://,one/logs/1");
    s_refuses ("webhdfs://one/logs", "webhdfs://one,two/logs/1");
    s_refuses ("https://one,two", "https://one/x");
}

Test (data_under, a_web_server_redirects_only_to_a_root)
{
    char *words [] = {(char *) "--under", (char *) "http://a/x", (char *) "--under",
                      (char *) "https://b", (char *) "0+* lines http://a/x/1"};
    char *roots [DATA_UNDER_MAX];
    data_under_t under;
    int taken;
    cr_assert (data_under_redirects ("http://c/"));
    cr_assert_null (data_under_read (&under, roots, 5, words, &taken));
    cr_assert_eq (taken, 4);
    cr_assert (data_under_redirects ("http://a/x/2"));
    cr_assert (data_under_redirects ("https://b/y?signature=1"));
    cr_assert_not (data_under_redirects ("http://a/y"));
    cr_assert_not (data_under_redirects ("http://b/y"));
    cr_assert_not (data_under_redirects ("http://a/x/../y"));
}

Test (data_under, messages_have_no_signatures)
{
    s_refuses ("https://a/x", "https://ann:hush@b/x?signature=1");
    cr_assert (strstr (s_fault, "https://b/x?...: "), "%s", s_fault);
    s_refuses ("https://a/x", "https://b/x?signature=1");
    cr_assert (strstr (s_fault, "https://b/x?...: "), "%s", s_fault);
    s_refuses ("s3://a/x", "s3://b/x?y");
    cr_assert (strstr (s_fault, "s3://b/x?y: "), "%s", s_fault);
}

Test (data_under, a_name_with_dots_in_it_is_a_name)
{
    s_allows ("http://a", "http://a/..x/x../a..b/...");
}
