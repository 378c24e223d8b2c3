//  stint_say: prints messages for people, in which control characters stay text
//  SPDX-License-Identifier: MPL-2.0

#include "common/os/stint_say.h"

#include "common/text/stint_text.h"

#include <stdarg.h>
#include <stdlib.h>

//  Returns true for invisible characters that affect a terminal or the order of the
//  surrounding text: control characters, line separators and direction marks.
static bool
s_hidden (uint32_t code)
{
    return stint_text_controls (code) || (code >= 0x200b && code <= 0x200f)
           || (code >= 0x2028 && code <= 0x202e) || (code >= 0x2060 && code <= 0x206f)
           || code == 0xfeff;
}

size_t
stint_say_escape (stint_bytes_t text, char escape [STINT_SAY_ESCAPE_SIZE])
{
    const size_t size = STINT_SAY_ESCAPE_SIZE;
    uint32_t code;
    size_t taken = stint_text_take (text, &code);
    bool broken = code == STINT_TEXT_BROKEN;
    if (!broken && !s_hidden (code))
        *escape = '\0';
    else if (code == '\n' || code == '\r' || code == '\t')
        snprintf (escape, size, "\\%c", code == '\n' ? 'n' : code == '\r' ? 'r' : 't');
    else if (broken || code < 0x80)
        snprintf (escape, size, "\\x%02x", (unsigned) *text.data);
    else
        snprintf (escape, size, "\\u%04x", (unsigned) code & 0xffff);
    return broken ? 1 : taken;
}

void
stint_say_text (FILE *file, const char *text)
{
    const char *plain = text;  //  Start of what is not printed yet
    for (stint_bytes_t rest = stint_bytes_of (text); rest.size > 0;) {
        char escape [STINT_SAY_ESCAPE_SIZE];
        const char *at = (const char *) rest.data;
        rest = stint_text_skip (rest, stint_say_escape (rest, escape));
        if (*escape && strncmp (at, "\n  ", 3) != 0) {
            fprintf (file, "%.*s%s", (int) (at - plain), plain, escape);
            plain = (const char *) rest.data;
        }
    }
    fputs (plain, file);
}

void
stint_say (const char *format, ...)
{
    char *text;
    char *line;
    size_t size;
    va_list arguments;
    va_start (arguments, format);
    int length = vasprintf (&text, format, arguments);
    va_end (arguments);
    //  The line is written at once, because other processes may share standard error
    FILE *file = open_memstream (&line, &size);
    if (length < 0 || !file)
        abort ();
    stint_say_text (file, text);
    fclose (file);
    fprintf (stderr, "%s\n", line);
    free (line);
    free (text);
}
