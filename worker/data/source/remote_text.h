//  remote_text: a text that grows, and percent-encoding for URLs
//  SPDX-License-Identifier: MPL-2.0

#ifndef WORKER_REMOTE_TEXT_H
#define WORKER_REMOTE_TEXT_H

#include <stddef.h>

//  A text starts as {0}. `data` is null while it is empty, and else ends in a null.

typedef struct {
    char *data;   //  The bytes
    size_t size;  //  Number of bytes, without the final null
    size_t room;  //  Allocated bytes
} remote_text_t;

void remote_text_add (remote_text_t *self, const void *bytes, size_t size);
void remote_text_print (remote_text_t *self, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));

//  Adds bytes in percent-encoding (RFC 3986). Letters, digits, "-._~" and the characters in
//  `kept` stay as they are.
void remote_text_encode (remote_text_t *self, const char *text, const char *kept);

//  Empties the text and keeps its memory.
void remote_text_reset (remote_text_t *self);

//  Frees the text, which is then empty.
void remote_text_clear (remote_text_t *self);

//  Returns the text, or "" if it is empty.
const char *remote_text (const remote_text_t *self);

//  Decodes percent-encoding in place. "+" becomes a blank, as in forms.
void remote_text_decode (char *text);

#endif
