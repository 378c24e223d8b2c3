//  sqs_form: reads a request in the query protocol
//  SPDX-License-Identifier: MPL-2.0
//
//  The query protocol sends a form, and writes lists and maps as names with numbers.
//  For example, the form
//
//      AttributeName.1=All&Tag.1.Key=team&Tag.1.Value=blue
//
//  has the parameters that the JSON protocol writes as
//
//      {"AttributeNames": ["All"], "Tags": {"team": "blue"}}
//
//  A list with one element may lack the number, as in examples of Amazon's manual.

#ifndef CLIENT_SQS_FORM_H
#define CLIENT_SQS_FORM_H

#include "client/door/sqs/sqs_request.h"

//  Returns the parameters of a form as a new object for the functions of sqs_request.h, or
//  null with an error in `fault`.
json_t *sqs_form_parse (stint_bytes_t form, sqs_fault_t *fault);

//  Removes the first field from a form that is not empty, and sets its name and its value,
//  which are still escaped.
void sqs_form_next (stint_bytes_t *form, stint_bytes_t *name, stint_bytes_t *value);

#endif
