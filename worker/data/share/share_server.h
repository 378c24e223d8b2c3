//  share_server: serves the files of a worker by HTTP
//  SPDX-License-Identifier: MPL-2.0
//
//      GET /SECRET/RUN/NAME     a file, or the range of it that the header Range names
//      DELETE /SECRET/RUN       deletes the files of a run
//
//  A request with another secret or for another file is answered with 404.

#ifndef WORKER_SHARE_SERVER_H
#define WORKER_SHARE_SERVER_H

#include "worker/data/share/share_folder.h"

typedef struct share_server share_server_t;

//  Starts to serve the folder, which is borrowed, with threads of its own. `listener` is a
//  listening socket, which the server closes in the end. Returns null if this fails.
share_server_t *share_server_new (const share_folder_t *folder, int listener);

//  Ends the server and sets the caller's pointer to null.
void share_server_destroy (share_server_t **self_p);

//  Reads the value of the header Range for a file. Returns 206 and sets *from and *size;
//  or 200 for the whole file, if the value is null or not a single range; or 416 if the
//  file has no byte of the range.
unsigned share_server_range (const char *value, uint64_t whole, uint64_t *from,
                             uint64_t *size);

#endif
