//  core_access: the leader's decisions about the keys that all brokers of a cluster accept
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/core_access.h"

#include "broker/core/apply/apply.h"
#include "broker/core/commands/core_events.h"
#include "broker/core/core.h"
#include "broker/core/policy/own_clock.h"

#include <string.h>

#define ROOM 4  //  Rows that one change of a key may add

const access_t *
core_access (const core_t *core)
{
    return &core->access;
}

static void
s_write (core_t *core, record_access_t *record, access_state_t state)
{
    record->state = state;
    record->revision = core->access.revision + 1;
    apply_now (core, &record->head);
}

//  Removes a row from the table.

static void
s_forget (core_t *core, uint32_t slot)
{
    record_access_t record;
    access_describe (&core->access, slot, &record);
    record.text.size = 0;
    record.halves.size = ACCESS_HALF;
    s_write (core, &record, ACCESS_FORGOTTEN);
}

//  Revokes a public half, and each key whose current half it is.

static void
s_revoke (core_t *core, const record_access_t *cause, const uint8_t *half)
{
    do {
        record_access_t record = RECORD (ACCESS, .name = cause->name, .at = cause->at);
        record.halves = (stint_bytes_t){half, ACCESS_HALF};
        s_write (core, &record, ACCESS_REVOKED);
    } while (access_find (&core->access, half, false));
}

//  Returns true when a record has this public half.

static bool
s_has (const record_access_t *record, const uint8_t *half)
{
    for (size_t at = 0; at < record->halves.size; at += ACCESS_HALF) {
        if (memcmp (record->halves.data + at, half, ACCESS_HALF) == 0)
            return true;
    }
    return false;
}

//  Revokes the halves of a key that the new state of the key does not have; null: all.

static void
s_revoke_rest (core_t *core, const record_access_t *cause, uint32_t slot,
               const record_access_t *fresh)
{
    uint8_t halves [2 * ACCESS_HALF];
    record_access_t known;
    if (!slot)
        return;
    access_describe (&core->access, slot, &known);
    size_t size = known.halves.size;
    memcpy (halves, known.halves.data, size);
    //  The former half first: with the current one, the key itself ends
    for (size_t at = size; at > 0; at -= ACCESS_HALF) {
        if (!fresh || !s_has (fresh, halves + at - ACCESS_HALF))
            s_revoke (core, cause, halves + at - ACCESS_HALF);
    }
}

//  Makes room by forgetting revoked halves, oldest first. Returns false when all rows are
//  valid keys.

static bool
s_make_room (core_t *core)
{
    access_t *access = &core->access;
    uint32_t oldest;
    while (access->rows.count + ROOM > ACCESS_MAX) {
        if (!(oldest = access_oldest (access)))
            return false;
        s_forget (core, oldest);
    }
    return true;
}

static void
s_decide (core_t *core, record_access_t *offer)
{
    access_t *access = &core->access;
    const uint8_t *half = offer->halves.data;
    access_verdict_t verdict = access_judge (access, offer);
    uint32_t slot = access_named (access, offer->name);
    if (offer->state == ACCESS_REVOKED && verdict == ACCESS_NEWER) {
        s_revoke_rest (core, offer, access_find (access, half, false), NULL);
        if (!access_find (access, half, true))
            s_revoke (core, offer, half);
    }
    else if (offer->state == ACCESS_VALID && verdict == ACCESS_NEWER) {
        s_revoke_rest (core, offer, slot, offer);
        s_write (core, offer, ACCESS_VALID);
    }
    else if (verdict == ACCESS_OLDER) {
        //  The pair of an outdated file must not come back when the key is gone
        record_access_t known;
        access_describe (access, slot, &known);
        if (!s_has (&known, half))
            s_revoke (core, offer, half);
    }
}

void
core_offer_access (core_t *core, int64_t now, const record_access_t *offer)
{
    record_access_t copy = *offer;
    uint64_t before = core->access.revision;
    if (!core_may_write (core, RECORD_ACCESS) || access_check (offer)
        || access_judge (&core->access, offer) == ACCESS_SAME)
        return;
    core_seal (core, now);
    if (s_make_room (core))
        s_decide (core, &copy);
    if (core->access.revision == before)
        return;
    //  A standby applies all blocks but the last one, so another one has to follow
    core_seal (core, now);
    own_clock_keep (core, UINT64_MAX);
}

void
core_forget_access (core_t *core)
{
    for (uint32_t slot = 1; slot <= core->access.rows.used; slot++) {
        const access_row_t *row = &core->access.rows.pool [slot];
        if (row->name [0] && !row->revoked)
            s_forget (core, slot);
    }
}
