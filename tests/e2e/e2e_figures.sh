#!/bin/bash
#  Compares the figures of the command line, the page and the metrics with a model of a workload.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                       (.build/release)
#    SEED         seed of the workload                            (1)
#
#  Tier: clients
#  Needs: chromium chromium-driver python3-zmq python3-msgpack curl

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_figures stint-web
unset STINT_KEY_FILE
take_ports
export PYTHONPATH=$PWD/client/python:$PWD/tests/page FOLDER=$home SEED=$seed
export PAGE=http://127.0.0.1:$port/ DRIVER_PORT=$((port + 1))
begin_watched web stint-web --listen "127.0.0.1:$port" --token-file "$home/token"
await 'stint-web listens' curl -sfo /dev/null "${PAGE}livez"

"$PYTHON" tests/figures/test_figures.py --verbose 2>&1 | tee "$home/tests"
awk -f tests/e2e/unittest.awk "$home/tests"
