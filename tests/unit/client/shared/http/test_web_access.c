//  Tests of web_access: tokens and headers
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/shared/http/web_access.h"
#include "tests/support/check.h"

#define SECRET "0123456789abcdefghijklmnopqrstuvwxyzABCDE-_"

static const char s_token [WEB_TOKEN_SIZE] = SECRET ".0123ABCD";

Test (web_access, only_the_whole_token_or_its_secret_is_accepted)
{
    static const char *const wrong [] = {"",
                                         "0123456789abcdefghijklmnopqrstuvwxyzABCDE-",
                                         "1123456789abcdefghijklmnopqrstuvwxyzABCDE-_",
                                         SECRET ".",
                                         SECRET ".0123ABCE",
                                         SECRET ".0123ABCDE"};
    cr_expect (web_access_is_token (s_token, s_token));
    cr_expect (web_access_is_token (SECRET, s_token), "links of earlier versions work");
    for (size_t at = 0; at < sizeof wrong / sizeof wrong [0]; at++)
        cr_expect_not (web_access_is_token (wrong [at], s_token), "%s", wrong [at]);
    char none [WEB_TOKEN_SIZE] = "";
    cr_expect_not (web_access_is_token ("", none), "no token is not an empty token");
    cr_expect_not (web_access_is_token (s_token, none));
}

Test (web_access, a_token_is_in_a_header)
{
    char text [200];
    snprintf (text, sizeof text, "Bearer %s", s_token);
    cr_expect (web_access_has_bearer (text, s_token));
    cr_expect_not (web_access_has_bearer (s_token, s_token));
    cr_expect_not (web_access_has_bearer (NULL, s_token));
}

Test (web_access, a_cookie_opens_only_one_page_and_does_not_tell_the_token)
{
    char text [200], value [WEB_COOKIE_SIZE], other [WEB_COOKIE_SIZE];
    web_access_make_cookie ("stint_web_7119", s_token, value);
    web_access_make_cookie ("stint_web_7120", s_token, other);
    cr_expect_str_neq (value, other);
    cr_expect_not (web_access_is_token (value, s_token));
    snprintf (text, sizeof text, "a=b; stint_web_7119=%s; c", value);
    cr_expect (web_access_has_cookie (text, "stint_web_7119", value));
    cr_expect_not (web_access_has_cookie (text, "stint_web_7119", other));
    cr_expect_not (web_access_has_cookie (text, "stint_web_711", value));
    cr_expect_not (web_access_has_cookie (text, "stint_web_7120", value));
    cr_expect_not (web_access_has_cookie (NULL, "stint_web_7119", value));
    snprintf (text, sizeof text, "xstint_web_7119=%s", value);
    cr_expect_not (web_access_has_cookie (text, "stint_web_7119", value));
}

Test (web_access, other_names_than_localhost_are_not_local)
{
    static const char *const local [] = {"localhost",  "localhost:7119", "LocalHost:1",
                                         "127.0.0.1",  "127.0.0.1:7119", "127.9.9.9:80",
                                         "[::1]:7119", "[::1]"};
    static const char *const foreign [] = {"",
                                           "example.org",
                                           "localhost.example.org",
                                           "127.0.0.1.example.org",
                                           "10.0.0.1",
                                           "127.0.0.1:80@evil",
                                           "[::2]:80",
                                           "[::1",
                                           "::1",
                                           "localhost:80:evil",
                                           "[::1]evil",
                                           "127.1",
                                           "[::1]:80x",
                                           "localhost:evil.org:80"};
    for (size_t at = 0; at < sizeof local / sizeof local [0]; at++)
        cr_expect (web_access_is_local_host (local [at]), "%s", local [at]);
    for (size_t at = 0; at < sizeof foreign / sizeof foreign [0]; at++)
        cr_expect_not (web_access_is_local_host (foreign [at]), "%s", foreign [at]);
    cr_expect_not (web_access_is_local_host (NULL));
}

static char s_folder [48], s_file [100], s_problem [300];
static bool s_renewed;

static void
s_make_folder (void)
{
    snprintf (s_folder, sizeof s_folder, "%s/XXXXXX", check_folder ());
    cr_assert (mkdtemp (s_folder));
    snprintf (s_file, sizeof s_file, "%s/new/token", s_folder);
}

static void
s_delete_folder (void)
{
    unlink (s_file);
    strrchr (s_file, '/') [0] = 0;
    rmdir (s_file);
    rmdir (s_folder);
}

//  Loads the token of a page with some rights, which must succeed.

static void
s_load (const char *page, char token [WEB_TOKEN_SIZE])
{
    cr_assert (web_access_load_token (s_file, page, token, &s_renewed, s_problem,
                                      sizeof s_problem),
               "%s", s_problem);
    cr_expect_eq (strlen (token), WEB_TOKEN_SIZE - 1);
}

Test (web_access, a_token_is_made_once_and_only_for_its_owner, .init = s_make_folder,
      .fini = s_delete_folder)
{
    char first [WEB_TOKEN_SIZE], again [WEB_TOKEN_SIZE];
    struct stat found;
    s_load ("all", first);
    cr_expect (stat (s_file, &found) == 0 && (found.st_mode & 0777) == 0600);
    s_load ("all", again);
    cr_expect_str_eq (first, again);

    chmod (s_file, 0640);
    cr_expect_not (web_access_load_token (s_file, "all", again, &s_renewed, s_problem,
                                          sizeof s_problem));
    cr_expect (strstr (s_problem, "chmod 600"), "%s", s_problem);
    chmod (s_file, 0600);
    cr_assert_eq (truncate (s_file, 10), 0);
    cr_expect_not (web_access_load_token (s_file, "all", again, &s_renewed, s_problem,
                                          sizeof s_problem));
}

Test (web_access, a_page_with_other_rights_gets_another_token, .init = s_make_folder,
      .fini = s_delete_folder)
{
    char look [WEB_TOKEN_SIZE], change [WEB_TOKEN_SIZE];
    s_load ("look", look);
    cr_expect_not (s_renewed);
    s_load ("change", change);
    cr_expect (s_renewed);
    cr_expect_not (web_access_is_token (look, change));
    look [WEB_SECRET_SIZE] = 0;
    cr_expect_not (web_access_is_token (look, change));
}

Test (web_access, the_token_of_an_earlier_version_stays_valid, .init = s_make_folder,
      .fini = s_delete_folder)
{
    char token [WEB_TOKEN_SIZE];
    s_load ("look", token);
    FILE *file = fopen (s_file, "w");
    cr_assert (file);
    fputs (SECRET "\n", file);
    fclose (file);
    s_load ("change", token);
    cr_expect_not (s_renewed);
    cr_expect (web_access_is_token (SECRET, token));
    s_load ("look", token);
    cr_expect (s_renewed, "from then on, it belongs to one page");
}
