//  test_remote_text: texts from servers, and for them
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/source/data_source.h"
#include "worker/data/source/remote_call.h"
#include "worker/data/source/remote_text.h"
#include "worker/data/source/remote_xml.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

Test (remote_text, encoded_bytes_are_decoded_again)
{
    char all [256];
    for (int at = 0; at < 255; at++)
        all [at] = (char) (at + 1);
    all [255] = '\0';
    remote_text_t text = {0};
    remote_text_encode (&text, all, "/");
    cr_assert_null (strpbrk (text.data, " +?#&=\"\n"));
    cr_assert_not_null (strchr (text.data, '/'));
    remote_text_decode (text.data);
    cr_assert_str_eq (text.data, all);
    remote_text_clear (&text);
    char odd [] = "a+b%2%zz%41%";
    remote_text_decode (odd);
    cr_assert_str_eq (odd, "a b%2%zzA%");
}

static void
s_read (remote_reason_t *reason, const char *text)
{
    remote_reason_read (reason, text, strlen (text));
}

Test (remote_reason, each_kind_of_server_explains_its_errors)
{
    remote_reason_t reason;
    s_read (&reason,
            "<?xml version=\"1.0\"?>\n<Error><Code>SlowDown</Code><Message>Less &amp; "
            "later</Message><Key>k</Key></Error>");
    cr_assert_str_eq (reason.code, "SlowDown");
    cr_assert_str_eq (reason.text, "Less & later");
    s_read (&reason, "{\"RemoteException\":{\"exception\":\"FileNotFoundException\","
                     "\"message\":\"File does not exist: /x\"}}");
    cr_assert_str_eq (reason.code, "FileNotFoundException");
    cr_assert_str_eq (reason.text, "File does not exist: /x");
    s_read (&reason, "\r\n not here\nsecond line");
    cr_assert_str_eq (reason.text, "not here");
    s_read (&reason, "<!DOCTYPE html><html><body>Sorry</body></html>");
    cr_assert_str_eq (reason.text, "");
    s_read (&reason, "{broken");
    cr_assert_str_eq (reason.text, "");
    s_read (&reason, "");
    cr_assert_str_eq (reason.text, "");
}

Test (remote_reason, secrets_are_removed)
{
    remote_reason_t reason;
    s_read (&reason,
            "cannot GET http://h/x?X-Amz-Signature=abc&b=c \"http://h/?a=b\" what?");
    cr_assert_str_eq (reason.text, "cannot GET http://h/x? \"http://h/?\" what?");
    char text [] = "key abc is not abcd";
    remote_reason_hide (text, "abc");
    cr_assert_str_eq (text, "key *** is not ***d");
    remote_reason_hide (text, "");
    remote_reason_hide (text, NULL);
    cr_assert_str_eq (text, "key *** is not ***d");
}

static void
s_take (void *argument, const char *name, const char *text)
{
    char *all = argument;
    size_t size = strlen (all);
    snprintf (all + size, 200 - size, "%s=%s;", name, text);
}

Test (remote_xml, elements_are_passed_with_their_texts)
{
    char all [200] = "";
    const char *text = "<a:r xmlns:a='x'><k>1&lt;2</k><c><k>\xc3\xbc</k></c><e/></a:r>";
    cr_assert (remote_xml_read (text, strlen (text), s_take, all));
    cr_assert_str_eq (all, "k=1<2;k=\xc3\xbc;c=;e=;r=;");
}

Test (remote_xml, documents_that_could_do_harm_are_refused)
{
    static const char deep [] = "<a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><a>"
                                "</a></a></a></a></a></a></a></a></a>"
                                "</a></a></a></a></a></a></a></a>";
    static const char *const texts [] = {
        "",  "<a>", "<a></b>", "text", "<!DOCTYPE a [<!ENTITY b \"cccc\">]><a>&b;</a>",
        deep};
    for (size_t at = 0; at < sizeof texts / sizeof *texts; at++) {
        char all [200] = "";
        cr_assert_not (remote_xml_read (texts [at], strlen (texts [at]), s_take, all), "%s",
                       texts [at]);
    }
}

Test (data_hosts, a_part_prefers_the_hosts_with_most_of_its_bytes)
{
    static const struct {
        const char *hosts;
        uint64_t from;
        uint64_t size;
        const char *picked;
    } cases [] = {
        {"", 0, 10, ""},
        {"a b", 0, 10, "a b"},
        {"a b", 500, UINT64_MAX, "a b"},
        {"a b 100 c 200 d e", 0, 100, "a b"},
        {"a b 100 c 200 d e", 60, 100, "c"},
        {"a b 100 c 200 d e", 40, 100, "a b"},
        {"a b 100 c 200 d e", 150, UINT64_MAX, "d e"},
        {" 100 c", 0, 50, ""},
        {" 100 c", 90, 50, "c"},
        {"a 100 200 c", 100, 100, ""},
    };
    for (size_t at = 0; at < sizeof cases / sizeof *cases; at++) {
        char picked [64] = "?";
        data_source_hosts (cases [at].hosts, cases [at].from, cases [at].size, picked,
                           sizeof picked);
        cr_assert_str_eq (picked, cases [at].picked, "%s, %d: %s", cases [at].hosts,
                          (int) cases [at].from, picked);
    }
}
