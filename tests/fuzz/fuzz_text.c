//  fuzz_text: all parsers and formatters of text from users and peers
//  SPDX-License-Identifier: MPL-2.0
//
//  The first byte of an input selects how stint must parse the rest: 0 as a duration,
//  size, count, boolean or time zone; 1 as an endpoint; 2 as an answer of the broker; 3
//  as bytes for a terminal, or the output of a command; 4 as lines of tasks, or rows of
//  CSV. Parsed units must be formatted to an equal value; JSON must be valid for a strict
//  checker, and valid UTF-8; a line for a terminal must have no control characters, and
//  no more characters than requested.

#include "client/cli/input/input.h"
#include "client/cli/input/span.h"
#include "client/cli/input/typed.h"
#include "client/library/stint_client_zone.h"
#include "client/shared/json/json.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/text.h"
#include "common/net/stint_endpoint.h"
#include "common/proto/stint_pack.h"
#include "common/run/frames.h"
#include "common/text/stint_content.h"
#include "common/text/stint_csv.h"
#include "common/text/stint_text.h"
#include "common/text/stint_units.h"
#include "common/text/stint_zone.h"
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

//  ---------------------------------------------------------------------------------
//  Units and endpoints

static void
s_try_units (const char *text)
{
    char written [STINT_UNITS_SIZE];
    int64_t value = -1, again = -1;
    bool answer;
    if (stint_units_parse_duration (text, &value)) {
        must (value >= 0, "a duration below zero");
        stint_units_format_duration (value, written);
        must (stint_units_parse_duration (written, &again) && again == value,
              "%s came back as %s", text, written);
    }
    if (stint_units_parse_size (text, &value)) {
        must (value >= 0, "a size below zero");
        stint_units_format_size (value, written);
        must (stint_units_parse_size (written, &again) && again == value,
              "%s came back as %s", text, written);
    }
    if (stint_units_parse_count (text, &value)) {
        stint_units_format_count (value, written);
        must (stint_units_parse_count (written, &again) && again == value,
              "%s came back as %s", text, written);
    }
    stint_units_parse_boolean (text, &answer);
}

//  Checks that stint can compute local times with any valid time zone rule, and that each
//  period of such a rule ends after it has begun.

static void
s_try_zone (const char *text)
{
    stint_zone_t zone;
    if (stint_zone_parse (&zone, stint_bytes_of (text)))
        return;
    int64_t at = 0;
    for (int count = 0; count < 100 && at < STINT_ZONE_EVER; count++) {
        stint_zone_span_t span = stint_zone_at (&zone, at);
        must (span.from <= at && span.until > at, "a clock that stands still: %s", text);
        at = span.until;
    }
}

//  Checks that an accepted endpoint, or list of endpoints, is accepted again without a
//  change, and that stint accepts a single endpoint as it is: one in which no home
//  directory is replaced.

static void
s_try_endpoint (const char *text)
{
    if (!*text)
        return;
    stint_endpoint_t endpoint, again;
    stint_status_t status = stint_endpoint_find (&endpoint, text, NULL);
    must (strlen (endpoint.address) < STINT_BROKERS_SIZE, "an address that is too long");
    if (status == STINT_OK) {
        must (stint_endpoint_find (&again, endpoint.address, NULL) == STINT_OK,
              "%s is refused the second time", endpoint.address);
        must (strcmp (again.address, endpoint.address) == 0, "%s became %s",
              endpoint.address, again.address);
    }
    if (strpbrk (text, ",~$"))
        return;
    must ((status == STINT_OK) == stint_endpoint_is_valid (text),
          "found and not valid, or the other way round");
    must (status || strcmp (endpoint.address, text) == 0, "another endpoint");
}

//  ---------------------------------------------------------------------------------
//  A strict JSON checker (RFC 8259)

static const char *s_check_value (const char *at, int depth);

static const char *
s_check_string (const char *at)
{
    if (*at++ != '"')
        return NULL;
    while (*at != '"') {
        if ((unsigned char) *at < 0x20)
            return NULL;
        if (*at++ != '\\')
            continue;
        if (*at == 'u') {
            if (strspn (at + 1, "0123456789abcdefABCDEF") < 4)
                return NULL;
            at += 4;
        }
        else if (!*at || !strchr ("\"\\/bfnrt", *at))
            return NULL;
        at++;
    }
    return at + 1;
}

static const char *
s_check_number (const char *at)
{
    at += *at == '-';
    size_t digits = strspn (at, "0123456789");
    if (digits == 0 || (digits > 1 && *at == '0'))
        return NULL;
    return at + digits;
}

