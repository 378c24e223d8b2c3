#!/bin/bash
#  Measures tasks that insert a row into PostgreSQL: with one call each, and with a bulk function.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/bench/bench_bulk.sh        bench_functions.sh runs it, too
#
#    STINT_BIN    directory of the programs                   (.build/release)
#    BENCH_DIR    directory for both stores, on a real disk   (.build)
#    ROUNDS       measurements of each function               (3)
#
#  PostgreSQL has its default settings, so it syncs each commit, as the broker does. psycopg is
#  installed into .build/bulk, and kept for the next run.

# tests/e2e/scene.sh assigns variables that are used here.
# shellcheck disable=SC2154
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
sh tests/packages.sh bulk || exit 69
. tests/e2e/scene.sh bench_bulk
. tests/e2e/install.sh
install_once with_pip "$PWD/.build/bulk" pyzmq msgpack 'psycopg[binary]==3.*'
. tests/bench/postgres.sh
PYTHONPATH=$PWD/client/python .build/bulk/bin/python tests/bench/bench_bulk.py ||
    fail 'a measurement'
