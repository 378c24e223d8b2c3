//  Tests of stint_path: expanding "~" and $HOME
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/text/stint_path.h"
#include "tests/support/check.h"

static void
s_expect (const char *text, const char *expected)
{
    char path [64];
    cr_assert (stint_path_expand (text, path, sizeof path), "%s", text);
    cr_expect_str_eq (path, expected);
}

Test (path, a_home_directory_takes_the_place_of_its_names)
{
    setenv ("HOME", "/home/ann", 1);
    s_expect ("~", "/home/ann");
    s_expect ("~/a b/~", "/home/ann/a b/~");
    s_expect ("$HOME/a", "/home/ann/a");
    s_expect ("${HOME}", "/home/ann");
    s_expect ("ipc://~/stint.sock", "ipc:///home/ann/stint.sock");
}

Test (path, any_other_text_stays)
{
    setenv ("HOME", "/home/ann", 1);
    static const char *const texts [] = {"",         "a/~",  "/~/a",         "-",
                                         "$HOMES/a", "$x/~", "tcp://~:5570", "ipc://@~"};
    for (size_t at = 0; at < sizeof texts / sizeof texts [0]; at++)
        s_expect (texts [at], texts [at]);
}

Test (path, a_home_that_nobody_knows_is_told)
{
    char path [64];
    cr_expect_not (stint_path_expand ("~nobody-has-this-name/a", path, sizeof path));
    setenv ("HOME", "/home/ann", 1);
    cr_expect_not (stint_path_expand ("~/a", path, 11));
    cr_expect (stint_path_expand ("~/a", path, 12));
}

Test (path, what_is_there_under_its_own_name_is_found)
{
    char folder [48];
    snprintf (folder, sizeof folder, "%s/XXXXXX", check_folder ());
    cr_assert (mkdtemp (folder));
    cr_assert_eq (chdir (folder), 0);
    cr_assert_eq (mkdir ("~", 0700), 0);
    s_expect ("~", "~");
    cr_assert_eq (rmdir ("~"), 0);
    cr_assert_eq (rmdir (folder), 0);
}
