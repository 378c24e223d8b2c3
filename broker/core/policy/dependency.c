//  dependency: checks and records the dependencies of tasks
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/dependency.h"

#include "broker/core/apply/apply.h"
#include "broker/core/policy/scope.h"
#include "broker/core/state/batch.h"
#include "broker/core/steps/policy.h"
#include "common/text/stint_words.h"

#define ROOT_MAX 4096  //  Most steps back to the task with which a chain broke

//  The dependencies of one task, while they are collected.

typedef struct {
    uint64_t waiting [AFTER_MAX];  //  Keys of unfinished tasks and batches
    uint64_t over [AFTER_MAX];     //  Keys of ended tasks and batches
    uint32_t over_count;
    after_t after;  //  Counts, and the first dependency without success
} s_list_t;

static const char s_circle [] = "other tasks wait for this batch, so its own tasks can "
                                "wait only for each other: this prevents cycles";

static const char *
s_refuse (dependency_t *self, uint64_t number, const char *text)
{
    self->named = number;
    return text;
}

static void
s_note (s_list_t *list, uint64_t key, bool over, bool well)
{
    if (over)
        list->over [list->over_count++] = key;
    else
        list->waiting [list->after.waiting++] = key;
    if (over && !well && list->after.broken == 0)
        list->after.broken = key;
    list->after.count++;
}

static void
s_note_batch (s_list_t *list, uint64_t number, const batch_t *batch)
{
    s_note (list, after_key (number, true), batch_complete (batch), batch_well (batch));
}

static void
s_note_task (s_list_t *list, uint64_t number, const task_t *task)
{
    s_note (list, after_key (number, false), task_ended (task->state),
            task->state == STINT_DONE);
}

//  Marks the group that a dependency belongs to, so that it is not deleted to make room for
//  the group of the push.

static void
s_spare (dependency_t *self, uint32_t group)
{
    row_group (self->core, group)->named = self->core->next_id;
}

//  Adds a dependency on a task, which is given by its number, or by a negative distance to
//  an earlier task of the same push.

static const char *
s_on_task (dependency_t *self, s_list_t *list, uint64_t id, int64_t number)
{
    const core_t *core = self->core;
    uint64_t back = 0 - (uint64_t) number;
    if (number < 0 && back <= id - self->first) {
        s_note (list, after_key (id - back, false), false, true);
        return NULL;
    }
    if (number <= 0)
        return "after of a task names a task that is not before it in the same push";
    uint32_t slot = tasks_find (&core->tasks, (uint64_t) number);
    const task_t *task = row_task (core, slot);
    if (!slot || !scope_task (core, self->asker, slot))
        return s_refuse (self, (uint64_t) number,
                         "a task is to run after a task that does not exist: its number is "
                         "wrong, or its result was collected, was evicted or has expired");
    uint64_t batch = task->batch ? row_batch (core, task->batch)->id : 0;
    if (self->batch && batch != self->batch
        && depends_source (&core->depends, after_key (self->batch, true)))
        return s_refuse (self, self->batch, s_circle);
    s_spare (self, task->group);
    s_spare (self, row_batch (core, task->batch)->group);
    s_note_task (list, task->id, task);
    return NULL;
}

static const char *
s_on_batch (dependency_t *self, s_list_t *list, uint64_t number)
{
    const core_t *core = self->core;
    uint32_t slot = batch_alias_find (&core->batches, number);
    const batch_t *batch = row_batch (core, slot);
    if (!slot || !scope_batch (core, self->asker, slot))
        return s_refuse (self, number,
                         "a task is to run after a batch that does not exist");
    if (batch->id == self->batch)
        return s_refuse (self, number,
                         "a task of a batch cannot wait for the whole of it: push it to no "
                         "batch, or to another one");
    if (self->batch && depends_source (&core->depends, after_key (self->batch, true)))
        return s_refuse (self, self->batch, s_circle);
    s_spare (self, batch->group);
    s_note_batch (list, batch->id, batch);
    return NULL;
}

