//  post_health: tells an outage of a web application from the failure of one task; pure
//  SPDX-License-Identifier: MPL-2.0

#include "worker/post/post_health.h"

#define PROBE_MS 1000         //  Pause between two tasks in an outage, and shortest delay
#define PAUSE_AFTER 8         //  Deferred failures, besides one for each slot, before it
#define REFUSED_MS 5000       //  Time for which a 403 or 404 of one task is not final
#define COUNTED_MS 60000      //  Time for which a counted failure is evidence of an outage
#define REMEMBER_MS 600000    //  Time for which a task is remembered after its delay
#define FROZEN_PROBES 8       //  A frozen application gets a task after so many probes
#define BACKOFF_FIRST_MS 125  //  First pause of an overload
#define BACKOFF_MAX_MS 60000  //  Longest pause of an overload

static int64_t
s_min (int64_t one, int64_t other)
{
    return one < other ? one : other;
}

post_ticket_t
post_health_send (post_health_t *self)
{
    self->timeouts = 0;
    return (post_ticket_t){++self->sent, self->answered, self->down_probe != 0};
}

//  Records that the application has answered the request with this number.

static void
s_on_answer (post_health_t *self, uint64_t number)
{
    if (number <= self->answered)
        return;
    self->answered = number;
    self->deferred = 0;
    if (number > self->down_probe)
        self->down_probe = 0;
    if (number > self->silent_sent)
        self->silent_sent = 0;
}

//  ---------------------------------------------------------------------------------
//  Probes

static void
s_suspect (post_health_t *self, const post_event_t *event)
{
    self->suspects = !event->ticket.down;
    self->failed_sent = self->sent;
    self->failed_status = event->status;
}

bool
post_health_doubts (const post_health_t *self)
{
    return self->down_probe || self->silent_sent;
}

//  The baseline is renewed after each failure, because a deployment may have changed it.

bool
post_health_begin_probe (post_health_t *self, bool awaited)
{
    bool learns = self->answered > self->failed_sent
                  && self->baseline_probe <= self->failed_sent && !self->down_probe;
    if (self->probe || !(awaited || learns || self->suspects))
        return false;
    self->probe = ++self->sent;
    self->suspects = false;
    if (learns)
        self->baseline_probe = self->probe;
    return true;
}

static bool
s_shows_outage (const post_health_t *self, int status)
{
    if (!post_answer_is_proxy_status (status))
        return false;
    if (self->has_baseline)
        return status != self->baseline;
    return status == self->failed_status || self->down_probe;
}

bool
post_health_end_probe (post_health_t *self, int status)
{
    uint64_t probe = self->probe;
    bool timed_out = status == POST_HEALTH_TIMEOUT;
    self->probe = 0;
    if (probe <= self->failed_sent && !timed_out)
        return true;  //  The status may be from before or after the failure
    if (probe == self->baseline_probe) {
        self->has_baseline |= !timed_out;
        self->baseline = timed_out ? self->baseline : status;
    }
    else if (!timed_out && !s_shows_outage (self, status)) {
        if (self->down_probe)
            s_on_answer (self, probe);
    }
    else if (!self->down_probe && self->answered <= self->failed_sent)
        self->down_probe = probe;
    if (!timed_out)
        self->silent_sent = 0;
    self->timeouts = self->silent_sent ? self->timeouts + 1 : 0;
    return self->timeouts == 0 || self->timeouts >= FROZEN_PROBES;
}

//  ---------------------------------------------------------------------------------
//  Failed tasks

static post_failure_t *
s_find (post_health_t *self, uint64_t task, int64_t now)
{
    for (size_t at = 0; at < POST_HEALTH_TASKS; at++) {
        if (self->failures [at].task == task && self->failures [at].until > now)
            return &self->failures [at];
    }
    return NULL;
}

bool
post_health_knows (post_health_t *self, uint64_t task, int64_t now)
{
    return s_find (self, task, now) != NULL;
}

//  Returns true if the application has answered a request that began after a failure. An
//  earlier request proves nothing: an instance that shuts down finishes its requests.

static bool
s_is_disproved (const post_health_t *self, const post_failure_t *failure)
{
    return self->answered > failure->sent;
}

//  Adds a task. A full table replaces its last row, and not its oldest: otherwise tasks
//  that fail in turn would all be forgotten before their next failure.

static post_failure_t *
s_add (post_health_t *self, uint64_t task, int64_t now)
{
    post_failure_t *row = self->failures;
    while (row < self->failures + POST_HEALTH_TASKS - 1 && row->task && row->until > now)
        row++;
    *row = (post_failure_t){.task = task, .first_at = now, .sent = self->sent};
    return row;
}

//  The other tasks that have failed since the application last answered.

typedef struct {
    int64_t count;     //  Number of tasks
    int64_t first_at;  //  Time of the first failure
} s_outage_t;

