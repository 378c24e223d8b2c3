//  listen: creates the broker's socket with safe libzmq options, and binds it
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_LISTEN_H
#define BROKER_LISTEN_H

#include "broker/net/handshakes.h"
#include "broker/net/listen_memory.h"
#include "common/net/stint_key.h"

#include <stdbool.h>
#include <sys/types.h>

//  Describes valid endpoints, for error messages.
#define LISTEN_ENDPOINTS                                                                   \
    "an endpoint is ipc://PATH, of at most 107 bytes, or tcp://HOST:PORT, with a port "    \
    "from 1 to 65535 or *"

//  Why no socket is made at the path of another file.
#define LISTEN_FILE                                                                        \
    "a file that is not a socket has this name; move it, or name another path"

//  A bound endpoint. Initialize with zeros.

typedef struct {
    char endpoint [256];  //  Address as libzmq reports it
    char path [108];      //  Path of the socket's file; empty: none
    dev_t device;         //  Device of that file
    ino_t node;           //  Inode of that file
    bool lost;            //  The file was removed and could not be created again
    const char *group;    //  Group whose members may use the file; null: only this user
    bool shares;          //  For clients and workers, which may share memory
    handshakes_t *handshakes;  //  Connections that wait for a handshake; null without keys
    listen_memory_t *memory;   //  Passes memory to peers of other users; null: none
} listen_bound_t;

//  Returns true for a valid endpoint, judged by its text.
bool listen_is_endpoint (const char *endpoint);

//  Creates the libzmq context for the other functions of this module; null with errno when
//  memory or descriptors are lacking.
void *listen_context (void);

//  Creates the broker's ROUTER socket with all options; listen.c explains each. The seed
//  must be random. Returns null with errno when libzmq has no more sockets.
void *listen_socket (void *context, uint64_t seed);

//  Requires a known key (auth.h) from all peers of endpoints that are bound from now on. A
//  separate I/O thread serves endpoints with keys, so that many handshakes do not delay
//  local peers. Returns false when this libzmq does not support CURVE keys.
bool listen_use_key (void *router, const stint_key_t *key);

//  Binds an endpoint, and writes the bound address into `bound`. The salt, which hashes
//  addresses to queues, must be random. Creates the broker's own folder when it is missing,
//  and replaces a socket file on which no process listens. Returns 0, or an exit code with
//  one line in `error`: 69 the address is in use or unavailable, 78 the endpoint is
//  invalid.
int listen_bind (void *router, const char *endpoint, uint64_t salt, listen_bound_t *bound,
                 char *error, size_t error_size);

//  listen_is_tcp returns true for a tcp endpoint. listen_is_local returns true for a tcp
//  endpoint on the loopback, the only place where tcp without keys is allowed.
bool listen_is_tcp (const char *endpoint);
bool listen_is_local (const char *endpoint);

//  Checks whether the files of the broker's sockets still exist. A socket file that was
//  removed, for example by a program that cleans up /tmp, is created again, and that is
//  logged. A file that another program has put in the place of a socket file is left alone.
//  Also calls listen_memory_look.
void listen_keep_files (void *router, listen_bound_t *bounds, size_t count);

//  Removes the file of the broker's socket, if no other program has replaced the file. Call
//  listen_remove before closing the socket: afterwards another broker may use the address.
void listen_remove_file (listen_bound_t *self);

//  Notes that `count` peers have completed their handshake, so that as many waiting
//  connections may begin theirs.
void listen_note_entered (listen_bound_t *self, uint32_t count);

//  Closes the connections that still wait for a handshake. Call this function after the
//  libzmq context has ended.
void listen_end (listen_bound_t *self);

#endif
