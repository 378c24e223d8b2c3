//  sqs_queue: the attributes and tags of a queue
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/sqs/sqs_queue.h"

#include <inttypes.h>
#include <strings.h>

#include "client/door/sqs/sqs_limits.h"
#include "client/door/sqs/sqs_text.h"
#include "common/containers/stint_memory.h"
#include "common/proto/stint_wire.h"

#define RECEIVES_MAX 1000  //  Largest maxReceiveCount
#define TAGS_MAX 50        //  Most tags of a queue
#define TAG_KEY_MAX 128    //  Most characters of the key of a tag
#define TAG_VALUE_MAX 256  //  Most characters of its value
#define SUM_DIGITS 16      //  Digits of the checksum in the name of a group
#define TARGET "deadLetterTargetArn"
#define KEY_REUSE "KmsDataKeyReusePeriodSeconds"
#define RECEIVES "maxReceiveCount"

typedef enum {
    NUMBER,  //  A number from `least` to `most`
    CHOICE,  //  The default, or `other`
    TEXT,    //  Any text
    POLICY,  //  A JSON object
    REDRIVE  //  A JSON object that names the queue for dead letters
} kind_t;

typedef struct {
    const char *name;       //  Name of the attribute
    kind_t kind;            //  Its values
    bool fifo;              //  Only FIFO queues have it
    const char *otherwise;  //  Default; null: none
    const char *other;      //  Second value of a choice
    int64_t least;          //  Least number
    int64_t most;           //  Largest number
} setting_t;

static const setting_t s_settings [] = {
    {"DelaySeconds", NUMBER, false, "0", NULL, 0, SQS_DELAY_MAX_S},
    {"MaximumMessageSize", NUMBER, false, "1048576", NULL, 1024, SQS_MESSAGE_MAX},
    {"MessageRetentionPeriod", NUMBER, false, "345600", NULL, 60, 1209600},
    {"ReceiveMessageWaitTimeSeconds", NUMBER, false, "0", NULL, 0, SQS_WAIT_MAX_S},
    {"VisibilityTimeout", NUMBER, false, "30", NULL, 0, SQS_HIDDEN_MAX_S},
    {"RedrivePolicy", REDRIVE, false, NULL, NULL, 0, 0},
    {"FifoQueue", CHOICE, true, "true", "false", 0, 0},
    {"ContentBasedDeduplication", CHOICE, true, "false", "true", 0, 0},
    {"DeduplicationScope", CHOICE, true, "queue", "messageGroup", 0, 0},
    //  The following attributes are kept, but have no effect
    {"FifoThroughputLimit", CHOICE, true, "perQueue", "perMessageGroupId", 0, 0},
    {"RedriveAllowPolicy", POLICY, false, NULL, NULL, 0, 0},
    {"Policy", POLICY, false, NULL, NULL, 0, 0},
    {"SqsManagedSseEnabled", CHOICE, false, "false", "true", 0, 0},
    {"KmsMasterKeyId", TEXT, false, NULL, NULL, 0, 0},
    {KEY_REUSE, NUMBER, false, "300", NULL, 60, 86400},
};

#define SETTINGS (sizeof s_settings / sizeof s_settings [0])

static const setting_t *
s_find (const char *name)
{
    for (size_t at = 0; at < SETTINGS; at++)
        if (strcmp (s_settings [at].name, name) == 0)
            return &s_settings [at];
    return NULL;
}

//  Returns the value of an attribute, or its default, which may be null.

static const char *
s_value (const json_t *record, const char *name)
{
    const json_t *value = json_object_get (json_object_get (record, "attributes"), name);
    return value ? json_string_value (value) : s_find (name)->otherwise;
}

//  ---------------------------------------------------------------------------------
//  Names

bool
sqs_queue_is_name (const char *name)
{
    size_t size = strspn (name, SQS_LETTERS);
    return stint_wire_name_valid (stint_bytes_of (name))
           || (size > 0 && strlen (name) <= SQS_NAME_MAX
               && (!name [size] || strcmp (name + size, ".fifo") == 0));
}

const char *
sqs_queue_group (const char *name, char group [SQS_GROUP_SIZE])
{
    char sum [SQS_SHA256_SIZE];
    stint_bytes_t bytes = stint_bytes_of (name);
    int hyphen = *name == '-';
    if (stint_wire_name_valid (bytes))
        memcpy (group, name, bytes.size + 1);
    else
        snprintf (group, SQS_GROUP_SIZE, "%.*s%.*s.%.*s", hyphen, "_",
                  STINT_GROUP_MAX - 1 - SUM_DIGITS - hyphen, name, SUM_DIGITS,
                  sqs_text_sha256 (bytes, sum));
    return group;
}

