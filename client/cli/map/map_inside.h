//  map_inside: the state of a map, shared by the files that implement it
//  SPDX-License-Identifier: MPL-2.0
//
//  This header is private to command_map.c, which has the main loop, and the map_*.c files.
//  A function that sets `code`, after an error message, ends the main loop.

#ifndef CLIENT_MAP_INSIDE_H
#define CLIENT_MAP_INSIDE_H

#include "client/cli/call/follow.h"
#include "client/cli/call/map_group.h"
#include "client/cli/input/input.h"
#include "client/cli/local/map_local.h"
#include "client/cli/map/map_halt.h"
#include "client/cli/map/map_options.h"
#include "client/cli/map/map_output.h"
#include "client/cli/map/map_report.h"
#include "client/cli/map/map_resume.h"
#include "client/cli/map/map_split.h"
#include "client/cli/map/reorder.h"

typedef enum {
    FEED_MORE,   //  There may be more input, and there is room
    FEED_FULL,   //  No room for now
    FEED_LATER,  //  No input now
    FEED_END,    //  The input has ended
    FEED_STOP    //  An error has occurred; `code` is set
} feed_t;

typedef struct {
    command_call_t *call;    //  The parsed command line
    map_options_t *options;  //  Options of the command
    const char *group;       //  Group of the tasks
    map_local_t *local;      //  Broker and worker of --local; null without --local
    map_split_t *split;      //  Pieces of files as tasks; null without --split
    input_t *input;          //  Source of the tasks
    stint_batch_t *batch;    //  Batch of the tasks
    map_resume_t *resume;    //  Tasks of an earlier map; null if the batch has no name
    reorder_t *reorder;      //  Tasks in progress
    bool ordered;            //  Results are printed in the order of the input
    bool printed;            //  A result with any bytes was printed
    map_report_t *report;    //  Progress and failures on standard error
    map_output_t output;     //  Destination of the results
    stint_bytes_t task;      //  Task that was read but not pushed yet
    bool holds_task;         //  `task` has a task
    bool pushing;            //  The first new task is being pushed: see s_push_first
    bool latest;             //  No other client pushes to the batch
    uint64_t pushed;         //  Tasks that were pushed
    uint64_t ended;          //  Pushed tasks that have ended
    uint64_t failed;         //  Ended tasks that have failed; without given_up
    uint64_t failure;        //  Number of the last unsuccessful task; 0: none
    uint64_t old;            //  Place of the last result read for `resume`
    bool read;               //  All results for `resume` were read
    bool again;              //  The results were read twice, without a new one since
    uint64_t accepted;       //  Tasks that the broker had accepted at the last check
    map_group_t state;       //  State of the group at the last check
    uint64_t out;            //  Number of the last printed task
    uint64_t known;          //  Ended tasks of the batch at the last look for others
    int64_t looked_at;       //  Time of the last check
    int64_t moved_at;        //  When a task was last accepted or has ended
    int64_t away;            //  Since when the broker is away: see command_patient
    int call_ms;             //  Longest call of the library, so that the loop continues
    bool full_said;          //  The user was told that the group is full
    bool deserted_said;      //  The user was told why no task runs
    char note [90];          //  What the unfinished tasks wait for; "": one is running
    bool lost;               //  The batch is gone, or was begun with another input
    bool seals;              //  Seal the batch after the last task
    map_halt_t halt;         //  When to stop before the end
    int64_t halted_at;       //  When --halt last cancelled tasks; 0: not stopped
    uint64_t given_up;       //  Tasks cancelled by --halt
    int code;                //  Exit code of the program
    follow_after_t after;    //  Dependencies of the tasks
} map_t;

//  Handles a failed call of the library. Returns true, after a short wait, if the broker
//  may come back. Otherwise prints an error message and sets `code`. In map_look.c.
bool map_endure (map_t *self, stint_status_t status);

//  Pushes a limited number of tasks, as long as the input has tasks and the group has room.
//  map_feed and the next two functions are in map_feed.c.
feed_t map_feed (map_t *self);

//  Prints the error of an input. Returns COMMAND_INPUT.
int map_fail_input (const input_t *input);

//  Prints a warning that the input may be read differently than intended. `report` may be
//  null.
void map_say_note (const command_call_t *call, input_t *input, map_report_t *report);

//  Tells the user once that the group is full, and that the map waits for room. map_look
//  ends the wait if there is no progress. In map_look.c.
void map_say_full (map_t *self);

//  Reads results of tasks that ended before this map began. Returns false if there are no
//  more such results for now. map_fetch_old and the next two functions are in map_fetch.c.
bool map_fetch_old (map_t *self);

//  Fetches all new results. Waits up to wait_ms for the first result. Returns false if no
//  result is expected.
bool map_fetch (map_t *self, int wait_ms);

//  Prints each result as soon as the results of all earlier tasks are printed.
void map_let_out (map_t *self);

//  Stops the map when the condition of --halt is met. map_halt and the next three functions
//  are in map_stop.c.
void map_halt (map_t *self);

//  Prints the outcome of a map that --halt has stopped.
void map_say_halted (const map_t *self, const progress_counts_t *counts);

//  Returns true if results are missing whose reader has closed the pipe, as head does.
bool map_is_unread (const map_t *self);

//  Ends the tasks of a map that has stopped, if nobody can get their results or read how to
//  end them. Otherwise prints how many tasks continue.
void map_leave (map_t *self);

//  Sets the counts for the progress display. map_count and map_look are in map_look.c.
void map_count (const map_t *self, progress_counts_t *counts);

//  Checks the group once a second, finds out why there is no progress, and draws the
//  progress display.
void map_look (map_t *self);

#endif
