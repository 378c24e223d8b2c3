//  Tests of the parts of stint-door that read and write the protocols of SQS
//  SPDX-License-Identifier: MPL-2.0

#include <criterion/criterion.h>
#include <stdlib.h>

#include "client/door/sqs/sqs_form.h"
#include "client/door/sqs/sqs_limits.h"
#include "client/door/sqs/sqs_message.h"
#include "client/door/sqs/sqs_receipt.h"
#include "client/door/sqs/sqs_signature.h"
#include "client/shared/http/tcp_listen.h"
#include "common/containers/stint_memory.h"
#include "common/proto/stint_meta.h"
#include "common/text/stint_text.h"

static sqs_fault_t s_fault;

//  Parses JSON that is written with apostrophes for quotes.

static json_t *
s_json (const char *text)
{
    char *copy = stint_copy (text);
    for (char *at = copy; (at = strchr (at, '\''));)
        *at = '"';
    json_t *value = json_loads (copy, 0, NULL);
    cr_assert (value, "%s", copy);
    free (copy);
    return value;
}

static void
s_expect_form (const char *form, const char *json)
{
    json_t *found = sqs_form_parse (stint_bytes_of (form), &s_fault),
           *wanted = s_json (json);
    cr_assert (json_equal (found, wanted), "%s: %s", form, s_fault.text);
    json_decref (found);
    json_decref (wanted);
}

Test (sqs_form, a_form_has_the_parameters_of_the_json_protocol)
{
    s_expect_form ("A=a+b%2B%c3%a9&&B&C=x=y", "{'A': 'a b+é', 'B': '', 'C': 'x=y'}");
    s_expect_form ("TagKey.10=c&TagKey.2=b&TagKey.1=a", "{'TagKeys': ['a', 'b', 'c']}");
    s_expect_form ("AttributeName=All&Tag.Key=k&Tag.Value=v&Attribute=",
                   "{'AttributeNames': ['All'], 'Tags': {'k': 'v'}, 'Attributes': {}}");
    s_expect_form (
        "SendMessageBatchRequestEntry.1.MessageAttribute.1.Name=a&"
        "SendMessageBatchRequestEntry.1.MessageAttribute.1.Value.DataType=String",
        "{'Entries': [{'MessageAttributes': {'a': {'DataType': 'String'}}}]}");
}

Test (sqs_form, an_ambiguous_form_is_refused)
{
    static const char *const forms [] = {
        "a=1&a=2",
        "a=1&a.b=2",
        "a.b=2&a=1",
        "a.a.a.a.a.a.a.a.a=1",
        "a=%",
        "Tag.1.Key=k",
        "Tag.1.Key=k&Tag.1.Value=&Tag.2.Key=k&Tag.2.Value="};
    for (size_t at = 0; at < sizeof forms / sizeof forms [0]; at++) {
        sqs_fault_t fault = {SQS_FINE, ""};
        cr_assert (!sqs_form_parse (stint_bytes_of (forms [at]), &fault) && fault.error,
                   "%s", forms [at]);
    }
}

Test (sqs_request, commas_in_a_text_are_no_values)
{
    char *text = stint_format ("{\"a\":\"\\\"%*s\"}", 2 * SQS_VALUES_MAX, "");
    for (char *at = text; (at = strchr (at, ' '));)
        *at = ',';
    json_t *request = sqs_request_parse (stint_bytes_of (text), &s_fault);
    cr_assert (request, "%s", s_fault.text);
    json_decref (request);
    free (text);
}

Test (sqs_text, only_the_characters_of_xml_are_valid)
{
    cr_assert (sqs_text_is_valid (stint_bytes_of (
        "\t\n\r \x7f\xed\x9f\xbf\xee\x80\x80\xef\xbf\xbd\xf4\x8f\xbf\xbf")));
    static const char *const texts [] = {"a\x1f",         "a\xed\xa0\x80", "a\xef\xbf\xbe",
                                         "a\xef\xbf\xbf", "a\xc3",         "a\xc0\x80"};
    for (size_t at = 0; at < sizeof texts / sizeof texts [0]; at++)
        cr_assert_eq (sqs_text_span (stint_bytes_of (texts [at])), 1, "text %zu", at);
    sqs_fail (&s_fault, SQS_BAD_VALUE, "%s", "é\x1b\xff.");
    cr_assert_str_eq (s_fault.text, "é??.");
}

Test (sqs_text, base64_may_have_white_space_and_needs_its_padding)
{
    const char *valid [] = {"", "QQ==", " Q\tk\r\nM\v=\f", "REVGA==="};
    const char *invalid [] = {"QQ", "QR==", "QQ==QQ==", "QQ==A===", "QU-_", "QUé"};
    stint_writer_t out = {NULL, 0, 0};
    for (size_t at = 0; at < sizeof valid / sizeof valid [0]; at++)
        cr_assert (sqs_text_decode (&out, stint_bytes_of (valid [at])), "text %zu", at);
    for (size_t at = 0; at < sizeof invalid / sizeof invalid [0]; at++)
        cr_assert_not (sqs_text_decode (&out, stint_bytes_of (invalid [at])), "text %zu",
                       at);
    cr_assert (stint_text_is (stint_writer_bytes (&out), "ABCDEF"));
    stint_writer_clear (&out);
}

