//  record: the durable changes, and their format in the journal
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/journal/record_items.h"

#include <assert.h>
#include <string.h>

#define FIRST_NEWEST RECORD_MEMBERS  //  Last kind that version 0.1.0 can read
#define RECORD_MAX 768  //  Bytes of a record without its names, payloads and items

//  The members that each kind of record stores, in the order of the journal. Each letter
//  stands for a member of record_t.

static const struct {
    const char *name;
    const char *layout;
    char subject;  //  The task, batch or other item that the record is about, which must
                   //  not be 0 or empty; 0: a table checks it
} s_kinds [] = {
    [RECORD_GROUP] = {"GROUP", "gNSRWtvuADXFlCZ", 0},
    [RECORD_GROUP_GONE] = {"GROUP_GONE", "g", 0},
    [RECORD_PUSHED] = {"PUSHED", "pqigbntIO", 'i'},
    [RECORD_STARTED] = {"STARTED", "iftcM", 'i'},
    [RECORD_DONE] = {"DONE", "ifgbntuaFloRwUG", 'i'},
    [RECORD_FAILED] = {"FAILED", "iftusaFloRbBWg", 'i'},
    [RECORD_RETURNED] = {"RETURNED", "if", 'i'},
    [RECORD_CANCELLED] = {"CANCELLED", "ifgbntuaFloR", 'i'},
    [RECORD_COLLECTED] = {"COLLECTED", "bots", 'b'},
    [RECORD_DROPPED] = {"DROPPED", "i", 'i'},
    [RECORD_BATCH] = {"BATCH", "bgtNw", 'b'},
    [RECORD_BATCH_GONE] = {"BATCH_GONE", "b", 'b'},
    [RECORD_PRODUCER_GONE] = {"PRODUCER_GONE", "p", 'p'},
    [RECORD_WORKER] = {"WORKER", "iN", 'i'},
    [RECORD_WORKER_GONE] = {"WORKER_GONE", "i", 'i'},
    [RECORD_KEPT_TASK] = {"KEPT_TASK", "ifgbntusaFloPROEBHeG", 'i'},
    [RECORD_KEPT_BATCH] = {"KEPT_BATCH", "bgtNoADXCZsFRuhWPw", 'b'},
    [RECORD_KEPT_PRODUCER] = {"KEPT_PRODUCER", "pqtLs", 'p'},
    [RECORD_CLOSED] = {"CLOSED", "itc", 'i'},
    [RECORD_RETRIED] = {"RETRIED", "ibstEg", 'i'},
    [RECORD_RATE] = {"RATE", "gtvWV", 'g'},
    [RECORD_TIMETABLE] = {"TIMETABLE", "NgtRPOWYyT", 0},
    [RECORD_TIMETABLE_GONE] = {"TIMETABLE_GONE", "N", 'N'},
    [RECORD_TIMETABLE_RUN] = {"TIMETABLE_RUN", "NigtIOT", 'i'},
    [RECORD_UNIQUE] = {"UNIQUE", "giuNw", 'i'},
    [RECORD_UNIQUE_GONE] = {"UNIQUE_GONE", "gN", 0},
    [RECORD_BATCH_ENDED] = {"BATCH_ENDED", "bs", 'b'},
    [RECORD_LOCK] = {"LOCK", "NiftumdWkKsw", 'i'},
    [RECORD_LOCK_GONE] = {"LOCK_GONE", "Nfs", 0},
    [RECORD_LOCK_VALUE] = {"LOCK_VALUE", "NftP", 0},
    [RECORD_BODY] = {"BODY", "iP", 'i'},
    [RECORD_CLOCK] = {"CLOCK", "itudf", 0},
    [RECORD_MEMBERS] = {"MEMBERS", "PR", 0},
    [RECORD_BODY_META] = {"BODY_META", "iPQ", 'i'},
    [RECORD_TIMETABLE_META] = {"TIMETABLE_META", "NgtRPOWYyTQ", 0},
    [RECORD_BATCH_ALIAS] = {"BATCH_ALIAS", "bgtNoADXCZsFRuhWPiw", 'b'},
    [RECORD_ACCESS] = {"ACCESS", "NstnRP", 0},
    [RECORD_STEP] = {"STEP", "ifqnsctuboNWP", 'i'},
    [RECORD_STEPS_GONE] = {"STEPS_GONE", "inN", 'i'},
    [RECORD_WAITING] = {"WAITING", "iftu", 'i'},
    [RECORD_EVENT] = {"EVENT", "icqstuAlpkPNWR", 'i'},
    [RECORD_MARK] = {"MARK", "stuPNWR", 0},
    [RECORD_PERIOD] = {"PERIOD", "stuP", 0},
    [RECORD_MANY_NEEDS] = {"MANY_NEEDS", "t", 0},
    [RECORD_RECAPS_GONE] = {"RECAPS_GONE", "t", 0},
    [RECORD_DESCRIPTION] = {"DESCRIPTION", "gfPN", 'g'},
    [RECORD_TOKEN] = {"TOKEN", "giuNcbnew", 'i'},
    [RECORD_LEASE] = {"LEASE", "iftudsNp", 'i'},
    [RECORD_FOLLOW] = {"FOLLOW", "t", 0},
    [RECORD_JUMP] = {"JUMP", "fnti", 'f'},
};

