//  stint_beside: finds the other programs of stint, which lie beside this one
//  SPDX-License-Identifier: MPL-2.0

#include "common/os/stint_beside.h"

#include "common/containers/stint_memory.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

//  Writes the directory of this program, with a slash at the end. Returns its length.

static size_t
s_directory (char path [PATH_MAX])
{
    ssize_t size = readlink ("/proc/self/exe", path, PATH_MAX - 1);
    path [size > 0 ? size : 0] = '\0';
    char *slash = strrchr (path, '/');
    size_t length = slash ? (size_t) (slash + 1 - path) : 0;
    path [length] = '\0';
    return length;
}

const char *
stint_beside_find (const char *name, char path [PATH_MAX])
{
    size_t length = s_directory (path);
    int size = snprintf (path + length, PATH_MAX - length, "%s", name);
    bool fits = size >= 0 && (size_t) size < PATH_MAX - length;
    return length > 0 && fits && access (path, X_OK) == 0 ? path : name;
}

void
stint_beside_add_to_path (void)
{
    char path [PATH_MAX];
    const char *old = getenv ("PATH");
    size_t length = s_directory (path);
    if (length == 0)
        return;
    path [length > 1 ? length - 1 : 1] = '\0';
    char *all = stint_format ("%s:%s", old && *old ? old : "/usr/bin:/bin", path);
    setenv ("PATH", all, 1);
    free (all);
}
