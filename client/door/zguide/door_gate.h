//  door_gate: which users may connect to the door, and what libzmq learns of their names
//  SPDX-License-Identifier: MPL-2.0
//
//  The protocols of the guide know no passwords, and any user of a machine can connect to
//  its loopback. So the kernel tells whose process is at the other end of a connection.
//
//  libzmq would send messages for one peer to another that has chosen the same routing id
//  (ZMQ_IDENTITY). The clients and workers of the guide in C++ do so: each of them draws
//  its routing id from the same sequence of random numbers. Here libzmq does not see the
//  routing ids of peers, and numbers the connections by itself.
//
//  For both, this file replaces the functions accept and recv of the C library, which
//  libzmq calls.

#ifndef CLIENT_DOOR_GATE_H
#define CLIENT_DOOR_GATE_H

#include <stdbool.h>

//  Sets whether other users of this machine may connect, too. At first they may not. Peers
//  that connect to an address of the network may always do so.
void door_gate_open (bool everyone);

//  Leaves the connections of a listening socket alone, which is not one of libzmq.
void door_gate_spare (int listener);

#endif
