//  Tests of stint_key: key files that are written and read, and invalid ones
//  SPDX-License-Identifier: MPL-2.0

#include "common/net/stint_key.h"
#include "tests/support/check.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char s_folder [48];
static char s_file [128];

static void
s_set_up (void)
{
    snprintf (s_folder, sizeof s_folder, "%s/XXXXXX", check_folder ());
    cr_assert (mkdtemp (s_folder));
    snprintf (s_file, sizeof s_file, "%s/beta.key", s_folder);
}

static void
s_tear_down (void)
{
    unlink (s_file);
    cr_expect (rmdir (s_folder) == 0, "nothing else is left in the folder");
}

TestSuite (key, .init = s_set_up, .fini = s_tear_down);

static void
s_write (const char *text)
{
    FILE *file = fopen (s_file, "w");
    cr_assert (file);
    fputs (text, file);
    fclose (file);
    chmod (s_file, 0600);
}

static void
s_expect (stint_status_t status, const char *text)
{
    stint_key_t key;
    char error [512] = "";
    cr_expect_eq (stint_key_load (&key, s_file, error, sizeof error), status);
    cr_expect (strstr (error, text), "\"%s\" does not say \"%s\"", error, text);
}

Test (key, what_is_written_is_read_again)
{
    stint_key_t key = {.name = "beta",
                       .role = STINT_ROLE_WORKER,
                       .broker = "tcp://alpha:5570",
                       .serve = "thumbs, etl-*",
                       .own = true,
                       .max_tasks = 1000,
                       .max_bytes = 3 << 20,
                       .max_connections = 7};
    stint_key_t other, read;
    char error [512];
    stint_key_renew (&other);
    stint_key_renew (&key);
    memcpy (key.broker_key, other.public_key, STINT_KEY_SIZE);
    cr_assert_eq (stint_key_save (&key, s_file, error, sizeof error), STINT_OK);
    struct stat known;
    cr_assert (stat (s_file, &known) == 0);
    cr_expect_eq (known.st_mode & 0777, 0600);
    cr_assert_eq (stint_key_load (&read, s_file, error, sizeof error), STINT_OK, "%s",
                  error);
    cr_expect_str_eq (read.name, key.name);
    cr_expect_eq (read.role, key.role);
    cr_expect_str_eq (read.broker, key.broker);
    cr_expect_str_eq (read.broker_key, key.broker_key);
    cr_expect_str_eq (read.public_key, key.public_key);
    cr_expect_str_eq (read.secret_key, key.secret_key);
    cr_expect_str_eq (read.serve, key.serve);
    cr_expect (!*read.push && !*read.manage && !*read.former_key && !*read.listen);
    cr_expect (read.own);
    cr_expect_eq (read.max_tasks, key.max_tasks);
    cr_expect_eq (read.max_bytes, key.max_bytes);
    cr_expect_eq (read.max_connections, key.max_connections);
}

Test (key, a_key_that_others_may_read_is_refused)
{
    stint_key_t key = {.name = "beta"};
    char error [512];
    stint_key_renew (&key);
    cr_assert_eq (stint_key_save (&key, s_file, error, sizeof error), STINT_OK);
    chmod (s_file, 0640);
    s_expect (STINT_ERR_DENIED, "chmod 600");
    //  A file without a secret key may be readable for all
    key.secret_key [0] = 0;
    cr_assert_eq (stint_key_save (&key, s_file, error, sizeof error), STINT_OK);
    chmod (s_file, 0644);
    s_expect (STINT_OK, "");
}

Test (key, what_is_no_key_file_says_why)
{
    s_expect (STINT_ERR_NOT_FOUND, "No such file");
    s_write ("key\n    name = beta\n");
    s_expect (STINT_ERR_INVALID, "no public-key");
    s_write ("key\n    colour = red\n");
    s_expect (STINT_ERR_INVALID, "beta.key:2");
    s_write ("curve\n    public-key = \"~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~\"\n");
    s_expect (STINT_ERR_INVALID, "not a CURVE key");
    s_write ("curve\n    public-key = \"too short\"\n");
    s_expect (STINT_ERR_INVALID, "40");
}