#define KINDS (sizeof s_kinds / sizeof s_kinds [0])

const char *
record_name (record_kind_t kind)
{
    return (size_t) kind < KINDS && s_kinds [kind].name ? s_kinds [kind].name : "?";
}

//  Returns true for a kind that is written so that older versions skip it.

static bool
s_is_wrapped (uint64_t kind)
{
    return (kind >= RECORD_EVENT && kind <= RECORD_PERIOD) || kind == RECORD_RECAPS_GONE;
}

//  Offsets of the members of record_t that are one number or time, by letter.

static const uint16_t s_numbers [128] = {
    ['i'] = offsetof (record_t, id),        ['f'] = offsetof (record_t, fence),
    ['p'] = offsetof (record_t, producer),  ['q'] = offsetof (record_t, sequence),
    ['b'] = offsetof (record_t, batch),     ['g'] = offsetof (record_t, group),
    ['n'] = offsetof (record_t, number),    ['o'] = offsetof (record_t, position),
    ['s'] = offsetof (record_t, state),     ['a'] = offsetof (record_t, attempts),
    ['F'] = offsetof (record_t, failures),  ['l'] = offsetof (record_t, lost),
    ['A'] = offsetof (record_t, pushed),    ['D'] = offsetof (record_t, done),
    ['X'] = offsetof (record_t, dead),      ['C'] = offsetof (record_t, cancelled),
    ['c'] = offsetof (record_t, further),   ['v'] = offsetof (record_t, level),
    ['V'] = offsetof (record_t, key_level), ['Z'] = offsetof (record_t, again),
    ['B'] = offsetof (record_t, blame),     ['h'] = offsetof (record_t, stopped),
    ['m'] = offsetof (record_t, most),      ['d'] = offsetof (record_t, delay),
    ['k'] = offsetof (record_t, task),      ['K'] = offsetof (record_t, attempt),
    ['e'] = offsetof (record_t, keep),      ['t'] = offsetof (record_t, at),
    ['u'] = offsetof (record_t, until),
};

//  Offsets of the members that are bytes.

static const uint16_t s_bytes [128] = {
    ['N'] = offsetof (record_t, name),   ['P'] = offsetof (record_t, payload),
    ['R'] = offsetof (record_t, result), ['W'] = offsetof (record_t, by),
    ['w'] = offsetof (record_t, owner),  ['Y'] = offsetof (record_t, zone),
    ['y'] = offsetof (record_t, rule),   ['E'] = offsetof (record_t, after),
    ['H'] = offsetof (record_t, past),   ['U'] = offsetof (record_t, unique),
    ['G'] = offsetof (record_t, recap),
};

//  Returns whether a member is a time, which can be negative.

static bool
s_is_time (char letter)
{
    return letter == 't' || letter == 'u';
}

static uint64_t *
s_number (record_t *self, char letter)
{
    return (uint64_t *) ((uint8_t *) self + s_numbers [(size_t) letter]);
}

static stint_bytes_t *
s_member (record_t *self, char letter)
{
    return (stint_bytes_t *) ((uint8_t *) self + s_bytes [(size_t) letter]);
}

bool
record_has_subject (const record_t *self)
{
    char letter = s_kinds [self->kind].subject;
    return letter == 'N' ? self->name.size > 0
                         : !letter || *s_number ((record_t *) (uintptr_t) self, letter) > 0;
}

//  ---------------------------------------------------------------------------------
//  Writing

