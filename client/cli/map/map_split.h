//  map_split: the input of a map whose tasks are pieces of files (--split)
//  SPDX-License-Identifier: MPL-2.0
//
//  This program only looks at the sizes of files. It cannot see files at a URL, or, with
//  --at-worker, any of the files: a worker then lists them, in a task of the same group, so
//  that addresses and credentials of servers are needed only there.

#ifndef CLIENT_MAP_SPLIT_H
#define CLIENT_MAP_SPLIT_H

#include "client/cli/call/command.h"
#include "client/cli/input/input.h"
#include "client/cli/map/reorder.h"

typedef struct map_split map_split_t;

//  Reads the options for --split, and finds the files of the call, which are the words. If
//  there are none, standard input must be a file. Returns COMMAND_OK, or another exit code
//  after an error message. Borrows the call and the names.
int map_split_new (command_call_t *call, char *const *names, size_t count,
                   map_split_t **self_p);

//  Frees the state and sets the caller's pointer to null.
void map_split_destroy (map_split_t **self_p);

//  Creates an input whose tasks are the pieces. Borrows the state.
input_t *map_split_input (map_split_t *self);

//  Lets a worker list the files, if this program cannot, and makes the payloads of all
//  later tasks texts of pieces. Call it when the client has the terms and the metadata of
//  the tasks. Has the same return values as map_split_new.
int map_split_begin (map_split_t *self);

//  Describes a piece for users: "access.log 67108864+67108864". Returns `label`.
char *map_split_label (stint_bytes_t task, char label [REORDER_LABEL_SIZE]);

//  Tells the user if the group has workers, but none that reads files for its tasks.
//  Returns false if that is not the reason why no task runs.
bool map_split_say_missing (command_call_t *call);

#endif
