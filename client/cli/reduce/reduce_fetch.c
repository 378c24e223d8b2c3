//  reduce_fetch: fetches the output of reduce steps that is too large for a task's result
//  SPDX-License-Identifier: MPL-2.0
//
//  Such output is in a file beside that of the map steps, which this program may not see.
//  Workers can read it, so each part of the file is the result of another task.

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/call/command_call.h"
#include "client/cli/reduce/reduce.h"
#include "client/library/stint_client_tasks.h"
#include "common/containers/stint_memory.h"

#define PART ((uint64_t) 16 << 20)   //  Bytes of the file in each result
#define LARGE ((uint64_t) 16 << 20)  //  Compressed input of a step whose output is a file
#define PRIORITY 9                   //  Parts are fetched before further steps run

bool
reduce_is_large (const reduce_t *self, uint32_t partition)
{
    return self->trials [REDUCE_REDUCE][partition].filed
           || reduce_work_size (self->work, partition) > LARGE;
}

//  Pushes a task that reads a piece. Returns false if the broker does not accept it. A
//  worker that does not answer soon is gone, and its files are made again.

static bool
s_push (reduce_t *self, const char *piece, uint64_t *id)
{
    const char *const words [] = {"env", "STINT_REMOTE_TRIES=2", "stint-data", "read",
                                  piece};
    size_t skip = self->terms.shuffle ? 2 : 0;
    const stint_terms_t terms = {.priority = PRIORITY, .needs = self->options->terms.needs};
    stint_client_t *client = self->call->client;
    stint_bytes_t task =
        reduce_task_command (words + skip, 5 - skip, (stint_bytes_t){NULL, 0});
    stint_status_t status;
    int64_t away = 0;
    stint_client_set_terms (client, &terms);
    do
        status = stint_client_push (client, self->group, task, id);
    while (status != STINT_OK && command_patient (self->call, status, &away));
    free ((void *) (uintptr_t) task.data);
    return status == STINT_OK;
}

//  Reads a part of the file, and adds it to the output of the partition. Sets *part to the
//  answer of the worker.

static bool
s_fetch_part (reduce_t *self, uint32_t partition, const char *piece, uint64_t size,
              reduce_answer_t *part)
{
    uint64_t id;
    stint_result_t result;
    if (!s_push (self, piece, &id))
        return false;
    int code = command_wait_quietly (self->call, id, INT64_MAX, &result);
    if (code == COMMAND_INTERRUPTED)
        stint_client_cancel (self->call->client, id);
    if (code != COMMAND_OK)
        self->code = code;
    if (code != COMMAND_OK || result.state != STINT_DONE)
        return false;
    reduce_answer_read (part, result.result);
    const stint_selection_t selection = {.task = id};
    stint_changed_t changed;
    stint_client_change (self->call->client, STINT_CHANGE_DROP, &selection, &changed);
    if (!part->whole || part->code != 0 || part->output.size != size)
        return false;
    const char *fault = reduce_output_add (self->output, partition, part->output);
    if (fault)
        self->code = command_fail (COMMAND_DISK, NULL, "%s", fault);
    return !fault;
}

bool
reduce_fetch (reduce_t *self)
{
    uint32_t partition = self->answer.step.index;
    reduce_answer_t part = {.whole = false};
    stint_bytes_t place = reduce_answer_place (&self->answer);
    char *location = stint_copy_part ((const char *) place.data, place.size);
    free ((void *) (uintptr_t) place.data);
    char *tab = strrchr (location, '\t');
    uint64_t size = tab ? strtoull (tab + 1, NULL, 10) : 0;
    bool done = tab != NULL;
    map_report_hide (self->report);
    for (uint64_t from = 0; done && from < size; from += PART) {
        uint64_t bytes = size - from < PART ? size - from : PART;
        char *piece = stint_format ("%" PRIu64 "+%" PRIu64 " bytes %.*s", from, bytes,
                                    (int) (tab - location), location);
        done = s_fetch_part (self, partition, piece, bytes, &part);
        free (piece);
    }
    stint_client_set_timeout (self->call->client, command_timeout (self->call));
    free (location);
    self->fetched |= done;
    if (done) {
        reduce_answer_clear (&part);
        return true;
    }
    reduce_output_undo (self->output, partition);
    reduce_answer_clear (&self->answer);
    self->answer = part;
    return false;
}
