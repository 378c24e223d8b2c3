//  sqs_text: the characters that SQS allows, base64, and checksums as digits
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/sqs/sqs_text.h"

#include <ctype.h>
#include <nettle/base16.h>
#include <nettle/md5.h>
#include <nettle/sha2.h>
#include <sodium.h>
#include <stdlib.h>

#include "common/containers/stint_memory.h"
#include "common/text/stint_text.h"

#define BASE64 sodium_base64_VARIANT_ORIGINAL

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
    if (bytes.size == 0)
        return;
    size_t size = sodium_base64_encoded_len (bytes.size, BASE64);
    uint8_t *to = stint_write_start (out, size);
    sodium_bin2base64 ((char *) to, size, bytes.data, bytes.size, BASE64);
    stint_write_stop (out, to + size - 1);  //  Without the null
}

//  Copies base64 without its white space, and returns the size of the copy.

static size_t
s_normalize_base64 (char *to, stint_bytes_t text)
{
    size_t size = 0;
    for (size_t at = 0; at < text.size; at++) {
        if (!isascii (text.data [at]))
            to [size++] = '?';  //  libsodium 1.0.18 would read the byte as a digit
        else if (!isspace (text.data [at]))
            to [size++] = (char) text.data [at];
    }
    //  Earlier releases accepted a last group without a byte
    if (size >= 4 && memcmp (to + size - 4, "A===", 4) == 0 && !memchr (to, '=', size - 4))
        size -= 4;
    return size;
}

bool
sqs_text_decode (stint_writer_t *out, stint_bytes_t text)
{
    char *digits = stint_make (text.size + 1, 1);
    size_t count = s_normalize_base64 (digits, text), size;
    uint8_t *to = stint_write_start (out, count + 1);
    bool valid =
        sodium_base642bin (to, count, digits, count, NULL, &size, NULL, BASE64) == 0;
    if (valid)
        stint_write_stop (out, to + size);
    free (digits);
    return valid;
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
