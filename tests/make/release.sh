#!/bin/bash
#  Runs all checks of a release that have not yet passed on this commit.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/make/release.sh       run by make release-check
#
#  After make test, three series of parts run at the same time, also after one has failed. Each part
#  writes its output to .build/release-check/COMMIT/PART.log, and leaves PART.passed beside it if
#  it succeeds.

set -uo pipefail
cd "$(dirname "$0")/../.." || exit

#  Each part is a target with its variables. CI=true makes a skipped test an error; the suites of
#  other projects in test-platforms and proof skip some of their own tests. A fix needs a new
#  commit and so repeats all parts, which is why those that go beyond CI come early.
ANALYSES=('lint CI=true' check)
PLATFORMS=(dist test-platforms)
TIERS=(
    test-fresh
    'test-'{clients,packages}' CI=true FULL=yes'
    'test-'{source,mutants,system,sanitize}' CI=true'
)

#  This part also builds the programs that the series share.
FIRST='test scenes CI=true'

#  A part that these variables have narrowed must not count as passed.
unset MAKEFLAGS MAKELEVEL CI MODE RAFT E2E ONLY PAGES MUTANT FUZZ SYSTEMS ARCHITECTURES
export -n SECONDS

is_unchanged ()
{
    [[ $(git rev-parse HEAD) = "$commit" && -z $(git status --porcelain) ]]
}

#  Runs make in a session of its own, with the caller's niceness. With autogroups, processor time is
#  divided among sessions, and nice only ranks the processes of one: see sched(7).
make_apart ()
{
    # shellcheck disable=SC2016
    env --default-signal=INT,QUIT setsid sh -c '
        [ ! -w /proc/self/autogroup ] || nice > /proc/self/autogroup
        exec make "$@"' sh "$@" &
    trap 'kill -- -$!; exit 1' INT TERM HUP
    wait $!
    local code=$?
    trap - INT TERM HUP
    return $code
}

#  Runs the parts that have not passed, one after the other: run_series PART...
run_series ()
{
    local part words name began
    for part; do
        read -ra words <<< "$part"
        name=${words[0]} began=$SECONDS
        if [ -e "$results/$name.passed" ]; then
            echo "ok      $name: passed before on this commit"
            continue
        fi
        echo "        make $part > $results/$name.log"
        if make_apart "${words[@]}" > "$results/$name.log" 2>&1 < /dev/null; then
            is_unchanged || { echo "release-check: the sources changed during make $name"; exit 1; }
            touch "$results/$name.passed"
            echo "ok      $name: $((SECONDS - began)) s"
        else
            echo "FAILED  $name: $((SECONDS - began)) s"
            tail -n 20 "$results/$name.log" | sed 's/^/    /'
        fi
    done
}

#  The analyses have no time limits, so they can take the processor time that the tests leave.
#  Otherwise they delay test-platforms, which ends last and leaves a processor idle.
prove_and_analyze ()
{
    run_series proof
    renice -n 19 -p "$BASHPID" > /dev/null
    run_series "${ANALYSES[@]}"
}

commit=$(git rev-parse HEAD) || exit
is_unchanged || { echo 'release-check: commit or remove the changes that git status lists'; exit 1; }
results=.build/release-check/$commit
mkdir -p "$results"
run_series "$FIRST"

#  Unlike background jobs, the parts of a pipeline end with Ctrl-C.
{
    prove_and_analyze >&3 | run_series "${PLATFORMS[@]}" >&3 | run_series "${TIERS[@]}"
} 3>&1

parts=("$FIRST" "${PLATFORMS[@]}" proof "${ANALYSES[@]}" "${TIERS[@]}") failed=''
for name in "${parts[@]%% *}"; do
    [ -e "$results/$name.passed" ] || failed+=" $name"
done
[ -z "$failed" ] || { echo "release-check: FAILED:$failed; the next run repeats only these"; exit 1; }
echo "release-check: ok: all ${#parts[@]} parts have passed on $commit"
