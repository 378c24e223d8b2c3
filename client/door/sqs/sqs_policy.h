//  sqs_policy: the statements that AddPermission and RemovePermission keep in a Policy
//  SPDX-License-Identifier: MPL-2.0
//
//  The door stores a policy for the tools that manage one. Only keys give rights.

#ifndef CLIENT_SQS_POLICY_H
#define CLIENT_SQS_POLICY_H

#include "client/door/sqs/sqs_request.h"

//  Add or remove the statement that a request describes, in the record of the queue with
//  this ARN. Return false with an error in `fault`.
bool sqs_policy_add (json_t *record, const char *arn, const json_t *request,
                     sqs_fault_t *fault);
bool sqs_policy_remove (json_t *record, const json_t *request, sqs_fault_t *fault);

#endif
