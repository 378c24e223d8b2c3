//  sqs_form: reads a request in the query protocol
//  SPDX-License-Identifier: MPL-2.0
//
//  The first pass makes an object for each part of a name: "Tag.1.Key" is "Key" in "1" in
//  "Tag". The second pass turns objects with numbers into lists and maps.

#include "client/door/sqs/sqs_form.h"

#include <stdlib.h>

#include "client/door/sqs/sqs_limits.h"
#include "client/door/sqs/sqs_text.h"
#include "common/containers/stint_memory.h"
#include "common/text/stint_text.h"

#define NAME_MAX_BYTES 200  //  Longest name of a field
#define DEPTH_MAX 8         //  Most parts of a name

typedef struct {
    const char *flat;  //  Name in a form
    const char *name;  //  Name in JSON
    const char *key;   //  Member of an element that has its key in a map; null: a list
} collection_t;

static const collection_t s_collections [] = {
    {"SendMessageBatchRequestEntry", "Entries", NULL},
    {"DeleteMessageBatchRequestEntry", "Entries", NULL},
    {"ChangeMessageVisibilityBatchRequestEntry", "Entries", NULL},
    {"AttributeName", "AttributeNames", NULL},
    {"MessageAttributeName", "MessageAttributeNames", NULL},
    {"MessageSystemAttributeName", "MessageSystemAttributeNames", NULL},
    {"TagKey", "TagKeys", NULL},
    {"AWSAccountId", "AWSAccountIds", NULL},
    {"ActionName", "Actions", NULL},
    {"Attribute", "Attributes", "Name"},
    {"Tags", "Tags", "Key"},
    {"Tag", "Tags", "Key"},
    {"MessageAttribute", "MessageAttributes", "Name"},
    {"MessageSystemAttribute", "MessageSystemAttributes", "Name"},
};

void
sqs_form_next (stint_bytes_t *form, stint_bytes_t *name, stint_bytes_t *value)
{
    const uint8_t *end = memchr (form->data, '&', form->size);
    stint_bytes_t field = {form->data, end ? (size_t) (end - form->data) : form->size};
    const uint8_t *equals = memchr (field.data, '=', field.size);
    *name =
        (stint_bytes_t){field.data, equals ? (size_t) (equals - field.data) : field.size};
    *value = stint_text_skip (field, name->size + (equals != NULL));
    *form = stint_text_skip (*form, field.size + (end != NULL));
}

//  ---------------------------------------------------------------------------------
//  The first pass

//  Puts a text at the place that a name with dots describes. Returns false if the name has
//  too many parts, or the place is taken.

static bool
s_put (json_t *object, const char *name, stint_bytes_t text)
{
    const char *dot;
    for (int depth = 1; (dot = strchr (name, '.')); name = dot + 1) {
        json_t *inner = json_object_getn (object, name, (size_t) (dot - name));
        if (!inner) {
            inner = json_object ();
            json_object_setn_new_nocheck (object, name, (size_t) (dot - name), inner);
        }
        if (!json_is_object (inner) || ++depth > DEPTH_MAX)
            return false;
        object = inner;
    }
    if (json_object_get (object, name))
        return false;
    json_object_set_new_nocheck (
        object, name, json_stringn_nocheck ((const char *) text.data, text.size));
    return true;
}

static bool
s_read_field (json_t *self, stint_bytes_t *form, stint_writer_t *plain, sqs_fault_t *fault)
{
    char name [NAME_MAX_BYTES + 1];
    stint_bytes_t escaped, value;
    sqs_form_next (form, &escaped, &value);
    plain->size = 0;
    if (escaped.size == 0)
        return true;
    if (escaped.size > NAME_MAX_BYTES || !sqs_text_unescape (plain, escaped))
        return sqs_fail (fault, SQS_BAD_FORM,
                         "The body is not a form. A request in JSON needs the header "
                         "X-Amz-Target.");
    stint_text_copy_line (name, sizeof name, stint_writer_bytes (plain));
    plain->size = 0;
    if (!sqs_text_unescape (plain, value))
        return sqs_fail (fault, SQS_BAD_FORM,
                         "The value of %s has a %% without two hexadecimal digits; write "
                         "it as %%25.",
                         name);
    return s_put (self, name, stint_writer_bytes (plain))
           || sqs_fail (fault, SQS_BAD_FORM,
                        "The form has the field %s twice, or its name has too many dots.",
                        name);
}

