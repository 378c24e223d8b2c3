//  command_step: runs a command once for all attempts of a task, and keeps checkpoints
//  SPDX-License-Identifier: MPL-2.0
//
//  Both commands belong into the program of a task. They return only if they have a result
//  or have recorded a value; otherwise main.c ends the program (task_program.h). Signals
//  therefore stay blocked: a shell with a trap would go on after the end of this process.
//  The worker ends everything with SIGKILL after its grace period.

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/command_options.h"
#include "client/cli/call/step_answer.h"
#include "client/cli/input/typed.h"
#include "client/cli/local/task_program.h"
#include "client/cli/map/map_children.h"
#include "common/os/stint_children.h"
#include "common/os/stint_exit.h"
#include "common/os/stint_process.h"
#include "common/os/stint_write.h"
#include "common/proto/stint_pack.h"
#include "common/proto/stint_task_options.h"
#include "common/proto/stint_wire.h"
#include "common/text/stint_units.h"

#define READ_SIZE ((size_t) 64 << 10)
#define TOGETHER_MS 100  //  Time in which steps that wait at the same time begin

typedef struct {
    bool input;           //  --stdin
    bool once;            //  --at-most-once
    const char *map;      //  --map
    int64_t delay_ms;     //  --delay
    const char *at;       //  --at
    const char *zone;     //  --zone
    const char *message;  //  --message
    int64_t within_ms;    //  --within
    const char *other;    //  --default
} s_options_t;

#define OPTIONS_TYPE s_options_t

static const command_option_t s_options [] = {
    OPTION_SWITCH ("stdin", 0, input, "pass standard input to the command"),
    OPTION_SWITCH (
        "at-most-once", 0, once,
        "never run the command twice; an operator must resolve an unknown outcome"),
    OPTION_TEXT ("map", 0, map, "GROUP",
                 "run a child task in this group for each input line"),
    OPTION_TIME ("delay", 0, delay_ms, STINT_SPAN_MAX, "sleep for this duration"),
    OPTION_TEXT ("at", 0, at, "LINE",
                 "sleep until this cron expression matches, such as '0 9 * * mon'"),
    OPTION_TEXT (
        "zone", 0, zone, "ZONE",
        "time zone for --at: UTC (default), +02:00, or a name such as Europe/Berlin"),
    OPTION_TEXT ("message", 0, message, "NAME",
                 "wait for this message from stint send, and print it"),
    OPTION_TIME ("within", 0, within_ms, STINT_SPAN_MAX,
                 "timeout for --message (default: none)"),
    OPTION_TEXT ("default", 0, other, "VALUE",
                 "output to use if --message times out or a --map task fails"),
    OPTIONS_END,
};

typedef struct {
    command_call_t *call;        //  The parsed command line
    const s_options_t *options;  //  Options of the command
    stint_step_t step;           //  The step or checkpoint
    bool trial;                  //  $STINT_TASK_ID is 0: record nothing, and need no broker
    sigset_t before;             //  Signals that were blocked when this program started
} s_step_t;

static void
s_block_signals (void)
{
    sigset_t signals;
    sigemptyset (&signals);
    sigaddset (&signals, SIGINT);
    sigaddset (&signals, SIGTERM);
    sigaddset (&signals, SIGHUP);
    sigaddset (&signals, SIGPIPE);  //  Standard error has no reader if the worker has died
    sigprocmask (SIG_BLOCK, &signals, NULL);
}

//  Finds the attempt that this process belongs to, and connects to the broker. Returns an
//  exit code, after an error message unless it is COMMAND_OK.

static int
s_begin (s_step_t *self, command_call_t *call)
{
    int64_t task = 0, fence = 0;
    const char *command = call->command->name;
    const char *id = getenv ("STINT_TASK_ID");
    const char *attempt = getenv ("STINT_FENCE");
    *self = (s_step_t){
        .call = call, .options = call->options, .step = {.name = call->words [0]}};
    if (!id)
        return command_fail (COMMAND_USAGE,
                             "to try a program by hand: STINT_TASK_ID=0 ./program",
                             "%s: only for programs of tasks, which have $STINT_TASK_ID; "
                             "sudo, ssh and env -i remove it",
                             command);
    if (!stint_wire_name_valid (stint_bytes_of (call->words [0])))
        return command_fail (COMMAND_USAGE, "as in: stint step charge -- ./charge 42",
                             "%s: a name has 1 to %d of A-Z a-z 0-9 . _ -, and does not "
                             "begin with . or -",
                             command, STINT_GROUP_MAX);
    sigprocmask (SIG_BLOCK, NULL, &self->before);
    self->trial = !task_program_runs ();
    if (self->trial)
        return COMMAND_OK;
    s_block_signals ();
    if (!stint_units_parse_count (id, &task) || !attempt
        || !stint_units_parse_count (attempt, &fence) || task < 1 || fence < 1)
        return command_fail (COMMAND_USAGE, NULL,
                             "%s: $STINT_TASK_ID or $STINT_FENCE is invalid", command);
    self->step.task = (uint64_t) task;
    self->step.fence = (uint64_t) fence;
    return command_connect (call);
}

