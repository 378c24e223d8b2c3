//  environment: finds and replaces variables in lists of NAME=VALUE
//  SPDX-License-Identifier: MPL-2.0

#ifndef WORKER_ENVIRONMENT_H
#define WORKER_ENVIRONMENT_H

#include "common/containers/stint_memory.h"
#include "common/stint.h"
#include <ctype.h>
#include <stdbool.h>
#include <string.h>

//  Returns true if a list, which ends in a null, has a variable with the same name.
static inline bool
environment_has (char *const *list, const char *variable)
{
    size_t size = strcspn (variable, "=") + 1;
    while (*list && strncmp (*list, variable, size) != 0)
        list++;
    return *list != NULL;
}

//  Returns a list with the variables of `own` in place of those of `list` with the same
//  names. Borrows the variables. The caller frees the list.
static inline char **
environment_with (char *const *own, char *const *list)
{
    size_t count = 1;
    for (char *const *at = own; *at; at++)
        count++;
    for (char *const *at = list; at && *at; at++)
        count++;
    char **both = stint_make (count, sizeof *both);
    count = 0;
    for (char *const *at = own; *at; at++)
        both [count++] = *at;
    for (char *const *at = list; at && *at; at++) {
        if (!environment_has (own, *at))
            both [count++] = *at;
    }
    return both;
}

//  Writes the name of a variable in capitals, with "_" for all but letters and digits.
static inline void
environment_put_name (FILE *file, const char *prefix, stint_bytes_t name)
{
    fputs (prefix, file);
    for (size_t at = 0; at < name.size; at++)
        putc (isalnum (name.data [at]) ? toupper (name.data [at]) : '_', file);
}

#endif
