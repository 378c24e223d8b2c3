//  chaos_disk: records all disk operations, so that disk images can be reconstructed
//  SPDX-License-Identifier: MPL-2.0
//
//  A shared object for LD_PRELOAD. Records every write, sync, truncation, renaming and
//  removal of a file in the directory CHAOS_DISK_PATH. The log file CHAOS_DISK_LOG gets
//  one entry with the data when an operation begins, and another entry when it has ended.
//  Each new process also records the contents of the directory, so that the log remains
//  usable after a kill in the middle of a write. If a process is killed while it writes a
//  log entry, the operation itself has not started. The next process removes the
//  incomplete entry. The timestamps of the entries can be compared with those of
//  history.h.

#ifndef TESTS_CHAOS_DISK_H
#define TESTS_CHAOS_DISK_H

#include "common/stint.h"

#define CHAOS_DISK_NAME 32  //  Bytes of a file name, with its null

typedef enum {
    DISK_START = 1,  //  A process starts
    DISK_HOLDS,      //  Contents of a file at that time
    DISK_WRITE,      //  Write at an offset
    DISK_CUT,        //  Change of the file's size to offset
    DISK_SYNC,       //  Sync of a file, its contents and size
    DISK_MAKE,       //  Creation or emptying of a file
    DISK_RENAME,     //  Renaming; the data is the new name; offset 1: both are exchanged
    DISK_REMOVE,     //  Removal of a file
    DISK_NAMES,      //  Sync of the directory
    DISK_DONE        //  End of an operation; size is its return value
} disk_kind_t;

typedef struct {
    int64_t stamp;                //  Start or end of the operation
    uint64_t number;              //  Number of the operation in this process
    uint64_t offset;              //  Meaning depends on the kind
    int64_t size;                 //  Bytes that follow; DISK_DONE: return value
    uint32_t kind;                //  Kind of the entry, a disk_kind_t
    uint32_t synced;              //  1: a write that is durable when it ends
    char name [CHAOS_DISK_NAME];  //  Name of the file in the directory
} disk_line_t;

#endif
