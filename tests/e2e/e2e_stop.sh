#!/bin/bash
#  Tests stopping, suspending, draining and reloading, and brokers that must not start.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs               (.build/release)
#
#  Tier: main sanitize

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_stop stint-door
. tests/e2e/patience.sh
broker='' worker='' checks=0

ok ()
{
    checks=$((checks + 1))
    echo "ok: $*"
}

#  Gives the next brokers a new store, so that they wait for no earlier worker: use_store NAME
use_store ()
{
    store=$home/$1
    broker_options=(--store "$store" --liveness 100)
}

stop_broker ()
{
    kill -TERM "$broker"
    end "$broker"
    [ "$code" -eq 0 ] || fail "the broker ended with exit code $code"
    [ ! -e "${STINT_BROKER#ipc://}" ] || fail 'its socket file is still there'
}

#  Starts a worker whose task completes when the file is deleted: start_gated NAME FILE
start_gated ()
{
    start_worker slow --name "$1" --exec \
        "echo $1 >> $home/$1.log; while [ -e $home/$2 ]; do sleep 0.05; done; echo $1"
}

close_gate () { touch "$home/$1"; }
open_gate () { rm "$home/$1"; }
has_begun () { [ -s "$home/$1.log" ]; }
status_is_at_least () { [[ $(status "$1") -ge $2 ]]; }

#  Starts a program that must fail with the given exit code and one line with the given
#  words: refuse CODE WORDS COMMAND...
refuse ()
{
    local wanted=$1 words=$2
    shift 2
    timeout "$TEST_TIMEOUT" "$@" > "$home/refused" 2>&1 < /dev/null
    code=$?
    [ "$code" -eq "$wanted" ] || fail "$*: exit code $code, not $wanted: $(cat "$home/refused")"
    [ "$(wc -l < "$home/refused")" -eq 1 ] || fail "$*: not one line: $(cat "$home/refused")"
    grep -q -- "$words" "$home/refused" || fail "$*: no '$words' in: $(cat "$home/refused")"
    ok "refused with $wanted: $(sed "s|$home|HOME|g" "$home/refused")"
}

log_count_is ()
{
    [ "$(count_log broker "$1")" -ge "$2" ]
}

#  ---------------------------------------------------------------------------------
#  A worker that is suspended for longer than its lease

late_worker ()
{
    local task
    use_store late.store
    start_broker --heartbeat 500ms --liveness 4
    close_gate late
    start_gated first late
    first=$worker
    task=$(stint push slow payload) || fail 'push'
    await 'the first worker has begun' has_begun first
    kill -STOP "$first"
    await 'the lease ends' status_is_at_least lost 1
    start_gated second none
    second=$worker
    [ "$(stint wait "$task" > /dev/null && stint result "$task")" = second ] ||
        fail "the second worker's result is '$(stint result "$task")'"
    open_gate late
    kill -CONT "$first"
    await 'the late result is counted as stale' status_is_at_least stale 1
    [ "$(stint result "$task")" = second ] || fail 'the late result has replaced the other'
    #  Two attempts, unless the machine has also stalled a worker for a whole lease
    stint --json show "$task" > "$home/out"
    [ "$(number attempts < "$home/out")" -eq $(($(number lost < "$home/out") + 1)) ] ||
        fail "not one attempt after each lost one: $(< "$home/out")"
    for pid in "$first" "$second"; do
        kill -TERM "$pid"
        end "$pid"
        [ "$code" -eq 0 ] || fail "a worker ended with exit code $code"
    done
    stop_broker
    ok 'a worker stopped past its lease: its result is stale and counted, the other one stands'
}

#  A broker that was suspended itself must not declare its workers lost. Other tests run
#  meanwhile, so that the lease can be long.

suspend_broker ()
{
    local -x STINT_BROKER=ipc://$home/broker.1
    start_broker 1 --liveness 7
    close_gate stall
    start_gated third stall
    stalled_task=$(stint push slow payload) || fail 'push'
    await 'the worker has begun' has_begun third
    kill -STOP "$broker"
    begin timer sh -c "sleep 9; kill -CONT $broker"
    timer=$last
}

