//  fuzz_sqs_head: the first line and the headers of a request of SQS, with its signature
//  SPDX-License-Identifier: MPL-2.0
//
//  The lines of an input are the method, the target, and headers as NAME:VALUE. A request
//  that is admitted must match the signature that is computed for it, and must not match it
//  with another body or secret.

#include "client/door/sqs/sqs_access.h"
#include "common/containers/stint_memory.h"
#include "tests/fuzz/draw_sqs.h"
#include "tests/fuzz/fuzz.h"

#define WALL_S 1798200000  //  20261225T120000Z

static void
s_check (sqs_signature_t *signature, const sqs_head_t *head)
{
    char digits [SQS_SHA256_SIZE];
    sqs_fault_t fault = {SQS_FINE, ""};
    stint_bytes_t body = stint_bytes_of ("body");
    must (!sqs_signature_check (signature, head, body, "secret", &fault),
          "a forged signature");
    sqs_signature_compute (signature, head, body, "secret", digits);
    signature->signature = stint_bytes_of (digits);
    must (sqs_signature_check (signature, head, body, "secret", &fault),
          "it does not match");
    must (!sqs_signature_check (signature, head, stint_bytes_of (""), "secret", &fault)
              && !sqs_signature_check (signature, head, body, "other", &fault),
          "it matches too much");
}

int
fuzz_sqs_head (const uint8_t *data, size_t size)
{
    sqs_header_t headers [SQS_HEADERS_MAX];
    char *lines [SQS_HEADERS_MAX + 2];
    char *text = stint_copy_part (size > 0 ? (const char *) data : "", size), *rest = text;
    size_t count = 0;
    for (; count < 2 || (rest && count < SQS_HEADERS_MAX + 2); count++)
        lines [count] = stint_copy (rest ? strsep (&rest, "\n") : "");
    for (size_t at = 2; at < count; at++) {
        char *value = lines [at];
        headers [at - 2].name = strsep (&value, ":");
        headers [at - 2].value = value ? value : "";
    }
    sqs_head_t head = {lines [0], lines [1], headers, count - 2};
    for (int keyed = 0; keyed < 2; keyed++) {
        sqs_signature_t signature;
        sqs_fault_t fault = {SQS_FINE, ""};
        if (!sqs_access_admit (&head, keyed, true, WALL_S, &signature, &fault))
            draw_sqs_fault (&fault);
        else if (keyed)
            s_check (&signature, &head);
        must (fault.error || !sqs_head_find (&head, "origin"), "a page is admitted");
    }
    while (count-- > 0)
        free (lines [count]);
    free (text);
    return 0;
}
