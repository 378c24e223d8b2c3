//  sqs_message: a message of SQS as a task of stint
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/sqs/sqs_message.h"

#include <inttypes.h>
#include <stdlib.h>

#include "client/door/sqs/sqs_limits.h"
#include "common/proto/stint_meta.h"
#include "common/text/stint_text.h"

#define PREFIX "sqs."                   //  Beginning of the names in the metadata
#define ATTRIBUTES PREFIX "attributes"  //  Name of the attributes there
#define FIRST_LINE "first-line"         //  Its value if the payload has the attributes
#define TRACE "AWSTraceHeader"          //  The only system attribute that a sender can set
#define TRACE_MAX 256                   //  Most bytes of its value
#define SOURCE_BYTES 66  //  Bytes of the entry STINT_META_SOURCE besides names, at most
#define ID_LETTERS SQS_LETTERS "!\"#$%&'()*+,./:;<=>?@[\\]^`{|}~"

typedef struct {
    const char *name;  //  Name in the metadata
    size_t most;       //  Most bytes; with their names, all notes fit into the metadata
} note_t;

static const note_t s_notes [SQS_NOTES_STORED] = {
    {PREFIX "sent", 20},          {STINT_META_SENDER, STINT_KEY_NAME_MAX},
    {PREFIX "group", SQS_ID_MAX}, {PREFIX "deduplication", SQS_ID_MAX},
    {PREFIX "trace", TRACE_MAX},  {PREFIX "source", SQS_NAME_MAX}};

//  ---------------------------------------------------------------------------------
//  From a request

static stint_bytes_t
s_read_body (const json_t *request, sqs_fault_t *fault)
{
    stint_bytes_t body =
        sqs_request_bytes (sqs_request_value (request, "MessageBody", JSON_STRING, fault));
    size_t valid = sqs_text_span (body);
    if (body.size == 0)
        sqs_fail (fault, SQS_MISSING,
                  "The request must contain the parameter MessageBody.");
    else if (valid < body.size)
        sqs_fail (fault, SQS_BAD_CONTENTS,
                  "MessageBody has a character that SQS does not allow at byte %zu, "
                  "0x%02x. Send binary data in base64.",
                  valid + 1, body.data [valid]);
    return body;
}

static stint_bytes_t
s_read_id (const json_t *request, const char *name, sqs_fault_t *fault)
{
    const char *id = sqs_request_text (request, name, fault);
    if (id && !sqs_text_is_word (id, ID_LETTERS, SQS_ID_MAX))
        sqs_fail (fault, SQS_BAD_VALUE,
                  "%s must have 1 to %d letters, digits and punctuation marks of ASCII.",
                  name, SQS_ID_MAX);
    return stint_bytes_of (id ? id : "");
}

bool
sqs_message_is_trace (const char *text)
{
    return sqs_text_is_word (text, ID_LETTERS " ", TRACE_MAX);
}

static stint_bytes_t
s_read_trace (const json_t *request, sqs_fault_t *fault)
{
    const json_t *given =
        sqs_request_value (request, "MessageSystemAttributes", JSON_OBJECT, fault);
    const json_t *trace = json_object_get (given, TRACE);
    const char *type = sqs_request_text (trace, "DataType", fault);
    const char *text = sqs_request_text (trace, "StringValue", fault);
    if (json_object_size (given) > 0
        && (json_object_size (given) > 1 || !type || strcmp (type, "String") != 0 || !text
            || !sqs_message_is_trace (text)))
        sqs_fail (fault, SQS_BAD_VALUE,
                  "The only message system attribute is " TRACE
                  ", a String of 1 to %d characters of ASCII.",
                  TRACE_MAX);
    return stint_bytes_of (text ? text : "");
}

//  Checks what depends on the kind of the queue.

