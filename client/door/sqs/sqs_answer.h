//  sqs_answer: writes the answer to a call, in JSON or in XML
//  SPDX-License-Identifier: MPL-2.0
//
//  A call describes its answer once, as values in structures, lists and maps. JSON has a
//  name for a whole list or map; XML repeats a name for each element:
//
//      list       "QueueUrls": ["a", "b"]    <QueueUrl>a</QueueUrl><QueueUrl>b</QueueUrl>
//      map        "Tags": {"k": "v"}         <Tag><Key>k</Key><Value>v</Value></Tag>
//
//  All texts must be valid for SQS (sqs_text.h). Names of open containers are borrowed.

#ifndef CLIENT_SQS_ANSWER_H
#define CLIENT_SQS_ANSWER_H

#include "client/door/sqs/sqs_fault.h"
#include "common/proto/stint_pack.h"

#define SQS_ANSWER_DEPTH 6  //  Most open containers

//  An open structure, list or map.

typedef struct {
    const char *name;     //  Name of a structure
    const char *element;  //  Name of each element in XML; null: a structure
    const char *key;      //  Name of each key in XML; null: not a map
    bool filled;          //  It has a value
} sqs_level_t;

typedef struct {
    stint_writer_t out;                     //  The answer so far; the owner frees it
    bool json;                              //  JSON, not XML
    bool has_result;                        //  The call has a result
    const char *action;                     //  Name of the call
    sqs_level_t levels [SQS_ANSWER_DEPTH];  //  Open containers; the first one is the result
    size_t depth;                           //  Index of the innermost one
} sqs_answer_t;

//  Begins the answer to a call, after `json` was set. Only a call with a result adds
//  values.
void sqs_answer_begin (sqs_answer_t *self, const char *action, bool has_result);

//  Add a value. Its name is a member of a structure, or a key of a map, or null in a list.
//  sqs_answer_text adds nothing for a null text. sqs_answer_digits writes a number as a
//  text, and sqs_answer_literal a number or a truth value that has no quotes in JSON.
void sqs_answer_bytes (sqs_answer_t *self, const char *name, stint_bytes_t text);
void sqs_answer_text (sqs_answer_t *self, const char *name, const char *text);
void sqs_answer_digits (sqs_answer_t *self, const char *name, uint64_t number);
void sqs_answer_number (sqs_answer_t *self, const char *name, uint64_t number);
void sqs_answer_literal (sqs_answer_t *self, const char *name, const char *text);

//  Open a structure, whose name is that of any value; or a list or a map, as a member of a
//  structure. sqs_answer_close closes the innermost container.
void sqs_answer_open (sqs_answer_t *self, const char *name);
void sqs_answer_list (sqs_answer_t *self, const char *name, const char *element);
void sqs_answer_map (sqs_answer_t *self, const char *name, const char *element,
                     const char *key);
void sqs_answer_close (sqs_answer_t *self);

//  Ends the answer. If `fault` has an error, the error replaces all that was written; the
//  answer then need not have been begun.
void sqs_answer_end (sqs_answer_t *self, const sqs_fault_t *fault, const char *request_id);

#endif
