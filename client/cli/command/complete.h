//  complete: finds the words that can come next on a command line of stint
//  SPDX-License-Identifier: MPL-2.0
//
//  All words come from the tables of commands and options, so completion always fits the
//  program. Which arguments a command takes is read from its usage text: "pause|resume
//  NAME" stands for one of two words, and a name.

#ifndef CLIENT_COMPLETE_H
#define CLIENT_COMPLETE_H

#include "client/cli/call/command_call.h"

//  Prints the candidates for the last word, one a line, with a description behind a tab.
//  The lines ":files", ":folders" and ":programs" stand for names that the shell knows.
//  `words` begins with the name of the program. For stint-worker and stint-broker, the help
//  of the program has to be on standard input.
void complete_print (command_call_t *call, char *const *words, int count);

#endif