static void
s_write_numbers (stint_writer_t *out, const uint64_t *list, uint32_t count)
{
    stint_write_array (out, count);
    for (size_t index = 0; index < count; index++)
        stint_write_number (out, list [index]);
}

static void
s_write_recent (stint_writer_t *out, const record_t *self)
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
s_write_others (stint_writer_t *out, const record_t *self)
{
    uint64_t before = self->id + self->further;
    stint_write_array (out, (uint32_t) self->other_count);
    for (size_t index = 0; index < self->other_count; index++) {
        stint_write_signed (out, (int64_t) (self->others [index] - before));
        before = self->others [index];
    }
}

//  Writes a member that is neither a number nor bytes.

static void
s_write_list (stint_writer_t *out, record_t *self, char letter)
{
    switch (letter) {
        case 'S':
            s_write_numbers (out, self->settings.list, RECORD_SETTINGS);
            break;
        case 'L':
            s_write_recent (out, self);
            break;
        case 'M':
            s_write_others (out, self);
            break;
        case 'I':
            record_items_write (self, out);
            break;
        case 'T':
            s_write_numbers (out, self->schedule.list,
                             self->schedule.shown ? RECORD_SCHEDULE : RECORD_SCHEDULE - 1);
            break;
        case 'Q':
            stint_write_raw (out, self->meta);
            self->meta.data = out->data + out->size - self->meta.size;
            break;
        default:
            terms_pack (&self->terms, out);
    }
}

//  Writes a member. Bytes then are those in the open block.

static void
s_write_value (stint_writer_t *out, record_t *self, char letter)
{
    if (s_is_time (letter))
        stint_write_signed (out, (int64_t) *s_number (self, letter));
    else if (s_numbers [(size_t) letter])
        stint_write_number (out, *s_number (self, letter));
    else if (letter == 'P' && self->apart)
        stint_write_nil (out);
    else if (s_bytes [(size_t) letter]) {
        stint_bytes_t *bytes = s_member (self, letter);
        stint_write_bytes (out, *bytes);
        bytes->data = out->data + out->size - bytes->size;
    }
    else
        s_write_list (out, self, letter);
}

//  Returns the most bytes that the record can take.

static size_t
s_bound (const record_t *self)
{
    size_t size = RECORD_MAX + self->name.size + (self->apart ? 0 : self->payload.size)
                  + self->result.size + self->after.size + self->owner.size
                  + self->unique.size + self->recap.size;
    if (self->kind == RECORD_GROUP || self->kind == RECORD_RATE
        || self->kind == RECORD_TIMETABLE || self->kind == RECORD_TIMETABLE_META
        || self->kind == RECORD_FAILED || self->kind == RECORD_KEPT_TASK
        || self->kind == RECORD_LOCK || self->kind == RECORD_STEP
        || s_is_wrapped (self->kind))
        size += self->by.size + self->zone.size + self->rule.size + self->past.size;
    if (self->kind > FIRST_NEWEST)
        size += self->meta.size;
    return self->kind == RECORD_PUSHED ? size + record_items_bound (self) : size;
}

void
record_reserve (const record_t *self, journal_t *journal, size_t more)
{
    journal_begin (journal, s_bound (self) + more);
}

//  Writes the members of a DONE record, the most frequent kind. This function writes the
//  same bytes as s_write_value in a third of the time. The record has no negative time,
//  no unique key and no recap.

static void
s_write_done (stint_writer_t *out, record_t *self)
{
    uint8_t *at =
        stint_write_start (out, 13 * STINT_PUT_MAX + self->result.size + self->owner.size);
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
    if (self->owner.size > 0)
        at = stint_put_bytes (at, self->owner);
    stint_write_stop (out, at);
}

//  Returns how many members of a record are written. An owner, a unique key and a recap at
//  its end are left out when they are empty, which they are in most records. So is the
//  state of a lock's holder, unless it is timed.

static uint32_t
s_count (const record_t *self, const char *layout)
{
    uint32_t count = (uint32_t) strlen (layout);
    count -= layout [count - 1] == 'G' && self->recap.size == 0;
    count -= layout [count - 1] == 'U' && self->unique.size == 0;
    count -= layout [count - 1] == 'w' && self->owner.size == 0;
    bool lock = self->kind == RECORD_LOCK || self->kind == RECORD_LOCK_GONE;
    return count - (lock && layout [count - 1] == 's' && self->state == 0);
}

