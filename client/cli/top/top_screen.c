//  top_screen: draws lines on a terminal without flicker, and reads keys
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/top/top_screen.h"

#include <assert.h>
#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include "client/shared/print/text.h"
#include "common/containers/stint_memory.h"

#define LINES_MAX 1000  //  Most lines of a terminal that are used
#define LINE_SIZE 4096  //  Size of a line with its attributes
#define KEYS_SIZE 64    //  Most bytes of keys that are read at once
#define WIDTH 80        //  Size of a terminal that does not tell it
#define HEIGHT 24
#define OPEN "\033[?1049h\033[?25l\033[?7l"  //  Alternate screen, no cursor, no wrap
#define CLOSE "\033[0m\033[?7h\033[?25h\033[?1049l"  //  The reverse

struct top_screen {
    struct termios before;      //  Settings of the terminal before this program
    bool keys;                  //  Standard input is a terminal
    size_t width;               //  Width of the terminal
    size_t height;              //  Height of the terminal
    char *lines [LINES_MAX];    //  The present frame
    char *shown [LINES_MAX];    //  The lines on the terminal; null: unknown
    size_t count;               //  Number of lines in the present frame
    uint8_t typed [KEYS_SIZE];  //  Bytes of keys that were not returned yet
    size_t typed_count;         //  Number of these bytes
};

//  ---------------------------------------------------------------------------------
//  The terminal

static bool
s_write (const char *text, size_t size)
{
    while (size > 0) {
        ssize_t written = write (STDOUT_FILENO, text, size);
        if (written < 0 && errno != EINTR && errno != EAGAIN)
            return false;
        text += written > 0 ? written : 0;
        size -= written > 0 ? (size_t) written : 0;
    }
    return true;
}

top_screen_t *
top_screen_new (void)
{
    top_screen_t *self = stint_make (1, sizeof *self);
    self->keys = tcgetattr (STDIN_FILENO, &self->before) == 0;
    if (self->keys) {
        struct termios raw = self->before;
        raw.c_lflag &= ~(tcflag_t) (ICANON | ECHO);
        raw.c_cc [VMIN] = 0;
        raw.c_cc [VTIME] = 0;
        tcsetattr (STDIN_FILENO, TCSANOW, &raw);
    }
    s_write (OPEN, strlen (OPEN));
    return self;
}

//  Forgets what the terminal shows, so that the next frame is drawn completely.

static void
s_forget (top_screen_t *self)
{
    for (size_t at = 0; at < LINES_MAX; at++) {
        free (self->shown [at]);
        self->shown [at] = NULL;
    }
}

static void
s_clear (top_screen_t *self)
{
    for (size_t at = 0; at < self->count; at++)
        free (self->lines [at]);
    self->count = 0;
}

void
top_screen_destroy (top_screen_t **self_p)
{
    assert (self_p);
    top_screen_t *self = *self_p;
    if (!self)
        return;
    s_write (CLOSE, strlen (CLOSE));
    if (self->keys)
        tcsetattr (STDIN_FILENO, TCSAFLUSH, &self->before);
    s_clear (self);
    s_forget (self);
    free (self);
    *self_p = NULL;
}

//  ---------------------------------------------------------------------------------
//  Frames

