//  sqs_attribute: the attributes of a message
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/sqs/sqs_attribute.h"

#include <stdlib.h>
#include <strings.h>

#include "client/door/sqs/sqs_limits.h"
#include "common/text/stint_text.h"

#define NAME_MAX_BYTES 256  //  Longest name or type
#define DIGITS "0123456789"

//  Amazon's manual names only letters of ASCII, but SQS also takes U+00C0 to U+017F.

static bool
s_is_name (const char *name)
{
    uint32_t code;
    stint_bytes_t rest = stint_bytes_of (name);
    while (rest.size > 0) {
        rest = stint_text_skip (rest, stint_text_take (rest, &code));
        if (code < 0x80 ? !strchr (SQS_LETTERS ".", (int) code)
                        : code < 0xc0 || code > 0x17f)
            return false;
    }
    return *name && strlen (name) <= NAME_MAX_BYTES && *name != '.'
           && name [strlen (name) - 1] != '.' && !strstr (name, "..")
           && strncasecmp (name, "AWS.", 4) != 0 && strncasecmp (name, "Amazon.", 7) != 0;
}

//  Returns true if a type is this one of the three, with or without a label behind a dot.

static bool
s_is_type (const char *type, const char *basic)
{
    size_t size = strlen (basic);
    return strncmp (type, basic, size) == 0 && (!type [size] || type [size] == '.');
}

//  Returns true for a decimal number, which may have a sign, a fraction and an exponent.

static bool
s_is_number (const char *text)
{
    char *end;
    (void) strtod (text, &end);
    return !*end && !text [strspn (text, DIGITS "+-.eE")];
}

//  Returns a binary value in base64 without blanks, as a new text; null if it is invalid.

static json_t *
s_check_binary (const char *text, size_t *size)
{
    stint_writer_t bytes = {NULL, 0, 0}, again = {NULL, 0, 0};
    json_t *value = NULL;
    if (sqs_text_decode (&bytes, stint_bytes_of (text)) && bytes.size > 0) {
        sqs_text_encode (&again, stint_writer_bytes (&bytes));
        value = json_stringn_nocheck ((const char *) again.data, again.size);
    }
    *size += bytes.size;
    stint_writer_clear (&bytes);
    stint_writer_clear (&again);
    return value;
}

//  Adds one attribute to `checked`. Returns null, or what is wrong with the attribute.

static const char *
s_check_one (json_t *checked, const char *name, const json_t *given, size_t *size)
{
    sqs_fault_t inner = {SQS_FINE, ""};
    const char *type = sqs_request_text (given, "DataType", &inner);
    if (!s_is_name (name))
        return "has an invalid name: use up to 256 of A-Z a-z 0-9 _ - and single dots "
               "within, and do not begin with AWS. or Amazon.";
    bool binary = type && s_is_type (type, "Binary");
    if (!type || strlen (type) > NAME_MAX_BYTES
        || (!binary && !s_is_type (type, "String") && !s_is_type (type, "Number")))
        return "needs the DataType String, Number or Binary, which a dot and a label may "
               "follow.";
    const char *member = binary ? "BinaryValue" : "StringValue";
    const char *text = sqs_request_text (given, member, &inner);
    if (inner.error)
        return "has a value with a control character, or one that is not text.";
    if (!text || !*text)
        return binary ? "needs a BinaryValue that is not empty."
                      : "needs a StringValue that is not empty.";
    if (s_is_type (type, "Number") && !s_is_number (text))
        return "has the type Number, but its value is not a number.";
    json_t *value = binary ? s_check_binary (text, size) : json_string_nocheck (text);
    if (!value)
        return "has a BinaryValue that is not base64.";
    *size += strlen (name) + strlen (type) + (binary ? 0 : strlen (text));
    json_object_set_new (checked, name,
                         json_pack ("{ssso}", "DataType", type, member, value));
    return NULL;
}

