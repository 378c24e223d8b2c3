//  sqs_request: the parameters of a call, from either protocol
//  SPDX-License-Identifier: MPL-2.0
//
//  The parameters are an object as the JSON protocol has it. In a request that came as a
//  form, numbers are texts. Texts are not checked until they are read, and may have any
//  bytes. A parameter whose value is null is missing.
//
//  A function that finds an error sets `fault`, unless that has an error already, and
//  returns what it returns for a missing parameter. A caller can therefore read all
//  parameters, and look at the fault once. Returned values belong to the request.

#ifndef CLIENT_SQS_REQUEST_H
#define CLIENT_SQS_REQUEST_H

#include <jansson.h>

#include "client/door/sqs/sqs_fault.h"

//  Parses the body of a request in the JSON protocol; no bytes are an empty object. Returns
//  a new object, or null.
json_t *sqs_request_parse (stint_bytes_t body, sqs_fault_t *fault);

//  Returns the bytes of a JSON text; for any other value, no bytes without an address.
stint_bytes_t sqs_request_bytes (const json_t *text);

//  Returns a parameter of this type, or null.
json_t *sqs_request_value (const json_t *self, const char *name, json_type type,
                           sqs_fault_t *fault);

//  Returns a parameter that is valid text for SQS, or null. For sqs_request_need, a missing
//  or empty parameter is an error.
const char *sqs_request_text (const json_t *self, const char *name, sqs_fault_t *fault);
const char *sqs_request_need (const json_t *self, const char *name, sqs_fault_t *fault);

//  Returns a list of valid texts, or null.
json_t *sqs_request_texts (const json_t *self, const char *name, sqs_fault_t *fault);

//  Reads a whole number that is not negative, given as a number or as a text. Returns -1
//  for any other value.
int64_t sqs_request_count (const json_t *value);

//  Returns a parameter from `least` to `most`, or `otherwise` if it is missing.
int64_t sqs_request_number (const json_t *self, const char *name, int64_t least,
                            int64_t most, int64_t otherwise, sqs_fault_t *fault);

#endif
