//  stint_memory: memory from malloc; the program ends if there is none
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_MEMORY_H
#define STINT_MEMORY_H

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

//  Returns zeroed memory for a number of elements. The caller frees it, as that of all
//  functions here.
static inline void *
stint_make (size_t count, size_t size)
{
    void *memory = calloc (count, size);
    if (!memory)
        abort ();
    return memory;
}

//  Changes the size of memory, which may move, and is new if it was null. Added bytes are
//  not set.
static inline void *
stint_resize (void *old, size_t size)
{
    void *memory = realloc (old, size);
    if (!memory)
        abort ();
    return memory;
}

//  Returns memory for at least `size` bytes: the old one if it has room for them, and else
//  a new one. *room is the size of the memory.
static inline void *
stint_renew (void *old, size_t *room, size_t size)
{
    if (size <= *room)
        return old;
    free (old);
    *room = size;
    return stint_resize (NULL, size);
}

//  Adds a zeroed element behind the `count` elements of an array, which may move, and is
//  new if it was null. The memory always has room for a power of two elements, so that the
//  owner of the array need not know its size.
static inline void *
stint_grow (void *array, size_t count, size_t size)
{
    if ((count & (count - 1)) == 0)
        array = stint_resize (array, (count ? 2 * count : 1) * size);
    assert (array);
    memset ((char *) array + count * size, 0, size);
    return array;
}

//  Returns a copy of a text.
static inline char *
stint_copy (const char *text)
{
    char *copy = strdup (text);
    if (!copy)
        abort ();
    return copy;
}

//  Returns a copy of the first bytes of a text, at most `size`.
static inline char *
stint_copy_part (const char *text, size_t size)
{
    char *copy = strndup (text, size);
    if (!copy)
        abort ();
    return copy;
}

//  Returns a new text, which is written like that of printf.
static inline char *__attribute__ ((format (printf, 1, 2)))
stint_format (const char *format, ...)
{
    char *text = NULL;
    va_list arguments;
    va_start (arguments, format);
    if (vasprintf (&text, format, arguments) < 0)
        abort ();
    va_end (arguments);
    return text;
}

//  Opens a stream that writes a new text. *text and *size are valid when the caller has
//  closed the stream.
static inline FILE *
stint_open_text (char **text, size_t *size)
{
    FILE *stream = open_memstream (text, size);
    if (!stream)
        abort ();
    return stream;
}

#endif
