//  shuffle_number: numbers at the end of lines, and their sums
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/shuffle/shuffle_number.h"
#include "common/containers/stint_memory.h"

#include <stdlib.h>
#include <string.h>

bool
shuffle_number_read (const uint8_t *bytes, size_t size, int64_t *number)
{
    bool negative = size > 0 && bytes [0] == '-';
    int64_t value = 0;
    if (size == negative)
        return false;
    for (size_t at = negative; at < size; at++) {
        int digit = bytes [at] - '0';
        if (digit < 0 || digit > 9 || __builtin_mul_overflow (value, 10, &value)
            || __builtin_sub_overflow (value, digit, &value))
            return false;
    }
    //  The least int64_t has no positive counterpart, so that `value` is negative
    if (!negative && value == INT64_MIN)
        return false;
    *number = negative ? value : -value;
    return true;
}

size_t
shuffle_number_write (uint8_t tab, int64_t number, uint8_t *bytes)
{
    uint8_t digits [SHUFFLE_NUMBER_SIZE];
    size_t at = sizeof digits;
    uint64_t value = number < 0 ? -(uint64_t) number : (uint64_t) number;
    digits [--at] = '\n';
    do
        digits [--at] = (uint8_t) ('0' + value % 10);
    while (value /= 10);
    if (number < 0)
        digits [--at] = '-';
    digits [--at] = tab;
    memcpy (bytes, digits + at, sizeof digits - at);
    return sizeof digits - at;
}

bool
shuffle_number_split (const shuffle_key_t *key, const uint8_t *bytes, shuffle_line_t *line,
                      int64_t *number)
{
    const uint8_t *last = memrchr (bytes, key->tab, line->size);
    if (!last)
        return false;
    size_t before = (size_t) (last - bytes);
    if (!shuffle_number_read (last + 1, line->size - before - 1, number))
        return false;
    size_t size = key->numbered || key->fields == 0
                      ? before
                      : shuffle_line_key (key, (stint_bytes_t){bytes, line->size});
    line->key = (uint32_t) size;
    return size <= before;
}

//  Passes the current key and its sum on.

static bool
s_pass (shuffle_total_t *self)
{
    if (!self->has_key)
        return true;
    size_t size = self->size;
    size += shuffle_number_write (self->tab, self->sum, self->key + size);
    return self->take (self->argument, self->key, size);
}

bool
shuffle_total_add (shuffle_total_t *self, const uint8_t *key, size_t size, int64_t number)
{
    if (!self->has_key || self->size != size || memcmp (self->key, key, size) != 0) {
        if (!s_pass (self))
            return false;
        self->key = stint_renew (self->key, &self->room, size + SHUFFLE_NUMBER_SIZE);
        memcpy (self->key, key, size);
        self->size = size;
        self->sum = 0;
        self->has_key = true;
    }
    self->overflow = __builtin_add_overflow (self->sum, number, &self->sum);
    return !self->overflow;
}

bool
shuffle_total_end (shuffle_total_t *self)
{
    bool done = !self->overflow && s_pass (self);
    free (self->key);
    self->key = NULL;
    self->has_key = false;
    return done;
}
