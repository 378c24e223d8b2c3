//  hard_state: decides whether a member may continue with the hard state on its disk
//  SPDX-License-Identifier: MPL-2.0
//
//  The copy of the file normally has the same contents. After a crash it may be torn, or
//  one update ahead or behind; earlier versions always left it one update behind. So the
//  copy can prove that the file is outdated or foreign, but cannot stand in for a lost
//  file.

#include "broker/cluster/raft/hard_state.h"

#include <string.h>

//  Compares two hard states of one member by the values that never decrease.

static bool
s_is_older (const hard_state_found_t *file, const hard_state_t *other)
{
    const hard_state_t *one = &file->state;
    if (one->cluster != other->cluster)
        return one->cluster == 0;
    if (one->current_term != other->current_term)
        return one->current_term < other->current_term;
    if (one->voted_for != other->voted_for)
        return one->voted_for == 0;
    if (one->last_included != other->last_included)
        return one->last_included < other->last_included;
    return file->restart || hard_state_precedes (one->lost, other->lost);
}

const char *
hard_state_verify (hard_state_found_t *file, const hard_state_found_t *copy)
{
    if (!file->exists)
        return copy->state.cluster ? "is missing" : NULL;
    if (!file->intact)
        return "is damaged";
    if (!copy->intact)
        return NULL;
    if (file->state.id != copy->state.id) {
        //  A store gets another number when it is renewed, or leaves its cluster
        bool alone = !file->state.cluster
                     && (!copy->state.cluster || file->left.cluster == copy->state.cluster);
        return file->restart || alone ? NULL : "belongs to another member or cluster";
    }
    //  Blocks are never deleted on the evidence of the copy
    if (!copy->restart && s_is_older (file, &copy->state))
        *file = *copy;
    return NULL;
}

void
hard_state_renew (hard_state_t *self, uint64_t id)
{
    hard_state_t renewed = {.id = id};
    memcpy (renewed.address, self->address, sizeof renewed.address);
    *self = renewed;
}
