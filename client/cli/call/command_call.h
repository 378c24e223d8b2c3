//  command_call: functions for all commands: connecting, messages, output
//  SPDX-License-Identifier: MPL-2.0
//
//  command_call.c connects, asks the broker, and reads words of the command line;
//  command_print.c prints messages and results.

#ifndef CLIENT_COMMAND_CALL_H
#define CLIENT_COMMAND_CALL_H

#include "client/cli/call/command.h"
#include "client/cli/call/command_wait.h"
#include "common/proto/stint_stp.h"

#include <stdio.h>

//  Creates the client for the broker of this call, without waiting for a connection. main.c
//  does it for all commands that are not `alone`. Returns COMMAND_OK, or another exit code
//  after an error message.
int command_connect (command_call_t *call);

//  Writes the broker and the key to the environment, so that a program that this one starts
//  can call stint.
void command_set_broker (const command_call_t *call);

//  Returns the longest time for one request in milliseconds: --timeout, or 5000.
int command_timeout (const command_call_t *call);

//  Adds the cause of the client's last refusal to the JSON of the next error message.
void command_note_cause (const command_call_t *call);

//  Prints an error message: "stint: what, where", then, if `hint` is not null, an
//  indented line with a command that may help. With --json, prints one line of JSON to
//  standard error instead: {"error":TEXT,"code":CODE}. Returns `code`.
int command_fail (int code, const char *hint, const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));

//  Returns the last message of command_fail with its hint, or "". It is valid until the
//  next one.
const char *command_last_error (void);

//  Makes command_fail print lines of JSON from now on.
void command_talk_json (void);

//  Adds the options --broker and --key-file of this call to the commands in all hints, so
//  that these commands can be copied. Borrows the values.
void command_talk_of (const command_call_t *call);

//  Writes these options, such as " -b tcp://a:5570", or an empty text if they were not
//  given or have no room. Returns `text`.
char *command_same_broker (char *text, size_t size);

//  Prints a hint with these options. A command in it begins the text, or follows a colon or
//  a semicolon. Control characters stay text (stint_say.h), as in all errors and notices.
void command_put_hint (FILE *file, const char *hint);

//  Returns true if the broker or the worker of --local has ended. They have told the reason
//  on standard error, and do not come back.
bool command_local_ended (const command_call_t *call);

//  Returns COMMAND_OK, or another exit code after an error message if they have ended.
int command_check_local (const command_call_t *call);

//  Returns the exit code for the status of a call of the library, after an error message if
//  it has failed.
int command_code (const command_call_t *call, stint_status_t status);

//  Does the same for a push to a group. STINT_ERR_FULL: the message says which limit was
//  reached.
int command_pushed (const command_call_t *call, const char *group, stint_status_t status);

//  Prints that the broker does not know a task. Returns COMMAND_INPUT.
int command_fail_no_task (const command_call_t *call, uint64_t id);

//  Prints that the workers of a group do not run commands. Returns COMMAND_INPUT.
int command_fail_workers (const char *group);

//  Prints a notice to standard error, unless --quiet is given.
void command_notice (const command_call_t *call, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));

//  Sets *name to $STINT_USER, the login name, or "", valid until the next call. Returns
//  false, after an error message, if the broker would refuse the name.
bool command_user (const char **name);

//  Returns the same name without checking it.
const char *command_find_user (void);
#define COMMAND_USER_MAX STINT_GROUP_MAX  //  Limit in bytes for a name

//  Returns the separator of fields that --separator names: a tab for "tab" and "\t", else
//  the text itself. The text may be null.
const char *command_separator (const char *text);

//  Reads the number of a task, or asks the broker for that of GROUP/KEY. Returns
//  COMMAND_OK, or another exit code after an error message.
int command_task_number (const command_call_t *call, const char *word, uint64_t *id);

//  Does so for the arguments, which may also be lists such as 17,18 and 20-22. Sets
//  call->count to the number of tasks. The caller frees *ids after a success.
int command_task_numbers (command_call_t *call, uint64_t **ids);

//  Sends a query about the task that a word names, and sets query->task. If the task of a
//  key is done, the key may have passed to a successor since the lookup, and the query is
//  then repeated for the successor.
int command_query_task (command_call_t *call, const char *word, stint_query_t *query,
                        stint_bytes_t *map);

//  Reads the name of a task state. Returns COMMAND_OK, or another exit code after an
//  error message.
int command_state (const char *name, stint_state_t *state);

//  Like command_state, for a query of the tasks of a group, or of all if `group` is null.
//  Also reads "retrying", if the broker can list such tasks.
int command_listed_state (command_call_t *call, const char *name, const char *group,
                          stint_state_t *state);

//  Queries the broker. Returns COMMAND_OK and a well-formed map, which is valid until the
//  next call of the client, or another exit code after an error message.
int command_query (command_call_t *call, const stint_query_t *query, stint_bytes_t *map);

//  Returns the exit code for the status of a query, after an error message if it has
//  failed.
int command_queried (const command_call_t *call, const stint_query_t *query,
                     stint_status_t status);

//  Reads a whole file into memory, which the caller must free in any case. Returns
//  COMMAND_OK, or another exit code after an error message, for example if the file is
//  larger than a payload may be (64 MiB).
int command_read_file (int file, const char *name, stint_bytes_t *payload);

//  Writes these bytes into a file, and creates it if necessary. Returns false and sets
//  errno after an error.
bool command_write_file (const char *name, stint_bytes_t bytes);

//  Prints the result of a task to standard output, or the error of a failed task to
//  standard error. With --json, prints one line of JSON. Returns COMMAND_OK or
//  COMMAND_FAILED.
int command_print_result (const command_call_t *call, const stint_result_t *result);

//  Prints a line to standard output. Commands in it get these options, as in a hint.
void command_print_line (const char *format, ...) __attribute__ ((format (printf, 1, 2)));

//  Prints the outcome of a task as one line of JSON, with its place in its batch, if any.
//  If `file` is not null, the line contains this file name instead of the result. If
//  `input` is not null, the line ends with it.
void command_print_json_result (const stint_result_t *result, const char *file,
                                const stint_bytes_t *input);

//  Prints to standard error that a task has failed, and its error.
void command_print_failure (const stint_result_t *result);

//  Flushes standard output. Returns `code`, or COMMAND_DISK if the output could not be
//  written. Prints an error message if writing has failed, unless the reader has closed the
//  pipe.
int command_finish (int code);

#endif
