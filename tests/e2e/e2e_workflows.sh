#!/bin/bash
#  Tests how people find, read, start, repair and move tasks with steps.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#
#  Tier: main

# The programs of the tasks expand their own variables.
# shellcheck disable=SC2016

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_workflows
. tests/e2e/patience.sh
export home
new=ipc://$home/new

#  Runs stint, and expects an exit code and matching output: gives CODE PATTERN ARGUMENT...
gives ()
{
    local right=$1 pattern=$2 said code
    shift 2
    said=$(stint "$@" 2>&1)
    code=$?
    [[ $code = "$right" && $said =~ $pattern ]] ||
        fail "stint $*: not $right and \"$pattern\", but $code and: $said"
}

#  Starts a worker whose tasks are programs for bash: start_shell GROUP
start_shell () { PATH=$bin:$PATH start_worker "$1" --slots 2 --exec 'bash -s'; }

is_in () { says "^state *$1" stint show "$2"; }

start_broker 2 --listen "$new"
start_broker
start_shell shop

#  A key names a task in all commands, also after its end
task=$(stint push idle x --unique 'a/b, c-1')
gives 0 "^task +$task" show 'idle/a/b, c-1'
gives 0 "task $task" explain 'idle/a/b, c-1'
run_briefly 124 "stint wait 'idle/a/b, c-1'$" result 'idle/a/b, c-1'
run_briefly 124 "stint wait $task 'idle/a/b, c-1'$" wait "$task" 'idle/a/b, c-1'
gives 0 "task $task is cancelled" cancel 'idle/a/b, c-1'
gives 0 "task $task is ready" retry 'idle/a/b, c-1'
first=$(stint push shop 'echo one' --unique plain)
gives 0 '' wait shop/plain
gives 0 '' push shop 'echo two' --unique plain --after shop/plain
gives 0 '^two$' result shop/plain
gives 0 '' push idle x --after "$first" --unique next
gives 0 '^one$' inputs idle/next
gives 0 '' events --task shop/plain
gives 0 '' drop shop/plain
gives 0 "^task +$first.*payload +8 bytes" show shop/plain
gives 65 'no task of group "idle" has the --unique key "plain"' logs idle/plain
gives 0 '' push idle x --batch monday
gives 65 'stint batch show idle/monday' cancel idle/monday
gives 0 '' batch show idle/monday

#  A workflow has one attempt in spite of its waits, and its relatives have their titles
story='stint step pay -- true; stint step nap --message go; echo "echo kid" | stint step ship --map shop'
parent=$(stint push shop "$story; stint continue 'echo heir'" --after "$first")
await 'the workflow waits' is_in delayed "$parent"
gives 0 '' send "$parent" go yes
gives 0 '' wait "$parent"

#  History and keys survive a crash
order='stint step charge -- echo receipt; [ $STINT_ATTEMPT != 1 ] || { echo no ink >&2; exit 1; }'
gives 0 '' push shop "$order" --unique 4711 --backoff 1ms
gives 0 '' push shop 'stint step a -- true' --unique meta --meta who=ann
gives 0 '' push shop "stint step a -- true #$(printf '%070000d' 0)" --unique huge
gives 0 '' wait shop/4711 shop/meta shop/huge
murder "$broker"
start_broker
gives 0 'past +failed.*stint step charge.*steps +charge, .* ago: receipt.*failure .*no ink.*ended' show shop/4711
gives 0 'attempts +1, 0 failed.*; resumed .*took .* with its waits' show "$parent"
gives 0 "after +$first done: echo one" show "$parent"
gives 0 'pay, took .*nap, waited .* for a message.*ship, waited .* for its children' show "$parent"
gives 0 'children +batch shop/.* of step ship: 1 of 1 done.* done: echo kid.*successor .*: echo heir' \
    show "$parent"
gives 0 'done after 1 attempt; with its waits it took' explain "$parent"
gives 0 "parent +$parent done: stint step pay" show $((parent + 1))
gives 0 '"history":1.*"steps":.*"receipt' --json show shop/4711
gives 0 '' show shop/4711 --payload "$home/input"
[ "$(< "$home/input")" = "$order" ] || fail 'the input of a done task has changed'
gives 0 'who=ann.*payload +20 bytes' show shop/meta
gives 0 'too many to be kept.*steps +a' show shop/huge
gives 65 'has ended well' retry shop/4711 --from charge

