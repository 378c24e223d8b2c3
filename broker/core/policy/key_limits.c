//  key_limits: limits the unfinished tasks of each key of a group
//  SPDX-License-Identifier: MPL-2.0
//
//  Each task of a push may have a key of its own. So the tasks and bytes of a push are
//  first added up for each key, before anything is recorded. Adding up takes one look-up
//  for each task with a key, and none when the group does not limit its keys.

#include "broker/core/policy/key_limits.h"

#include "broker/core/journal/word.h"
#include "broker/core/policy/disk_reserve.h"

#define ANY UINT64_MAX  //  Value of a limit that is not set

//  The tasks and bytes of a push that have one key.

typedef struct {
    uint64_t hash;   //  Hash of the key; 0: the entry is free
    uint64_t bytes;  //  Bytes of the payloads
    uint32_t tasks;  //  Number of tasks
    uint32_t key;    //  Slot of the key; 0: no task of the group has it
} s_asked_t;

//  The tasks and bytes of a push, added up for each key.

typedef struct {
    core_t *core;
    uint32_t group;  //  Slot of the group
    uint64_t tasks;  //  Setting key_tasks of the group
    uint64_t bytes;  //  Setting key_bytes of the group
    bool full;       //  A key has no room for the push
    bool never;      //  A key would have no room even without other tasks
    bool of_tasks;   //  That key is at key_tasks, and not at key_bytes
    size_t size;     //  Entries of `asked` that are used, a power of two
    s_asked_t asked [2 * STINT_LIST_MAX];  //  Hash table with linear probing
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
    self->full = self->never = self->of_tasks = false;
    return self->tasks != ANY || self->bytes != ANY;
}

static bool
s_fits (const s_sum_t *self, uint64_t tasks, uint64_t bytes)
{
    return tasks <= self->tasks && bytes <= self->bytes;
}

//  Returns the entry of a key, and creates it if necessary.

static s_asked_t *
s_open (s_sum_t *self, stint_bytes_t text)
{
    const key_table_t *keys = &self->core->groups.lanes.keys.table;
    uint64_t hash = word_key (keys->salt, self->group, text);
    size_t at = hash >> 32 & (self->size - 1);
    while (self->asked [at].hash && self->asked [at].hash != hash)
        at = (at + 1) & (self->size - 1);
    if (!self->asked [at].hash)
        self->asked [at] =
            (s_asked_t){hash, 0, 0, key_table_find (keys, self->group, text)};
    return &self->asked [at];
}

//  Writes how many tasks or bytes a key has in which group, and which setting limits them.

static void
s_say (stint_words_t *words, const char *name, bool tasks, uint64_t count,
       const char *where, uint64_t most)
{
    stint_words_add (words, "key \"");
    stint_words_add (words, name);
    stint_words_add (words, "\" has ");
    stint_words_count (words, count, tasks ? "task" : "byte");
    stint_words_add (words, where);
    stint_words_add (words, tasks ? ", and the group's key_tasks is "
                                  : ", and the group's key_bytes is ");
    stint_words_number (words, most);
}

void
key_limits_say (stint_words_t *words, const char *name, const lane_key_t *key, bool tasks,
                uint64_t most)
{
    const char *where = !tasks              ? " in tasks that have not ended"
                        : key->pending == 1 ? " that has not ended"
                                            : " that have not ended";
    s_say (words, name, tasks, tasks ? key->pending : key->bytes, where, most);
}

//  Writes why a key has no room for the tasks of the push.

static void
s_tell (s_sum_t *self, stint_bytes_t text, const s_asked_t *asked)
{
    stint_words_t *words = &self->core->words;
    const lane_key_t *key = &self->core->groups.lanes.keys.pool [asked->key];
    uint64_t there = self->never ? 0 : key->pending;
    bool tasks = there + asked->tasks > self->tasks;
    uint64_t most = tasks ? self->tasks : self->bytes;
    self->of_tasks = tasks;
    key_string_t name;
    word_copy (name.text, sizeof name.text, text);
    words->size = 0;
    if (!self->never) {
        key_limits_say (words, name.text, key, tasks, most);
        return;
    }
    s_say (words, name.text, tasks, tasks ? asked->tasks : asked->bytes, " in one push",
           most);
    stint_words_add (words, ": push less at once");
}

//  Adds up the tasks and bytes of a push for each key. Stops when the push alone exceeds
//  the limit of a key. Skips an invalid key, which the check of the push refuses later.

static void
s_add_up (s_sum_t *self, const record_pushed_t *record)
{
    for (self->size = 2; self->size < 2 * (size_t) record->item_count;)
        self->size *= 2;
    memset (self->asked, 0, self->size * sizeof *self->asked);
    for (uint32_t index = 0; !self->never && index < record->item_count; index++) {
        const record_task_t *task = &record->tasks [index];
        stint_bytes_t text = task->own ? task->terms.key : record->terms.key;
        if (text.size == 0 || !terms_is_text (text))
            continue;
        s_asked_t *asked = s_open (self, text);
        const lane_key_t *key = &self->core->groups.lanes.keys.pool [asked->key];
        asked->tasks++;
        asked->bytes += task->body.size;
        self->never = !s_fits (self, asked->tasks, asked->bytes);
        bool full = !s_fits (self, (uint64_t) key->pending + asked->tasks,
                             key->bytes + asked->bytes);
        if (self->never || (full && !self->full))
            s_tell (self, text, asked);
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
                   const record_pushed_t *record, uint32_t replaced, effects_t *out)
{
    s_sum_t sum;
    const task_t *task = row_task (core, replaced);
    if (disk_refuse (core, message, out))
        return true;
    if (!s_begin (&sum, core, group))
        return false;
    groups_count_pending (&core->groups, task, false);
    s_add_up (&sum, record);
    groups_count_pending (&core->groups, task, true);
    if (sum.never)
        effects_refuse (out, STINT_ERROR_PUSH_TOO_LARGE, core->words.text)->brief = true;
    else if (sum.full)
        effects_full (out, sum.of_tasks ? REFUSAL (KEY_TASKS, core->words.text)
                                        : REFUSAL (KEY_BYTES, core->words.text))
            ->brief = true;
    return sum.full;
}

bool
key_limits_room (const core_t *core, uint32_t group, stint_bytes_t key, uint64_t bytes)
{
    const lanes_t *lanes = &core->groups.lanes;
    const lane_key_t *row =
        &lanes->keys.pool [key_table_find (&lanes->keys.table, group, key)];
    record_settings_t settings = groups_settings (&core->groups, group);
    return key.size == 0
           || ((!settings.key_tasks || row->pending < settings.key_tasks)
               && (!settings.key_bytes || row->bytes + bytes <= settings.key_bytes));
}
