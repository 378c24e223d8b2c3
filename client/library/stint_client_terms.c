//  stint_client_terms: encodes the options of new tasks, with their metadata
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_payloads.h"
#include "client/library/stint_client_self.h"
#include "common/proto/stint_host.h"
#include "common/proto/stint_meta.h"
#include "common/proto/stint_need.h"
#include "common/proto/stint_task_options.h"
#include "common/text/stint_text.h"

#include <assert.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MEMBER(name, ...) {#name, offsetof (stint_terms_t, name)},
#define NO_ROW(...)

typedef struct {
    const char *name;  //  Name in the protocol
    size_t offset;     //  Offset of the member of stint_terms_t
} s_member_t;

static const s_member_t s_numbers [] = {STINT_TASK_OPTIONS (MEMBER, NO_ROW, NO_ROW)};
static const s_member_t s_texts [] = {STINT_TASK_OPTIONS (NO_ROW, MEMBER, MEMBER)
                                          MEMBER (when, 0)};

#define NUMBERS (sizeof s_numbers / sizeof s_numbers [0])
#define TEXTS (sizeof s_texts / sizeof s_texts [0])

static int64_t
s_number (const stint_terms_t *terms, size_t index)
{
    int64_t number;
    memcpy (&number, (const uint8_t *) terms + s_numbers [index].offset, sizeof number);
    return number;
}

//  Returns a text of the terms, or null if the text is not set.

static const char *
s_text (const stint_terms_t *terms, size_t index)
{
    const char *text;
    memcpy (&text, (const uint8_t *) terms + s_texts [index].offset, sizeof text);
    return text && *text ? text : NULL;
}

//  Writes the lists of tasks and batches that the new task depends on.

static void
s_write_after (stint_writer_t *out, const stint_terms_t *terms)
{
    if (terms->after_count > 0) {
        stint_write_text (out, "after");
        stint_write_array (out, (uint32_t) terms->after_count);
    }
    for (size_t index = 0; index < terms->after_count; index++)
        stint_write_signed (out, terms->after [index]);
    if (terms->after_batches_count > 0) {
        stint_write_text (out, "after_batches");
        stint_write_array (out, (uint32_t) terms->after_batches_count);
    }
    for (size_t index = 0; index < terms->after_batches_count; index++)
        stint_write_number (out, terms->after_batches [index]);
}

//  Returns how many tasks back the earliest task of the batch is that the terms refer to.

static uint64_t
s_reach (const stint_terms_t *terms)
{
    uint64_t reach = 0;
    for (size_t index = 0; index < terms->after_count; index++) {
        int64_t number = terms->after [index];
        if (number < 0 && (uint64_t) -number > reach)
            reach = (uint64_t) -number;
    }
    return reach;
}

static void
s_write_text (stint_writer_t *out, const char *name, const char *text)
{
    bool has_hosts = strcmp (name, "needs") == 0 || strcmp (name, "prefers") == 0;
    char *encoded = has_hosts ? stint_host_encode (text) : NULL;
    stint_write_text (out, name);
    stint_write_text (out, encoded ? encoded : text);
    free (encoded);
}

//  Encodes the terms into self->asked, without metadata. `newer`: the caller has set an
//  option that this library does not know; the broker refuses the name that stands for it.

static void
s_write_terms (stint_client_t *self, const stint_terms_t *terms, bool newer)
{
    uint32_t count = newer;
    count += terms->after_count > 0;
    count += terms->after_batches_count > 0;
    for (size_t index = 0; index < TEXTS; index++)
        count += s_text (terms, index) != NULL;
    for (size_t index = 0; index < NUMBERS; index++)
        count += s_number (terms, index) != 0;
    stint_writer_t *out = &self->asked.terms;
    self->asked.pieced = false;
    self->asked.unique = terms->unique && *terms->unique;
    self->asked.delay = terms->delay;
    self->asked.reach = s_reach (terms);
    out->size = 0;
    if (count == 0)
        return;
    //  Only a short key can stand for the map
    if (count == 1 && terms->key && *terms->key && strlen (terms->key) <= UINT8_MAX) {
        stint_write_bytes (out, stint_bytes_of (terms->key));
        return;
    }
    stint_write_map (out, count);
    for (size_t index = 0; index < NUMBERS; index++) {
        if (s_number (terms, index) == 0)
            continue;
        stint_write_text (out, s_numbers [index].name);
        stint_write_signed (out, s_number (terms, index));
    }
    for (size_t index = 0; index < TEXTS; index++) {
        if (s_text (terms, index))
            s_write_text (out, s_texts [index].name, s_text (terms, index));
    }
    if (newer) {
        stint_write_text (out, "newer");
        stint_write_number (out, 1);
    }
    s_write_after (out, terms);
}

