//  sim_keys: checks that a key has no more tasks than its group allows
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_terms.h"
#include "tests/sim/sim_truth.h"

#include <string.h>

//  Number and size of the unfinished tasks that have the same key.

typedef struct {
    uint64_t tasks;
    uint64_t bytes;  //  Bytes of the unfinished tasks' payloads
} s_held_t;

static s_held_t
s_held (const sim_t *self, uint8_t group, uint8_t key)
{
    s_held_t held = {0, 0};
    for (uint32_t index = 0; index < self->truth_count; index++) {
        const sim_truth_t *truth = &self->truths [index];
        const task_t *task = truth->id ? sim_task (self, truth->id) : NULL;
        if (!task || truth->group != group || truth->terms.key != key
            || task_ended (task->state))
            continue;
        held.tasks++;
        held.bytes += task->payload.size - task->meta;
    }
    return held;
}

static record_settings_t
s_settings (const sim_t *self, uint8_t group)
{
    const groups_t *groups = &self->broker.core->groups;
    return groups_settings (groups,
                            groups_find (groups, stint_bytes_of (sim_groups [group])));
}

void
sim_keys_taken (sim_t *self, const sim_truth_t *truth)
{
    record_settings_t settings = s_settings (self, truth->group);
    if (!truth->terms.key || (!settings.key_tasks && !settings.key_bytes))
        return;
    s_held_t held = s_held (self, truth->group, truth->terms.key);
    sim_promise (self, !settings.key_tasks || held.tasks <= settings.key_tasks, "S12",
                 "a push is taken, and its key has %lu tasks of %lu", held.tasks,
                 settings.key_tasks);
    sim_promise (self, !settings.key_bytes || held.bytes <= settings.key_bytes, "S12",
                 "a push is taken, and its key has %lu bytes of %lu", held.bytes,
                 settings.key_bytes);
}

void
sim_keys_full (sim_t *self, const sim_message_t *message, const reply_t *reply)
{
    bool tasks = strstr (reply->text, "key_tasks");
    if (!tasks && !strstr (reply->text, "key_bytes"))
        return;
    sim_seen (self, tasks ? RARE_FULL_KEY : RARE_FULL_KEY_BYTES);
    record_settings_t settings = s_settings (self, message->group);
    s_held_t held = s_held (self, message->group, message->terms.key);
    for (uint32_t index = 0; index < message->item_count; index++)
        held.bytes += sim_body_size (self, &message->items [index].body);
    held.tasks += message->item_count;
    sim_promise (self,
                 (settings.key_tasks && held.tasks > settings.key_tasks)
                     || (settings.key_bytes && held.bytes > settings.key_bytes),
                 "S12",
                 "a push is not taken, and its key would have %lu tasks and %lu bytes",
                 held.tasks, held.bytes);
}
