//  after_fixture: a client whose tasks depend on other tasks, at a simulated broker
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/after_fixture.h"

#include <criterion/criterion.h>

void
after_begin (after_client_t *self, const state_limits_t *limits)
{
    *self = (after_client_t){.rig = rig_new (limits), .sequence = 1};
    self->client = rig_open (self->rig);
}

void
after_crash (after_client_t *self)
{
    rig_crash (self->rig, self->rig->sealed);
    core_audit (self->rig->core);
    rig_pass (self->rig, 4000);
    self->client = rig_open (self->rig);
}

void
after_end (after_client_t *self)
{
    core_audit (self->rig->core);
    after_crash (self);
    core_audit (self->rig->core);
    rig_destroy (&self->rig);
}

//  ---------------------------------------------------------------------------------
//  Pushes

static void
s_write_terms (stint_writer_t *out, const after_push_wish_t *wish)
{
    uint32_t tasks = 0, batches = 0;
    while (tasks < 4 && wish->after [tasks])
        tasks++;
    while (batches < 3 && wish->batches [batches])
        batches++;
    stint_write_map (out, 4u + (wish->when != NULL) + 2u * (wish->unique != NULL));
    stint_write_text (out, "expires");
    stint_write_number (out, wish->expires);
    stint_write_text (out, "order");
    stint_write_text (out, wish->order ? wish->order : "");
    stint_write_text (out, "after");
    stint_write_array (out, tasks);
    for (uint32_t index = 0; index < tasks; index++)
        stint_write_signed (out, wish->after [index]);
    stint_write_text (out, "after_batches");
    stint_write_array (out, batches);
    for (uint32_t index = 0; index < batches; index++)
        stint_write_number (out, wish->batches [index]);
    if (wish->when) {
        stint_write_text (out, "when");
        stint_write_text (out, wish->when);
    }
    if (!wish->unique)
        return;
    stint_write_text (out, "unique");
    stint_write_text (out, wish->unique);
    stint_write_text (out, "unique_then");
    stint_write_text (out, "replace");
}

static const rig_said_t *
s_push (after_client_t *self, const after_push_wish_t *wish)
{
    rig_t *rig = self->rig;
    rig_begin (rig, STP_PUSH);
    rig_number (rig, 'r', self->sequence);
    rig_text (rig, 'g', "bread");
    rig_number (rig, 'p', 7);
    rig_number (rig, 's', self->sequence);
    if (wish->batch)
        rig_number (rig, 'b', wish->batch);
    stint_wire_field (&rig->header, 'q');
    s_write_terms (&rig->header, wish);
    rig_list (rig);
    for (uint32_t index = 0; index == 0 || index < wish->count; index++)
        rig_item (rig, STP_PUSH,
                  &(stint_item_t){.body = stint_bytes_of ("x"), .delay = wish->delay});
    rig_send (rig, self->client);
    rig_turn (rig);
    const rig_said_t *said;
    do
        said = rig_hear (rig, self->client, 0);
    while (said && said->reply.request != self->sequence);
    cr_assert (said, "no answer");
    return said;
}

uint64_t
after_push (after_client_t *self, const after_push_wish_t *wish)
{
    const rig_said_t *said = s_push (self, wish);
    cr_assert_eq (said->reply.command, STP_ACCEPTED, "%s", said->body);
    self->sequence += wish->count ? wish->count : 1;
    return said->reply.id;
}

uint64_t
after_refused (after_client_t *self, const char *code, const after_push_wish_t *wish)
{
    const rig_said_t *said = s_push (self, wish);
    cr_assert_eq (said->reply.command, code ? STP_ERROR : STP_FULL);
    if (code)
        cr_assert_str_eq (said->body, code);
    return said->reply.id;
}

//  ---------------------------------------------------------------------------------
//  Replies

static uint64_t
s_answered (after_client_t *self)
{
    rig_deaf (self->rig);
    rig_send (self->rig, self->client);
    rig_turn (self->rig);
    const rig_said_t *said = rig_hear (self->rig, self->client, STP_ACCEPTED);
    cr_assert (said, "no answer");
    return said->reply.batch;
}

uint64_t
after_batch (after_client_t *self, const char *name, bool seal)
{
    rig_begin (self->rig, STP_BATCH);
    rig_number (self->rig, 'r', 1);
    rig_text (self->rig, 'g', "bread");
    rig_text (self->rig, 'n', name);
    if (seal)
        rig_text (self->rig, 'o', "seal");
    return s_answered (self);
}

void
after_limit (after_client_t *self, const char *name, uint64_t most)
{
    rig_begin (self->rig, STP_BATCH);
    rig_number (self->rig, 'r', 1);
    rig_text (self->rig, 'g', "bread");
    rig_text (self->rig, 'n', name);
    stint_wire_field (&self->rig->header, 'f');
    stint_write_map (&self->rig->header, 1);
    stint_write_text (&self->rig->header, "max_failures");
    stint_write_number (&self->rig->header, most);
    s_answered (self);
}

void
after_ask (after_client_t *self, stp_command_t command, uint64_t id)
{
    rig_ask (self->rig, self->client, command, "i", id, 0, 0);
}

uint8_t
after_state (const after_client_t *self, uint64_t id)
{
    const task_t *task = rig_task (self->rig, id);
    return task ? task->state : 0;
}

void
after_move_on (after_client_t *self)
{
    rig_t *rig = self->rig;
    rig_seal (rig);
    uint64_t block = rig->sealed;
    rig->slack = 0;
    journal_set_slack (core_journal (rig->core), 0);
    for (uint64_t count = 0; count < 200 && rig->trimmed < block; count++)
        rig_set (rig, self->client, "cake", "backoff", count + 1);
    cr_assert_geq (rig->trimmed, block);
}
