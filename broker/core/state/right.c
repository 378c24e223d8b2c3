//  right: the groups to which an API key may push, and which it may serve and manage
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/right.h"

#include "broker/core/journal/word.h"

//  Returns true when a pattern equals a name, or ends in "*" and the name begins with the
//  rest of the pattern.

static bool
s_covers (const char *pattern, size_t size, stint_bytes_t name)
{
    bool open = size > 0 && pattern [size - 1] == '*';
    size -= open;
    return (open ? name.size >= size : name.size == size)
           && memcmp (pattern, name.data, size) == 0;
}

bool
right_has (const right_t *self, right_kind_t kind, stint_bytes_t name)
{
    const char *start = self->groups [kind];
    for (const char *at = start;; at++) {
        if (*at && *at != ',' && *at != ' ' && *at != '\t')
            continue;
        if (at > start && s_covers (start, (size_t) (at - start), name))
            return true;
        if (!*at)
            return false;
        start = at + 1;
    }
}

bool
right_uses (const right_t *self, stint_bytes_t name)
{
    return right_has (self, RIGHT_PUSH, name) || right_has (self, RIGHT_SERVE, name)
           || right_has (self, RIGHT_MANAGE, name);
}

bool
right_sees (const right_t *self, stint_bytes_t name)
{
    return right_uses (self, name) || right_has (self, RIGHT_SEE, name);
}

bool
right_has_others (const right_t *self, stint_bytes_t name)
{
    return !self->own || right_has (self, RIGHT_SERVE, name)
           || right_has (self, RIGHT_MANAGE, name)
           || (right_has (self, RIGHT_SEE, name) && !right_has (self, RIGHT_PUSH, name));
}

bool
right_owns (const right_t *self, stint_bytes_t owner)
{
    return word_is (owner, self->name);
}