//  Prints a value. A reader that has closed the pipe, such as head, has had enough.

static int
s_print (const s_step_t *self, stint_bytes_t value)
{
    signal (SIGPIPE, SIG_IGN);
    task_program_count (false);
    int error = stint_write (STDOUT_FILENO, value.data, value.size);
    if (error && error != EPIPE)
        return command_fail (COMMAND_DISK, NULL, "cannot write to standard output: %s",
                             strerror (error));
    if (self->call->terminal && value.size > 0 && value.data [value.size - 1] != '\n')
        putchar ('\n');
    return COMMAND_OK;
}

//  ---------------------------------------------------------------------------------
//  Steps

//  Waits for output of the command, or returns false when its input has no writer any more.

static bool
s_input_stays (int output)
{
    struct pollfd files [] = {{.fd = STDIN_FILENO}, {.fd = output, .events = POLLIN}};
    while (poll (files, 2, -1) < 0 && errno == EINTR)
        continue;
    return files [0].revents == 0;
}

//  Reads all output of the command. Of more than STINT_PAYLOAD_MAX bytes, keeps only some,
//  but still more than this number.

static void
s_read_all (int file, bool piped, stint_writer_t *output)
{
    ssize_t got = 1;
    task_program_count (!piped);
    while (got > 0 || (got < 0 && errno == EINTR)) {
        if (piped && !s_input_stays (file)) {
            piped = false;
            task_program_count (true);
        }
        stint_writer_reserve (output, READ_SIZE);
        got = read (file, output->data + output->size, READ_SIZE);
        if (got > 0 && output->size <= STINT_PAYLOAD_MAX)
            output->size += (size_t) got;
    }
}

//  Runs the command with an empty input, unless --stdin is given. Returns its exit code.

static int
s_run (const s_step_t *self, stint_writer_t *output)
{
    pid_t pid;
    int ends [2];
    if (pipe2 (ends, O_CLOEXEC) != 0)
        return command_fail (COMMAND_FULL, NULL, "cannot make a pipe: %s",
                             strerror (errno));
    const stint_process_options_t child = {
        .fds = {self->options->input ? STINT_FD (-1) : STINT_FD_NULL, STINT_FD (ends [1])},
        .mask = &self->before};
    int error = stint_process_spawn (self->call->words + 1, &child, &pid);
    close (ends [1]);
    bool piped = self->options->input && lseek (STDIN_FILENO, 0, SEEK_CUR) < 0;
    if (!error)
        s_read_all (ends [0], piped, output);
    close (ends [0]);
    if (!error) {
        int code = stint_children_wait (pid);
        task_program_count (true);
        return code;
    }
    return command_fail (stint_process_exec_code (error), NULL, "cannot run %s: %s",
                         self->call->words [1], strerror (error));
}

//  Returns the exit code after the command of a step has failed. With --at-most-once, no
//  other attempt may run it, unless it says by its exit code that it has done nothing.

static int
s_give_up (s_step_t *self, int code)
{
    stint_status_t status = STINT_OK;
    if (!self->step.once)
        return code;
    if (code != STINT_EXIT_LATER)
        return step_answer_doubt (&self->step);
    do
        status = stint_client_undo_step (self->call->client, &self->step);
    while (step_answer_again (self->call, status));
    return status == STINT_OK ? code : step_answer_fail (self->call, &self->step, status);
}

//  Records the output of the command as the result.

static int
s_record (s_step_t *self, stint_bytes_t result)
{
    stint_status_t status = STINT_OK;
    if (result.size > STINT_PAYLOAD_MAX)
        return command_fail (
            COMMAND_INPUT, "write it to a file, and print the file's name",
            "the step \"%s\" has run, but its output has more than %zu MiB",
            self->step.name, STINT_PAYLOAD_MAX >> 20);
    if (self->trial)
        return COMMAND_OK;
    step_answer_allow (self->call, result.size);
    do
        status = stint_client_end_step (self->call->client, &self->step, result);
    while (step_answer_again (self->call, status));
    return status == STINT_OK ? COMMAND_OK
                              : step_answer_fail (self->call, &self->step, status);
}