static const char *
s_check_word (const char *at)
{
    static const char *const words [] = {"true", "false", "null"};
    for (size_t index = 0; index < 3; index++) {
        if (strncmp (at, words [index], strlen (words [index])) == 0)
            return at + strlen (words [index]);
    }
    return NULL;
}

//  Checks a JSON array or object.

static const char *
s_check_elements (const char *at, int depth)
{
    bool object = *at++ == '{';
    char close = object ? '}' : ']';
    if (*at == close)
        return at + 1;
    while (at) {
        if (object) {
            at = s_check_string (at);
            if (!at || *at++ != ':')
                return NULL;
        }
        at = s_check_value (at, depth + 1);
        if (!at || *at == close)
            return at ? at + 1 : NULL;
        if (*at++ != ',')
            return NULL;
    }
    return NULL;
}

static const char *
s_check_value (const char *at, int depth)
{
    if (depth > 64)
        return NULL;
    if (*at == '"')
        return s_check_string (at);
    if (*at == '{' || *at == '[')
        return s_check_elements (at, depth);
    if (*at == '-' || (*at >= '0' && *at <= '9'))
        return s_check_number (at);
    return s_check_word (at);
}

//  ---------------------------------------------------------------------------------
//  Answers of the broker, and text for a terminal

static void
s_look_up (stint_bytes_t map)
{
    char text [16];
    static const char *const names [] = {"tasks", "groups", "group", "version", "", "id"};
    for (size_t index = 0; index < sizeof names / sizeof names [0]; index++) {
        stint_bytes_t value = answer_value (map, names [index]);
        must (value.size == 0 || stint_pack_valid (value, SIZE_MAX), "a broken value");
        must (answer_has_number (map, names [index])
                  || answer_number (map, names [index]) == 0,
              "a number that is not there");
        answer_text (map, names [index], text, sizeof text);
        must (memchr (text, 0, sizeof text), "a text without an end");
        stint_bytes_t elements = answer_elements (map, names [index]);
        uint32_t count = answer_count (map, names [index]);
        for (uint32_t element = 0; element < count; element++) {
            stint_bytes_t taken = answer_take (&elements);
            must (stint_pack_valid (taken, SIZE_MAX), "a broken element");
            answer_number (taken, "task");
        }
    }
}

static void
s_check_json (const char *json, size_t size)
{
    const char *end = s_check_value (json, 0);
    must (end && end == json + size, "no JSON: %s", json);
    must (stint_text_is_utf8 ((stint_bytes_t){(const uint8_t *) json, size}), "no UTF-8");
}

static void
s_try_answer (stint_bytes_t packed)
{
    char *json = NULL;
    size_t size = 0;
    FILE *file = open_memstream (&json, &size);
    must (file, "no memory");
    bool good = json_packed (&(stint_json_t){.file = file}, NULL, packed, NULL);
    fclose (file);
    must (good == stint_pack_valid (packed, SIZE_MAX), "whether it is well formed");
    s_check_json (json, size);
    free (json);
    if (good)
        s_look_up (packed);
}

static void
s_try_terminal (stint_bytes_t bytes)
{
    char line [64];
    size_t most = bytes.size % 50;
    text_first_line (bytes, most, line, sizeof line);
    for (const char *letter = line; *letter; letter++)
        must ((unsigned char) *letter >= 0x20 && *letter != 0x7f, "a control character");
    must (stint_text_is_utf8 (stint_bytes_of (line)), "a line that is no UTF-8");
    must (text_width (line) <= most || most < 3, "%zu characters, not %zu",
          text_width (line), most);

    char *json = NULL;
    size_t size = 0;
    FILE *file = open_memstream (&json, &size);
    must (file, "no memory");
    fputc ('{', file);
    json_body (&(stint_json_t){.file = file}, "payload", bytes);
    fputc ('}', file);
    fclose (file);
    s_check_json (json, size);
    free (json);
}

//  Reads the output of a command to its end, or to the first invalid frame.

static void
s_try_frames (stint_bytes_t bytes)
{
    frames_t frames = {.at = 0};
    frames_status_t status = FRAMES_OUTPUT;
    while (status == FRAMES_OUTPUT || status == FRAMES_ERROR) {
        int code = 0;
        size_t before = frames.at;
        stint_bytes_t part = {bytes.data, 0};
        stint_bytes_t rest = {bytes.data + before, bytes.size - before};
        status = frames_next (&frames, rest, &part, &code);
        must (frames.at <= bytes.size && part.size <= bytes.size, "more than there was");
        must (frames.at > before || status == FRAMES_MORE || status == FRAMES_BAD,
              "frames that stand still");
    }
}

