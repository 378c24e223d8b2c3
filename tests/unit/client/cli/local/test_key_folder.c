//  Tests of key_folder: adding, removing and finding keys in the broker's folder
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/local/key_folder.h"
#include "tests/support/check.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char s_home [48];
static char s_keys [128];

static void
s_set_up (void)
{
    snprintf (s_home, sizeof s_home, "%s/XXXXXX", check_folder ());
    cr_assert (mkdtemp (s_home));
    snprintf (s_keys, sizeof s_keys, "%s/some/keys", s_home);
    setenv ("STINT_KEYS", s_keys, 1);
}

static void
s_tear_down (void)
{
    char path [160];
    for (char **name =
             (char *[]){"beta.key", "beta.revoked", "alpha.key", STINT_KEY_AUTHOR, NULL};
         *name; name++) {
        snprintf (path, sizeof path, "%s/%s", s_keys, *name);
        unlink (path);
    }
    rmdir (s_keys);
    snprintf (path, sizeof path, "%s/some", s_home);
    rmdir (path);
    cr_expect (rmdir (s_home) == 0, "nothing else is left in the folder");
}

TestSuite (key_folder, .init = s_set_up, .fini = s_tear_down);

static void
s_save (key_folder_t *folder, const char *name)
{
    stint_key_t key = {.role = STINT_ROLE_CLIENT};
    snprintf (key.name, sizeof key.name, "%s", name);
    stint_key_renew (&key);
    cr_assert_eq (key_folder_save (folder, &key, KEY_VALID), STINT_OK);
}

static void
s_expect_names (key_folder_t *folder, key_kind_t kind, const char *expected)
{
    char found [128] = "";
    char **names = key_folder_names (folder, kind);
    for (size_t index = 0; names && names [index]; index++) {
        size_t size = strlen (found);
        snprintf (found + size, sizeof found - size, "%s ", names [index]);
    }
    cr_expect_str_eq (found, expected);
    key_folder_free_names (&names);
}

Test (key_folder, it_is_made_for_its_user_alone_and_only_when_asked)
{
    key_folder_t folder;
    struct stat known;
    cr_expect_eq (key_folder_open (&folder, false), STINT_ERR_NOT_FOUND);
    cr_assert_eq (key_folder_open (&folder, true), STINT_OK);
    cr_assert_eq (stat (s_keys, &known), 0);
    cr_expect_eq (known.st_mode & 0777, 0700);
    cr_expect_eq (key_folder_open (&folder, false), STINT_OK);
}

Test (key_folder, a_key_that_is_revoked_is_found_among_those_only)
{
    key_folder_t folder;
    stint_key_t key;
    cr_assert_eq (key_folder_open (&folder, true), STINT_OK);
    s_save (&folder, "beta");
    s_save (&folder, "alpha");
    s_expect_names (&folder, KEY_VALID, "alpha beta ");
    cr_expect_eq (key_folder_move (&folder, "beta", KEY_VALID, KEY_REVOKED), 0);
    s_expect_names (&folder, KEY_VALID, "alpha ");
    s_expect_names (&folder, KEY_REVOKED, "beta ");
    cr_expect_eq (key_folder_load (&folder, "beta", KEY_VALID, &key), STINT_ERR_NOT_FOUND);
    cr_expect_eq (key_folder_load (&folder, "beta", KEY_REVOKED, &key), STINT_OK);
    cr_expect_eq (key_folder_move (&folder, "beta", KEY_VALID, KEY_REVOKED), ENOENT);
    cr_expect_eq (key_folder_remove (&folder, "alpha"), 0);
    s_expect_names (&folder, KEY_VALID, "");
}

TestSuite (root_key_folder, .init = s_set_up, .fini = s_tear_down);

Test (root_key_folder, what_root_writes_belongs_to_whom_the_folder_belongs_to)
{
    key_folder_t folder;
    struct stat known;
    char path [160];
    cr_assert_eq (chmod (s_home, 0755), 0);
    cr_assert_eq (key_folder_open (&folder, true), STINT_OK);
    cr_assert_eq (chown (s_keys, 65534, 65534), 0);
    cr_assert_eq (key_folder_open (&folder, false), STINT_OK);
    s_save (&folder, "beta");
    snprintf (path, sizeof path, "%s/beta.key", s_keys);
    cr_assert_eq (stat (path, &known), 0);
    cr_expect_eq (known.st_uid, 65534);
    cr_expect_eq (geteuid (), 0);
    cr_assert_eq (seteuid (65533), 0);
    cr_expect_eq (key_folder_open (&folder, false), STINT_ERR_DENIED);
    cr_expect (strstr (folder.error, "belong to user"), "%s", folder.error);
    cr_assert_eq (seteuid (0), 0);
}