static int
s_run_once (s_step_t *self)
{
    stint_bytes_t result = {NULL, 0};
    stint_status_t status = STINT_OK;
    if (!self->trial) {
        task_program_enter ();
        step_answer_allow (self->call, 0);
        do
            status = stint_client_begin_step (self->call->client, &self->step, &result);
        while (step_answer_again (self->call, status));
    }
    if (status != STINT_OK)
        return step_answer_fail (self->call, &self->step, status);
    if (self->step.recorded)
        return s_print (self, result);
    stint_writer_t output = {NULL, 0, 0};
    int code = s_run (self, &output);
    result = stint_writer_bytes (&output);
    code = code == 0 ? s_record (self, result) : s_give_up (self, code);
    if (code == COMMAND_OK)
        code = s_print (self, result);
    stint_writer_clear (&output);
    return code;
}

//  ---------------------------------------------------------------------------------
//  Steps that wait

//  Runs a task for each line of standard input. In a trial, each line is its own result.

static int
s_run_children (s_step_t *self)
{
    stint_bytes_t lines;
    stint_writer_t output = {NULL, 0, 0};
    int code = command_read_file (STDIN_FILENO, "standard input", &lines);
    if (code == COMMAND_OK && self->trial)
        stint_write_raw (&output, lines);
    else if (code == COMMAND_OK) {
        task_program_enter ();
        code = map_children_run (self->call, &self->step, self->options->map,
                                 self->options->other, lines, &output);
    }
    if (code == COMMAND_OK && !self->step.recorded)
        code = s_record (self, stint_writer_bytes (&output));
    if (code == COMMAND_OK)
        code = s_print (self, stint_writer_bytes (&output));
    stint_writer_clear (&output);
    free ((void *) (uintptr_t) lines.data);
    return code;
}

//  Asks the person who tries the program for a message. Without a terminal, or if the line
//  is empty, it is the default.

static int
s_wait_by_hand (const s_step_t *self)
{
    const s_options_t *options = self->options;
    char *line = NULL;
    size_t room = 0;
    stint_bytes_t value = stint_bytes_of (options->other ? options->other : "");
    FILE *terminal = options->message ? fopen ("/dev/tty", "re") : NULL;
    if (terminal) {
        fprintf (stderr, "message \"%s\": ", options->message);
        ssize_t size = getline (&line, &room, terminal);
        if (size > 1)
            value = (stint_bytes_t){(const uint8_t *) line, (size_t) size - 1};
        fclose (terminal);
    }
    int code = s_print (self, value);
    free (line);
    return code;
}

//  Prints the result of a wait that is over. Otherwise the program ends, and the broker
//  starts its task again later.

static int
s_wait (s_step_t *self)
{
    stint_bytes_t result;
    stint_status_t status;
    const command_call_t *call = self->call;
    const s_options_t *options = self->options;
    int64_t within_ms = options->within_ms > 0 ? options->within_ms : -1;
    const stint_wait_t wait = {
        .message = options->message,
        .until_ms = options->delay_ms > 0 ? options->delay_ms : within_ms,
        .line = options->at,
        .zone = options->zone,
        .other = stint_bytes_of (options->other ? options->other : "")};
    const char *warning = typed_zone_warning (options->zone, (int64_t) time (NULL) * 1000);
    if (warning)
        command_notice (call, "time zone \"%s\": %s", options->zone, warning);
    if (self->trial)
        return s_wait_by_hand (self);
    step_answer_allow (self->call, 0);
    do
        status = stint_client_wait_step (call->client, &self->step, &wait, &result);
    while (step_answer_again (self->call, status));
    if (status == STINT_OK)
        return s_print (self, result);
    if (status != STINT_ERR_PENDING)
        return step_answer_fail (self->call, &self->step, status);
    return STINT_EXIT_LATER;
}

