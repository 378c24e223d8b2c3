//  map_resume: compares the input with tasks of an earlier map, and reads their results
//  SPDX-License-Identifier: MPL-2.0
//
//  For a map with --batch, the broker keeps the results, and a checksum of each payload. A
//  map that was killed can therefore be repeated with the same command. Input lines that
//  are already tasks of the batch are compared by checksum and not pushed again. The
//  results of these tasks are read in the order of the lines, so the output is complete.

#ifndef CLIENT_MAP_RESUME_H
#define CLIENT_MAP_RESUME_H

#include "client/library/stint_client_sets.h"

typedef struct map_resume map_resume_t;

//  Creates the state for a batch with this number and this many tasks. `sealed`: the
//  batch accepts no more tasks. Borrows the client. Aborts when memory runs out.
map_resume_t *map_resume_new (stint_client_t *client, uint64_t batch, uint64_t tasks,
                              bool sealed);

//  Frees the state and sets the caller's pointer to null.
void map_resume_destroy (map_resume_t **self_p);

//  Sets the number of tasks, after another client has pushed to the batch.
void map_resume_grow (map_resume_t *self, uint64_t tasks);

//  Returns how many tasks the batch had before this map pushed any.
uint64_t map_resume_tasks (const map_resume_t *self);

//  Returns true if map_resume_check must check the input line at this place, because the
//  batch already had a task at this place or is sealed.
bool map_resume_knows (const map_resume_t *self, uint64_t place);

//  Compares the payload at a place of the input with the batch's task at this place. Call
//  map_resume_check with ascending places. STINT_ERR_INVALID: the payloads differ.
//  STINT_ERR_NOT_FOUND: there is no checksum, because the task was deleted or pushed by
//  another program. STINT_ERR_CLOSED: the batch is sealed, and has fewer tasks. Can also
//  return errors of the client.
stint_status_t map_resume_check (map_resume_t *self, uint64_t place, stint_bytes_t task);

//  Sets *result to the next result, in order, of a task up to this place. The result is
//  valid until the next call of a map_resume function. STINT_ERR_PENDING: the next result
//  belongs to a later place. STINT_ERR_NOT_FOUND: all results were returned. Other errors
//  are those of the client.
stint_status_t map_resume_next (map_resume_t *self, uint64_t place, stint_result_t *result);

//  Makes map_resume_next return results again: those of tasks with a higher number than
//  `task`, up to this place of the input.
void map_resume_again (map_resume_t *self, uint64_t task, uint64_t place);

#endif
