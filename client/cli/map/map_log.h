//  map_log: writes a line for each task of a map to a file, as GNU parallel does
//  SPDX-License-Identifier: MPL-2.0
//
//  The columns of the log file are separated by tabs. The first line has their names:
//
//      Seq         number of the task's input line
//      Host        worker of the last attempt; "-" if unknown
//      Starttime   start of this attempt, in seconds since 1970
//      JobRuntime  duration of this attempt in seconds
//      Send        size of the payload in bytes
//      Receive     size of the result in bytes
//      Exitval     exit code; -1 if there is none, for example after a cancellation
//      Signal      signal that has ended the program, or 0
//      Command     payload; if it is not a single line, "false" and a comment, so that a
//                  script that repeats failed commands runs nothing else

#ifndef CLIENT_MAP_LOG_H
#define CLIENT_MAP_LOG_H

#include "client/cli/map/reorder.h"

#include <stdio.h>

#define MAP_LOG_PAYLOAD_MAX ((size_t) 128 << 10)  //  Longest payload that is written

//  Opens and empties the file `name`, or no file if it is null. Returns COMMAND_OK, or
//  another exit code after an error message.
int map_log_open (FILE **file, const char *name);

//  Asks the broker to record when and where the tasks of a batch run. If the broker
//  refuses, the log file lacks the time and the place of attempts.
void map_log_begin (stint_client_t *client, uint64_t batch);

//  Writes the line of an ended task that has run, with the payload saved by reorder_keep.
//  Does nothing if no log file is open. Flushes the line.
void map_log_put (FILE *file, stint_client_t *client, const reorder_task_t *task);

//  Closes the log file, if any. Returns `code`, or COMMAND_DISK, after an error message, if
//  a line could not be written.
int map_log_close (FILE **file, int code);

#endif
