//  sqs_receipt: receipt handles, ids and sequence numbers of messages
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/sqs/sqs_receipt.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

//  Writes a number with at least `width` digits, and returns their end. Each message needs
//  a dozen numbers, for which snprintf would take a twentieth of the door's time.

static char *
s_put (char *to, uint64_t number, unsigned base, size_t width)
{
    char digits [20];
    size_t count = 0;
    for (; number > 0 || count < width; number /= base)
        digits [count++] = "0123456789abcdef" [number % base];
    while (count > 0)
        *to++ = digits [--count];
    return to;
}

const char *
sqs_receipt_write (const sqs_receipt_t *self, const char *queue,
                   char handle [SQS_RECEIPT_SIZE])
{
    char *to = stpcpy (s_put (handle, self->id, 10, 1), "-");
    to = stpcpy (s_put (to, self->fence, 10, 1), "-");
    to = stpcpy (s_put (to, self->received_s, 10, 1), "-");
    uint32_t sum = XXH32 (handle, (size_t) (to - handle), XXH32 (queue, strlen (queue), 0));
    *s_put (to, sum, 16, 8) = 0;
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
    char *to = stpcpy (s_put (uuid, (uint32_t) salt, 16, 8), "-");
    to = stpcpy (s_put (to, salt >> 32 & 0xffff, 16, 4), "-4");
    to = stpcpy (s_put (to, number / low / 1000 % 1000, 10, 3), "-8");
    to = stpcpy (s_put (to, number / low % 1000, 10, 3), "-");
    *s_put (to, number % low, 10, 12) = 0;
    return uuid;
}

const char *
sqs_receipt_sequence (uint64_t id, char digits [SQS_UUID_SIZE])
{
    snprintf (digits, SQS_UUID_SIZE, "1%019" PRIu64, id);
    return digits;
}
