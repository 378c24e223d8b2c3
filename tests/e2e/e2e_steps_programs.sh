#!/bin/bash
#  Kills generated programs with steps at every point: see tests/chaos/programs/judge.py.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs               (.build/release)
#    PROGRAMS     number of generated programs            (1)
#    ONLY         pattern: threads, asyncio, node, shell  (all)
#    NODE         program that runs JavaScript            (node)
#    VARIANT      uvloop or anyio, for asyncio; or blind: each private access fails   (none)
#
#  Tier: clients
#  Needs: nodejs python3-zmq python3-msgpack

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_steps_programs
root=$PWD programs=$PWD/tests/chaos/programs
export PYTHONPATH=$root/client/python PYTHONDONTWRITEBYTECODE=1 TEST_TIMEOUT
start_broker --liveness 100
cd "$home" || exit

# shellcheck disable=SC2016
start_worker child --slots 2 --exec 'read -r ledger name; echo "0 ran $name" >> "$ledger"'
start_worker shell --slots 4 -- "$programs/handler.sh"
begin_watched threads "$PYTHON" "$programs/handlers.py" threads
begin_watched asyncio "$PYTHON" "$programs/handlers.py" asyncio
echo "import { serve } from '$root/client/node/stint.mjs';
      await serve('node', new URL('file://$programs/handler.mjs'), { slots: 4 });" > worker.mjs
begin_watched node "${NODE:-node}" worker.mjs
"$PYTHON" "$programs/judge.py" "$seed" "${PROGRAMS:-1}" || fail 'a program had impossible effects'
