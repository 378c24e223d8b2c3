//  test_data_file: lists and stores files of this machine
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/check.h"
#include "tests/support/store_fixture.h"
#include "worker/data/source/data_source.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char s_folder [64];
static char s_fault [DATA_FAULT_SIZE];

static void
s_set_up (void)
{
    snprintf (s_folder, sizeof s_folder, "%s/XXXXXX", check_folder ());
    cr_assert_not_null (mkdtemp (s_folder));
}

static void
s_tear_down (void)
{
    cr_assert (store_fixture_remove (s_folder));
}

//  Returns a path in the folder, valid until the fourth call after this one.

static const char *
s_at (const char *name)
{
    static char paths [4][128];
    static int next;
    char *path = paths [next++ % 4];
    snprintf (path, sizeof paths [0], "%s/%s", s_folder, name);
    return path;
}

static void
s_write (const char *path, const char *text)
{
    FILE *file = fopen (path, "w");
    cr_assert_not_null (file);
    fputs (text, file);
    fclose (file);
}

//  Appends "NAME SIZE;" to the text.

static void
s_found (void *text, const char *location, uint64_t size, const char *hosts)
{
    char *end = (char *) text + strlen (text);
    cr_assert_str_eq (hosts, "");
    snprintf (end, 200 - strlen (text), "%s %d;", strrchr (location, '/') + 1, (int) size);
}

TestSuite (data_file, .init = s_set_up, .fini = s_tear_down);

Test (data_file, a_folder_lists_its_files_in_order_without_hidden_ones)
{
    char text [200] = "";
    s_write (s_at ("b"), "22");
    s_write (s_at ("a"), "1");
    s_write (s_at ("_SUCCESS"), "");
    s_write (s_at (".x.part"), "half");
    mkdir (s_at ("folder"), 0777);
    mkdir (s_at ("_folder"), 0777);
    s_write (s_at ("folder/c"), "333");
    s_write (s_at ("_folder/d"), "4");
    cr_assert (data_source_list (s_folder, s_found, text, s_fault), "%s", s_fault);
    cr_assert_str_eq (text, "a 1;b 2;c 3;");
    cr_assert (data_source_list (s_at ("_SUCCESS"), s_found, text, s_fault));
    cr_assert_str_eq (text, "a 1;b 2;c 3;_SUCCESS 0;");
    cr_assert_not (data_source_list (s_at ("none"), s_found, text, s_fault));
    cr_assert_eq (data_fault_exit (s_fault), DATA_MISSING);
}

Test (data_file, a_stored_file_replaces_the_old_one_and_leaves_nothing_else)
{
    char text [200] = "";
    s_write (s_at ("new"), "fresh");
    cr_assert (data_store (s_at ("deep/er/x"), s_at ("new"), s_fault), "%s", s_fault);
    s_write (s_at ("newer"), "fresher");
    cr_assert (data_store (s_at ("deep/er/x"), s_at ("newer"), s_fault), "%s", s_fault);
    cr_assert (data_store (s_at ("deep/er/x"), s_at ("newer"), s_fault), "%s", s_fault);
    cr_assert (data_source_list (s_at ("deep/er"), s_found, text, s_fault));
    cr_assert_str_eq (text, "x 7;");
    cr_assert_eq (access (s_at ("newer"), R_OK), 0);
    cr_assert_not (data_store (s_at ("deep/er"), s_at ("newer"), s_fault));
    cr_assert_not (data_store (s_at ("deep/"), s_at ("newer"), s_fault));
    cr_assert_not (data_store (s_at ("y"), s_at ("missing"), s_fault));
}

Test (data_file, a_temporary_file_gets_a_name_and_others_are_copied)
{
    char path [64];
    struct stat about;
    struct stat stored;
    int file = open (s_folder, O_TMPFILE | O_RDWR, 0600);
    cr_assert_geq (file, 0);
    cr_assert_eq (write (file, "new", 3), 3);
    snprintf (path, sizeof path, "/proc/self/fd/%d", file);
    cr_assert (data_store (s_at ("x"), path, s_fault), "%s", s_fault);
    cr_assert_eq (fstat (file, &about), 0);
    cr_assert_eq (stat (s_at ("x"), &stored), 0);
    cr_assert_eq (about.st_ino, stored.st_ino);
    cr_assert_eq (stored.st_mode & 0400, 0400);
    close (file);
    cr_assert (data_store (s_at ("y"), s_at ("x"), s_fault), "%s", s_fault);
    cr_assert_eq (stat (s_at ("y"), &about), 0);
    cr_assert_neq (about.st_ino, stored.st_ino);
    cr_assert_eq (about.st_size, 3);
}

Test (data_file, a_file_of_another_file_system_is_copied)
{
    char path [48];
    snprintf (path, sizeof path, "%s/XXXXXX", check_memory_folder ());
    int file = mkstemp (path);
    cr_assert_geq (file, 0);
    cr_assert_eq (write (file, "shared", 6), 6);
    close (file);
    char text [200] = "";
    bool done = data_store (s_at ("copy"), path, s_fault);
    unlink (path);
    cr_assert (done, "%s", s_fault);
    cr_assert (data_source_list (s_folder, s_found, text, s_fault));
    cr_assert_str_eq (text, "copy 6;");
}

Test (data_file, a_fault_is_one_line)
{
    cr_assert_not (data_fault (s_fault, DATA_LATER, "a\nb\033c%s", "\r"));
    cr_assert_str_eq (s_fault, "a b c ");
    cr_assert_eq (data_fault_exit (s_fault), DATA_LATER);
}
