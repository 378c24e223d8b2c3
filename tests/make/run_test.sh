#!/bin/bash
#  Tests the runner and the waits of scene.sh, with scripts that pass, fail, skip and hang.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: source
#  shellcheck disable=SC2016

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh run_test
unset CI KEEP
mkdir -p "$home/.build/release"
cp --parents tests/{run.sh,run.py,timing.py,cache.sh,tools.sh,e2e/scene.sh} "$home"
ln -s "$bin"/stint{,-broker,-worker} "$home/.build/release"
cd "$home" || exit

#  Runs one script, and expects an exit code, the numbers of passed, failed and skipped tests, and
#  a message: runs SCRIPT CODE 'N N N' PATTERN
runs ()
{
    printf '#  Tier: main\n%s\n' "$1" > tests/e2e/e2e_one.sh
    says "$4" tests/run.sh main || fail "$1: no '$4' in: $(cat said)"
    [ "$code" -eq "$2" ] || fail "$1: exit code $code"
    [ "$(sed -n '$s/ passed,\(.*\) failed,\(.*\) skipped$/\1\2/p' said)" = "$3" ] || fail "$1: $(cat said)"
}

in_scene='. tests/e2e/scene.sh one;'
runs 'echo fine' 0 '1 0 0' '^ok .*fine'
runs 'exit 3' 1 '0 1 0' 'exit code 3'
runs 'echo "unit: 7 passed, 2 failed, 1 skipped"' 1 '7 2 1' '^FAILED'
runs 'echo "0 passed, 0 failed, 0 skipped"' 1 '0 1 0' '^FAILED'
runs 'echo "ERROR: leak" > "${ASAN_OPTIONS#*=}.1"' 1 '0 1 0' 'sanitizer report'
runs "$in_scene skip_check 'no disk'" 0 '1 0 1' '^skipped e2e_one: no disk'
CI=true runs "$in_scene skip_check 'no disk'" 1 '1 0 1' 'a skipped test is an error'
runs "$in_scene skip 'no disk'" 1 '0 0 1' '^skipped e2e_one: no disk'
runs '#  Needs: history' 1 '0 0 1' 'needs a clone'
TEST_TIMEOUT=1 runs 'sleep infinity' 1 '0 1 0' 'hung'
runs "$in_scene TEST_TIMEOUT=1 await never false" 1 '0 1 0' 'not within 1 s: never'
runs "$in_scene begin_watched server false; await never false" 1 '0 1 0' 'server exited with 1 before: never'
runs "$in_scene begin client true; await_from \$last never false" 1 '0 1 0' 'ended before: never'

#  A script inherits neither variables nor ignored signals, and leaves nothing behind
trap '' USR1
STINT_KEY_FILE=key runs 'echo "[$STINT_KEY_FILE$(trap -p USR1)]"' 0 '1 0 0' '\[\]$'
runs 'setsid sleep infinity & until [ "$(cat /proc/$!/comm)" = sleep ]; do :; done
    echo "$! $(mktemp -d)" > left' 0 '1 0 0' '^ok'
read -r pid folder < left
await 'the runner kills the process that a script has left' has_ended "$pid"
[ ! -e "$folder" ] || fail 'the folder of a script stays'

says 'e2e_one is in make test-main' tests/run.sh system --only one || fail 'no hint about the tier'
[ "$code" -eq 1 ] || fail 'an empty selection passes'

#  The scripts of platforms run only on request, and one at a time
mkdir tests/platforms
printf '#  Tier: platforms\nmkdir busy && sleep 0.2 && rmdir busy\n' |
    tee tests/platforms/large_{1,2}.sh > /dev/null
says 'large_1 is in make test-platforms' tests/run.sh all --only large || fail '"all" has the platforms'
says '^2 passed, 0 failed' tests/run.sh platforms --jobs 2 || fail "platforms: $(cat said)"

#  Scripts start in the order of the table, after those that it lacks, and their times are recorded
for name in a_short b_long c_new; do
    printf '#  Tier: system\necho %s >> order\n' $name > tests/e2e/$name.sh
done
echo '"$PYTHON" -c "while __import__(\"time\").process_time() < 1: pass"' >> tests/e2e/a_short.sh
printf 'a_short 9 500\nb_long 10 0\n' > tests/times.table
tests/run.sh system --jobs 1 > said || fail "the order: $(cat said)"
[ "$(xargs < order)" = 'c_new b_long a_short' ] || fail "the scripts start as $(xargs < order)"
grep -A 1 'most processor time' said | grep -q ' s  a_short$' || fail "the largest: $(cat said)"
grep -qE '^a_short +[1-9][0-9]* +[1-9]$' .build/release/times.table || fail 'no times are recorded'
grep -q '^e2e_one ' .build/release/times.table || fail 'the times of other tiers are lost'

: > tests/e2e/e2e_two.sh
says 'e2e_two.sh: .*Tier' tests/run.sh main || fail 'a script without a tier is ignored'

echo 'counts, skips, hangs, dead processes, the order, the environment and the clean-up'
