//  restore_place: puts a restored store in the place of another one
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_RESTORE_PLACE_H
#define BROKER_RESTORE_PLACE_H

#include "common/stint.h"

//  Creates the directory PATH/restored for the new store, and deletes what an interrupted
//  restore has left there. Returns its path, which the caller frees, or null and errno.
char *restore_place_new (const char *path);

//  Deletes the files of the new store, and its directory.
void restore_place_remove (const char *fresh);

//  Returns true when the directory has the files of a store.
bool restore_place_taken (const char *path);

//  Copies the files of the present store into the new directory. Returns 0 or errno.
int restore_place_copy (const char *path, const char *fresh);

//  Moves the files of the present store into a new directory PATH/replaced-N, and writes
//  its path into `aside`, or "" when there is none. Then moves the new store to its place.
//  After a crash in between, the broker reports that its journal is missing. Files that
//  root makes get the owner of the directory. Returns 0 or errno.
int restore_place_swap (const char *path, const char *fresh, char *aside, size_t size);

#endif
