//  reduce_options: the options of mapreduce, and checks that they fit together
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_REDUCE_OPTIONS_H
#define CLIENT_REDUCE_OPTIONS_H

#include "client/cli/call/command.h"

#define REDUCE_GROUP "commands"  //  Default of --group

typedef struct {
    const char *map;        //  --map
    const char *map2;       //  --map2
    const char *reduce;     //  --reduce
    bool count;             //  --count
    bool sum;               //  --sum
    const char *combine;    //  --combine
    int64_t key;            //  --key; -1 if not given
    const char *separator;  //  --separator
    const char *out;        //  --out
    const char *shuffle;    //  --shuffle
    bool local;             //  --local
    int64_t jobs;           //  --jobs
    const char *group;      //  --group
    const char *batch;      //  --batch
    const char *records;    //  --records
    int64_t split;          //  --split
    int64_t partitions;     //  --partitions
    int64_t memory;         //  --memory
    stint_terms_t terms;    //  --attempts and --needs
} reduce_options_t;

extern const command_option_t reduce_options [];

//  Refuses options that contradict each other or do nothing. Returns COMMAND_OK, or another
//  exit code after an error message.
int reduce_options_check (const command_call_t *call);

//  Says that placeholders of stint map remain as they are in --map, which is a line for a
//  shell. GNU parallel has the same ones.
void reduce_options_warn (const command_call_t *call);

//  Returns true if the records are rows of CSV.
bool reduce_options_has_rows (const reduce_options_t *options);

#endif
