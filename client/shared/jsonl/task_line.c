//  task_line: a task as a line of JSON, which stint export writes and stint import reads
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/jsonl/task_line.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "client/shared/json/json.h"
#include "client/shared/json/json_read.h"
#include "client/shared/jsonl/settings_line.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/text.h"
#include "common/proto/stint_pack.h"
#include "common/proto/stint_task_options.h"
#include "common/text/stint_text.h"

//  The options of a task, with their names in the answer of the broker and in JSON.

#define NUMBER(name, bit, unit, flag, value, least, most, largest, ...)                    \
    {#name, STINT_JSON_##unit (name), false, offsetof (stint_terms_t, name), largest},
#define TEXT(name, ...) {#name, #name, true, offsetof (stint_terms_t, name), 0},

static const struct {
    const char *name;
    const char *json;
    bool text;      //  The value is a text, otherwise a number
    size_t offset;  //  Offset of the member in stint_terms_t
    int64_t most;   //  Greatest number that the broker accepts
} s_terms [] = {NUMBER (delay, 0, DURATION, 0, 0, 0, 0, STINT_SPAN_MAX, 0)
                    STINT_TASK_OPTIONS (NUMBER, TEXT, TEXT)};

#define TERMS (sizeof s_terms / sizeof s_terms [0])

#define OTHERS 11            //  Further names in a line that have an effect
#define ATTEMPTS "attempts"  //  The name that stint push has for max_attempts

//  ---------------------------------------------------------------------------------
//  Writing

//  Returns the number of an option for a new task. Times that count from the push of the
//  old task are reduced to what is left of them.

static uint64_t
s_left (stint_bytes_t row, size_t index)
{
    size_t offset = s_terms [index].offset;
    uint64_t number = answer_number (row, s_terms [index].name);
    uint64_t passed = answer_number (row, FIELD_PUSHED);
    if (offset == offsetof (stint_terms_t, delay))
        return answer_number (row, FIELD_UNTIL);
    if (number == 0
        || (offset != offsetof (stint_terms_t, expires)
            && offset != offsetof (stint_terms_t, deadline)))
        return number;
    return number > passed ? number - passed : 1;
}

static void
s_write_term (stint_json_t *json, stint_bytes_t row, size_t index)
{
    stint_bytes_t value = answer_value (row, s_terms [index].name);
    uint64_t number = s_terms [index].text ? 0 : s_left (row, index);
    if (number > 0)
        stint_json_number (json, s_terms [index].json, number);
    if (!s_terms [index].text || value.size == 0)
        return;
    stint_reader_t reader = stint_reader_of (value);
    json_body (json, s_terms [index].json, stint_read_bytes (&reader));
}

static void
s_write_waits (stint_json_t *json, const stint_terms_t *waits)
{
    if (waits->after_count > 0) {
        stint_json_array (json, "after");
        for (size_t index = 0; index < waits->after_count; index++)
            stint_json_signed (json, NULL, waits->after [index]);
        stint_json_array_end (json);
    }
    if (waits->after_batches_count > 0) {
        stint_json_array (json, "after_batches");
        for (size_t index = 0; index < waits->after_batches_count; index++)
            stint_json_number (json, NULL, waits->after_batches [index]);
        stint_json_array_end (json);
    }
    if (waits->after_count + waits->after_batches_count > 0 && waits->when
        && strcmp (waits->when, "success") != 0)
        stint_json_text (json, "when", waits->when);
}

static void
s_write_meta (stint_json_t *json, stint_bytes_t row)
{
    stint_bytes_t meta = answer_value (row, FIELD_META);
    if (meta.size == 0)
        return;
    json_packed (json, "meta", meta, NULL);
}

//  Returns true for an option that must not move with the steps of a task. A task that has
//  begun does not expire, and a delay would keep a message from ending a wait.

static bool
s_is_obsolete (stint_bytes_t row, size_t index)
{
    if (s_terms [index].offset == offsetof (stint_terms_t, expires))
        return answer_number (row, FIELD_ATTEMPTS) > 0;
    return s_terms [index].offset == offsetof (stint_terms_t, delay)
           && answer_value (row, FIELD_WAITS).size > 0;
}

void
task_line_write (FILE *file, stint_bytes_t row, stint_bytes_t payload, const char *batch,
                 const stint_terms_t *waits, stint_bytes_t steps)
{
    char text [80];
    stint_json_t json = stint_json_begin (file);
    stint_json_text (&json, "group", answer_text (row, FIELD_GROUP, text, sizeof text));
    stint_json_number (&json, "task", answer_number (row, FIELD_TASK));
    stint_json_text (&json, "state", answer_text (row, FIELD_STATE, text, sizeof text));
    json_body (&json, "payload", payload);
    if (*batch)
        stint_json_text (&json, "batch", batch);
    for (size_t index = 0; index < TERMS; index++) {
        if (steps.size == 0 || !s_is_obsolete (row, index))
            s_write_term (&json, row, index);
    }
    if (waits)
        s_write_waits (&json, waits);
    s_write_meta (&json, row);
    if (steps.size > 0)
        json_body (&json, "steps", steps);
    stint_json_end_line (&json);
}

void
task_line_write_missing (FILE *file, const char *text)
{
    stint_json_t json = stint_json_begin (file);
    stint_json_text (&json, "missing", text);
    stint_json_end_line (&json);
}

void
task_line_write_schedule (FILE *file, stint_bytes_t row, bool paused)
{
    char text [80];
    stint_bytes_t push = answer_value (row, FIELD_PUSH);
    stint_reader_t reader = stint_reader_of (answer_value (push, FIELD_PAYLOAD));
    stint_json_t json = stint_json_begin (file);
    stint_json_text (&json, "group", answer_text (row, FIELD_GROUP, text, sizeof text));
    stint_json_text (&json, "schedule",
                     answer_text (row, FIELD_SCHEDULE, text, sizeof text));
    json_body (&json, "payload", stint_read_bytes (&reader));
    for (size_t index = 0; index < TERMS; index++)
        s_write_term (&json, push, index);
    s_write_meta (&json, push);
    settings_line_write_schedule (&json, row, paused);
    stint_json_end_line (&json);
}

void
task_line_write_result (FILE *file, const char *group, const stint_result_t *task)
{
    stint_json_t json = stint_json_begin (file);
    stint_json_text (&json, "group", group);
    stint_json_number (&json, "task", task->id);
    stint_json_text (&json, "state", stint_state_name (task->state));
    json_body (&json, "result", task->result);
    stint_json_end_line (&json);
}

//  ---------------------------------------------------------------------------------
//  Reading

//  Reports an unknown name, and the one that was probably meant.

static bool
s_fail_name (task_line_t *self, const json_member_t *member)
{
    const char *names [TERMS + OTHERS] = {"group",    "payload",  "payload_base64", "meta",
                                          "after",    "when",     "after_batches",  "batch",
                                          "schedule", "settings", ATTEMPTS};
    char name [40];
    for (size_t index = 0; index < TERMS; index++)
        names [index + OTHERS] = s_terms [index].json;
    text_first_line (member->name, 30, name, sizeof name);
    const char *meant = text_nearest (name, names, TERMS + OTHERS, sizeof names [0]);
    for (size_t index = 0; index < TERMS; index++) {  //  A duration without its suffix
        if (stint_text_is (member->name, s_terms [index].name))
            meant = s_terms [index].json;
    }
    snprintf (self->fault, sizeof self->fault, "a task has no \"%s\"%s%s%s", name,
              meant ? "; is \"" : "", meant ? meant : "", meant ? "\" meant?" : "");
    return false;
}

static bool
s_fail_value (task_line_t *self, const json_member_t *member, const char *expected)
{
    char name [40];
    snprintf (self->fault, sizeof self->fault, "\"%s\" must be %s",
              text_first_line (member->name, 30, name, sizeof name), expected);
    return false;
}

//  Returns true for a string without a null in it.

static bool
s_is_text (const json_member_t *member)
{
    return member->kind == JSON_TEXT && !memchr (member->text.data, 0, member->text.size);
}

static bool
s_take_term (task_line_t *self, const json_member_t *member, size_t index)
{
    void *to = (uint8_t *) &self->terms + s_terms [index].offset;
    _Static_assert(TERMS <= 32, "a bit for each option");
    if (self->named & 1u << index)
        snprintf (self->note, sizeof self->note,
                  "\"%s\" is given twice; the last one applies", s_terms [index].json);
    self->named |= 1u << index;
    if (s_terms [index].text) {
        const char *text = (const char *) member->text.data;
        if (!s_is_text (member))
            return s_fail_value (self, member, "a string");
        memcpy (to, &text, sizeof text);
        return true;
    }
    if (member->kind != JSON_NUMBER || member->number < 0)
        return s_fail_value (self, member, "a whole number, and not below 0");
    if (member->number == 0 && to == &self->terms.priority)
        snprintf (self->note, sizeof self->note,
                  "\"priority\":0 means the default, 5; the lowest priority is 1");
    if (member->number > s_terms [index].most) {
        snprintf (self->fault, sizeof self->fault, "\"%s\" is at most %" PRId64,
                  s_terms [index].json, s_terms [index].most);
        return false;
    }
    memcpy (to, &member->number, sizeof member->number);
    return true;
}

static bool
s_take_payload (task_line_t *self, const json_member_t *member, bool encoded)
{
    if (self->payload.data)
        return s_fail_value (self, member, "the only payload of the task");
    self->payload = member->text;
    if (member->kind != JSON_TEXT)
        return s_fail_value (self, member, "a string: write JSON into it with \\\"");
    return !encoded || json_read_base64 (&self->payload)
           || s_fail_value (self, member, "base64");
}

//  Reads numbers of tasks or batches that the task waits for, one or an array of them. Both
//  kinds of numbers are positive int64_t, so that they can share this function.

static bool
s_take_numbers (task_line_t *self, const json_member_t *member, int64_t *numbers,
                size_t *count)
{
    static const char expected [] = "a number above 0, or an array of at most 256";
    const char *at = member->object;
    if (member->kind == JSON_NUMBER && member->number > 0 && *count < STINT_SOURCES_MAX) {
        numbers [(*count)++] = member->number;
        return true;
    }
    if (member->kind != JSON_OTHER || !at || *at != '[')
        return s_fail_value (self, member, expected);
    for (at++; *(at += strspn (at, " \t,")) != ']';) {
        char *end;
        long long number = strtoll (at, &end, 10);
        if (end == at || number <= 0 || *count == STINT_SOURCES_MAX
            || !strchr (" \t,]", *end))
            return s_fail_value (self, member, expected);
        numbers [(*count)++] = number;
        at = end;
    }
    return true;
}

//  Applies "attempts" after all other members. Beside a "state" it is the number of earlier
//  attempts, as in the descriptions of tasks.

static bool
s_take_attempts (task_line_t *self, const json_member_t *member, bool has_state)
{
    size_t index = 0;
    while (s_terms [index].offset != offsetof (stint_terms_t, max_attempts))
        index++;
    bool named = self->named & 1u << index;
    if (has_state)
        return true;
    if (member->kind != JSON_NUMBER || member->number < 0
        || member->number > s_terms [index].most)
        snprintf (self->note, sizeof self->note,
                  "\"" ATTEMPTS "\" is no number from 1 to %" PRId64 " and has no effect",
                  s_terms [index].most);
    else if (member->number != 0 && !named)
        return s_take_term (self, member, index);
    else if (!named || member->number != self->terms.max_attempts)
        snprintf (self->note, sizeof self->note,
                  "\"" ATTEMPTS "\":%" PRId64 " has no effect%s", member->number,
                  named ? " beside \"max_attempts\"" : "; the least is 1");
    return true;
}

//  Returns true if a name is that of a text in base64, because the text is not UTF-8.

static bool
s_is_encoded (stint_bytes_t name, size_t index)
{
    static const char suffix [] = "_base64";
    size_t size = strlen (s_terms [index].json);
    return s_terms [index].text && name.size == size + sizeof suffix - 1
           && memcmp (name.data, s_terms [index].json, size) == 0
           && memcmp (name.data + size, suffix, sizeof suffix - 1) == 0;
}

static bool
s_take_encoded (task_line_t *self, json_member_t *member, size_t index)
{
    if (member->kind != JSON_TEXT || !json_read_base64 (&member->text))
        return s_fail_value (self, member, "base64");
    ((uint8_t *) (uintptr_t) member->text.data) [member->text.size] = 0;
    return s_take_term (self, member, index);
}

//  Reads an object of strings. The client checks their length and their characters.

static bool
s_take_meta (task_line_t *self, const json_member_t *member)
{
    json_member_t entry;
    json_reader_t reader = json_read_within (member);
    self->meta_count = 0;
    if (member->kind != JSON_OBJECT)
        return s_fail_value (self, member, "an object of strings");
    while (json_read_next (&reader, &entry)) {
        if (self->meta_count == STINT_META_ENTRIES)
            return s_fail_value (self, member, "an object with at most 16 strings");
        if (!s_is_text (&entry) || memchr (entry.name.data, 0, entry.name.size))
            return s_fail_value (self, member, "an object of strings");
        self->meta [self->meta_count++] =
            (stint_meta_t){(const char *) entry.name.data, (const char *) entry.text.data};
    }
    return !reader.fault || s_fail_value (self, member, "a valid object");
}

static bool
s_take_steps (task_line_t *self, const json_member_t *member)
{
    self->steps = member->text;
    bool encoded = !stint_text_is (member->name, "steps");
    return (member->kind == JSON_TEXT && (!encoded || json_read_base64 (&self->steps)))
           || s_fail_value (self, member, "as stint export has written it");
}

static bool
s_take (task_line_t *self, json_member_t *member)
{
    const struct {
        const char *name;
        const char **text;
    } texts [] = {{"group", &self->group},
                  {"schedule", &self->schedule},
                  {"missing", &self->missing},
                  {"batch", &self->batch},
                  {"when", &self->terms.when}};
    if (member->kind == JSON_NULL)
        return true;
    if (member->kind == JSON_NUMBER && stint_text_is (member->name, "task"))
        self->origin = (uint64_t) member->number;
    if (stint_text_is (member->name, "task"))
        return true;
    if (stint_text_is (member->name, "batch") && !s_is_text (member)) {
        snprintf (self->note, sizeof self->note,
                  "\"batch\" is no string and has no effect");
        return true;
    }
    for (size_t index = 0; index < TERMS; index++) {
        if (stint_text_is (member->name, s_terms [index].json))
            return s_take_term (self, member, index);
        if (s_is_encoded (member->name, index))
            return s_take_encoded (self, member, index);
    }
    if (stint_text_is (member->name, "after"))
        return s_take_numbers (self, member, self->after, &self->after_count);
    if (stint_text_is (member->name, "after_batches"))
        return s_take_numbers (self, member, (int64_t *) self->after_batches,
                               &self->batch_count);
    if (stint_text_is (member->name, "result")
        || stint_text_is (member->name, "result_base64")) {
        self->is_result = true;
        return true;
    }
    if (stint_text_is (member->name, "settings")) {
        self->settings = *member;
        return member->kind == JSON_OBJECT || s_fail_value (self, member, "an object");
    }
    for (size_t index = 0; index < sizeof texts / sizeof texts [0]; index++) {
        if (!stint_text_is (member->name, texts [index].name))
            continue;
        *texts [index].text = (const char *) member->text.data;
        return s_is_text (member) || s_fail_value (self, member, "a string");
    }
    if (stint_text_is (member->name, "payload"))
        return s_take_payload (self, member, false);
    if (stint_text_is (member->name, "payload_base64"))
        return s_take_payload (self, member, true);
    if (stint_text_is (member->name, "meta"))
        return s_take_meta (self, member);
    if (stint_text_is (member->name, "steps")
        || stint_text_is (member->name, "steps_base64"))
        return s_take_steps (self, member);
    return s_fail_name (self, member);
}

bool
task_line_read (task_line_t *self, char *line)
{
    memset (self, 0, sizeof *self);
    return task_line_amend (self, line);
}

//  Reads the members of a line, up to its end or an error of its syntax.

static bool
s_take_all (task_line_t *self, json_reader_t *reader)
{
    json_member_t member;
    json_member_t attempts = {.kind = JSON_NULL};
    bool has_state = false;
    self->named = 0;
    while (json_read_next (reader, &member)) {
        if (stint_text_is (member.name, ATTEMPTS))
            attempts = member;
        else if (stint_text_is (member.name, "state"))
            has_state = true;
        else if (!s_take (self, &member))
            return false;
    }
    return attempts.kind == JSON_NULL || s_take_attempts (self, &attempts, has_state);
}

//  Refuses a line that stint export has written in place of a task, with the reason in it.

static void
s_fail_missing (task_line_t *self)
{
    text_first_line (stint_bytes_of (self->missing), sizeof self->fault - 8, self->fault,
                     sizeof self->fault);
    if (!self->fault [0])
        snprintf (self->fault, sizeof self->fault, "it has \"missing\" in place of a task");
}

bool
task_line_amend (task_line_t *self, char *line)
{
    json_reader_t reader = json_read_begin (line);
    const char *when = self->terms.when;
    if (!s_take_all (self, &reader))
        return false;
    if (reader.fault)
        snprintf (self->fault, sizeof self->fault, "it is not a JSON object: %s",
                  reader.fault);
    else if (self->missing)
        s_fail_missing (self);
    else if (self->steps.size > 0 && (self->schedule || !self->payload.data))
        snprintf (self->fault, sizeof self->fault, "it has steps, but is no task");
    else if (!self->group)
        snprintf (self->fault, sizeof self->fault, "it names no \"group\"");
    else if (!self->payload.data && !self->settings.object && !self->is_result)
        snprintf (self->fault, sizeof self->fault,
                  "it has no \"payload\"; \"\" is an empty one");
    else if (self->schedule && !(self->payload.data && self->settings.object))
        snprintf (self->fault, sizeof self->fault,
                  "a \"schedule\" needs \"payload\" and \"settings\"");
    else if (self->payload.data && self->settings.object && !self->schedule)
        snprintf (self->fault, sizeof self->fault,
                  "it has \"settings\" besides the \"payload\" of a task");
    else if (self->terms.when != when && strcmp (self->terms.when, "success") != 0
             && self->after_count + self->batch_count == 0)
        snprintf (self->note, sizeof self->note,
                  "\"when\" has no effect without \"after\" or \"after_batches\"");
    else if (!self->payload.data && !self->is_result
             && (self->named
                 || self->meta_count + self->after_count + self->batch_count > 0))
        snprintf (self->note, sizeof self->note,
                  "options of a task have no effect without a \"payload\"");
    return !self->fault [0];
}
