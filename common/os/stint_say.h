//  stint_say: prints messages for people, in which control characters stay text
//  SPDX-License-Identifier: MPL-2.0
//
//  Messages quote names of files, arguments and answers of other programs. A terminal must
//  not interpret any of them, and none of them may look like a message of its own.

#ifndef STINT_SAY_H
#define STINT_SAY_H

#include "common/stint.h"

#include <stdio.h>

#define STINT_SAY_ESCAPE_SIZE 8  //  Size of the longest escape sequence, with its null

//  Returns the size of the first character of a text that is not empty. If the character is
//  invisible or not valid UTF-8, writes its escape sequence, such as \n, \x1b or \u202e;
//  otherwise writes an empty text.
size_t stint_say_escape (stint_bytes_t text, char escape [STINT_SAY_ESCAPE_SIZE]);

//  Prints a text with these escape sequences. A line break stays if the next line is
//  indented, as the further lines of a message are.
void stint_say_text (FILE *file, const char *text);

//  Prints a message in this way to standard error, and ends its line.
void stint_say (const char *format, ...) __attribute__ ((format (printf, 1, 2)));

#endif
