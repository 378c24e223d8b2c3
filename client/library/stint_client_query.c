//  stint_client_query: writes requests, and asks the broker for its state
//  SPDX-License-Identifier: MPL-2.0

#include <assert.h>

#include "client/library/stint_client_self.h"
#include "client/library/stint_client_tasks.h"

#define COUNT_AT 5  //  Offset of the number of fields, 0x80 to 0x8f, in a message

stint_writer_t *
stint_client_field (stint_client_t *self, char letter)
{
    stint_wire_field (&self->out, letter);
    self->out.data [COUNT_AT]++;
    assert (self->out.data [COUNT_AT] < 0x90);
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

int64_t
stint_client_write_query (stint_client_t *self, const stint_query_t *query, uint64_t worker,
                          const char *reason)
{
    assert (query && query->what);
    int64_t deadline = stint_client_request (self, STP_QUERY);
    stint_client_text (self, 'o', query->what);
    stint_client_name (self, 'g', query->group);
    stint_client_text (self, 'n', query->name);
    stint_client_text (self, 'm', reason);
    stint_client_value (self, 'b', query->batch);
    stint_client_value (self, 'i', query->task);
    stint_client_value (self, 'a', query->after);
    stint_client_value (self, 'c', query->limit);
    //  An older broker ignores the reason, but has no tasks in this state
    stint_client_value (self, 'x', reason ? STINT_DEAD_FOR : query->state);
    stint_client_value (self, 'w', worker);
    return deadline;
}

stint_status_t
stint_client_query_tasks (stint_client_t *self, const stint_query_t *query, uint64_t worker,
                          const char *reason, stint_bytes_t *state)
{
    assert (state);
    *state = (stint_bytes_t){NULL, 0};
    int64_t deadline = stint_client_write_query (self, query, worker, reason);
    stint_status_t status = stint_client_ask (self, STP_STATE, deadline);
    if (status == STINT_OK)
        *state = self->answer->message.fields;
    return status;
}

stint_status_t
stint_client_query (stint_client_t *self, const stint_query_t *query, stint_bytes_t *state)
{
    return stint_client_query_tasks (self, query, 0, NULL, state);
}
