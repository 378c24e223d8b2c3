//  listen_memory: a second socket, at which peers of other users get shared memory
//  SPDX-License-Identifier: MPL-2.0
//
//  The kernel reports the process at the other end of each connection, and that process
//  sends a secret number. The broker passes a memory over the connection when the same
//  process names the number over libzmq, so that only this process gets the memory of its
//  session. Only then does the broker look at the second socket: connections wait in its
//  queue, and cannot delay the main loop.

#ifndef BROKER_LISTEN_MEMORY_H
#define BROKER_LISTEN_MEMORY_H

#include <stdint.h>
#include <sys/types.h>

#define LISTEN_MEMORY_WAITING 256  //  Most connections whose number was not named yet
#define LISTEN_MEMORY_LOOKS 5      //  A connection is closed after so many looks
#define LISTEN_MEMORY_RIGHTS 83    //  SO_PASSRIGHTS of Linux 6.16, which older headers lack

typedef struct listen_memory listen_memory_t;

//  Listens beside the broker's ipc socket at this path, with a file of the same group and
//  permissions. Replaces the file that an earlier broker has left, but not the socket of
//  another program. Returns null with the reason in *why if that is not possible.
listen_memory_t *listen_memory_new (const char *path, const char **why);

//  Removes the file, if no other broker has replaced it, and closes all connections.
void listen_memory_destroy (listen_memory_t **self_p);

//  Returns the connection over which this process has sent the number, or -1. The caller
//  closes the connection.
int listen_memory_find (listen_memory_t *self, uid_t user, pid_t process, uint64_t token);

//  Closes connections that have waited for too long. Call this function regularly.
void listen_memory_look (listen_memory_t *self);

#endif