json_t *
sqs_attribute_check (json_t *given, size_t *size, sqs_fault_t *fault)
{
    const char *name;
    json_t *attribute;
    if (json_object_size (given) > SQS_ATTRIBUTES_MAX)
        sqs_fail (fault, SQS_BAD_VALUE, "The message has %zu attributes; %d are allowed.",
                  json_object_size (given), SQS_ATTRIBUTES_MAX);
    if (json_object_size (given) == 0 || fault->error)
        return NULL;
    json_t *checked = json_object ();
    json_object_foreach (given, name, attribute)
    {
        const char *wrong = s_check_one (checked, name, attribute, size);
        if (wrong) {
            sqs_fail (fault, SQS_BAD_VALUE, "The message attribute \"%.80s\" %s", name,
                      wrong);
            json_decref (checked);
            return NULL;
        }
    }
    return checked;
}

static bool
s_matches (const char *pattern, const char *name)
{
    size_t size = strlen (pattern);
    if (strcmp (pattern, "All") == 0 || strcmp (pattern, "*") == 0
        || strcmp (pattern, ".*") == 0)
        return true;
    if (size >= 2 && strcmp (pattern + size - 2, ".*") == 0)
        return strncmp (pattern, name, size - 1) == 0;
    return strcmp (pattern, name) == 0;
}

json_t *
sqs_attribute_select (json_t *attributes, const json_t *names)
{
    const char *name;
    json_t *attribute, *selected = json_object ();
    json_object_foreach (attributes, name, attribute)
    {
        for (size_t at = 0; at < json_array_size (names); at++)
            if (s_matches (json_string_value (json_array_get (names, at)), name))
                json_object_set (selected, name, attribute);
    }
    return selected;
}

//  Appends bytes behind their number, which has four octets, the most significant first.

static void
s_add_counted (stint_writer_t *out, stint_bytes_t bytes)
{
    uint32_t size = htobe32 ((uint32_t) bytes.size);
    stint_write_raw (out, (stint_bytes_t){(const uint8_t *) &size, sizeof size});
    stint_write_raw (out, bytes);
}

static int
s_compare (const void *one, const void *other)
{
    return strcmp (*(const char *const *) one, *(const char *const *) other);
}

const char *
sqs_attribute_md5 (json_t *attributes, char digits [SQS_MD5_SIZE])
{
    const char *name, *names [SQS_ATTRIBUTES_MAX + 1];
    json_t *attribute;
    size_t count = 0;
    stint_writer_t out = {NULL, 0, 0}, bytes = {NULL, 0, 0};
    json_object_foreach (attributes, name, attribute)
    {
        assert (count < sizeof names / sizeof names [0]);
        names [count++] = name;
    }
    if (count == 0)
        return NULL;
    qsort (names, count, sizeof names [0], s_compare);
    for (size_t at = 0; at < count; at++) {
        attribute = json_object_get (attributes, names [at]);
        const json_t *text = json_object_get (attribute, "StringValue");
        const uint8_t kind = text ? 1 : 2;
        s_add_counted (&out, stint_bytes_of (names [at]));
        s_add_counted (&out, sqs_request_bytes (json_object_get (attribute, "DataType")));
        stint_write_raw (&out, (stint_bytes_t){&kind, 1});
        bytes.size = 0;
        if (!text)
            sqs_text_decode (
                &bytes, sqs_request_bytes (json_object_get (attribute, "BinaryValue")));
        s_add_counted (&out, text ? sqs_request_bytes (text) : stint_writer_bytes (&bytes));
    }
    sqs_text_md5 (stint_writer_bytes (&out), digits);
    stint_writer_clear (&out);
    stint_writer_clear (&bytes);
    return digits;
}

void
sqs_attribute_write (json_t *attributes, sqs_answer_t *answer)
{
    char digits [SQS_MD5_SIZE];
    const char *name, *member;
    json_t *attribute, *value;
    if (!sqs_attribute_md5 (attributes, digits))
        return;
    sqs_answer_text (answer, "MD5OfMessageAttributes", digits);
    sqs_answer_map (answer, "MessageAttributes", "MessageAttribute", "Name");
    json_object_foreach (attributes, name, attribute)
    {
        sqs_answer_open (answer, name);
        json_object_foreach (attribute, member, value)
        {
            sqs_answer_bytes (answer, member, sqs_request_bytes (value));
        }
        sqs_answer_close (answer);
    }
    sqs_answer_close (answer);
}