//  Returns an error message when the table has no room for the dependencies of a task in
//  addition to the dependencies of the push so far; otherwise null.

static const char *
s_full_of (dependency_t *self, const s_list_t *list)
{
    const depends_t *depends = &self->core->depends;
    self->waits += list->after.count;
    if (self->waits > AFTER_PUSH_MAX) {
        self->limit = STINT_ERROR_PUSH_TOO_LARGE;
        return "the tasks of one push wait for more than 65536 in all: push fewer at once";
    }
    if (depends->edges.capacity - depends->edges.count >= self->waits)
        return NULL;
    self->limit = STINT_ERROR_FULL_DEPENDENCIES;
    return stint_full_text (STINT_FULL_DEPENDENCIES);
}

static const char *
s_collect (dependency_t *self, s_list_t *list, uint64_t id, const after_ask_t *ask)
{
    stint_reader_t tasks = stint_reader_of (ask->tasks);
    stint_reader_t batches = stint_reader_of (ask->batches);
    uint32_t task_count = ask->tasks.size > 0 ? stint_read_array (&tasks) : 0;
    uint32_t batch_count = ask->batches.size > 0 ? stint_read_array (&batches) : 0;
    bool follows = self->follows && !after_names (ask, self->follows);
    if ((uint64_t) task_count + batch_count + follows > AFTER_MAX)
        return "a task waits for at most 256 tasks and batches: make the tasks a batch";
    const char *fault =
        follows ? s_on_task (self, list, id, (int64_t) self->follows) : NULL;
    for (uint32_t index = 0; index < task_count && !fault; index++)
        fault = s_on_task (self, list, id, stint_read_signed (&tasks));
    for (uint32_t index = 0; index < batch_count && !fault; index++)
        fault = s_on_batch (self, list, stint_read_number (&batches));
    return fault ? fault : s_full_of (self, list);
}

static void
s_begin (s_list_t *list, uint64_t when)
{
    list->over_count = 0;
    list->after = (after_t){.when = when};
}

static void
s_write (const s_list_t *list, stint_writer_t *out)
{
    after_pack (&list->after, out);
    for (uint32_t index = 0; index < list->after.waiting; index++)
        stint_write_number (out, list->waiting [index]);
    for (uint32_t index = 0; index < list->over_count; index++)
        stint_write_number (out, list->over [index]);
}

const char *
dependency_resolve (dependency_t *self, record_pushed_t *record, stint_writer_t *out)
{
    s_list_t list;
    self->waits = 0;
    out->size = 0;
    for (uint32_t index = 0; record->tasks && index < record->item_count; index++) {
        record_task_t *task = &record->tasks [index];
        if (!after_any (&task->ask) && !self->follows)
            continue;
        size_t before = out->size;
        s_begin (&list, task->ask.when);
        const char *fault = s_collect (self, &list, record->id + index, &task->ask);
        if (fault)
            return fault;
        s_write (&list, out);
        task->after.size = out->size - before;
    }
    //  Set the addresses now, because the writer may have moved its buffer
    const uint8_t *at = out->data;
    for (uint32_t index = 0; out->size > 0 && index < record->item_count; index++) {
        record->tasks [index].after.data = at;
        at += record->tasks [index].after.size;
    }
    return NULL;
}

//  ---------------------------------------------------------------------------------
//  Retries of ended tasks

//  Writes the dependencies of a retried task. Dependencies that were deleted in the
//  meantime count as succeeded.

void
dependency_again (const core_t *core, const task_t *task, stint_writer_t *out)
{
    const depends_t *depends = &core->depends;
    const edge_t *edges = depends->edges.pool;
    uint32_t waiter = task->waits ? depends_find (depends, task->id) : 0;
    const waiter_t *row = &depends->waiters.pool [waiter];
    s_list_t list;
    if (!waiter)
        return;
    s_begin (&list, row->when);
    for (uint32_t edge = row->first; edge; edge = edges [edge].next) {
        uint64_t key = depends->sources.pool [edges [edge].source].key;
        uint32_t batch = key & 1 ? batches_find (&core->batches, key >> 1) : 0;
        uint32_t other = key & 1 ? 0 : tasks_find (&core->tasks, key >> 1);
        if (batch)
            s_note_batch (&list, key >> 1, row_batch (core, batch));
        else if (other)
            s_note_task (&list, key >> 1, row_task (core, other));
        else
            s_note (&list, key, true, true);
    }
    s_write (&list, out);
}

