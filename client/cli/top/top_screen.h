//  top_screen: draws lines on a terminal without flicker, and reads keys
//  SPDX-License-Identifier: MPL-2.0
//
//  The screen compares each frame with the previous one, and writes only the lines that
//  differ, all at once. It uses escape sequences that all terminals of the last 20 years
//  know (ECMA-48, and the alternate screen of xterm).

#ifndef CLIENT_TOP_SCREEN_H
#define CLIENT_TOP_SCREEN_H

#include <stdbool.h>
#include <stddef.h>

//  Attributes of parts of a line. A line may contain them anywhere.
#define TOP_PLAIN "\033[0m"
#define TOP_BOLD "\033[1m"
#define TOP_REVERSE "\033[7m"
#define TOP_RED "\033[31m"
#define TOP_YELLOW "\033[33m"

//  Keys that are no characters.

enum {
    TOP_KEY_NONE = 0,  //  No key was pressed
    TOP_KEY_UP = 256,
    TOP_KEY_DOWN,
    TOP_KEY_PAGE_UP,
    TOP_KEY_PAGE_DOWN,
    TOP_KEY_HOME,
    TOP_KEY_END,
    TOP_KEY_ESCAPE,
    TOP_KEY_OTHER  //  Any other key that is no character, such as F5
};

typedef struct top_screen top_screen_t;

//  Takes over the terminal at standard output. Keys are read from standard input if that is
//  a terminal.
top_screen_t *top_screen_new (void);

//  Restores the terminal, and sets the caller's pointer to null.
void top_screen_destroy (top_screen_t **self_p);

//  Begins a frame, and measures the terminal.
void top_screen_begin (top_screen_t *self);

//  Return the size of the frame in characters. Without a terminal, it has no limits.
size_t top_screen_width (const top_screen_t *self);
size_t top_screen_height (const top_screen_t *self);

//  Adds a line to the frame, cut to the width of the terminal. Lines below the last one of
//  the terminal are not shown.
void top_screen_add (top_screen_t *self, const char *line);

//  Adds the last line of the terminal, after empty lines.
void top_screen_end (top_screen_t *self, const char *line);

//  Shows the frame. Returns false if the terminal is gone.
bool top_screen_show (top_screen_t *self);

//  Returns the next key that was pressed, or TOP_KEY_NONE. Never waits. Sets *gone if the
//  terminal is gone.
int top_screen_key (top_screen_t *self, bool *gone);

//  Copies a line, and cuts it after `width` characters; attributes do not count. Removes
//  them if `colored` is false. Returns the size of the copy, which is at most
//  `size` - 1 bytes.
size_t top_screen_cut (const char *line, size_t width, bool colored, char *to, size_t size);

#endif
