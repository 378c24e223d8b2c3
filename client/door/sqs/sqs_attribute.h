//  sqs_attribute: the attributes of a message
//  SPDX-License-Identifier: MPL-2.0
//
//  Attributes are an object as the JSON protocol has it:
//
//      {"size": {"DataType": "Number.int", "StringValue": "7"},
//       "mark": {"DataType": "Binary", "BinaryValue": "AAE="}}

#ifndef CLIENT_SQS_ATTRIBUTE_H
#define CLIENT_SQS_ATTRIBUTE_H

#include "client/door/sqs/sqs_answer.h"
#include "client/door/sqs/sqs_request.h"
#include "client/door/sqs/sqs_text.h"

//  Checks attributes from outside, which may be null, and adds their bytes to *size.
//  Returns a new object without unknown members; or null if there is no attribute, or with
//  an error in `fault`. All other functions need such an object.
json_t *sqs_attribute_check (json_t *given, size_t *size, sqs_fault_t *fault);

//  Returns a new object with the attributes that a list of names asks for: "All", ".*", a
//  name, or a prefix of names up to a dot, as in "bar.*". Both arguments may be null.
json_t *sqs_attribute_select (json_t *attributes, const json_t *names);

//  Computes the checksum that clients compare, as "Calculating the MD5 message digest for
//  message attributes" in the guide of SQS defines it. Returns it, or null if there is no
//  attribute.
const char *sqs_attribute_md5 (json_t *attributes, char digits [SQS_MD5_SIZE]);

//  Adds the attributes and their checksum to a received message, if there are any.
void sqs_attribute_write (json_t *attributes, sqs_answer_t *answer);

#endif
