//  explain_gate: writes gates, the reasons why a task does not run
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/query/explain_gate.h"

#include "broker/core/query/query_write.h"

void
explain_number (explain_t *self, const char *name, uint64_t value)
{
    query_number (&self->core->state, name, value);
}

void
explain_text (explain_t *self, const char *name, const char *value)
{
    query_text (&self->core->state, name, value);
}

void
explain_close_gate (explain_t *self)
{
    if (self->gates > 0)
        stint_write_map_close (&self->core->state, self->gate_at);
}

void
explain_gate (explain_t *self, const char *gate)
{
    explain_close_gate (self);
    self->gates++;
    self->gate_at = stint_write_map_open (&self->core->state);
    explain_text (self, FIELD_GATE, gate);
    explain_text (self, FIELD_TEXT, self->words.text);
    self->words.size = 0;
}

void
explain_until (explain_t *self, int64_t until)
{
    uint64_t span = query_span (self->now, until);
    self->start = self->start > span ? self->start : span;
    explain_number (self, FIELD_UNTIL, span);
}

void
explain_say (explain_t *self, stint_cause_t cause)
{
    stint_words_add (&self->words, stint_cause_words (cause));
}

void
explain_add (explain_t *self, const char *text)
{
    stint_words_add (&self->words, text);
}