bool
sqs_queue_is_fifo (const char *name)
{
    const char *dot = strrchr (name, '.');
    return dot && strcmp (dot, ".fifo") == 0;
}

bool
sqs_queue_name (const char *address, char name [SQS_NAME_SIZE])
{
    size_t end = strcspn (address, "?");
    end -= end > 0 && address [end - 1] == '/';
    size_t from = end;
    while (from > 0 && address [from - 1] != '/' && address [from - 1] != ':')
        from--;
    size_t size = end - from <= SQS_NAME_MAX ? end - from : 0;
    memcpy (name, address + from, size);
    name [size] = 0;
    return sqs_queue_is_name (name);
}

const char *
sqs_queue_arn (const char *region, const char *name, char arn [SQS_ARN_SIZE])
{
    snprintf (arn, SQS_ARN_SIZE, "arn:aws:sqs:%s:" SQS_ACCOUNT ":%s", region, name);
    return arn;
}

//  ---------------------------------------------------------------------------------
//  Changes. Each check returns the value as it is kept, or null after an error.

//  Reads a redrive policy. Returns false if it lacks a member.

static bool
s_read_redrive (const json_t *policy, char target [SQS_NAME_SIZE], int64_t *receives)
{
    const char *arn = json_string_value (json_object_get (policy, TARGET));
    *receives = sqs_request_count (json_object_get (policy, RECEIVES));
    return arn && strncmp (arn, "arn:", 4) == 0 && sqs_text_is_valid (stint_bytes_of (arn))
           && sqs_queue_name (arn, target) && *receives >= 1 && *receives <= RECEIVES_MAX;
}

static json_t *
s_check_redrive (const json_t *policy, const char *queue, sqs_fault_t *fault)
{
    char target [SQS_NAME_SIZE];
    int64_t receives;
    if (!s_read_redrive (policy, target, &receives))
        sqs_fail (fault, SQS_BAD_VALUE,
                  "RedrivePolicy must be a JSON object with " TARGET
                  ", the ARN of a queue, and " RECEIVES ", from 1 to %d.",
                  RECEIVES_MAX);
    else if (sqs_queue_is_fifo (target) != sqs_queue_is_fifo (queue))
        sqs_fail (fault, SQS_BAD_VALUE,
                  "RedrivePolicy must name a queue of the same kind, FIFO or standard.");
    if (fault->error)
        return NULL;
    json_t *kept = json_pack ("{sOsI}", TARGET, json_object_get (policy, TARGET), RECEIVES,
                              (json_int_t) receives);
    char *text = json_dumps (kept, JSON_COMPACT);
    json_t *value = json_string (text);
    free (text);
    json_decref (kept);
    return value;
}

static json_t *
s_check_policy (const setting_t *setting, const char *text, const char *queue,
                sqs_fault_t *fault)
{
    sqs_fault_t inner = {SQS_FINE, ""};
    json_t *policy = sqs_request_parse (stint_bytes_of (text), &inner);
    json_t *value = NULL;
    if (setting->kind == REDRIVE)
        value = s_check_redrive (policy, queue, fault);
    else if (policy)
        value = json_string (text);
    else
        sqs_fail (fault, SQS_BAD_SETTING, "%s must be a JSON object.", setting->name);
    json_decref (policy);
    return value;
}

static json_t *
s_check (const setting_t *setting, const json_t *given, const char *queue,
         sqs_fault_t *fault)
{
    const char *text = json_string_value (given);
    int64_t number = sqs_request_count (given);
    if (setting->kind == NUMBER && number >= setting->least && number <= setting->most)
        return json_sprintf ("%" PRId64, number);
    if (setting->kind == NUMBER)
        sqs_fail (fault, SQS_BAD_SETTING,
                  "%s must be a whole number from %" PRId64 " to %" PRId64 ".",
                  setting->name, setting->least, setting->most);
    else if (!text || !sqs_text_is_valid (sqs_request_bytes (given)))
        sqs_fail (fault, SQS_BAD_SETTING, "%s must be a text without control characters.",
                  setting->name);
    else if (setting->kind == TEXT)
        return json_string (text);
    else if (setting->kind != CHOICE)
        return s_check_policy (setting, text, queue, fault);
    else if (strcasecmp (text, setting->otherwise) == 0)
        return json_string (setting->otherwise);
    else if (strcasecmp (text, setting->other) == 0)
        return json_string (setting->other);
    else
        sqs_fail (fault, SQS_BAD_SETTING, "%s must be %s or %s.", setting->name,
                  setting->otherwise, setting->other);
    return NULL;
}

//  Returns true for FifoQueue=false, which some tools send for every standard queue.