static void
s_check_kind (sqs_message_t *self, const sqs_queue_t *queue, sqs_fault_t *fault)
{
    stint_bytes_t *deduplication = &self->notes [SQS_NOTE_DEDUPLICATION];
    if (!queue->fifo) {
        if (deduplication->size > 0)
            sqs_fail (fault, SQS_BAD_VALUE,
                      "Only FIFO queues take a MessageDeduplicationId, and \"%s\" is none.",
                      queue->name);
        return;
    }
    if (self->notes [SQS_NOTE_GROUP].size == 0)
        sqs_fail (fault, SQS_MISSING,
                  "The request must contain the parameter MessageGroupId.");
    if (self->delay_s > 0)
        sqs_fail (fault, SQS_BAD_VALUE,
                  "A message of a FIFO queue cannot have DelaySeconds; set that attribute "
                  "of the queue.");
    if (deduplication->size == 0 && !queue->by_content)
        sqs_fail (fault, SQS_BAD_VALUE,
                  "A message of a FIFO queue needs a MessageDeduplicationId, unless the "
                  "queue has ContentBasedDeduplication.");
    else if (deduplication->size == 0)
        *deduplication = stint_bytes_of (sqs_text_sha256 (self->body, self->sum));
    self->delay_s = -1;
}

bool
sqs_message_read (sqs_message_t *self, const json_t *request, const sqs_queue_t *queue,
                  sqs_fault_t *fault)
{
    self->body = s_read_body (request, fault);
    self->size = self->body.size;
    self->attributes = sqs_attribute_check (
        sqs_request_value (request, "MessageAttributes", JSON_OBJECT, fault), &self->size,
        fault);
    self->notes [SQS_NOTE_GROUP] = s_read_id (request, "MessageGroupId", fault);
    self->notes [SQS_NOTE_DEDUPLICATION] =
        s_read_id (request, "MessageDeduplicationId", fault);
    self->notes [SQS_NOTE_TRACE] = s_read_trace (request, fault);
    self->delay_s =
        sqs_request_number (request, "DelaySeconds", 0, SQS_DELAY_MAX_S, -1, fault);
    s_check_kind (self, queue, fault);
    if (self->delay_s < 0)
        self->delay_s = queue->delay_s;
    if (self->size > (size_t) queue->size_max)
        sqs_fail (
            fault, SQS_BAD_VALUE,
            "The message has %zu bytes with its attributes, and the queue \"%s\" takes "
            "%" PRId64 " (MaximumMessageSize).",
            self->size, queue->name, queue->size_max);
    return !fault->error;
}

const char *
sqs_message_system_md5 (const sqs_message_t *self, char digits [SQS_MD5_SIZE])
{
    stint_bytes_t trace = self->notes [SQS_NOTE_TRACE];
    if (trace.size == 0)
        return NULL;
    json_t *attributes = json_pack ("{s{ssss%}}", TRACE, "DataType", "String",
                                    "StringValue", (const char *) trace.data, trace.size);
    sqs_attribute_md5 (attributes, digits);
    json_decref (attributes);
    return digits;
}

//  ---------------------------------------------------------------------------------
//  To a task

//  Begins a map of less than 65536 pairs, and returns the place of its count for s_pair.

static size_t
s_open_map (stint_writer_t *out)
{
    static const uint8_t head [] = {0xde, 0, 0};
    stint_write_raw (out, (stint_bytes_t){head, sizeof head});
    return out->size - 1;
}

//  Writes the name of a pair, whose value the caller writes next.

static stint_writer_t *
s_pair (stint_writer_t *out, size_t map, stint_bytes_t name)
{
    out->data [map]++;
    stint_write_string (out, name);
    return out;
}

#define PAIR(out, map, name) s_pair (out, map, stint_bytes_of (name))

//  Returns the name of a queue for the remark of a source; "" if the group has this name.

static const char *
s_own_name (const sqs_queue_t *queue)
{
    return strcmp (queue->name, queue->group) == 0 ? "" : queue->name;
}

//  Returns true if valid metadata has room for a queue as its source.

