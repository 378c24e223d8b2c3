#!/bin/bash
#  Shows a cluster with stint cluster, and moves its leader while tasks run.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs  (.build/release)
#
#  Tier: main

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_handover
alone=$STINT_BROKER
list=ipc://$home/link.1,ipc://$home/link.2,ipc://$home/link.3
brokers=()

start_broker ()
{
    begin "broker.$1" stint-broker --store "$home/store.$1" --listen "ipc://$home/broker.$1" \
        --cluster "$list" --heartbeat 250ms
    brokers[$1]=$last
}

#  Succeeds if the cluster can lose as many brokers as $1.
can_lose ()
{
    [ "$(stint --json cluster 2> /dev/null | number spare)" = "$1" ]
}

begin alone stint-broker --ephemeral --listen "$alone"
await 'the single broker answers' answers
says 'this broker runs alone' stint cluster || fail "$(cat "$home/said")"
[ $code -eq 0 ] || fail "stint cluster ends with $code at a single broker"
says 'runs alone' stint cluster handover || fail "$(cat "$home/said")"
[ $code -eq 65 ] || fail "a handover of a single broker ends with $code"

export STINT_BROKER=ipc://$home/broker.1,ipc://$home/broker.2,ipc://$home/broker.3
for index in 1 2 3; do start_broker $index; done
await 'one of three brokers may be lost' can_lose 1
says 'survives the loss of 1 more broker' stint cluster || fail "$(cat "$home/said")"
says 'cluster of 3, all well' stint status || fail "$(cat "$home/said")"
says 'no broker of the cluster has this address' stint cluster handover ipc:///nowhere ||
    fail "$(cat "$home/said")"

#  Each broker leads in turn while a map runs. Its last lines are pushed after that.
begin worker stint-worker upper --slots 8 --lines --coproc 'sed -u s/line/LINE/'
mkfifo "$home/lines"
# The inner shell expands the quoted text.
# shellcheck disable=SC2016
begin map bash -c 'stint map upper < "$0" > "$1"' "$home/lines" "$home/output"
map=$last
exec {lines}> "$home/lines"
for index in 1 2 3 1; do
    seq -f 'line %.0f' 2000 >&$lines
    address=ipc://$home/link.$index
    #  Under load, a standby may be some blocks behind; the leader waits for it
    says "^$address leads" stint cluster handover "$address" || fail "$(cat "$home/said")"
    says "^$address *leader" stint cluster || fail "$(cat "$home/said")"
done
seq -f 'line %.0f' 2000 >&$lines
exec {lines}>&-
end "$map"
[ $code -eq 0 ] || fail "the map ends with $code"
for _ in 1 2 3 4 5; do seq -f 'LINE %.0f' 2000; done | cmp - "$home/output" ||
    fail 'a result is missing or wrong'

#  Without an address, the broker chooses. One that does not run is refused.
says ' leads' stint cluster handover || fail "$(cat "$home/said")"
leader=$(stint ping)
leader=${leader%% *}
murder "${brokers[${leader##*.}]}"
await 'the broker is missed' says '2 of 3 brokers run' stint status
says 'if one more broker is lost' stint cluster || fail "$(cat "$home/said")"
gone=$(sed -n 's/ *gone .*//p' "$home/said")
says 'does not run' stint cluster handover "$gone" || fail "$(cat "$home/said")"
start_broker "${leader##*.}"
await 'the broker is back' can_lose 1

echo "stint cluster, and five changes of the leader without a lost or doubled result; $SECONDS s"
