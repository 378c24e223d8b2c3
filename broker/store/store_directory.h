//  store_directory: the directory of a store, and its lock against other writers
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_STORE_DIRECTORY_H
#define BROKER_STORE_DIRECTORY_H

#include "common/stint.h"

//  Ordered lists of the files of a store. store_directory.c has the table.

typedef enum {
    DIRECTORY_CONTENTS,  //  Moved aside when a restored store replaces this one
    DIRECTORY_SCRATCH,   //  Deleted with the temporary store of a restore
    DIRECTORY_BLOCKS,    //  Deleted when a member gets all blocks from its leader
    DIRECTORY_OWNED,     //  Checked for another owner after a permission error
    DIRECTORY_LISTS      //  Number of lists
} directory_list_t;

//  Returns the name of the file at an index of a list, from 0 on; null after the last one.
const char *directory_name (directory_list_t list, size_t index);

//  Deletes the files of a list from the directory. Ignores errors.
void directory_remove (const char *path, directory_list_t list);

//  Creates the directory, mode 0700, and its missing parents, durably. Returns 0 or errno;
//  ENOTDIR when something else has that name.
int directory_make (const char *path);

//  Locks PATH/stint.lock against other writers, and writes the broker's pid there. The lock
//  lasts until `file` is closed or the process ends. Returns 0, errno, or EWOULDBLOCK when
//  another process has the lock. Then `holder` has its pid, or 0 when it is unknown. The
//  caller closes `file` whenever it is not -1.
int directory_lock (const char *path, int *file, long *holder);

//  Locks the directory itself, so that directory_lock fails even if stint.lock is deleted.
//  Returns 0, errno or EWOULDBLOCK. The caller closes `file` whenever it is not -1.
int directory_hold (const char *path, int *file);

//  Returns true when PATH/stint.store exists. From then on, an empty or missing journal is
//  reported as lost instead of being created.
bool directory_is_marked (const char *path);

//  Returns the path of a file in the directory. The caller frees it.
char *directory_file (const char *path, const char *name);

//  Opens a file in the directory with the flags of open(2); a new file gets mode 0600.
//  Returns a descriptor, or -1 and sets errno.
int directory_open (const char *path, const char *name, int flags);

//  Returns true if an open file no longer has this name in the directory.
bool directory_has_lost (const char *path, const char *name, int file);

//  Writes all bytes at an offset of a file. Returns 0 or errno.
int directory_write (int file, const uint8_t *data, uint64_t size, uint64_t offset);

//  Returns the free bytes of the file system, or 0 when they are unknown.
uint64_t directory_free_bytes (const char *path);

//  Returns what a person can do about an errno from the directory. Never null.
const char *directory_advice (const char *path, int error);

//  Writes the owner of the directory, or of its lowest visible parent, or of a file of the
//  store. Returns false, and writes nothing, when the broker's user owns all of them, or no
//  owner can be found.
bool directory_tell_owner (const char *path, char *text, size_t size);

//  Returns true when every user may create files in the directory.
bool directory_is_open (const char *path);

#endif
