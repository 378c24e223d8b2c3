//  key_limits: limits the unfinished tasks of each key of a group
//  SPDX-License-Identifier: MPL-2.0
//
//  Each task of a push may have a key of its own. So the tasks and bytes of a push are
//  first added up for each key, before anything is recorded. While a push is checked, each
//  of its keys has an entry in the table of keys, which is created if necessary. Adding up
//  takes one look-up for each task with its own key, and none when the group does not limit
//  its keys.

#include "broker/core/policy/key_limits.h"

#include "broker/core/policy/disk_reserve.h"

#define ANY UINT64_MAX  //  Value of a limit that is not set

//  The tasks and bytes of a push, added up for each key.

typedef struct {
    core_t *core;
    uint32_t group;  //  Slot of the group
    uint64_t tasks;  //  Setting key_tasks of the group
    uint64_t bytes;  //  Setting key_bytes of the group
    bool full;       //  A key has no room for the push
    bool never;      //  A key would have no room even without other tasks
    uint32_t count;  //  Number of keys that are open
    uint32_t keys [STINT_LIST_MAX + 1];  //  Keys that are open for the push and its tasks
} s_sum_t;

//  Reads the limits that a group sets for each key. Returns false when the group does not
//  limit its keys.

static bool
s_begin (s_sum_t *self, core_t *core, uint32_t group)
{
    self->core = core;
    self->group = group;
    self->tasks = GROUPS_SETTING (&core->groups, group, key_tasks);
    self->bytes = GROUPS_SETTING (&core->groups, group, key_bytes);
    self->tasks = self->tasks ? self->tasks : ANY;
    self->bytes = self->bytes ? self->bytes : ANY;
    self->full = self->never = false;
    self->count = 0;
    return self->tasks != ANY || self->bytes != ANY;
}

static bool
s_fits (const s_sum_t *self, uint64_t tasks, uint64_t bytes)
{
    return tasks <= self->tasks && bytes <= self->bytes;
}

//  Opens a key. An invalid key gets slot 0; the check of the push refuses it later.

static uint32_t
s_open (s_sum_t *self, stint_bytes_t text)
{
    lanes_t *lanes = &self->core->groups.lanes;
    uint32_t key = terms_is_text (text) ? lanes_open_key (lanes, self->group, text) : 0;
    self->keys [self->count++] = key;
    return key;
}

static void
s_close_all (s_sum_t *self)
{
    lanes_t *lanes = &self->core->groups.lanes;
    while (self->count > 0) {
        uint32_t key = self->keys [--self->count];
        lanes->keys.pool [key].asked = 0;
        lanes->keys.pool [key].asked_bytes = 0;
        lanes_close_key (lanes, key);
    }
}

//  Writes how many tasks or bytes a key has in which group, and which setting limits them.

static void
s_say (stint_words_t *words, const lane_key_t *key, bool tasks, uint64_t count,
       const char *where, uint64_t most)
{
    stint_words_add (words, "key \"");
    stint_words_add (words, key->text);
    stint_words_add (words, "\" has ");
    stint_words_count (words, count, tasks ? "task" : "byte");
    stint_words_add (words, where);
    stint_words_add (words, tasks ? ", and the group's key_tasks is "
                                  : ", and the group's key_bytes is ");
    stint_words_number (words, most);
}

void
key_limits_say (stint_words_t *words, const lane_key_t *key, bool tasks, uint64_t most)
{
    const char *where = !tasks              ? " in tasks that have not ended"
                        : key->pending == 1 ? " that has not ended"
                                            : " that have not ended";
    s_say (words, key, tasks, tasks ? key->pending : key->bytes, where, most);
}

//  Writes why a key has no room for the tasks of the push.

static void
s_tell (const s_sum_t *self, const lane_key_t *key)
{
    stint_words_t *words = &self->core->words;
    uint64_t there = self->never ? 0 : key->pending;
    bool tasks = there + key->asked > self->tasks;
    uint64_t most = tasks ? self->tasks : self->bytes;
    words->size = 0;
    if (!self->never) {
        key_limits_say (words, key, tasks, most);
        return;
    }
    s_say (words, key, tasks, tasks ? key->asked : key->asked_bytes, " in one push", most);
    stint_words_add (words, ": push less at once");
}

//  Adds up the tasks and bytes of a push for each key. Stops when the push alone exceeds
//  the limit of a key.

static void
s_add_up (s_sum_t *self, const record_t *record)
{
    uint32_t shared = s_open (self, record->terms.key);
    for (uint32_t index = 0; !self->never && index < record->item_count; index++) {
        const record_task_t *task = &record->tasks [index];
        uint32_t slot = task->own ? s_open (self, task->terms.key) : shared;
        lane_key_t *key = &self->core->groups.lanes.keys.pool [slot];
        if (!slot)
            continue;
        key->asked++;
        key->asked_bytes += task->body.size;
        self->never = !s_fits (self, key->asked, key->asked_bytes);
        bool full = !s_fits (self, (uint64_t) key->pending + key->asked,
                             key->bytes + key->asked_bytes);
        if (self->never || (full && !self->full))
            s_tell (self, key);
        self->full |= full;
    }
}

bool
key_limits_exist (const core_t *core, uint32_t group)
{
    record_settings_t settings = groups_settings (&core->groups, group);
    return settings.key_tasks > 0 || settings.key_bytes > 0;
}

bool
key_limits_refuse (core_t *core, uint32_t group, const stint_message_t *message,
                   const record_t *record, uint32_t replaced, effects_t *out)
{
    s_sum_t sum;
    const task_t *task = row_task (core, replaced);
    if (disk_refuse (core, message, out))
        return true;
    //  When tasks do not fit, their keys may not fit either
    if (!s_begin (&sum, core, group)
        || core->tasks.tasks.capacity - core->tasks.tasks.count < message->list_count)
        return false;
    groups_count_pending (&core->groups, task, false);
    s_add_up (&sum, record);
    groups_count_pending (&core->groups, task, true);
    s_close_all (&sum);
    if (sum.never)
        effects_refuse (out, "invalid", core->words.text)->brief = true;
    else if (sum.full)
        effects_full (out, core->words.text)->brief = true;
    return sum.full;
}

bool
key_limits_room (const core_t *core, uint32_t group, stint_bytes_t key, uint64_t bytes)
{
    const lanes_t *lanes = &core->groups.lanes;
    const lane_key_t *row = &lanes->keys.pool [lanes_find_key (lanes, group, key)];
    record_settings_t settings = groups_settings (&core->groups, group);
    return key.size == 0
           || ((!settings.key_tasks || row->pending < settings.key_tasks)
               && (!settings.key_bytes || row->bytes + bytes <= settings.key_bytes));
}
