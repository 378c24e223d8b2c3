//  test_web_page: the dashboard as one document
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "client/web/web_page.h"
#include "common/proto/stint_cause.h"

static char *s_page;

static void
s_print (void)
{
    size_t size;
    FILE *file = open_memstream (&s_page, &size);
    web_page_print ("12ab", file);
    fclose (file);
}

static void
s_free (void)
{
    free (s_page);
}

static int
s_count (const char *text)
{
    int count = 0;
    for (const char *at = s_page; (at = strstr (at, text)); at++)
        count++;
    return count;
}

TestSuite (web_page, .init = s_print, .fini = s_free);

//  Under the policy of the page, everything else would have no effect.

Test (web_page, one_script_and_one_style_element_have_the_nonce_and_there_are_no_others)
{
    static const char *const once [] = {"<style",
                                        "<style nonce=\"12ab\">/*",
                                        "</style>",
                                        "<script",
                                        "<script nonce=\"12ab\">\"use strict\";",
                                        "</script>"};
    static const char *const never [] = {
        " style=\"", " onclick=\"", "<link rel=\"stylesheet", "src=\"http", "\nimport ",
        "\nexport ", ".js\";"};
    for (size_t at = 0; at < sizeof once / sizeof once [0]; at++)
        cr_expect_eq (s_count (once [at]), 1, "%s", once [at]);
    for (size_t at = 0; at < sizeof never / sizeof never [0]; at++)
        cr_expect_eq (s_count (never [at]), 0, "%s", never [at]);
}

//  A browser refuses a repeated constant, but lets a function replace another one.

Test (web_page, no_two_modules_have_a_function_with_the_same_name)
{
    cr_assert_gt (s_count ("function "), 50);
    for (const char *at = s_page; (at = strstr (at, "function ")); at++) {
        char head [64];
        if (at [-1] != '\n' && strncmp (at - strlen ("\nasync "), "\nasync ", 7) != 0)
            continue;
        snprintf (head, sizeof head, "%.*s(", (int) strcspn (at, "("), at);
        cr_expect_eq (s_count (head), 1, "%s", head);
    }
}

Test (web_page, the_page_says_why_workers_get_no_tasks_in_the_words_of_stint)
{
    cr_expect (strstr (s_page, stint_cause_words (STINT_CAUSE_HELD_BACK)));
    cr_expect (strstr (s_page, stint_cause_words (STINT_CAUSE_UNABLE)));
    cr_expect (strstr (s_page, "\"" STINT_CAUSE_APPLICATION "\""));
}
