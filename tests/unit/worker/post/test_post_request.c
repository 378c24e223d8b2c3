//  Tests of post_request and post_secret: headers, signatures, and the file of the secret
//  SPDX-License-Identifier: MPL-2.0

#include "common/containers/stint_memory.h"
#include "common/os/stint_folder.h"
#include "tests/support/check.h"
#include "worker/post/post_request.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

#define SECRET "MDEyMzQ1Njc4OWFiY2RlZmdoaWprbG1u"  //  24 bytes

//  The expected signatures were computed with the module hmac of Python.

Test (post_request, headers_describe_and_sign_a_task_in_ascii)
{
    static const char *const expected [] = {
        "webhook-id: task_812",
        "webhook-timestamp: 1700000000",
        "Stint-Task: 812",
        "Stint-Attempt: 2",
        "Stint-Fence: 1099511627779",
        "Stint-Group: mail",
        "Stint-Meta: {\"tracestate\":\"\\u00eb\\ud83d\\ude00\"}",
        "webhook-signature: v1,UingvuAOuDmSCH4f1Q1PAQ9OsKc56u5agyBx/fE2ECI=",
        "Stint-Signature: v1,QoRcl/FA35zPjIiYN5HhXGk+ixhOnQYvhpsTvDf6A5o="};
    size_t count = sizeof expected / sizeof *expected;
    char *headers [POST_REQUEST_HEADERS + 1];
    post_secret_t secret;
    program_task_t task = {
        .payload = stint_bytes_of ("hello"),
        .meta = stint_bytes_of ("\x81\xaatracestate\xa6\xc3\xab\xf0\x9f\x98\x80"),
        .group = "mail",
        .id = 812,
        .fence = 1099511627779,
        .attempt = 2};
    cr_assert (post_secret_parse (&secret, stint_bytes_of ("whsec_" SECRET "\n")));
    post_request_headers (&task, &secret, 1700000000, headers);
    for (size_t at = 0; at < count; at++) {
        cr_assert_str_eq (headers [at], expected [at]);
        free (headers [at]);
    }
    cr_assert_null (headers [count]);
}

Test (post_request, a_secret_has_24_to_64_bytes_in_base64)
{
    post_secret_t secret;
    cr_assert (post_secret_parse (&secret, stint_bytes_of (SECRET "\r\n" SECRET)));
    cr_assert_eq (secret.size, 48);
    cr_assert_not (post_secret_parse (&secret, stint_bytes_of (SECRET SECRET SECRET)));
    cr_assert_not (post_secret_parse (&secret, stint_bytes_of (&SECRET [4])));
    cr_assert_not (post_secret_parse (&secret, stint_bytes_of (SECRET "!")));
    cr_assert_not (post_secret_parse (&secret, stint_bytes_of ("")));
}

static void
s_expect_fault (const char *path, const char *words)
{
    post_secret_t secret;
    char *fault = post_secret_load (&secret, path);
    cr_assert (fault && strstr (fault, words) && strstr (fault, path), "%s", fault);
    free (fault);
}

Test (post_request, a_secret_is_created_once_and_kept_from_other_users)
{
    char folder [48];
    snprintf (folder, sizeof folder, "%s/XXXXXX", check_folder ());
    post_secret_t first, second;
    cr_assert (mkdtemp (folder));
    setenv ("XDG_CONFIG_HOME", folder, 1);
    char *path = post_secret_path ();
    s_expect_fault (path, "No such file");
    cr_assert (post_secret_make (path) == 0 && !post_secret_load (&first, path));
    cr_assert (post_secret_make (path) == 0 && !post_secret_load (&second, path));
    cr_assert_eq (first.size, 32);
    cr_assert_arr_eq (first.bytes, second.bytes, first.size);
    cr_assert (chmod (path, 0640) == 0 && !post_secret_load (&second, path));
    cr_assert_eq (chmod (path, 0644), 0);
    s_expect_fault (path, "all users have access");
    s_expect_fault (folder, "Is a directory");
    s_expect_fault ("/dev/zero", "has no secret");
    cr_assert_eq (post_secret_make ("/dev/null/secret"), ENOTDIR);
    stint_folder_remove (folder);
    free (path);
}
