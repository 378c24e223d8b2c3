#!/bin/bash
#  Runs all checks of a release that have not yet passed on this commit.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/make/release.sh       run by make release-check
#
#  The parts run one after the other, also after one has failed. Each writes its output to
#  .build/release-check/COMMIT/PART.log, and leaves PART.passed beside it if it succeeds.

set -uo pipefail
cd "$(dirname "$0")/../.." || exit

#  Each part is a target with its variables. CI=true makes a skipped test an error; the suites of
#  other projects in test-platforms and proof skip some of their own tests. A fix needs a new
#  commit and so repeats all parts, which is why those that go beyond CI come early.
PARTS=(
    'test CI=true'
    'test-'{clients,packages}' CI=true FULL=yes'
    'lint CI=true'
    check dist test-platforms test-fresh
    'test-'{source,mutants,system,sanitize}' CI=true'
    proof
)

#  A part that these variables have narrowed must not count as passed.
unset MAKEFLAGS MAKELEVEL CI MODE RAFT E2E ONLY PAGES MUTANT FUZZ SYSTEMS ARCHITECTURES
export -n SECONDS

is_unchanged ()
{
    [[ $(git rev-parse HEAD) = "$commit" && -z $(git status --porcelain) ]]
}

commit=$(git rev-parse HEAD) || exit
is_unchanged || { echo 'release-check: commit or remove the changes that git status lists'; exit 1; }
results=.build/release-check/$commit
mkdir -p "$results"
failed=''
for part in "${PARTS[@]}"; do
    read -ra words <<< "$part"
    name=${words[0]} began=$SECONDS
    if [ -e "$results/$name.passed" ]; then
        echo "ok      $name: passed before on this commit"
        continue
    fi
    echo "        make $part > $results/$name.log"
    if make "${words[@]}" > "$results/$name.log" 2>&1 < /dev/null; then
        is_unchanged || { echo "release-check: the sources changed during make $name"; exit 1; }
        touch "$results/$name.passed"
        echo "ok      $name: $((SECONDS - began)) s"
    else
        failed+=" $name"
        echo "FAILED  $name: $((SECONDS - began)) s"
        tail -n 20 "$results/$name.log" | sed 's/^/    /'
    fi
done
[ -z "$failed" ] || { echo "release-check: FAILED:$failed; the next run repeats only these"; exit 1; }
echo "release-check: ok: all ${#PARTS[@]} parts have passed on $commit"
