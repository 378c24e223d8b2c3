//  store_witness: the file that records how far a store has come
//  SPDX-License-Identifier: MPL-2.0
//
//  DIR/stint.store has the four numbers of a store_position_t and their XXH3, each in eight
//  bytes, little-endian. It is overwritten after each commit and before the commit is
//  acknowledged, with an fsync only for the first commit of an epoch. So it is exact after
//  a crash of the broker, and may lag after a crash of the machine, but it is never ahead
//  of the other files.
//
//  The existence of the file means that the directory has had a journal. Earlier versions
//  wrote a line of text into it, and ignore its contents.

#ifndef BROKER_STORE_WITNESS_H
#define BROKER_STORE_WITNESS_H

#include "broker/store/store_verify.h"

#define WITNESS_NAME "stint.store"
#define WITNESS_SIZE 40  //  Bytes of an encoded position

void witness_encode (const store_position_t *position, uint8_t bytes [WITNESS_SIZE]);

//  Returns the position, or zeros if the checksum is wrong.
store_position_t witness_decode (const uint8_t bytes [WITNESS_SIZE]);

//  Reads the position, which is all zeros if the file is missing or has none. Returns 0 or
//  errno.
int witness_read (const char *directory, store_position_t *position);

//  Writes the position durably, and creates the file if necessary. Returns 0 or errno.
int witness_save (const char *directory, const store_position_t *position);

//  Opens the file for witness_write. Returns a descriptor, or -1 and sets errno.
int witness_open (const char *directory);

//  Overwrites the position without an fsync. Returns 0 or errno.
int witness_write (int file, const store_position_t *position);

#endif
