//  draw_sqs: what the fuzz targets for SQS do with the values that they have parsed
//  SPDX-License-Identifier: MPL-2.0

#include "tests/fuzz/draw_sqs.h"

#include <stdlib.h>

#include "client/door/sqs/sqs_policy.h"
#include "common/proto/stint_meta.h"
#include "tests/fuzz/fuzz.h"

//  Ends an answer in JSON, and checks that it can be parsed.

static void
s_check_answer (sqs_answer_t *answer, const sqs_fault_t *fault)
{
    json_error_t error;
    sqs_answer_end (answer, fault, "id");
    must (sqs_text_is_valid (stint_writer_bytes (&answer->out)),
          "XML cannot carry an answer");
    json_t *parsed =
        json_loadb ((const char *) answer->out.data, answer->out.size, 0, &error);
    must (parsed, "an answer is not JSON: %s", error.text);
    json_decref (parsed);
    stint_writer_clear (&answer->out);
}

void
draw_sqs_fault (const sqs_fault_t *fault)
{
    must (fault->error && *fault->text, "refused without a reason");
    s_check_answer (&(sqs_answer_t){.json = true}, fault);
}

static bool
s_is_same (stint_bytes_t one, stint_bytes_t other)
{
    return one.size == other.size
           && (one.size == 0 || memcmp (one.data, other.data, one.size) == 0);
}

void
draw_sqs_message (sqs_message_t *message)
{
    sqs_message_t again;
    sqs_answer_t answer = {.json = true};
    stint_item_t task = sqs_message_pack (message, &(sqs_queue_t){.fifo = true});
    stint_reader_t terms = stint_reader_of (task.terms);
    must (stint_pack_valid (task.terms, 100) && stint_read_find (&terms, "meta"),
          "bad terms");
    stint_bytes_t meta = stint_read_skip (&terms);
    must (!stint_meta_check (meta), "%s", stint_meta_check (meta));
    sqs_message_unpack (&again, task.body, meta);
    must (s_is_same (again.body, message->body), "the body has changed");
    must (message->attributes ? json_equal (again.attributes, message->attributes)
                              : !again.attributes,
          "the attributes have changed");
    for (size_t at = 0; at < SQS_NOTES_STORED; at++)
        must (s_is_same (again.notes [at], message->notes [at]), "note %zu has changed",
              at);
    sqs_answer_begin (&answer, "Any", true);
    sqs_attribute_write (again.attributes, &answer);
    if (sqs_text_is_valid (again.body))
        sqs_answer_bytes (&answer, "Body", again.body);
    s_check_answer (&answer, &(sqs_fault_t){SQS_FINE, ""});
    sqs_message_clear (&again);
}

void
draw_sqs_record (const json_t *record, const char *name)
{
    sqs_fault_t fault = {SQS_FINE, ""};
    sqs_answer_t answer = {.json = true};
    sqs_queue_t queue = {.name = "q"};
    char *text = json_dumps (record, JSON_COMPACT);
    must (text, "a record cannot be written");
    json_t *again = sqs_queue_parse (name, stint_bytes_of (text)),
           *all = json_pack ("[s]", "All");
    must (json_equal (again, record), "the record has changed: %s", text);
    sqs_queue_read (&queue, record);
    must (!*queue.dead_letters || sqs_queue_is_name (queue.dead_letters),
          "\"%s\" is no queue", queue.dead_letters);
    sqs_answer_begin (&answer, "Any", true);
    sqs_queue_write (record, name, &(sqs_counts_t){0, 0, 0, 0}, "region", all, &answer,
                     &fault);
    s_check_answer (&answer, &fault);
    json_decref (again);
    json_decref (all);
    free (text);
}

static void
s_send (const json_t *request, bool fifo)
{
    char sum [SQS_MD5_SIZE];
    sqs_fault_t fault = {SQS_FINE, ""};
    sqs_message_t message = {.attributes = NULL};
    sqs_queue_t queue = {.name = "q", .fifo = fifo, .by_content = fifo, .size_max = 2048};
    if (sqs_message_read (&message, request, &queue, &fault)) {
        sqs_message_system_md5 (&message, sum);
        draw_sqs_message (&message);
        json_decref (sqs_attribute_select (
            message.attributes,
            sqs_request_texts (request, "MessageAttributeNames", &fault)));
    }
    else
        draw_sqs_fault (&fault);
    sqs_message_clear (&message);
}

static void
s_create (const json_t *request, const char *name)
{
    sqs_fault_t fault = {SQS_FINE, ""};
    json_t *record = sqs_queue_record (name, 1);
    if (sqs_queue_set (record, name, json_object_get (request, "Attributes"), &fault)
        && sqs_queue_tag (record, json_object_get (request, "Tags"), &fault))
        draw_sqs_record (record, name);
    else
        draw_sqs_fault (&fault);
    json_decref (record);
}

static void
s_permit (const json_t *request)
{
    sqs_fault_t fault = {SQS_FINE, ""};
    json_t *record = sqs_queue_record ("q", 1);
    if (sqs_queue_set (record, "q", json_object_get (request, "Attributes"), &fault)
        && sqs_policy_add (record, "arn", request, &fault)) {
        draw_sqs_record (record, "q");
        must (sqs_policy_remove (record, request, &fault), "%s", fault.text);
    }
    json_decref (record);
}

void
draw_sqs_request (json_t *request, const sqs_fault_t *fault)
{
    if (!request) {
        draw_sqs_fault (fault);
        return;
    }
    must (json_is_object (request) && !fault->error, "parameters with a fault");
    const json_t *entries = json_object_get (request, "Entries");
    for (size_t at = 0; at < json_array_size (entries); at++)
        s_send (json_array_get (entries, at), false);
    s_send (request, false);
    s_send (request, true);
    s_permit (request);
    s_create (request, "q");
    s_create (request, "q.fifo");
    json_decref (request);
}
