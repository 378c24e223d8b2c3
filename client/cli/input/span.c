//  span: parses lists of whole numbers and ranges: "1-100:2,200"
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/input/span.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS_MAX 18  //  Limit of digits in a number

//  Reads a number from the beginning of a text. Returns false if the text does not begin
//  with a number.

static bool
s_read (const char **text, uint64_t *number)
{
    size_t digits = strspn (*text, "0123456789");
    if (digits == 0 || digits > DIGITS_MAX)
        return false;
    *number = strtoull (*text, NULL, 10);
    *text += digits;
    return true;
}

//  Skips this character at the beginning of a text. Returns false if the text begins with
//  another character.

static bool
s_take (const char **text, char character)
{
    bool found = **text == character;
    *text += found;
    return found;
}

//  Returns true if the comma after a part of the list seems to group digits, as in
//  "10,000" and "1,050,000", but not in "001,002".

static bool
s_is_cut (const char *part, const char *end)
{
    const char *number = end;
    while (number > part && number [-1] >= '0' && number [-1] <= '9')
        number--;
    bool padded = part [0] == '0' && part [1] >= '0' && part [1] <= '9';
    return !padded && end - number <= 3 && end [0] == ',' && end [1] == '0'
           && strspn (end + 1, "0123456789") == 3;
}

//  Reads the next part of the list: "7", "1-100" or "1-100:2".

static bool
s_read_part (span_t *self)
{
    const char *at = self->rest;
    bool padded = at [0] == '0' && at [1] >= '0' && at [1] <= '9';
    self->width = padded ? (int) strspn (at, "0123456789") : 0;
    self->step = 1;
    if (!s_read (&at, &self->next))
        return false;
    self->last = self->next;
    bool range = s_take (&at, '-');
    if (range && !s_read (&at, &self->last))
        return false;
    if (s_take (&at, ':') && (!range || !s_read (&at, &self->step) || self->step == 0))
        return false;
    if (s_is_cut (self->rest, at))
        return false;
    bool more = s_take (&at, ',');
    self->rest = at;
    return self->next <= self->last && (more ? *at != 0 : *at == 0);
}

bool
span_begin (span_t *self, const char *list, uint64_t *count)
{
    *self = (span_t){.rest = list};
    *count = 0;
    do {
        if (!s_read_part (self))
            return false;
        *count += (self->last - self->next) / self->step + 1;
    } while (*self->rest && *count <= INT64_MAX);
    *self = (span_t){.rest = list, .next = 1};
    return *count <= INT64_MAX;
}

bool
span_is_doubtful (const char *list)
{
    size_t from = strspn (list, "0123456789");
    size_t to = list [from] == '-' ? strspn (list + from + 1, "0123456789") : 0;
    const char *end = list + from + 1 + to;
    return to > 0 && to <= 3 && *end == ',' && strspn (end + 1, "0123456789") == 3
           && !end [4];
}

bool
span_next (span_t *self, char text [SPAN_TEXT_SIZE])
{
    if (self->next > self->last && (!*self->rest || !s_read_part (self)))
        return false;
    snprintf (text, SPAN_TEXT_SIZE, "%0*" PRIu64, self->width, self->next);
    self->next += self->step;
    return true;
}
