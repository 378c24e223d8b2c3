//  reduce_guard: cleans up after a mapreduce that was killed
//  SPDX-License-Identifier: MPL-2.0
//
//  The guard is a process that waits for the end of a pipe. If mapreduce was killed, the
//  guard cancels its tasks and deletes the temporary files at the workers. A run with
//  --batch keeps both, so that it can be continued.
//
//  Both processes can be lost with their machine. The broker therefore has a task that
//  deletes the files of --shuffle a day later, and the guard puts it off while mapreduce
//  runs.

#ifndef CLIENT_REDUCE_GUARD_H
#define CLIENT_REDUCE_GUARD_H

#include "common/stint.h"

#define REDUCE_GUARD_KEEP_MS 86400000  //  Age at which files of a lost run are deleted

struct reduce;
typedef struct reduce_guard reduce_guard_t;

//  Starts the guard of a run. Call it before command_connect, because the guard needs a
//  connection of its own. Returns null if no process can be started.
reduce_guard_t *reduce_guard_new (struct reduce *run);

//  Tells the guard the number, the checksum and the name of the batch.
void reduce_guard_tell_batch (reduce_guard_t *self, const struct reduce *run);

//  Records a folder with temporary files, and tells the guard of the run, if it has one.
void reduce_guard_add_folder (struct reduce *run, stint_bytes_t folder);

//  Ends the guard, which then leaves everything as it is, and sets the caller's pointer to
//  null.
void reduce_guard_destroy (reduce_guard_t **self_p);

#endif