static bool
s_has_room (stint_bytes_t meta, const sqs_queue_t *source)
{
    uint32_t count, entries = 1;
    size_t bytes = SOURCE_BYTES + strlen (source->group) + strlen (s_own_name (source));
    stint_reader_t reader = stint_meta_open (meta, &count);
    for (; count > 0; count--) {
        stint_bytes_t name = stint_read_bytes (&reader);
        stint_bytes_t value = stint_read_bytes (&reader);
        if (stint_text_is (name, STINT_META_SOURCE))
            continue;
        bytes += name.size + value.size;
        entries++;
    }
    return bytes <= STINT_META_BYTES && entries <= STINT_META_ENTRIES;
}

bool
sqs_message_fits_source (const sqs_message_t *self, const sqs_queue_t *source)
{
    return s_has_room (self->meta, source);
}

//  Returns true for an entry of the metadata that neither the door nor the broker writes.

static bool
s_is_other (stint_bytes_t name)
{
    return (name.size < strlen (PREFIX) || memcmp (name.data, PREFIX, strlen (PREFIX)) != 0)
           && !stint_text_is (name, STINT_META_SENDER)
           && !stint_text_is (name, STINT_META_SOURCE);
}

//  Appends the metadata, with or without the other entries. Returns false, and appends
//  nothing, if the broker would refuse it, or it lacks room for `source`, which may be
//  null.

static bool
s_write_meta (sqs_message_t *self, const char *attributes, bool others,
              const sqs_queue_t *source)
{
    uint32_t count;
    stint_writer_t *out = &self->terms;
    size_t from = out->size, map = s_open_map (out);
    for (size_t at = 0; at < SQS_NOTES_STORED; at++)
        if (self->notes [at].size > 0)
            stint_write_string (PAIR (out, map, s_notes [at].name), self->notes [at]);
    if (attributes)
        stint_write_text (PAIR (out, map, ATTRIBUTES), attributes);
    stint_reader_t reader = stint_meta_open (self->meta, &count);
    for (; others && count > 0; count--) {
        stint_bytes_t name = stint_read_bytes (&reader);
        stint_bytes_t value = stint_read_bytes (&reader);
        if (s_is_other (name))
            stint_write_string (s_pair (out, map, name), value);
    }
    stint_bytes_t meta = stint_text_skip (stint_writer_bytes (out), from);
    if (!stint_meta_check (meta) && (!source || s_has_room (meta, source)))
        return true;
    out->size = from;
    return false;
}

//  Appends the metadata, and returns the payload.

static stint_bytes_t
s_write_rest (sqs_message_t *self, const sqs_queue_t *queue)
{
    char *attributes =
        self->attributes ? json_dumps (self->attributes, JSON_COMPACT) : NULL;
    const char *mark = attributes ? FIRST_LINE : NULL;
    self->payload.size = 0;
    if (!s_write_meta (self, attributes, true, queue)) {
        bool written =
            s_write_meta (self, mark, true, NULL) || s_write_meta (self, mark, false, NULL);
        assert (written);
        if (attributes) {
            sqs_text_add (&self->payload, attributes);
            sqs_text_add (&self->payload, "\n");
            stint_write_raw (&self->payload, self->body);
        }
    }
    free (attributes);
    return self->payload.size > 0 ? stint_writer_bytes (&self->payload) : self->body;
}

//  Writes the terms, up to the name of the metadata.

static void
s_write_terms (sqs_message_t *self, const sqs_queue_t *queue)
{
    char sum [SQS_SHA256_SIZE];
    stint_writer_t *out = &self->terms;
    stint_bytes_t group = self->notes [SQS_NOTE_GROUP];
    out->size = 0;
    size_t map = s_open_map (out);
    stint_write_signed (PAIR (out, map, "deadline"),
                        (self->delay_s + queue->retention_s) * 1000);
    //  An order or a key has at most as many bytes as the digits of a SHA-256
    if (group.size >= sizeof sum - 1)
        group = stint_bytes_of (sqs_text_sha256 (group, sum));
    if (group.size > 0)
        stint_write_string (PAIR (out, map, queue->fifo ? "order" : "key"), group);
    PAIR (out, map, "meta");
}