//  Writes the metadata with the entry for pieces, if there is any. Returns the number of
//  pairs written: 0 or 1.

static uint32_t
s_write_meta (const stint_client_t *self, stint_writer_t *out)
{
    uint32_t count;
    stint_bytes_t meta = {self->meta.data, self->meta.size};
    if (meta.size == 0 && !self->piece)
        return 0;
    stint_write_text (out, "meta");
    if (!self->piece) {
        stint_write_raw (out, meta);
        return 1;
    }
    stint_reader_t reader = stint_meta_open (meta, &count);
    const char *version = strchr (self->piece, ' ');
    size_t size = strcspn (self->piece, " ");
    size_t map = stint_write_map_open (out);
    if (count > 0)
        stint_write_raw (out,
                         (stint_bytes_t){reader.at, (size_t) (reader.end - reader.at)});
    stint_write_text (out, STINT_META_PIECE);
    stint_write_string (out, (stint_bytes_t){(const uint8_t *) self->piece, size});
    if (version) {
        stint_write_text (out, "stint.version");
        stint_write_text (out, version + 1);
    }
    stint_write_map_close (out, map);
    return 1;
}

//  Writes the needs of a task, with the need for pieces if the task names one. `needs` is
//  the packed text of the terms so far, or no bytes. Returns the number of pairs written.

static uint32_t
s_write_needs (stint_client_t *self, stint_bytes_t needs, stint_writer_t *out)
{
    const size_t added = strlen (STINT_NEED_PIECES);
    char text [STINT_NEED_TEXT_MAX + sizeof " " STINT_NEED_PIECES];
    stint_reader_t reader = stint_reader_of (needs);
    stint_bytes_t given = needs.size > 0 ? stint_read_bytes (&reader) : needs;
    if (self->asked.pieced)
        given.size -= given.size > added ? added + 1 : given.size;
    self->asked.pieced = self->piece && !stint_need_names (given, STINT_NEED_PIECES);
    if (given.size == 0 && !self->piece)
        return 0;
    stint_write_text (out, "needs");
    if (given.size > STINT_NEED_TEXT_MAX || !self->asked.pieced)
        stint_write_string (out, given);
    else {
        snprintf (text, sizeof text, "%.*s%s" STINT_NEED_PIECES, (int) given.size,
                  (const char *) given.data, given.size > 0 ? " " : "");
        stint_write_text (out, text);
    }
    return 1;
}

void
stint_client_join_meta (stint_client_t *self)
{
    stint_writer_t before = self->asked.terms;
    stint_reader_t reader = stint_reader_of (stint_writer_bytes (&before));
    bool map = before.size > 0 && stint_read_type (&reader) == STINT_TYPE_MAP;
    uint32_t pairs = map ? stint_read_map (&reader) : 0;
    stint_writer_t out = {NULL, 0, 0};
    size_t head = 5;  //  A map header of the longest form, whose count follows at the end
    uint32_t count = 0;
    stint_bytes_t needs = {NULL, 0};
    bool pieces = self->piece || self->asked.pieced;
    stint_writer_reserve (&out, before.size + self->meta.size + 64);
    out.size = head;
    if (before.size > 0 && !map) {
        stint_write_text (&out, "key");
        stint_write_raw (&out, stint_writer_bytes (&before));
        count++;
    }
    for (uint32_t pair = 0; pair < pairs; pair++) {
        stint_bytes_t name = stint_read_bytes (&reader);
        stint_bytes_t value = stint_read_skip (&reader);
        bool changes = pieces && stint_text_is (name, "needs");
        if (changes)
            needs = value;
        if (changes || stint_text_is (name, "meta"))
            continue;
        stint_write_string (&out, name);
        stint_write_raw (&out, value);
        count++;
    }
    count += pieces ? s_write_needs (self, needs, &out) : 0;
    count += s_write_meta (self, &out);
    const uint8_t header [] = {0xdf, 0, 0, 0, (uint8_t) count};
    memcpy (out.data, header, sizeof header);
    if (count == 0)
        out.size = 0;
    stint_writer_clear (&before);
    self->asked.terms = out;
}

