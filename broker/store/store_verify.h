//  store_verify: decides whether the files of a store belong together and are complete
//  SPDX-License-Identifier: MPL-2.0
//
//  Checksums find damage inside a file, but an older copy of the file has valid checksums.
//  So each file is compared with a record in another one: stint.store has the identity and
//  the position that data.mdb and stint.wal must reach together, and data.mdb has the mark
//  that stint.wal must have. The rules do no input or output, and the simulator runs them.

#ifndef BROKER_STORE_VERIFY_H
#define BROKER_STORE_VERIFY_H

#include "common/stint.h"

//  A point in the history of one store.

typedef struct {
    uint64_t store;   //  Random identity; 0: only earlier versions have opened the store
    uint64_t epoch;   //  Epoch of the last opening; 0: the position is unknown
    uint64_t last;    //  Last block
    uint64_t anchor;  //  LMDB transaction of the newest anchor in this epoch; 0: none
} store_position_t;

//  The findings about stint.wal.

typedef struct {
    bool missing;     //  The file does not exist
    bool resized;     //  The file has the wrong size
    uint64_t mark;    //  Mark in its first page; 0: this page is blank or damaged
    uint64_t synced;  //  Last block that was durable according to any header
} store_log_t;

typedef struct {
    store_position_t witness;  //  Position in stint.store
    store_position_t found;    //  Position of data.mdb with the intact blocks of the log
    uint64_t log_mark;         //  Mark of the log that data.mdb needs; 0: it needs none
    store_log_t log;           //  The log, if it is needed
} store_files_t;

//  Returns null if the store may be opened. Otherwise returns a phrase that names the file
//  and its fault.
const char *store_verify (const store_files_t *files);

//  For a store that may be opened: returns null if it was proven complete, or a phrase that
//  says what could not be checked.
const char *store_verify_doubt (const store_files_t *files);

//  Returns null if an anchor with this position may be restored, or a phrase as above.
const char *store_verify_anchor (const store_position_t *witness,
                                 const store_position_t *anchor);

#endif
