//  bench_server: starts and ends the servers of a measured system
//  SPDX-License-Identifier: MPL-2.0
//
//  A system is one server, or a cluster of several that act as one. All of them run on this
//  machine. Clients reach the first server at bench->port or bench->socket, and each other
//  one at the next port, or at a socket with the server's place in its name.

#ifndef TESTS_BENCH_SERVER_H
#define TESTS_BENCH_SERVER_H

#include "tests/bench/bench.h"

//  Starts all servers as child processes, and waits until clients can connect to each.
void bench_server_start (bench_t *bench);

//  Ends all servers. Fails if a server that SIGTERM ends has another exit code than 0.
void bench_server_end (const bench_t *bench);

//  Returns the CPU time that all servers have used, in seconds.
double bench_server_cpu (const bench_t *bench);

//  Returns the sum of the peak memory of all servers, in MiB.
double bench_server_memory (const bench_t *bench);

//  Writes the path of the socket for clients of the server with this place.
void bench_server_socket (const bench_t *bench, uint32_t node, char *path, size_t size);

//  Writes the endpoints for clients of the servers from `first` to before `end`, in the
//  format of ZeroMQ and separated by commas.
void bench_server_endpoints (const bench_t *bench, uint32_t first, uint32_t end,
                             char text [BENCH_ENDPOINT]);

//  Returns true if the server with this place accepts connections of clients.
bool bench_listens (const bench_t *bench, uint32_t node);

//  Creates the directory of the store, if there is a store and the directory is missing.
void bench_make_store (const bench_t *bench);

//  Creates the directory of the store, and replaces the current process by the server.
//  The server program is bench->program, or the first of the null-terminated words, which
//  is searched in $PATH and in Debian's directories for servers. The output of the server
//  is discarded.
_Noreturn void bench_become (const bench_t *bench, const char *const *words);

#endif
