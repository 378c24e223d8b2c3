//  step_scene: a running task at a simulated broker, and its program that records steps
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/step_scene.h"

#include "tests/sim/core_audit.h"

#include <criterion/criterion.h>

void
step_scene_begin (step_scene_t *self)
{
    self->rig = rig_new (NULL);
    self->client = rig_open (self->rig);
    rig_push (self->rig, self->client, "bread", 1, 1, "flour");
    self->worker = rig_worker (self->rig, 7, 1);
    self->fence = rig_given (self->rig, self->worker, 1);
    rig_deaf (self->rig);
}

void
step_scene_end (step_scene_t *self)
{
    core_audit (self->rig->core);
    rig_destroy (&self->rig);
}

void
step_scene_say (step_scene_t *self, step_scene_ask_t ask)
{
    rig_begin (self->rig, STP_STEP);
    rig_number (self->rig, 'r', 5);
    rig_text (self->rig, 'o', ask.what);
    rig_number (self->rig, 'i', ask.task ? ask.task : 1);
    if (ask.group)
        rig_text (self->rig, 'g', ask.group);
    rig_text (self->rig, 'n', ask.name);
    rig_number (self->rig, 'w', ask.use);
    stint_wire_field (&self->rig->header, 'f');
    stint_write_map (&self->rig->header, 1u + (ask.field != NULL));
    stint_write_text (&self->rig->header, "fence");
    stint_write_number (&self->rig->header, ask.fence);
    if (ask.field)
        stint_write_text (&self->rig->header, ask.field);
    if (ask.text)
        stint_write_text (&self->rig->header, ask.text);
    else if (ask.field)
        stint_write_number (&self->rig->header, ask.number);
    if (ask.value) {
        rig_list (self->rig);
        rig_item (self->rig, STP_STEP, &(stint_item_t){.body = stint_bytes_of (ask.value)});
    }
    rig_send (self->rig, self->client);
    rig_turn (self->rig);
}

void
step_scene_told (step_scene_t *self, stint_state_t state, const char *value)
{
    const rig_said_t *said = rig_hear (self->rig, self->client, STP_OUTCOME);
    cr_assert (said);
    cr_assert_eq (said->reply.state, state);
    if (value)
        cr_assert_str_eq (said->body, value);
}

void
step_scene_accepted (step_scene_t *self)
{
    cr_assert (rig_hear (self->rig, self->client, STP_ACCEPTED));
}

void
step_scene_refused (step_scene_t *self, const char *code)
{
    const rig_said_t *said = rig_hear (self->rig, self->client, STP_ERROR);
    cr_assert (said, "not refused as %s", code);
    cr_assert_str_eq (said->body, code);
}

void
step_scene_enter (step_scene_t *self, const char *name, uint64_t use)
{
    step_scene_say (self,
                    (step_scene_ask_t){
                        .what = "begin", .name = name, .use = use, .fence = self->fence});
}

void
step_scene_record (step_scene_t *self, const char *name, uint64_t use, const char *value)
{
    step_scene_enter (self, name, use);
    step_scene_told (self, STINT_RUNNING, NULL);
    step_scene_say (
        self,
        (step_scene_ask_t){
            .what = "end", .name = name, .use = use, .fence = self->fence, .value = value});
    step_scene_accepted (self);
}

void
step_scene_fail (step_scene_t *self)
{
    rig_result (self->rig, self->worker, 1, self->fence, 1, "burnt", 10);
    rig_pass (self->rig, 20);
    self->fence = rig_given (self->rig, self->worker, 1);
    rig_deaf (self->rig);
}

void
step_scene_crash (step_scene_t *self)
{
    rig_crash (self->rig, self->rig->durable);
    self->client = rig_open (self->rig);
    self->worker = rig_open (self->rig);
    bool runs = rig_task (self->rig, 1)->state == STINT_RUNNING;
    if (runs)
        rig_claim (self->rig, self->worker, 7, "bread", 1, 1, self->fence);
    else
        rig_ready (self->rig, self->worker, 7, "bread", 1);
    rig_deaf (self->rig);
}

void
step_scene_wait (step_scene_t *self, const char *name, uint64_t use, const char *message,
                 uint64_t delay)
{
    rig_begin (self->rig, STP_STEP);
    rig_number (self->rig, 'r', 5);
    rig_text (self->rig, 'o', "wait");
    rig_number (self->rig, 'i', 1);
    rig_text (self->rig, 'n', name);
    rig_number (self->rig, 'w', use);
    stint_wire_field (&self->rig->header, 'f');
    stint_write_map (&self->rig->header, 1u + (message != NULL) + (delay > 0));
    stint_write_text (&self->rig->header, "fence");
    stint_write_number (&self->rig->header, self->fence);
    if (message) {
        stint_write_text (&self->rig->header, "message");
        stint_write_text (&self->rig->header, message);
    }
    if (delay > 0) {
        stint_write_text (&self->rig->header, "delay");
        stint_write_number (&self->rig->header, delay);
    }
    rig_list (self->rig);
    rig_item (self->rig, STP_STEP, &(stint_item_t){.body = stint_bytes_of ("late")});
    rig_send (self->rig, self->client);
    rig_turn (self->rig);
}

void
step_scene_leave (step_scene_t *self)
{
    rig_result (self->rig, self->worker, 1, self->fence, 1, "signal 9", 0);
    cr_assert_eq (rig_task (self->rig, 1)->state, STINT_DELAYED);
    cr_assert_eq (rig_task (self->rig, 1)->failures, 0);
}

void
step_scene_message (step_scene_t *self, const char *name, const char *value,
                    const char *unique)
{
    step_scene_say (self, (step_scene_ask_t){.what = "send",
                                             .name = name,
                                             .value = value,
                                             .field = unique ? "unique" : NULL,
                                             .text = unique});
}

void
step_scene_pass (step_scene_t *self, int64_t span_ms)
{
    for (; span_ms > 0; span_ms -= 500) {
        rig_pass (self->rig, span_ms < 500 ? span_ms : 500);
        rig_beat (self->rig, self->worker);
    }
    self->client = rig_open (self->rig);
}
