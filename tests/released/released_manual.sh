#!/bin/bash
#  Types the sessions of the releases' manuals with their programs and with the present ones.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs         (.build/release)
#    PAGES        only these files of the releases  (all)
#    FULL         yes: also the sessions that a newer release has word for word
#
#  A manual shows no exit statuses, and does not tell results from messages. So the programs of
#  the release are the reference, and transcripts.py compares the two runs. For the same reason, a
#  session also runs if the present manual has it.
#
#  Tier: clients
#  Needs: history git cluster curl jq ruby python3-zmq python3-msgpack python3-dev tzdata registry

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh released_manual
. tests/released/releases.sh

#  Starts the sessions of a tree: begin_sessions present|released TREE PROGRAMS
begin_sessions ()
{
    [ "${FULL:-}" != yes ] || : > "$home/$1.typed"
    #  The sessions write no bytecode, so each Python process would compile the package again
    "$PYTHON" -m compileall -q "$2/client/python/stint"
    begin "$1" env TREE="$2" TRANSCRIPT="$home/$1.jsonl" TYPED="$home/$1.typed" STINT_BIN="$3" \
        bash tests/e2e/e2e_sessions.sh
    runs[$1]=$last
}

#  Adds the sessions of a release to both transcripts: type_manual RELEASE
type_manual ()
{
    local run commands shown=''
    cp -al "$home/$1" "$home/present/$1"
    use_present_code "$home/present/$1"
    begin_sessions present "$home/present/$1" "$bin"
    build "$1" .build/debug/stint{,-broker,-worker,-data,-web}
    begin_sessions released "$home/$1" "$PWD/.build/released/$1/.build/debug"
    for run in present released; do
        #  TEST_TIMEOUT limits each command, and not their sum
        until has_ended "${runs[$run]}"; do
            commands=$(wc -l < "$home/$run.jsonl")
            [ "$commands" = "$shown" ] || echo "$1, $run: $((shown = commands)) commands"
            nap 2000
        done
        end "${runs[$run]}"
        [ "$code" != 77 ] || skip "$(sed -n 's/^SKIP: //p' "$home/$run.log")"
        [ "$code" = 0 ] || fail "the sessions of $1 with the $run programs: $(cat "$home/$run.log")"
    done
}

declare -A runs=()
mkdir "$home/present"
touch "$home"/{present,released}.{jsonl,typed}
unpack_releases
for release in $(tr ' ' '\n' <<< "$tested_releases" | tac); do type_manual "$release"; done
twins=$(awk '/^twins left out: / { sum += $NF } END { print sum + 0 }' "$home/present.log")
"$PYTHON" tests/released/transcripts.py "$home"/{released,present}.jsonl |
    sed "\$s/^/$twins twins of newer sessions left out; /"
