#!/bin/bash
#  Tests --unique-then follow: the last change of each document is indexed, never by two tasks at
#  once, also over kills of the broker and a move. SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#
#  Tier: system
#  Needs: curl

#  The worker expands the variables in its programs.
#  shellcheck disable=SC2016
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_debounce stint-web
. tests/e2e/patience.sh
documents=(a b c) versions=60

#  Pushes a change, and prints the id of its task: change GROUP DOCUMENT VERSION [OPTION...]
change ()
{
    ask push "$1" "$2 $3" --unique "$2" --unique-then follow "${@:4}"
}

is ()
{
    says "\"state\":\"$2\"" stint --json show "$1"
}

#  The worker keeps running while the broker restarts
start_broker
cd "$home" || exit
start_worker index --slots 4 --exec 'read -r name version
    mkdir "$name.busy" || touch overlap
    echo "$version" >> "$name.indexed"; sleep 0.05; rmdir "$name.busy"; echo "$version"'
for ((version = 1; version <= versions; version++)); do
    for name in "${documents[@]}"; do
        change index "$name" "$version" > /dev/null || fail "change $version of $name"
    done
    ((version % 25 > 0)) || { murder "$broker"; start_broker; }
done
for name in "${documents[@]}"; do
    ask wait "index/$name" || fail "the last task of $name has not succeeded"
    [ "$(ask result "index/$name")" = "$versions" ] || fail "the last change of $name is lost"
    sort -n -c "$name.indexed" || fail "an old version of $name came after a newer one"
done
[ ! -e overlap ] || fail 'two tasks of one document ran at once'

#  A cancelled program ends before the task that follows it begins
start_worker slow --slots 2 --exec 'read -r name version
    [ "$version" = 1 ] || exec cat ended
    trap "sleep 0.3; echo ended > ended; exit" TERM; touch began; sleep 1000 & wait'
first=$(change slow d 1)
await 'the first task runs' test -e began
second=$(change slow d 2)
says "task $first" ask explain "$second" || fail "explain does not name task $first"
ask export slow > moved || fail 'export'
ask cancel "$first" > /dev/null 2>&1
ask wait "$second" || fail 'the second task began while the first program ran'

#  A wait for a key goes on with the task that replaces its own, and a wait for an id does not
take_ports
begin_watched web stint-web --listen "127.0.0.1:$port"
await 'stint-web listens' curl -sf --noproxy '*' -o /dev/null "http://127.0.0.1:$port/livez"
replaced=$(change late d 1)
begin http curl -sS --noproxy '*' -H 'X-Stint: 1' "http://127.0.0.1:$port/api/result/late/d?wait=1h"
by_http=$last
begin wait stint --json wait late/d
by_command=$last
await_from "$last" 'the command waits' grep -q 'no worker' wait.log
change late d 2 > /dev/null
change late d 3 > /dev/null
start_worker late --exec cat
end "$by_command"
{ [ "$code" = 0 ] && grep -q '"d 3"' wait.log; } || fail 'stint wait has ended with a replaced task'
end "$by_http"
[ "$(cat http.log)" = 'd 3' ] || fail 'the request has ended with a replaced task'
says 'replaced by task' ask wait "$replaced" || fail "a wait for an id: $(cat said)"

#  A key is never shown as done while its task continues as a new one, again and again
PATH=$bin:$PATH start_worker endless --exec 'stint continue x'
stint push endless x --unique loop > /dev/null
for _ in {1..300}; do stint --json show endless/loop; done > by_command
curl -sS --noproxy '*' -H 'X-Stint: 1' "http://127.0.0.1:$port/api/show/endless/loop#[1-1000]" > by_http
for way in by_command:300 by_http:1000; do
    shown=$(grep -oE '"state":"(ready|running)"' "${way%:*}" | wc -l)
    [ "$shown" = "${way#*:}" ] || fail "$way: the task was ready or running only $shown times"
done
stint -q group pause endless

#  The key names a replaced task if the later one was deleted
change gone d 1 > /dev/null
dropped=$(change gone d 2)
{ ask cancel "$dropped" && ask drop "$dropped"; } 2> /dev/null || fail 'drop'
says "replaced by task $dropped" ask wait gone/d || fail "$(cat said)"
says "replaced by task $dropped" curl -sS --noproxy '*' -H 'X-Stint: 1' \
    "http://127.0.0.1:$port/api/result/gone/d?wait=1h" || fail "$(cat said)"

#  A retry of the first change would undo the second
says "task $second has its unique key" ask retry "$first" || fail "$(cat said)"

#  Options that would keep the last change from running
says 'contradicts unique_for' change slow e 1 --unique-for 1h || fail "$(cat said)"
says 'set when to any' change slow e 1 --after "$first" || fail "$(cat said)"
change slow e 1 --after "$first" --when any > /dev/null || fail 'follow with --when any'

#  An import keeps both tasks, and the second still follows the first
start_broker 2
export STINT_BROKER=$broker_endpoint
ask import moved > /dev/null || fail 'import'
is 1 ready || fail "the first task was not imported: $(cat said)"
is 2 blocked || fail "the second task does not follow: $(cat said)"
third=$(change slow d 3)
is 2 cancelled || fail "the second task was not replaced: $(cat said)"
is "$third" blocked || fail "the third task does not follow: $(cat said)"

echo "ok: $(cat ./*.indexed | wc -l) tasks indexed $((versions * ${#documents[@]})) changes"
