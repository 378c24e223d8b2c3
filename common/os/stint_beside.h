//  stint_beside: finds the other programs of stint, which lie beside this one
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_BESIDE_H
#define STINT_BESIDE_H

#include <limits.h>

//  Returns the path of a program in the directory of this one, or just its name, for $PATH,
//  if it is not there. The path is written to `path`.
const char *stint_beside_find (const char *name, char path [PATH_MAX]);

//  Adds the directory of this program to the end of $PATH, for programs that this process
//  starts.
void stint_beside_add_to_path (void);

#endif
