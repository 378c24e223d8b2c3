//  known_batch: finds a batch at the broker by its name on the command line
//  SPDX-License-Identifier: MPL-2.0
//
//  Users name a batch GROUP/NAME, or only NAME if no other group has a batch with this
//  name.

#ifndef CLIENT_KNOWN_BATCH_H
#define CLIENT_KNOWN_BATCH_H

#include "client/cli/call/command.h"

//  The names of a group and of a batch, each with a terminating null.

typedef struct {
    char group [65];  //  Empty if not given
    char name [65];
} batch_name_t;

//  Largest size of the text GROUP/NAME, with its terminating null.
#define BATCH_WORD_SIZE 136

//  Reads [GROUP/]NAME. Returns COMMAND_OK, or another exit code after an error message.
int batch_name_read (const char *word, batch_name_t *name);

//  Finds the batch with this name, and sets *batch to the broker's description of it. The
//  description is a map, which PROTOCOL.md explains under "batches"; the map is valid
//  until the next call of the client. Returns COMMAND_OK, or another exit code after an
//  error message if there is no such batch or more than one.
int known_batch_find (command_call_t *call, const char *word, stint_bytes_t *batch);

//  Finds the number of the batch `name`, in `group` unless that is null.
//  Has the same return values.
int known_batch_id (command_call_t *call, const char *group, const char *name,
                    uint64_t *number);

//  Finds the batch with this number, and sets *batch like known_batch_find. Returns
//  COMMAND_INPUT, without a message, if the batch does not exist.
int known_batch_number (command_call_t *call, uint64_t number, stint_bytes_t *batch);

//  Like known_batch_number, for a query that may fail without harm: prints no error, and
//  returns false.
bool known_batch_ask (stint_client_t *client, uint64_t number, stint_bytes_t *batch);

//  Writes GROUP/NAME of a batch, and returns `word`.
char *known_batch_word (stint_bytes_t batch, char word [BATCH_WORD_SIZE]);

//  Return the number of ended tasks of a batch, and the number of its dead and cancelled
//  tasks.
uint64_t known_batch_ended (stint_bytes_t batch);
uint64_t known_batch_failed (stint_bytes_t batch);

#endif
