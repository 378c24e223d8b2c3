//  map_check: refuses options of a map that would have no effect
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/map/map_check.h"

#include <string.h>

#include "client/cli/call/command_options.h"
#include "client/cli/call/follow.h"

#define BROKER "a permanent broker: stint-broker &"
#define RUNNING "stint group set GROUP max_running=N"
#define CLASH(option, other) option " does not work with " other

int
map_check_options (const command_call_t *call)
{
    const stint_terms_t *terms = &call->terms;
    bool after = call->after_tasks || call->after_batches;
    bool once = call->local && terms->max_attempts == 0;
    const command_mistake_t mistakes [] = {
        //  A detached map does not wait for results
        {call->detach && call->out, CLASH ("--out", "--detach"),
         "the results: stint batch wait NAME; stint result --batch NAME --out DIR"},
        {call->detach && call->joblog, CLASH ("--joblog", "--detach"),
         "the tasks: stint ls --batch NAME"},
        {call->detach && call->halt && strcmp (call->halt, "never") != 0,
         CLASH ("--halt", "--detach"), "use --max-failures N, which the broker enforces"},
        {call->detach && call->window > 0, CLASH ("--window", "--detach"), RUNNING},
        {call->detach && call->jobs > 0, CLASH ("--jobs", "--detach"), RUNNING},
        //  A temporary broker has no other tasks, groups or workers, and ends with the map
        {call->local && after, CLASH ("--after", "--local"), BROKER},
        {call->local && follow_wanted (call),
         CLASH ("--then, --else or --finally", "--local"),
         "as in: stint map --local ... && NEXT"},
        {call->local && terms->needs, CLASH ("--needs", "--local"), BROKER},
        {once && (terms->backoff > 0 || terms->backoff_max > 0),
         CLASH ("--backoff", "--local"),
         "tasks are tried once; more often with --attempts N"},
    };
    return command_check (call, mistakes, sizeof mistakes / sizeof *mistakes);
}
