//  sqs_fault: the errors of SQS, with the codes that clients act on
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_SQS_FAULT_H
#define CLIENT_SQS_FAULT_H

#include "common/stint.h"

#define SQS_OLD "AWS.SimpleQueueService."  //  Beginning of most codes of the query protocol

//  Columns: the constant, the status of HTTP, the name in the JSON protocol, and the code
//  in the query protocol, which an answer in JSON repeats in a header.

#define SQS_ERRORS(ERROR)                                                                  \
    ERROR (NO_QUEUE, 400, "QueueDoesNotExist", SQS_OLD "NonExistentQueue")                 \
    ERROR (QUEUE_EXISTS, 400, "QueueNameExists", "QueueAlreadyExists")                     \
    ERROR (NO_RESOURCE, 404, "ResourceNotFoundException", "ResourceNotFoundException")     \
    ERROR (BAD_VALUE, 400, "InvalidParameterValueException", "InvalidParameterValue")      \
    ERROR (MISSING, 400, "MissingRequiredParameterException", "MissingParameter")          \
    ERROR (BAD_CONTENTS, 400, "InvalidMessageContents", "InvalidMessageContents")          \
    ERROR (BAD_ATTRIBUTE, 400, "InvalidAttributeName", "InvalidAttributeName")             \
    ERROR (BAD_SETTING, 400, "InvalidAttributeValue", "InvalidAttributeValue")             \
    ERROR (BAD_RECEIPT, 400, "ReceiptHandleIsInvalid", "ReceiptHandleIsInvalid")           \
    ERROR (NOT_IN_FLIGHT, 400, "MessageNotInflight", SQS_OLD "MessageNotInflight")         \
    ERROR (BATCH_EMPTY, 400, "EmptyBatchRequest", SQS_OLD "EmptyBatchRequest")             \
    ERROR (BATCH_MANY, 400, "TooManyEntriesInBatchRequest",                                \
           SQS_OLD "TooManyEntriesInBatchRequest")                                         \
    ERROR (BATCH_LONG, 400, "BatchRequestTooLong", SQS_OLD "BatchRequestTooLong")          \
    ERROR (BATCH_SAME, 400, "BatchEntryIdsNotDistinct",                                    \
           SQS_OLD "BatchEntryIdsNotDistinct")                                             \
    ERROR (BATCH_ID, 400, "InvalidBatchEntryId", SQS_OLD "InvalidBatchEntryId")            \
    ERROR (OVER_LIMIT, 403, "OverLimit", "OverLimit")                                      \
    ERROR (UNSUPPORTED, 400, "UnsupportedOperation", SQS_OLD "UnsupportedOperation")       \
    ERROR (BAD_ACTION, 400, "InvalidAction", "InvalidAction")                              \
    ERROR (NO_ACTION, 400, "MissingAction", "MissingAction")                               \
    ERROR (BAD_JSON, 400, "SerializationException", "SerializationException")              \
    ERROR (BAD_FORM, 400, "MalformedQueryString", "MalformedQueryString")                  \
    ERROR (TOO_LARGE, 413, "RequestEntityTooLarge", "RequestEntityTooLarge")               \
    ERROR (BAD_METHOD, 405, "MethodNotAllowed", "MethodNotAllowed")                        \
    ERROR (UNSIGNED, 403, "MissingAuthenticationToken", "MissingAuthenticationToken")      \
    ERROR (INCOMPLETE, 400, "IncompleteSignature", "IncompleteSignature")                  \
    ERROR (NO_KEY, 403, "InvalidClientTokenId", "InvalidClientTokenId")                    \
    ERROR (BAD_SIGNATURE, 403, "SignatureDoesNotMatch", "SignatureDoesNotMatch")           \
    ERROR (EXPIRED, 400, "RequestExpired", "RequestExpired")                               \
    ERROR (DENIED, 403, "AccessDeniedException", "AccessDenied")                           \
    ERROR (UNAVAILABLE, 503, "ServiceUnavailable", "ServiceUnavailable")

#define SQS_ERROR_CONSTANT(constant, ...) SQS_##constant,

typedef enum {
    SQS_FINE,
    SQS_ERRORS (SQS_ERROR_CONSTANT)
} sqs_error_t;

//  A row of the table above.

typedef struct {
    unsigned status;   //  Status of HTTP; from 500 on, the sender is not at fault
    const char *name;  //  Name in the JSON protocol
    const char *code;  //  Code in the query protocol
} sqs_error_row_t;

//  The first error of a call, or of one entry of a batch. Zeroed: none.

typedef struct {
    sqs_error_t error;  //  Kind of the error
    char text [512];    //  What is wrong and what to do; valid text for SQS
} sqs_fault_t;

//  Returns the row of an error.
const sqs_error_row_t *sqs_fault_row (const sqs_fault_t *self);

//  Sets an error unless there is one already. Bytes that SQS does not allow in a text
//  become question marks. Returns false.
bool sqs_fail (sqs_fault_t *self, sqs_error_t error, const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));

#endif
