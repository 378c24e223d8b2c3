//  fuzz_sqs_receipt: a text as a receipt handle, and as the address of a queue
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/sqs/sqs_receipt.h"
#include "common/containers/stint_memory.h"
#include "tests/fuzz/draw_sqs.h"
#include "tests/fuzz/fuzz.h"

int
fuzz_sqs_receipt (const uint8_t *data, size_t size)
{
    char handle [SQS_RECEIPT_SIZE], group [SQS_GROUP_SIZE], name [SQS_NAME_SIZE] = "q";
    sqs_receipt_t receipt, again;
    sqs_fault_t fault = {SQS_FINE, ""};
    char *text = stint_copy_part (size > 0 ? (const char *) data : "", size);
    if (!sqs_receipt_read (&receipt, name, text, &fault))
        draw_sqs_fault (&fault);
    if (sqs_queue_name (text, name))
        must (stint_wire_name_valid (stint_bytes_of (sqs_queue_group (name, group))),
              "\"%s\" is no queue", name);
    //  The numbers of any text make a handle that has them
    receipt.id |= 1;
    must (
        sqs_receipt_read (&again, name, sqs_receipt_write (&receipt, name, handle), &fault)
            && memcmp (&receipt, &again, sizeof receipt) == 0,
        "\"%s\" is not read as it was written", handle);
    free (text);
    return 0;
}
