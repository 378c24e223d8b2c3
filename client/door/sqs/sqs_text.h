//  sqs_text: the characters that SQS allows, base64, and checksums as digits
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_SQS_TEXT_H
#define CLIENT_SQS_TEXT_H

#include "common/proto/stint_pack.h"

#define SQS_MD5_SIZE 33     //  Size of an MD5 in hexadecimal digits, with a null
#define SQS_SHA256_SIZE 65  //  Size of a SHA-256 in hexadecimal digits, with a null

//  The characters of names of queues and of entries of batches.
#define SQS_LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

//  Returns how many bytes at the beginning are UTF-8 with the characters of XML 1.0: tab,
//  line feed, carriage return, and all from U+0020 on but surrogates, U+FFFE and U+FFFF.
size_t sqs_text_span (stint_bytes_t bytes);

//  Returns true if all bytes are such characters.
bool sqs_text_is_valid (stint_bytes_t bytes);

//  Returns true if a text has 1 to `most` bytes, all of which are in `letters`.
bool sqs_text_is_word (const char *text, const char *letters, size_t most);

//  Appends a text without its null.
void sqs_text_add (stint_writer_t *out, const char *text);

//  Appends bytes in base64 (RFC 4648), or the bytes that base64 stands for. sqs_text_decode
//  returns false if the text is not base64.
void sqs_text_encode (stint_writer_t *out, stint_bytes_t bytes);
bool sqs_text_decode (stint_writer_t *out, stint_bytes_t text);

//  Appends the bytes that a part of a form or of an URL stands for: "%41" is "A", and "+" a
//  blank. Returns false if two hexadecimal digits do not follow a percent sign.
bool sqs_text_unescape (stint_writer_t *out, stint_bytes_t text);

//  Writes bytes in lower-case hexadecimal digits, and a null.
void sqs_text_hex (stint_bytes_t bytes, char *digits);

//  Write the checksum of bytes in lower-case hexadecimal digits, and return the digits.
const char *sqs_text_md5 (stint_bytes_t bytes, char digits [SQS_MD5_SIZE]);
const char *sqs_text_sha256 (stint_bytes_t bytes, char digits [SQS_SHA256_SIZE]);

#endif
