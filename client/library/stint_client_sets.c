//  stint_client_sets: requests about whole batches, and tasks that follow a batch
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_sets.h"

#include <assert.h>
#include <stdio.h>

#include "client/library/stint_client_batch.h"
#include "common/proto/stint_stp.h"
#include "common/proto/stint_sum.h"

static_assert (STINT_SOURCES_MAX == STINT_AFTER_MAX, "a public header needs its own copy");

//  Sends a change of a batch.

static stint_status_t
s_tell (stint_client_t *self, const char *group, const char *name, const char *operation,
        const stint_entry_t *entries, size_t count)
{
    assert (self && group && name);
    int64_t deadline = stint_client_request (self, STP_BATCH);
    stint_client_name (self, 'g', group);
    stint_client_name (self, 'n', name);
    stint_client_text (self, 'o', operation);
    stint_client_entries (self, entries, count);
    return stint_client_ask (self, STP_ACCEPTED, deadline);
}

stint_status_t
stint_client_set_batch (stint_client_t *self, const char *group, const char *name,
                        const stint_set_t *set, uint64_t *number)
{
    assert (set);
    const stint_entry_t entries [] = {
        {set->keep, "keep", NULL, 1},
        {set->limits, "max_failures", NULL, set->max_failures},
        {set->labels, "labels", set->labels, 0}};
    stint_status_t status = s_tell (self, group, name,
                                    set->seal   ? "seal"
                                    : set->anew ? "anew"
                                                : NULL,
                                    entries, 3);
    if (status == STINT_OK && number)
        *number = self->answer->message.batch;
    return status;
}

stint_status_t
stint_client_pause_batch (stint_client_t *self, const char *group, const char *name,
                          const char *by, const char *reason)
{
    const stint_entry_t entries [] = {{by, "by", by, 0}, {reason, "reason", reason, 0}};
    return s_tell (self, group, name, "pause", entries, 2);
}

stint_status_t
stint_client_resume_batch (stint_client_t *self, const char *group, const char *name)
{
    return s_tell (self, group, name, "resume", NULL, 0);
}

stint_status_t
stint_batch_seal (stint_batch_t *self)
{
    assert (self);
    stint_status_t status = stint_batch_flush (self);
    if (status != STINT_OK)
        return status;
    return stint_client_set_batch (self->client, self->group, self->name,
                                   &(stint_set_t){.seal = true}, NULL);
}

void
stint_batch_go_on (stint_batch_t *self)
{
    assert (self);
    self->goes_on = true;
    self->client->pushes.alone = true;
    self->client->pushes.before = self->pushed;
}

void
stint_batch_leave_results (stint_batch_t *self)
{
    assert (self);
    self->leaves = true;
}

void
stint_batch_keep_failed (stint_batch_t *self)
{
    assert (self);
    self->keeps_failed = true;
}

void
stint_batch_keep_ids (stint_batch_t *self)
{
    assert (self);
    self->client->pushes.keeps_ids = true;
}

uint64_t
stint_batch_id (const stint_batch_t *self, uint64_t index)
{
    assert (self);
    return stint_pushes_id (&self->client->pushes, index);
}

uint64_t
stint_batch_latest (const stint_batch_t *self)
{
    return stint_pushes_before (&self->client->pushes, 1);
}

uint64_t
stint_batch_number (const stint_batch_t *self)
{
    return self->number;
}

//  The new task has only the terms that this function sets, and the metadata; the terms of
//  stint_client_set_terms are restored afterwards. The unique key of the new task prevents
//  a second task when the call is repeated.

stint_status_t
stint_batch_then (stint_batch_t *self, const char *when, const char *group,
                  stint_bytes_t payload, uint64_t *id)
{
    assert (self && group);
    stint_client_t *client = self->client;
    stint_asked_t before = client->asked;
    const char *piece = client->piece;
    char key [64];
    snprintf (key, sizeof key, "then/%llu/%s/%x", (unsigned long long) self->number,
              when ? when : "success", stint_sum (payload));
    client->asked = (stint_asked_t){.delay = 0};
    client->piece = NULL;
    stint_client_set_terms (client, &(stint_terms_t){.after_batches = &self->number,
                                                     .after_batches_count = 1,
                                                     .when = when,
                                                     .unique = key});
    stint_status_t status = stint_client_push (client, group, payload, id);
    stint_writer_clear (&client->asked.terms);
    client->asked = before;
    client->piece = piece;
    return status;
}
