//  command: types that the commands of the program stint share
//  SPDX-License-Identifier: MPL-2.0
//
//  Each command has a file command_NAME.c, which ends in its row for the table of commands:
//  its name, help, options, and the function that runs it. Commands print results to
//  standard output, and messages to standard error. An error message is one line, "stint:
//  what, where", followed by an indented line with a command that may help.

#ifndef CLIENT_COMMAND_H
#define CLIENT_COMMAND_H

#include "client/cli/call/command_wish.h"
#include "client/cli/call/exit_codes.h"
#include "client/library/stint_client.h"
#include "common/config/stint_option.h"
#include "common/net/stint_endpoint.h"

#define COMMAND_TABLES 4  //  Limit of option tables for a command

//  One more than a task may have, so that the library refuses it
#define COMMAND_META_MAX 17

//  The values of --meta, each of them NAME=VALUE.
typedef struct {
    const char *list [COMMAND_META_MAX];  //  In the order of the command line
    int count;                            //  Number of values
} command_meta_t;

//  An option of a command. The value of the option is stored in command_call_t at `offset`.

typedef struct {
    stint_option_t row;  //  Name, type and help of the option; `path` is null
    size_t offset;       //  Offset of the property, as in offsetof (command_call_t, window)
} command_option_t;

//  One call of the program: the parsed command line. All texts in it are borrowed from the
//  command line.

typedef struct command command_t;

typedef struct {
    const command_t *command;  //  The command; null if none was named

    const char *broker;    //  --broker: the broker's endpoint; null if not given
    const char *key_file;  //  --key-file; null if not given
    int64_t timeout_ms;    //  --timeout; 0 if not given
    bool json;             //  --json
    bool quiet;            //  --quiet: no progress, no notices
    bool verbose;          //  --verbose
    const char *color;     //  --color: auto, always or never
    bool help;             //  --help
    bool version;          //  --version

    bool wait;                   //  push: --wait
    const char *file;            //  push: --file
    stint_terms_t terms;         //  push, map: options of the new tasks
    command_meta_t meta;         //  push, map, run, schedule: --meta
    const char *after_tasks;     //  push, map: --after
    const char *after_batches;   //  push, map: --after-batch
    const char *follow_success;  //  push, map: --then
    const char *follow_failure;  //  push, map: --else
    const char *follow_any;      //  push, map: --finally
    int64_t max_failures;        //  map: --max-failures; -1 if not given
    const char *halt;            //  map: --halt
    bool detach;                 //  map: --detach
    bool files;                  //  map: --files
    bool null;                   //  map: --null
    bool numbers;                //  True for the command array, whose tasks are numbers
    bool csv;                    //  map: --csv
    bool header;                 //  map: --header
    const char *separator;       //  map: --separator
    int64_t split;               //  map: --split; 0 if not given
    bool at_worker;              //  map: --at-worker
    bool unordered;              //  map: --unordered
    int64_t window;              //  map: --window
    const char *joblog;          //  map: --joblog
    bool local;                  //  map: --local
    int64_t jobs;                //  map: --jobs
    const char *out;             //  map: --out
    bool input;                  //  run, step: --stdin
    const char *folder;          //  run: --dir
    const char *variables;       //  run: --env
    bool follow;                 //  logs: --follow
    bool output;                 //  logs: --output
    bool watch;                  //  status: --watch
    const char *why;             //  group, batch, retry, drop: --reason
    const char *zone;            //  schedule, step: --zone
    const char *missed;          //  schedule: --missed
    const char *state;           //  ls, cancel, retry, drop: --state
    int64_t limit;               //  ls: --limit
    int64_t after;               //  ls: --after

    int64_t holders;      //  lock: --count
    int64_t patience_ms;  //  lock: --wait
    int64_t delay_ms;     //  lock: --delay
    bool at_once;         //  lock: --no-wait

    key_wish_t key;  //  key: all options of this command

    reduce_wish_t reduce;  //  mapreduce: options that only this command has

    step_wish_t step;  //  step, retry: options about steps

    bool check;  //  backup: --check

    const char *group;       //  cancel, retry, drop: --group
    const char *batch;       //  --batch of push, map, ls, result, cancel, retry and drop
    const char *error_like;  //  --error-like
    bool dry_run;            //  --dry-run
    const char *payload;     //  show: --payload
    bool running;            //  group purge: --running
    bool settings;           //  export: --settings
    bool results;            //  export: --results
    bool forget_steps;       //  export: --without-steps
    watch_wish_t watch_for;  //  alerts, notify, top: all options of these commands
    mark_wish_t mark;        //  seen, note, maintenance: all options of these commands

    char **words;  //  Arguments after the name of the command
    int count;     //  Number of these arguments

    stint_endpoint_t endpoint;  //  Endpoint of the broker, and the source of this endpoint
    stint_client_t *client;     //  Null until command_connect
    int keeper;                 //  Pipe that breaks when the broker of --local ends; or 0
    bool terminal;              //  Standard output is a terminal
    bool colored;               //  Standard output may have colours
} command_call_t;

//  Runs a command and returns the exit code.
typedef int (command_fn) (command_call_t *call);

//  A command: a row of the table in command_table.h. The row of a command determines which
//  options and arguments it accepts, and its help.

struct command {
    const char *name;       //  "push"
    const char *arguments;  //  "GROUP [PAYLOAD|-]"; null: no arguments
    const char *summary;    //  One line for the list of commands
    const char *text;       //  Further lines for the command's own help; may be null
    void (*list) (void);    //  Prints a list after `text`; may be null
    const char *timeout;    //  Help of --timeout; null: the time for each answer
    int words_min;          //  Fewest arguments
    int words_max;          //  Most arguments
    const command_option_t *options [COMMAND_TABLES];  //  Options of the command
    bool takes_program;  //  The arguments are a command line: do not read options in it
    bool alone;          //  It needs no broker, or connects by itself
    bool essential;      //  If it fails in a task, the program of the task ends, too
    command_fn *run;     //  Runs the command
};

#endif