void
record_write (record_t *self, journal_t *journal)
{
    assert ((size_t) self->kind < KINDS);
    const char *layout = s_kinds [self->kind].layout;
    stint_writer_t *out = journal_begin (journal, s_bound (self));
    uint32_t count = s_count (self, layout);
    bool wrapped = s_is_wrapped (self->kind);
    size_t start = out->size;
    stint_write_array (out, count + (wrapped ? 3 : 1));
    if (wrapped) {
        stint_write_number (out, RECORD_DROPPED);
        stint_write_number (out, RECORD_NO_TASK);
    }
    stint_write_number (out, self->kind);
    if (self->kind == RECORD_DONE && self->at >= 0 && self->until >= 0
        && self->unique.size + self->recap.size == 0)
        s_write_done (out, self);
    else
        for (uint32_t index = 0; index < count; index++)
            s_write_value (out, self, layout [index]);
    self->whole = (stint_bytes_t){out->data + start, out->size - start};
    if (self->kind > FIRST_NEWEST && !wrapped)
        journal_set_newer (journal);
    journal_end (journal);
}

//  ---------------------------------------------------------------------------------
//  Reading

//  Reads a list of numbers. A later version may have written more than `most`.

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
s_read_recent (stint_reader_t *reader, record_t *self)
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
s_read_others (stint_reader_t *reader, record_t *self)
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
s_read_items (stint_reader_t *reader, record_t *self)
{
    self->item_count = stint_read_array (reader);
    self->items = *reader;
    for (uint32_t index = 0; index < self->item_count && !reader->bad; index++)
        stint_read_skip (reader);
    self->items.end = reader->at;
}

//  Reads a member that is neither a number nor bytes.

static void
s_read_list (stint_reader_t *reader, record_t *self, char letter)
{
    if (letter == 'S')
        s_read_numbers (reader, self->settings.list, RECORD_SETTINGS);
    else if (letter == 'L')
        s_read_recent (reader, self);
    else if (letter == 'M')
        s_read_others (reader, self);
    else if (letter == 'I')
        s_read_items (reader, self);
    else if (letter == 'T')
        s_read_numbers (reader, self->schedule.list, RECORD_SCHEDULE);
    else if (letter == 'Q')
        self->meta = stint_read_skip (reader);
    else
        terms_unpack (&self->terms, reader);
}

static void
s_read_value (stint_reader_t *reader, record_t *self, char letter)
{
    if (letter == 'P')
        self->apart =
            self->kind == RECORD_KEPT_TASK && stint_read_type (reader) == STINT_TYPE_NIL;
    if (s_is_time (letter))
        *s_number (self, letter) = (uint64_t) stint_read_signed (reader);
    else if (s_numbers [(size_t) letter])
        *s_number (self, letter) = stint_read_number (reader);
    else if (letter == 'P' && self->apart)
        self->payload = stint_read_skip (reader);
    else if (s_bytes [(size_t) letter])
        *s_member (self, letter) = stint_read_bytes (reader);
    else
        s_read_list (reader, self, letter);
}

//  Returns the kind of the record that a RECORD_DROPPED wraps, and moves to its members.
//  Returns RECORD_DROPPED if it wraps none that this version knows.

static uint64_t
s_unwrap (stint_reader_t *reader, uint32_t *values)
{
    stint_reader_t inner = *reader;
    uint64_t kind =
        stint_read_number (&inner) == RECORD_NO_TASK ? stint_read_number (&inner) : 0;
    if (inner.bad || !s_is_wrapped (kind))
        return RECORD_DROPPED;
    *reader = inner;
    *values -= 2;
    return kind;
}

int
record_read (record_t *self, stint_reader_t *reader)
{
    if (reader->at == reader->end)
        return 0;
    memset (self, 0, sizeof *self);
    self->whole.data = reader->at;
    uint32_t values = stint_read_array (reader);
    if (reader->bad || values == 0)
        return -1;
    uint64_t kind = stint_read_number (reader);
    if (kind >= KINDS || !s_kinds [kind].name)
        return -1;
    if (kind == RECORD_DROPPED && values > 2)
        kind = s_unwrap (reader, &values);
    self->kind = (record_kind_t) kind;
    const char *layout = s_kinds [kind].layout;
    for (values--; values > 0 && !reader->bad; values--) {
        if (*layout)
            s_read_value (reader, self, *layout++);
        else
            stint_read_skip (reader);
    }
    self->whole.size = (size_t) (reader->at - self->whole.data);
    return reader->bad ? -1 : 1;
}
