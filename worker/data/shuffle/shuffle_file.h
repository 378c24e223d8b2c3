//  shuffle_file: files without a name, which disappear with their process
//  SPDX-License-Identifier: MPL-2.0
//
//  These functions write an error message and its exit code to `fault`: see data_source.h.

#ifndef WORKER_SHUFFLE_FILE_H
#define WORKER_SHUFFLE_FILE_H

#include <stdbool.h>

//  Creates a file in $TMPDIR, or in /tmp. Returns its descriptor, or -1 after an error.
int shuffle_file_temporary (char *fault);

//  Creates a file that will be stored at a location: if possible on the same file system,
//  so that its bytes are written once. Creates missing folders. Returns its descriptor, or
//  -1 after an error.
int shuffle_file_new (const char *location, char *fault);

//  Stores such a file at its location, whole or not at all, in place of an older one. The
//  file survives a crash of the machine only if `durable` is true.
bool shuffle_file_store (int file, const char *location, bool durable, char *fault);

#endif
