//  core_audit_history: checks the tables of events, marks and periods, and hashes them
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/core_audit.h"

//  The tables, each with the function that writes a row into a record.

#define HISTORY_TABLES(ROW)                                                                \
    ROW (history.events, EVENT, events_describe)                                           \
    ROW (history.marks, MARK, marks_describe)                                              \
    ROW (history.periods, PERIOD, periods_describe)

#define EACH_ROW(table)                                                                    \
    for (uint32_t slot = core->table.kept.head; slot;                                      \
         slot = core->table.rows.pool [slot].kept_node.next)

const char *
core_audit_history (const core_t *core)
{
    const events_t *events = &core->history.events;
    const marks_t *marks = &core->history.marks;
    AUDIT (events->rows.count <= core->limits.events);
    AUDIT (events->rows.count == events->kept.count);
    for (uint32_t place = 0; place < events->rows.count; place++) {
        const event_t *event = events_at (events, place);
        AUDIT (place == 0 || events_at (events, place - 1)->number < event->number);
        AUDIT (event->sum.count == event->stored.count
               || core->history.write_at != CORE_NEVER);
    }
    uint32_t counts [MARK_KINDS] = {0};
    EACH_ROW (history.marks)
    counts [marks->rows.pool [slot].kind]++;
    AUDIT (memcmp (counts, marks->counts, sizeof counts) == 0);
    AUDIT (marks->rows.count == marks->kept.count);
    return NULL;
}

#define ADD_LIVE(table, ...)                                                               \
    EACH_ROW (table) live += JOURNAL_OVERHEAD + core->table.rows.pool [slot].kept.size;

uint64_t
core_audit_history_live (const core_t *core)
{
    uint64_t live = 0;
    HISTORY_TABLES (ADD_LIVE)
    return live;
}

static uint64_t
s_hash (const record_t *record)
{
    uint64_t hash = 1;
    for (const record_field_t *field = record_fields (record->kind); field->name; field++) {
        const void *member = (const uint8_t *) record + field->offset;
        const stint_bytes_t *text = member;
        hash = field->encoding == RECORD_IS_BYTES
                   ? stint_index_text (text->data, text->size, hash)
                   : stint_index_mix (hash ^ *(const uint64_t *) member) + 1;
    }
    return hash;
}

#define ADD_HASHES(table, NAME, describe)                                                  \
    EACH_ROW (table)                                                                       \
    {                                                                                      \
        struct record_##NAME record = RECORD (NAME);                                       \
        describe (&core->table, slot, &record);                                            \
        digest += s_hash (&record.head);                                                   \
    }

uint64_t
core_digest_events (const core_t *core)
{
    uint64_t digest = 0;
    ADD_HASHES (history.events, EVENT, events_describe)
    return digest;
}

uint64_t
core_digest_history (const core_t *core)
{
    uint64_t digest = 0;
    HISTORY_TABLES (ADD_HASHES)
    return digest;
}
