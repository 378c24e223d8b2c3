#!/bin/bash
#  Changes keys on the machines of a cluster, and checks that all brokers have the changes.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs  (.build/release)
#
#  Tier: system
#  Needs: cluster

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_keys_cluster
. tests/e2e/cluster_scene.sh
take_ports
list='' doors=''
for index in 1 2 3; do
    list+=,tcp://127.0.0.1:$((port + index))
    doors+=,tcp://127.0.0.1:$((port + 10 + index))
done
list=${list#,} doors=${doors#,}
unset STINT_BROKER
#  Without this capability, root cannot write to a read-only folder either
[ "$(id -u)" != 0 ] || broker_wrapper=(setpriv --inh-caps=-dac_override --bounding-set=-dac_override)
trap 'chmod -f 700 "$home"/keys.*; clean_up' EXIT

#  Runs stint key with the folder of a machine: on NUMBER ARGUMENT...
on ()
{
    local machine=$1
    shift
    STINT_KEYS=$home/keys.$machine stint key "$@" 2> "$home/said"
}

#  Starts the broker of a machine. Its address is free, as it takes the first one that is.
start_machine ()
{
    launch_member "$1" "$list" --keys "$home/keys.$1" --listen "tcp://127.0.0.1:$((port + 10 + $1))"
    await_log "$1" ' cluster\.'
}

#  Sets $leader to the number of the machine whose broker leads, and $other to another one.
find_leader ()
{
    STINT_KEY_FILE=$home/admin await 'three brokers are a cluster' is_whole
    other=$((leader % 3 + 1))
}

#  Succeeds if stint accepts a task with a key.
pushes () { ask -k "$home/$1" push "$2" x > "$home/out" 2>&1; }
refused () { ! pushes "$1" "$2" && grep -qE "$3" "$home/out"; }

#  Succeeds if a push is told that its key is invalid, and fails the test if it is accepted. The
#  client may try other brokers until its time-out: is_invalid KEY GROUP
is_invalid ()
{
    ! stint -k "$home/$1" --timeout 2s push "$2" x > "$home/out" 2>&1 || fail "the key $1 is accepted"
    grep -qE 'does not know this key|revoked' "$home/out"
}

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

said () { grep -qF -- "$1" "$home/said" || fail "not said: $1, but: $(cat "$home/said")"; }

#  `stint key` waits for the other brokers for a fixed time. Succeeds if it says that it gave up.
gave_up () { grep -qE 'know (it|the new key) yet|this machine does not answer' "$home/said"; }

#  Revokes a key, and expects a notice in which KEY stands for its name: revoke NUMBER NAME TEXT
#  If the command gives up before, a later change with a new key must bring the notice.
spares=0
revoke ()
{
    local key=$2
    await "stint key revoke says: $3" try_to_revoke "$1" "$3"
}

try_to_revoke ()
{
    on "$1" revoke "$key" && grep -qF -- "${2/KEY/$key}" "$home/said" && return
    gave_up || fail "stint key revoke says: $(cat "$home/said")"
    echo "repeating with a new key: $(head -n 1 "$home/said")"
    key=spare$((++spares))
    on "$1" new $key --push open -o "$home/$key" || fail 'no key'
    return 1
}

on 1 -q init --address "$doors" || fail 'no broker key'
on 1 -q new admin --role operator -o "$home/admin" || fail 'no admin'
cp -a "$home/keys.1" "$home/keys.2" && cp -a "$home/keys.1" "$home/keys.3"
for index in 1 2 3; do start_machine $index; done
find_leader
for index in 1 2 3; do
    await "broker $index knows the first key" grep -qs '^valid' "$home/keys.$index/cluster.news"
done

#  A new key, a change of its rights, and its end hold everywhere, on whichever machine they
#  are made
on "$other" new thief --push open -o "$home/thief" || fail 'no key'
! gave_up || await 'all machines have the key' all thief valid
pushes thief open || fail "the leader does not know a key of another machine: $(cat "$home/out")"
await 'all machines have the key' all thief valid
sed -i 's/push = .*/push = "closed"/' "$home/keys.$other/thief.key"
touch -d '1960-01-01' "$home/keys.$other/thief.key"
await 'the leader has the other rights' refused thief open 'may not push'
for index in 1 2 3; do
    await "machine $index has the other rights" grep -q 'push = "closed"' "$home/keys.$index/thief.key"
done
pushes thief closed || fail 'the new right is missing'
start_worker closed -k "$home/admin" --exec 'sleep 0.2'
on "$other" new hands --serve idle -o "$home/hands" || fail 'no key'
await 'all machines have the key' all hands valid
begin hands stint-worker idle -k "$home/hands" --exec cat
await_from "$last" 'a worker has connected with a key' serves idle 1
revoke "$other" hands 'now refuse'
await 'its connection ends at the leader' serves idle 0
revoke "$other" thief 'all 3 brokers now refuse "KEY" and close its connections'
await 'the revoked key is refused' is_invalid thief closed
all thief revoked || fail 'a machine has the revoked key'

#  A file from before does not make the key valid again
for index in 1 2 3; do mv "$home/keys.$index/thief.revoked" "$home/keys.$index/thief.key"; done
await 'the files are taken back' all thief revoked
await 'the revoked key is refused' is_invalid thief closed

#  A broker that was off learns of the change when it is back
on "$leader" new late --push open -o "$home/late" || fail 'no key'
await 'all machines have the key' all late valid
kill_members "$other"
revoke "$leader" late 'brokers that do not know it yet: tcp://127.0.0.1:'
await 'the revoked key is refused' is_invalid late open
on "$other" list | grep -qE '^late .* valid$' || fail 'that machine cannot know it yet'

#  Where no broker runs, the command does not say that others have the change
on "$other" new alone --push open -o "$home/alone" || fail 'no key'
said 'no other broker of the cluster knows the new key yet: the broker of this machine does not answer'
on "$other" revoke admin
[ $? = 69 ] || fail 'success of a change that no broker has'
said '"admin" is revoked on this machine only'
mv "$home/keys.$other/admin.revoked" "$home/keys.$other/admin.key"
start_machine "$other"
await 'the broker learns of the revoked key' all late revoked
await 'and all others of the new one' all alone valid
all admin valid || fail 'a key was lost'

#  A broker that cannot write to its folder says so, and refuses a revoked key all the same
find_leader
chmod 500 "$home/keys.$leader"
revoke "$other" alone 'brokers that do not know it yet: tcp://127.0.0.1:'
await 'the revoked key is refused' is_invalid alone open
await_log "$leader" key.not_shared
echo "new, changed and revoked keys are the same at all brokers; $SECONDS s"
