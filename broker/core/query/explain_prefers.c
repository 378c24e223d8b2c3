//  explain_prefers: reports that tasks wait for workers that they prefer
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/query/explain_inside.h"
#include "broker/core/query/query_write.h"
#include "broker/core/state/group_prefers.h"
#include "broker/core/state/session_needs.h"
#include "common/proto/stint_need.h"

#include <string.h>

//  Returns true when a free worker that a task prefers can take the task now. The workers
//  of a word that rests are not asked: see groups_rest.

static bool
s_has_worker (const explain_t *self)
{
    const core_t *core = self->core;
    const prefers_t *prefers = &core->groups.prefers;
    const prefer_offer_t *offers = prefers->offers.pool;
    uint32_t need = core->groups.kinds.kinds.pool [self->task->kind].need;
    uint32_t link = prefers->tasks.pool [self->task->holder].first;
    for (int looks = 0; link; link = prefers->links.pool [link].next) {
        const prefer_word_t *word = &prefers->words.pool [prefers->links.pool [link].word];
        uint32_t offer = word->rests ? 0 : word->free.head;
        for (; offer && looks < EXPLAIN_LOOKS_MAX; looks++) {
            uint32_t session = offers [offer].subscription / STINT_GROUPS_MAX;
            if (sessions_need_room (&core->sessions, &core->groups, session, need, false))
                return true;
            offer = offers [offer].node.next;
        }
    }
    return false;
}

static void
s_task (explain_t *self)
{
    const groups_t *groups = &self->core->groups;
    const task_t *tasks = self->core->tasks.tasks.pool;
    uint32_t slot = (uint32_t) (self->task - tasks);
    int64_t until = groups_prefers_until (groups, tasks, slot, self->now);
    char text [STINT_PREFERS_TEXT_MAX + 1] = "";
    if (!until || s_has_worker (self))
        return;
    stint_bytes_t words = kinds_terms (&groups->kinds, self->task->kind)->prefers;
    memcpy (text, words.data, words.size);
    explain_add (self, "it waits for a worker that offers ");
    explain_add (self, text);
    explain_add (self, ", and none of them is free; any worker gets it in ");
    stint_words_span (&self->words, query_span (self->now, until));
    explain_gate (self, "prefers", 2);
    explain_text (self, "prefers", text);
    explain_number (self, "until", query_span (self->now, until));
}

void
explain_prefers (explain_t *self)
{
    uint32_t aside = self->group->prefers.aside;
    if (self->task)
        s_task (self);
    if (self->task || aside == 0)
        return;
    stint_words_count (&self->words, aside, "task");
    explain_add (self, aside == 1 ? " waits for a worker that it prefers"
                                  : " wait for workers that they prefer");
    explain_gate (self, "prefers", 1);
    explain_number (self, "tasks", aside);
}
