//  restore: makes a store from a backup, or from the rest of an incomplete store
//  SPDX-License-Identifier: MPL-2.0
//
//  The store is made in a directory of its own inside of the store's directory, and moved
//  to its place when it is complete. So a restore that fails or is killed changes nothing,
//  and can be repeated. A store that is there already is moved aside, and never deleted.

#ifndef BROKER_RESTORE_H
#define BROKER_RESTORE_H

#include "broker/core/core.h"
#include "broker/store/store.h"

typedef struct {
    const char *file;              //  Backup; "-": standard input; null: the present store
    bool replace;                  //  Move a store aside that has tasks, or cannot be read
    bool joined;                   //  The present store belongs to a cluster
    store_options_t store;         //  Where to make the store
    const state_limits_t *limits;  //  Limits of the broker that will use it
    uint64_t seed;                 //  Random seed
    uint64_t tasks;                //  Result: number of tasks in the backup
    int64_t written_at;            //  Result: time of the last block, in ms since 1970
    char aside [512];  //  Result: where the earlier store is; "" if there was none
} restore_t;

//  Restores a backup into the directory of the store, and begins a new life of the store
//  (core.h). Returns 0, or an exit code with one line in `error`: 65 the file is no
//  backup, or damaged; 74 disk; 78 there is another store, or a limit is too low.
//  Without a backup, a complete store is left as it is, and `aside` is empty.
int restore_store (restore_t *self, char *error, size_t error_size);

#endif
