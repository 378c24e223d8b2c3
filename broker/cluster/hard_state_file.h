//  hard_state_file: the file in which a broker keeps its vote and its place in the cluster
//  SPDX-License-Identifier: MPL-2.0
//
//  STORE/stint.cluster has the state that replica.h calls a hard state. It is replaced as a
//  whole, so that a crash leaves the old one or the new one. An update is written over
//  stint.cluster.new, and the two files change places, which needs no space on a full disk.
//  stint.cluster.new is then overwritten with a copy, without an fsync: see hard_state.c.

#ifndef BROKER_HARD_STATE_FILE_H
#define BROKER_HARD_STATE_FILE_H

#include "broker/cluster/raft/former.h"
#include "broker/cluster/raft/replica.h"
#include "broker/store/store.h"

//  Reads the hard state of a store. Returns 1, 0 when the store has none, -1 with one line
//  in `error` when the file cannot be read, or with errno EBADMSG when it is damaged, lost
//  or foreign. The hard state is then the best available guess, and must not be used to
//  vote. *restart is true when all blocks of the store are to be deleted: see replica_io_t.
//  Unless `left` is null, sets it to the blocks that a store has of its former cluster if
//  it went on alone.
int hard_state_read (const char *directory, hard_state_t *hard_state, former_t *left,
                     bool *restart, char *error, size_t error_size);

//  Writes the hard state to the disk, with the cluster that the store has left. Returns 0
//  or errno.
int hard_state_write (const char *directory, const hard_state_t *hard_state,
                      const former_t *left, bool restart);

//  Returns true if the file or its copy is missing, or has something else than this state.
bool hard_state_differs (const char *directory, const hard_state_t *hard_state,
                         const former_t *left);

//  Prepares the options of a single broker: its epoch goes on above the terms of the
//  cluster that the store belonged to. Returns false with one line in `error` when the
//  store belongs to a cluster and must not leave it. If it leaves the cluster, the hard
//  state keeps which blocks it has.
bool hard_state_leave (store_options_t *options, bool leaves, char *error,
                       size_t error_size);

//  Ends the membership: the store leaves its cluster. Returns 0 or errno.
int hard_state_remove (const char *directory);

#endif
