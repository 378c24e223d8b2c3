//  door_body: keeps the frames of a body in the payload or the result of one task
//  SPDX-License-Identifier: MPL-2.0
//
//  Almost every request and reply has one frame, which is the payload or the result as it
//  is. A body of several frames becomes one text: a line with their sizes, then all frames
//  one after the other. Workers and clients of stint can read and write this form, too:
//
//      zmq-frames 5 3\n
//      helloyou
//
//  A single frame that begins with the same word gets such a line, so that it stays one
//  frame.

#ifndef CLIENT_DOOR_BODY_H
#define CLIENT_DOOR_BODY_H

#include "common/stint.h"

#define DOOR_BODY_MAX 250  //  Most frames of a body

//  Joins the frames of a body. Returns the allocated bytes and sets *size. Without frames
//  the result is empty, but not null.
uint8_t *door_body_join (const stint_bytes_t *frames, size_t count, size_t *size);

//  Splits a payload or a result into frames, which point into it. `frames` must have room
//  for DOOR_BODY_MAX. Returns their number, at least 1: bytes in any other form are one
//  frame.
size_t door_body_split (stint_bytes_t bytes, stint_bytes_t *frames);

#endif
