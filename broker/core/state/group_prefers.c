//  group_prefers: tasks that wait for a worker that they prefer
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/state/group_prefers.h"

#include "common/proto/stint_need.h"

#define RUN_MAX 1024  //  Most tasks that return to their queues in one run
#define REST_MS 100   //  How long a word rests

//  Updates whether a word is a match: tasks prefer it, and a free worker offers it.

static void
s_update (groups_t *self, uint32_t slot)
{
    prefer_word_t *pool = self->prefers.words.pool;
    prefer_word_t *word = &pool [slot];
    group_t *group = &self->groups.pool [word->group];
    bool match = word->levels != 0 && word->free.count > 0;
    if (word->rests) {
        word->rests = false;
        prefer_matches_remove (&self->prefers.resting, pool, slot);
    }
    if (match == prefer_matches_linked (pool, slot))
        return;
    if (match)
        prefer_matches_append (&group->prefers.matches, pool, slot);
    else
        prefer_matches_remove (&group->prefers.matches, pool, slot);
    groups_update (self, word->group);
}

void
groups_rest (groups_t *self, uint32_t slot)
{
    prefer_word_t *pool = self->prefers.words.pool;
    if (pool [slot].rests || !prefer_matches_linked (pool, slot))
        return;
    prefer_matches_remove (&self->groups.pool [pool [slot].group].prefers.matches, pool,
                           slot);
    if (self->prefers.resting.count == 0)
        self->prefers.rested_at = self->prefers.now;
    prefer_matches_append (&self->prefers.resting, pool, slot);
    pool [slot].rests = true;
    groups_update (self, pool [slot].group);
}

void
groups_rest_no_more (groups_t *self)
{
    self->prefers.rested_at = 0;
}

void
groups_end_rests (groups_t *self)
{
    prefers_t *prefers = &self->prefers;
    if (!prefers->resting.head || prefers->now < prefers->rested_at + REST_MS)
        return;
    for (int count = 0; prefers->resting.head && count < RUN_MAX; count++)
        s_update (self, prefers->resting.head);
    prefers->rested_at = prefers->now;  //  Other words go on resting
}

bool
groups_wake_word (groups_t *self, uint32_t link)
{
    uint32_t word = self->prefers.links.pool [link].word;
    if (!self->prefers.words.pool [word].rests)
        return false;
    self->prefers.words.pool [word].found = link;
    s_update (self, word);
    return true;
}

//  ---------------------------------------------------------------------------------
//  Tasks

static void
s_add_link (groups_t *self, prefer_task_t *row, uint32_t slot, uint32_t priority)
{
    prefers_t *prefers = &self->prefers;
    prefer_word_t *word = &prefers->words.pool [slot];
    uint32_t link = prefer_link_pool_add (&prefers->links);
    prefer_link_t *pool = prefers->links.pool;
    pool [link].task = row->task;
    pool [link].word = slot;
    pool [link].next = row->first;
    row->first = link;
    prefer_links_append (&word->tasks [priority], pool, link);
    word->levels |= 1u << priority;
    s_update (self, slot);
}

static void
s_remove_link (groups_t *self, uint32_t link, uint32_t priority)
{
    prefers_t *prefers = &self->prefers;
    uint32_t slot = prefers->links.pool [link].word;
    prefer_word_t *word = &prefers->words.pool [slot];
    prefer_links_remove (&word->tasks [priority], prefers->links.pool, link);
    prefer_link_pool_remove (&prefers->links, link);
    if (word->found == link)
        word->found = 0;
    if (word->tasks [priority].count > 0)
        return;
    word->levels &= ~(1u << priority);
    if (word->levels == 0)
        s_update (self, slot);
    prefers_close (prefers, slot);
}

