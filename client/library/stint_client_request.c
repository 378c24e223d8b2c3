//  stint_client_request: numbers requests, and encodes their fields
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_request.h"

#include "client/library/stint_client_self.h"

#include <string.h>

uint64_t
stint_client_number (stint_client_t *self)
{
    return ++self->requests;
}

stint_writer_t *
stint_client_field (stint_client_t *self, char letter)
{
    stint_wire_field (&self->out, letter);
    return &self->out;
}

void
stint_client_text (stint_client_t *self, char letter, const char *text)
{
    if (text)
        stint_write_text (stint_client_field (self, letter), text);
}

void
stint_client_name (stint_client_t *self, char letter, const char *name)
{
    stint_client_text (self, letter, name);
    if (name && self->refused == STINT_OK && !stint_wire_name_valid (stint_bytes_of (name)))
        self->refused = stint_client_bad_name (self, name);
}

void
stint_client_label (stint_client_t *self, const char *whose, const char *name)
{
    stint_client_text (self, 'n', name);
    if (name && self->refused == STINT_OK && strlen (name) > STINT_GROUP_MAX)
        self->refused =
            stint_client_fail (self, STINT_ERR_INVALID,
                               "the name of %s has at most %d bytes, and this one has %zu",
                               whose, STINT_GROUP_MAX, strlen (name));
}

void
stint_client_value (stint_client_t *self, char letter, uint64_t number)
{
    if (number > 0)
        stint_write_number (stint_client_field (self, letter), number);
}

void
stint_client_entries (stint_client_t *self, const stint_entry_t *entries, size_t count)
{
    uint32_t given = 0;
    for (size_t at = 0; at < count; at++)
        given += entries [at].given;
    if (given > 0)
        stint_write_map (stint_client_field (self, 'f'), given);
    for (size_t at = 0; at < count; at++) {
        if (!entries [at].given)
            continue;
        stint_write_text (&self->out, entries [at].name);
        if (entries [at].text)
            stint_write_text (&self->out, entries [at].text);
        else
            stint_write_number (&self->out, entries [at].number);
    }
}
