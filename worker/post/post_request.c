//  post_request: the headers that describe and sign a task for a web application
//  SPDX-License-Identifier: MPL-2.0

#include "worker/post/post_request.h"
#include "common/containers/stint_memory.h"
#include "common/text/stint_text.h"
#include "worker/exec/meta_variables.h"

#include <inttypes.h>
#include <sodium.h>

#define BASE64 sodium_base64_VARIANT_ORIGINAL

//  Returns a header with the value of an entry of the metadata, or null if there is no such
//  entry or its value is not printable ASCII.

static char *
s_make_trace (stint_bytes_t meta, const char *name)
{
    stint_bytes_t value = stint_meta_find (meta, name);
    for (size_t at = 0; at < value.size; at++) {
        if (value.data [at] < ' ' || value.data [at] > '~')
            return NULL;
    }
    return value.size > 0 ? stint_format ("%s: %.*s", name, (int) value.size,
                                          (const char *) value.data)
                          : NULL;
}

//  Returns a header with a signature: of the values of `count` headers, each but the last
//  followed by `separator`. Unless `body` is null, a separator and the body follow.

static char *
s_make_signature (const char *name, const post_secret_t *secret, char *const *headers,
                  size_t count, uint8_t separator, const stint_bytes_t *body)
{
    uint8_t sum [crypto_auth_hmacsha256_BYTES];
    char text [sodium_base64_ENCODED_LEN (sizeof sum, BASE64)];
    crypto_auth_hmacsha256_state state;
    crypto_auth_hmacsha256_init (&state, secret->bytes, secret->size);
    for (size_t at = 0; at < count; at++) {
        stint_bytes_t value = stint_bytes_of (strchr (headers [at], ' ') + 1);
        crypto_auth_hmacsha256_update (&state, value.data, value.size);
        if (at + 1 < count || body)
            crypto_auth_hmacsha256_update (&state, &separator, 1);
    }
    if (body && body->size > 0)
        crypto_auth_hmacsha256_update (&state, body->data, body->size);
    crypto_auth_hmacsha256_final (&state, sum);
    sodium_bin2base64 (text, sizeof text, sum, sizeof sum, BASE64);
    return stint_format ("%s: v1,%s", name, text);
}

void
post_request_headers (const program_task_t *task, const post_secret_t *secret,
                      int64_t wall_s, char *headers [POST_REQUEST_HEADERS + 1])
{
    size_t count = 0;
    char *meta = meta_variables_header (task->meta);
    headers [count++] = stint_format ("webhook-id: task_%" PRIu64, task->id);
    headers [count++] = stint_format ("webhook-timestamp: %" PRId64, wall_s);
    size_t standard = count;
    headers [count++] = stint_format ("Stint-Task: %" PRIu64, task->id);
    headers [count++] = stint_format ("Stint-Attempt: %" PRIu32, task->attempt);
    headers [count++] = stint_format ("Stint-Fence: %" PRIu64, task->fence);
    headers [count++] = stint_format ("Stint-Group: %s", task->group);
    headers [count++] = stint_format ("Stint-Meta: %s", meta);
    size_t own = count;
    headers [count++] = s_make_signature ("webhook-signature", secret, headers, standard,
                                          '.', &task->payload);
    headers [count++] =
        s_make_signature ("Stint-Signature", secret, headers, own, '\n', NULL);
    headers [count] = s_make_trace (task->meta, STINT_TRACE_PARENT);
    count += headers [count] != NULL;
    headers [count] = s_make_trace (task->meta, STINT_TRACE_STATE);
    count += headers [count] != NULL;
    headers [count] = NULL;
    free (meta);
}