static stint_item_t
s_item (const sqs_message_t *self, stint_bytes_t payload)
{
    return (stint_item_t){.body = payload,
                          .delay = (uint64_t) self->delay_s * 1000,
                          .terms = stint_writer_bytes (&self->terms)};
}

stint_item_t
sqs_message_pack (sqs_message_t *self, const sqs_queue_t *queue)
{
    s_write_terms (self, queue);
    return s_item (self, s_write_rest (self, queue));
}

//  The remark of the source has what the broker does not know: the first part of the
//  MessageId, and the name of the queue.

stint_item_t
sqs_message_pack_copy (sqs_message_t *self, stint_bytes_t payload,
                       const sqs_queue_t *source, const sqs_queue_t *queue)
{
    char remark [24 + SQS_NAME_SIZE];
    snprintf (remark, sizeof remark, "%" PRIu64 " %s",
              self->first ? self->created : source->created, s_own_name (source));
    s_write_terms (self, queue);
    stint_write_map (&self->terms, 1);
    stint_write_text (&self->terms, STINT_META_SOURCE);
    stint_write_text (&self->terms, remark);
    return s_item (self, payload);
}

//  ---------------------------------------------------------------------------------
//  From a task

static json_t *
s_parse_attributes (stint_bytes_t text)
{
    size_t size = 0;
    sqs_fault_t fault = {SQS_FINE, ""};
    json_t *given = sqs_request_parse (text, &fault);
    json_t *attributes = sqs_attribute_check (given, &size, &fault);
    json_decref (given);
    return attributes;
}

//  Reads the source of a dead letter. The name of a queue in the remark counts only if it
//  belongs to the group for which the broker vouches.

static void
s_read_source (sqs_message_t *self)
{
    char name [SQS_NAME_SIZE], group [SQS_GROUP_SIZE];
    stint_source_t source;
    if (!stint_meta_source (self->meta, &source))
        return;
    stint_text_number (stint_meta_word (&source.remark), UINT64_MAX, &self->created);
    stint_text_copy_line (name, sizeof name, source.remark);
    bool named = stint_text_is (source.remark, name) && sqs_queue_is_name (name)
                 && stint_text_is (source.group, sqs_queue_group (name, group));
    snprintf (self->receives, sizeof self->receives, "%" PRIu32,
              (uint32_t) source.attempts);
    self->first = source.task;
    self->notes [SQS_NOTE_SOURCE] = named ? source.remark : source.group;
    self->notes [SQS_NOTE_RECEIVES] = stint_bytes_of (self->receives);
}

void
sqs_message_unpack (sqs_message_t *self, stint_bytes_t payload, stint_bytes_t meta)
{
    *self = (sqs_message_t){.body = payload, .meta = meta};
    for (size_t at = 0; at < SQS_NOTES_STORED; at++) {
        stint_bytes_t note = stint_meta_find (meta, s_notes [at].name);
        if (note.size <= s_notes [at].most && sqs_text_is_valid (note))
            self->notes [at] = note;
    }
    s_read_source (self);
    stint_bytes_t text = stint_meta_find (meta, ATTRIBUTES);
    if (text.size == 0)
        return;
    const uint8_t *end = payload.size > 0 && stint_text_is (text, FIRST_LINE)
                             ? memchr (payload.data, '\n', payload.size)
                             : NULL;
    if (end)
        text = (stint_bytes_t){payload.data, (size_t) (end - payload.data)};
    self->attributes = s_parse_attributes (text);
    if (end && self->attributes)
        self->body = stint_text_skip (payload, text.size + 1);
}

uint64_t
sqs_message_number (const sqs_message_t *self, sqs_note_t note, uint64_t otherwise)
{
    uint64_t number;
    return self->notes [note].size > 0
                   && stint_text_number (self->notes [note], INT64_MAX, &number)
               ? number
               : otherwise;
}

void
sqs_message_clear (sqs_message_t *self)
{
    json_decref (self->attributes);
    stint_writer_clear (&self->payload);
    stint_writer_clear (&self->terms);
    *self = (sqs_message_t){.attributes = NULL};
}
