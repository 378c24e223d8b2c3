#!/bin/bash
#  Tests a pool whose launch command becomes the worker: devices, signals, guard and deaths.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs               (.build/release)
#    ONLY         only the tests with this in their names   (optional)
#
#  The worker is written in C, because that library has no guard of its own.
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_children
. tests/e2e/patience.sh
unset CUDA_VISIBLE_DEVICES HIP_VISIBLE_DEVICES GPU_DEVICE_ORDINAL ZE_AFFINITY_MASK

#  The worker runs the script "task". With an argument, it drains at its first SIGTERM, and
#  exits with 0 at the second.
cat > "$home/work.c" <<'END'
#include <signal.h>
#include <stdlib.h>
#include <stint_worker.h>
#include <unistd.h>

static stint_worker_t *worker;
static volatile sig_atomic_t signals;

static void
on_term (int number)
{
    if (++signals > 1)
        _exit (0);
    stint_worker_stop (worker);
}

int
main (int argc, char **argv)
{
    worker = stint_worker_new (NULL);
    stint_worker_serve (worker, getenv ("GROUP"));
    if (argc > 1)
        signal (SIGTERM, on_term);
    for (stint_attempt_t *attempt; (attempt = stint_worker_next (worker, -1));) {
        if (system ("exec sh task") == 0)
            stint_attempt_done (&attempt, (stint_bytes_t){NULL, 0});
        else
            stint_attempt_return (&attempt);
    }
    stint_worker_destroy (&worker);
}
END
ln -s "$(realpath "$bin/libstint.so")" "$home/libstint.so.0"
${CC:-cc} -o "$home/work" "$home/work.c" -I common -I worker/library -L "$bin" -lstint \
    -Wl,-rpath,"$home" || fail 'the worker cannot be compiled'
cd "$home" || exit

#  A task starts a daemon, notes its worker, the daemon and its devices, and waits for a file.
cat > task <<'END'
setsid env -i sh -c 'while [ -e task ]; do sleep 0.2; done' &
echo "$PPID $! ${STINT_UNITS_GPU-none} ${CUDA_VISIBLE_DEVICES-none} ${ZE_AFFINITY_MASK-none}" \
    > "$GROUP.new.$PPID"
mv "$GROUP.new.$PPID" "$GROUP.${STINT_WORKER##*/}"
while [ -e task ] && [ ! -e "$GROUP.go" ]; do sleep 0.05; done
END
printf '#!/bin/sh\nexec ./work "$@"\n' > launcher
chmod +x launcher

#  After a failure, the workers of the current test may have outlived their pool.
end_children ()
{
    local pid
    while read -r pid _; do kill -9 "$pid"; done < <(cat "$home/$GROUP".[12] 2> /dev/null) 2> /dev/null
    clean_up
}
trap end_children EXIT

#  Starts a pool for the group of the test, and gives its first worker a task:
#  start_busy LINE OPTION...
start_busy ()
{
    begin_watched "$GROUP" stint-worker "$GROUP" --name "$GROUP" --max 2 --launch "$@"
    pool=$last
    stint -q group set "$GROUP" goal=1ms
    task=$(stint push "$GROUP" x)
    await 'the task runs' test -e "$GROUP.1"
    read -r child daemon _ < "$GROUP.1"
}

logged () { grep -q -- "$1" "$GROUP.log"; }
is_draining () { says "^$GROUP/1 .* draining" stint worker; }

finish ()
{
    touch "$GROUP.go"
    ask -q wait "$task" || fail 'the task has failed'
    says '"attempts":1' stint --json show "$task" || fail "the task ran again: $(< said)"
    await 'the worker exits' has_ended "$child"
}

stop_pool ()
{
    kill -TERM "$pool"
    await 'the worker drains' is_draining
    finish
    end "$pool"
    [ "$code" = 0 ] || fail "the pool ended with exit code $code"
}

