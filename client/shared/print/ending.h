//  ending: explains the exit status or signal with which a program has failed
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_ENDING_H
#define CLIENT_ENDING_H

#include "common/stint.h"

#define ENDING_SIZE 256  //  Size of the buffer for an explanation, with its final null

//  Writes what the exit status, signal or time limit at the beginning of an error means for
//  its task, and what helps. The text is empty if this needs no explanation, as for `exit
//  1`. Returns `text`.
char *ending_explain (stint_bytes_t error, char text [ENDING_SIZE]);

//  Returns the number behind a word at the beginning of an error, such as 65 in "exit 65:
//  no such page" behind "exit ". Returns -1 if the error begins differently.
int ending_number (stint_bytes_t error, const char *word);

#endif