void
top_screen_begin (top_screen_t *self)
{
    struct winsize size = {.ws_row = 0};
    bool known =
        ioctl (STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0 && size.ws_col > 0;
    size_t width = known ? size.ws_col : WIDTH;
    size_t height = known ? size.ws_row : HEIGHT;
    if (width != self->width || height != self->height)
        s_forget (self);
    self->width = width;
    self->height = height < LINES_MAX ? height : LINES_MAX;
    s_clear (self);
}

size_t
top_screen_width (const top_screen_t *self)
{
    return self->width;
}

size_t
top_screen_height (const top_screen_t *self)
{
    return self->height;
}

//  Returns the size of an attribute such as "\033[31m" at the beginning of a text, or 0.

static size_t
s_attribute (const char *text)
{
    size_t size =
        strncmp (text, "\033[", 2) == 0 ? 2 + strspn (text + 2, "0123456789;") : 0;
    return size > 0 && text [size] == 'm' ? size + 1 : 0;
}

size_t
top_screen_cut (const char *line, size_t width, bool colored, char *to, size_t size)
{
    size_t at = 0;
    size_t characters = 0;
    while (*line) {
        size_t part = s_attribute (line);
        bool plain = part == 0;
        for (part += plain; plain && ((uint8_t) line [part] & 0xc0) == 0x80;)
            part++;
        characters += plain;
        if ((plain ? characters <= width : colored) && at + part < size) {
            memcpy (to + at, line, part);
            at += part;
        }
        line += part;
    }
    to [at] = 0;
    return at;
}

void
top_screen_add (top_screen_t *self, const char *line)
{
    char cut [LINE_SIZE];
    if (self->count >= self->height)
        return;
    top_screen_cut (line, self->width, true, cut, sizeof cut);
    self->lines [self->count] = stint_copy (cut);
    self->count++;
}

void
top_screen_end (top_screen_t *self, const char *line)
{
    while (self->count + 1 < self->height)
        top_screen_add (self, "");
    top_screen_add (self, line);
}

bool
top_screen_show (top_screen_t *self)
{
    char *text = NULL;
    size_t size = 0;
    FILE *file = stint_open_text (&text, &size);
    while (self->count < self->height)
        top_screen_add (self, "");
    for (size_t at = 0; at < self->count; at++) {
        if (self->shown [at] && strcmp (self->shown [at], self->lines [at]) == 0)
            continue;
        //  After a line that fills the width, the cursor is still at its last character,
        //  and erasing the rest of the line would erase this character
        char plain [LINE_SIZE];
        top_screen_cut (self->lines [at], self->width, false, plain, sizeof plain);
        fprintf (file, "\033[%zu;1H%s" TOP_PLAIN "%s", at + 1, self->lines [at],
                 text_width (plain) < self->width ? "\033[K" : "");
        free (self->shown [at]);
        self->shown [at] = stint_copy (self->lines [at]);
    }
    fclose (file);
    bool written = s_write (text, size);
    free (text);
    return written;
}

//  ---------------------------------------------------------------------------------
//  Keys

//  Returns the size of a control sequence (ECMA-48) at the beginning of the typed bytes, or
//  0. It stands for a single key, such as F5.

static size_t
s_unknown (const top_screen_t *self)
{
    size_t size = 2;
    if (self->typed_count < 3 || memcmp (self->typed, "\033[", 2) != 0)
        return 0;
    while (size < self->typed_count
           && (self->typed [size] < 0x40 || self->typed [size] > 0x7e))
        size++;
    return size < self->typed_count ? size + 1 : size;
}

int
top_screen_key (top_screen_t *self, bool *gone)
{
    static const struct {
        const char *bytes;
        int key;
    } keys [] = {{"\033[A", TOP_KEY_UP},       {"\033OA", TOP_KEY_UP},
                 {"\033[B", TOP_KEY_DOWN},     {"\033OB", TOP_KEY_DOWN},
                 {"\033[5~", TOP_KEY_PAGE_UP}, {"\033[6~", TOP_KEY_PAGE_DOWN},
                 {"\033[H", TOP_KEY_HOME},     {"\033OH", TOP_KEY_HOME},
                 {"\033[1~", TOP_KEY_HOME},    {"\033[F", TOP_KEY_END},
                 {"\033OF", TOP_KEY_END},      {"\033[4~", TOP_KEY_END},
                 {"\033", TOP_KEY_ESCAPE}};
    if (self->keys && self->typed_count == 0) {
        ssize_t got = read (STDIN_FILENO, self->typed, sizeof self->typed);
        self->typed_count = got > 0 ? (size_t) got : 0;
        *gone |= got < 0 && errno == EIO;
    }
    if (self->typed_count == 0)
        return TOP_KEY_NONE;
    int key = self->typed [0];
    size_t size = 1;
    size_t sequence = s_unknown (self);
    for (size_t at = 0; key == '\033'; at++) {
        size = strlen (keys [at].bytes);
        if (self->typed_count >= size && memcmp (self->typed, keys [at].bytes, size) == 0)
            key = keys [at].key;
    }
    if (key == TOP_KEY_ESCAPE && sequence > 0) {
        key = TOP_KEY_OTHER;
        size = sequence;
    }
    self->typed_count -= size;
    memmove (self->typed, self->typed + size, self->typed_count);
    return key;
}