//  Returns how the dependencies of an ended task stand at present, without their keys.

static after_t
s_look (const core_t *core, const task_t *task)
{
    stint_writer_t out = {NULL, 0, 0};
    after_t after = {.when = AFTER_ANY};
    dependency_again (core, task, &out);
    if (out.size > 0)
        after_unpack (&after, stint_writer_bytes (&out));
    stint_writer_clear (&out);
    return after;
}

bool
dependency_bars (const core_t *core, const task_t *task)
{
    if (!task->waits)
        return false;
    after_t after = s_look (core, task);
    return after.when == AFTER_SUCCESS
               ? after.broken != 0
               : after.when == AFTER_FAILURE && !after.waiting && !after.broken;
}

//  Follows a chain of tasks that were cancelled because of each other. Returns the key of
//  the task or batch with which the chain broke.

static uint64_t
s_root (const core_t *core, uint64_t key)
{
    const depends_t *depends = &core->depends;
    for (int count = 0; !(key & 1) && count < ROOT_MAX; count++) {
        uint32_t waiter = depends_find (depends, key >> 1);
        uint64_t broken = waiter ? depends->waiters.pool [waiter].broken : 0;
        if (!broken)
            break;
        key = broken;
    }
    return key;
}

//  Returns true when the sender may see a task or batch on which others depend.

static bool
s_shown (const core_t *core, const right_t *asker, uint64_t key)
{
    uint32_t slot = key & 1 ? batches_find (&core->batches, key >> 1)
                            : tasks_find (&core->tasks, key >> 1);
    return slot && (key & 1 ? scope_batch : scope_task) (core, asker, slot);
}

static void
s_name_root (const core_t *core, uint64_t key, stint_words_t *out)
{
    uint32_t batch = key & 1 ? batches_find (&core->batches, key >> 1) : 0;
    stint_words_add (out, batch ? "batch \"" : "task ");
    if (batch)
        stint_words_add (out, row_batch (core, batch)->name);
    else
        stint_words_number (out, key >> 1);
    stint_words_add (
        out, batch ? "\", of which tasks did not end well: retry those, and it follows"
                   : ", which did not end well: retry that one, and it follows");
}

void
dependency_say (const core_t *core, const right_t *asker, const task_t *task,
                stint_words_t *out)
{
    uint64_t broken = s_look (core, task).broken;
    uint64_t root = s_root (core, broken);
    if (!broken)
        stint_words_add (out, "all that it waits for ended well, and it runs only if not");
    else if (!s_shown (core, asker, root))
        stint_words_add (out, "a task that it waits for did not end well");
    else {
        stint_words_add (out, "it waits for ");
        s_name_root (core, root, out);
    }
}

//  ---------------------------------------------------------------------------------
//  Results that dependent tasks may read

bool
dependency_keeps (const core_t *core, const task_t *task)
{
    const depends_t *depends = &core->depends;
    if (children_parent (core, task->batch))
        return true;
    if (depends->sources.count == 0)
        return false;
    uint64_t batch = row_batch (core, task->batch)->id;
    return depends_source (depends, after_key (task->id, false))
           || (task->batch && depends_source (depends, after_key (batch, true)));
}

bool
dependency_keeps_batch (const core_t *core, const batch_t *batch, uint64_t cursor)
{
    const task_t *tasks = core->tasks.tasks.pool;
    uint32_t slot = batch->outcomes.head;
    if (core->depends.sources.count == 0)
        return false;
    for (; slot && tasks [slot].holder <= cursor; slot = tasks [slot].member.next) {
        if (dependency_keeps (core, &tasks [slot]))
            return true;
    }
    return false;
}
