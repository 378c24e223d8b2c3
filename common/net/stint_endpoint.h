//  stint_endpoint: finds the endpoint of the broker
//  SPDX-License-Identifier: MPL-2.0
//
//  An endpoint is "ipc://PATH" or "tcp://HOST:PORT". Options and variables that take an
//  endpoint also accept a list of endpoints (see stint_brokers.h). The first existing one
//  of these is used:
//
//      the endpoint given by a flag
//      $STINT_BROKER
//      the endpoint in the key file, if there is one (see stint_key.h)
//      the socket $XDG_RUNTIME_DIR/stint/broker.sock
//      the socket /tmp/stint-UID/broker.sock, in a folder that only this user can write to
//      the socket /run/user/UID/stint/broker.sock, if $XDG_RUNTIME_DIR is not set (cron)
//      the socket /run/stint/broker.sock
//      /run/stint/broker.sock without a socket, if $XDG_RUNTIME_DIR is not set and another
//          user shares this folder with this one, as for services
//      the endpoint on which a broker of this user listens by default

#ifndef STINT_ENDPOINT_H
#define STINT_ENDPOINT_H

#include "common/proto/stint_stp.h"
#include "common/stint.h"

#define STINT_BROKERS_MAX 7  //  Most endpoints in a list

//  Bytes of the longest list of endpoints, with its terminating null.
#define STINT_BROKERS_SIZE (STINT_BROKERS_MAX * (STINT_ENDPOINT_MAX + 1))

typedef struct {
    char address [STINT_BROKERS_SIZE];  //  The endpoint, or a list separated by commas
    const char *source;                 //  Where it comes from: "-b", "$STINT_BROKER",
                                        //  "the key file", "found" or "default"
    const char *fault;                  //  What is wrong with an invalid endpoint, as in
                                        //  "is not an endpoint"
} stint_endpoint_t;

//  Finds the broker. `given` (from a flag) and `named` (from the key file) may be null or
//  empty. Creates the folder of the default endpoint; ignores the folder under /tmp if it
//  belongs to another user. STINT_ERR_INVALID: an endpoint is not valid; `address` then has
//  the beginning of this endpoint, and `fault` says what is wrong with it.
stint_status_t stint_endpoint_find (stint_endpoint_t *self, const char *given,
                                    const char *named);

//  Returns true if `given` or $STINT_BROKER sets the endpoint.
bool stint_endpoint_is_told (const char *given);

//  Sets the default endpoint of a broker of this user: $STINT_BROKER if that is one socket
//  of this machine; $XDG_RUNTIME_DIR/stint/broker.sock; without that variable,
//  /run/stint/broker.sock for root if the folder exists; else /tmp/stint-UID/broker.sock.
//  stint_endpoint_default does not check that the socket exists.
void stint_endpoint_default (stint_endpoint_t *self);

//  Creates the folder of an ipc endpoint, for this user alone, if it is missing. Does
//  nothing for tcp endpoints. Returns 0 or an errno: EPERM if the default folder under /tmp
//  belongs to another user or can be written by other users.
int stint_endpoint_make_folder (const char *address);

//  Returns true if the path of an ipc endpoint belongs to a file that is not a socket.
//  libzmq would delete this file to listen there.
bool stint_endpoint_has_file (const char *address);

//  Writes one line of advice for a user who cannot open the socket of an ipc endpoint, or
//  who finds no broker there: the command that starts one, or how to use that of this
//  machine. Writes "" when there is none. `error` is the errno of connecting.
void stint_endpoint_advise (const char *address, int error, char *text, size_t size);

//  Writes an endpoint in its usual form, without blanks around it: the host in small
//  letters, an IPv6 address as short as possible, the port without leading zeros. So two
//  texts for one endpoint become equal. Writes other texts unchanged, cut to `size` bytes
//  with the null.
void stint_endpoint_tidy (const char *text, size_t length, char *address, size_t size);

//  Returns true when the text is an endpoint to connect to.
bool stint_endpoint_is_valid (const char *address);

//  Splits a list of endpoints in place, and returns their number. Stops after the first
//  endpoint beyond the limit.
uint32_t stint_endpoint_split (char *list, const char *items [STINT_BROKERS_MAX + 1]);

//  Returns null if a list is valid. Otherwise sets *item to the first invalid endpoint, and
//  returns what is wrong with it, as in "is not an endpoint".
const char *stint_endpoint_list_fault (const char *const *items, uint32_t count,
                                       const char **item);

#endif