//  Checks that each field of a CSV row lies after the previous field, and within the row.

static void
s_try_fields (stint_bytes_t row)
{
    const uint8_t *before = row.data;
    stint_bytes_t field;
    for (size_t number = 1; stint_csv_field (row, number, &field); number++) {
        uint8_t *text = malloc (field.size + 1);
        must (text, "no memory");
        must (field.data >= before && field.data + field.size <= row.data + row.size,
              "a field that is not in its row");
        must (stint_csv_unquote (field, text) <= field.size, "a field that grows");
        before = field.data + field.size;
        free (text);
    }
}

//  Reads a file as lines, as null-terminated items, or as rows. All rows must have as
//  many fields as the first row, and null-terminated items must be returned unchanged and
//  completely.

static void
s_try_input (const char *file, size_t size, size_t kind)
{
    char *names [] = {(char *) (uintptr_t) file};
    input_t *input = input_new_lines (names, 1, kind == 0 ? '\0' : '\n');
    if (kind > 1)
        input_set_csv (input, kind == 3, 0);
    bool good = input_check (input);
    must (good || kind > 0, "%s", input_error (input));
    stint_bytes_t task;
    size_t taken = 0;
    size_t fields = 0;
    input_status_t status = INPUT_END;
    while (good && (status = input_next (input, &task)) == INPUT_TASK) {
        stint_bytes_t all [64];
        taken += task.size + 1;
        size_t count = kind > 1 ? stint_csv_fields (task, all, 64) : 0;
        must (fields == 0 || count == fields, "%zu fields behind %zu", count, fields);
        fields = count;
    }
    must (status == INPUT_END || kind > 1, "%s", input_error (input));
    if (kind == 0)
        must (taken == size || taken == size + 1, "tasks of %zu bytes", taken);
    must (kind > 1 || taken <= STINT_TEXT_ROOM (size), "more than there was");
    input_destroy (&input);
}

static void
s_try_lines (stint_bytes_t bytes)
{
    const stint_content_t *content = stint_content_find (bytes);
    if (content && content->program)  //  Another program would read these bytes
        return;
    int descriptor = memfd_create ("fuzz_text", MFD_CLOEXEC);
    must (descriptor >= 0, "no file in memory");
    must (write (descriptor, bytes.data, bytes.size) == (ssize_t) bytes.size,
          "not written");
    char name [64];
    snprintf (name, sizeof name, "/proc/self/fd/%d", descriptor);
    s_try_input (name, bytes.size, bytes.size % 4);
    close (descriptor);
}

//  Checks the parsers of short texts. For example, a parsed list must have as many items
//  as it reports. The normal form of a time zone must be a valid time zone, too.

static void
s_try_typed (const char *text)
{
    span_t span;
    uint64_t count;
    char number [SPAN_TEXT_SIZE];
    if (span_begin (&span, text, &count) && count < 1000) {
        while (span_next (&span, number))
            count--;
        must (count == 0, "a list with %zd numbers more", (ssize_t) count);
    }
    char zone [STINT_ZONE_OFFSET_SIZE];
    stint_zone_t parsed;
    const char *found = stint_client_zone_normalize (text, zone);
    must (found != zone || (strlen (zone) == 6 && zone [3] == ':'), "a zone as %s", zone);
    if (found != text && found != zone)
        must (!stint_zone_parse (&parsed, stint_bytes_of (found)), "no zone: %s", found);
    char *words [] = {(char *) (uintptr_t) text};
    int tasks = strlen (text) < 16 && !strchr (text, '-');
    if (tasks > 0)
        free (typed_tasks (words, &tasks));
}

int
fuzz_text (const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    uint8_t *copy = fuzz_copy (data + 1, size - 1);
    char *text = calloc (1, size);
    must (text, "no memory");
    memcpy (text, copy, size - 1);
    stint_bytes_t bytes = {copy, size - 1};
    switch (data [0] % 5) {
        case 0:
            s_try_units (text);
            s_try_zone (text);
            s_try_typed (text);
            break;
        case 1:
            s_try_endpoint (text);
            break;
        case 2:
            s_try_answer (bytes);
            break;
        case 3:
            s_try_terminal (bytes);
            s_try_frames (bytes);
            break;
        default:
            s_try_lines (bytes);
            s_try_fields (bytes);
    }
    free (text);
    free (copy);
    return 0;
}
