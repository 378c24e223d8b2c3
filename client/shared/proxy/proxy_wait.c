//  proxy_wait: a take, a keep or an end that waits at a worker of the proxy
//  SPDX-License-Identifier: MPL-2.0

#include <stdlib.h>

#include "client/shared/proxy/proxy_worker.h"

void
proxy_wait_answer (proxy_wait_t *self, const proxy_answer_t *answer)
{
    proxy_fn *done = self->done;
    self->done = NULL;
    if (done)
        done (answer, self->argument);
}

void
proxy_wait_tell (proxy_wait_t *self, stint_status_t status, const char *error)
{
    static const char ended [] = "this attempt has ended: it has a result, its time has "
                                 "run out, or its task was cancelled";
    proxy_wait_answer (self, &(proxy_answer_t){status, error ? error : ended, "", NULL, 0});
}

void
proxy_wait_remove (proxy_wait_t *self, proxy_waits_t *list)
{
    if (self->worker && list == &self->worker->ends)
        self->worker->end_count--;
    TAILQ_REMOVE (list, self, link);
    stint_calls_forget (&self->call);
    free ((void *) (uintptr_t) self->item.body.data);
    free (self);
}
