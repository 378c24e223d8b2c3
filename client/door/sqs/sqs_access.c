//  sqs_access: decides from the head of a request whether the door reads its body
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/sqs/sqs_access.h"

#include "client/door/sqs/sqs_limits.h"
#include "client/shared/http/web_access.h"
#include "common/text/stint_text.h"

#define KEYS "Start the door with --sqs-keys."

static bool
s_admit_local (const sqs_head_t *head, bool trusted, sqs_fault_t *fault)
{
    if (!trusted)
        return sqs_fail (
            fault, SQS_DENIED,
            "A door without keys serves only its own user, and this connection "
            "is that of another one, or is closed already. " KEYS);
    if (!web_access_is_local_host (sqs_head_find (head, "Host")))
        return sqs_fail (fault, SQS_DENIED,
                         "A door without keys answers only as localhost, 127.0.0.1 or "
                         "[::1]. " KEYS);
    for (const char *const *name = web_access_proxy_headers; *name; name++)
        if (sqs_head_find (head, *name))
            return sqs_fail (fault, SQS_DENIED,
                             "A door without keys refuses requests that come through a "
                             "proxy, as the header %s shows. " KEYS,
                             *name);
    return true;
}

bool
sqs_access_admit (const sqs_head_t *head, bool keyed, bool trusted, int64_t wall_s,
                  sqs_signature_t *signature, sqs_fault_t *fault)
{
    uint64_t size;
    const char *host = sqs_head_find (head, "Host");
    const char *length = sqs_head_find (head, "Content-Length");
    if (sqs_head_find (head, "Origin") || strcmp (head->method, "OPTIONS") == 0)
        return sqs_fail (fault, SQS_DENIED, "Pages in a browser cannot use this door.");
    if (strcmp (head->method, "POST") != 0)
        return sqs_fail (
            fault, SQS_BAD_METHOD,
            "This is the door of stint for clients of SQS. It takes only POST.");
    if (!host || !sqs_text_is_word (host, SQS_LETTERS ".:[]", SQS_HOST_MAX))
        return sqs_fail (fault, SQS_BAD_VALUE,
                         "The header Host must have the name or the address of the door.");
    if ((!keyed && !s_admit_local (head, trusted, fault))
        || !sqs_signature_read (signature, sqs_head_find (head, "Authorization"), fault)
        || (keyed && !sqs_signature_admit (signature, head, wall_s, fault)))
        return false;
    return !length || stint_text_number (stint_bytes_of (length), SQS_REQUEST_MAX, &size)
           || sqs_fail (fault, SQS_TOO_LARGE,
                        "A request has at most %zu bytes, and its messages at most %d.",
                        SQS_REQUEST_MAX, SQS_MESSAGE_MAX);
}
