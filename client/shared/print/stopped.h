//  stopped: describes a paused or draining group, or a paused batch
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_STOPPED_H
#define CLIENT_STOPPED_H

#include "common/stint.h"

#define STOPPED_SIZE 1024  //  Size of the text with the final null

//  Writes whether a group or batch is paused or draining, which user has caused it, and
//  why: 'paused by ann: "moving disks"', 'draining', 'paused, draining by ann', or "" if it
//  is neither paused nor draining. `group` is the broker's description of the group or
//  batch. Returns `text`, which has STOPPED_SIZE bytes. Unprintable characters are replaced
//  by "?".
char *stopped_text (stint_bytes_t group, char *text);

#endif
