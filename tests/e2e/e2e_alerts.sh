#!/bin/bash
#  Brings a broker into each state that needs a person, follows the advice, and is notified.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                           (.build/release)
#
#  Tier: system
#  Needs: cluster curl mount python3-zmq python3-msgpack

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_alerts
. tests/e2e/clock.sh

#  Succeeds if a line of stint alerts matches: alerted PATTERN
alerted ()
{
    stint alerts > "$home/alerts" 2> "$home/errors"
    code=$?
    grep -qE -- "$1" "$home/alerts"
}

ended ()
{
    ! alerted "$1"
}

#  Waits for an alert, and checks the exit code: expect CODE PATTERN
expect ()
{
    await "an alert: $2" alerted "$2"
    [ "$code" = "$1" ] || fail "alerts ends with $code, not $1: $(cat "$home/alerts")"
}

#  Runs the command below an alert, and waits for its end: heed PATTERN [SED-COMMAND]. The
#  sed command replaces words in capitals.
heed ()
{
    local advice
    advice=$(grep -E -A 1 -- "$1" "$home/alerts" | sed -n "s/^ *try: //p" | sed "${2:-}")
    [ -n "$advice" ] || fail "no advice for $1: $(cat "$home/alerts")"
    case $advice in
        stint-worker*) begin_watched advised bash -c "exec $advice" ;;
        *) eval "$advice" > "$home/heeded" 2>&1 || fail "$advice: $(cat "$home/heeded")" ;;
    esac
    await "the alert ends after: $advice" ended "$1"
}

#  Succeeds if no task of a group is ready or runs: is_idle GROUP
is_idle ()
{
    lacks '"state":"\(ready\|running\)"' stint --json ls "$1" --limit 1000
}

#  Lets the programs of a group fail again, after the tasks that were retried: break_again GROUP
break_again ()
{
    await "the retried tasks of $1 end" is_idle "$1"
    rm "$home/mended"
}

#  A cluster, of which one broker is lost on the real clock; see the end
list=ipc://$home/link.1,ipc://$home/link.2,ipc://$home/link.3
for index in 1 2 3; do
    launch_broker $index --cluster "$list"
    await "broker $index has its address" test -S "$home/link.$index"
done

simulate_clock

#  A worker was lost with its task, which now waits to run alone
start_broker --store "$home/first" "${mortal[@]}"
begin_watched scan stint-worker scan --exec 'sleep 3600'
scan=$last
stint -q push scan page-1 > /dev/null || fail 'no push'
await 'a worker scans' says running stint ls scan
murder "$scan"
miss_heartbeats
alerted scan && fail "an alert after a moment: $(cat "$home/alerts")"
pass_time 30000
expect 1 '^waits +1 task of "scan" waits: no worker serves the group; the last one, .*, was heard .* ago$'
says '^scan .* [1-9][0-9.]* \(s\|min\) ' stint status || fail "the task does not wait: $(cat "$home/said")"
heed 'of "scan"' 's/COMMAND/cat/'
murder "$last"
murder "$broker"

start_broker
says '^no active alerts so far; the broker has just started$' stint alerts || fail "a new broker: $(cat "$home/said")"
[ "$code" = 0 ] || fail "a new broker is not well: $code"
[ -z "$(stint -q alerts)" ] || fail 'cron would send a mail about nothing'

#  The cluster can lose the third broker once all of them are current
members=ipc://$home/broker.1,ipc://$home/broker.2
is_whole ()
{
    [ "$(stint -b "$members" cluster 2> /dev/null | grep -cE '(leader|standby) +yes')" = 3 ]
}
await 'three brokers are a cluster' is_whole
says '^no active alerts' stint -b "$members" alerts || fail "a new cluster: $(cat "$home/said")"
murder "${brokers[3]}"

#  A paused group is listed, and does not change the exit code
STINT_USER=ann stint -q group pause disks --reason "it's \$(moving)" || fail 'no pause'
pass_time 1000
expect 0 '^stopped +group "disks" is paused by ann, for .*: "it.s \$\(moving\)"$'
heed 'group "disks"'
stint -q group drain disks || fail 'no drain'
expect 0 '^stopped +group "disks" drains'
heed 'group "disks"'
stint -q batch set disks/first || fail 'no batch'
stint -q push disks --batch first 1 > /dev/null || fail 'no push to a batch'
stint -q batch pause disks/first || fail 'no pause'
expect 0 '^stopped +batch "disks/first" is paused'
heed 'batch "disks/first"'
stint -q cancel --group disks || fail 'no cancel'

