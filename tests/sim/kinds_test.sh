#!/bin/bash
#  Tests that the simulator reports each failure with its kind: see sim_check.h.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: mutants
#  Needs: cluster
#
#  The linker plants the bugs around functions of the core, so this test quotes no line of the
#  sources and needs no particular seed. The variable BUG chooses a bug.

set -euo pipefail
cd "$(dirname "$0")/../.."
home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT

cat > "$home/bugs.c" << 'END'
#include "broker/core/query/explain.h"
#include "tests/sim/sim_run.h"

#include <signal.h>
#include <stdlib.h>

#define BUG(name) (strcmp (getenv ("BUG"), name) == 0)
#define WRAP(function) __typeof__ (function) __real_##function, __wrap_##function

WRAP (core_run);
WRAP (explain_task);
WRAP (sim_live);

bool
__wrap_core_run (core_t *core, int64_t now, effects_t *out)
{
    assert (!BUG ("assert"));
    if (BUG ("signal") || BUG ("killed"))
        raise (BUG ("signal") ? SIGSEGV : SIGKILL);
    bool more = __real_core_run (core, now, out);
    for (size_t at = 0; at < out->count; at++) {
        reply_t *reply = &out->replies [at];
        if (reply->command == STP_TASK && BUG ("wrong-time-limit"))
            reply->limit_ms++;
        if (reply->command == STP_TASK && BUG ("wrong-counter"))
            core->groups.groups.pool [reply->group].cancellations++;
    }
    return more;
}

uint32_t
__wrap_explain_task (core_t *core, const right_t *asker, int64_t now, uint32_t slot)
{
    return BUG ("no-reason") ? 0 : __real_explain_task (core, asker, now, slot);
}

//  A "mixed" world has eight acts, and always breaks the same rule. The check is a promise
//  if the seed is odd and the first act remains, and otherwise a prediction.
bool
__wrap_sim_live (sim_t *world, const sim_plan_t *plan)
{
    if (!BUG ("mixed"))
        return __real_sim_live (world, plan);
    world->acts [0] = 8;
    bool promise = plan->seed % 2 && !(world->muted [0][0] & 1);
    sim_fail (world, promise ? SIM_PROMISE : SIM_PREDICTION, "S9", "mixed");
    return false;
}
END

make -s -f Makefile -f - PACKAGES= B="$(realpath --relative-to=. "${STINT_BIN:-.build/release}")" \
    FOLDER="$home" with-bugs << 'END'
with-bugs: ; $(CC) $(COMPILE) $(LINK) -pie -o $(FOLDER)/sim $(FOLDER)/bugs.c $(SIM) $(PURE) \
    -Wl,--wrap=core_run,--wrap=explain_task,--wrap=sim_live $(LIB_LIBS)
END

fail ()
{
    tail -n 5 "$home/output"
    echo "kinds: FAILED: $*"
    exit 1
}

#  Runs the simulator, which must fail: simulate BUG OPTION...
simulate ()
{
    local status=0
    BUG=$1 "$home/sim" --processes 1 --seed 1 "${@:2}" > "$home/output" 2>&1 || status=$?
    [ "$status" -eq 1 ] || fail "$1 has the exit code $status"
}

#  Expects a line in the last output: shows PATTERN
shows ()
{
    grep -qE "$1" "$home/output" || fail "no line matches $1"
}

while read -r bug words; do
    simulate "$bug" --mutant --seeds 100
    shows "^[0-9]+ $words "
done << 'END'
wrong-time-limit corrupted S2 promise
wrong-counter otherwise S11 audit
no-reason otherwise L5 prediction
assert otherwise assert crash
signal otherwise signal crash
killed otherwise exit crash
END

simulate assert --seeds 100
shows '^sim: seed [0-9]+ fails: crash \(assert\): '
shows 'promise 0, audit 0, prediction 0, crash 1;'

#  Shrinking keeps the act without which the failure has another kind
simulate mixed
shows 'made shorter to 1 acts'
shows '^sim: seed 1 fails: promise \(S9\): '
shows '^sim: a promise .*: fix the bug'

simulate mixed --seed 2
shows '^sim: a prediction .* unit test .* no exception'

simulate mixed --seeds 5 --processes 2 --go-on
shows '^sim: seed 4 fails: prediction '
shows '^sim: FAILED: .* promise 3, audit 0, prediction 2, crash 0;'

echo 'kinds: ok'
