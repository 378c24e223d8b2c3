#!/bin/bash
#  Types the sessions of the last release's manual with its programs and with the present ones.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs         (.build/release)
#    PAGES        only these files of the release   (all)
#
#  A manual shows no exit statuses, and does not tell results from messages. So the programs of
#  the release are the reference, and transcripts.py compares the two runs.
#
#  Tier: clients
#  Needs: history git cluster curl jq ruby python3-zmq python3-msgpack tzdata

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh released_manual
. tests/released/releases.sh

#  Starts the sessions of the tree $home/NAME: begin_sessions NAME PROGRAMS
begin_sessions ()
{
    : > "$home/$1.jsonl"
    begin "$1" env TREE="$home/$1" TRANSCRIPT="$home/$1.jsonl" STINT_BIN="$2" \
        bash tests/e2e/e2e_sessions.sh
    runs[$1]=$last
}

declare -A runs=()
unpack_with_present_code "$home/present"
begin_sessions present "$bin"
build "$last_release" .build/debug/stint{,-broker,-worker,-data,-web}
unpack "$home/released"
begin_sessions released "$PWD/.build/released/$last_release/.build/debug"
for run in present released; do
    #  TEST_TIMEOUT limits each command, and not their sum
    until has_ended "${runs[$run]}"; do
        commands=$(wc -l < "$home/$run.jsonl")
        [ "$commands" = "${shown:-}" ] || echo "$run: $((shown = commands)) commands"
        nap 2000
    done
    end "${runs[$run]}"
    [ "$code" != 77 ] || skip "$(sed -n 's/^SKIP: //p' "$home/$run.log")"
    [ "$code" = 0 ] || fail "the sessions of $last_release with the $run programs: $(cat "$home/$run.log")"
done
"$PYTHON" tests/released/transcripts.py "$home"/{released,present}.jsonl
