//  zap: answers libzmq when it asks whether a peer may connect (ZAP, ZeroMQ RFC 27)
//  SPDX-License-Identifier: MPL-2.0
//
//  For each handshake, libzmq sends one request through a socket of its own context, and
//  the peer waits for the answer.

#ifndef BROKER_ZAP_H
#define BROKER_ZAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ZAP_DOMAIN "stint"  //  Domain of all requests
#define ZAP_FRAMES 8        //  Most frames of a request that are kept
#define ZAP_KEY_SIZE 32     //  Bytes of a public key

//  Version, request number, domain, address, identity, mechanism, credentials.

typedef struct {
    uint8_t bytes [ZAP_FRAMES][256];  //  Frames, cut to this size
    size_t sizes [ZAP_FRAMES];        //  Their sizes
    size_t count;                     //  Number of frames
} zap_request_t;

//  Creates the socket on which libzmq sends its requests. Call zap_new before any socket of
//  the context is bound. Returns null with errno when the context has such a socket
//  already.
void *zap_new (void *context);

//  Receives a request of libzmq without waiting. Returns false when no request has arrived.
//  Each request must be answered before the next one is received.
bool zap_receive (void *socket, zap_request_t *request);

//  Returns the public key for which the peer has the secret half, ZAP_KEY_SIZE bytes within
//  the request; null when the request is not for CURVE.
const uint8_t *zap_key (const zap_request_t *request);

//  Returns true for a request about a peer without a key. Such a request comes from an ipc
//  socket that was bound again (see listen_keep_files). The peer needs no key, because the
//  kernel identifies it.
bool zap_needs_no_key (const zap_request_t *request);

//  Accepts the peer. All its messages will have the property "User-Id" with this text.
void zap_accept (void *socket, const zap_request_t *request, const char *user);

//  Refuses the peer, and logs that.
void zap_refuse (void *socket, const zap_request_t *request);

#endif
