//  stint_client_meta: the metadata of new tasks, and the trace that they belong to
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_meta.h"

#include "client/library/stint_client_self.h"
#include "common/proto/stint_meta.h"
#include "common/proto/stint_need.h"
#include "common/text/stint_text.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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
    stint_write_map (out, count + 1 + (version != NULL));
    if (count > 0)
        stint_write_raw (out,
                         (stint_bytes_t){reader.at, (size_t) (reader.end - reader.at)});
    stint_write_text (out, STINT_META_PIECE);
    stint_write_string (out, (stint_bytes_t){(const uint8_t *) self->piece, size});
    if (version) {
        stint_write_text (out, "stint.version");
        stint_write_text (out, version + 1);
    }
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

//  Makes a packed map the metadata of later tasks, unless it is invalid. Takes the map.

static stint_status_t
s_set (stint_client_t *self, stint_writer_t *map, uint32_t count)
{
    const char *fault = stint_meta_check (stint_writer_bytes (map));
    if (fault) {
        stint_writer_clear (map);
        return stint_client_fail (self, STINT_ERR_INVALID, "%s", fault);
    }
    stint_writer_clear (&self->meta);
    self->meta = *map;
    if (count == 0)
        self->meta.size = 0;
    stint_client_join_meta (self);
    return STINT_OK;
}

stint_status_t
stint_client_set_meta (stint_client_t *self, const stint_meta_t *entries, size_t count)
{
    assert (self && (entries || count == 0));
    stint_writer_t map = {NULL, 0, 0};
    uint32_t most = count > UINT32_MAX ? UINT32_MAX : (uint32_t) count;
    stint_write_map (&map, most);
    for (size_t index = 0; index < count; index++) {
        stint_write_text (&map, entries [index].name);
        stint_write_text (&map, entries [index].value);
    }
    return s_set (self, &map, most);
}

//  Returns the present metadata with one more entry.

static stint_writer_t
s_with (const stint_client_t *self, const char *name, const char *value)
{
    uint32_t count;
    stint_writer_t map = {NULL, 0, 0};
    stint_reader_t reader =
        stint_meta_open ((stint_bytes_t){self->meta.data, self->meta.size}, &count);
    stint_write_map (&map, count + 1);
    if (count > 0)
        stint_write_raw (&map,
                         (stint_bytes_t){reader.at, (size_t) (reader.end - reader.at)});
    stint_write_text (&map, name);
    stint_write_text (&map, value);
    return map;
}

//  Adds an entry if there is room for it and its value is valid.

static void
s_add (stint_client_t *self, const char *name, const char *value)
{
    stint_writer_t map = s_with (self, name, value);
    if (stint_meta_check (stint_writer_bytes (&map)))
        stint_writer_clear (&map);
    else
        s_set (self, &map, 1);
}

//  Asks the broker whether all brokers of its cluster can store metadata. Older brokers do
//  not mention it.

static stint_status_t
s_ask (stint_client_t *self, bool *takes)
{
    stint_bytes_t answer;
    stint_status_t status =
        stint_client_query (self, &(stint_query_t){.what = "ping"}, &answer);
    *takes = false;
    if (status != STINT_OK)
        return status;
    stint_reader_t reader = stint_reader_of (answer);
    *takes = stint_read_find (&reader, "meta") && stint_read_number (&reader) == 1;
    return STINT_OK;
}

stint_status_t
stint_client_take_trace (stint_client_t *self)
{
    assert (self);
    const char *parent = getenv ("TRACEPARENT");
    const char *state = getenv ("TRACESTATE");
    bool takes;
    if (!parent || !stint_meta_is_trace (stint_bytes_of (parent))
        || stint_meta_find ((stint_bytes_t){self->meta.data, self->meta.size},
                            STINT_TRACE_PARENT)
               .data)
        return STINT_OK;
    stint_status_t status = s_ask (self, &takes);
    if (status != STINT_OK || !takes)
        return status;
    s_add (self, STINT_TRACE_PARENT, parent);
    if (state && *state)
        s_add (self, STINT_TRACE_STATE, state);
    return STINT_OK;
}
