#!/bin/bash
#  Measures functions in Python and Node: stint beside Celery, Dramatiq, Huey, taskiq and BullMQ.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/bench/bench_functions.sh
#
#    STINT_BIN    directory of the programs                                  (.build/release)
#    BENCH_DIR    directory for both stores, on a real disk                  (.build)
#    ROUNDS       measurements of each system                                (3)
#    ONLY         only systems whose names match this regular expression     (all)
#    OTHER        another checkout, whose packages run as further systems    (none)
#
#  Each system has one worker with four slots, and stores the results of a function that returns
#  its argument. The broker and Redis listen at Unix sockets, and sync each write before they
#  answer. All settings are the defaults, with two favors to the peers: they have hiredis and
#  uvloop, and Huey and taskiq do not log each task. By default, Celery and Huey lose the running
#  tasks of a killed worker, and the clients of Huey and taskiq poll for a result.
#
#  bench_functions.py describes a measurement, and tests/peers/functions has the programs. The
#  peers are installed into .build/functions, and kept for the next run. Without ONLY,
#  bench_bulk.sh follows.

# tests/e2e/scene.sh assigns variables that are used here.
# shellcheck disable=SC2154
set -uo pipefail
other=${OTHER:+$(realpath -e "$OTHER")} || exit 64
cd "$(dirname "$0")/../.." || exit
sh tests/packages.sh functions || exit 69
. tests/e2e/scene.sh bench_functions
. tests/e2e/install.sh
tools=$PWD/.build/functions
python=$tools/python/bin/python
export BENCH_REDIS=$home/redis.sock STINT_KEYS=$home/keys
unset STINT_KEY_FILE

#  Creates a project as users have it, with the packages of a tree: make_project NAME TREE
make_project ()
{
    local project=$home/$1
    install_stint "$python" "$2" "$project"
    mkdir "$project/node_modules"
    cp tests/peers/functions/* "$project"
    cp -r "$2/client/node" "$project/node_modules/stint"
    ln -s "$tools/node/node_modules/bullmq" "$project/node_modules"
}

install_once with_pip "$tools/python" pyzmq msgpack msgspec 'celery[redis]==5.*' \
    'dramatiq[redis]==2.*' 'huey==3.*' 'taskiq==0.13.*' taskiq-redis hiredis uvloop
install_once with_npm "$tools/node" bullmq@6 ioredis
make_project this "$PWD"
[ -z "$other" ] || make_project other "$other"

store=$(mktemp -d "${BENCH_DIR:-$PWD/.build}/bench-XXXXXX") || exit 74
trap 'clean_up; rm -rf "$store"' EXIT
begin_watched redis redis-server --port 0 --unixsocket "$BENCH_REDIS" --dir "$store" --save '' \
    --appendonly yes --appendfsync always
start_broker --store "$store/stint"
await 'Redis listens' test -S "$BENCH_REDIS"

{
    "$python" --version
    "$python" -m pip freeze | grep -E '^(pyzmq|celery|dramatiq|huey|taskiq)=='
    echo "Node $(node --version)"
    echo "bullmq $(node -p "require('$tools/node/node_modules/bullmq/package.json').version")"
    redis-server --version | sed 's/ server v=/ /; s/ sha.*//'
} | sed 's/==/ /' | paste -sd , | sed 's/,/, /g'
PATH=$tools/python/bin:$PATH "$python" tests/bench/bench_functions.py "$home" || fail 'a measurement'
[ -n "${ONLY:-}" ] || tests/bench/bench_bulk.sh
