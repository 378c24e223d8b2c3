//  stint_probe: a separate connection that finds out why libzmq cannot connect
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_PROBE_H
#define STINT_PROBE_H

//  Starts to connect to an endpoint, and returns the errno of an immediate failure, or 0.
//  The function never waits, so it does not resolve host names, and returns 0 for endpoints
//  with a host name.
int stint_probe_connect (const char *endpoint);

#define STINT_PROBE_MECHANISM 21  //  "NULL", "CURVE" and such, and a null

//  Connects to an endpoint, and waits at most a second for the greeting with which a ZeroMQ
//  peer begins. Returns 0 for a ZeroMQ peer, and sets its security mechanism; EPROTO for
//  any other peer; ETIMEDOUT if it is silent; ECONNRESET if it closes the connection, as a
//  broker does that is about to end; or the errno of connecting.
int stint_probe_greeting (const char *endpoint, char mechanism [STINT_PROBE_MECHANISM]);

//  Returns a non-blocking descriptor that is connected to an ipc endpoint, or -1.
int stint_probe_open_local (const char *endpoint);

#endif
