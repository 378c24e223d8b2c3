//  settings_line: the settings of a group, a batch or a schedule as a line of JSON
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/jsonl/settings_line.h"

#include <string.h>

#include "client/shared/json/json.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/text.h"
#include "common/proto/stint_group_settings.h"
#include "common/proto/stint_stp.h"
#include "common/text/stint_json.h"
#include "common/text/stint_text.h"
#include "common/text/stint_units.h"

#define ONE(...) +1
#define ROW(name, kind, least, most, largest, preset, ...)                                 \
    {#name, STINT_UNIT_##kind, preset},
#define NOTHING(...)

enum {
    SETTINGS = STINT_GROUP_SETTINGS (ONE, NOTHING)
};

_Static_assert(SETTINGS <= SETTINGS_LINE_MAX, "a group has more settings");

static const struct {
    const char *name;    //  Name in the protocol and the commands
    stint_unit_t unit;   //  Unit in which users write the value
    const char *preset;  //  Default value
} s_settings [SETTINGS] = {STINT_GROUP_SETTINGS (ROW, NOTHING)};

//  ---------------------------------------------------------------------------------
//  Writing

static void
s_begin (stint_json_t *json, stint_bytes_t row, const char *name, const char *value)
{
    char text [80];
    stint_json_object (json, NULL);
    stint_json_text (json, "group", answer_text (row, FIELD_GROUP, text, sizeof text));
    if (value)
        stint_json_text (json, name, value);
    stint_json_object (json, "settings");
}

static int64_t
s_preset (size_t at)
{
    int64_t preset = 0;
    stint_units_parse (s_settings [at].unit, s_settings [at].preset, &preset);
    return preset;
}

//  Returns true if a group gets the value of a setting without the line saying so. Its
//  keep_dead follows a keep_results that the line has. One that equals the preset of
//  keep_results comes from an older store, and is left to the new one.

static bool
s_is_implied (stint_bytes_t row, size_t at, int64_t value)
{
    if (strcmp (s_settings [at].name, FIELD_KEEP_DEAD) != 0)
        return value == s_preset (at);
    size_t results_at = 0;
    while (strcmp (s_settings [results_at].name, FIELD_KEEP_RESULTS) != 0)
        results_at++;
    int64_t results = (int64_t) answer_number (row, FIELD_KEEP_RESULTS);
    return value == results || (value == s_preset (at) && results == s_preset (results_at));
}

void
settings_line_write_group (FILE *file, stint_bytes_t row)
{
    stint_json_t json = {.file = file};
    bool begun = false;
    for (size_t at = 0; at < SETTINGS; at++) {
        char text [STINT_UNITS_SIZE];
        int64_t value = (int64_t) answer_number (row, s_settings [at].name);
        if (s_is_implied (row, at, value) || value < 0
            || !answer_has_number (row, s_settings [at].name))
            continue;
        if (!begun)
            s_begin (&json, row, NULL, NULL);
        stint_json_text (&json, s_settings [at].name,
                         stint_units_format (s_settings [at].unit, value, text));
        begun = true;
    }
    if (begun) {
        stint_json_object_end (&json);
        stint_json_end_line (&json);
    }
}

//  Writes a text of a row, if it has one.

static void
s_write_text (stint_json_t *json, stint_bytes_t row, const char *name)
{
    char text [300];
    if (*answer_text (row, name, text, sizeof text))
        stint_json_text (json, name, text);
}

void
settings_line_write_description (FILE *file, const char *group, stint_bytes_t map)
{
    stint_bytes_t text = answer_bytes (map, FIELD_DESCRIPTION);
    if (text.size == 0)
        return;
    stint_json_t json = stint_json_begin (file);
    stint_json_text (&json, "group", group);
    stint_json_object (&json, "settings");
    json_body (&json, FIELD_DESCRIPTION, text);
    s_write_text (&json, map, FIELD_DEAD_LETTERS);
    stint_json_object_end (&json);
    stint_json_end_line (&json);
}

void
settings_line_write_batch (FILE *file, stint_bytes_t row)
{
    char name [80];
    stint_json_t json = {.file = file};
    s_begin (&json, row, "batch", answer_text (row, FIELD_NAME, name, sizeof name));
    stint_json_number (&json, "number", answer_number (row, FIELD_BATCH));
    if (answer_number (row, FIELD_MAX_FAILURES) != UINT32_MAX)
        stint_json_number (&json, "max_failures", answer_number (row, FIELD_MAX_FAILURES));
    s_write_text (&json, row, FIELD_LABELS);
    if (answer_number (row, FIELD_SEALED) > 0)
        stint_json_boolean (&json, "sealed", true);
    if (answer_number (row, FIELD_PAUSED) > 0)
        stint_json_boolean (&json, "paused", true);
    s_write_text (&json, row, FIELD_PAUSED_BY);
    s_write_text (&json, row, FIELD_PAUSED_REASON);
    stint_json_object_end (&json);
    stint_json_end_line (&json);
}

void
settings_line_write_schedule (stint_json_t *json, stint_bytes_t row, bool paused)
{
    char line [160];
    stint_json_object (json, "settings");
    stint_json_text (json, "line", answer_text (row, FIELD_LINE, line, sizeof line));
    s_write_text (json, row, FIELD_ZONE);
    s_write_text (json, row, FIELD_MISSED);
    s_write_text (json, row, FIELD_BY);
    if (paused)
        stint_json_boolean (json, "paused", true);
    else
        stint_json_number (json, "next_at", answer_number (row, FIELD_NEXT_AT));
    stint_json_object_end (json);
}

//  ---------------------------------------------------------------------------------
//  Reading

static bool
s_fail (settings_line_t *self, const json_member_t *member, const char *text)
{
    char name [40];
    snprintf (self->fault, sizeof self->fault, "the setting \"%s\" %s",
              text_first_line (member->name, 30, name, sizeof name), text);
    return false;
}

static bool
s_take_description (settings_line_t *self, const json_member_t *member, bool encoded)
{
    self->description = member->text;
    if (member->kind != JSON_TEXT || (encoded && !json_read_base64 (&self->description)))
        return s_fail (self, member, encoded ? "must be base64" : "must be a string");
    return self->description.size <= STINT_DESCRIPTION_MAX
           || s_fail (self, member, "has more than 65536 bytes");
}

static bool
s_take_group (settings_line_t *self, const json_member_t *member)
{
    bool encoded = stint_text_is (member->name, FIELD_DESCRIPTION "_base64");
    if (encoded || stint_text_is (member->name, FIELD_DESCRIPTION))
        return s_take_description (self, member, encoded);
    size_t at = 0;
    while (at < SETTINGS && !stint_text_is (member->name, s_settings [at].name))
        at++;
    if (at == SETTINGS)
        return s_fail (self, member, "does not exist; there are: stint help group");
    if (self->count == SETTINGS_LINE_MAX)
        return s_fail (self, member, "is one too many");
    stint_setting_t *setting = &self->group [self->count++];
    setting->name = s_settings [at].name;
    return (member->kind == JSON_TEXT
            && stint_units_parse (s_settings [at].unit, (const char *) member->text.data,
                                  &setting->value))
           || s_fail (self, member, "must be a string with a value as for stint group set");
}

static bool
s_take_batch (settings_line_t *self, const json_member_t *member)
{
    bool failures = stint_text_is (member->name, "max_failures");
    if (!failures && !stint_text_is (member->name, "number"))
        return s_fail (self, member, "is not one of a batch");
    if (member->kind != JSON_NUMBER || member->number < 0
        || (failures && member->number >= UINT32_MAX))
        return s_fail (self, member, "must be a whole number, and not below 0");
    if (!failures)
        self->number = (uint64_t) member->number;
    else {
        self->batch.limits = true;
        self->batch.max_failures = (uint32_t) member->number;
    }
    return true;
}

static bool
s_take_schedule (settings_line_t *self, const json_member_t *member)
{
    if (!stint_text_is (member->name, "next_at"))
        return s_fail (self, member, "is not one of a schedule");
    self->next_at = (uint64_t) member->number;
    return (member->kind == JSON_NUMBER && member->number > 0)
           || s_fail (self, member, "must be a time in milliseconds since 1970");
}

//  Reads a setting: texts and flags here, and numbers and all settings of groups by the
//  function for this kind.

static bool
s_take (settings_line_t *self, const json_member_t *member, settings_kind_t kind)
{
    static bool (*const others []) (settings_line_t *, const json_member_t *) = {
        [SETTINGS_OF_GROUP] = s_take_group,
        [SETTINGS_OF_BATCH] = s_take_batch,
        [SETTINGS_OF_SCHEDULE] = s_take_schedule};
    const struct {
        settings_kind_t kind;
        const char *name;
        const char **text;
        bool *flag;
    } known [] = {{SETTINGS_OF_GROUP, FIELD_DEAD_LETTERS, &self->dead_letters, NULL},
                  {SETTINGS_OF_BATCH, "labels", &self->batch.labels, NULL},
                  {SETTINGS_OF_BATCH, "paused_by", &self->by, NULL},
                  {SETTINGS_OF_BATCH, "paused_reason", &self->reason, NULL},
                  {SETTINGS_OF_BATCH, "sealed", NULL, &self->sealed},
                  {SETTINGS_OF_BATCH, "paused", NULL, &self->paused},
                  {SETTINGS_OF_SCHEDULE, "line", &self->schedule.line, NULL},
                  {SETTINGS_OF_SCHEDULE, "zone", &self->schedule.zone, NULL},
                  {SETTINGS_OF_SCHEDULE, "missed", &self->schedule.missed, NULL},
                  {SETTINGS_OF_SCHEDULE, "by", &self->schedule.by, NULL},
                  {SETTINGS_OF_SCHEDULE, "paused", NULL, &self->paused}};
    for (size_t at = 0; at < sizeof known / sizeof known [0]; at++) {
        if (known [at].kind != kind || !stint_text_is (member->name, known [at].name))
            continue;
        if (known [at].flag) {
            *known [at].flag = member->number == 1;
            return member->kind == JSON_BOOLEAN
                   || s_fail (self, member, "must be true or false");
        }
        *known [at].text = (const char *) member->text.data;
        return member->kind == JSON_TEXT || s_fail (self, member, "must be a string");
    }
    return others [kind](self, member);
}

bool
settings_line_read (settings_line_t *self, const json_member_t *object,
                    settings_kind_t kind)
{
    json_member_t member;
    json_reader_t reader = json_read_within (object);
    memset (self, 0, sizeof *self);
    while (json_read_next (&reader, &member)) {
        if (!s_take (self, &member, kind))
            return false;
    }
    if (reader.fault)
        snprintf (self->fault, sizeof self->fault, "\"settings\" is not valid: %s",
                  reader.fault);
    else if (self->dead_letters && self->description.size == 0)
        snprintf (self->fault, sizeof self->fault,
                  "\"dead_letters\" needs a \"description\"");
    else if (kind == SETTINGS_OF_SCHEDULE
             && (!self->schedule.line || (!self->paused && self->next_at == 0)))
        snprintf (self->fault, sizeof self->fault,
                  "\"settings\" of a schedule need a \"line\", and \"next_at\" or "
                  "\"paused\"");
    return !self->fault [0];
}