static s_outage_t
s_outage (const post_health_t *self, uint64_t task, int status, int64_t now)
{
    s_outage_t outage = {.first_at = now};
    for (size_t at = 0; at < POST_HEALTH_TASKS; at++) {
        const post_failure_t *row = &self->failures [at];
        if (!row->task || row->task == task || row->until <= now || row->at_fault
            || s_is_disproved (self, row)
            || (row->counted && (row->status != status || now - row->last_at > COUNTED_MS)))
            continue;
        outage.count++;
        outage.first_at = s_min (outage.first_at, row->first_at);
    }
    return outage;
}

//  Defers a task. The broker sends deferred tasks before new ones, so the delay grows with
//  their number: tasks that all fail by themselves must not hide the rest of the backlog.

static post_decision_t
s_defer (post_health_t *self, post_failure_t *row, s_outage_t outage, int64_t now)
{
    post_decision_t decision = {.action = POST_DEFER, .delay_ms = PROBE_MS};
    decision.delay_ms += s_min ((now - outage.first_at) / 2, 2 * outage.count * PROBE_MS);
    row->until += decision.delay_ms;
    if (self->down_probe
        || (outage.count > 0 && ++self->deferred >= self->slots + PAUSE_AFTER))
        decision.pause_ms = PROBE_MS;
    return decision;
}

static post_decision_t
s_on_down (post_health_t *self, const post_event_t *event, int64_t now)
{
    s_outage_t outage = s_outage (self, event->task, event->status, now);
    post_failure_t *row = s_find (self, event->task, now);
    if (!row)
        row = s_add (self, event->task, now);
    bool again = event->ticket.answered > row->sent && !event->ticket.down;
    bool refused = post_answer_is_refusal (event->status);
    //  A task cannot make others get a 403 or 404, so these show a new outage
    row->at_fault |= again && !(refused && outage.count > 0);
    row->first_at = s_is_disproved (self, row) ? now : row->first_at;
    row->sent = self->sent;
    row->status = event->status;
    row->last_at = now;
    row->until = now + REMEMBER_MS;
    row->counted = false;
    if (event->ticket.down || (self->down_probe && !row->at_fault)
        || (outage.count > 0 && (refused || !again)))
        return s_defer (self, row, outage, now);
    if (!row->at_fault && !refused)
        return (post_decision_t){.action = POST_HOLD};
    if (!row->at_fault && now - row->first_at < REFUSED_MS)
        return s_defer (self, row, outage, now);
    row->counted = true;
    if (refused)  //  The task is dead, and a user may retry it
        row->until = row->at_fault ? now : now + COUNTED_MS;
    return (post_decision_t){.action = POST_COUNT};
}

//  An attempt that reaches its time limit counts, unless it was sent during an outage.

static post_decision_t
s_on_silence (post_health_t *self, const post_event_t *event, int64_t now)
{
    if (!self->silent_sent)
        self->silent_sent = self->sent;
    return event->ticket.down ? s_on_down (self, event, now)
                              : (post_decision_t){.action = POST_COUNT};
}

post_decision_t
post_health_release (post_health_t *self, uint64_t task, bool insists, int64_t now)
{
    post_failure_t *row = s_find (self, task, now);
    if (!row)
        return (post_decision_t){.action = POST_DEFER, .delay_ms = PROBE_MS};
    s_outage_t outage = s_outage (self, task, row->status, now);
    bool alone = s_is_disproved (self, row);
    if (!alone && (outage.count > 0 || self->down_probe))
        return s_defer (self, row, outage, now);
    row->counted = alone || insists;
    return (post_decision_t){.action = row->counted ? POST_COUNT : POST_HOLD};
}

//  ---------------------------------------------------------------------------------
//  Overload

//  Returns the pause after an answer that asks for fewer requests. The first one may be
//  meant for its task only, so Retry-After applies to the worker from the second task on.
//  Requests that began before the last pause do not prolong it.

static int64_t
s_back_off (post_health_t *self, const post_event_t *event)
{
    if (self->backoff_ms > 0 && event->ticket.number <= self->overload_sent)
        return self->backoff_ms;
    if (self->backoff_ms == 0)
        self->backoff_ms = BACKOFF_FIRST_MS;
    else if (event->task != self->overload_task)
        self->backoff_ms = s_min (
            event->delay_ms > 0 ? event->delay_ms : 2 * self->backoff_ms, BACKOFF_MAX_MS);
    self->overload_sent = self->sent;
    self->overload_task = event->task;
    return self->backoff_ms;
}

post_decision_t
post_health_judge (post_health_t *self, const post_event_t *event, int64_t now)
{
    post_decision_t decision = {.action = POST_COUNT};
    if (event->sign == POST_DOWN || event->sign == POST_SILENT)
        s_suspect (self, event);
    if (event->sign == POST_DOWN)
        return s_on_down (self, event, now);
    if (event->sign == POST_SILENT)
        return s_on_silence (self, event, now);
    if (event->sign == POST_OVERLOADED)
        decision.pause_ms = s_back_off (self, event);
    if (event->sign == POST_ALIVE && event->ticket.number > self->answered) {
        s_on_answer (self, event->ticket.number);
        if (event->ticket.number > self->overload_sent)
            self->backoff_ms = 0;
    }
    return decision;
}
