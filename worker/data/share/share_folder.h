//  share_folder: the folder whose files a worker serves to others
//  SPDX-License-Identifier: MPL-2.0
//
//  The folder has a folder for each run of stint mapreduce, and in it the files of the run:
//
//      .secret                       part of the address, so that only workers know it
//      .full                         exists while the files use more than the limit
//      stint-words-7-9f0c2a11/m12.5  a file
//
//  Names consist of letters, digits, ".", "_" and "-", and do not begin with ".".

#ifndef WORKER_SHARE_FOLDER_H
#define WORKER_SHARE_FOLDER_H

#include "common/stint.h"

#include <limits.h>

#define SHARE_SECRET 32  //  Characters of the secret

typedef struct {
    char path [PATH_MAX];            //  Path of the folder
    int folder;                      //  Descriptor of the folder
    char secret [SHARE_SECRET + 1];  //  The secret, as text
    uint64_t limit_bytes;            //  Limit for the size of all files
    int64_t keep_s;                  //  Age at which the files of a run are deleted
} share_folder_t;

//  Opens the folder, and creates it and the secret if necessary. A limit of 0 stands for
//  half of the disk space that is free now. Returns false after writing an error message
//  to `fault`, which has `room` bytes.
bool share_folder_open (share_folder_t *self, const char *path, char *fault, size_t room);

//  Opens "RUN/NAME" for reading. Returns a descriptor, and sets *size to the size of the
//  file; or -1 if there is no such file, or the name is not allowed.
int share_folder_file (const share_folder_t *self, const char *name, uint64_t *size);

//  Deletes the files of a run. Returns false if there is no such run, or the name is not
//  allowed.
bool share_folder_drop (const share_folder_t *self, const char *run);

//  Deletes the runs whose last file is older than keep_s at the time `now`, in seconds
//  since 1970, and creates or removes the file .full.
void share_folder_sweep (const share_folder_t *self, int64_t now);

#endif
