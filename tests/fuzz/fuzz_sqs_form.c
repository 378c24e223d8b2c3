//  fuzz_sqs_form: the body of a request of SQS in the query protocol
//  SPDX-License-Identifier: MPL-2.0

#include <stdlib.h>

#include "client/door/sqs/sqs_form.h"
#include "tests/fuzz/draw_sqs.h"
#include "tests/fuzz/fuzz.h"

int
fuzz_sqs_form (const uint8_t *data, size_t size)
{
    sqs_fault_t fault = {SQS_FINE, ""};
    uint8_t *body = fuzz_copy (data, size);
    json_t *request = sqs_form_parse ((stint_bytes_t){body, size}, &fault);
    free (body);
    draw_sqs_request (request, &fault);
    return 0;
}
