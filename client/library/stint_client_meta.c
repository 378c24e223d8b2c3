//  stint_client_meta: the metadata of new tasks, and the trace that they belong to
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_meta.h"

#include "client/library/stint_client_compat.h"
#include "client/library/stint_client_self.h"
#include "common/proto/stint_meta.h"

#include <assert.h>
#include <stdlib.h>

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
    size_t start = stint_write_map_open (&map);
    if (count > 0)
        stint_write_raw (&map,
                         (stint_bytes_t){reader.at, (size_t) (reader.end - reader.at)});
    stint_write_text (&map, name);
    stint_write_text (&map, value);
    stint_write_map_close (&map, start);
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
    stint_status_t status = stint_compat_can (self, STINT_CAN_META, &takes);
    if (status != STINT_OK || !takes)
        return status;
    s_add (self, STINT_TRACE_PARENT, parent);
    if (state && *state)
        s_add (self, STINT_TRACE_STATE, state);
    return STINT_OK;
}
