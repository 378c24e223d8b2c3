//  sim_backup: copies the store of a simulated broker while it runs
//  SPDX-License-Identifier: MPL-2.0
//
//  The blocks are read by the same code as in stint-broker (backups.h), and the file is
//  written and checked by the same code as in stint (stint_backup.h). A simulated client
//  asks for one piece after the other. In between, the broker works, and deletes old
//  blocks.

#ifndef SIM_BACKUP_H
#define SIM_BACKUP_H

#include "tests/sim/sim_run.h"

#include "common/proto/stint_backup.h"

//  Called when the broker has started, and when it has died, which ends a running backup.
void sim_backup_open (sim_t *self);
void sim_backup_close (void);

//  Returns up to which block the disk may delete blocks; `trim` is the result of
//  journal_trim.
uint64_t sim_backup_trim (sim_t *self, uint64_t trim);

//  Begins a backup, and forgets the previous one. sim_backup_read asks for the next piece
//  of it. The backup ends without a file if a block cannot be read or is damaged.
void sim_backup_begin (sim_t *self);
void sim_backup_read (sim_t *self, uint64_t *chance);

//  Returns true while a backup runs.
bool sim_backup_runs (void);

//  Returns the bytes of the last complete backup, or no bytes if there is none. Valid until
//  the next backup begins. sim_backup_forget deletes it.
stint_bytes_t sim_backup_file (void);
void sim_backup_forget (void);

#endif
