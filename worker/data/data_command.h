//  data_command: the commands of stint-data
//  SPDX-License-Identifier: MPL-2.0

#ifndef WORKER_DATA_COMMAND_H
#define WORKER_DATA_COMMAND_H

#include "worker/data/source/data_exit.h"

#include <stdbool.h>

typedef struct {
    const char *name;       //  Name of the command
    const char *arguments;  //  Arguments, for the help
    const char *summary;    //  One line of help
    const char
        *example;  //  Example of the arguments; null if the command prints its own help
    int (*run) (int count,
                char **words);  //  Runs the command with the words behind its name,
                                //  and returns the exit code of the program
} data_command_t;

//  The commands, each in the file of its name.
extern const data_command_t data_execute;
extern const data_command_t data_feed;
extern const data_command_t data_plan;
extern const data_command_t data_list;
extern const data_command_t data_map;
extern const data_command_t data_put;
extern const data_command_t data_read;
extern const data_command_t data_share;
extern const data_command_t data_drop;
extern const data_command_t data_reduce;

//  Prints the usage of a command if its only word is --help or -h. Returns false otherwise.
bool data_help (const data_command_t *command, int count, char **words);

#endif
