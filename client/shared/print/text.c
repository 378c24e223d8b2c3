//  text: formats text and numbers for terminals
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/print/text.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/config/stint_option.h"
#include "common/proto/stint_reason.h"
#include "common/text/stint_text.h"

size_t
text_width (const char *text)
{
    size_t width = 0;
    for (; *text; text++)
        width += ((uint8_t) *text & 0xc0) != 0x80;  //  Skip UTF-8 continuation bytes
    return width;
}

static stint_bytes_t
s_first_line (stint_bytes_t bytes)
{
    while (bytes.size > 0 && memchr (" \t\r\n", bytes.data [0], 4))
        bytes = stint_text_skip (bytes, 1);
    if (bytes.size > 0) {
        const uint8_t *end = memchr (bytes.data, '\n', bytes.size);
        if (end)
            bytes.size = (size_t) (end - bytes.data);
    }
    while (bytes.size > 0 && memchr (" \t\r", bytes.data [bytes.size - 1], 3))
        bytes.size--;

    return bytes;
}

char *
text_first_line (stint_bytes_t bytes, size_t most, char *line, size_t size)
{
    assert (line && size > 4);
    stint_bytes_t rest = s_first_line (bytes);
    size_t at = 0;
    size_t characters = 0;
    size_t cut = 0;  //  Position for "..." if the line is too long
    while (rest.size > 0) {
        uint32_t code;
        size_t taken = stint_text_take (rest, &code);
        bool shown = code != STINT_TEXT_BROKEN && !stint_text_controls (code);
        size_t wanted = shown ? taken : 1;
        if (characters == most || at + wanted > size - 1) {
            memcpy (line + cut, "...", 4);
            return line;
        }
        if (shown)
            memcpy (line + at, rest.data, taken);
        else
            line [at] = '?';
        at += wanted;
        characters++;
        if (characters + 3 <= most && at + 4 <= size)
            cut = at;
        rest = stint_text_skip (rest, taken);
    }
    line [at] = 0;
    return line;
}

stint_bytes_t
text_take_line (stint_bytes_t *rest)
{
    const uint8_t *end = rest->size > 0 ? memchr (rest->data, '\n', rest->size) : NULL;
    stint_bytes_t line = {rest->data, end ? (size_t) (end - rest->data) : rest->size};
    *rest = stint_text_skip (*rest, line.size + (end != NULL));
    return line;
}

char *
text_next_line (stint_bytes_t *rest, char *line, size_t size)
{
    stint_bytes_t text = text_take_line (rest);
    size_t indent = 0;
    while (indent < text.size && text.data [indent] == ' ' && indent + 8 < size)
        line [indent++] = ' ';
    text_first_line (stint_text_skip (text, indent), size, line + indent, size - indent);
    return line;
}

char *
text_error_line (stint_bytes_t bytes, size_t most, char *line, size_t size)
{
    char found [STINT_REASON_MAX + 1] = "";
    if (bytes.size > 0)
        stint_reason_line (bytes, found);
    return text_first_line (stint_bytes_of (found), most, line, size);
}

char *
text_number (uint64_t number, bool grouped, char *line)
{
    char digits [24];
    int length = snprintf (digits, sizeof digits, "%" PRIu64, number);
    char *to = line;
    for (int at = 0; at < length; at++) {
        if (grouped && at > 0 && (length - at) % 3 == 0)
            *to++ = ' ';
        *to++ = digits [at];
    }
    *to = 0;
    return line;
}

char *
text_span (int64_t ms, char *line)
{
    static const struct {
        int64_t worth;      //  Seconds in the unit
        const char *name;   //  Name of the unit
        const char *below;  //  Name of the next smaller unit
        int64_t part;       //  Seconds in the smaller unit
    } units [] = {
        {86400, "d", "h", 3600},
        {3600, "h", "min", 60},
        {60, "min", "s", 1},
    };
    int64_t seconds = ms / 1000;
    for (size_t at = 0; at < sizeof units / sizeof units [0]; at++) {
        if (seconds < units [at].worth)
            continue;

        snprintf (line, TEXT_NUMBER_SIZE, "%" PRId64 " %s %" PRId64 " %s",
                  seconds / units [at].worth, units [at].name,
                  seconds % units [at].worth / units [at].part, units [at].below);
        return line;
    }
    if (ms < 1000)
        snprintf (line, TEXT_NUMBER_SIZE, "%" PRId64 " ms", ms < 0 ? 0 : ms);
    else
        snprintf (line, TEXT_NUMBER_SIZE, "%" PRId64 ".%" PRId64 " s", seconds,
                  ms % 1000 / 100);
    return line;
}

char *
text_size (uint64_t size_bytes, char *line)
{
    static const char units [] = "kMGTPE";
    if (size_bytes < 1000) {
        snprintf (line, TEXT_NUMBER_SIZE, "%" PRIu64 " B", size_bytes);
        return line;
    }
    size_t unit = 0;
    uint64_t worth = 1000;
    while (size_bytes / worth >= 1000) {
        worth *= 1000;
        unit++;
    }
    snprintf (line, TEXT_NUMBER_SIZE, "%" PRIu64 ".%" PRIu64 " %cB", size_bytes / worth,
              size_bytes % worth / (worth / 10), units [unit]);
    return line;
}

const char *
text_nearest (const char *word, const void *names, size_t count, size_t stride)
{
    const char *meant = NULL;
    stint_nearest_t nearest = stint_nearest_new (word, strlen (word));
    for (size_t at = 0; at < count; at++) {
        const char *name;
        size_t before = nearest.distance;
        memcpy (&name, (const char *) names + at * stride, sizeof name);
        if (name)
            stint_nearest_offer (&nearest, name, strlen (name));
        if (nearest.distance < before)
            meant = name;
    }
    return meant;
}
