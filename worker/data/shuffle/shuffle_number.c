//  shuffle_number: numbers at the end of lines, and their sums
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/shuffle/shuffle_number.h"
#include "common/containers/stint_memory.h"
#include "common/text/stint_text.h"

#include <stdlib.h>
#include <string.h>

#define DIGITS_MAX 48  //  Limit of digits in a number with a point or an exponent

bool
shuffle_number_read (const uint8_t *bytes, size_t size, int64_t *number)
{
    bool negative = size > 0 && bytes [0] == '-';
    int64_t value = 0;
    if (size == (negative ? 1 : 0))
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

//  Reads the exponent at the end of a number, such as "E+03", and removes it. Returns false
//  if it is invalid.

static bool
s_cut_exponent (stint_bytes_t *text, int64_t *exponent)
{
    size_t at = 0;
    while (at < text->size && (text->data [at] | 0x20) != 'e')
        at++;
    if (at == text->size)
        return true;
    stint_bytes_t rest = stint_text_skip (*text, at + 1);
    rest =
        stint_text_skip (rest, rest.size > 1 && *rest.data == '+' && rest.data [1] != '-');
    text->size = at;
    return rest.size < 5 && shuffle_number_read (rest.data, rest.size, exponent);
}

//  Reads a whole number as spreadsheets write it: " 12", "+12", "12.0" or "1.2E+01".
//  "1.000" is refused, because its point may separate thousands.

static bool
s_read_written (stint_bytes_t text, int64_t *number)
{
    uint8_t digits [DIGITS_MAX] = {0};
    int64_t exponent = 0;
    while (text.size > 0 && text.data [text.size - 1] == ' ')
        text.size--;
    while (text.size > 0 && *text.data == ' ')
        text = stint_text_skip (text, 1);
    text =
        stint_text_skip (text, text.size > 1 && *text.data == '+' && text.data [1] != '-');
    size_t whole = text.size;
    if (!s_cut_exponent (&text, &exponent) || text.size == 0 || text.size > DIGITS_MAX)
        return false;
    size_t size = 0;
    size_t point = text.size;
    for (size_t at = 0; at < text.size; at++) {
        if (text.data [at] == '.' && point == text.size)
            point = at;
        else
            digits [size++] = text.data [at];
    }
    if (size == 0 || digits [size - 1] == '-'
        || (text.size == whole && point + 4 == text.size))
        return false;
    exponent -= (int64_t) (size - (point < size ? point : size));
    for (; exponent < 0 && size > 1 && digits [size - 1] == '0' && digits [size - 2] != '-';
         exponent++)
        size--;
    for (; exponent > 0 && size < DIGITS_MAX; exponent--)
        digits [size++] = '0';
    return shuffle_number_read (digits, size, number) && (exponent == 0 || *number == 0);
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
    stint_bytes_t text = {last + 1, line->size - before - 1};
    if (!shuffle_number_read (text.data, text.size, number)
        && !s_read_written (text, number))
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
