#!/bin/bash
#  Runs the HTTP workers of the examples in Go and Java, and kills worker, gateway and leader.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                       (.build/release)
#    ONLY         only tests with this in their names             (optional)
#
#  Tier: clients
#  Needs: cluster python3-jsonschema

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_http_workers stint-web
export PYTHONPATH=$PWD/tests/http STINT_BIN=$bin GOPROXY=off GOTOOLCHAIN=local

take_ports
pids=()
for language in Go Java; do
    PORT=$((port + ${#pids[@]})) begin "test_$language" \
        "$PYTHON" -m unittest ${ONLY:+-k "$ONLY"} "test_workers.$language"
    pids+=("$last")
done
for pid in "${pids[@]}"; do
    wait "$pid"
    unset "alive[$pid]"
done
cat "$home"/test_*.log
awk -f tests/e2e/unittest.awk "$home"/test_*.log
