//  explain_keys: reports why a group accepts no more tasks for now: of a key, or of all
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/disk_reserve.h"
#include "broker/core/policy/key_limits.h"
#include "broker/core/policy/scope.h"
#include "broker/core/query/explain_inside.h"

//  Returns how many keys have reached their limit of tasks or bytes, and the first of these
//  keys.

static uint32_t
s_count (const explain_t *self, const record_settings_t *settings, const lane_key_t **first)
{
    const lanes_t *lanes = &self->core->groups.lanes;
    uint32_t lane = self->group->lanes.all.head;
    uint32_t count = 0;
    for (int looks = 0; lane && looks < EXPLAIN_LOOKS_MAX; looks++) {
        const lane_t *row = &lanes->lanes.pool [lane];
        const lane_key_t *key = &lanes->keys.pool [row->key];
        bool full = (settings->key_tasks && key->pending >= settings->key_tasks)
                    || (settings->key_bytes && key->bytes >= settings->key_bytes);
        if (row->key && full && key->lane == lane) {  //  Count each key once
            *first = count > 0 ? *first : key;
            count++;
        }
        lane = row->group_node.next;
    }
    return count;
}

//  Names no keys to a client that may not see all tasks of the group.

void
explain_disk_full (explain_t *self)
{
    bool holds = self->task ? !disk_may_start (self->core) : disk_is_full (self->core);
    if (!holds)
        return;
    explain_add (self, self->task
                           ? "the disk of the broker's store has no room for results: "
                             "no task starts until there is space"
                           : disk_lacks (self->core, 0));
    explain_gate (self, "disk_full", 1);
    explain_number (self, "needed", disk_reserve (self->core));
}

void
explain_keys (explain_t *self)
{
    record_settings_t settings = groups_settings (&self->core->groups, self->slot);
    const lane_key_t *key = NULL;
    explain_disk_full (self);
    if (self->task || (!settings.key_tasks && !settings.key_bytes)
        || !scope_group (self->core, self->core->asker, self->slot))
        return;
    uint32_t count = s_count (self, &settings, &key);
    if (count == 0)
        return;
    bool tasks = settings.key_tasks && key->pending >= settings.key_tasks;
    key_limits_say (&self->words, key, tasks,
                    tasks ? settings.key_tasks : settings.key_bytes);
    explain_add (self, ": it can push no more for now");
    if (count > 1) {
        explain_add (self, ", nor ");
        explain_add (self, count == 2 ? "does " : "do ");
        stint_words_count (&self->words, count - 1, "other key");
    }
    explain_gate (self, tasks ? "key_tasks" : "key_bytes", 4);
    explain_text (self, "key", key->text);
    explain_number (self, "tasks", key->pending);
    explain_number (self, "bytes", key->bytes);
    explain_number (self, "keys", count);
}