test_devices ()
{
    CUDA_VISIBLE_DEVICES=7,6,5,4 start_busy 'exec ./work' --offers gpu=2
    stint -q push "$GROUP" y > /dev/null
    await 'both workers are busy' test -e "$GROUP.1" -a -e "$GROUP.2"
    [ "$(cut -d ' ' -f 3- "$GROUP".[12])" = $'0,1 7,6 7,6\n2,3 5,4 5,4' ] ||
        fail "devices: $(cat "$GROUP".[12])"
    stop_pool
    has_ended "$daemon" && fail 'a daemon was killed after an orderly exit'
    echo 'ok: each child has its own GPUs, and drains without a handler for SIGTERM'
}

test_launcher ()
{
    start_busy 'exec ./launcher' --offers gpu=2
    [ "$(cut -d ' ' -f 3- "$GROUP.1")" = 'none none none' ] || fail "devices: $(< "$GROUP.1")"
    stop_pool
    echo 'ok: another launch command gets no devices'
}

#  Succeeds if the task and the events name the signal that has killed a worker.
names_signal ()
{
    says 'the worker was lost.*; it ended with signal 9' stint show "$task" &&
        says "worker $1 ended with signal 9 while it had task $task" stint events
}

test_death ()
{
    start_busy 'exec ./work'
    await 'the pool knows its worker' says '"state":"connected"' stint --json worker list
    stint -q group pause "$GROUP"
    kill -KILL "$child"
    await 'the daemon ends' has_ended "$daemon"
    await 'the log names the signal' logged "$GROUP/1 .*, signal 9 (Killed)"
    await 'the broker names it' names_signal "$GROUP/1"
    await 'the place is free' logged '1 -> 0 workers (died)'
    logged '(left)' && fail 'the worker is said to have left'
    kill -TERM "$pool"
    end "$pool"
    echo 'ok: the programs of a killed child end, and its signal is named'
}

test_exec ()
{
    # shellcheck disable=SC2016
    begin_watched "$GROUP" stint-worker "$GROUP" --max 1 \
        --exec 'stint -q group pause "$GROUP"; kill -KILL $PPID'
    pool=$last
    task=$(stint push "$GROUP" x)
    await 'the broker names the signal' names_signal '[^ ]*/[0-9]*'
    kill -TERM "$pool"
    end "$pool"
    echo 'ok: the signal that has killed a worker with --exec is named'
}

test_abort ()
{
    start_busy 'exec ./work handles'
    kill -TERM "$pool"
    await 'the worker drains' is_draining
    kill -TERM "$pool"
    end "$pool"
    { has_ended "$child" && has_ended "$daemon"; } || fail 'a process is left'
    logged 'signal 9' && fail 'the worker has not got two signals'
    echo 'ok: a second signal ends the children and their programs'
}

test_orphan ()
{
    start_busy 'exec ./work handles' --min 1
    murder "$pool"
    finish
    echo 'ok: the children of a killed pool drain'
}

test_adoption ()
{
    start_busy 'exec ./work' --min 1
    murder "$pool"
    begin_watched "$GROUP" stint-worker "$GROUP" --name "$GROUP" --max 2 --min 1 --launch false
    pool=$last
    await 'the worker is adopted' logged '(adopted)'
    stop_pool
    echo 'ok: a child without a handler for SIGTERM continues, and is adopted'
}

test_brokerless ()
{
    start_busy 'exec ./work handles' --min 1
    touch "$GROUP.go"
    ask -q wait "$task"
    murder "$broker"
    unwatch "$pool"
    kill -TERM "$pool"
    end "$pool"
    has_ended "$child" || fail 'the worker is left'
    logged "$GROUP/1 ended" && fail 'the worker was killed'
    echo 'ok: a pool and its children stop without a broker'
}

#  Heartbeats expire only in the tests that wait for a lost peer.
for GROUP in devices launcher abort orphan death exec adoption brokerless; do
    [[ $GROUP == *${ONLY:-}* ]] || continue
    export GROUP
    case $GROUP in
        death | exec | adoption) start_broker --ephemeral --liveness 3 ;;
        *) start_broker --ephemeral ;;
    esac
    "test_$GROUP"
    has_ended "$broker" || murder "$broker"
done
rm task
trap clean_up EXIT  # other processes may have these numbers by now
echo 'the children of pools behave like local workers'