static int
s_on_step (command_call_t *call)
{
    const s_options_t *options = call->options;
    s_step_t self;
    bool runs = call->count > 1;
    int ways = runs + (options->delay_ms > 0) + !!options->at + !!options->message
               + !!options->map;
    const command_mistake_t mistakes [] = {
        {ways == 0, "a command, --delay, --at, --message or --map is required",
         "as in: stint step charge -- ./charge 42      or  stint step pause --delay 3d"},
        {ways > 1, "choose a command, --map, --delay, --at or --message", NULL},
        {!options->message && options->within_ms > 0, "--within requires --message", NULL},
        {!options->message && !options->map && options->other,
         "--default requires --message or --map", NULL},
        {options->zone && !options->at, "--zone requires --at", NULL},
        {!runs && (options->input || options->once),
         "--stdin and --at-most-once require a command", NULL}};
    int code = command_check (call, mistakes, sizeof mistakes / sizeof mistakes [0]);
    if (code == COMMAND_OK)
        code = s_begin (&self, call);
    if (code != COMMAND_OK)
        return code;
    self.step.once = options->once && !self.trial;
    if (runs)
        return s_run_once (&self);
    code = options->map ? s_run_children (&self) : s_wait (&self);
    if (code == STINT_EXIT_LATER)  //  Let other waits begin before the program ends
        poll (NULL, 0, TOGETHER_MS);
    return code;
}

//  ---------------------------------------------------------------------------------
//  Checkpoints

static int
s_read_checkpoint (s_step_t *self)
{
    stint_bytes_t value;
    stint_status_t status;
    do
        status = stint_client_read_checkpoint (self->call->client, &self->step, &value);
    while (step_answer_again (self->call, status));
    return status == STINT_OK ? s_print (self, value)
                              : step_answer_fail (self->call, &self->step, status);
}

static int
s_write_checkpoint (s_step_t *self, stint_bytes_t value)
{
    stint_status_t status;
    step_answer_allow (self->call, value.size);
    do
        status = stint_client_write_checkpoint (self->call->client, &self->step, value);
    while (step_answer_again (self->call, status));
    return status == STINT_OK ? COMMAND_OK
                              : step_answer_fail (self->call, &self->step, status);
}

static int
s_on_checkpoint (command_call_t *call)
{
    s_step_t self;
    int code = s_begin (&self, call);
    if (code != COMMAND_OK || self.trial)
        return code;
    step_answer_allow (call, 0);
    if (call->count == 1)
        return s_read_checkpoint (&self);
    if (strcmp (call->words [1], "-") != 0)
        return s_write_checkpoint (&self, stint_bytes_of (call->words [1]));
    stint_bytes_t value;
    code = command_read_file (STDIN_FILENO, "standard input", &value);
    if (code == COMMAND_OK)
        code = s_write_checkpoint (&self, value);
    free ((void *) (uintptr_t) value.data);
    return code;
}

//  ---------------------------------------------------------------------------------
//  The commands

static const char s_step_text [] =
    "Runs COMMAND inside a task, records its output under NAME, and prints it.\n"
    "Later attempts get the recorded output without running the command again.\n\n"
    "    ref=$(stint step charge -- ./charge \"$card\")\n"
    "    stint step mail -- ./mail \"$user\" \"$ref\"\n\n"
    "If the command fails, the task's program exits immediately with the same code;\n"
    "\"||\" does not catch the failure. Step names must be unique within an\n"
    "attempt, so number the steps of a loop. Standard input is empty without\n"
    "--stdin, and output is limited to 64 MiB.\n\n"
    "A step can also wait for a time, a message or child tasks. The program exits\n"
    "and frees its worker, then starts again when the wait is over.\n\n"
    "    answer=$(stint step ok --message approval --within 7d --default no)\n"
    "    stint step pages --map page < urls > pages\n\n"
    "To test a program outside a worker, set STINT_TASK_ID=0: nothing is recorded.\n"
    "See stint-steps(7).\n";

const command_t command_step = {
    .name = "step",
    .arguments = "NAME -- COMMAND... | NAME",
    .summary = "run a command and record its output for later attempts",
    .text = s_step_text,
    .words_min = 1,
    .words_max = INT_MAX,
    .options = {{.rows = s_options}},
    .options_size = sizeof (s_options_t),
    .alone = true,
    .essential = true,
    .run = s_on_step,
};

static const char s_checkpoint_text [] =
    "Inside a task, saves VALUE under NAME; - reads the value from standard input.\n"
    "Without VALUE, prints the value saved by this or an earlier attempt, if any.\n\n"
    "    n=$(stint checkpoint line); n=${n:-1}\n"
    "    tail -n \"+$n\" urls | while read -r url; do\n"
    "        ./fetch \"$url\" < /dev/null; n=$((n + 1)); stint checkpoint line \"$n\"\n"
    "    done\n";

const command_t command_checkpoint = {
    .name = "checkpoint",
    .arguments = "NAME [VALUE|-]",
    .summary = "save or read a value that survives retries",
    .text = s_checkpoint_text,
    .words_min = 1,
    .words_max = 2,
    .alone = true,
    .essential = true,
    .run = s_on_checkpoint,
};
