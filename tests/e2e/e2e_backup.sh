#!/bin/bash
#  Backs a broker up under load, loses it, and restores it on another machine.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs  (.build/release)
#
#  The other machine is another home with folders of its own. Everything that was acknowledged
#  before the backup began has to be there; workers and locks from before are refused.
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_backup
. tests/e2e/cluster_scene.sh
export STINT_KEYS=$home/keys

restore ()
{
    env XDG_STATE_HOME="$home/new" stint-broker --restore "$@"
}

#  Prints the metadata of tasks, the reasons of dead tasks, and the counters of a group.
past ()
{
    ask --json ls broken | sed 's/.*\("task":[0-9]*\).*\("state":"[a-z]*"\).*\("meta":{[^}]*}\).*/\1 \2 \3/'
    ask --json failures | sed 's/,"first_ms.*//'
    ask --json group list | sed -n '/"broken"/s/.*\("pushed":.*"reactivated":[0-9]*\).*/\1/p'
}

take_ports
stint -q key init --address "tcp://127.0.0.1:$port" || fail 'the broker gets no key'
stint -q key new shop --push mail -o "$home/shop.key" || fail 'no key'
stint -q key new keeper --role operator -o "$home/keeper.key" || fail 'no key'
start_broker --listen "tcp://127.0.0.1:$port" --listen "$STINT_BROKER"
start_worker upper --slots 2 --exec 'tr a-z A-Z'

#  Results that were recorded, and tasks that were accepted, before the backup
seq -f 'line %.0f' 500 > "$home/lines"
ask map upper --batch early --detach < "$home/lines" > "$home/out" || fail 'no map'
ask -q batch wait upper/early || fail 'the tasks do not end'

#  Tasks with metadata, of which one fails twice and one is cancelled
# The shell of the worker expands the quoted text.
# shellcheck disable=SC2016
start_worker broken --exec 'echo "no $STINT_META_SHOP" >&2; exit 65'
failed=$(ask push broken --meta 'shop=the "best"' --meta a.b= x) || fail 'no push'
ask -q wait "$failed" 2> /dev/null && fail 'the task has not failed'
ask -q retry "$failed" || fail 'no retry'
ask -q wait "$failed" 2> /dev/null && fail 'the task has not failed again'
kill -TERM "$worker"
end "$worker"
ask -q cancel "$(ask push broken --meta n=2 x)" || fail 'not cancelled'
past > "$home/past"
for pattern in '"meta":{"shop":"the \\"best\\"","a.b":""}' \
    '"reason":"exit 65: no the \\"\*\\"","example":"exit 65: no the \\"best\\""' \
    '"failed":2,.*"cancellations":1,"reactivated":1'; do
    grep -q -- "$pattern" "$home/past" || fail "no $pattern: $(cat "$home/past")"
done

#  A task that waits for a worker, clients that note each task once it is acknowledged, and
#  one that pushes as fast as it can
slow=$(ask push slow job) || fail 'no push'
# The inner shell expands the quoted text.
# shellcheck disable=SC2016
pusher='number=0; while number=$((number + 1)); do
    stint --timeout "${TEST_TIMEOUT}s" push load "$1 $number" > /dev/null && echo "$1 $number" >> "$0.$1"; done'
for client in 1 2; do
    begin pusher bash -c "$pusher" "$home/acked" $client
done
seq -f '{"group":"flood","payload":"%.0f"}' 200000 > "$home/flood"
accepted ()
{
    [ "$(cat "$home"/acked.* 2> /dev/null | wc -l)" -gt "$1" ]
}
await 'clients push' accepted 20
#  Half of the flood comes through a pipe without an end, so that the import still runs when
#  the broker is lost. The program that writes into the pipe must not be a reader of it, too:
#  it would not end when the import does
mkfifo "$home/feed"
exec {feed}<> "$home/feed"
head -n 100000 "$home/flood" > "$home/feed" {feed}>&- &
begin_watched flood stint --timeout "${TEST_TIMEOUT}s" import "$home/feed"
await 'the flood begins' says ' ready ' ask ls flood --limit 1

#  Over tcp, only a key that may manage everything can do it
remote () { env -u STINT_BROKER STINT_KEY_FILE="$home/$1.key" stint --timeout "${TEST_TIMEOUT}s" "${@:2}"; }
must 77 'takes a right to manage' remote shop backup "$home/stolen"
ls "$home"/stolen* 2> /dev/null && fail 'a denied backup leaves a file'
cat "$home"/acked.* > "$home/before"
must 0 'is complete' remote keeper backup "$home/copy"
must 0 'is complete' ask backup --check "$home/copy"
must 74 'not a regular file' ask backup "$home/feed"