check_resumed_broker ()
{
    local -x STINT_BROKER=ipc://$home/broker.1
    broker=${brokers[1]}
    end "$timer"
    await 'the worker is there again' status_is workers 1
    open_gate stall
    stint wait "$stalled_task" > /dev/null || fail 'the task does not end'
    [ "$(count_log third third)" -eq 1 ] || fail 'the task ran twice'
    status_is lost 0 || fail 'the worker was taken for lost'
    stop_broker
    ok 'a broker that was stopped for longer than a lease blames nobody'
}

#  ---------------------------------------------------------------------------------
#  SIGTERM

drain ()
{
    local task
    use_store drain.store
    start_broker --drain 1h
    close_gate drain
    start_gated fourth drain
    task=$(stint push slow payload) || fail 'push'
    await 'the worker has begun' has_begun fourth
    kill -TERM "$broker"
    await 'the broker says that it drains' log_count_is 'broker.draining running=1' 1
    run_briefly 124 'the outcome is unknown' push slow more  # the client waits for the next broker
    has_ended "$broker" && fail 'the broker did not wait for the running task'
    open_gate drain
    end "$broker"
    [ "$code" -eq 0 ] || fail "the drained broker ended with exit code $code"
    start_broker
    [ "$(stint result "$task")" = fourth ] || fail 'the result of the drain is not there'
    [ "$(stint --json ls slow | wc -l)" -eq 1 ] || fail 'a push during the drain was accepted'
    murder "$worker"
    stop_broker
    ok 'SIGTERM waits for what runs, takes no pushes, and keeps the result'
}

drain_ends ()
{
    local task
    use_store forever.store
    close_gate forever
    start_broker --drain 300ms
    start_gated fifth forever
    task=$(stint push slow payload) || fail 'push'
    await 'the worker has begun' has_begun fifth
    kill -TERM "$broker"
    end "$broker"
    [ "$code" -eq 0 ] || fail "exit code $code when the drain was over"
    log_count_is 'broker.draining running=1 at_most=300ms' 1 || fail 'the drain had another limit'
    start_broker --drain 2h
    await 'the worker is back' status_is workers 1
    kill -TERM "$broker"
    #  Two signals count as one while the first is pending
    await 'it drains' log_count_is 'broker.draining running=1 at_most=2h' 1
    kill -TERM "$broker"
    end "$broker"
    [ "$code" -eq 0 ] || fail "exit code $code after the second SIGTERM"
    start_broker
    await 'the worker is back' status_is workers 1
    open_gate forever
    stint wait "$task" > /dev/null || fail 'the task does not end'
    [ "$(count_log fifth fifth)" -eq 1 ] || fail 'the task ran again though its worker lived'
    murder "$worker"
    stop_broker
    ok 'a drain ends in time or at a second SIGTERM; the running task is adopted afterwards'
}

#  ---------------------------------------------------------------------------------
#  SIGHUP

write_config ()
{
    printf '%s\n' group_defaults "    max_attempts = $1" log "    level = $2" broker \
        "    liveness = $3" > "$home/broker.zpl"
}

