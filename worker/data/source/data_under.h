//  data_under: limits which files the tasks of a worker can name
//  SPDX-License-Identifier: MPL-2.0
//
//  A task may come from anybody who may push to the group of a worker. The worker therefore
//  says under which roots the files of its tasks must lie. A root is an absolute path or
//  the beginning of a URL, up to the end of a name: /data contains /data/a, but not
//  /database.
//
//  - Paths are compared after all symbolic links and ".." are resolved, both in the root
//    and in the location. The file that was checked is returned, so that nobody can replace
//    it by a link before it is read.
//  - URLs are compared by scheme, host, port and the names of their path. A URL with a user
//    name, or with a name that servers may read as "..", is refused.
//  - Each name node of a location in HDFS must be one of the name nodes of the root.
//  - Web servers can redirect only to URLs under a root. Those of Hadoop choose a data
//    node, and S3 servers are not followed.

#ifndef WORKER_DATA_UNDER_H
#define WORKER_DATA_UNDER_H

#include "worker/data/source/data_exit.h"
#include <stdbool.h>
#include <stddef.h>

#define DATA_UNDER_MAX 64  //  Limit of roots

typedef struct {
    char *const *roots;  //  The roots; borrowed
    size_t count;        //  Number of roots; 0: all files are allowed
} data_under_t;

//  Checks a location. Sets *file to a descriptor of the file, opened with O_PATH, which the
//  caller closes, or to -1 for a URL or without roots. Returns DATA_OK, or another exit
//  code and its message in `fault`, which must have DATA_FAULT_SIZE bytes.
data_exit_t data_under_check (const data_under_t *self, const char *location, int *file,
                              char *fault);

//  Returns true if a web server may redirect this process to a URL: see data_under_read.
bool data_under_redirects (const char *url);

//  Reads the options --under ROOT at the beginning of the words, and sets *taken to the
//  number of words read. `roots` must have DATA_UNDER_MAX elements, and exist as long as
//  the process: they also limit its redirects. Returns an error message or null.
const char *data_under_read (data_under_t *self, char **roots, int count, char **words,
                             int *taken);

#endif
