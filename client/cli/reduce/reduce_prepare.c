//  reduce_prepare: the steps and the output of a mapreduce, before its first task
//  SPDX-License-Identifier: MPL-2.0

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/reduce/reduce_inside.h"

void
reduce_prepare (reduce_t *self, uint32_t partitions)
{
    const command_call_t *call = self->call;
    bool names = self->terms.named;
    self->terms.partitions = partitions;
    self->work = reduce_work_new (&self->plan, partitions);
    self->output = reduce_output_new (names ? REDUCE_PRINT_NAME : REDUCE_PRINT_RESULT,
                                      partitions, call->json);
    self->trials [REDUCE_MAP] =
        calloc (self->plan.count + 1, sizeof *self->trials [REDUCE_MAP]);
    self->trials [REDUCE_REDUCE] =
        calloc (partitions, sizeof *self->trials [REDUCE_REDUCE]);
    assert (self->trials [REDUCE_MAP] && self->trials [REDUCE_REDUCE]);
}

void
reduce_choose (reduce_t *self)
{
    const char *location =
        self->plan.count > 0 ? reduce_work_location (self->work, 0) : NULL;
    if (self->chosen)
        return;
    self->chosen = true;
    if (self->terms.named || self->call->json || self->options->batch || !location
        || access (location, R_OK) != 0)
        return;
    snprintf (self->out, sizeof self->out, "%.*s",
              (int) (strrchr (location, '/') - location), location);
    self->terms.out = self->out;
    reduce_output_set (self->output, REDUCE_PRINT_FILE);
}
