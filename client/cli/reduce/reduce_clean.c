//  reduce_clean: deletes the temporary files of a mapreduce at the workers
//  SPDX-License-Identifier: MPL-2.0

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/call/command_call.h"
#include "client/cli/reduce/reduce.h"
#include "common/containers/stint_memory.h"
#include "common/text/stint_text.h"

#define CLEAN_MS 5000  //  Longest wait for a worker that deletes the files
#define KEY_SIZE 64    //  Size of a unique key, with its final null

const char *
reduce_remember (reduce_t *self, stint_bytes_t folder)
{
    for (size_t at = 0; at < self->folder_count; at++) {
        if (stint_text_is (folder, self->folders [at]))
            return NULL;
    }
    self->folders = stint_grow (self->folders, self->folder_count, sizeof *self->folders);
    char *copy = stint_copy_part ((const char *) folder.data, folder.size);
    self->folders [self->folder_count++] = copy;
    return copy;
}

//  Pushes a task that deletes the folders after `delay_ms`. It replaces an earlier one of
//  the same run that has not started. Sets *id to the number of the task.

static bool
s_push (reduce_t *self, int64_t delay_ms, uint64_t *id)
{
    char key [KEY_SIZE];
    stint_client_t *client = self->call->client;
    snprintf (key, sizeof key, "mapreduce-%" PRIu64 "-%08" PRIx32, self->number,
              self->terms.sum);
    const stint_terms_t terms = {.delay = delay_ms,
                                 .needs = self->options->terms.needs,
                                 .unique = key,
                                 .unique_then = "replace"};
    const char **words = calloc (self->folder_count + 2, sizeof *words);
    assert (words);
    words [0] = "stint-data";
    words [1] = "drop";
    for (size_t at = 0; at < self->folder_count; at++)
        words [at + 2] = self->folders [at];
    stint_bytes_t task =
        reduce_task_command (words, self->folder_count + 2, (stint_bytes_t){NULL, 0});
    stint_client_set_terms (client, &terms);
    bool pushed = stint_client_push (client, self->group, task, id) == STINT_OK;
    free (words);
    free ((void *) (uintptr_t) task.data);
    return pushed;
}

void
reduce_clean_later (reduce_t *self, int64_t delay_ms)
{
    uint64_t id;
    if (self->terms.shuffle && !self->local && self->folder_count > 0)
        s_push (self, delay_ms, &id);
}

//  Deletes the folders. Returns true when a worker has done so. Sets *waits if no worker
//  has run the task yet.

static bool
s_drop (reduce_t *self, bool *waits)
{
    uint64_t id;
    stint_result_t result;
    *waits = s_push (self, 0, &id);
    bool dropped =
        *waits && stint_client_wait (self->call->client, id, &result) == STINT_OK;
    *waits &= !dropped;
    dropped = dropped && result.state == STINT_DONE;
    if (dropped)
        reduce_answer_read (&self->answer, result.result);
    return dropped && self->answer.whole && self->answer.code == 0;
}

//  Returns how much of a location to show. The path at a worker begins with a secret.

static int
s_shown (const char *folder)
{
    size_t host = strncmp (folder, "http://", 7) == 0 ? 7 : 0;
    return (int) (host > 0 ? host + strcspn (folder + host, "/") : strlen (folder));
}

bool
reduce_clean (reduce_t *self)
{
    if (self->folder_count == 0 || self->local)
        return true;
    bool waits;
    stint_client_set_timeout (self->call->client, CLEAN_MS);
    if (!s_drop (self, &waits))
        command_notice (self->call, "%s %.*s%s",
                        waits ? "the next free worker deletes the temporary files in"
                              : "temporary files may remain in",
                        s_shown (self->folders [0]), self->folders [0],
                        self->folder_count > 1 ? " and at the other workers" : "");
    return !waits;
}
