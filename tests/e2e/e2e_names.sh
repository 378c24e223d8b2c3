#!/bin/bash
#  Runs a cluster and its clients on hosts whose names have only an IPv6 address.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs  (.build/release)
#
#  Tier: system
#  Needs: root namespaces mounts cluster iproute2 mount python3-zmq python3-msgpack

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
#  A network and a table of hosts that only this script sees
if [ "${APART:-}" != yes ]; then
    unshare -mn true 2> /dev/null || { echo 'SKIP: a network of its own takes root'; exit 77; }
    APART=yes exec unshare -mn bash "$0"
fi
. tests/e2e/scene.sh e2e_names
. tests/e2e/patience.sh
printf '%s\n' '127.0.0.1 localhost' 'fd00:77::1 six-a six-b six-c' > "$home/hosts"
if ! { ip link set lo up && ip addr add fd00:77::1/128 dev lo nodad &&
    mount --bind "$home/hosts" /etc/hosts; } 2> /dev/null; then
    skip 'there is no IPv6 here'
fi

export STINT_KEYS=$home/keys STINT_KEY_FILE=$home/me.key
stint -q key init --address tcp://six-a:5570 || fail 'the keys cannot be created'
stint -q key new me --push '*' > "$home/me.key" || fail 'no key for the client'
export STINT_BROKER=tcp://six-a:5570,tcp://six-b:7217,tcp://six-c:7317
list=tcp://SIX-A:5571,tcp://six-b:7218,tcp://six-c:7318
number=0
for endpoint in ${STINT_BROKER//,/ }; do
    launch_broker $((++number)) --keys "$home/keys" --cluster "$list" --listen "$endpoint"
    await "broker $number has its address" grep -qs cluster.forming "$home/broker.$number.log"
done
is_whole ()
{
    says 'survives the loss of 1 more broker$' stint --timeout 2s cluster
}
await 'three brokers are a cluster' is_whole
stint -q push --delay 1d bread six > /dev/null || fail 'a push fails'
"$PYTHON" - > "$home/python.log" 2>&1 <<'END' || fail "Python: $(tail -n 1 "$home/python.log")"
import os, sys
sys.path.insert(0, "client/python")
import stint
stint.Client().push("bread", b"six", delay=86400, timeout=float(os.environ["TEST_TIMEOUT"]))
END
echo "three brokers and their clients found each other by names with an IPv6 address only; $SECONDS s"