#  Concurrent messages create one task, and a later one the next
cart='for n in 1 2 3 4; do stint step item-$n --message add; done'
senders=()
for n in 1 2 3 4; do
    stint send shop/cart add "$n" --create "$cart" --priority 7 >> "$home/carts" &
    senders+=($!)
done
wait "${senders[@]}"
[ "$(sort "$home/carts" | uniq -c | awk '{ print $1 }')" = 4 ] || fail "carts: $(< "$home/carts")"
[ "$(stint result shop/cart | grep -o '[0-9]' | sort | xargs)" = '1 2 3 4' ] || fail 'an item is lost'
gives 65 'has ended' send shop/cart add 5
gives 0 '' send shop/cart add 5 --create "$cart"
await 'a new cart waits' is_in delayed shop/cart
gives 0 '' wait "$(stint push shop true --unique closed --unique-for 1h)"
gives 65 'has ended' send shop/closed add 1 --create true
gives 64 'requires GROUP/KEY' send 1 add 1 --create x
gives 64 'require --create' send shop/cart add 1 --priority 7
gives 65 'name of a message' send shop/none 'a b' --create x
gives 65 'no task' show shop/none

#  Unknown names of steps are reported
gives 0 'no step "itme-2" so far.*did you mean "item-2"' -q retry shop/cart --step itme-2=x
gives 0 'no step "item-4" so far' retry shop/cart --step item-4=8
gives 0 '' cancel shop/cart
gives 65 'no step of this name.*did you mean' retry shop/cart --from item1
gives 0 'has a step "nothing"' retry --group shop --state cancelled --from nothing
gives 0 '^$' -q retry shop/cart --step item-2=6
gives 0 '' send shop/cart add 7
gives 0 '5.*6.*7.*8' result shop/cart

#  Tasks move with their steps, messages and waits. A running task stops the pipe
start_shell move
order='stint step charge -- sh -c "echo paid >> $home/bank; seq 200000" | tail -1
stint step early --message note; stint step boss --message approval --within 5h
stint step late --message note'
gives 0 '' push move "$order" --unique 4712 --expires 1h
gives 0 '' send move/4712 note one --unique n1
gives 0 '' send move/4712 note two
task=$(stint push move 'stint step nap --delay 3h' --key ann)
gives 0 '' push move 'echo plain' --delay 1h
await 'the order waits' says 'boss, waits' stint show move/4712
await 'the order has left its worker' is_in delayed move/4712
await 'the other task sleeps' is_in delayed "$task"
gives 0 '' push move --unique busy \
    'stint step a -- true; until [ -e $home/go ]; do sleep 0.05; done; stint step b --delay 1h'
await 'a step is recorded' says '^steps' stint show move/busy
gives 65 'cannot move: it is running.*imported 3 tasks' -b "$new" import <(stint export move 2> /dev/null)
touch "$home/go"
await 'the busy task waits' is_in delayed move/busy
stint export move > "$home/tasks" || fail 'no export'
grep -q expires "$home/tasks" && fail 'a task that has begun can expire'
gives 0 'imported 1 task; the others were there' -b "$new" import "$home/tasks"
gives 0 'nap, ' -b "$new" show 2
STINT_BROKER=$new start_shell move
await 'the wait goes on' says 'boss, waits.* 4 h 5.* left' stint -b "$new" show move/4712
gives 0 'already' -b "$new" send move/4712 note again --unique n1
gives 0 '' -b "$new" send move/4712 approval yes
gives 0 '^200000.one.?yes.?two$' -q -b "$new" result move/4712
[ "$(< "$home/bank")" = paid ] || fail 'a step has run again'

#  Nothing is lost in silence
gives 0 '' -b "$new" push move other --unique 4712 --delay 1h
gives 65 'has the unique key of this task, but not its steps' -b "$new" import "$home/tasks"
gives 65 ':1: .*damaged' import <<< '{"group":"idle","payload":"","steps_base64":"AJk="}'
gives 65 'the export has failed' import <(stint export nowhere 2> /dev/null)
gives 0 '' push shop 'echo x | stint step all --map idle' --unique parent
await 'the parent waits' is_in delayed shop/parent
gives 65 'has children' -b "$new" import <(stint export shop 2> /dev/null)
gives 65 'another task needs its result' -b "$new" import <(stint export idle 2> /dev/null)
echo "$scene: ok"
