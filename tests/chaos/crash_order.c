//  crash_order: checks that the tasks of a batch ran once each and in the required order
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: crash_order ENDPOINT BATCH TASKS SEED HISTORY FOLLOWER...
//
//  Reads the recorded results of the batch and of the tasks that follow it, and the
//  history of the workers (history.h). Each task must have exactly one result, with
//  correct data that ends with the fence of the attempt. This attempt must have ended
//  before any attempt of a dependent task began (see crash_plan.h), and no attempt of the
//  same task may begin later. Tasks of an order must never overlap. Tasks of an order
//  without other dependencies must run in the order of their pushes. A task with
//  dependencies takes its place in the order when these have ended. Prints one line of
//  NAME=NUMBER, or an error and exits with 1.

#include "client/library/stint_client_sets.h"
#include "client/library/stint_client_tasks.h"
#include "tests/chaos/crash_plan.h"
#include "tests/chaos/history.h"

//  A task of the test.

typedef struct {
    uint64_t id;     //  Task number assigned by the broker
    uint64_t fence;  //  Fence of the attempt with the recorded result; 0: none
    int64_t first;   //  Start of the first attempt; 0: none
    int64_t last;    //  Start of the last attempt
    int64_t began;   //  Start of the attempt with the recorded result
    int64_t ended;   //  End of this attempt
} s_task_t;

typedef struct {
    uint64_t tasks;         //  Number of tasks in the batch; tasks that follow it have
                            //  higher indexes
    uint64_t seed;          //  Seed of payloads and dependencies
    s_task_t *list;         //  Tasks by index
    uint64_t begun;         //  Number of attempts
    uint64_t checks;        //  Number of compared pairs of tasks
    history_line_t *lines;  //  Histories of the workers
    size_t line_count;      //  Number of entries
} s_judge_t;

//  Checks the result that the broker has recorded for a task, and stores its fence.

static void
s_take (s_judge_t *self, uint64_t index, const stint_result_t *result)
{
    uint8_t payload [CRASH_PAYLOAD_MAX], right [CRASH_RESULT_MAX];
    s_task_t *task = &self->list [index];
    size_t size = crash_payload (self->seed, index, payload);
    size = crash_result ((stint_bytes_t){payload, size}, right);
    if (result->state != STINT_DONE)
        crash_fail ("task %llu is %s: %.*s", (unsigned long long) index,
                    stint_state_name (result->state), (int) result->result.size,
                    (const char *) result->result.data);
    if (result->result.size != size + sizeof task->fence
        || memcmp (result->result.data, right, size) != 0)
        crash_fail ("task %llu has a wrong result", (unsigned long long) index);
    task->id = result->id;
    memcpy (&task->fence, result->result.data + size, sizeof task->fence);
}

static void
s_read_batch (s_judge_t *self, stint_client_t *client, uint64_t batch)
{
    stint_result_t result;
    stint_reading_t reading = {.batch = batch};
    for (uint64_t index = 0; index <= self->tasks; index++) {
        if (stint_client_read_next (client, &reading, &result) != STINT_OK)
            crash_fail ("results: %s", stint_client_error (client));
        if (index == self->tasks ? result.id != 0 : result.number != index + 1)
            crash_fail ("behind %llu results there is that of number %u of %llu",
                        (unsigned long long) index, result.number,
                        (unsigned long long) self->tasks);
        if (index < self->tasks)
            s_take (self, index, &result);
    }
}

//  Checks how the tasks that follow the batch have ended: only the task that requires a
//  failure must be cancelled.

static void
s_read_followers (s_judge_t *self, stint_client_t *client, char **ids)
{
    for (size_t at = 0; at < PLAN_FOLLOWERS; at++) {
        stint_result_t result;
        uint64_t id = crash_number (ids [at]);
        if (stint_client_read (client, id, false, &result) != STINT_OK)
            crash_fail ("what follows: %s", stint_client_error (client));
        self->list [self->tasks + at].id = id;
        if (strcmp (plan_followers [at], "failure") != 0)
            s_take (self, self->tasks + at, &result);
        else if (result.state != STINT_CANCELLED)
            crash_fail ("what was to follow a failure is %s",
                        stint_state_name (result.state));
    }
}

static void
s_read_history (s_judge_t *self, const char *directory)
{
    self->lines = history_read (directory, &self->line_count);
    for (size_t at = 0; at < self->line_count; at++) {
        const history_line_t *line = &self->lines [at];
        if (line->index >= self->tasks + PLAN_FOLLOWERS)
            crash_fail ("a task ran that nobody had pushed");
        s_task_t *task = &self->list [line->index];
        if (line->id != task->id)
            crash_fail ("a task ran under another number than its push has returned");
        if (line->kind == HISTORY_ENDED && line->fence == task->fence)
            task->ended = line->stamp;
        if (line->kind != HISTORY_BEGAN)
            continue;
        self->begun++;
        if (line->fence == task->fence)
            task->began = line->stamp;
        if (task->first == 0 || line->stamp < task->first)
            task->first = line->stamp;
        if (line->stamp > task->last)
            task->last = line->stamp;
    }
}

