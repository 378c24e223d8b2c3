//  fuzz_sqs_json: the body of a request of SQS in the JSON protocol
//  SPDX-License-Identifier: MPL-2.0

#include <stdlib.h>

#include "client/door/sqs/sqs_request.h"
#include "tests/fuzz/draw_sqs.h"
#include "tests/fuzz/fuzz.h"

int
fuzz_sqs_json (const uint8_t *data, size_t size)
{
    sqs_fault_t fault = {SQS_FINE, ""};
    uint8_t *body = fuzz_copy (data, size);
    json_t *request = sqs_request_parse ((stint_bytes_t){body, size}, &fault);
    free (body);
    draw_sqs_request (request, &fault);
    return 0;
}
