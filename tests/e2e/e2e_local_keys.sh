#!/bin/bash
#  Tests that programs with a key have only its rights at a broker of their own machine.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs               (.build/release)
#
#  Tier: system
#  Needs: curl nodejs node-tweetnacl python3-zmq python3-msgpack

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_local_keys stint-door stint-web
. tests/e2e/patience.sh
export STINT_KEYS=$home/keys PYTHONDONTWRITEBYTECODE=1
unset STINT_KEY_FILE
mkdir "$home/clients"

#  Expects an exit code, and a line of output: must CODE PATTERN COMMAND...
must ()
{
    local wanted=$1 pattern=$2
    shift 2
    says "$pattern" timeout "$TEST_TIMEOUT" "$@" || fail "$*: no \"$pattern\" in: $(cat "$home/said")"
    [ "$code" -eq "$wanted" ] || fail "$*: exit code $code instead of $wanted"
}

#  Succeeds when the log of the door has a pattern.
logs () { grep -qs -- "$1" "$home/door.log"; }

#  The broker starts without keys, and notices the first ones
start_broker
stint -q key init || fail 'key init'
cd "$home/clients" || exit
stint -q key new eye --role viewer -o eye.key || fail 'key new eye'
stint -q key new ann --push mail -o ann.key || fail 'key new ann'

must 0 '' stint -k ann.key push mail hello
must 77 'may not push to this group' stint -k ann.key push other hello
must 77 'may not push' stint -k eye.key push mail hello
must 77 'may not manage' env STINT_KEY_FILE=eye.key stint group pause mail
must 0 mail stint -k eye.key status
must 77 'may not serve' stint-worker mail -k ann.key --exec cat
must 0 '' stint push other hello

#  A schedule waits for room of its key, which has no connection then
stint -q key new few --push beat --max-tasks 1 -o few.key || fail 'key new few'
stint -q -k few.key schedule set slow beat '@every 1s' x || fail 'a change of a schedule is refused'
stint -q schedule set pace pace '@every 1s' x || fail 'a change of a schedule is refused'
has_pace () { [ "$(stint -q --json ls pace | wc -l)" -ge 3 ]; }
await 'another schedule runs three times' has_pace
[ "$(stint --json ls beat | wc -l)" = 1 ] || fail 'a schedule exceeds max_tasks of its key'
stint -q schedule remove pace || fail 'a change of a schedule is refused'

#  The libraries for Python and Node
cat > push.py << 'END'
import sys
import stint
try:
    print(stint.Client(key_file=sys.argv[1], timeout=None).push("mail", "hello"))
except stint.Refused as error:
    sys.exit(str(error))
END
cat > push.mjs << END
import { Client } from "$OLDPWD/client/node/stint.mjs";
const client = new Client(undefined, { keyFile: process.argv[2], timeout: "1h" });
console.log(await client.push("mail", "hello"));
await client.close();
END
export PYTHONPATH=$OLDPWD/client/python
must 0 '' "$PYTHON" push.py ann.key
must 1 'may not push' "$PYTHON" push.py eye.key
must 0 '' node push.mjs ann.key
must 1 'may not push' node push.mjs eye.key

#  Programs that hand on their rights
begin_watched door stint-door -k ann.key --listen "ipc://$home/door.sock" --listen-pirates none
await 'the door finds the broker' logs broker.found
"$PYTHON" "$OLDPWD/tests/e2e/door_peers.py" "ipc://$home/door.sock" leave other 1
await 'the door may not push' logs 'may not push'

take_ports
begin_watched web stint-web -k eye.key --token-file "$home/token" -l "127.0.0.1:$port"
await 'the page answers' curl -fs -o /dev/null "http://127.0.0.1:$port/"
curl -s -H 'X-Stint: 1' -H 'Content-Type: application/json' -d '{"do": "pause", "group": "mail"}' \
    "http://127.0.0.1:$port/api/do" > "$home/said"
grep -q 'may not do that' "$home/said" || fail "a viewer's page answers: $(cat "$home/said")"
must 0 '"paused":0' stint status --json
! grep -q '"paused":1' "$home/said" || fail "a viewer's page pauses: $(cat "$home/said")"

#  A revoked key, and one of another broker
stint -q key revoke ann || fail 'key revoke'
await 'the revoked key is refused' says 'does not know this key' stint -k ann.key push mail hello
must 77 'leave out -k' stint -k ann.key push mail hello
echo "$scene: ok: keys limit the rights of stint, workers, doors, pages, Python and Node over ipc"