static void
s_expect_answer (bool json, const char *wanted)
{
    sqs_answer_t answer = {.json = json};
    sqs_answer_begin (&answer, "Do", true);
    sqs_answer_list (&answer, "Items", "Item");
    sqs_answer_text (&answer, NULL, "<\"\r\\");
    sqs_answer_open (&answer, NULL);
    sqs_answer_number (&answer, "N", 7);
    sqs_answer_text (&answer, "Missing", NULL);
    sqs_answer_map (&answer, "Tags", "Tag", "Key");
    sqs_answer_open (&answer, "&");
    sqs_answer_digits (&answer, "D", 8);
    for (int level = 0; level < 4; level++)
        sqs_answer_close (&answer);
    sqs_answer_end (&answer, &s_fault, "id");
    cr_assert (stint_text_is (stint_writer_bytes (&answer.out), wanted), "%.*s",
               (int) answer.out.size, answer.out.data);
    stint_writer_clear (&answer.out);
}

Test (sqs_answer, one_description_gives_both_protocols)
{
    s_expect_answer (
        true, "{\"Items\":[\"<\\\"\\r\\\\\",{\"N\":7,\"Tags\":{\"&\":{\"D\":\"8\"}}}]}");
    s_expect_answer (
        false,
        "<?xml version=\"1.0\"?><DoResponse xmlns=\"http://queue.amazonaws.com/doc/"
        "2012-11-05/\"><DoResult><Item>&lt;&quot;&#xD;\\</Item><Item><N>7</N><Tag><Key>"
        "&amp;</Key><Value><D>8</D></Value></Tag></Item></DoResult><ResponseMetadata>"
        "<RequestId>id</RequestId></ResponseMetadata></DoResponse>");
    sqs_fail (&s_fault, SQS_NO_QUEUE, "no");
    s_expect_answer (
        true, "{\"__type\":\"com.amazonaws.sqs#QueueDoesNotExist\",\"message\":\"no\"}");
}

//  The checksum was computed with Python's hashlib, by the method in the guide of SQS.

Test (sqs_attribute, the_checksum_covers_sorted_names_whole_types_and_bytes)
{
    char digits [SQS_MD5_SIZE];
    size_t size = 0;
    json_t *given =
        s_json ("{'b': {'DataType': 'Number.int', 'StringValue': '7', 'Other': 1},"
                " 'B.x': {'DataType': 'Binary', 'BinaryValue': 'AA H/'}}");
    json_t *attributes = sqs_attribute_check (given, &size, &s_fault);
    cr_assert_eq (size, 1 + 10 + 1 + 3 + 6 + 3);
    cr_assert_str_eq (sqs_attribute_md5 (attributes, digits),
                      "7afd43f0f29c7c7d1499e8568f067e19");
    json_t *names = s_json ("['B.*', 'c']"),
           *some = sqs_attribute_select (attributes, names);
    json_t *wanted = s_json ("{'B.x': {'DataType': 'Binary', 'BinaryValue': 'AAH/'}}");
    cr_assert (json_equal (some, wanted));
    cr_assert_null (sqs_attribute_md5 (NULL, digits));
    json_decref (json_pack ("[ooooo]", given, attributes, names, some, wanted));
}

Test (sqs_message, the_longest_notes_fit_into_the_metadata)
{
    static const size_t sizes [SQS_NOTES_STORED] = {20, 64, 128, 128, 256, 80};
    uint8_t letters [256];
    size_t size = 0;
    json_t *given = s_json ("{'a': {'DataType': 'String', 'StringValue': '\\u007f'}}");
    sqs_message_t again,
        message = {.body = stint_bytes_of ("body"),
                   .attributes = sqs_attribute_check (given, &size, &s_fault)};
    memset (letters, 'x', sizeof letters);
    for (size_t at = 0; at < SQS_NOTES_STORED; at++)
        message.notes [at] = (stint_bytes_t){letters, sizes [at]};
    stint_item_t task = sqs_message_pack (&message, &(sqs_queue_t){.fifo = true});
    stint_reader_t terms = stint_reader_of (task.terms), order = terms;
    cr_assert (stint_read_find (&order, "order") && stint_read_bytes (&order).size == 64);
    cr_assert (stint_read_find (&terms, "meta"));
    sqs_message_unpack (&again, task.body, stint_read_skip (&terms));
    cr_assert (task.body.size > 4 && stint_text_is (again.body, "body"));
    cr_assert (json_equal (again.attributes, given));
    for (size_t at = 0; at < SQS_NOTES_STORED; at++)
        cr_assert_eq (again.notes [at].size, sizes [at]);
    sqs_message_clear (&again);
    sqs_message_clear (&message);
    json_decref (given);
}

