//  sqs_text: the characters that SQS allows, base64, and checksums as digits
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/sqs/sqs_text.h"

#include <nettle/base16.h>
#include <nettle/base64.h>
#include <nettle/md5.h>
#include <nettle/sha2.h>

#include "common/text/stint_text.h"

size_t
sqs_text_span (stint_bytes_t bytes)
{
    size_t at = 0;
    while (at < bytes.size) {
        uint32_t code = bytes.data [at];
        if (code >= 0x20 && code < 0x80) {
            at++;
            continue;
        }
        size_t size = stint_text_take (stint_text_skip (bytes, at), &code);
        if (code == STINT_TEXT_BROKEN || code == 0xfffe || code == 0xffff
            || (code < 0x20 && code != '\t' && code != '\n' && code != '\r'))
            break;
        at += size;
    }
    return at;
}

bool
sqs_text_is_valid (stint_bytes_t bytes)
{
    return sqs_text_span (bytes) == bytes.size;
}

bool
sqs_text_is_word (const char *text, const char *letters, size_t most)
{
    size_t size = strspn (text, letters);
    return size > 0 && size <= most && !text [size];
}

void
sqs_text_add (stint_writer_t *out, const char *text)
{
    stint_write_raw (out, stint_bytes_of (text));
}

void
sqs_text_encode (stint_writer_t *out, stint_bytes_t bytes)
{
    size_t size = BASE64_ENCODE_RAW_LENGTH (bytes.size);
    if (size == 0)
        return;
    uint8_t *to = stint_write_start (out, size);
    base64_encode_raw ((char *) to, bytes.size, bytes.data);
    stint_write_stop (out, to + size);
}

bool
sqs_text_decode (stint_writer_t *out, stint_bytes_t text)
{
    struct base64_decode_ctx context;
    size_t size = text.size + 1;
    uint8_t *to = stint_write_start (out, size);
    base64_decode_init (&context);
    if (!base64_decode_update (&context, &size, to, text.size, (const char *) text.data)
        || !base64_decode_final (&context))
        return false;
    stint_write_stop (out, to + size);
    return true;
}

bool
sqs_text_unescape (stint_writer_t *out, stint_bytes_t text)
{
    uint8_t *to = stint_write_start (out, text.size + 1);
    for (size_t at = 0; at < text.size; at++) {
        if (text.data [at] != '%') {
            *to++ = text.data [at] == '+' ? ' ' : text.data [at];
            continue;
        }
        if (text.size - at < 3)
            return false;
        int high = stint_hex_digit ((char) text.data [++at]);
        int low = stint_hex_digit ((char) text.data [++at]);
        if (high < 0 || low < 0)
            return false;
        *to++ = (uint8_t) (high << 4 | low);
    }
    stint_write_stop (out, to);
    return true;
}

void
sqs_text_hex (stint_bytes_t bytes, char *digits)
{
    base16_encode_update (digits, bytes.size, bytes.data);
    digits [2 * bytes.size] = 0;
}

const char *
sqs_text_md5 (stint_bytes_t bytes, char digits [SQS_MD5_SIZE])
{
    struct md5_ctx context;
    uint8_t sum [MD5_DIGEST_SIZE];
    md5_init (&context);
    if (bytes.size > 0)
        md5_update (&context, bytes.size, bytes.data);
    md5_digest (&context, sizeof sum, sum);
    sqs_text_hex ((stint_bytes_t){sum, sizeof sum}, digits);
    return digits;
}

const char *
sqs_text_sha256 (stint_bytes_t bytes, char digits [SQS_SHA256_SIZE])
{
    struct sha256_ctx context;
    uint8_t sum [SHA256_DIGEST_SIZE];
    sha256_init (&context);
    if (bytes.size > 0)
        sha256_update (&context, bytes.size, bytes.data);
    sha256_digest (&context, sizeof sum, sum);
    sqs_text_hex ((stint_bytes_t){sum, sizeof sum}, digits);
    return digits;
}