//  ---------------------------------------------------------------------------------
//  The second pass

typedef struct {
    uint64_t number;  //  Number in the name of the field
    json_t *value;    //  The element
} element_t;

static int
s_compare (const void *one, const void *other)
{
    const element_t *left = one, *right = other;
    return (left->number > right->number) - (left->number < right->number);
}

//  Returns a new list of the members of an object, in the order of the numbers that are
//  their names. Any other value is the only element of the list.

static json_t *
s_list (json_t *numbered)
{
    size_t count = 0;
    const char *name;
    json_t *value, *list = json_array ();
    element_t *elements = stint_make (json_object_size (numbered) + 1, sizeof *elements);
    json_object_foreach (numbered, name, value)
    {
        elements [count].value = value;
        count +=
            stint_text_number (stint_bytes_of (name), UINT32_MAX, &elements [count].number);
    }
    if (count == 0)
        json_array_append (list, numbered);
    qsort (elements, count, sizeof *elements, s_compare);
    for (size_t at = 0; at < count; at++)
        json_array_append (list, elements [at].value);
    free (elements);
    return list;
}

//  Returns a new map of the elements of a list.

static json_t *
s_map (const json_t *list, const collection_t *collection, sqs_fault_t *fault)
{
    json_t *map = json_object ();
    for (size_t at = 0; at < json_array_size (list); at++) {
        const json_t *pair = json_array_get (list, at);
        const char *key = sqs_request_text (pair, collection->key, fault);
        json_t *value = json_object_get (pair, "Value");
        if (!key || !value)
            sqs_fail (fault, SQS_MISSING, "Each %s needs a %s and a Value.",
                      collection->flat, collection->key);
        else if (json_object_get (map, key))
            sqs_fail (fault, SQS_BAD_VALUE, "The %s \"%.80s\" is given twice.",
                      collection->flat, key);
        else
            json_object_set (map, key, value);
    }
    return map;
}

static void
s_collect (json_t *object, sqs_fault_t *fault)
{
    for (size_t at = 0; at < sizeof s_collections / sizeof s_collections [0]; at++) {
        const collection_t *collection = &s_collections [at];
        json_t *flat = json_object_get (object, collection->flat);
        if (!flat)
            continue;
        //  An empty list or map is a field without a value
        bool empty = json_is_string (flat) && json_string_length (flat) == 0;
        json_t *list = empty ? json_array () : s_list (flat);
        json_t *whole =
            collection->key ? s_map (list, collection, fault) : json_incref (list);
        json_decref (list);
        json_object_del (object, collection->flat);
        json_object_set_new (object, collection->name, whole);
    }
}

json_t *
sqs_form_parse (stint_bytes_t form, sqs_fault_t *fault)
{
    json_t *self = json_object ();
    stint_writer_t plain = {NULL, 0, 0};
    for (int count = 0; form.size > 0 && s_read_field (self, &form, &plain, fault); count++)
        if (count == SQS_VALUES_MAX) {
            sqs_fail (fault, SQS_BAD_FORM, "A request has at most %d values.",
                      SQS_VALUES_MAX);
            break;
        }
    stint_writer_clear (&plain);
    s_collect (self, fault);
    json_t *entries = json_object_get (self, "Entries");
    for (size_t at = 0; at < json_array_size (entries); at++)
        s_collect (json_array_get (entries, at), fault);
    if (!fault->error)
        return self;
    json_decref (self);
    return NULL;
}
