//  reduce_resume: continues a mapreduce that was begun by an earlier command
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker keeps the results of the batch, and the first line of each result names its
//  step. Unfinished tasks of the earlier command are then cancelled, because their steps
//  are not known; this run pushes them again. A command that does not belong to the batch
//  changes nothing.

#include <inttypes.h>
#include <string.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/known_batch.h"
#include "client/cli/map/map_batch.h"
#include "client/cli/reduce/reduce.h"
#include "client/cli/reduce/reduce_claim.h"
#include "client/cli/reduce/reduce_failure.h"
#include "client/library/stint_client_sets.h"
#include "client/library/stint_client_tasks.h"
#include "client/shared/print/answer.h"

//  Returns the number of partitions in the answer of a map step.

static uint32_t
s_partitions (stint_bytes_t answer)
{
    const uint8_t *at = memrchr (answer.data, '\t', answer.size);
    const uint8_t *end = answer.data + answer.size;
    uint32_t count = at != NULL;
    for (; at && at < end; at++)
        count += *at == ' ';
    return count;
}

//  Handles a result that belongs to another run. An older stint may have begun the batch,
//  with pieces of another form; the run is then repeated with these.

static int
s_differs (reduce_t *self)
{
    if (self->form < REDUCE_APART) {
        self->differs = true;
        self->form++;
        return COMMAND_FAILED;
    }
    return reduce_fail_batch (self,
                              "was begun with another command, or its input has changed");
}

//  Takes over a result of the earlier run.

static int
s_take (reduce_t *self, const stint_result_t *result)
{
    reduce_answer_t *answer = &self->answer;
    if (result->state != STINT_DONE)
        return COMMAND_OK;
    reduce_answer_read (answer, result->result);
    if (!answer->tagged || answer->code != 0)
        return COMMAND_OK;
    if (answer->sum != self->terms.sum)
        return s_differs (self);
    bool reduced = answer->step.kind == REDUCE_REDUCE;
    //  The broker deletes results of map steps first, and only these tell the number of
    //  partitions
    if (reduced && (!self->work || !reduce_claim_has (self)))
        return COMMAND_OK;
    uint32_t partitions =
        self->work ? self->terms.partitions : s_partitions (answer->output);
    if (partitions == 0 || partitions > REDUCE_PARTITIONS_MAX)
        return COMMAND_OK;
    if (!self->work)
        reduce_prepare (self, partitions);
    reduce_take (self);
    return self->code;
}

//  Reads all results that the broker has.

static int
s_read (reduce_t *self)
{
    stint_reading_t reading = {.batch = stint_batch_number (self->batch)};
    int64_t away = 0;
    int code = COMMAND_OK;
    while (code == COMMAND_OK && !command_interrupted ()) {
        stint_result_t result;
        stint_status_t status =
            stint_client_read_next (self->call->client, &reading, &result);
        if (status == STINT_ERR_NOT_FOUND || (status == STINT_OK && result.id == 0))
            return COMMAND_OK;
        if (status == STINT_OK)
            code = s_take (self, &result);
        else if (!command_patient (self->call, status, &away))
            return command_code (self->call, status);
    }
    return code == COMMAND_OK ? COMMAND_INTERRUPTED : code;
}

//  Returns an exit code, after an error message, if the batch has ended. Not all of its
//  results were found then, and their steps cannot run again in the same batch.

static int
s_check_sealed (reduce_t *self)
{
    stint_bytes_t batch;
    uint64_t number = stint_batch_number (self->batch);
    if (known_batch_number (self->call, number, &batch) != COMMAND_OK
        || answer_number (batch, FIELD_SEALED) == 0)
        return COMMAND_OK;
    return reduce_fail_batch (self, "has ended, but a part of its results was deleted");
}

int
reduce_resume (reduce_t *self)
{
    stint_selection_t selection = {.group = self->group,
                                   .batch = stint_batch_number (self->batch)};
    int code = s_read (self);
    if (code == COMMAND_OK && !self->work)
        code = reduce_claim_anew (self);
    if (code == COMMAND_OK && !(self->work && reduce_work_finished (self->work)))
        code = s_check_sealed (self);
    if (code != COMMAND_OK)
        return code;
    stint_status_t status =
        stint_client_change_all (self->call->client, STINT_CHANGE_CANCEL, &selection, NULL);
    if (status != STINT_OK && status != STINT_ERR_NOT_FOUND)
        return command_code (self->call, status);
    if (self->work && reduce_work_finished (self->work)) {
        map_batch_say_complete (self->call, self->group, self->options->batch);
        return COMMAND_OK;
    }
    command_notice (self->call,
                    "batch %s/%s continues: %" PRIu32 " of %zu pieces and %" PRIu32
                    " partitions have ended",
                    self->group, self->options->batch,
                    self->work ? reduce_work_count (self->work, REDUCE_MAP) : 0,
                    self->plan.count,
                    self->work ? reduce_work_count (self->work, REDUCE_REDUCE) : 0);
    return COMMAND_OK;
}
