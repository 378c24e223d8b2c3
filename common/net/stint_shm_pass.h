//  stint_shm_pass: passes a shared memory from the broker to a process of another user
//  SPDX-License-Identifier: MPL-2.0
//
//  The broker may not open the memory of a process that belongs to another user, or runs in
//  another container. Beside each of its ipc sockets it therefore listens on a second one.
//  The peer connects to it and sends a secret number. It sends the same number over its
//  libzmq connection, and the broker then passes a new memory over the second connection.
//  The broker itself takes no descriptor: closing a foreign one could block it.

#ifndef STINT_SHM_PASS_H
#define STINT_SHM_PASS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/un.h>

#define STINT_SHM_PASS_END ".memory"  //  End of the second socket's name

//  Writes the address of the second socket for the path of the first one; a path with `@`
//  at the beginning is an abstract name. Returns the size of the address, or 0 if it would
//  be too long.
socklen_t stint_shm_pass_address (const char *path, struct sockaddr_un *address);

//  Connects to the second socket of the broker at this ipc endpoint, and sends the number.
//  Returns a descriptor, or -1 if there is no such socket. Never waits.
int stint_shm_pass_request (const char *endpoint, uint64_t token);

//  Passes a descriptor over a connection. Returns false if that has ended. Never waits.
bool stint_shm_pass_send (int connection, int file);

//  Returns the descriptor that the broker has passed, or -1 if there is none. Never waits.
int stint_shm_pass_receive (int connection);

#endif
