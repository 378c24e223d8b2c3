//  missing: notices that the journal of a running broker was deleted or moved
//  SPDX-License-Identifier: MPL-2.0
//
//  An open file still takes writes after it was deleted, so the store reports no error, but
//  its tasks are lost when the broker ends. Until then they can be copied with
//  `stint backup`. The broker therefore goes on, and accepts no new tasks.

#ifndef BROKER_MISSING_H
#define BROKER_MISSING_H

#include <stdbool.h>
#include <stdint.h>

//  Initialize with zeros for a store without files.

typedef struct {
    char *path;       //  Path of the journal; null: none
    char *directory;  //  Directory of the store
    int fd;           //  O_PATH descriptor of the journal
    bool gone;        //  The path belongs to no file, or to another one
} missing_t;

//  Notes which file is the journal of the open store in this directory.
void missing_start (missing_t *self, const char *directory);

//  Closes the descriptor and frees the paths.
void missing_stop (missing_t *self);

//  Returns true if the journal is not at its path any more. Logs when it is gone, and when
//  it is back.
bool missing_look (missing_t *self);

//  Returns true, and logs it, if a broker that ends now loses its tasks.
bool missing_lost (missing_t *self, uint64_t tasks);

#endif
