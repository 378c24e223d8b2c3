//  import_unique: collects the tasks with unique keys of stint import, and pushes them
//  SPDX-License-Identifier: MPL-2.0
//
//  Consecutive lines of a group travel in one message. The effect is the same as if each
//  line were pushed after the answer to the one before.

#ifndef CLIENT_IMPORT_UNIQUE_H
#define CLIENT_IMPORT_UNIQUE_H

#include "client/cli/export/import_sets.h"

//  Returns true if the present line has a task with a unique key that can be pushed later.
bool import_unique_may_wait (const import_t *self);

//  Keeps a copy of such a task, with the present terms of the client. May first push the
//  earlier ones. Returns an exit code.
int import_unique_add (import_t *self);

//  Pushes the tasks that wait, and counts them. After a failure, forgets the remaining ones
//  and sets the refused line. Returns an exit code.
int import_unique_flush (import_t *self);

//  Frees the memory.
void import_unique_clear (import_t *self);

#endif