Test (key, an_error_does_not_quote_the_secret)
{
    static const char *const damaged [] = {
        "curve\n    secret-key = \"Hush.Hush",
        "curve\n    secret-key = \"\"Hush.Hush\"\n",
        "curve\n    secret-key: \"Hush.Hush\"\n",
        "curve\n    secret-key = \"Hush.Hush\"\n",
        "key\n    name = beta\n        Hush.Hush\n",
        "curve\n    Hush.Hush=Hush\n",
        "Hush.Hush\n",
    };
    for (size_t index = 0; index < sizeof damaged / sizeof damaged [0]; index++) {
        stint_key_t key;
        char error [512] = "";
        s_write (damaged [index]);
        cr_expect_eq (stint_key_load (&key, s_file, error, sizeof error),
                      STINT_ERR_INVALID);
        cr_expect (strstr (error, "beta.key:") && !strstr (error, "Hush"), "%s", error);
    }
}

Test (key, a_print_is_short_and_stays_the_same)
{
    char text [STINT_KEY_PRINT_SIZE];
    cr_expect_str_eq (stint_key_print ("JTKVSB%%)wK0E.X)V>+}o?pNmC{O&4W4b!Ni{Lh6", text),
                      "8e:0b:dd:69");
    cr_expect_str_eq (stint_key_print ("", text), "?");
}

#define PAIR "curve\n    public-key = \"JTKVSB%%)wK0E.X)V>+}o?pNmC{O&4W4b!Ni{Lh6\"\n"

//  Expects that a key file gives these groups for pushing.

static void
s_expect_push (const char *text, const char *groups)
{
    stint_key_t key;
    char error [512] = "";
    s_write (text);
    cr_assert_eq (stint_key_load (&key, s_file, error, sizeof error), STINT_OK, "%s",
                  error);
    cr_expect_str_eq (stint_key_groups (&key).push, groups, "%s", text);
}

Test (key, an_empty_list_names_no_group_and_only_a_file_without_any_list_has_all)
{
    s_expect_push ("key\n    role = client\n" PAIR, "*");
    s_expect_push ("key\n    push = mail\n" PAIR, "mail");
    s_expect_push ("key\n    push = \"\"\n" PAIR, "");
    s_expect_push ("key\n    push = \" \"\n" PAIR, "");
    s_expect_push ("key\n    serve = \"\"\n" PAIR, "");
}

Test (key, a_file_whose_last_group_is_removed_gives_none)
{
    stint_key_t key = {.name = "beta", .push = "mail", .listed = true};
    char error [512], line [256], text [2048] = "";
    stint_key_renew (&key);
    cr_assert_eq (stint_key_save (&key, s_file, error, sizeof error), STINT_OK);
    FILE *file = fopen (s_file, "r");
    while (fgets (line, sizeof line, file)) {
        if (!strstr (line, "push ="))
            strncat (text, line, sizeof text - strlen (text) - 1);
    }
    fclose (file);
    s_expect_push (text, "");
}

Test (key, a_key_whose_name_was_used_before_has_an_owner_of_its_own)
{
    stint_key_t key = {.name = "beta"}, read;
    char error [512];
    stint_key_renew (&key);
    cr_assert (stint_key_succeed (&key));
    cr_assert_eq (stint_key_save (&key, s_file, error, sizeof error), STINT_OK);
    cr_assert_eq (stint_key_load (&read, s_file, error, sizeof error), STINT_OK);
    stint_key_call (&read, "beta");
    cr_expect_str_eq (read.name, "beta");
    cr_expect_str_eq (read.owner, key.owner);
    cr_expect_eq (strncmp (read.owner, "beta.", 5), 0);
    //  A copy of the file under another name is another key
    stint_key_call (&read, "gamma");
    cr_expect_str_eq (read.owner, "");
    memset (key.name, 'x', STINT_KEY_NAME_MAX);
    cr_expect_not (stint_key_succeed (&key), "there is no room for the owner");
}
