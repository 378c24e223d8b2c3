//  sim_operate: operators change many tasks at once, resume groups, drain workers
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_operate.h"

#include "broker/core/apply/retrying.h"
#include "tests/sim/sim_peer.h"

#include <string.h>

//  Returns the task number after which a client lists tasks. The number is usually
//  recent, because a crash leaves a large gap in the task numbers, and a list from the
//  first task would look up each number in the gap.

uint64_t
sim_operate_after (const sim_t *self, uint64_t *chance)
{
    uint64_t back = sim_random (chance, 300);
    const core_t *core = self->broker.core;
    if (sim_random (chance, 5000) == 0)
        return 0;
    return core && core->next_id > back ? core->next_id - back : UINT64_MAX - back;
}

//  Selects the retrying tasks of a group that has some, if there is one.

static void
s_aim_at_retrying (const sim_t *self, sim_message_t *message)
{
    const core_t *core = self->broker.core;
    for (uint32_t slot = 1; core && slot <= core->tasks.tasks.used; slot++) {
        const task_t *task = row_task (core, slot);
        if (!task->id || !retrying_waits (core, slot))
            continue;
        for (uint8_t group = 0; group < SIM_GROUPS; group++) {
            if (strcmp (sim_groups [group], row_group (core, task->group)->name) == 0)
                message->group = group;
        }
        message->setting = STINT_RETRYING;
        message->cursor = task->id > 20 ? task->id - 20 : 0;
    }
}

//  Cancels, retries or drops the tasks of a group.

void
sim_operate_many (sim_t *self, uint32_t peer, uint64_t request, stp_command_t command,
                  uint64_t *chance)
{
    sim_message_t message = {.command = command, .more = true};
    message.request = request;
    message.group = (uint8_t) sim_random (chance, SIM_GROUPS);
    message.cursor = sim_operate_after (self, chance);
    if (sim_random (chance, 2))
        message.setting = (uint8_t) sim_random (chance, STINT_CANCELLED + 1);
    if (command == STP_CANCEL && request % 4 == 1)
        s_aim_at_retrying (self, &message);
    if (request % 3 == 0 && message.cursor < INT64_MAX)
        message.count = message.cursor + stint_index_mix (request) % 300;
    if (sim_random (chance, 4) == 0)
        message.batch = self->peers [peer].client.batch;
    sim_link_send (self, peer, &message);
}

//  Resumes a group, so that all its tasks can end after the faults.

void
sim_operate_resume (sim_t *self, uint32_t peer, uint64_t request, uint64_t *chance)
{
    sim_message_t message = {.command = STP_GROUP, .setting = SIM_PAUSED};
    if (sim_random (chance, 2))
        message.setting = SIM_DRAINING;
    message.request = request;
    message.group = (uint8_t) sim_random (chance, SIM_GROUPS);
    sim_link_send (self, peer, &message);
}

//  Drains a random worker.

void
sim_operate_drain (sim_t *self, uint32_t peer, uint64_t request, uint64_t *chance)
{
    uint32_t worker = (uint32_t) sim_random (chance, self->plan.workers);
    sim_message_t message = {.command = STP_WORKER};
    message.request = request;
    message.id = self->peers [self->plan.clients + worker].worker.id;
    sim_link_send (self, peer, &message);
}