#  A full group
stint -q group set small max_tasks=1 || fail 'no group'
stint -q push small 1 > /dev/null || fail 'no push'
alerted small && fail 'a group is full, but nobody pushes to it'
overflows max_tasks small 2
expect 1 '^waits +group "small" is full'
heed 'group "small" is full'
stint -q cancel --group small || fail 'no cancel'

#  Dead tasks: one alert for each reason, and the reason is quoted for the shell
stint -q group set mail max_attempts=1 || fail 'no group'
echo "mended=$home/mended" > "$home/send"
cat >> "$home/send" <<'END'
read -r number
[ -e "$mended" ] && exit
kind=x
[ $((number % 2)) = 0 ] || kind=y
echo "it's \$HOME/$kind \`no\` host $number" >&2
exit 1
END
begin_watched mail stint-worker mail --slots 4 --exec "sh '$home/send'"
seq 20 29 | stint -q map mail > /dev/null 2>&1
expect 2 '^FAILS +5 tasks of "mail" are dead.*it.s .*/x'
expect 2 '^FAILS +5 tasks of "mail" are dead.*it.s .*/y'
stint failures mail > "$home/failures" || fail 'no list of failures'
[ "$(grep -c "^mail  *5 .*it's " "$home/failures")" = 2 ] || fail "failures: $(cat "$home/failures")"
says 'would retry 5 tasks' bash -c "$(grep -A 1 '/x' "$home/alerts" | sed -n 's/^ *try: //p') --dry-run" ||
    fail "--dry-run: $(cat "$home/said")"
touch "$home/mended"
heed '"mail" are dead.*/x'
alerted '"mail" are dead.*/y' || fail 'a retry by reason has changed other tasks'
says 'no dead task of "mail" has exactly' stint drop --group mail --reason other || fail 'a wrong reason'
[ "$code" = 65 ] || fail "a wrong reason ends with $code"
heed '"mail" are dead.*/y' 's/stint retry/stint drop/'
break_again mail

#  One cause is one alert, whatever the names of the files
begin_watched docs stint-worker docs --slots 4 --exec "[ -e '$home/mended' ] || { read -r file; echo \"\$file: no right\" >&2; exit 77; }"
for name in a b c d e f; do echo "/srv/docs/$name.pdf"; done | stint -q map docs > /dev/null 2>&1
says "^ *try: stint -b $STINT_BROKER retry --group docs --reason '" stint -b "$STINT_BROKER" alerts ||
    fail "the command is for another broker: $(cat "$home/said")"
expect 2 '^FAILS +6 tasks of "docs" are dead: exit 77: /srv/docs/[a-f].pdf: no right \(or similar, last '
says 'would drop 1 task of' stint drop --group docs --reason 'exit 77: /srv/docs/b.pdf: no right' --dry-run ||
    fail "a whole line selects other tasks: $(cat "$home/said")"
touch "$home/mended"
heed '"docs" are dead'
break_again docs

#  A group with many reasons has one alert
begin_watched moods stint-worker moods --exec "[ -e '$home/mended' ] || { read -r mood; echo \"too \$mood\" >&2; exit 78; }"
printf '%s\n' sad glad sad mad bad odd | stint -q map moods > /dev/null 2>&1
expect 2 '^FAILS +6 tasks of "moods" are dead for 5 reasons; the most frequent one: exit 78: too sad$'
[ "$(grep -c '^[^ ].*moods' "$home/alerts")" = 1 ] || fail "more than one alert: $(cat "$home/alerts")"
eval "$(sed -n 's/^ *open: //p' "$home/alerts")" > "$home/opened"
[ "$(grep -c '^ *-  [12] tasks\? of "moods" .* dead: exit 78: too' "$home/opened")" = 5 ] ||
    fail "the line does not open: $(cat "$home/opened")"
touch "$home/mended"
heed '"moods" are dead'
break_again moods

#  A schedule whose last task is dead
stint -q schedule set nightly mail '@every 1s' 3 > /dev/null || fail 'no schedule'
pass_time 1000
expect 2 '^FAILS +schedule "nightly" fails: [0-9]+ tasks? of "mail" (is|are) dead: exit 1: it'
await 'the line opens' says '-  the last task of schedule "nightly", [0-9]*, is dead' stint alerts nightly
touch "$home/mended"
heed 'schedule "nightly" fails'
await 'the tasks of the schedule succeed' ended '^FAILS'
stint -q schedule pause nightly || fail 'no pause of a schedule'
expect 0 '^stopped +schedule "nightly" is paused and pushes no tasks$'
heed '^stopped +schedule "nightly"'
stint -q schedule remove nightly || fail 'the schedule remains'
break_again mail
stint -q drop --group mail || fail 'no drop'

#  A batch that was aborted
stint -q batch set mail/big max_failures=1 || fail 'no batch'
for number in 1 2 3 4 5; do stint -q push mail --batch big "$number" > /dev/null 2>&1; done
expect 2 '^FAILS +batch "mail/big" was aborted'
touch "$home/mended"
heed 'batch "mail/big"'
break_again mail
stint -q drop --group mail --state 'done'

#  A worker that fails while others succeed
for name in good better; do begin_watched "$name" stint-worker race --name "$name" --exec 'cat; sleep 0.01'; done
begin_watched bad stint-worker race --name "bad one" --exec 'exit 1'
stint -q group set race backoff=1ms max_attempts=1000 || fail 'no group'
for name in good better 'bad one'; do await "$name connects" says "^$name " stint worker list; done
seq 4000 | stint -q map race --detach > /dev/null || fail 'no map'
expect 1 '^waits +worker bad one is held back for failing more than the others'
heed 'worker bad one'
stint -q cancel --group race || fail 'no cancel'

#  A program that puts its task off again and again. The advice shows the task
stint -q group set license put_off_max=1s backoff=50ms || fail 'no group'
#  shellcheck disable=SC2016
begin_watched license stint-worker license --exec 'echo "no license for $(cat)" >&2; exit 75'
stint -q push license 'tape 7' > /dev/null || fail 'no push'
await 'the task is put off' says '"task"' stint --json ls license --state delayed
pass_time 2000
expect 1 '^waits +1 task of "license" has been deferred repeatedly, for .*: exit 75: no license for tape 7$'
says '1 task has been deferred repeatedly' stint explain license || fail "explain: $(cat "$home/said")"
heed 'of "license"' 's/show/cancel/'

#  A task that waits for a fix of its code has the broker's gate for a lacking function
defer ()
{
    begin_watched "$1" env PYTHONPATH=client/python PYTHONDONTWRITEBYTECODE=1 "$PYTHON" -c '
import stint, sys
def defer(payload):
    raise stint.Later(sys.argv[2])
stint.serve(sys.argv[1], defer)' "$1" "the worker has no function trial; $2"
    stint -q group set "$1" put_off_max=1s || fail 'no group'
    task=$(stint push "$1" '{"function":"trial"}') || fail 'no push'
    await "the task of $1 is deferred for long" ticking alerted "1 task of \"$1\" has been deferred"
}
fix="the code of the function trial fails, and a release with a fix continues the task: KeyError: 'plan'$"
defer unfixed $'its code fails on this task, which waits for a fix: KeyError: \'plan\'\n  at trial'
alerted "deferred repeatedly, for [^:]*: $fix" || fail "no word of the fix: $(cat "$home/alerts")"
for subject in "$task" unfixed; do
    await 'explain names the fix' says "^  task $task waits: $fix" stint explain "$subject"
done
await 'the gate keeps its fields' says "\"gate\":\"function\".*a fix.*\"function\":\"trial\",\"task\":$task" \
    stint --json explain "$task"
says "^error  *KeyError: 'plan'$" stint show "$task" || fail "show: $(cat "$home/said")"
grep -q '^meaning  *the code of the function trial fails; a release with a fix' "$home/said" ||
    fail "show does not say what helps: $(cat "$home/said")"
says '"error":"the worker has no function trial; its code' stint --json show "$task" ||
    fail "the error in JSON has changed: $(cat "$home/said")"
heed 'of "unfixed"' 's/show/cancel/'
defer lacking 'it has: other'
alerted 'the worker has no function trial; it has: other$' || fail "$(cat "$home/alerts")"
await 'explain names the function' says 'waits for a worker that has the function' stint explain "$task"
heed 'of "lacking"' 's/show/cancel/'

#  These alerts need 30 s, because a worker may restart without one
stint -q push deserted 1 > /dev/null || fail 'no push'
begin_watched gpu stint-worker render --exec cat
stint -q push render --needs 'gpu=2 zone=eu' 1 > /dev/null || fail 'no push'
begin_watched broken stint-worker broken --name 'broken one' --exec ./missing
stint -q push broken 1 > /dev/null || fail 'no push'
await 'a worker without a GPU connects' says render stint worker list
await 'the program is missed' says 'cannot run its program' stint explain broken
pass_time 29999
alerted 'deserted|render|broken' && fail "an alert before 30 s: $(cat "$home/alerts")"
pass_time 1

#  A backlog is an alert only on request
#  shellcheck disable=SC2016  # the worker's shell expands it
begin_watched busy stint-worker busy --exec 'read -r seconds; sleep "$seconds"'
for seconds in 3600 0; do stint -q push busy $seconds > /dev/null || fail 'no push'; done
await 'the worker is busy' says '"task"' stint --json ls busy --state running
pass_time 1000
await 'a task is late' says '^waits *1 task of "busy" waits, the first one for .*: 1 of 1 slots of its workers are in use$' \
    stint alerts --late 1s
alerted busy && fail "a backlog is an alert: $(cat "$home/alerts")"
begin_watched advised bash -c "exec $(sed -n '/busy/{n;s/.*try: //p}' "$home/said" | sed 's/COMMAND/cat/')"
await 'the late task has ended' says '^[0-9].*busy' stint ls --state 'done' busy

#  Tasks that no worker takes
expect 1 '^waits +1 task of "deserted" waits: no worker serves the group$'
expect 1 "^ +for functions: python3 -m stint MODULE --offers 'gpu=2 zone=eu' +# .* FILE --offers '.*'$"
heed 'of "deserted"' 's/COMMAND/cat/'
expect 1 '^waits +tasks of "render" wait: no connected worker offers gpu=2$'
heed 'of "render"' 's/COMMAND/cat/'

#  A program that cannot be run on the machine of its worker. The worker tries it again and
#  again, so it is neither gone nor idle for long
expect 1 '^waits +worker broken one cannot run its program, for .*: exit 127: .*missing: not found; 1 task of "broken" waits$'
await 'an alert for the group' \
    says '-  1 task of "broken" waits: worker broken one serves the group and cannot run its program' stint alerts broken
eval "$(sed -n 's/^ *drain the worker: //p' "$home/alerts")" 2> "$home/heeded" || fail "no drain: $(cat "$home/heeded")"
await 'the worker is no alert' ended '^waits +worker broken one'
stint -q cancel --group broken || fail 'no cancel'
await 'all is well' ended '^(waits|FAILS|stopped)'

#  A web hook: the server writes each request into a file, and refuses the first one
cat > "$home/hook.py" <<'END'
import http.server, sys
class Hook (http.server.BaseHTTPRequestHandler):
    refused = False
    def do_POST (self):
        body = self.rfile.read (int (self.headers ["Content-Length"]))
        self.send_response (200 if Hook.refused else 503)
        self.end_headers ()
        if Hook.refused:
            open (sys.argv [1] + "/hooked", "ab").write (body)
        Hook.refused = True
    def log_message (self, *arguments):
        pass
server = http.server.HTTPServer (("127.0.0.1", 0), Hook)
print (server.server_port, flush=True)
server.serve_forever ()
END
begin_watched hook "$PYTHON" "$home/hook.py" "$home"
await 'the server runs' test -s "$home/hook.log"
url=http://127.0.0.1:$(head -n 1 "$home/hook.log")/hook

#  The program `mail` of the manual, which keeps its message
mkdir "$home/bin"
printf '#!/bin/sh\n{ echo "$*"; cat; } >> %s/mailed\n' "$home" > "$home/bin/mail"
chmod +x "$home/bin/mail"

start_notify ()
{
    begin_watched notify env PATH="$home/bin:$PATH" stint notify --state "$home/told" --every 100ms \
        "$@" --hold 300ms --gap 200ms --exec "
            curl -fsS --json @- $url &&
            echo \"\$STINT_ALERT_DETAILS\" | mail -s \"\$STINT_ALERT_TEXT\" ops@example.org"
    notify=$last
}

#  Stops notify when it has recorded an alert as told: stop_notify ID
stop_notify ()
{
    await "notify records $1" grep -q "$1" "$home/told"
    kill "$notify"
    end "$notify"
    [ "$code" = 0 ] || fail "notify was stopped and ends with $code"
}

#  Waits until a file has a number of matching lines: has_lines FILE NUMBER PATTERN
has_lines ()
{
    [ "$(grep -cE -- "$3" "$home/$1" 2> /dev/null)" = "$2" ]
}

start_notify
stint -q push mail 2 > /dev/null
await 'a mail about the dead task' has_lines mailed 1 '^-s 1 task of "mail" is dead'
has_lines notify.log 1 'the command has failed with exit code 22; it is tried again in' ||
    fail "the refused call is not in the log: $(cat "$home/notify.log")"
has_lines hooked 1 '^\{"text":"1 task of .*"event":"began","id":"dead:mail:' || fail "hook: $(cat "$home/hooked")"

stint -q group set tight max_tasks=1 || fail 'no group'
stint -q push tight 1 > /dev/null || fail 'no push'
overflows max_tasks tight 2
await 'a mail about the full group' has_lines mailed 1 '^-s group "tight" is full'

#  It is not told again after a restart, and a broker that is gone is an alert, too. The new
#  broker does not know that a group has refused tasks, but the trouble has not ended
stop_notify full:tight
murder "$broker"
start_notify --timeout 1s  # only while no broker runs: a slow one would count as gone
says '^FAILS  *cannot reach the broker' stint --timeout 1s alerts || fail "no broker: $(cat "$home/said")"
[ "$code" = 2 ] || fail "alerts without a broker ends with $code"
await 'a mail about the broker' has_lines mailed 1 '^-s .*the broker at'
stop_notify broker_gone
start_broker
start_notify
await 'a mail that the broker is back' has_lines mailed 1 '^-s ended: .*the broker at'
stint -q drop --group mail || fail 'no drop'
await 'a mail that the dead task is gone' has_lines mailed 1 '^-s ended: 1 task of "mail" is dead'
has_lines mailed 5 '^-s ' || fail "a mail too many: $(cat "$home/mailed")"
has_lines mailed 0 '^ended .*tight' || fail "a trouble has ended that has not: $(cat "$home/mailed")"

#  Pushes a task, and succeeds if the disk is full: is_filled
is_filled ()
{
    stint -q --timeout 1s -b "ipc://$home/small.sock" push other --file "$home/payload" > /dev/null 2>&1
    says "^FAILS .*the disk of the broker's store is full" stint -b "ipc://$home/small.sock" alerts
}

#  A full disk. Brokers measure their stores at intervals, so these have the real clock
broker_wrapper=()
if mkdir "$home/disk" && mount -t tmpfs -o size=24m tmpfs "$home/disk" 2> /dev/null; then
    mounted=$home/disk
    broker_log=small start_broker --store "$home/disk/store" --listen "ipc://$home/small.sock"
    head -c 1000000 /dev/urandom > "$home/payload"
    await 'the disk is scarce' says '^waits .* has only .*MB left' stint -b "ipc://$home/small.sock" alerts
    await 'the disk is full' is_filled
    murder "$broker"
    umount "$mounted" && mounted=
else
    skip_check 'the alerts of a full disk need the right to mount a tmpfs'
fi

#  A store that is as large as it may be
printf 'store\n    size_max = 16M\n' > "$home/limit.zpl"
broker_log=limit start_broker --config "$home/limit.zpl" --store "$home/limit" --listen "ipc://$home/limit.sock"
head -c 1000000 /dev/zero > "$home/payload"
await 'the store is full' says 'store/size_max allows' \
    stint -q --timeout 1s -b "ipc://$home/limit.sock" push other --file "$home/payload"
grep -q "delete tasks.*: stint .*drop.*the broker's configuration" "$home/said" || fail "no advice: $(cat "$home/said")"
await 'an alert about the store' \
    says '^\(waits\|FAILS\) *the store has 9[0-9] % of the bytes' stint -b "ipc://$home/limit.sock" alerts
murder "$last"

#  A broker of the cluster is gone, and one more must not be lost
await 'an alert about the third broker' says 'link.3 has been gone for' stint -b "$members" alerts
[ "$code" = 2 ] || fail "a cluster without a spare broker is $code: $(cat "$home/said")"

echo 'troubles have their alerts, the advice ends them, and mails and a web hook tell of them once'