reload ()
{
    broker_options=(--heartbeat 30s)  # --liveness would override the file
    write_config 3 info 3
    start_broker --config "$home/broker.zpl"
    write_config 7 info 3
    kill -HUP "$broker"
    await 'a reload' log_count_is config.reloaded 1
    stint push reload x > /dev/null || fail 'push'
    stint --json status | grep -q '"max_attempts":7' || fail 'the reload changed nothing'
    for wrong in 'many info 3' '9 loud 3' '9 info 4'; do
        before=$(count_log broker config.kept)
        # shellcheck disable=SC2086
        write_config $wrong
        kill -HUP "$broker"
        await "'$wrong' is refused" log_count_is config.kept $((before + 1))
        stint --json status | grep -q '"max_attempts":7' || fail "'$wrong' was taken in part"
    done
    log_count_is 'config.needs_restart path=broker/liveness running=3 file=4' 1 ||
        fail 'what needs a restart is not named'
    log_count_is 'config.changed' 2 && fail 'a change is claimed that was not made'
    log_count_is 'config.changed path=group_defaults/max_attempts before=3 after=7' 1 ||
        fail 'the change that was made is not in the log'
    write_config 3 info 3
    kill -HUP "$broker"
    await 'the way back' log_count_is config.reloaded 2
    await 'the way back is in the log' log_count_is 'path=group_defaults/max_attempts before=7 after=3' 1
    stop_broker
    ok 'SIGHUP takes over a good file, and nothing of one that is wrong or needs a restart'
}

#  ---------------------------------------------------------------------------------
#  Two brokers with one store or address, and invalid stores

two_brokers ()
{
    use_store shared
    start_broker
    refuse 78 "in use by process $broker" stint-broker --store "$store" \
        --listen "ipc://$home/other.sock"
    refuse 69 'another program listens there' stint-broker --store "$home/other" \
        --listen "$STINT_BROKER"
    echo precious > "$home/notes"
    refuse 78 'not a socket' stint-broker --ephemeral --listen "ipc://$home/notes"
    [ "$(cat "$home/notes")" = precious ] || fail 'a broker replaced a file by its socket'
    refuse 78 '--insecure' stint-broker --ephemeral --listen tcp://127.0.0.1:18741
    refuse 78 'loopback' stint-broker --ephemeral --insecure --listen tcp://0.0.0.0:18741
    for wrong in tcp://127.0.0.1:99999 tcp://127.0.0.1:0 tcp://127.0.0.1 ipc:// nonsense; do
        refuse 64 "--listen: cannot listen on \"$wrong\"" stint-broker --ephemeral \
            --insecure --listen "$wrong"
    done
    printf 'broker\n    listen = "tcp://127.0.0.1:99999"\n' > "$home/wrong.zpl"
    refuse 78 'wrong.zpl:2: cannot listen' stint-broker --ephemeral --config "$home/wrong.zpl"
    stint ping > /dev/null || fail 'the first broker does not answer any more'
    broker_options=()
    local first=$broker
    broker_log=tcp launch_broker --ephemeral --insecure --listen 'tcp://127.0.0.1:*'
    local tcp=$last port wrong
    await 'a broker on tcp' grep -qs broker.ready "$home/tcp.log"
    port=$(sed -n 's/.*broker.ready.*tcp:[^ ]*:\([0-9]*\) .*/\1/p' "$home/tcp.log")
    refuse 69 "127.0.0.1:$port" stint-broker --ephemeral --insecure \
        --listen "tcp://127.0.0.1:$port"
    stint -b "tcp://127.0.0.1:$port" -q ping || fail 'the broker on tcp does not answer'
    kill -TERM "$tcp"
    end "$tcp"
    broker=$first
    stop_broker
}

