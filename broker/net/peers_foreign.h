//  peers_foreign: recognizes peers that speak another protocol, and logs what helps them
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_PEERS_FOREIGN_H
#define BROKER_PEERS_FOREIGN_H

#include "common/stint.h"

//  Logs a message that is not STP, with what its sender seems to be. The log limits how
//  often such a line is written.
void peers_foreign_log (const stint_bytes_t *frames, size_t count);

//  Returns what the sender of a message seems to speak, and sets *hint to what helps, or to
//  "".
const char *peers_foreign_guess (const stint_bytes_t *frames, size_t count,
                                 const char **hint);

//  peers_foreign_watch creates a socket that reports connections to the ROUTER whose
//  handshake has failed. Call it before the ROUTER is bound. Returns null if there is no
//  socket left. peers_foreign_look logs what has been reported since the last call. The
//  caller closes the socket before the ROUTER.
void *peers_foreign_watch (void *context, void *router);
void peers_foreign_look (void *watch);

#endif