static bool
s_denies_fifo (const char *name, const json_t *given)
{
    return strcmp (name, "FifoQueue") == 0 && json_is_string (given)
           && strcasecmp (json_string_value (given), "false") == 0;
}

static bool
s_set_one (json_t *attributes, const char *queue, const char *name, const json_t *given,
           sqs_fault_t *fault)
{
    const setting_t *setting = s_find (name);
    if (!setting)
        return sqs_fail (fault, SQS_BAD_ATTRIBUTE,
                         "A queue has no attribute \"%.80s\" that can be set.", name);
    if (setting->fifo && !sqs_queue_is_fifo (queue))
        return s_denies_fifo (name, given)
               || sqs_fail (fault, SQS_BAD_ATTRIBUTE,
                            "Only FIFO queues have the attribute %s.", name);
    if (setting->kind > CHOICE && json_is_string (given)
        && json_string_length (given) == 0) {
        json_object_del (attributes, name);
        return true;
    }
    json_t *value = s_check (setting, given, queue, fault);
    if (!value)
        return false;
    json_object_set_new (attributes, name, value);
    return strcmp (name, "FifoQueue") != 0
           || strcmp (json_string_value (value), "true") == 0
           || sqs_fail (fault, SQS_BAD_SETTING,
                        "FifoQueue is true for each queue whose name ends in .fifo.");
}

bool
sqs_queue_set (json_t *record, const char *name, json_t *given, sqs_fault_t *fault)
{
    const char *attribute;
    json_t *value;
    json_object_foreach (given, attribute, value)
    {
        if (!s_set_one (json_object_get (record, "attributes"), name, attribute, value,
                        fault))
            return false;
    }
    return true;
}

//  Returns true for a valid text of at most this many characters.

static bool
s_is_tag (stint_bytes_t text, size_t most)
{
    size_t count = 0;
    for (size_t at = 0; at < text.size; at++)
        count += (text.data [at] & 0xc0) != 0x80;
    return text.data && count <= most && sqs_text_is_valid (text);
}

bool
sqs_queue_tag (json_t *record, json_t *given, sqs_fault_t *fault)
{
    const char *key;
    json_t *value, *tags = json_object_get (record, "tags");
    json_object_foreach (given, key, value)
    {
        if (!*key || !s_is_tag (stint_bytes_of (key), TAG_KEY_MAX)
            || !s_is_tag (sqs_request_bytes (value), TAG_VALUE_MAX))
            return sqs_fail (fault, SQS_BAD_VALUE,
                             "The tag \"%.80s\" needs a key of 1 to %d characters, and a "
                             "value of at most %d.",
                             key, TAG_KEY_MAX, TAG_VALUE_MAX);
        json_object_set (tags, key, value);
    }
    return json_object_size (tags) <= TAGS_MAX
           || sqs_fail (fault, SQS_BAD_VALUE, "A queue has at most %d tags.", TAGS_MAX);
}

const char *
sqs_queue_differs (const json_t *one, const json_t *other, const char *name)
{
    for (size_t at = 0; at < SETTINGS; at++) {
        const char *left = s_value (one, s_settings [at].name);
        const char *right = s_value (other, s_settings [at].name);
        if ((sqs_queue_is_fifo (name) || !s_settings [at].fifo)
            && strcmp (left ? left : "", right ? right : "") != 0)
            return s_settings [at].name;
    }
    return NULL;
}

//  ---------------------------------------------------------------------------------
//  Records

json_t *
sqs_queue_record (const char *name, int64_t created)
{
    return json_pack ("{siss*sIsIs{}s{}}", "sqs", 1, "name",
                      stint_wire_name_valid (stint_bytes_of (name)) ? NULL : name,
                      "created", (json_int_t) created, "modified", (json_int_t) created,
                      "attributes", "tags");
}

json_t *
sqs_queue_parse (const char *name, stint_bytes_t value)
{
    static const char *const numbers [] = {"created", "modified", "purged", "deleting",
                                           "deleted"};
    char group [SQS_GROUP_SIZE], other [SQS_GROUP_SIZE];
    sqs_fault_t fault = {SQS_FINE, ""};
    json_t *found = sqs_request_parse (value, &fault);
    const char *own = sqs_request_text (found, "name", &fault);
    if (own && sqs_queue_is_name (own)
        && strcmp (sqs_queue_group (own, group), sqs_queue_group (name, other)) == 0)
        name = own;
    json_t *record = sqs_queue_record (name, 0);
    for (size_t at = 0; at < sizeof numbers / sizeof numbers [0]; at++) {
        int64_t number = sqs_request_count (json_object_get (found, numbers [at]));
        if (number >= 0)
            json_object_set_new (record, numbers [at], json_integer (number));
    }
    bool valid =
        json_integer_value (json_object_get (found, "sqs")) == 1
        && sqs_queue_set (record, name, json_object_get (found, "attributes"), &fault)
        && sqs_queue_tag (record, json_object_get (found, "tags"), &fault);
    json_decref (found);
    if (valid)
        return record;
    json_decref (record);
    return NULL;
}

