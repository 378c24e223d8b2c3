//  runner: the part of a worker that carries out its tasks
//  SPDX-License-Identifier: MPL-2.0

#include "worker/exec/runner.h"

static uint32_t
s_room (const void *self)
{
    return exec_free (self);
}

static bool
s_start (void *self, void *tag, const program_task_t *task, int64_t now)
{
    return exec_start (self, tag, task, now);
}

static void
s_cancel (void *self, const void *tag, int64_t now)
{
    exec_cancel (self, tag, now);
}

static bool
s_next (void *self, int64_t now, exec_outcome_t *outcome)
{
    return exec_next (self, now, outcome);
}

static int64_t
s_deadline (const void *self)
{
    return exec_deadline (self);
}

static void
s_destroy (void *self)
{
    exec_t *exec = self;
    exec_destroy (&exec);
}

runner_t
runner_of_programs (const exec_settings_t *settings)
{
    exec_t *exec = exec_new (settings);
    return (runner_t){.self = exec,
                      .programs = exec,
                      .fd = exec_fd (exec),
                      .room = s_room,
                      .start = s_start,
                      .cancel = s_cancel,
                      .next = s_next,
                      .deadline = s_deadline,
                      .destroy = s_destroy};
}