void
groups_prefer (groups_t *self, task_t *tasks, uint32_t task)
{
    prefers_t *prefers = &self->prefers;
    const terms_t *terms = kinds_terms (&self->kinds, tasks [task].kind);
    uint32_t priority = self->lanes.lanes.pool [groups_lane (self, &tasks [task])].priority;
    stint_prefers_t words;
    assert (tasks [task].holder == 0);
    if (stint_prefers_read (&words, terms->prefers)
        || prefers->tasks.count == prefers->tasks.capacity)
        return;
    uint32_t slot = prefer_task_pool_add (&prefers->tasks);
    prefer_task_t *row = &prefers->tasks.pool [slot];
    uint64_t wait_ms = terms->prefers_for ? terms->prefers_for : TERMS_PREFERS_MS;
    row->task = task;
    row->until = prefers->now + (int64_t) (wait_ms == 1 ? 0 : wait_ms);
    tasks [task].holder = slot;
    for (uint32_t index = 0; index < words.count; index++) {
        uint32_t word = prefers_open (prefers, tasks [task].group, words.words [index]);
        if (word && prefers->links.count < prefers->links.capacity)
            s_add_link (self, row, word, priority);
        else if (word)
            prefers_close (prefers, word);
    }
}

bool
groups_prefer_no_more (groups_t *self, task_t *tasks, uint32_t task)
{
    prefers_t *prefers = &self->prefers;
    uint32_t slot = tasks [task].holder;
    prefer_task_t *row = &prefers->tasks.pool [slot];
    uint32_t priority = self->lanes.lanes.pool [groups_lane (self, &tasks [task])].priority;
    bool aside = row->aside;
    assert (slot && row->task == task);
    if (aside) {
        prefer_waits_remove (&prefers->waits, prefers->tasks.pool, slot);
        self->groups.pool [tasks [task].group].prefers.aside--;
    }
    for (uint32_t link = row->first, next; link; link = next) {
        next = prefers->links.pool [link].next;
        s_remove_link (self, link, priority);
    }
    prefer_task_pool_remove (&prefers->tasks, slot);
    tasks [task].holder = 0;
    return aside;
}

//  ---------------------------------------------------------------------------------
//  Waiting

//  Returns true when a connected worker offers a word that a task prefers.

static bool
s_is_offered (const prefers_t *self, const prefer_task_t *row)
{
    uint32_t link = row->first;
    while (link && self->words.pool [self->links.pool [link].word].offers == 0)
        link = self->links.pool [link].next;
    return link != 0;
}

int64_t
groups_prefers_until (const groups_t *self, const task_t *tasks, uint32_t task, int64_t now)
{
    //  In other states, and in a paused batch, `holder` has another meaning
    const prefers_t *prefers = &self->prefers;
    uint32_t slot = tasks [task].state == STINT_READY ? tasks [task].holder : 0;
    const prefer_task_t *row = &prefers->tasks.pool [slot];
    bool waits =
        slot && row->task == task && row->until > now && s_is_offered (prefers, row);
    return waits ? row->until : 0;
}

void
groups_step_aside (groups_t *self, task_t *tasks, uint32_t task)
{
    prefers_t *prefers = &self->prefers;
    uint32_t slot = tasks [task].holder;
    uint32_t lane = groups_lane (self, &tasks [task]);
    lanes_dequeue (&self->lanes, lane, tasks, task);
    prefers->tasks.pool [slot].aside = true;
    prefer_waits_push (&prefers->waits, prefers->tasks.pool, slot);
    self->groups.pool [tasks [task].group].prefers.aside++;
    if (lane_first (&self->lanes.lanes.pool [lane]) == 0)
        groups_update_lane (self, lane);
}

//  Returns a task to the front of its queue, which it had reached when it left the queue.

static void
s_return (groups_t *self, task_t *tasks, uint32_t slot)
{
    prefers_t *prefers = &self->prefers;
    uint32_t task = prefers->tasks.pool [slot].task;
    uint32_t lane = groups_lane (self, &tasks [task]);
    prefer_waits_remove (&prefers->waits, prefers->tasks.pool, slot);
    prefers->tasks.pool [slot].aside = false;
    self->groups.pool [tasks [task].group].prefers.aside--;
    lanes_enqueue (&self->lanes, lane, tasks, task, true);
    if (!lane_turns_linked (self->lanes.lanes.pool, lane))
        groups_update_lane (self, lane);
}

//  Continues with a word that the last connected worker has left: tasks return to their
//  queues when no other worker offers what they prefer. Returns false when all tasks of the
//  word were checked. The list of a priority is rotated once, so that changes of the list
//  do not matter.

