//  stint_text: converts text files of various systems to UTF-8
//  SPDX-License-Identifier: MPL-2.0
//
//  Windows editors and spreadsheets begin a file with a byte order mark, and may write
//  UTF-16, sometimes without a byte order mark. The encoding of a file is detected from its
//  first bytes; the rest of the file is decoded as it is read. Text that is not UTF-16
//  stays unchanged.

#ifndef STINT_TEXT_H
#define STINT_TEXT_H

#include "common/stint.h"

#include <string.h>
#include <strings.h>

#define STINT_TEXT_HEAD ((size_t) 4096)  //  Bytes that show the encoding
#define STINT_TEXT_MARK "\xef\xbb\xbf"   //  The byte order mark in UTF-8

typedef enum {
    STINT_TEXT_UNKNOWN,       //  More bytes are needed
    STINT_TEXT_PLAIN,         //  UTF-8, ASCII, or an unknown encoding
    STINT_TEXT_UTF16_LITTLE,  //  UTF-16 with the low byte first
    STINT_TEXT_UTF16_BIG      //  UTF-16 with the high byte first
} stint_text_form_t;

//  Largest number of bytes that the decoder writes for `size` bytes of input.
#define STINT_TEXT_ROOM(size) ((size) / 2 * 3 + 9)

//  The state of a decoder.

typedef struct {
    stint_text_form_t form;  //  Encoding, as found by stint_text_form
    uint32_t high;           //  First unit of a surrogate pair; 0 if there is none
    uint8_t half;            //  First byte of an incomplete unit
    bool has_half;           //  half is set
} stint_text_t;

//  Detects the encoding of a text from its first bytes; `last` means that no more bytes
//  follow. Sets *mark to the size of the byte order mark.
stint_text_form_t stint_text_form (stint_bytes_t bytes, bool last, size_t *mark);

//  Returns a line without the byte order mark that it has if it was the first one of a
//  file, before cat joined it to others.
stint_bytes_t stint_text_unmark (stint_bytes_t line);

//  Decodes the next bytes of a text in UTF-16 and returns the number of bytes written to
//  `out`, which must have room for STINT_TEXT_ROOM. Invalid units become U+FFFD. If `last`
//  is true, an incomplete character at the end also becomes U+FFFD.
size_t stint_text_decode (stint_text_t *self, stint_bytes_t bytes, bool last, uint8_t *out);

#define STINT_TEXT_BROKEN UINT32_MAX  //  Returned in place of a code point

//  Returns the size of the first character of non-empty bytes, and sets its code point. If
//  the bytes do not begin with valid UTF-8, sets STINT_TEXT_BROKEN and returns the number
//  of bytes to replace by one U+FFFD (the "maximal subpart" of Unicode 15, chapter 3.9).
size_t stint_text_take (stint_bytes_t bytes, uint32_t *code);

//  Writes a character in UTF-8. Returns its size, at most 4 bytes.
size_t stint_text_put (uint32_t letter, uint8_t *out);

//  Returns true for control characters, which are U+0000 to U+001F and U+007F to U+009F.
static inline bool
stint_text_controls (uint32_t code)
{
    return code < 0x20 || (code >= 0x7f && code <= 0x9f);
}

//  Returns a text without its first bytes. A text without bytes may have no address.
static inline stint_bytes_t
stint_text_skip (stint_bytes_t text, size_t size)
{
    return size > 0 ? (stint_bytes_t){text.data + size, text.size - size} : text;
}

//  Reads a number from 0 to `most`. Returns false if the text has anything but digits. An
//  empty text is 0.
bool stint_text_number (stint_bytes_t text, uint64_t most, uint64_t *number);

//  Returns true when the bytes equal a word.
bool stint_text_is (stint_bytes_t text, const char *word);

//  These return the beginning or the end of a text, with at most `most` bytes, and without
//  a part of a character at the cut. A text of exactly `most` bytes may have been cut by
//  its reader, so it loses such a part, too.
stint_bytes_t stint_text_head (stint_bytes_t text, size_t most);
stint_bytes_t stint_text_tail (stint_bytes_t text, size_t most);

//  Copies a text as a single line, cut between characters to `size` bytes with the final
//  null. Replaces control characters, which a terminal might interpret, by question marks.
void stint_text_copy_line (char *to, size_t size, stint_bytes_t text);

//  Returns true when the bytes are well-formed UTF-8.
bool stint_text_is_utf8 (stint_bytes_t bytes);

//  Returns true when two secrets of this size are equal. The time does not depend on where
//  they differ.

static inline bool
stint_text_same_secret (const char *one, const char *other, size_t size)
{
    unsigned char differs = 0;
    for (size_t at = 0; at < size; at++)
        differs |= (unsigned char) (one [at] ^ other [at]);
    return differs == 0;
}

//  Returns the value in a line of HTTP if that is a header with this name, or else null.

static inline const char *
stint_text_header (const char *line, const char *name)
{
    size_t size = strlen (name);
    if (strncasecmp (line, name, size) != 0 || line [size] != ':')
        return NULL;
    return line + size + 1 + strspn (line + size + 1, " \t");
}

//  Returns the value of a hexadecimal digit in either case, or -1.
static inline int
stint_hex_digit (char digit)
{
    return digit >= '0' && digit <= '9'   ? digit - '0'
           : digit >= 'a' && digit <= 'f' ? digit - 'a' + 10
           : digit >= 'A' && digit <= 'F' ? digit - 'A' + 10
                                          : -1;
}

#endif
