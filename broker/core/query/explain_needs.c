//  explain_needs: reports needs of tasks that no worker meets at present
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/policy/quarantine.h"
#include "broker/core/query/explain_inside.h"
#include "broker/core/state/session_needs.h"

#include <string.h>

#define NEEDS_SHOWN 8  //  Most gates of one group

//  The needs of a task, compared with the offers of the workers in its group.

typedef struct {
    uint32_t offered;  //  Bit for each word that some worker offers
    uint32_t workers;  //  Workers that offer all words
    bool free;         //  A worker with all words can take the task now
    uint32_t kept;     //  A worker that could, but is reserved for other needs; 0: none
    uint32_t lacking [STINT_NEED_WORDS_MAX];  //  For each word: workers with too little
                                              //  left
    uint64_t taken [STINT_NEED_WORDS_MAX];    //  For each amount: taken from all workers
    uint64_t most [STINT_NEED_WORDS_MAX];     //  For each amount: offered by all workers
} s_sum_t;

//  Returns true when a worker has a free slot, or will have a free slot when it is no
//  longer reserved for a task that may have crashed a worker.

static bool
s_may_take (const core_t *core, uint32_t slot)
{
    const session_t *session = row_session (core, slot);
    return session->waiting || (session->reserved_for && !quarantine_needs (core, slot));
}

static void
s_add_worker (const explain_t *self, uint32_t slot, uint32_t session, s_sum_t *sum)
{
    const core_t *core = self->core;
    const stint_need_t *need = &row_need (core, slot)->need;
    const offers_t *offers = &self->core->sessions.offers [session];
    bool all = offers_room (offers, need, true) > 0;
    sum->workers += all;
    bool fits = s_may_take (core, session) && offers_room (offers, need, false) > 0;
    if (fits && sessions_need_room (&core->sessions, &core->groups, session, slot, false))
        sum->free = true;
    else if (fits)
        sum->kept = session;
    for (uint32_t word = 0; word < need->count; word++) {
        stint_need_t one = {.count = 1, .words = {need->words [word]}};
        uint32_t found = offers_find (offers, &need->words [word]);
        sum->offered |= (uint32_t) (offers_room (offers, &one, true) > 0) << word;
        if (!all)
            continue;
        sum->lacking [word] += offers_room (offers, &one, false) == 0;
        sum->taken [word] += offers->taken [found];
        sum->most [word] += offers->all.words [found].amount;
    }
}

static s_sum_t
s_sum (const explain_t *self, uint32_t need)
{
    s_sum_t sum = {.offered = 0};
    const session_t *pool = self->core->sessions.sessions.pool;
    uint32_t slot = self->core->sessions.heard.head;
    for (int looks = 0; slot && looks < EXPLAIN_LOOKS_MAX; looks++) {
        if (pool [slot].counted && pool [slot].offers && explain_serves (self, slot))
            s_add_worker (self, need, slot, &sum);
        slot = pool [slot].heard_node.next;
    }
    return sum;
}

//  Adds one word of a task's --needs, or only the name in that word, to the sentence.

static void
s_add_word (explain_t *self, const need_row_t *row, uint32_t word, bool name)
{
    char text [STINT_NEED_TEXT_MAX + 1] = "";
    memcpy (text, row->text + row->need.words [word].from, row->need.words [word].size);
    char *equals = name ? memchr (text, '=', sizeof text) : NULL;
    if (equals)
        *equals = '\0';
    explain_add (self, text);
}

//  Names the words of a task's --needs that no worker offers.

static void
s_say_missing (explain_t *self, const need_row_t *row, const s_sum_t *sum)
{
    uint32_t word = 0;
    while (word < row->need.count && sum->offered >> word & 1)
        word++;
    explain_add (self, "no connected worker offers ");
    if (word < row->need.count)
        s_add_word (self, row, word, false);
    else {
        explain_add (self, "all of ");
        explain_add (self, row->text);
    }
}

//  Names the amount that a task needs and that most workers have too little of. When all
//  workers have enough of each amount, reports that they have no free slot.

static void
s_say_busy (explain_t *self, const need_row_t *row, const s_sum_t *sum)
{
    uint32_t scarce = 0;
    for (uint32_t word = 1; word < row->need.count; word++) {
        if (sum->lacking [word] > sum->lacking [scarce])
            scarce = word;
    }
    explain_add (self, sum->workers == 1 ? "the worker that offers " : "all ");
    if (sum->workers > 1) {
        stint_words_count (&self->words, sum->workers, "worker");
        explain_add (self, " that offer ");
    }
    explain_add (self, row->text);
    explain_add (self, sum->workers == 1 ? " is " : " are ");
    if (sum->lacking [scarce] == 0) {
        explain_add (self, "full");
        return;
    }
    explain_add (self, "busy: ");
    stint_words_number (&self->words, sum->taken [scarce]);
    explain_add (self, " of ");
    stint_words_number (&self->words, sum->most [scarce]);
    explain_add (self, " ");
    s_add_word (self, row, scarce, true);
    explain_add (self, " in use");
}

//  Names a worker that has enough free, but is reserved.

static void
s_say_kept (explain_t *self, const need_row_t *row, uint32_t session)
{
    const char *name = row_session (self->core, session)->name;
    explain_add (self, "worker ");
    explain_add (self, *name ? name : "?");
    explain_add (self, " is reserved for a larger task, which tasks that need ");
    explain_add (self, row->text);
    explain_add (self, " could delay");
}

//  When no worker can take a task because of what the task needs, reports why.

static void
s_need (explain_t *self, uint32_t need)
{
    const need_row_t *row = &self->core->groups.needs.rows.pool [need];
    s_sum_t sum = s_sum (self, need);
    if (row->workers > 0 || sum.free)
        return;
    if (sum.workers == 0)
        s_say_missing (self, row, &sum);
    else if (sum.kept)
        s_say_kept (self, row, sum.kept);
    else
        s_say_busy (self, row, &sum);
    explain_gate (self, "needs", 2);
    explain_text (self, "needs", row->text);
    explain_number (self, "workers", sum.workers);
    explain_reservation (self, need);
}

void
explain_needs (explain_t *self)
{
    const groups_t *groups = &self->core->groups;
    const need_row_t *rows = groups->needs.rows.pool;
    uint32_t own = self->task ? groups->kinds.kinds.pool [self->task->kind].need : 0;
    uint32_t shown = 0;
    if (self->group->workers == 0)
        return;
    if (own)
        s_need (self, own);
    for (uint32_t need = self->task ? 0 : groups->needs.lists [self->slot].head;
         need && shown < NEEDS_SHOWN; need = rows [need].group_node.next) {
        shown += rows [need].levels != 0;
        if (rows [need].levels)
            s_need (self, need);
    }
}
