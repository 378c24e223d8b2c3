//  stint_zmtp: connects to the local socket of a broker as a DEALER, without libzmq
//  SPDX-License-Identifier: MPL-2.0
//
//  To load libzmq and start its threads takes several times as long as a push. On a Unix
//  socket the broker uses the mechanism NULL of ZMTP 3.0 (ZeroMQ RFC 23), whose handshake
//  is one message in each direction, so a short command does it by itself.
//
//  This module does not retry. After any failure the client connects through libzmq, which
//  retries, and whose monitor finds the cause.

#ifndef STINT_ZMTP_H
#define STINT_ZMTP_H

#include "common/net/stint_direct.h"

//  Returns a connection to an ipc endpoint that has completed its handshake. Returns null
//  for other endpoints, and if no ROUTER accepts the connection within `wait_ms`.
stint_direct_t *stint_zmtp_connect (const char *endpoint, int wait_ms);

#endif
