//  sqs_receipt: receipt handles, ids and sequence numbers of messages
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/sqs/sqs_receipt.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

const char *
sqs_receipt_write (const sqs_receipt_t *self, const char *queue,
                   char handle [SQS_RECEIPT_SIZE])
{
    size_t size =
        (size_t) snprintf (handle, SQS_RECEIPT_SIZE, "%" PRIu64 "-%" PRIu64 "-%" PRIu64 "-",
                           self->id, self->fence, self->received_s);
    uint32_t sum = XXH32 (handle, size, XXH32 (queue, strlen (queue), 0));
    snprintf (handle + size, SQS_RECEIPT_SIZE - size, "%08" PRIx32, sum);
    return handle;
}

bool
sqs_receipt_read (sqs_receipt_t *self, const char *queue, const char *handle,
                  sqs_fault_t *fault)
{
    char written [SQS_RECEIPT_SIZE], *end;
    self->id = strtoull (handle, &end, 10);
    self->fence = strtoull (end + (*end == '-'), &end, 10);
    self->received_s = strtoull (end + (*end == '-'), &end, 10);
    return (self->id > 0 && strcmp (sqs_receipt_write (self, queue, written), handle) == 0)
           || sqs_fail (fault, SQS_BAD_RECEIPT,
                        "\"%.100s\" is not a receipt handle of the queue \"%s\". Pass the "
                        "ReceiptHandle from ReceiveMessage.",
                        handle, queue);
}

const char *
sqs_receipt_uuid (uint64_t salt, uint64_t number, char uuid [SQS_UUID_SIZE])
{
    const uint64_t low = 1000000000000;
    snprintf (uuid, SQS_UUID_SIZE, "%08" PRIx32 "-%04x-4%03u-8%03u-%012" PRIu64,
              (uint32_t) salt, (unsigned) (salt >> 32 & 0xffff),
              (unsigned) (number / low / 1000 % 1000), (unsigned) (number / low % 1000),
              number % low);
    return uuid;
}

const char *
sqs_receipt_sequence (uint64_t id, char digits [SQS_UUID_SIZE])
{
    snprintf (digits, SQS_UUID_SIZE, "1%019" PRIu64, id);
    return digits;
}
