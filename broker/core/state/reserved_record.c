//  reserved_record: reads the record of a reserved key from the journal
//  SPDX-License-Identifier: MPL-2.0
//
//  Keys expire in another order than their records were written, so loading the whole
//  block for each would be slow. A record that is read alone is checked against the
//  checksum in memory. If that fails, the block is loaded, which reports the damage.

#include "broker/core/state/reserved_record.h"

#include "broker/core/state/task_meta.h"

bool
reserved_record_read (reserved_record_t *self, const core_t *core, uint32_t slot)
{
    const reserved_key_t *key = &core->reserved.keys.pool [slot];
    journal_place_t place = reserved_place (key);
    stint_bytes_t bytes = journal_bytes (core->journal, place);
    if (!bytes.data && core->peek)
        bytes = core->peek (place, core->fetch_argument);
    if (!reserved_is_record (key, bytes))
        bytes = task_fetch (core, place);
    if (!bytes.data)
        return false;
    memcpy (self->bytes, bytes.data, bytes.size);
    stint_reader_t reader = stint_reader_of ((stint_bytes_t){self->bytes, bytes.size});
    if (record_read (&self->record, &reader) != 1)
        return false;
    bool token = self->record.head.kind == RECORD_TOKEN;
    self->key = token ? reserved_of_token (&self->record.token) : self->record.unique;
    return true;
}
