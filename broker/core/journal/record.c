//  record: the durable changes, and their format in the journal
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/journal/record_items.h"

#include "broker/core/journal/word.h"

#include <string.h>

#define FIRST_NEWEST RECORD_MEMBERS  //  Last kind that version 0.1.0 can read
#define ROOM_MIN 768  //  Least room that a record takes besides its bytes and tasks
#define NEEDS 0       //  In place of a kind: the version that the record needs follows
#define VERSION_MAX UINT16_MAX    //  A greater kind or version is damage
#define TIME_MAX (INT64_MAX / 2)  //  Later than any valid time plus any valid span

//  ---------------------------------------------------------------------------------
//  The table

#define RULE_ALWAYS RECORD_ALWAYS, 0
#define RULE_SUBJECT RECORD_SUBJECT, 0
#define RULE_SINCE(version) RECORD_ALWAYS, version
#define RULE_IF_SET(version) RECORD_IF_SET, version
#define RULE_ONLY_IN(NAME) RECORD_ONLY_IN, RECORD_##NAME

#define FIELD(name, ENCODING, rule, ...)                                                   \
    {#name, offsetof (s_struct_t, name), RECORD_IS_##ENCODING, RULE_##rule},
#define EITHER(name, others, ENCODING, ...) FIELD (name, ENCODING, ALWAYS, )
#define FIELDS_OF_KIND(NAME, number, name, gate, meaning, ...)                             \
    case number: {                                                                         \
        typedef record_##name##_t s_struct_t;                                              \
        static const record_field_t fields [] = {__VA_ARGS__{0}};                          \
        return fields;                                                                     \
    }

static const record_field_t *
s_fields (record_kind_t kind)
{
    switch ((int) kind) {
        RECORD_TABLE (FIELDS_OF_KIND, RECORD_NO_ROW, FIELD, EITHER, RECORD_NO_ROW)
    }
    return NULL;
}

#define GATE_OPEN
#define GATE_ASK
#define GATE_WRAP .wrapped = true
#define GATE_REFUSE(COMMAND, only) .command = STP_##COMMAND, .operation = only
#define GATE_WRAP_AND_REFUSE(COMMAND, only) GATE_WRAP, GATE_REFUSE (COMMAND, only)

#define KIND(NAME, number, lower, gate, ...)                                               \
    [number] = {.name = #NAME, RECORD_##NAME, sizeof (struct record_##NAME), GATE_##gate},
#define VARIANT(NAME, number, BASE, gate, ...)                                             \
    [number] = {.name = #NAME, RECORD_##BASE, sizeof (struct record_##BASE), GATE_##gate},

static const struct {
    const char *name;       //  Null: no kind has this number
    record_kind_t base;     //  The kind whose struct it has
    size_t size;            //  Bytes of that struct
    bool wrapped;           //  Older versions skip it
    stp_command_t command;  //  Command that its gate refuses
    const char *operation;  //  The only operation that is refused; "": all; null: none
} s_kinds [RECORD_NEWEST + 1] = {RECORD_TABLE (KIND, VARIANT, , , )};

const record_field_t *
record_fields (uint64_t kind)
{
    return kind <= RECORD_NEWEST ? s_fields (s_kinds [kind].base) : NULL;
}

const char *
record_name (record_kind_t kind)
{
    return record_fields (kind) ? s_kinds [kind].name : "?";
}

static bool
s_is_stored (const record_t *self, const record_field_t *field)
{
    return field->rule != RECORD_ONLY_IN || field->since == self->kind;
}

static void *
s_member (const record_t *self, const record_field_t *field)
{
    return (void *) ((uintptr_t) self + field->offset);
}

static bool
s_is_bytes (const record_field_t *field)
{
    return field->encoding == RECORD_IS_BYTES || field->encoding == RECORD_IS_VALUE;
}

//  Returns false for the number 0 and for empty bytes.

static bool
s_is_set (const record_t *self, const record_field_t *field)
{
    if (s_is_bytes (field))
        return ((const stint_bytes_t *) s_member (self, field))->size > 0;
    return *(const uint64_t *) s_member (self, field) != 0;
}

//  ---------------------------------------------------------------------------------
//  Versions

#define VERSION(version, fields, options, words, settings, ...)                            \
    {version, options, words, settings},

static const struct {
    uint32_t version, options, words, settings;  //  See RECORD_VERSIONS
} s_versions [] = {RECORD_VERSIONS (VERSION)};

#define LAST_FIELDS(version, fields, ...) *0 + fields
#define LAST_OPTIONS(version, fields, options, ...) *0 + options
#define LAST_WORDS(version, fields, options, words, ...) *0 + words
#define LAST_SETTINGS(version, fields, options, words, settings, ...) *0 + settings
#define ROWS(NAME, number, name, gate, meaning, ...) __VA_ARGS__
#define WORDS(name, bit, words, flag, value, least, most, largest, ...) +largest + 1
#define GATED(what, LAST, count)                                                           \
    _Static_assert(0 RECORD_VERSIONS (LAST) == 0 count,                                    \
                   "a new " what " needs a new version: add a row that counts it to "      \
                   "RECORD_VERSIONS in broker/core/journal/record_table.h")

GATED ("field or kind of records", LAST_FIELDS,
       RECORD_TABLE (ROWS, RECORD_NO_ROW, RECORD_COUNT, RECORD_COUNT, RECORD_NO_ROW));
GATED ("option of tasks", LAST_OPTIONS,
       TERMS_ROWS (RECORD_COUNT, RECORD_COUNT, RECORD_COUNT));
GATED ("word of an option", LAST_WORDS, TERMS_ROWS (RECORD_NO_ROW, RECORD_NO_ROW, WORDS));
GATED ("setting of groups", LAST_SETTINGS, +RECORD_SETTINGS);

uint64_t
record_terms_version (const terms_t *terms)
{
    uint64_t bits = terms_bits (terms);
    size_t row = 0;
    while (s_versions [row].version < RECORD_NEWEST
           && (bits >> s_versions [row].options
               || terms->unique_then >= s_versions [row].words))
        row++;
    return s_versions [row].version;
}

//  Returns the first row of the versions, from `least` on, that has all settings that are
//  set.

static size_t
s_settings_row (const record_settings_t *settings, uint32_t least)
{
    size_t count = RECORD_SETTINGS, row = 0;
    while (count > 0 && settings->list [count - 1] == 0)
        count--;
    while (s_versions [row].version < least || s_versions [row].settings < count)
        row++;
    return row;
}

uint64_t
record_settings_version (const record_settings_t *settings)
{
    return s_versions [s_settings_row (settings, 0)].version;
}

static uint64_t
s_max (uint64_t one, uint64_t other)
{
    return one > other ? one : other;
}

//  Returns the first version that knows a field with its present value.

static uint64_t
s_field_version (const record_t *self, const record_field_t *field)
{
    if (field->encoding == RECORD_IS_TERMS)
        return record_terms_version (s_member (self, field));
    if (field->encoding == RECORD_IS_SETTINGS)
        return record_settings_version (s_member (self, field));
    if (field->encoding != RECORD_IS_TASKS)
        return field->rule == RECORD_IF_SET && s_is_set (self, field) ? field->since : 0;
    const record_pushed_t *push = RECORD_AS (PUSHED, self);
    uint64_t version = 0;
    for (uint32_t index = 0; push->tasks && index < push->item_count; index++) {
        if (push->tasks [index].own)
            version = s_max (version, record_terms_version (&push->tasks [index].terms));
    }
    return version;
}

//  Returns the version that the fields of a record need, if it is after RECORD_LENIENT.

static uint64_t
s_fields_need (const record_t *self, const record_field_t *field)
{
    uint64_t version = 0;
    for (; field->name; field++)
        version = s_max (version, s_field_version (self, field));
    return version > RECORD_LENIENT ? version : 0;
}

uint64_t
record_needs (const record_t *self)
{
    uint64_t kind = s_kinds [self->kind].wrapped ? 0 : self->kind;
    return s_max (kind > RECORD_LENIENT ? kind : 0,
                  s_fields_need (self, record_fields (self->kind)));
}

uint64_t
record_command_needs (stp_command_t command, stint_bytes_t operation)
{
    for (uint64_t kind = RECORD_NEWEST; kind > 0; kind--) {
        const char *only = s_kinds [kind].operation;
        if (only && s_kinds [kind].command == command
            && (!*only || word_is (operation, only)))
            return kind;
    }
    return 0;
}

void
record_clear_newer (record_t *self, const record_field_t *fields, uint64_t version)
{
    for (const record_field_t *field = fields; field->name; field++) {
        bool number = field->encoding <= RECORD_IS_TIME;
        if (field->rule == RECORD_IF_SET && field->since > s_max (version, RECORD_LENIENT))
            memset (s_member (self, field), 0,
                    number ? sizeof (uint64_t) : sizeof (stint_bytes_t));
    }
}

//  ---------------------------------------------------------------------------------
//  Writing

typedef struct {
    size_t bound;    //  Most bytes of the record
    uint32_t count;  //  Number of the fields that are written
    bool newer;      //  A field may need a version after RECORD_LENIENT
} s_measure_t;

//  Returns the most bytes of a field that is not a number, besides its header. Bytes and
//  tasks are added to the bound instead, because all else mostly fits in ROOM_MIN.

static size_t
s_measure_field (const record_t *self, const record_field_t *field, s_measure_t *measure)
{
    const void *member = s_member (self, field);
    const record_payload_t *payload = member;
    switch ((int) field->encoding) {
        case RECORD_IS_BYTES:
        case RECORD_IS_VALUE:
            measure->bound += ((const stint_bytes_t *) member)->size;
            return 0;
        case RECORD_IS_PAYLOAD:
        case RECORD_IS_TASK:
            measure->bound += payload->apart ? 0 : payload->bytes.size;
            return 1;
        case RECORD_IS_TASKS:
            measure->bound += record_items_bound (RECORD_AS (PUSHED, self));
            return 0;
        case RECORD_IS_TERMS:
            measure->newer |= RECORD_NEWEST > RECORD_LENIENT;
            return terms_size (member);
        case RECORD_IS_SETTINGS:
            measure->newer |= RECORD_NEWEST > RECORD_LENIENT;
            return RECORD_SETTINGS * STINT_PUT_MAX;
        case RECORD_IS_PROGRESS:
            return RECORD_SCHEDULE * STINT_PUT_MAX;
        case RECORD_IS_PUSHES:
            return 3 * RECORD_RECENT * STINT_PUT_MAX;
        case RECORD_IS_OTHERS:
            return RECORD_STARTS * STINT_PUT_MAX;
        default:
            return 0;
    }
}

static inline s_measure_t
s_measure (const record_t *self, const record_field_t *field)
{
    s_measure_t measure = {.bound = 0};
    size_t small =
        4 * STINT_PUT_MAX;           //  The array's header, the kind, and what precedes it
    uint32_t stored = 0, unset = 0;  //  Fields so far, and the empty ones at their end
    for (; field->name; field++) {
        if (!s_is_stored (self, field))
            continue;
        if (field->rule == RECORD_IF_SET) {
            unset = s_is_set (self, field) ? 0 : unset + 1;
            measure.newer |= field->since > RECORD_LENIENT;
        }
        stored++;
        if (field->encoding > RECORD_IS_TIME)
            small += s_measure_field (self, field, &measure);
    }
    measure.count = stored - unset;
    measure.bound += s_max (ROOM_MIN, small + stored * STINT_PUT_MAX);
    return measure;
}

void
record_reserve (const record_t *self, journal_t *journal, size_t more)
{
    journal_begin (journal, s_measure (self, record_fields (self->kind)).bound + more);
}

static void
s_write_numbers (stint_writer_t *out, const uint64_t *list, uint32_t count)
{
    stint_write_array (out, count);
    for (size_t index = 0; index < count; index++)
        stint_write_number (out, list [index]);
}

//  Settings after RECORD_LENIENT are left out while they are 0.

static void
s_write_settings (stint_writer_t *out, const record_settings_t *settings)
{
    size_t row = s_settings_row (settings, RECORD_LENIENT);
    s_write_numbers (out, settings->list, s_versions [row].settings);
}

static void
s_write_progress (stint_writer_t *out, const record_schedule_t *progress)
{
    s_write_numbers (out, progress->list, RECORD_SCHEDULE - (progress->shown == 0));
}

static void
s_write_pushes (stint_writer_t *out, const record_kept_producer_t *self)
{
    stint_write_array (out, (uint32_t) self->recent_count * 3);
    for (size_t index = 0; index < self->recent_count; index++) {
        stint_write_number (out, self->recent [index].sequence);
        stint_write_number (out, self->recent [index].id);
        stint_write_number (out, self->recent [index].count);
    }
}

//  Writes each task number as the difference from the one before it: the tasks of one
//  record often have close numbers, so the differences are small.

static void
s_write_others (stint_writer_t *out, const record_started_t *self)
{
    uint64_t before = self->id + self->further;
    stint_write_array (out, (uint32_t) self->other_count);
    for (size_t index = 0; index < self->other_count; index++) {
        stint_write_signed (out, (int64_t) (self->others [index] - before));
        before = self->others [index];
    }
}

//  Writes bytes as a bin, or `raw`. They then are those in the open block.

static void
s_write_bytes (stint_writer_t *out, stint_bytes_t *bytes, bool raw)
{
    (raw ? stint_write_raw : stint_write_bytes) (out, *bytes);
    bytes->data = out->data + out->size - bytes->size;
}

static void
s_write_payload (stint_writer_t *out, record_payload_t *payload)
{
    size_t start = out->size;
    if (payload->apart)
        stint_write_nil (out);
    else
        s_write_bytes (out, &payload->bytes, false);
    payload->item = (stint_reader_t){out->data + start, out->data + out->size, false};
}

static void
s_write_field (stint_writer_t *out, record_t *self, const record_field_t *field)
{
    void *member = s_member (self, field);
    switch (field->encoding) {
        case RECORD_IS_NUMBER:
        case RECORD_IS_ID:
            stint_write_number (out, *(uint64_t *) member);
            break;
        case RECORD_IS_TIME:
            stint_write_signed (out, *(int64_t *) member);
            break;
        case RECORD_IS_BYTES:
        case RECORD_IS_VALUE:
            s_write_bytes (out, member, field->encoding == RECORD_IS_VALUE);
            break;
        case RECORD_IS_TASK:
            stint_write_array (out, 1);
            s_write_payload (out, member);
            break;
        case RECORD_IS_PAYLOAD:
            s_write_payload (out, member);
            break;
        case RECORD_IS_TASKS:
            record_items_write ((record_pushed_t *) self, out);
            break;
        case RECORD_IS_TERMS:
            terms_pack (member, out);
            break;
        case RECORD_IS_SETTINGS:
            s_write_settings (out, member);
            break;
        case RECORD_IS_PROGRESS:
            s_write_progress (out, member);
            break;
        case RECORD_IS_PUSHES:
            s_write_pushes (out, RECORD_AS (KEPT_PRODUCER, self));
            break;
        case RECORD_IS_OTHERS:
            s_write_others (out, RECORD_AS (STARTED, self));
    }
}

void
record_write_fields (record_t *self, const record_field_t *fields, journal_t *journal)
{
    s_measure_t measure = s_measure (self, fields);
    uint64_t needs = measure.newer ? s_fields_need (self, fields) : 0;
    bool wrapped = s_kinds [self->kind].wrapped;
    stint_writer_t *out = journal_begin (journal, measure.bound);
    size_t start = out->size;
    stint_write_array (out, measure.count + (needs || wrapped ? 3 : 1));
    if (needs || wrapped) {
        stint_write_number (out, needs ? NEEDS : RECORD_DROPPED);
        stint_write_number (out, needs ? needs : RECORD_NO_TASK);
    }
    stint_write_number (out, self->kind);
    for (const record_field_t *field = fields; measure.count > 0; field++) {
        if (!s_is_stored (self, field))
            continue;
        s_write_field (out, self, field);
        measure.count--;
    }
    self->whole = (stint_bytes_t){out->data + start, out->size - start};
    if (needs || (self->kind > FIRST_NEWEST && !wrapped))
        journal_set_newer (journal);
    journal_end (journal);
}

//  Writes the fields of a DONE record from its owner on, if it has a task record.

static uint8_t *
s_put_recorded (uint8_t *at, record_done_t *self)
{
    at = stint_put_bytes (at, self->owner);
    at = stint_put_bytes (at, self->unique);
    at = stint_put_bytes (at, self->recap);
    at = stint_put_number (at, self->continued);
    at = stint_put_bytes (at, self->record);
    self->record.data = at - self->record.size;
    return at;
}

//  Writes a DONE record, the most frequent kind, in a third of the time that
//  record_write_fields takes for the same bytes. Returns false for a rare one.

static bool
s_write_done (record_done_t *self, journal_t *journal)
{
    if (self->at < 0 || self->until < 0 || self->unique.size + self->recap.size > 0
        || self->continued)
        return false;
    size_t bound = ROOM_MIN + self->result.size + self->owner.size + self->record.size;
    stint_writer_t *out = journal_begin (journal, bound);
    size_t start = out->size;
    if (self->record.size > 0) {
        static const uint8_t head [] = {0xdc, 0, 20, NEEDS, RECORD_TASK_RECORDS_GONE};
        memcpy (out->data + out->size, head, sizeof head);
        out->size += sizeof head;
        journal_set_newer (journal);
    }
    else
        stint_write_array (out, self->owner.size > 0 ? 14 : 13);
    uint8_t *at = stint_put_number (out->data + out->size, RECORD_DONE);
    at = stint_put_number (at, self->id);
    at = stint_put_number (at, self->fence);
    at = stint_put_number (at, self->group);
    at = stint_put_number (at, self->batch);
    at = stint_put_number (at, self->number);
    at = stint_put_number (at, (uint64_t) self->at);
    at = stint_put_number (at, (uint64_t) self->until);
    at = stint_put_number (at, self->attempts);
    at = stint_put_number (at, self->failures);
    at = stint_put_number (at, self->lost);
    at = stint_put_number (at, self->position);
    at = stint_put_bytes (at, self->result);
    self->result.data = at - self->result.size;
    if (self->record.size > 0)
        at = s_put_recorded (at, self);
    else if (self->owner.size > 0)
        at = stint_put_bytes (at, self->owner);
    stint_write_stop (out, at);
    self->head.whole = (stint_bytes_t){out->data + start, out->size - start};
    journal_end (journal);
    return true;
}

void
record_write (record_t *self, journal_t *journal)
{
    if (self->kind != RECORD_DONE || !s_write_done ((record_done_t *) self, journal))
        record_write_fields (self, record_fields (self->kind), journal);
}

//  ---------------------------------------------------------------------------------
//  Reading

//  Reads a list of numbers, and skips those after the first `most`.

static void
s_read_numbers (stint_reader_t *reader, uint64_t *list, uint32_t most)
{
    uint32_t count = stint_read_array (reader);
    for (uint32_t index = 0; index < count && !reader->bad; index++) {
        if (index < most)
            list [index] = stint_read_number (reader);
        else
            stint_read_skip (reader);
    }
}

static void
s_read_pushes (stint_reader_t *reader, record_kept_producer_t *self)
{
    uint32_t count = stint_read_array (reader);
    self->recent_count = count / 3;
    if (count % 3 != 0 || self->recent_count > RECORD_RECENT) {
        reader->bad = true;
        return;
    }
    for (size_t index = 0; index < self->recent_count; index++) {
        self->recent [index].sequence = stint_read_number (reader);
        self->recent [index].id = stint_read_number (reader);
        self->recent [index].count = (uint32_t) stint_read_number (reader);
    }
}

static void
s_read_others (stint_reader_t *reader, record_started_t *self)
{
    uint64_t before = self->id + self->further;
    self->other_count = stint_read_array (reader);
    if (self->other_count > RECORD_STARTS) {
        reader->bad = true;
        return;
    }
    for (size_t index = 0; index < self->other_count; index++) {
        before += (uint64_t) stint_read_signed (reader);
        self->others [index] = before;
    }
}

static void
s_read_tasks (stint_reader_t *reader, record_pushed_t *self)
{
    self->item_count = stint_read_array (reader);
    self->items = *reader;
    for (uint32_t index = 0; index < self->item_count && !reader->bad; index++)
        stint_read_skip (reader);
    self->items.end = reader->at;
}

static void
s_read_payload (stint_reader_t *reader, record_payload_t *payload)
{
    payload->item = *reader;
    payload->apart = stint_read_type (reader) == STINT_TYPE_NIL;
    payload->bytes = payload->apart ? stint_read_skip (reader) : stint_read_bytes (reader);
    payload->item.end = reader->at;
}

static void
s_read_field (stint_reader_t *reader, record_any_t *self, const record_field_t *field)
{
    void *member = s_member (&self->head, field);
    switch (field->encoding) {
        case RECORD_IS_NUMBER:
        case RECORD_IS_ID:
            *(uint64_t *) member = stint_read_number (reader);
            break;
        case RECORD_IS_TIME:
            *(int64_t *) member = stint_read_signed (reader);
            break;
        case RECORD_IS_BYTES:
            *(stint_bytes_t *) member = stint_read_bytes (reader);
            break;
        case RECORD_IS_VALUE:
            *(stint_bytes_t *) member = stint_read_skip (reader);
            break;
        case RECORD_IS_TASK:
            if (stint_read_array (reader) != 1)
                reader->bad = true;
            s_read_payload (reader, member);
            break;
        case RECORD_IS_PAYLOAD:
            s_read_payload (reader, member);
            break;
        case RECORD_IS_TASKS:
            s_read_tasks (reader, &self->pushed);
            break;
        case RECORD_IS_TERMS:
            terms_unpack (member, reader);
            break;
        case RECORD_IS_SETTINGS:
            s_read_numbers (reader, member, RECORD_SETTINGS);
            break;
        case RECORD_IS_PROGRESS:
            s_read_numbers (reader, member, RECORD_SCHEDULE);
            break;
        case RECORD_IS_PUSHES:
            s_read_pushes (reader, &self->kept_producer);
            break;
        case RECORD_IS_OTHERS:
            s_read_others (reader, &self->started);
    }
}

//  Places the empty bytes of the missing fields at the end of their record, because
//  locations in the journal are computed from the addresses of fields.

static void
s_place_missing (record_t *self, const record_field_t *field, const uint8_t *end)
{
    for (; field->name; field++) {
        if (s_is_bytes (field))
            ((stint_bytes_t *) s_member (self, field))->data = end;
        else if (field->encoding == RECORD_IS_PAYLOAD)
            ((record_payload_t *) s_member (self, field))->bytes.data = end;
    }
}

//  Reads the kind of a record, and what precedes it. Returns RECORD_DROPPED if that wraps
//  no kind that this version knows, and the version of a record that is too new.

static uint64_t
s_read_kind (stint_reader_t *reader, uint32_t *values)
{
    uint64_t first = stint_read_number (reader);
    if (--*values < 2 || (first != RECORD_DROPPED && first != NEEDS))
        return first;
    stint_reader_t inner = *reader;
    uint64_t second = stint_read_number (&inner);
    uint64_t kind = stint_read_number (&inner);
    bool wraps =
        second == RECORD_NO_TASK && kind <= RECORD_NEWEST && s_kinds [kind].wrapped;
    if (inner.bad || (first == RECORD_DROPPED && !wraps))
        return first;
    *reader = inner;
    *values -= 2;
    return first == NEEDS && second > RECORD_NEWEST ? second : kind;
}

int
record_read (record_any_t *self, stint_reader_t *reader)
{
    if (reader->at == reader->end)
        return 0;
    const uint8_t *start = reader->at;
    uint32_t values = stint_read_array (reader);
    if (reader->bad || values == 0)
        return -1;
    uint64_t kind = s_read_kind (reader, &values);
    const record_field_t *field = record_fields (kind);
    if (!field) {
        for (; values > 0 && !reader->bad; values--)
            stint_read_skip (reader);
        return !reader->bad && kind > RECORD_NEWEST && kind <= VERSION_MAX ? RECORD_TOO_NEW
                                                                           : -1;
    }
    memset (self, 0, s_kinds [kind].size);
    self->head.kind = (record_kind_t) kind;
    for (; values > 0 && field->name && !reader->bad; field++) {
        if (!s_is_stored (&self->head, field))
            continue;
        s_read_field (reader, self, field);
        values--;
    }
    for (; values > 0 && !reader->bad; values--)
        stint_read_skip (reader);
    s_place_missing (&self->head, field, reader->at);
    self->head.whole = (stint_bytes_t){start, (size_t) (reader->at - start)};
    return reader->bad ? -1 : 1;
}

const char *
record_check (const record_t *self)
{
    for (const record_field_t *field = record_fields (self->kind); field->name; field++) {
        const void *member = s_member (self, field);
        if (field->rule == RECORD_SUBJECT && !s_is_set (self, field))
            return "it has a record without a subject";
        if (field->encoding == RECORD_IS_ID && *(const uint64_t *) member > INT64_MAX)
            return "it has an id that was never given out";
        if (field->encoding == RECORD_IS_TIME && *(const uint64_t *) member > TIME_MAX)
            return "it has an invalid time";
        if (field->encoding == RECORD_IS_TERMS && terms_check (member, 0))
            return "it has tasks with invalid terms";
    }
    return NULL;
}