#  After the backup a task begins, a lock is taken, and a task is pushed, which the backup
#  does not know. Then everything ends but the worker, which keeps its task
mkfifo "$home/gate"
cat > "$home/job" << END
#!/bin/sh
echo "\$STINT_FENCE" >> $home/fences
read -r line < $home/gate
echo "\$STINT_FENCE"
END
chmod +x "$home/job"
start_worker slow --exec "$home/job"
late=$last
await 'the task runs' test -s "$home/fences"
begin_watched holder stint --timeout "${TEST_TIMEOUT}s" lock oven --delay 1h -- \
    bash -c "echo \$STINT_TOKEN > $home/token; read line < $home/gate"
await 'the lock is taken' test -s "$home/token"
read -r token < "$home/token"
newest=$(ask push load last) || fail 'no push'
for pid in "${!alive[@]}"; do [[ $pid == @("$late"|"$broker") ]] || murder "$pid"; done
murder "$broker"

exec {feed}>&-

#  A damaged copy is recognized, and restores nothing
head -c "$(($(stat -c %s "$home/copy") - 100))" "$home/copy" > "$home/cut"
must 65 'it was cut' ask backup --check "$home/cut"
must 65 'it was cut; nothing was changed' restore "$home/cut"
cp "$home/copy" "$home/rotten"
change_byte "$home/rotten" 5000
must 65 'is damaged' ask backup --check "$home/rotten"
must 65 'is damaged; nothing was changed' restore - < "$home/rotten"
must 65 'No such file' restore "$home/none"
must 0 'Restored .* tasks' restore "$home/copy"
tasks=$(sed -n 's/.*Restored \([0-9]*\) tasks.*/\1/p' "$home/said")
must 78 "has $tasks tasks; .* --replace" restore "$home/copy"
must 0 'earlier store is kept in .*replaced-1' restore "$home/copy" --replace

#  Everything from before the backup is there, with its results
start_broker --store "$home/new/stint"
ask export load 2> /dev/null | sed 's/.*"payload":"\([^"]*\)".*/\1/' | sort > "$home/there"
sort "$home/before" | comm -23 - "$home/there" > "$home/lost"
[ ! -s "$home/lost" ] || fail "acknowledged tasks are lost: $(head -n 3 "$home/lost")"
past | diff "$home/past" - || fail 'metadata, reasons or counters are lost'
ask result --batch upper/early | cmp - <(tr '[:lower:]' '[:upper:]' < "$home/lines") || fail 'results are lost'

#  Numbers are above those that were given out after the backup
next=$(ask push load new) || fail 'no push'
[ "$next" -gt "$newest" ] || fail "task $next comes after task $newest"
[ "$next" -lt $((1 << 53)) ] || fail "JavaScript cannot count to $next"
ask lock oven -- bash -c "echo \$STINT_TOKEN > $home/token"
[ "$(cat "$home/token")" -gt "$token" ] || fail "a token is not above $token"
must 65 'there is no task' ask show "$newest"

#  The worker from before has to begin its task again, with a higher fence
runs_again ()
{
    [ "$(wc -l < "$home/fences")" -gt 1 ]
}
await 'the task runs again' runs_again
#  The first attempt and the command of the lock may still read a line, too
exec {gate}<> "$home/gate"
printf '\n\n\n' >&$gate
{ read -r first && read -r second; } < "$home/fences"
[ "$second" -gt "$first" ] || fail "fence $second comes after $first"
ask -q wait "$slow" > "$home/said" 2>&1
[ "$(ask result "$slow")" = "$second" ] || fail "the result is not of the attempt $second"

#  An import that was interrupted, here by the loss of the broker, goes on where it was
must 0 'others were there before' ask import "$home/flood"
must 0 'all 200000 tasks were imported before' ask import "$home/flood"
ask export flood 2> /dev/null | grep -o '"payload":"[^"]*' | cut -d '"' -f 4 > "$home/there"
seq 200000 | cmp - "$home/there" || fail 'the import has lost or doubled a task'
printf '%s\n' '{"group":"mail","payload":"a"}' '{"group":"mail","paylod":"b"}' > "$home/lines"
must 65 "lines:2: a task has no \"paylod\"; is \"payload\" meant?" ask import "$home/lines"
must 65 'imported 0 tasks; the others were there before' ask import "$home/lines"
sed -i s/paylod/payload/ "$home/lines"
must 0 'imported 1 task; the others' ask import "$home/lines"


#  A push that the broker refuses does not count, and metadata is imported as it was exported
printf '{"group":"bad","payload":"x"%s}\n' '' ",\"key\":\"$(printf '%0100d' 0)\"" > "$home/lines"
must 65 'imported 1 task;' ask import "$home/lines"
ask push moved --meta 'shop=the "best"' --meta 'path=C:\a' --meta 'word=größer' x > "$home/out"
ask export moved > "$home/lines"
must 0 'imported 1 task' ask import "$home/lines"
must 0 'imported before' ask import "$home/lines"
[ "$(ask export moved | grep -o '"meta":.*' | sort | uniq -c | grep -c ' 2 .*größer')" = 1 ] \
    || fail "metadata has changed: $(ask export moved)"

echo "e2e_backup: ok, $(wc -l < "$home/before") acknowledged tasks of $tasks restored"
