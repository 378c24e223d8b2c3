//  test_remote_key: the credentials of a machine for S3 servers
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/check.h"
#include "tests/support/store_fixture.h"
#include "worker/data/source/remote_key.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static char s_home [64];

static void
s_write (const char *name, const char *text)
{
    char path [128];
    snprintf (path, sizeof path, "%s/.aws/%s", s_home, name);
    FILE *file = fopen (path, "w");
    cr_assert_not_null (file);
    fputs (text, file);
    fclose (file);
}

static void
s_set_up (void)
{
    static const char *const names [] = {
        "AWS_ACCESS_KEY_ID",           "AWS_SECRET_ACCESS_KEY",
        "AWS_SESSION_TOKEN",           "AWS_PROFILE",
        "AWS_SHARED_CREDENTIALS_FILE", "AWS_CONFIG_FILE",
        "AWS_DEFAULT_PROFILE",         "AWS_REGION",
        "AWS_DEFAULT_REGION",          "AWS_ENDPOINT_URL",
        "AWS_ENDPOINT_URL_S3"};
    for (size_t at = 0; at < sizeof names / sizeof *names; at++)
        unsetenv (names [at]);
    char folder [80];
    snprintf (s_home, sizeof s_home, "%s/XXXXXX", check_folder ());
    cr_assert_not_null (mkdtemp (s_home));
    snprintf (folder, sizeof folder, "%s/.aws", s_home);
    mkdir (folder, 0700);
    setenv ("HOME", s_home, 1);
}

static void
s_tear_down (void)
{
    cr_assert (store_fixture_remove (s_home));
}

TestSuite (remote_key, .init = s_set_up, .fini = s_tear_down);

Test (remote_key, without_credentials_requests_are_not_signed)
{
    remote_key_t key;
    cr_assert_null (remote_key_read (&key));
    cr_assert_str_eq (key.name, "");
    cr_assert_str_eq (key.region, "us-east-1");
    cr_assert_str_eq (key.endpoint, "https://s3.us-east-1.amazonaws.com");
}

Test (remote_key, a_profile_names_the_section_of_both_files)
{
    remote_key_t key;
    s_write ("credentials", "# comment\n[default]\naws_access_key_id=A\n"
                            "aws_secret_access_key = a\n\n[ work ]\r\n"
                            "aws_access_key_id = W\r\n  aws_secret_access_key = w/+=\r\n"
                            "aws_session_token=t\n[other]\naws_access_key_id = O\n");
    s_write ("config",
             "[default]\nregion = eu-west-1\n[profile work]\nregion=eu-north-1\n");
    cr_assert_null (remote_key_read (&key));
    cr_assert_str_eq (key.name, "A");
    cr_assert_str_eq (key.token, "");
    cr_assert_str_eq (key.region, "eu-west-1");
    setenv ("AWS_PROFILE", "work", 1);
    cr_assert_null (remote_key_read (&key));
    cr_assert_str_eq (key.name, "W");
    cr_assert_str_eq (key.secret, "w/+=");
    cr_assert_str_eq (key.token, "t");
    cr_assert_str_eq (key.region, "eu-north-1");
    setenv ("AWS_PROFILE", "other", 1);
    cr_assert_not_null (remote_key_read (&key));
    setenv ("AWS_PROFILE", "missing", 1);
    cr_assert_not_null (remote_key_read (&key));
}

Test (remote_key, the_environment_is_stronger_than_the_files)
{
    remote_key_t key;
    s_write (
        "credentials",
        "[default]\naws_access_key_id=A\naws_secret_access_key=a\naws_session_token=t\n");
    setenv ("AWS_ACCESS_KEY_ID", "E", 1);
    cr_assert_not_null (remote_key_read (&key));
    setenv ("AWS_SECRET_ACCESS_KEY", "e", 1);
    setenv ("AWS_ENDPOINT_URL", "http://127.0.0.1:9000//", 1);
    cr_assert_null (remote_key_read (&key));
    cr_assert_str_eq (key.secret, "e");
    cr_assert_str_eq (key.token, "");
    cr_assert_str_eq (key.endpoint, "http://127.0.0.1:9000");
}

Test (remote_key, values_that_would_change_a_request_are_refused)
{
    static const char *const values [][2] = {
        {"AWS_REGION", "eu west"},          {"AWS_REGION", "eu:s3"},
        {"AWS_ENDPOINT_URL", "127.0.0.1"},  {"AWS_ENDPOINT_URL", "file:///etc"},
        {"AWS_ENDPOINT_URL", "http://a@b"}, {"AWS_SESSION_TOKEN", "a\r\nX: y"},
        {"AWS_ACCESS_KEY_ID", "a/b"},       {"AWS_SECRET_ACCESS_KEY", "a b"}};
    for (size_t at = 0; at < sizeof values / sizeof *values; at++) {
        remote_key_t key;
        setenv ("AWS_ACCESS_KEY_ID", "E", 1);
        setenv ("AWS_SECRET_ACCESS_KEY", "e", 1);
        cr_assert_null (remote_key_read (&key));
        setenv (values [at][0], values [at][1], 1);
        cr_assert_not_null (remote_key_read (&key), "%s=%s", values [at][0],
                            values [at][1]);
        unsetenv (values [at][0]);
    }
}

Test (remote_key, a_profile_may_have_its_key_and_its_server_in_the_configuration)
{
    remote_key_t key;
    s_write ("credentials", "[both]\naws_access_key_id = C\naws_secret_access_key = c\n");
    s_write ("config",
             "[default]\naws_access_key_id = D\naws_secret_access_key = d\n"
             "[profile work]\naws_access_key_id = W\naws_secret_access_key = w\n"
             "endpoint_url = http://127.0.0.1:9000/\n"
             "[profile both]\naws_access_key_id = B\naws_secret_access_key = b\n"
             "aws_session_token = t\n[profile role]\nrole_arn = arn:aws:iam::1:role/x\n");
    cr_assert_null (remote_key_read (&key));
    cr_assert_str_eq (key.name, "D");
    setenv ("AWS_DEFAULT_PROFILE", "work", 1);
    cr_assert_null (remote_key_read (&key));
    cr_assert_str_eq (key.secret, "w");
    cr_assert_str_eq (key.endpoint, "http://127.0.0.1:9000");
    setenv ("AWS_PROFILE", "both", 1);
    cr_assert_null (remote_key_read (&key));
    cr_assert_str_eq (key.name, "C");
    cr_assert_str_eq (key.token, "");
    cr_assert_not (key.elsewhere);
    setenv ("AWS_PROFILE", "role", 1);
    cr_assert_null (remote_key_read (&key));
    cr_assert (key.elsewhere);
}

Test (remote_key, regions_apart_from_the_others_have_their_own_domains)
{
    static const char *const regions [][2] = {
        {"eu-west-1", "https://s3.eu-west-1.amazonaws.com"},
        {"us-gov-west-1", "https://s3.us-gov-west-1.amazonaws.com"},
        {"cn-north-1", "https://s3.cn-north-1.amazonaws.com.cn"},
        {"cn-northwest-1", "https://s3.cn-northwest-1.amazonaws.com.cn"},
        {"eusc-de-east-1", "https://s3.eusc-de-east-1.amazonaws.eu"}};
    for (size_t at = 0; at < sizeof regions / sizeof *regions; at++) {
        remote_key_t key;
        setenv ("AWS_REGION", regions [at][0], 1);
        cr_assert_null (remote_key_read (&key));
        cr_assert_str_eq (key.endpoint, regions [at][1]);
    }
}
