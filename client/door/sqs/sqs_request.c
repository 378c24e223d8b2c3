//  sqs_request: the parameters of a call, from either protocol
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/sqs/sqs_request.h"

#include <inttypes.h>

#include "client/door/sqs/sqs_limits.h"
#include "client/door/sqs/sqs_text.h"
#include "common/text/stint_text.h"

//  Returns true if JSON has more values than any call. The parser would need thirty times
//  the size of such a text in memory.

static bool
s_is_crowded (stint_bytes_t body)
{
    size_t count = 0;
    bool quoted = false;
    for (size_t at = 0; body.size > SQS_VALUES_MAX && at < body.size; at++) {
        uint8_t letter = body.data [at];
        if (letter == '\\')
            at++;
        else if (letter == '"')
            quoted = !quoted;
        else if (!quoted && (letter == ',' || letter == '[' || letter == '{'))
            count++;
    }
    return count > SQS_VALUES_MAX;
}

json_t *
sqs_request_parse (stint_bytes_t body, sqs_fault_t *fault)
{
    json_error_t error;
    if (body.size == 0)
        return json_object ();
    if (s_is_crowded (body)) {
        sqs_fail (fault, SQS_BAD_JSON, "A request has at most %d values.", SQS_VALUES_MAX);
        return NULL;
    }
    json_t *self = json_loadb ((const char *) body.data, body.size, JSON_ALLOW_NUL, &error);
    if (json_is_object (self))
        return self;
    if (self)
        sqs_fail (fault, SQS_BAD_JSON, "The body must be a JSON object, not a list.");
    else
        sqs_fail (fault, SQS_BAD_JSON, "The body is not JSON, at byte %d: %s.",
                  error.position, error.text);
    json_decref (self);
    return NULL;
}

stint_bytes_t
sqs_request_bytes (const json_t *text)
{
    return (stint_bytes_t){(const uint8_t *) json_string_value (text),
                           json_string_length (text)};
}

json_t *
sqs_request_value (const json_t *self, const char *name, json_type type, sqs_fault_t *fault)
{
    json_t *value = json_object_get (self, name);
    if (!value || json_is_null (value))
        return NULL;
    if (json_typeof (value) == type)
        return value;
    //  A form has an empty list or map as an empty text, and PHP an empty map as a list
    if (type != JSON_STRING
        && (json_is_string (value) ? json_string_length (value) == 0
                                   : json_is_array (value) && json_array_size (value) == 0))
        return NULL;
    sqs_fail (fault, SQS_BAD_VALUE, "%s must be %s.", name,
              type == JSON_STRING  ? "a text"
              : type == JSON_ARRAY ? "a list"
                                   : "a map");
    return NULL;
}

const char *
sqs_request_text (const json_t *self, const char *name, sqs_fault_t *fault)
{
    const json_t *value = sqs_request_value (self, name, JSON_STRING, fault);
    if (sqs_text_is_valid (sqs_request_bytes (value)))
        return json_string_value (value);
    sqs_fail (fault, SQS_BAD_VALUE, "%s has a control character, or is not UTF-8.", name);
    return NULL;
}

const char *
sqs_request_need (const json_t *self, const char *name, sqs_fault_t *fault)
{
    const char *text = sqs_request_text (self, name, fault);
    if (text && *text)
        return text;
    sqs_fail (fault, SQS_MISSING, "The request must contain the parameter %s.", name);
    return NULL;
}

json_t *
sqs_request_texts (const json_t *self, const char *name, sqs_fault_t *fault)
{
    json_t *list = sqs_request_value (self, name, JSON_ARRAY, fault);
    for (size_t at = 0; at < json_array_size (list); at++) {
        stint_bytes_t text = sqs_request_bytes (json_array_get (list, at));
        if (!text.data || !sqs_text_is_valid (text)) {
            sqs_fail (fault, SQS_BAD_VALUE, "Element %zu of %s is not a valid text.",
                      at + 1, name);
            return NULL;
        }
    }
    return list;
}

int64_t
sqs_request_count (const json_t *value)
{
    uint64_t number;
    stint_bytes_t text = sqs_request_bytes (value);
    if (json_is_integer (value))
        return json_integer_value (value) < 0 ? -1 : json_integer_value (value);
    return text.size > 0 && stint_text_number (text, INT64_MAX, &number) ? (int64_t) number
                                                                         : -1;
}

int64_t
sqs_request_number (const json_t *self, const char *name, int64_t least, int64_t most,
                    int64_t otherwise, sqs_fault_t *fault)
{
    const json_t *value = json_object_get (self, name);
    if (!value || json_is_null (value))
        return otherwise;
    int64_t number = sqs_request_count (value);
    if (number >= least && number <= most)
        return number;
    sqs_fail (fault, SQS_BAD_VALUE,
              "%s must be a whole number from %" PRId64 " to %" PRId64 ".", name, least,
              most);
    return otherwise;
}
