//  libc: replaces functions of the C library that libzmq calls
//  SPDX-License-Identifier: MPL-2.0
//
//  libzmq finds the functions accept, accept4 and recv of the broker before those of the C
//  library, whose manual allows such replacements. They do what libzmq has no option for:
//
//    - the broker keeps running when no file or memory is left for a connection, and closes
//      connections that it cannot accept (libc_accept.c)
//    - tcp connections wait for their handshake (handshakes.h)
//    - bytes of an incomplete message are signs of life (libc_receive.c)
//
//  These files say what happens without the replacement, and what else was tried.

#ifndef BROKER_LIBC_H
#define BROKER_LIBC_H

#include "common/stint.h"

#define LIBC_RECEIVE_MAX ((size_t) 256 << 10)  //  Most bytes read from one peer at a time

//  Keeps one file open in reserve, so that the process can refuse connections when it can
//  open no other file. Does nothing when a file is in reserve already, or the process can
//  open no file.
void libc_reserve (void);

//  Returns true when libzmq accepts connections through libc_accept.c. The replacement of
//  accept has no effect when libzmq is linked into another library, or the C library
//  resolves symbols differently. The test of libc_has_accept takes about a millisecond.
bool libc_has_accept (void);

//  Notes that a connection was accepted with this descriptor, so that the functions below
//  do not count the bytes of an earlier connection.
void libc_begin_connection (int file);

//  Returns for how many milliseconds no byte has arrived over the connection with this
//  descriptor, or INT64_MAX when that is unknown. Bytes count as soon as they arrive, even
//  if their message is still incomplete.
int64_t libc_silence (int file);

//  Returns how many connections have begun with an HTTP request since the last call.
uint64_t libc_browsers (void);

#endif
