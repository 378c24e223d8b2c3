//  sqs_answer: writes the answer to a call, in JSON or in XML
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/sqs/sqs_answer.h"

#include <inttypes.h>
#include <stdio.h>

#include "client/door/sqs/sqs_text.h"
#include "common/text/stint_json.h"

#define XML_HEAD "<?xml version=\"1.0\"?>"
#define XML_SPACE " xmlns=\"http://queue.amazonaws.com/doc/2012-11-05/\">"

//  Replacements for characters of texts. A parser of XML would turn a bare carriage return
//  into a line feed.

static const char *const s_xml_escapes [256] = {
    ['"'] = "&quot;", ['&'] = "&amp;", ['<'] = "&lt;", ['>'] = "&gt;", ['\r'] = "&#xD;"};

//  Appends the texts of a list that ends with null.

static void
s_add_all (sqs_answer_t *self, const char *const *texts)
{
    for (; *texts; texts++)
        sqs_text_add (&self->out, *texts);
}

#define ADD(self, ...) s_add_all (self, (const char *const []){__VA_ARGS__, NULL})

static void
s_escape_xml (sqs_answer_t *self, stint_bytes_t text)
{
    size_t from = 0;
    for (size_t at = 0; at < text.size; at++) {
        if (!s_xml_escapes [text.data [at]])
            continue;
        stint_write_raw (&self->out, (stint_bytes_t){text.data + from, at - from});
        ADD (self, s_xml_escapes [text.data [at]]);
        from = at + 1;
    }
    if (from < text.size)
        stint_write_raw (&self->out, (stint_bytes_t){text.data + from, text.size - from});
}

static void
s_append (void *out, stint_bytes_t bytes)
{
    stint_write_raw (out, bytes);
}

static void
s_escape (sqs_answer_t *self, stint_bytes_t text)
{
    stint_json_t json = {.sink = s_append, .argument = &self->out, .keep_delete = true};
    if (self->json)
        stint_json_bytes (&json, NULL, text);
    else
        s_escape_xml (self, text);
}

//  Writes what stands before a value of the innermost container.

static void
s_before (sqs_answer_t *self, const char *name)
{
    sqs_level_t *level = &self->levels [self->depth];
    if (self->json) {
        if (level->filled)
            ADD (self, ",");
        if (name) {
            s_escape (self, stint_bytes_of (name));
            ADD (self, ":");
        }
    }
    else if (level->key) {
        ADD (self, "<", level->element, "><", level->key, ">");
        s_escape (self, stint_bytes_of (name));
        ADD (self, "</", level->key, "><Value>");
    }
    else
        ADD (self, "<", level->element ? level->element : name, ">");
    level->filled = true;
}

//  Writes what follows a value of the innermost container.

static void
s_behind (sqs_answer_t *self, const char *name)
{
    const sqs_level_t *level = &self->levels [self->depth];
    if (!self->json)
        ADD (self, level->key ? "</Value></" : "</", level->element ? level->element : name,
             ">");
}

void
sqs_answer_begin (sqs_answer_t *self, const char *action, bool has_result)
{
    self->action = action;
    self->has_result = has_result;
    if (self->json)
        ADD (self, "{");
    else
        ADD (self, XML_HEAD, "<", action, "Response", XML_SPACE);
    if (!self->json && has_result)
        ADD (self, "<", action, "Result>");
}

void
sqs_answer_bytes (sqs_answer_t *self, const char *name, stint_bytes_t text)
{
    s_before (self, name);
    s_escape (self, text);
    s_behind (self, name);
}

void
sqs_answer_text (sqs_answer_t *self, const char *name, const char *text)
{
    if (text)
        sqs_answer_bytes (self, name, stint_bytes_of (text));
}

void
sqs_answer_literal (sqs_answer_t *self, const char *name, const char *text)
{
    s_before (self, name);
    ADD (self, text);
    s_behind (self, name);
}

void
sqs_answer_digits (sqs_answer_t *self, const char *name, uint64_t number)
{
    char digits [24];
    snprintf (digits, sizeof digits, "%" PRIu64, number);
    sqs_answer_text (self, name, digits);
}

void
sqs_answer_number (sqs_answer_t *self, const char *name, uint64_t number)
{
    char digits [24];
    snprintf (digits, sizeof digits, "%" PRIu64, number);
    sqs_answer_literal (self, name, digits);
}

static void
s_enter (sqs_answer_t *self, sqs_level_t level)
{
    assert (self->depth + 1 < SQS_ANSWER_DEPTH);
    if (self->json || !level.element)
        s_before (self, level.name);
    if (self->json)
        ADD (self, level.element && !level.key ? "[" : "{");
    self->levels [++self->depth] = level;
}

void
sqs_answer_open (sqs_answer_t *self, const char *name)
{
    s_enter (self, (sqs_level_t){.name = name});
}

void
sqs_answer_list (sqs_answer_t *self, const char *name, const char *element)
{
    s_enter (self, (sqs_level_t){.name = name, .element = element});
}

void
sqs_answer_map (sqs_answer_t *self, const char *name, const char *element, const char *key)
{
    s_enter (self, (sqs_level_t){.name = name, .element = element, .key = key});
}

void
sqs_answer_close (sqs_answer_t *self)
{
    assert (self->depth > 0);
    const sqs_level_t *level = &self->levels [self->depth--];
    if (self->json)
        ADD (self, level->element && !level->key ? "]" : "}");
    else if (!level->element)
        s_behind (self, level->name);
}

static void
s_write_fault (sqs_answer_t *self, const sqs_fault_t *fault, const char *request_id)
{
    const sqs_error_row_t *row = sqs_fault_row (fault);
    self->out.size = 0;
    if (self->json)
        ADD (self, "{\"__type\":\"com.amazonaws.sqs#", row->name, "\",\"message\":");
    else
        ADD (self, XML_HEAD, "<ErrorResponse", XML_SPACE, "<Error><Type>",
             row->status < 500 ? "Sender" : "Receiver", "</Type><Code>", row->code,
             "</Code><Message>");
    s_escape (self, stint_bytes_of (fault->text));
    if (self->json)
        ADD (self, "}");
    else
        ADD (self, "</Message><Detail/></Error><RequestId>", request_id,
             "</RequestId></ErrorResponse>");
}

void
sqs_answer_end (sqs_answer_t *self, const sqs_fault_t *fault, const char *request_id)
{
    if (fault->error)
        s_write_fault (self, fault, request_id);
    else if (self->json)
        ADD (self, "}");
    else {
        if (self->has_result)
            ADD (self, "</", self->action, "Result>");
        ADD (self, "<ResponseMetadata><RequestId>", request_id,
             "</RequestId></ResponseMetadata></", self->action, "Response>");
    }
}
