#!/bin/bash
#  Presses the buttons of the page of stint-web in Chromium, and looks at all of its views.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                       (.build/release)
#    ONLY         only tests with this in their names             (optional)
#    PICTURES     a folder for pictures of all views              (optional)
#
#  Tier: clients
#  Needs: chromium chromium-driver python3-zmq python3-msgpack curl nodejs npm registry

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_page stint-web
unset STINT_KEY_FILE
export PYTHONPATH=$PWD/client/python FIXED=$home/fixed AXE=$home/node_modules/axe-core/axe.min.js

ask () { stint -q --timeout "${TEST_TIMEOUT}s" "$@"; }

npm install --no-audit --no-fund --ignore-scripts --prefer-offline --prefix "$home" axe-core@4.14.2 ||
    fail 'npm cannot install axe-core'
printf 'limits\n    groups = 20000\n' > "$home/broker.zpl"
#  One test waits for the loss of a worker. stint-web waits only 3 seconds for the broker, which a
#  busy disk could take for one fsync.
start_broker --config "$home/broker.zpl" --liveness 10 --sync none
take_ports
export PAGE=http://127.0.0.1:$port/ DRIVER_PORT=$((port + 1)) BROKER=$broker
begin_watched web stint-web --listen "127.0.0.1:$port" --token-file "$home/token"
export WEB=$last
#  The shell of the worker must expand $FIXED.
#  shellcheck disable=SC2016
start_worker mail --slots 2 --exec \
    'if [ -e "$FIXED" ]; then cat; else echo "refused: $(head -c 200)" >&2; exit 1; fi'
start_worker slow --exec 'echo first line; exec sleep 1000'
start_worker drained --exec cat
start_worker report --exec cat
start_worker archive --exec 'cat > /dev/null; printf "reading /home\ncopied 812 files\n" >&2'
start_worker shell --slots 2 --exec 'bash -s'
begin_watched lock stint lock deploy -- tail -f --pid $$ /dev/null
ask group set mail max_attempts=1 || fail 'no group is made'
ask schedule set nightly report '0 3 * * *' > "$home/schedule" || fail 'no schedule is set'
seq 1 100 | ask map report > "$home/mapped" || fail 'map fails'
await 'the lock is taken' says deploy stint lock list
await 'stint-web answers' curl -sfo /dev/null "${PAGE}readyz"

"$PYTHON" tests/page/test_page.py --verbose ${ONLY:+-k "$ONLY"} 2>&1 | tee "$home/tests"
awk -f tests/e2e/unittest.awk "$home/tests"
