#!/bin/bash
#  Tests the exit code of a draining stint-worker whose broker returns or fails while the worker
#  waits for its last acknowledgement. SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs               (.build/release)
#
#  Tier: system

# tests/e2e/scene.sh assigns variables that are used here.
# shellcheck disable=SC2154
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_worker_exit
cd "$home" || exit

#  Starts a worker that reaches the broker through a symbolic link, and drains it during a task.
start_draining ()
{
    rm -f started go worker.log
    ln -sf broker.sock link.sock
    STINT_BROKER=ipc://$home/link.sock start_worker jobs \
        --exec 'touch started; until [ -e go ]; do sleep 0.02; done; cat'
    task=$(ask --json push jobs hello | number task)
    await 'the task starts' test -e started
    kill -TERM "$worker"
    await 'the worker drains' grep -q 'still running' worker.log
}

#  The worker ends its guard process just before it waits for acknowledgements.
has_no_children ()
{
    ! grep -qsx "PPid:.$worker" /proc/[0-9]*/status
}

start_broker
start_draining
rm link.sock
murder "$broker"
start_broker
await 'the worker misses the broker' grep -q broker.unreachable worker.log
touch go
await 'the task ends' has_no_children
ln -s broker.sock link.sock
end "$worker"
[ "$code" = 0 ] || fail "a worker whose broker has returned has exited with $code"
says '^hello$' ask result "$task" || fail 'the result is missing'

start_draining
kill -STOP "$broker"
touch go
end "$worker"
[ "$code" = 69 ] || fail "a worker with an unacknowledged result has exited with $code"
grep -q 'will run again' worker.log || fail 'the worker does not report the unacknowledged result'

#  A slow broker is not unreachable until it has missed its heartbeats.
murder "$broker"
start_broker --ephemeral --liveness 100
start_draining
kill -STOP "$broker"
touch go
end "$worker"
[ "$code" = 0 ] || fail "a worker with a slow broker has exited with $code"
grep -q 'may run again' worker.log || fail 'the worker does not report the slow broker'
echo 'a draining worker tells whether its last result has reached the broker'