//  Prints all attempts of a task, to explain an error.

static void
s_tell (const s_judge_t *self, uint64_t index)
{
    for (size_t at = 0; at < self->line_count; at++) {
        const history_line_t *line = &self->lines [at];
        if (line->index == index)
            fprintf (stderr, "%.3f ms: task %llu, number %llu, fence %llx %s%s\n",
                     (double) (line->stamp - self->lines [0].stamp) / 1e6,
                     (unsigned long long) index, (unsigned long long) line->id,
                     (unsigned long long) line->fence,
                     line->kind == HISTORY_BEGAN ? "begins" : "ends",
                     line->fence == self->list [index].fence ? ", recorded" : "");
    }
}

//  Checks that a task started after the end of another one; `why` names the reason.

static void
s_check (s_judge_t *self, uint64_t index, uint64_t before, const char *why)
{
    const s_task_t *task = &self->list [index];
    const s_task_t *other = &self->list [before];
    self->checks++;
    if (task->first == 0 || other->ended == 0)
        crash_fail ("nobody ran task %llu or %llu, and they have results",
                    (unsigned long long) index, (unsigned long long) before);
    if (task->first >= other->ended && task->first >= other->last)
        return;
    s_tell (self, before);
    s_tell (self, index);
    crash_fail ("task %llu began before the end of task %llu, for which it waited by "
                "its %s",
                (unsigned long long) index, (unsigned long long) before, why);
}

//  Sorts tasks by the times at which they ended. Tasks of one order must have started in
//  the same sequence.

static int
s_by_end (const void *left, const void *right)
{
    const s_task_t *one = *(s_task_t *const *) left, *other = *(s_task_t *const *) right;
    return one->ended < other->ended ? -1 : one->ended > other->ended;
}

static void
s_check_order (s_judge_t *self, uint32_t order, s_task_t **tasks)
{
    size_t count = 0;
    for (uint64_t index = 0; index < self->tasks; index++) {
        if (plan_of (self->seed, index).order == order)
            tasks [count++] = &self->list [index];
    }
    qsort (tasks, count, sizeof *tasks, s_by_end);
    for (size_t at = 1; at < count; at++) {
        self->checks++;
        if (tasks [at]->began >= tasks [at - 1]->ended)
            continue;
        s_tell (self, (uint64_t) (tasks [at - 1] - self->list));
        s_tell (self, (uint64_t) (tasks [at] - self->list));
        crash_fail ("two tasks of order %u ran at once", order);
    }
}

static void
s_check_all (s_judge_t *self)
{
    uint64_t latest [PLAN_ORDERS + 1] = {0};  //  Index of the last task of each order, plus
                                              //  1
    for (uint64_t index = 0; index < self->tasks; index++) {
        plan_t plan = plan_of (self->seed, index);
        for (size_t at = 0; at < plan.count; at++)
            s_check (self, index, index - plan.before [at], "after");
        for (size_t at = 0; at < PLAN_FOLLOWERS; at++) {
            if (self->list [self->tasks + at].fence > 0)
                s_check (self, self->tasks + at, index, "batch");
        }
        if (plan.order == 0 || plan.count > 0)
            continue;
        if (latest [plan.order] > 0)
            s_check (self, index, latest [plan.order] - 1, "order");
        latest [plan.order] = index + 1;
    }
    s_task_t **tasks = calloc (self->tasks + 1, sizeof *tasks);
    for (uint32_t order = 1; tasks && order <= PLAN_ORDERS; order++)
        s_check_order (self, order, tasks);
    free (tasks);
}

int
main (int argc, char **argv)
{
    if (argc != 6 + (int) PLAN_FOLLOWERS)
        crash_fail ("usage: crash_order ENDPOINT BATCH TASKS SEED HISTORY FOLLOWER...");
    s_judge_t self = {.tasks = crash_number (argv [3]), .seed = crash_number (argv [4])};
    self.list = calloc (self.tasks + PLAN_FOLLOWERS, sizeof *self.list);
    stint_client_t *client = stint_client_new (argv [1]);
    stint_client_set_timeout (client, patience_ms ());
    if (!self.list)
        crash_fail ("no memory for so many tasks");
    s_read_batch (&self, client, crash_number (argv [2]));
    s_read_followers (&self, client, argv + 6);
    s_read_history (&self, argv [5]);
    s_check_all (&self);
    printf ("results=%llu begun=%llu checks=%llu\n",
            (unsigned long long) (self.tasks + PLAN_FOLLOWERS - 1),
            (unsigned long long) self.begun, (unsigned long long) self.checks);
    stint_client_destroy (&client);
    free (self.list);
    free (self.lines);
    return 0;
}
