//  stint_folder: creates and removes directories, and makes changes in them durable
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_FOLDER_H
#define STINT_FOLDER_H

//  Syncs the directory to disk, after a file in it was created, renamed or removed. Returns
//  0 or an errno.
int stint_folder_sync (const char *path);

//  Creates the missing directories above a file, for this user alone. Returns 0 or an
//  errno.
int stint_folder_make_above (const char *file);

//  Removes a directory and all files in it, also read-only ones, as far as the system
//  permits. Follows no links.
void stint_folder_remove (const char *path);

#endif
