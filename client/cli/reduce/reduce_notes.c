//  reduce_notes: handles what the map steps of a mapreduce tell about their input
//  SPDX-License-Identifier: MPL-2.0
//
//  Without a map program, fields are found by their position. The files of one side must
//  therefore have the same columns wherever the result depends on them.

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "client/cli/call/command_call.h"
#include "client/cli/reduce/reduce.h"
#include "client/shared/print/text.h"
#include "common/containers/stint_memory.h"
#include "common/text/stint_note.h"
#include "common/text/stint_text.h"

#define WARNINGS_MAX 3  //  Many files or pieces may have the same flaw

//  The header of a file.

typedef struct {
    char *file;    //  Location of the file; the names follow in the same memory
    char **names;  //  Names of the columns
    size_t count;  //  Their number
} s_header_t;

static s_header_t
s_header_read (const char *line)
{
    s_header_t self = {stint_copy (line), stint_make (strlen (line) + 1, sizeof (char *)),
                       0};
    for (char *at = self.file; (at = strchr (at, '\t'));) {
        *at++ = 0;
        self.names [self.count++] = at;
    }
    return self;
}

static void
s_header_clear (s_header_t *self)
{
    free (self->file);
    free (self->names);
}

static bool
s_has_name (const s_header_t *self, const char *name)
{
    for (size_t at = 0; at < self->count && *name; at++) {
        if (strcasecmp (self->names [at], name) == 0)
            return true;
    }
    return false;
}

//  Returns the name of a column that the result depends on, or null behind the last one:
//  those of the key and of the sum, or else all.

static const char *
s_used (const reduce_options_t *options, const s_header_t *header, size_t index)
{
    size_t key = options->key < 0 ? 1 : (size_t) options->key;
    if (!(options->count || options->sum) || key == 0 || index < key)
        return index < header->count ? header->names [index] : NULL;
    return options->sum && index == key && header->count > 0
               ? header->names [header->count - 1]
               : NULL;
}

static bool
s_may_warn (reduce_t *self)
{
    map_report_hide (self->report);
    return self->warnings++ < WARNINGS_MAX;
}

//  Returns true if stint itself compares or adds the column at this index of s_used. A
//  reduce program may ignore the others.

static bool
s_is_read (const reduce_options_t *options, size_t index)
{
    return options->count || options->sum
           || (int64_t) index < (options->key < 0 ? 1 : options->key);
}

//  A name in another place is an error if stint reads the column. A new name may stand for
//  the same column.

static bool
s_compare (reduce_t *self, const s_header_t *one, const s_header_t *other)
{
    bool warned = false;
    const char *first;
    const char *second;
    for (size_t at = 0; (first = s_used (self->options, one, at))
                        && (second = s_used (self->options, other, at));
         at++) {
        if (strcasecmp (first, second) == 0)
            continue;
        if (s_is_read (self->options, at)
            && (s_has_name (one, second) || s_has_name (other, first))) {
            map_report_hide (self->report);
            self->code = command_fail (
                COMMAND_INPUT,
                "give all files the same order of columns, or select the columns with "
                "--map",
                "the headers differ: %s has the column \"%s\" where %s has \"%s\"",
                other->file, second, one->file, first);
            return false;
        }
        if (!warned && s_may_warn (self))
            command_notice (self->call, "the column \"%s\" of %s is taken as \"%s\" of %s",
                            second, other->file, first, one->file);
        warned = true;
    }
    return true;
}

static bool
s_take_header (reduce_t *self, const char *line)
{
    char **known =
        &self->plan.headers [self->plan.pieces [self->answer.step.index].side - 1];
    if (!*known)
        *known = stint_copy (line);
    s_header_t one = s_header_read (*known);
    s_header_t other = s_header_read (line);
    bool fits = s_compare (self, &one, &other);
    s_header_clear (&one);
    s_header_clear (&other);
    return fits;
}

//  Returns the rest of a line that begins with a prefix, or null. The caller frees it.

static char *
s_behind (stint_bytes_t line, const char *prefix)
{
    size_t size = strlen (prefix);
    return line.size > size && memcmp (line.data, prefix, size) == 0
               ? stint_copy_part ((const char *) line.data + size, line.size - size)
               : NULL;
}

bool
reduce_take_notes (reduce_t *self)
{
    bool fits = true;
    for (stint_bytes_t rest = self->answer.error; rest.size > 0 && fits;) {
        stint_bytes_t line = text_take_line (&rest);
        char *warning = s_behind (line, STINT_NOTE_WARNING);
        char *header = s_behind (line, STINT_NOTE_HEADER);
        if (warning && s_may_warn (self))
            command_notice (self->call, "%s", warning);
        fits = !header || s_take_header (self, header);
        free (warning);
        free (header);
    }
    return fits;
}
