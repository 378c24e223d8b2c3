//  sim_check: describes the failure that ends a simulated world
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_check.h"

static const struct {
    const char *name;    //  One word, which scripts read
    const char *advice;  //  What to do about a failure
} s_kinds [SIM_KINDS] = {
    [SIM_PROMISE] = {"promise", "a promise to users is broken: fix the bug, and plant a "
                                "copy of it in tests/sim/mutants.table"},
    [SIM_AUDIT] = {"audit", "an audit has found inconsistent internal state: fix the code "
                            "that has changed this state"},
    [SIM_PREDICTION] = {"prediction",
                        "a prediction of policy has failed: fix the policy, or replace a "
                        "wrong check with a unit test on a fixed clock; add no exception"},
    [SIM_CRASHED] =
        {"crash",
         "the code has crashed, hung or failed an assertion: run this seed in a debugger"},
};

const char *
sim_kind_name (sim_kind_t kind)
{
    return s_kinds [kind].name;
}

const char *
sim_kind_advice (sim_kind_t kind)
{
    return s_kinds [kind].advice;
}

void
sim_failure_print (const sim_failure_t *self, uint64_t seed, FILE *out)
{
    fprintf (out, "sim: seed %lu fails: %s (%s): %s\n", seed, sim_kind_name (self->kind),
             self->rule, self->text);
}