Test (sqs_receipt, a_handle_belongs_to_its_queue)
{
    char handle [SQS_RECEIPT_SIZE], uuid [SQS_UUID_SIZE];
    sqs_receipt_t again, receipt = {UINT64_MAX, UINT64_MAX - 1, UINT64_MAX - 2};
    sqs_receipt_write (&receipt, "mail", handle);
    cr_assert (sqs_receipt_read (&again, "mail", handle, &s_fault));
    cr_assert_arr_eq (&again, &receipt, sizeof receipt);
    cr_assert_not (sqs_receipt_read (&again, "post", handle, &s_fault));
    handle [19]--;
    cr_assert_not (sqs_receipt_read (&again, "mail", handle, &s_fault));
    cr_assert_eq (s_fault.error, SQS_BAD_RECEIPT);
    cr_assert_str_eq (sqs_receipt_uuid (0xabc12345678, 1002000000000003, uuid),
                      "12345678-0abc-4001-8002-000000000003");
}

Test (sqs_queue, the_last_part_of_an_address_is_the_name)
{
    static const char *const addresses [] = {
        "q.fifo", "/1/q.fifo/", "http://h:1/0/q.fifo?a=/b", "arn:aws:sqs:r:0:q.fifo"};
    char name [SQS_NAME_SIZE];
    for (size_t at = 0; at < sizeof addresses / sizeof addresses [0]; at++)
        cr_assert (sqs_queue_name (addresses [at], name) && strcmp (name, "q.fifo") == 0);
    cr_assert_not (sqs_queue_name ("/", name) || sqs_queue_name ("/0/-q.x", name));
}

//  The digits were computed with Python's hashlib. Stored queues depend on them.

Test (sqs_queue, a_name_that_no_group_can_have_is_mapped)
{
    char name [SQS_NAME_SIZE + 1] = "", group [SQS_GROUP_SIZE];
    memset (name, 'q', STINT_GROUP_MAX);
    cr_assert_str_eq (sqs_queue_group (name, group), name);
    memset (name, 'q', SQS_NAME_MAX);
    cr_assert (sqs_queue_is_name (name));
    cr_assert_str_eq (sqs_queue_group (name, group),
                      "qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqq.c20f9561833cd9ed");
    cr_assert_str_eq (sqs_queue_group ("-q.fifo", group), "_-q.fifo.1b4286d9bd62d281");
    name [SQS_NAME_MAX] = 'q';
    cr_assert_not (sqs_queue_is_name (name) || sqs_queue_is_name (".fifo"));
}

Test (sqs_attribute, a_pattern_includes_its_dot)
{
    json_t *given = s_json ("{'bar': 1, 'bar.a': 2, 'barn': 3}");
    json_t *names = s_json ("['bar.*']"), *some = sqs_attribute_select (given, names);
    json_t *any = s_json ("['.*']"), *all = sqs_attribute_select (given, any);
    cr_assert (json_object_size (some) == 1 && json_object_get (some, "bar.a"));
    cr_assert (json_equal (all, given));
    json_decref (json_pack ("[ooooo]", given, names, some, any, all));
}

//  The signature was computed with botocore 1.29.

Test (sqs_signature, a_request_is_signed_for_fifteen_minutes)
{
    const int64_t wall_s = 1798200000;
    const sqs_header_t headers [] = {{"X-Note", " a   b "},
                                     {"Host", "localhost:9324"},
                                     {"x-note", "c"},
                                     {"X-Amz-Date", "20261225T120000Z"}};
    sqs_head_t head = {"POST", "/0//a%20b/?b=%C3%A9&a-b=2&a=1", headers, 4};
    sqs_signature_t signature;
    cr_assert (sqs_signature_read (
        &signature,
        "AWS4-HMAC-SHA256 Credential=shop/20261225/eu-west-1/sqs/aws4_request,"
        "SignedHeaders=host;x-amz-date;x-note,Signature="
        "106b2e6a77de642eb9753f4550dd75e04a65c82a391f13e695b3b1490ed7144f",
        &s_fault));
    cr_assert (stint_text_is (signature.key, "shop"));
    cr_assert (sqs_signature_admit (&signature, &head, wall_s + 900, &s_fault));
    cr_assert (sqs_signature_admit (&signature, &head, wall_s - 900, &s_fault));
    cr_assert (sqs_signature_check (&signature, &head, stint_bytes_of ("body"), "secret",
                                    &s_fault));
    cr_assert_not (sqs_signature_admit (&signature, &head, wall_s + 901, &s_fault));
    cr_assert_not (sqs_signature_admit (&signature, &head, wall_s - 901, &s_fault));
    cr_assert_eq (s_fault.error, SQS_EXPIRED);
    signature.names = stint_bytes_of ("host;host");
    cr_assert_not (sqs_signature_admit (&signature, &head, wall_s, &s_fault));
}

Test (tcp_listen, an_address_has_a_host_and_a_port)
{
    static const char *const wrong [] = {"80",   ":80",    "a:",   "a:65536",
                                         "a:8x", "::1:80", "[]:80"};
    cr_assert_str_eq (tcp_listen_port ("localhost:0"), "0");
    cr_assert_str_eq (tcp_listen_port ("[::1]:65535"), "65535");
    for (size_t at = 0; at < sizeof wrong / sizeof wrong [0]; at++)
        cr_assert_null (tcp_listen_port (wrong [at]), "%s", wrong [at]);
}
