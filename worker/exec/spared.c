//  spared: delays failures that the end of the worker may have caused
//  SPDX-License-Identifier: MPL-2.0

#include "worker/exec/spared.h"
#include "common/containers/stint_memory.h"

#include <stdlib.h>
#include <string.h>

typedef struct {
    stint_attempt_t *attempt;  //  The attempt that may have failed
    char *text;                //  Reason of the failure
    size_t size;               //  Size of `text`
    int64_t until;             //  When the attempt counts as failed
} s_failure_t;

struct spared {
    s_failure_t *list;  //  The delayed failures, oldest first
    uint32_t count;     //  Number of delayed failures
    uint32_t most;      //  Capacity of `list`
    int64_t ended_at;   //  When the worker was told to end, or EXEC_NEVER
};

spared_t *
spared_new (uint32_t most)
{
    spared_t *self = stint_make (1, sizeof (spared_t));
    self->list = stint_make (most, sizeof (s_failure_t));
    self->most = most;
    self->ended_at = EXEC_NEVER;
    return self;
}

static void
s_return_all (spared_t *self)
{
    for (uint32_t index = 0; index < self->count; index++) {
        stint_attempt_return (&self->list [index].attempt);
        free (self->list [index].text);
    }
    self->count = 0;
}

void
spared_destroy (spared_t **self_p)
{
    spared_t *self = *self_p;
    if (!self)
        return;
    s_return_all (self);
    free (self->list);
    free (self);
    *self_p = NULL;
}

//  Returns true if the end of the worker has probably caused a failure: the program was
//  ended by a signal, or has failed at most SPARED_MS after the worker was told to end. The
//  program may then have received the worker's signal, and exited with an error because of
//  that signal.

static bool
s_is_end (const spared_t *self, const exec_outcome_t *outcome, int64_t now)
{
    return self->ended_at != EXEC_NEVER
           && (outcome->stopped || now - self->ended_at <= SPARED_MS);
}

bool
spared_take (spared_t *self, stint_attempt_t *attempt, const exec_outcome_t *outcome,
             int64_t now)
{
    if (outcome->verdict != VERDICT_RETRY)
        return false;
    if (s_is_end (self, outcome, now)) {
        stint_attempt_return (&attempt);
        return true;
    }
    if (!outcome->stopped || self->count == self->most)
        return false;
    s_failure_t *failure = &self->list [self->count++];
    *failure = (s_failure_t){.attempt = attempt, .size = outcome->text.size};
    failure->until = now + SPARED_MS;
    failure->text = stint_resize (NULL, failure->size + 1);
    memcpy (failure->text, outcome->text.data, failure->size);
    return true;
}

void
spared_end (spared_t *self, int64_t now)
{
    if (self->ended_at == EXEC_NEVER)
        self->ended_at = now;
    s_return_all (self);
}

uint32_t
spared_turn (spared_t *self, int64_t now)
{
    uint32_t over = 0;
    for (; over < self->count && self->list [over].until <= now; over++) {
        s_failure_t *failure = &self->list [over];
        stint_bytes_t text = {(const uint8_t *) failure->text, failure->size};
        stint_attempt_fail (&failure->attempt, STINT_RETRY, 0, text);
        free (failure->text);
    }
    self->count -= over;
    memmove (self->list, self->list + over, self->count * sizeof (s_failure_t));
    return self->count;
}

int64_t
spared_deadline (const spared_t *self)
{
    return self->count > 0 ? self->list [0].until : EXEC_NEVER;
}
