//  shuffle_options: the command lines of stint-data map and stint-data reduce
//  SPDX-License-Identifier: MPL-2.0

#ifndef WORKER_SHUFFLE_OPTIONS_H
#define WORKER_SHUFFLE_OPTIONS_H

#include "worker/data/shuffle/shuffle_sorter.h"
#include "worker/data/source/data_exit.h"

typedef struct {
    const char *piece;    //  Text of the piece to map
    const char *store;    //  Prefix of the location of the partitions
    const char *name;     //  Rest of this location
    const char *program;  //  Map or reduce program, or null
    const char *out;      //  Location of the output, or null: standard output
    shuffle_plan_t plan;  //  Key, partitions, memory, sums and combine program
} shuffle_options_t;

//  Reads the words behind the name of the command. Returns -1 if the command should run, or
//  its exit code after --help or an error, which is printed. Borrows the words.
int shuffle_options_read (const char *command, int count, char **words,
                          shuffle_options_t *options);

#endif
