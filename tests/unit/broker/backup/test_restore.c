//  test_restore: a store is made from a backup completely, or nothing is changed
//  SPDX-License-Identifier: MPL-2.0
//
//  tests/released/VERSION/backup is a backup by a released version, which every later
//  version must restore. tests/e2e/released.sh makes it.

#include "broker/backup/restore.h"
#include "tests/support/check.h"
#include "tests/support/core_fixture.h"
#include "tests/support/store_fixture.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define BACKUP "tests/released/0.1.0/backup"
#define TASKS 17

static char s_folder [64];
static char s_store [96];
static char s_error [1024];
static restore_t s_restore;

static void
s_begin (void)
{
    snprintf (s_folder, sizeof s_folder, "%s/XXXXXX", check_folder ());
    cr_assert (mkdtemp (s_folder));
    snprintf (s_store, sizeof s_store, "%s/store", s_folder);
}

static void
s_remove (const char *name)
{
    char path [256];
    snprintf (path, sizeof path, "%s/%s", s_store, name);
    cr_assert (store_fixture_remove (path) || errno == ENOENT);
}

static void
s_end (void)
{
    s_remove ("replaced-1");
    s_remove ("restored");
    store_fixture_remove (s_store);
    cr_assert_eq (rmdir (s_folder), 0);
}

TestSuite (restore, .init = s_begin, .fini = s_end);

static int
s_restore_with (const state_limits_t *limits, const char *file, bool replace)
{
    s_restore = (restore_t){
        .file = file,
        .replace = replace,
        .store = {.engine = &store_lmdb, .directory = s_store, .size_max = 64 << 20},
        .limits = limits};
    *s_error = 0;
    return restore_store (&s_restore, s_error, sizeof s_error);
}

static int
s_try (const char *file, bool replace)
{
    state_limits_t limits = rig_limits ();
    return s_restore_with (&limits, file, replace);
}

static bool
s_is_there (const char *name)
{
    char path [256];
    snprintf (path, sizeof path, "%s/%s", s_store, name);
    return access (path, F_OK) == 0;
}

//  Writes the first `size` bytes of the backup, of which one may be changed.

static const char *
s_spoil (size_t size, size_t changed)
{
    static uint8_t bytes [1 << 20];
    static char path [96];
    snprintf (path, sizeof path, "%s/spoilt", s_folder);
    FILE *in = fopen (BACKUP, "rb"), *out = fopen (path, "wb");
    cr_assert (in && out);
    size_t whole = fread (bytes, 1, sizeof bytes, in);
    bytes [changed] ^= changed > 0;
    size = size < whole ? size : whole;
    cr_assert_eq (fwrite (bytes, 1, size, out), size);
    fclose (in);
    cr_assert_eq (fclose (out), 0);
    return path;
}

static void
s_check_released (const char *backup, uint64_t tasks)
{
    cr_assert_eq (s_try (backup, false), 0, "%s", s_error);
    cr_assert_eq (s_restore.tasks, tasks);
    cr_assert_str_eq (s_restore.aside, "");
    cr_assert (s_is_there ("data.mdb") && s_is_there ("stint.store"));
    cr_assert (!s_is_there ("restored"));
}

Test (restore, a_backup_by_release_0_1_0_is_restored)
{
    s_check_released (BACKUP, TASKS);
}

Test (restore, a_backup_by_release_0_2_0_is_restored)
{
    s_check_released ("tests/released/0.2.0/backup", 16);
}

Test (restore, a_backup_by_release_0_3_0_is_restored)
{
    s_check_released ("tests/released/0.3.0/backup", 16);
}

Test (restore, a_damaged_backup_changes_nothing)
{
    const char *spoilt = s_spoil (SIZE_MAX, 3000);
    cr_assert_eq (s_try (spoilt, false), 65);
    cr_assert (strstr (s_error, "damaged; nothing was changed"), "%s", s_error);
    cr_assert (!s_is_there ("data.mdb") && !s_is_there ("restored"));
    cr_assert_eq (s_try (s_spoil (3000, 0), false), 65);
    cr_assert (strstr (s_error, "it was cut"), "%s", s_error);
    cr_assert (!s_is_there ("data.mdb") && !s_is_there ("restored"));
    cr_assert_eq (unlink (spoilt), 0);
}

Test (restore, a_store_with_tasks_is_replaced_only_on_demand)
{
    cr_assert_eq (s_try (BACKUP, false), 0, "%s", s_error);
    cr_assert_eq (s_try (BACKUP, false), 78);
    cr_assert (strstr (s_error, "has 17 tasks; to replace it, add --replace"), "%s",
               s_error);
    cr_assert_eq (s_try (BACKUP, true), 0, "%s", s_error);
    cr_assert (s_is_there ("replaced-1/data.mdb") && s_is_there ("data.mdb"));
}

//  A restore that was killed leaves a part of a store behind.

Test (restore, the_rest_of_a_killed_restore_is_no_obstacle)
{
    char path [160];
    cr_assert_eq (mkdir (s_store, 0700), 0);
    snprintf (path, sizeof path, "%s/restored", s_store);
    cr_assert_eq (mkdir (path, 0700), 0);
    snprintf (path, sizeof path, "%s/restored/data.mdb", s_store);
    FILE *file = fopen (path, "w");
    cr_assert (file && fputs ("a part", file) >= 0 && fclose (file) == 0);
    cr_assert_eq (s_try (BACKUP, false), 0, "%s", s_error);
    cr_assert_eq (s_restore.tasks, TASKS);
}

Test (restore, a_limit_that_is_too_low_is_named)
{
    state_limits_t limits = rig_limits ();
    limits.groups = 1;
    cr_assert_eq (s_restore_with (&limits, BACKUP, false), 78);
    cr_assert (strstr (s_error, "limits/groups"), "%s", s_error);
    cr_assert (!s_is_there ("data.mdb"));
}
