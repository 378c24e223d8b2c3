#!/bin/bash
#  Connects a second machine with a key file, and tests refusals without a valid one.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs               (.build/release)
#
#  The second machine is a network namespace in a user namespace, so that no root
#  privileges are needed. The second machine shares the disk with the broker's machine,
#  but uses only the folder to which the key file is copied.
#
#  Tier: system
#  Needs: namespaces mounts iproute2 mount nodejs node-tweetnacl python3-zmq python3-msgpack

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
if [ "${1:-}" != inside ]; then
    apart=(unshare -rnpf --kill-child --mount-proc)
    if ! "${apart[@]}" true 2> /dev/null; then
        echo 'SKIP: needs user, network and process namespaces'
        exit 77
    fi
    exec "${apart[@]}" bash "$0" inside
fi
. tests/e2e/scene.sh e2e_keys
. tests/e2e/patience.sh
export STINT_KEYS=$home/keys
there=$home/there
mkdir "$there"

there_is ()
{
    [ "$(readlink "/proc/$beta/ns/uts")" != "$(readlink /proc/self/ns/uts)" ]
}

#  Runs a command on the other machine, without the settings of this machine's broker.
on_beta ()
{
    "${enter_beta[@]}" "$@"
}

#  Creates a key, and copies its file to the other machine: give NAME [OPTION...]
give ()
{
    local name=$1
    shift
    stint -q key new "$name" "$@" > "$home/$name.key" || fail "no key $name"
    [ "$(stat -c %a "$home/$name.key")" = 600 ] || fail "others may read the key of $name"
    cp -p "$home/$name.key" "$there"
}

#  Expects a command on the other machine to fail with an exit code and a message, without
#  waiting for its time-out: refused CODE TEXT COMMAND...
refused ()
{
    local expected=$1 text=$2 got
    shift 2
    [ "$1" != stint ] || set -- stint --timeout 1h "${@:2}"
    on_beta timeout "$TEST_TIMEOUT" "$@" > "$home/refused.log" 2>&1
    got=$?
    [ "$got" = "$expected" ] || fail "exit code $got, not $expected: $*"
    grep -q -- "$text" "$home/refused.log" || fail "\"$text\" was not said: $*"
    [ "$(grep -c '^       ' "$home/refused.log")" -ge 1 ] || fail "no word on what to do: $*"
    printf 'exit %d  %s\n' "$got" "$(grep -m 1 -o "stint[-a-z]*: .*$text.*" "$home/refused.log")"
}

printf '127.0.0.1 localhost\nfd00::1 six\n' > "$home/hosts"
begin_watched beta unshare -n -u sleep infinity
beta=$last
enter_beta=(nsenter -t "$beta" -n -u env -C "$there" -u STINT_BROKER -u STINT_KEYS)
await 'the other machine is there' there_is
ip link set lo up &&
    ip link add name beta type veth peer name eth0 netns "$beta" &&
    ip address add 10.0.1.1/24 dev beta && ip link set beta up &&
    on_beta ip address add 10.0.1.2/24 dev eth0 && on_beta ip link set eth0 up &&
    ip address add fd00::1/64 dev beta nodad && on_beta ip address add fd00::2/64 dev eth0 nodad ||
    fail 'there is no other machine'

stint -q key init --address tcp://10.0.1.1:5570 || fail 'the broker gets no key'
give beta
give hands --role worker --serve 'thumbs,etl-*'
give boss --role operator
start_broker --listen 'tcp://*:5570' --listen "$STINT_BROKER"

#  With only the key file, pushing, working and locking succeed
on_beta stint -k beta.key ping > /dev/null || fail 'beta cannot reach the broker'
# shellcheck disable=SC2016  # the worker's shell expands it
begin_watched worker "${enter_beta[@]}" stint-worker thumbs -k hands.key \
    --exec 'tr a-z A-Z; stint ping > /dev/null; echo $?'
worker=$last
[ "$(on_beta stint -k beta.key push thumbs hello --wait)" = HELLO0 ] ||
    fail 'the other machine does not do its own task, or its program cannot call stint'
[ "$(seq 100 | on_beta env STINT_KEY_FILE=beta.key stint map thumbs | wc -l)" = 100 ] ||
    fail 'a map over the network is not whole'
[ "$(on_beta stint -k beta.key lock nightly -- echo held)" = held ] || fail 'there is no lock'

on_beta stint -k beta.key lock leader -- stint lock put leader beta:80 ||
    fail 'a command that holds a lock cannot call stint'
[ "$(stint lock get leader)" = beta:80 ] || fail 'it has told another broker'

#  The commands also work over IPv6, by an address and by a name with only an IPv6 address
mount --bind "$home/hosts" /etc/hosts || fail 'no names'
for address in '[fd00::1]' six; do
    on_beta stint -b "tcp://$address:5570" -k beta.key ping > /dev/null ||
        fail "beta cannot reach the broker at $address"
done
begin_watched six "${enter_beta[@]}" stint-worker -b tcp://six:5570 far6 -k boss.key --exec cat
six=$last
[ "$(stint push far6 hello --wait)" = hello ] || fail 'no worker comes over IPv6'
kill -TERM "$six"
end "$six"

