//  reach: logs when the broker is unreachable, once a minute, and when it answers again
//  SPDX-License-Identifier: MPL-2.0

#include "worker/exec/reach.h"
#include "common/net/stint_monitor.h"
#include "common/os/stint_log.h"
#include "worker/library/stint_worker_key.h"
#include <stdio.h>

#define FIRST_MS 3000   //  Time without an answer before the first line
#define ADVISE_MS 1000  //  The same if there is a remedy; a broker may be starting
#define AGAIN_MS 60000  //  Interval of further lines

reach_t
reach_new (void)
{
    return (reach_t){.deadline = REACH_NEVER};
}

void
reach_turn (reach_t *self, stint_worker_t *worker, int64_t now)
{
    if (stint_worker_connected (worker)) {
        if (self->lost)
            stint_log (STINT_LOG_INFO, "broker.answers",
                       stint_field_text ("endpoint", stint_worker_broker (worker)));
        self->lost = false;
        self->advised = false;
        self->deadline = REACH_NEVER;
        return;
    }
    if (stint_worker_denied (worker))
        return;  //  main.c reports this when the worker ends
    const char *hint = stint_worker_hint (worker);
    if (self->deadline == REACH_NEVER) {
        self->since = now;
        self->deadline = now + FIRST_MS;
    }
    if (*hint && !self->advised && self->deadline > self->since + ADVISE_MS)
        self->deadline = self->since + ADVISE_MS;
    if (now < self->deadline)
        return;
    self->lost = true;
    self->advised = *hint;
    self->deadline = now + AGAIN_MS;
    char text [STINT_HINT_MAX];
    snprintf (text, sizeof text, "%s", hint);
    stint_log (STINT_LOG_WARNING, "broker.unreachable",
               stint_field_text ("reason", stint_worker_error (worker)),
               *text ? stint_field_text ("do", text) : stint_field_end ());
}
