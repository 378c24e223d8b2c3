//  sqs_fault: the errors of SQS, with the codes that clients act on
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/sqs/sqs_fault.h"

#include <stdarg.h>
#include <stdio.h>

#include "client/door/sqs/sqs_text.h"
#include "common/text/stint_text.h"

#define ROW(constant, status, name, code) {status, name, code},

static const sqs_error_row_t s_rows [] = {{200, "", ""}, SQS_ERRORS (ROW)};

const sqs_error_row_t *
sqs_fault_row (const sqs_fault_t *self)
{
    return &s_rows [self->error];
}

bool
sqs_fail (sqs_fault_t *self, sqs_error_t error, const char *format, ...)
{
    if (self->error)
        return false;
    va_list arguments;
    va_start (arguments, format);
    vsnprintf (self->text, sizeof self->text, format, arguments);
    va_end (arguments);
    self->error = error;
    stint_bytes_t text = stint_bytes_of (self->text);
    for (size_t at = sqs_text_span (text); at < text.size;
         at += sqs_text_span (stint_text_skip (text, at)))
        self->text [at] = '?';
    return false;
}