#  Clients in other languages can use the key file, too
cat > "$there/client.py" <<'END'
import stint
client = stint.Client(timeout=None)
print(client.wait(client.push("thumbs", "python")).decode())
END
cat > "$there/client.mjs" <<END
import { Client } from "$PWD/examples/stint.mjs";
const client = new Client(undefined, { timeout: "1h" });
console.log(String(await client.wait(await client.push("thumbs", "x".repeat(100000)))).length);
END
export PYTHONPATH=$PWD/examples PYTHONDONTWRITEBYTECODE=1
[ "$(on_beta env STINT_KEY_FILE=beta.key timeout "$TEST_TIMEOUT" "$PYTHON" client.py)" = PYTHON0 ] ||
    fail 'Python does not come in with the key'
[ "$(on_beta env NODE_PATH=/usr/share/nodejs STINT_KEY_FILE=beta.key timeout "$TEST_TIMEOUT" node client.mjs)" = 100002 ] ||
    fail 'Node does not come in with the key'

#  Without a key, or with insufficient rights, commands are refused
refused 77 'accepts only connections with a key' stint -b tcp://10.0.1.1:5570 ping
refused 77 'may not manage' stint -k beta.key group set thumbs max_tasks=5
refused 77 'may not push' stint -k hands.key push thumbs x
refused 77 'may not push' stint -k hands.key push thumbs x --batch album
refused 77 'may not push' stint -k hands.key array thumbs 1-3
refused 77 'may not push' stint -k hands.key run -g thumbs -- true
refused 77 'may not serve' stint-worker mail -k hands.key --exec cat
refused 77 'may not serve' stint-worker mail -k hands.key --max 2 --exec cat
on_beta stint -k boss.key group set thumbs max_tasks=5 || fail 'the operator may do all'

sed "s/broker-key = .*/broker-key = \"$(sed -n 's/.*public-key = "\(.*\)"/\1/p' \
    "$there/beta.key" | sed 's/[&\/\\]/\\&/g')\"/" "$there/beta.key" > "$there/wrong.key"
chmod 600 "$there/wrong.key"
refused 77 'is not the one that this key file names' stint -k wrong.key ping

#  A replaced key: first both keys are accepted, then only the new one
cp -p "$there/beta.key" "$there/former.key"
stint -q key rotate beta > "$there/beta.key" || fail 'the key is not replaced'
on_beta stint -k former.key ping > /dev/null || fail 'the former key is not let in'
on_beta stint -k beta.key ping > /dev/null || fail 'the new key is not let in'
stint -q key rotate beta --finish || fail 'the former key stays'
refused 77 'does not know this key (beta, ' stint -k former.key ping
refused 77 'does not know this key (beta, ' stint -k former.key lock nightly -- true

#  A revoked key is refused, and its worker reconnects when the key is accepted again
stint -q key revoke hands || fail 'the key is not revoked'
refused 77 'does not know this key (hands, ' stint -k hands.key ping
await 'the worker says why it is refused' grep -q 'broker.unreachable' "$home/worker.log"
mv "$STINT_KEYS/hands.revoked" "$STINT_KEYS/hands.key"
[ "$(on_beta stint -k beta.key push thumbs again --wait)" = AGAIN0 ] ||
    fail 'the worker did not come back'
kill -TERM "$worker"
end "$worker"

#  The key of the broker itself is renewed: each machine changes to the new one when it wants
renewed=$home/renewed.key
stint -q key init --renew --listen 'tcp://*:5572' --address tcp://10.0.1.1:5572 || fail 'no new key'
murder "$broker"
start_broker --listen 'tcp://*:5570' --listen "$STINT_BROKER"
on_beta stint -k beta.key ping > /dev/null || fail 'an old key file is refused during the renewal'
stint -q key rotate beta > "$renewed" && cp -p "$renewed" "$there" || fail 'no new key file'
[[ $(on_beta stint -k renewed.key ping) = *5572* ]] || fail 'a new key file does not reach the broker'
on_beta stint -k beta.key ping > /dev/null || fail 'the old key file is refused too early'
stint -q key init --finish && stint -q key rotate beta --finish || fail 'the renewal does not end'
murder "$broker"
start_broker --listen 'tcp://*:5572' --listen "$STINT_BROKER"
on_beta stint -k renewed.key ping > /dev/null || fail 'the new key file is refused'
refused 77 'is not the one that this key file names' \
    stint -b tcp://10.0.1.1:5572 -k beta.key ping

#  If libzmq does not use the broker's own accept function, the port still works
mkdir "$home/bin"
sed 's/\x00accept4\x00/\x00nobody4\x00/g; s/\x00accept\x00/\x00nobody\x00/g' "$bin/stint-broker" \
    > "$home/bin/stint-broker"
chmod +x "$home/bin/stint-broker"
PATH=$home/bin:$PATH broker_log=plain launch_broker --store "$home/plain" --listen 'tcp://*:5571'
await 'a plain port is told' grep -qs 'port.plain' "$home/plain.log"
on_beta stint -b tcp://10.0.1.1:5571 -k renewed.key ping > /dev/null ||
    fail 'beta cannot reach a broker with a plain port'
echo 'a second machine with a key pushes, works and locks; without one it hears why not'
