//  map_log: writes a line for each task of a map to a file, as GNU parallel does
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/map/map_log.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "client/cli/call/command_call.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/ending.h"

int
map_log_open (FILE **file, const char *name)
{
    *file = name ? fopen (name, "we") : NULL;
    if (name && !*file)
        return command_fail (COMMAND_DISK, NULL, "cannot write %s: %s", name,
                             strerror (errno));
    if (*file)
        fputs (
            "Seq\tHost\tStarttime\tJobRuntime\tSend\tReceive\tExitval\tSignal\tCommand\n",
            *file);
    return COMMAND_OK;
}

void
map_log_begin (stint_client_t *client, uint64_t batch)
{
    stint_bytes_t map;
    stint_client_query (client, &(stint_query_t){.what = "runs", .batch = batch}, &map);
}

//  Time and place of the last attempt of a task.

typedef struct {
    char worker [80];  //  Name of the worker; "-" if unknown
    double start;      //  Start time in seconds since 1970
    double ran;        //  Duration in seconds
} s_run_t;

//  Asks the broker for the last attempt of a task. Returns false if no attempt is known.

static bool
s_ask (stint_client_t *client, uint64_t task, s_run_t *run)
{
    stint_query_t query = {.what = "runs", .task = task};
    stint_bytes_t map;
    stint_bytes_t last;
    struct timespec now;
    *run = (s_run_t){.worker = "-"};
    if (stint_client_query (client, &query, &map) != STINT_OK)
        return false;
    clock_gettime (CLOCK_REALTIME, &now);
    stint_bytes_t attempts = answer_elements (map, FIELD_PAST);
    if (!answer_next (&attempts, &last))
        return false;
    while (attempts.size > 0)
        last = answer_take (&attempts);
    answer_text (last, FIELD_WORKER, run->worker, sizeof run->worker);
    run->start = (double) now.tv_sec + (double) now.tv_nsec / 1e9
                 - (double) answer_number (last, FIELD_BEGAN) / 1000;
    run->ran = (double) answer_number (last, FIELD_RAN) / 1000;
    return true;
}

//  Writes the payload as a command if it is a single line of text, otherwise a comment.

static void
s_put_command (FILE *file, const reorder_task_t *task)
{
    bool plain = task->payload.size == task->size;
    for (size_t at = 0; at < task->payload.size && plain; at++)
        plain = (task->payload.data [at] >= 0x20 && task->payload.data [at] != 0x7f)
                || task->payload.data [at] == '\t';
    if (plain)
        fwrite (task->payload.data, 1, task->payload.size, file);
    else
        fprintf (file, "false # no single line: stint show %" PRIu64 " --payload FILE",
                 task->id);
    putc ('\n', file);
}

void
map_log_put (FILE *file, stint_client_t *client, const reorder_task_t *task)
{
    s_run_t run;
    if (!file || (!s_ask (client, task->id, &run) && task->state == STINT_CANCELLED))
        return;
    bool done = task->state == STINT_DONE;
    int signal = done ? -1 : ending_number (task->result, "signal ");
    int code = done || signal > 0 ? 0 : ending_number (task->result, "exit ");
    fprintf (file, "%" PRIu64 "\t%s\t%10.3f\t%10.3f\t%zu\t%zu\t%d\t%d\t", task->number,
             run.worker, run.start, run.ran, task->size, done ? task->result_size : 0, code,
             signal > 0 ? signal : 0);
    s_put_command (file, task);
    fflush (file);
}

int
map_log_close (FILE **file, int code)
{
    if (!*file)
        return code;
    bool failed = ferror (*file) != 0;
    failed |= fclose (*file) != 0;
    *file = NULL;
    return failed
               ? command_fail (COMMAND_DISK, NULL, "cannot write to the file of --joblog")
               : code;
}
