//  listen_all: binds all endpoints at which a broker serves its clients and workers
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_LISTEN_ALL_H
#define BROKER_LISTEN_ALL_H

#include "broker/auth/auth.h"
#include "broker/net/listen.h"

typedef struct {
    void *context;          //  libzmq context
    void *router;           //  Socket for all peers
    void *foreign;          //  Reports peers whose handshake has failed; null: it does not
    listen_bound_t *bound;  //  Bound address of each endpoint
    size_t count;           //  Number of endpoints
    auth_t *auth;           //  Checks the keys of tcp peers; null without keys
} listen_all_t;

typedef struct {
    const char *const *endpoints;  //  Where to listen
    size_t count;                  //  Number of endpoints
    const char *keys;              //  Folder of the keys, for tcp
    bool insecure;                 //  tcp needs no keys, but has to be on the loopback
    uint64_t seed;                 //  Random
    const char *group;             //  Group whose members may use ipc endpoints; null: none
} listen_options_t;

//  Creates the socket and binds it. Returns 0, or an exit code with one line in `error`.
//  Call listen_all_stop in either case.
int listen_all_start (listen_all_t *self, const listen_options_t *options, char *error,
                      size_t error_size);

//  Calls listen_memory_find for all endpoints.
int listen_all_find (const listen_all_t *self, uid_t user, pid_t process, uint64_t token);

//  Closes the socket and all connections.
void listen_all_stop (listen_all_t *self);

//  listen_all_asked_fd returns the descriptor that becomes readable when a tcp peer asks to
//  connect; -1 without keys. After listen_all_admit, it may not be readable although
//  another peer asks: listen_all_is_asked then returns true.
int listen_all_asked_fd (const listen_all_t *self);
bool listen_all_is_asked (const listen_all_t *self);

//  Answers tcp peers that ask to connect, and lets as many others begin their handshake.
void listen_all_admit (listen_all_t *self);

#endif
