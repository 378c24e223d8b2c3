#!/bin/bash
#  Changes keys on the machines of a cluster, and checks that all brokers have the changes.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs  (.build/release)
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_keys_cluster
take_ports
list='' doors=''
for index in 1 2 3; do
    list+=,tcp://127.0.0.1:$((port + index))
    doors+=,tcp://127.0.0.1:$((port + 10 + index))
done
list=${list#,} doors=${doors#,}
unset STINT_BROKER
brokers=()

#  Runs stint key with the folder of a machine: on NUMBER ARGUMENT...
on ()
{
    local machine=$1
    shift
    STINT_KEYS=$home/keys.$machine stint key "$@" 2> "$home/said"
}

#  Starts the broker of a machine. Its address is free, as it takes the first one that is.
start_broker ()
{
    begin "broker.$1" stint-broker --store "$home/store.$1" --keys "$home/keys.$1" \
        --heartbeat 250ms --cluster "$list" --listen "tcp://127.0.0.1:$((port + 10 + $1))"
    brokers[$1]=$last
    await "broker $1 has an address" has_address "$1"
}
has_address () { grep -q 'cluster\.' "$home/broker.$1.log" 2> /dev/null; }

#  Sets $leader to the number of the machine whose broker leads, and $other to another one.
find_leader ()
{
    local said
    said=$(stint -k "$home/admin" --timeout 1s ping 2> /dev/null) || return
    said=${said%% *}
    leader=$((${said##*:} - port - 10)) other=$((leader % 3 + 1))
}

#  Succeeds if stint accepts a task with a key.
pushes () { stint -k "$home/$1" --timeout 2s push "$2" x > "$home/out" 2>&1; }
refused () { ! pushes "$1" "$2" && grep -qE "$3" "$home/out"; }

#  Succeeds when all machines have a key in a state: all NAME STATE
all ()
{
    local index
    for index in 1 2 3; do on $index list | grep -qE "^$1 .* $2\$" || return; done
}

#  Succeeds when a group has a number of workers: serves GROUP NUMBER
serves ()
{
    stint -k "$home/admin" --json status > "$home/view" 2> /dev/null &&
        grep -o "\"group\":\"$1\".*" "$home/view" | grep -o '"workers":[0-9]*' | head -n 1 | grep -qx "\"workers\":$2"
}

says () { grep -qF -- "$1" "$home/said" || fail "not said: $1, but: $(cat "$home/said")"; }

on 1 -q init --address "$doors" || fail 'no broker key'
on 1 -q new admin --role operator -o "$home/admin" || fail 'no admin'
cp -a "$home/keys.1" "$home/keys.2" && cp -a "$home/keys.1" "$home/keys.3"
for index in 1 2 3; do start_broker $index; done
await 'the cluster has a leader' find_leader
await 'all brokers know the first key' grep -q '^valid' "$home/keys.$other/cluster.news"

#  A new key, a change of its rights, and its end hold everywhere, on whichever machine they
#  are made
on "$other" new thief --push open -o "$home/thief" || fail 'no key'
pushes thief open || fail "the leader does not know a key of another machine: $(cat "$home/out")"
await 'all machines have the key' all thief valid
sed -i 's/push = .*/push = "closed"/' "$home/keys.$other/thief.key"
touch -d '1960-01-01' "$home/keys.$other/thief.key"
await 'the leader has the other rights' refused thief open 'may not push'
pushes thief closed || fail 'the new right is missing'
begin worker stint-worker closed -k "$home/admin" --exec 'sleep 0.2'
on "$other" new hands --serve idle -o "$home/hands" || fail 'no key'
begin hands stint-worker idle -k "$home/hands" --exec cat
await 'a worker has connected with a key' serves idle 1
on "$other" revoke hands || fail 'the key is not revoked'
await 'its connection ends at the leader' serves idle 0
on "$other" revoke thief || fail 'the key is not revoked'
says 'all 3 brokers now refuse "thief" and close its connections'
refused thief closed 'does not know this key|revoked' || fail "a revoked key: $(cat "$home/out")"
all thief revoked || fail 'a machine has the revoked key'

#  A file from before does not make the key valid again
for index in 1 2 3; do mv "$home/keys.$index/thief.revoked" "$home/keys.$index/thief.key"; done
await 'the files are taken back' all thief revoked
refused thief closed 'does not know this key|revoked' || fail "an old file: $(cat "$home/out")"

#  A broker that was off learns of the change when it is back
on "$leader" new late --push open -o "$home/late" || fail 'no key'
await 'all machines have the key' all late valid
murder "${brokers[$other]}"
on "$leader" revoke late || fail 'the key is not revoked without one broker'
says 'brokers that do not know it yet: tcp://127.0.0.1:'
refused late open 'does not know this key|revoked' || fail "a revoked key: $(cat "$home/out")"
on "$other" list | grep -qE '^late .* valid$' || fail 'that machine cannot know it yet'

#  Where no broker runs, the command does not say that others have the change
on "$other" new alone --push open -o "$home/alone" || fail 'no key'
says 'no other broker of the cluster knows the new key yet: the broker of this machine does not answer'
on "$other" revoke admin
[ $? = 69 ] || fail 'success of a change that no broker has'
says '"admin" is revoked on this machine only'
mv "$home/keys.$other/admin.revoked" "$home/keys.$other/admin.key"
start_broker "$other"
await 'the broker learns of the revoked key' all late revoked
await 'and all others of the new one' all alone valid
all admin valid || fail 'a key was lost'
#  A broker that cannot write to its folder says so, and refuses a revoked key all the same
if [ "$(id -u)" != 0 ]; then
    find_leader || fail 'no leader'
    chmod 500 "$home/keys.$leader"
    on "$other" revoke alone || fail 'the key is not revoked'
    says 'brokers that do not know it yet: tcp://127.0.0.1:'
    refused alone open 'does not know this key|revoked' || fail "a revoked key: $(cat "$home/out")"
    grep -q 'key.not_shared' "$home/broker.$leader.log" || fail 'the broker does not say why'
    chmod 700 "$home/keys.$leader"
fi
echo "new, changed and revoked keys are the same at all brokers; $SECONDS s"
