//  data_library: loads a shared library when it is first needed
//  SPDX-License-Identifier: MPL-2.0
//
//  stint-data is started for each task. To load libraries with TLS takes longer than to
//  read many a piece of a file, so only the commands that need them do so.

#ifndef WORKER_DATA_LIBRARY_H
#define WORKER_DATA_LIBRARY_H

#include <stddef.h>

//  Loads a library, and writes the addresses of functions to `functions`, a struct that has
//  a pointer for each name, in this order. Returns null, or an error message that the
//  caller frees if the library is missing or too old. The message names the Debian package
//  and the purpose.
char *data_library_open (const char *library, const char *package, const char *purpose,
                         const char *const *names, size_t count, void *functions);

//  Ends stint-data with such an error message, unless it is null.
void data_library_must (char *fault);

#endif
