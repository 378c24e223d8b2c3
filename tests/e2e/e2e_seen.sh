#!/bin/bash
#  People mark alerts as seen, leave notes and announce maintenance; alerts and notify respect it.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                           (.build/release)
#
#  Tier: system
#  Needs: curl

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_seen stint-web
. tests/e2e/patience.sh
export STINT_USER=ann TZ=UTC

#  Expects a line in the output of a command, and its exit code: sees CODE PATTERN COMMAND...
sees ()
{
    local wanted=$1
    shift
    says "$@" || fail "no $1 from ${*:2}: $(cat "$home/said")"
    [ "$code" = "$wanted" ] || fail "${*:2} ends with $code"
}

#  Succeeds if notify has told of something at least so often: told NUMBER PATTERN
told ()
{
    [ "$(count_log notify "$2")" -ge "$1" ]
}

#  Waits until notify has looked at the alerts again: it repeats the dead task of "clock".
look_again ()
{
    await 'notify repeats an alert' told $(($(count_log notify '^FAILS.*"clock"') + 3)) '^FAILS.*"clock"'
}

#  Lets a task die with an error: kill_task GROUP ERROR
kill_task ()
{
    stint -q push "$1" "$2" --wait > /dev/null 2>&1
}

#  Lets a group refuse a task: fill GROUP
fill ()
{
    stint -q group set "$1" max_tasks=1 || fail 'no group'
    stint -q push "$1" x --delay 1h > /dev/null || fail 'no push'
    begin refused stint push "$1" x --delay 1h
    await "$1 is full" says ' is full' stint alerts "$1"
}

start_broker
start_worker mail,clock,shop --exec 'cat >&2; exit 77'
kill_task mail 'no route'

#  stint-web alone reports the beginning of an alert
take_ports
begin_watched web stint-web --listen "127.0.0.1:$port" --token-file "$home/token"
web=$last
has_begun ()
{
    curl -fsS -o /dev/null "http://127.0.0.1:$port/api/overview" 2> /dev/null
    says '1 task of "mail" is dead' stint events
}
await 'the history has the alert' has_begun
murder "$web"

#  Mistakes change nothing
sees 65 'no alert concerns "male"' stint seen male
sees 64 '"25:00" is not a time of day, date or duration' stint seen mail --until 25:00
sees 64 'is not a time of day' stint seen mail --until '2031-02-30 9:00'
sees 64 'is not after the beginning' stint seen mail --until '2020-01-01 9:00'
sees 64 'name group GROUP, worker NAME or broker' stint maintenance mail
sees 64 'these options require a name' stint note --remove
sees 65 'there is no such mark' stint note mail --remove
sees 64 'contradicts' stint notify --once --repeat 1h
sees 0 'there is no such mark' stint seen
kill_task mail 'bad address'
sees 65 '2 alerts concern "mail"; name one of them' stint seen mail
grep -q '^ *dead:mail:[0-9a-f]* .*bad address' "$home/said" || fail "no choice: $(cat "$home/said")"
stint -q drop --group mail --reason 'exit 77: bad address' || fail 'no drop'

#  An alert is repeated until somebody has seen it, and again when that has expired
kill_task clock tick
begin_watched notify stint notify --every 50ms --hold 1ms --gap 1ms --repeat 100ms
notify=$last
await 'notify repeats what nobody has seen' told 2 '^FAILS.*"mail"'
sees 0 'seen: 1 task of "mail" is dead.*, until .*09:00$' stint seen mail 'I call the <provider>' --until 9:00
sees 0 'seen: ' stint seen mail 'I call the <provider>' --until 13h
sees 2 '^seen  *1 task of "mail" is dead' stint alerts
grep -q '^ *seen by ann, until 20.*: "I call the <provider>"$' "$home/said" || fail "no name: $(cat "$home/said")"
head -n 1 "$home/said" | grep -q '^FAILS.*"clock"' || fail 'an alert that was seen is the first'
[ -z "$(stint -q alerts mail)" ] || fail 'cron would send a mail about an alert that was seen'
sees 2 '"seen":{"by":"ann","text":"I call the <provider>","until":[0-9]*}' stint --json alerts
sees 0 '^dead:mail:[0-9a-f]*  *ann .*I call' stint seen
look_again
count=$(count_log notify '"mail"')
look_again
[ "$(count_log notify '"mail"')" = "$count" ] || fail 'notify repeats what somebody has seen'
stint -q seen mail --until 1s || fail 'no mark'
await 'notify tells it when the mark has expired' told $((count + 1)) '"mail"'

#  The mark ends with its alert
stint -q seen mail || fail 'no mark'
stint -q drop --group mail || fail 'no drop'
await 'the mark is gone' says 'there is no such mark' stint seen
await 'notify tells the end' told 1 '^ended.*"mail"'

#  Maintenance silences what it explains: no other group, no dead task, and nothing before it
sees 0 'maintenance: shop, until ' stint maintenance group shop 'new database'
sees 0 'maintenance: later, from .*, until ' stint maintenance group later --from 2h --until 30m
sees 0 'note: shop, until ' stint note shop 'ask Bob first'
kill_task shop 'no table'
sees 2 '^FAILS .*"shop" is dead' stint alerts shop
for group in shop later other; do fill "$group"; done
sees 2 '^planned  *group "shop" is full' stint alerts
for pattern in '^waits .*"later" is full' '^waits .*"other" is full' \
    '^ *maintenance by ann, until .*: "new database"$' '^ *note by ann, until .*: "ask Bob first"$'; do
    grep -q "$pattern" "$home/said" || fail "no $pattern in: $(cat "$home/said")"
done
sees 0 '^planned ' stint alerts full:shop
await 'notify tells what is not explained' told 1 '^waits.*"other" is full'
told 1 '^ *note by ann' || fail 'the note is not told'
look_again
told 1 '"shop" is full' && fail 'notify tells what maintenance explains'
stint -q maintenance group shop --remove || fail 'the maintenance remains'
await 'notify tells what is left after the maintenance' told 1 '"shop" is full'

#  notify remembers the maintenance of a broker while that is gone. Marks are durable
stint -q maintenance broker 'new disk' || fail 'no maintenance'
murder "$notify"
rm "$home/notify.log"
begin_watched notify stint notify --every 50ms --hold 1ms --gap 1ms --repeat 100ms --timeout 1s
await 'notify has read the marks' grep -qs '^FAILS.*"clock"' "$home/notify.log"
gone='^FAILS.*the broker at'
count=$(count_log notify "$gone")  # its first queries may have timed out
murder "$broker"
look_again
start_broker
kill_task mail 'no route'
await 'notify reaches the new broker' told 1 '^FAILS.*"mail"'
told $((count + 1)) "$gone" && fail 'notify tells of a broker in maintenance'
sees 0 '^shop  *ann .*ask Bob first$' stint note shop
sees 0 '^{"kind":"maintenance","alert":"","group":"","by":"ann","text":"new disk"' stint --json maintenance
stint -q maintenance broker --remove || fail 'the maintenance remains'
kill_task mail 'bad address'
await 'notify has read the marks again' told 1 'bad address'
count=$(count_log notify "$gone")
murder "$broker"
await 'notify tells of a broker that is gone' told $((count + 1)) "$gone"

echo 'seen alerts are not repeated, notes are shown, and maintenance silences only what it explains'