static uint64_t
s_time (const json_t *record, const char *name)
{
    return (uint64_t) json_integer_value (json_object_get (record, name));
}

void
sqs_queue_read (sqs_queue_t *self, const json_t *record)
{
    const char *redrive = s_value (record, "RedrivePolicy");
    self->fifo = sqs_queue_is_fifo (self->name);
    self->by_content = strcmp (s_value (record, "ContentBasedDeduplication"), "true") == 0;
    self->by_group = strcmp (s_value (record, "DeduplicationScope"), "queue") != 0;
    self->created = s_time (record, "created");
    self->purged = s_time (record, "purged");
    self->delay_s = strtoll (s_value (record, "DelaySeconds"), NULL, 10);
    self->size_max = strtoll (s_value (record, "MaximumMessageSize"), NULL, 10);
    self->retention_s = strtoll (s_value (record, "MessageRetentionPeriod"), NULL, 10);
    self->wait_s = strtoll (s_value (record, "ReceiveMessageWaitTimeSeconds"), NULL, 10);
    self->hidden_s = strtoll (s_value (record, "VisibilityTimeout"), NULL, 10);
    json_t *policy = redrive ? json_loads (redrive, 0, NULL) : NULL;
    if (!s_read_redrive (policy, self->dead_letters, &self->receives_max)
        || strcmp (self->dead_letters, self->name) == 0) {
        self->receives_max = 0;
        *self->dead_letters = 0;
    }
    json_decref (policy);
}

//  ---------------------------------------------------------------------------------
//  Answers

//  Adds a text to an object, or null in the place of a missing one. Takes the text.

static void
s_add (json_t *all, const char *name, json_t *text)
{
    json_object_set_new (all, name, text ? text : json_null ());
}

//  Returns a new object with all attributes; those that the queue lacks are null.

static json_t *
s_all (const json_t *record, const char *name, const sqs_counts_t *counts,
       const char *region)
{
    char arn [SQS_ARN_SIZE];
    json_t *all = json_object ();
    const struct {
        const char *name;
        uint64_t value;
    } numbers [] = {{"ApproximateNumberOfMessages", counts->visible},
                    {"ApproximateNumberOfMessagesNotVisible", counts->hidden},
                    {"ApproximateNumberOfMessagesDelayed", counts->delayed},
                    {"CreatedTimestamp", s_time (record, "created") / 1000},
                    {"LastModifiedTimestamp", s_time (record, "modified") / 1000}};
    s_add (all, "QueueArn", json_string (sqs_queue_arn (region, name, arn)));
    for (size_t at = 0; at < sizeof numbers / sizeof numbers [0]; at++)
        s_add (all, numbers [at].name, json_sprintf ("%" PRIu64, numbers [at].value));
    for (size_t at = 0; at < SETTINGS; at++) {
        const setting_t *setting = &s_settings [at];
        bool has = sqs_queue_is_fifo (name) || !setting->fifo;
        s_add (all, setting->name,
               has ? json_string (s_value (record, setting->name)) : NULL);
    }
    if (!s_value (record, "KmsMasterKeyId")
        && strcmp (s_value (record, KEY_REUSE), s_find (KEY_REUSE)->otherwise) == 0)
        s_add (all, KEY_REUSE, NULL);
    return all;
}

bool
sqs_queue_write (const json_t *record, const char *name, const sqs_counts_t *counts,
                 const char *region, const json_t *names, sqs_answer_t *answer,
                 sqs_fault_t *fault)
{
    const char *key;
    json_t *value, *all = s_all (record, name, counts, region), *asked = json_object ();
    for (size_t at = 0; at < json_array_size (names); at++) {
        key = json_string_value (json_array_get (names, at));
        if (strcmp (key, "All") == 0)
            json_object_update (asked, all);
        else if (json_object_set (asked, key, json_object_get (all, key)) != 0)
            sqs_fail (fault, SQS_BAD_ATTRIBUTE, "A queue has no attribute \"%.80s\".", key);
    }
    bool open = false;
    json_object_foreach (asked, key, value)
    {
        if (!open && json_is_string (value))
            sqs_answer_map (answer, "Attributes", "Attribute", "Name");
        open |= json_is_string (value);
        sqs_answer_text (answer, key, json_string_value (value));
    }
    if (open)
        sqs_answer_close (answer);
    json_decref (asked);
    json_decref (all);
    return !fault->error;
}