static bool
s_tell_left (groups_t *self, task_t *tasks, uint32_t slot)
{
    prefers_t *prefers = &self->prefers;
    prefer_word_t *word = &prefers->words.pool [slot];
    stint_list_t *list = &word->tasks [word->left_level];
    if (word->left == 0 || list->count == 0) {
        if (++word->left_level == TERMS_PRIORITIES)
            return false;
        word->left = word->tasks [word->left_level].count;
        return true;
    }
    uint32_t link = list->head;
    uint32_t row = tasks [prefers->links.pool [link].task].holder;
    prefer_links_rotate (list, prefers->links.pool, link);
    word->left--;
    if (prefers->tasks.pool [row].aside
        && !s_is_offered (prefers, &prefers->tasks.pool [row]))
        s_return (self, tasks, row);
    return true;
}

static void
s_leave (prefers_t *self, uint32_t slot)
{
    prefer_word_t *pool = self->words.pool;
    pool [slot].left_level = 0;
    pool [slot].left = pool [slot].tasks [0].count;
    prefer_left_set (&self->left, pool, slot, true);
}

bool
groups_prefers_run (groups_t *self, task_t *tasks, int64_t now)
{
    prefers_t *prefers = &self->prefers;
    int count = 0;
    prefers->now = now;
    for (; prefers->left.head && count < RUN_MAX; count++) {
        uint32_t word = prefers->left.head;
        if (prefers->words.pool [word].offers || !s_tell_left (self, tasks, word))
            prefer_left_remove (&prefers->left, prefers->words.pool, word);
    }
    for (; prefers->waits.count > 0 && count < RUN_MAX; count++) {
        uint32_t slot = prefers->waits.slots [0];
        if (prefers->tasks.pool [slot].until > prefers->now)
            return false;
        s_return (self, tasks, slot);
    }
    return count == RUN_MAX;
}

int64_t
groups_prefers_at (const groups_t *self)
{
    const prefers_t *prefers = &self->prefers;
    int64_t at = INT64_MAX;
    if (prefers->left.head)
        return 0;
    if (prefers->waits.count > 0)
        at = prefers->tasks.pool [prefers->waits.slots [0]].until;
    if (prefers->resting.head && prefers->rested_at + REST_MS < at)
        at = prefers->rested_at + REST_MS;
    return at;
}

//  ---------------------------------------------------------------------------------
//  Offers

void
groups_add_offer (groups_t *self, uint32_t *first, uint32_t subscription, uint32_t group,
                  stint_bytes_t word)
{
    prefers_t *prefers = &self->prefers;
    if (prefers->offers.count == prefers->offers.capacity)
        return;
    uint32_t slot = prefers_open (prefers, group, word);
    if (!slot)
        return;
    uint32_t offer = prefer_offer_pool_add (&prefers->offers);
    prefers->offers.pool [offer].subscription = subscription;
    prefers->offers.pool [offer].word = slot;
    prefers->offers.pool [offer].next = *first;
    prefers->words.pool [slot].offers++;
    *first = offer;
}

void
groups_drop_offers (groups_t *self, uint32_t *first)
{
    prefers_t *prefers = &self->prefers;
    while (*first) {
        uint32_t offer = *first;
        uint32_t word = prefers->offers.pool [offer].word;
        groups_free_offer (self, offer, false);
        *first = prefers->offers.pool [offer].next;
        prefer_offer_pool_remove (&prefers->offers, offer);
        if (--prefers->words.pool [word].offers > 0)
            continue;
        if (prefers->words.pool [word].levels)
            s_leave (prefers, word);
        prefers_close (prefers, word);
    }
}

void
groups_free_offer (groups_t *self, uint32_t offer, bool waits)
{
    prefer_offer_t *pool = self->prefers.offers.pool;
    prefer_word_t *word = &self->prefers.words.pool [pool [offer].word];
    if (waits == prefer_free_linked (pool, offer))
        return;
    if (waits)
        prefer_free_append (&word->free, pool, offer);
    else
        prefer_free_remove (&word->free, pool, offer);
    if (word->levels)
        s_update (self, pool [offer].word);
}

void
groups_renew_offer (groups_t *self, uint32_t offer)
{
    uint32_t word = self->prefers.offers.pool [offer].word;
    if (self->prefers.words.pool [word].rests)
        s_update (self, word);
}