void
stint_client_add_steps (stint_client_t *self, size_t size)
{
    stint_client_join_meta (self);  //  Turns a bare key into a map
    stint_writer_t before = self->asked.terms;
    stint_writer_t out = {NULL, 0, 0};
    size_t map = stint_write_map_open (&out);
    if (before.size > 0) {
        stint_reader_t pairs = stint_reader_of (stint_writer_bytes (&before));
        stint_read_map (&pairs);
        stint_write_raw (&out, (stint_bytes_t){pairs.at, (size_t) (pairs.end - pairs.at)});
    }
    stint_write_text (&out, "steps");
    stint_write_number (&out, size);
    stint_write_map_close (&out, map);
    stint_writer_clear (&before);
    self->asked.terms = out;
}

//  Returns true if any byte is not zero.

static bool
s_is_set (const uint8_t *bytes, size_t size)
{
    for (size_t at = 0; at < size; at++)
        if (bytes [at])
            return true;
    return false;
}

void
stint_client_set_sized_terms (stint_client_t *self, const stint_terms_t *terms, size_t size)
{
    assert (self);
    stint_terms_t known = {.delay = 0};
    size_t common = size < sizeof known ? size : sizeof known;
    if (terms)
        memcpy (&known, terms, common);
    bool newer = terms && s_is_set ((const uint8_t *) terms + common, size - common);
    s_write_terms (self, &known, newer);
    if (self->meta.size > 0 || self->piece)
        stint_client_join_meta (self);
}

//  Programs that were linked with a release before stint_client_set_sized_terms call a
//  function with this name. The first of these releases had the options up to `when`, and
//  nothing in a call tells them apart, so the two options that followed are not read.

#define FIRST_SIZE offsetof (stint_terms_t, prefers)

STINT_EXPORT void
stint_client_set_first_terms (stint_client_t *self,
                              const stint_terms_t *terms) __asm__("stint_client_set_terms");

void
stint_client_set_first_terms (stint_client_t *self, const stint_terms_t *terms)
{
    stint_client_set_sized_terms (self, terms, FIRST_SIZE);
}

stint_item_t
stint_client_item (const stint_client_t *self, stint_bytes_t payload)
{
    const stint_asked_t *asked = &self->asked;
    return (stint_item_t){.body = payload,
                          .delay = asked->delay > 0 ? (uint64_t) asked->delay : 0,
                          .terms = {asked->terms.data, asked->terms.size}};
}

//  ---------------------------------------------------------------------------------
//  Dependencies on earlier tasks of a batch. The broker resolves references to tasks in
//  the same push, and the client resolves references to tasks in earlier pushes.

//  Copies a list of dependencies. Replaces references to earlier tasks by task numbers,
//  except for the `latest` tasks, which are in the same push. Returns false if the number
//  of an earlier task is not known.

static bool
s_copy_after (const stint_client_t *self, uint64_t latest, stint_reader_t *reader,
              stint_writer_t *out)
{
    uint32_t count = stint_read_array (reader);
    stint_write_array (out, count);
    for (uint32_t index = 0; index < count; index++) {
        int64_t number = stint_read_signed (reader);
        uint64_t back = number < 0 ? (uint64_t) -number : 0;
        if (back > latest)
            number = (int64_t) stint_pushes_before (&self->pushes, back - latest);
        if (number == 0)
            return false;
        stint_write_signed (out, number);
    }
    return true;
}

bool
stint_client_reach (stint_client_t *self, uint64_t latest, stint_item_t *item)
{
    stint_writer_t *out = &self->reached;
    stint_reader_t reader = stint_reader_of (item->terms);
    uint32_t pairs = stint_read_map (&reader);
    out->size = 0;
    stint_write_map (out, pairs);
    for (uint32_t pair = 0; pair < pairs; pair++) {
        stint_bytes_t name = stint_read_bytes (&reader);
        stint_write_string (out, name);
        if (!stint_text_is (name, "after"))
            stint_write_raw (out, stint_read_skip (&reader));
        else if (!s_copy_after (self, latest, &reader, out))
            return false;
    }
    item->terms = stint_writer_bytes (out);
    return true;
}
