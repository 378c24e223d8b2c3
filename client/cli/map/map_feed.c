//  map_feed: pushes tasks from the input of a map while there is room
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/call/command_call.h"
#include "client/cli/map/map_batch.h"
#include "client/cli/map/map_inside.h"
#include "client/cli/map/map_log.h"
#include "client/shared/print/text.h"

#define PUSHES_MAX 1024  //  Tasks pushed before results are fetched again
#define LABEL_MOST 120   //  Characters of the text that describes a task

static feed_t
s_stop (map_t *self, int code)
{
    self->code = code;
    return FEED_STOP;
}

int
map_fail_input (const input_t *input)
{
    return command_fail (COMMAND_INPUT, input_advice (input), "%s", input_error (input));
}

void
map_say_note (const command_call_t *call, input_t *input, map_report_t *report)
{
    char text [INPUT_NOTE_SIZE];
    if (!input_note (input, text))
        return;
    if (report)
        map_report_hide (report);
    command_notice (call, "%s", text);
}

//  Records that the current task was pushed.

static feed_t
s_pushed (map_t *self)
{
    char label [REORDER_LABEL_SIZE];
    if (self->split)
        map_split_label (self->task, label);
    else
        text_first_line (self->task, LABEL_MOST, label, sizeof label);
    reorder_push (self->reorder, label, self->task.size);
    if (self->options->joblog && self->task.size <= MAP_LOG_PAYLOAD_MAX)
        reorder_keep (self->reorder, self->task);
    self->holds_task = self->pushing = false;
    self->pushed++;
    return FEED_MORE;
}

//  Pushes the first new task, and waits until the broker has accepted it. If an earlier map
//  was killed, some of its pushes may arrive only now. If pushes of the earlier map arrive
//  after this task, the broker refuses them. If they arrive before this task, the broker
//  refuses this task, and the map compares their payloads with its input.

static stint_status_t
s_push_first (map_t *self)
{
    stint_status_t status = STINT_OK;
    if (!self->pushing)
        status = stint_batch_push (self->batch, self->task);
    self->pushing = status == STINT_OK;
    if (status == STINT_OK)
        status = stint_batch_flush (self->batch);
    self->latest = status == STINT_OK;
    return status;
}

//  Ends the map because its input differs from the input that the batch was begun with.

static feed_t
s_differs (map_t *self, stint_status_t status)
{
    char where [INPUT_WHERE_SIZE];
    map_report_hide (self->report);
    self->lost = true;
    input_where (self->input, where);
    return s_stop (self, map_batch_differs (self->call, status, where));
}

static feed_t
s_push_task (map_t *self)
{
    bool known = self->resume && map_resume_knows (self->resume, self->pushed + 1);
    bool first = !known && !self->latest;
    stint_status_t status =
        known   ? map_resume_check (self->resume, self->pushed + 1, self->task)
        : first ? s_push_first (self)
                : stint_batch_push (self->batch, self->task);
    if (known && map_batch_is_other (status))
        return s_differs (self, status);
    if (first && status == STINT_ERR_TAKEN) {
        self->pushing = false;
        self->code = map_batch_again (self->call, &self->batch, self->resume);
        return self->code == COMMAND_OK ? FEED_MORE : FEED_STOP;
    }
    if (status == STINT_ERR_FULL) {
        map_say_full (self);
        return FEED_FULL;
    }
    if (status != STINT_OK) {
        self->lost = status == STINT_ERR_NOT_FOUND;
        return map_endure (self, status) ? FEED_FULL : FEED_STOP;
    }
    return s_pushed (self);
}

//  Returns true if --jobs allows no further task to run. With --local, the worker has this
//  limit. Tasks that an earlier map has pushed are not limited.

static bool
s_is_busy (const map_t *self)
{
    uint64_t most = self->options->local ? 0 : (uint64_t) self->options->jobs;
    bool known = self->resume && map_resume_knows (self->resume, self->pushed + 1);
    return most > 0 && !known && self->pushed - self->ended >= most;
}

feed_t
map_feed (map_t *self)
{
    for (size_t count = 0; count < PUSHES_MAX; count++) {
        if (reorder_full (self->reorder) || s_is_busy (self))
            return FEED_FULL;

        if (!self->holds_task) {
            switch (input_next (self->input, &self->task)) {
                case INPUT_LATER:
                    return FEED_LATER;
                case INPUT_END:
                    return self->resume && map_resume_tasks (self->resume) > self->pushed
                               ? s_differs (self, STINT_ERR_PENDING)
                               : FEED_END;
                case INPUT_FAULT:
                    map_report_hide (self->report);
                    return s_stop (self, map_fail_input (self->input));
                case INPUT_TASK:
                    self->holds_task = true;
                    map_say_note (self->call, self->input, self->report);
            }
        }
        feed_t feed = s_push_task (self);
        if (feed != FEED_MORE)
            return feed;
    }
    return FEED_MORE;
}
