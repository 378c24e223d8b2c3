//  preferred: finds ready tasks that prefer a certain worker
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/preferred.h"

#include "broker/core/apply/pause.h"
#include "broker/core/state/group_rates.h"
#include "broker/core/state/session.h"

#define LOOKS_MAX 256   //  Most tasks that are checked for one choice
#define OF_WORD_MAX 16  //  Most of them with the same word; also most words and workers
#define ASIDE_MAX 256   //  Most tasks that leave their queue at once

static const task_t *
s_task (const core_t *core, uint32_t link)
{
    return row_task (core, core->groups.prefers.links.pool [link].task);
}

static const lane_t *
s_lane (const core_t *core, uint32_t link)
{
    const groups_t *groups = &core->groups;
    return &groups->lanes.lanes.pool [groups_lane (groups, s_task (core, link))];
}

//  Returns true when a task may start at a worker: limits of its key, and its --needs.

static bool
s_may_start (const core_t *core, int64_t now, uint32_t link, uint32_t session)
{
    const groups_t *groups = &core->groups;
    uint32_t lane = groups_lane (groups, s_task (core, link));
    uint32_t need = groups->lanes.lanes.pool [lane].need;
    return groups_lane_room (groups, lane) > 0 && groups_tokens (groups, lane, now) > 0
           && sessions_need_room (&core->sessions, groups, session, need, false) > 0;
}

//  Returns the link of the first task that prefers a word and may start at a worker, or 0.
//  Tasks of paused batches leave their queue. `looks` is how many tasks may be checked,
//  besides the one of groups_wake_word.

static uint32_t
s_first (core_t *core, int64_t now, uint32_t slot, uint32_t session, int *looks)
{
    const prefer_word_t *word = &core->groups.prefers.words.pool [slot];
    uint32_t levels = word->levels;
    int last = *looks > OF_WORD_MAX ? *looks - OF_WORD_MAX : 0;
    while (levels && *looks > last) {
        uint32_t level = 31 - (uint32_t) __builtin_clz (levels);
        uint32_t link = word->tasks [level].head;
        for (; link && *looks > last; --*looks) {
            const prefer_link_t *row = &core->groups.prefers.links.pool [link];
            uint32_t next = row->node.next;
            if (pause_holds (core, row->task))
                pause_set_aside (core, row->task);
            else if (s_may_start (core, now, link, session))
                return link;
            link = next;
        }
        levels &= ~(1u << level);
    }
    uint32_t found = word->found;
    bool starts = found && !pause_holds (core, core->groups.prefers.links.pool [found].task)
                  && s_may_start (core, now, found, session);
    return starts ? found : 0;
}

static uint32_t
s_next (core_t *core, int64_t now, uint32_t group, uint32_t session, int *looks)
{
    const prefers_t *prefers = &core->groups.prefers;
    uint32_t offer = prefers->tasks.count > 0 ? core->sessions.offers [session].shown : 0;
    uint32_t best = 0;
    for (; offer; offer = prefers->offers.pool [offer].next) {
        uint32_t word = prefers->offers.pool [offer].word;
        if (prefers->words.pool [word].group != group || !prefers->words.pool [word].levels)
            continue;
        uint32_t link = s_first (core, now, word, session, looks);
        if (link
            && (!best || s_lane (core, link)->priority > s_lane (core, best)->priority))
            best = link;
    }
    return best;
}

uint32_t
preferred_next (core_t *core, int64_t now, uint32_t group, uint32_t session)
{
    int looks = LOOKS_MAX;
    return s_next (core, now, group, session, &looks);
}

//  All workers share the limit of tasks to check. The scheduler then calls preferred_next
//  for the returned worker, which has the whole limit, and so finds a task as well.

uint32_t
preferred_worker (core_t *core, int64_t now, uint32_t group)
{
    prefers_t *prefers = &core->groups.prefers;
    prefer_matches_t *matches = &row_group (core, group)->prefers.matches;
    int looks = LOOKS_MAX;
    for (int words = 0; matches->head && words < OF_WORD_MAX && looks > 0; words++) {
        uint32_t slot = matches->head;
        prefer_word_t *word = &prefers->words.pool [slot];
        uint32_t count = word->free.count < OF_WORD_MAX ? word->free.count : OF_WORD_MAX;
        prefer_matches_rotate (matches, prefers->words.pool, slot);
        for (; count > 0 && word->levels && looks > 0; count--) {
            uint32_t offer = word->free.head;
            uint32_t session = prefers->offers.pool [offer].subscription / STINT_GROUPS_MAX;
            prefer_free_rotate (&word->free, prefers->offers.pool, offer);
            if (s_next (core, now, group, session, &looks))
                return session;
        }
        groups_rest (&core->groups, slot);
    }
    return 0;
}

bool
preferred_is_before (const core_t *core, uint32_t link, uint32_t slot)
{
    const lane_t *lane = &core->groups.lanes.lanes.pool [slot];
    const lane_t *own = s_lane (core, link);
    if (!slot || own->priority != lane->priority)
        return !slot || own->priority > lane->priority;
    if (own != lane)
        return own->turn < lane->turn;
    const task_t *first = row_task (core, lane_first (lane));
    return first->at + PREFERRED_AHEAD_MS >= s_task (core, link)->at;
}

//  Returns the link of a task to a word with a free worker where the task may start, or 0.
//  This worker has its turn soon.

static uint32_t
s_find_free (const core_t *core, int64_t now, const task_t *task)
{
    const prefers_t *prefers = &core->groups.prefers;
    const prefer_offer_t *offers = prefers->offers.pool;
    uint32_t link = prefers->tasks.pool [task->holder].first;
    for (; link; link = prefers->links.pool [link].next) {
        const prefer_word_t *word = &prefers->words.pool [prefers->links.pool [link].word];
        uint32_t offer = word->free.head;
        for (int looks = 0; offer && looks < OF_WORD_MAX; looks++) {
            uint32_t session = offers [offer].subscription / STINT_GROUPS_MAX;
            if (s_may_start (core, now, link, session))
                return link;
            offer = offers [offer].node.next;
        }
    }
    return 0;
}

bool
preferred_holds (const core_t *core, int64_t now, uint32_t slot, uint32_t session)
{
    const task_t *tasks = core->tasks.tasks.pool;
    return tasks [slot].holder
           && !sessions_is_preferred (&core->sessions, &core->groups, session,
                                      &tasks [slot])
           && (groups_prefers_until (&core->groups, tasks, slot, now)
               || s_find_free (core, now, &tasks [slot]));
}

bool
preferred_clear (core_t *core, int64_t now, uint32_t slot, uint32_t session)
{
    const lane_t *lane = &core->groups.lanes.lanes.pool [slot];
    int count = 0;
    while (count < ASIDE_MAX && lane_first (lane)
           && preferred_holds (core, now, lane_first (lane), session)) {
        uint32_t link = s_find_free (core, now, row_task (core, lane_first (lane)));
        groups_step_aside (&core->groups, core->tasks.tasks.pool, lane_first (lane));
        count++;
        if (link && groups_wake_word (&core->groups, link))
            break;
    }
    return count > 0;
}
