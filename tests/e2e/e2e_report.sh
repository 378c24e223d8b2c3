#!/bin/bash
#  Tests messages about failed tasks, groups without workers, and interrupted maps.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_report
. tests/e2e/patience.sh

#  Expects a matching line in a log: told FILE PATTERN
told ()
{
    grep -qE -- "$2" "$home/$1" || fail "nobody says $2 in: $(cat "$home/$1")"
}

start_broker --ephemeral

#  No worker serves the group: waiting commands must say so, and continue to wait
begin push "$bin/stint" push nobody x --wait
push=$last
begin run stint run -g nobody ls
begin map stint map nobody tests/e2e/scene.sh
map=$last
for name in push run map; do
    await "$name tells that there is no worker" grep -q 'group "nobody" waits: no worker serves the group' "$home/$name.log"
done
has_ended "$push" && fail 'it does not wait any more'

#  A worker is there, but its program is not
begin_watched broken stint-worker broken --name 'broken one' --exec "$home/missing"
await 'the worker connects' is_connected 'broken one'
begin unable stint map broken tests/e2e/scene.sh
await 'map tells that the program is missing' \
    grep -q 'group "broken" waits: worker broken one .* cannot run its program: .*missing' "$home/unable.log"

#  An interrupted map names its batch, and the commands to continue
kill -INT "$map"
end "$map"
told map.log 'tasks continue at the broker$'
told map.log 'cancel: stint batch cancel nobody/batch-[0-9a-f]+$'
stint -q group set odd max_attempts=1 || fail 'no group'

#  Equal errors are shown once, of a traceback the exception, and the newest come first
cat > "$home/odd" <<END
mended=$home/mended
END
cat >> "$home/odd" <<'END'
read -r number
[ -e "$mended" ] && exec echo "$number is fine"
[ $((number % 2)) = 0 ] || { echo 'it is odd'; exit 1; } >&2
[ "$number" != 50 ] || {
    printf 'Traceback (most recent call last):\n  File "f.py", line 1\nValueError: fifty\n'
    exit 1
} >&2
END
begin_watched odd stint-worker odd --slots 4 --exec "sh '$home/odd'"
await 'the worker connects' says odd stint worker list
seq 100 | stint map odd --batch numbers > "$home/out" 2> "$home/talk"
[ "$(wc -l < "$home/out")" = 49 ] || fail "not a line for each result: $(wc -l < "$home/out")"
told talk '51 of 100 tasks failed'
told talk '^  task [0-9]+ +50 +1 attempt +ValueError: fifty$'
told talk 'and 47 more with the same error$'
[ "$(wc -l < "$home/talk")" -lt 14 ] || fail "too much is told: $(cat "$home/talk")"
stint ls odd --state dead --limit 40 > "$home/out" 2> "$home/talk" || fail 'no list of dead tasks'
told out 'INPUT +ERROR$'
told out '99 +exit 1: it is odd$'
told talk '11 older ones: add --limit 51$'
awk 'NR > 1 { print $1 }' "$home/out" | sort -C -n -r || fail "not the newest first: $(cat "$home/out")"

#  After a map without a name only the failed tasks remain. The commands in its message must
#  work as printed
seq 10 | stint map odd > "$home/out" 2> "$home/talk" && fail 'it is well though tasks failed'
pasted ()
{
    sed -n "s/^.*$1: \(stint .*\)$/\1/p" "$home/talk"
}
look=$(pasted list) again=$(pasted retry) results=$(pasted 'and then')
eval "$look" > "$home/out" || fail "it cannot be looked at with: $look"
told out '^ *[0-9]+ +.* 9 +exit 1: it is odd$'
eval "${look% --state dead} --json" > "$home/out"
[ "$(wc -l < "$home/out")" = 5 ] || fail "not what failed is left: $(cat "$home/out")"
touch "$home/mended"
eval "$again" 2> "$home/retried" || fail "they cannot be tried again with: $again"
told retried '^stint: retried 5 tasks of odd/batch-[0-9a-f]+$'
eval "$results" > "$home/out" 2> "$home/results" || fail "$results: $(cat "$home/results")"
told results 'the other 5 results were collected before$'
[ "$(cat "$home/out")" = "$(printf '%s is fine\n' 1 3 5 7 9)" ] || fail "$results: $(cat "$home/out")"

echo 'who waits for nothing, stops or fails is told why, and what to do'