wrong_stores ()
{
    local at offsets
    refuse 78 'ot a directory' stint-broker --store "$0" --listen "$STINT_BROKER"
    mkdir "$home/foreign"
    seq 5000 > "$home/foreign/data.mdb"
    refuse 78 "$home/foreign" stint-broker --store "$home/foreign" --listen "$STINT_BROKER"
    seq 5000 | cmp -s - "$home/foreign/data.mdb" || fail "a file that is not ours was changed"

    use_store rotten
    start_broker
    printf 'ROTTEN%.0s' {1..2000} > "$home/payload"
    for at in 1 2 3; do
        stint push keep -f "$home/payload" > /dev/null || fail 'push'
    done
    stop_broker
    cp "$store/data.mdb" "$home/whole.mdb"
    offsets=$(grep -obUa ROTTENROTTEN "$store/data.mdb" | cut -d : -f 1 | awk 'NR % 500 == 5')
    [ -n "$offsets" ] || fail 'the payload is not in the file of the store'
    for at in $offsets; do
        printf x | dd of="$store/data.mdb" bs=1 seek="$at" conv=notrunc 2> /dev/null
    done
    refuse 78 'block' stint-broker --store "$store" --listen "$STINT_BROKER"

    # The broker must also refuse a store whose last block is damaged, because this block
    # may contain acknowledged tasks.
    for at in $(grep -obUa ROTTENROTTEN "$home/whole.mdb" | tail -n 1 | cut -d : -f 1); do
        cp "$home/whole.mdb" "$store/data.mdb"
        printf x | dd of="$store/data.mdb" bs=1 seek="$at" conv=notrunc 2> /dev/null
        refuse 78 'block' stint-broker --store "$store" --listen "$STINT_BROKER"
    done
    cp "$home/whole.mdb" "$store/data.mdb"
    start_broker
    status_is tasks 3 || fail 'the restored store does not hold three tasks'
    [ "$(count_log broker store.open_to_all)" -eq 0 ] || fail 'a store of ours is not open to all'
    stop_broker
    ok 'a store that was restored from a copy holds all'

    # The broker must not treat a store file with a damaged header as a new, empty store.
    cp "$store/data.mdb" "$home/whole.mdb"
    dd if=/dev/zero of="$store/data.mdb" bs=4096 count=2 conv=notrunc 2> /dev/null
    refuse 78 'its header is damaged' stint-broker --store "$store" --listen "$STINT_BROKER"
    cp "$home/whole.mdb" "$store/data.mdb"
    chmod 777 "$store"
    start_broker
    log_count_is "store.open_to_all store=$store .*chmod o-w" 1 ||
        fail 'nothing is said about a store that every user may change'
    stop_broker
    ok 'a store that every user may change is warned about'
}

missing_store ()
{
    local count command words
    use_store deleted
    start_broker
    stint push keep x > /dev/null || fail 'push'
    mv "$store" "$home/moved"
    await 'the broker misses its store' log_count_is store.missing 1
    says 'store was deleted or moved' stint push keep y || fail "a push says: $(< "$home/said")"
    [ "$code" -eq 75 ] || fail "a push to a moved store ends with $code"
    for command in status alerts 'explain keep'; do
        read -ra words <<< "$command"
        says 'store was deleted or moved' stint "${words[@]}" || fail "stint $command does not say so"
    done
    mv "$home/moved" "$store"
    await 'the store is back' log_count_is store.found 1
    stint push keep y > /dev/null || fail 'a push to the store that is back'
    rm -r "$store"
    await 'the broker knows' log_count_is store.missing 2
    count=$(status tasks)
    stint -q backup "$home/saved" || fail 'backup'
    kill -TERM "$broker"
    end "$broker"
    [ "$code" -eq 74 ] || fail "a broker that has lost $count tasks ends with $code"
    stint-broker --store "$store" --restore "$home/saved" > /dev/null || fail 'restore'
    start_broker
    status_is tasks "$count" || fail "the restored store does not hold $count tasks"
    stop_broker
    ok 'a broker whose store is deleted accepts no tasks, and its tasks can be saved'
}

#  ---------------------------------------------------------------------------------
#  Standard output

full_output ()
{
    local print
    for print in 'stint-broker --print-config' stint-{broker,worker,door}' '--{help,version}; do
        $print > /dev/full 2> "$home/refused"
        code=$?
        [ "$code" -eq 74 ] || fail "$print into a full disk: exit code $code"
        [ "$(wc -l < "$home/refused")" -eq 1 ] || fail "$print: not one line"
        $print > "$home/refused" || fail "$print: exit code $?"
    done
    ok 'what cannot be printed is an error'
}

suspend_broker
full_output
late_worker
drain
drain_ends
reload
two_brokers
wrong_stores
missing_store
check_resumed_broker
echo "$checks checks: stops, drains, reloads and refusals"
