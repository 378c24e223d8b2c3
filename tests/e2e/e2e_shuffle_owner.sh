#!/bin/bash
#  Tests that stint-data stores nothing in a folder that another user has made in a public place.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: system
#  Needs: root

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_shuffle_owner stint-data

run=$home/open/stint-words-7-9f0c2a11
seq 100 > "$home/lines"
mkdir -m 1777 "$home/open"
mkdir -m 777 "$run"
chown nobody "$run" || fail 'chown'
says 'belongs to another user' \
    stint-data map --piece "0+* lines $home/lines" --store "$run" --name m0.0 ||
    fail "the folder is not refused: $(< "$home/said")"
[ "$code" -eq 64 ] || fail "exit code $code, not 64"
[ -z "$(ls -A "$run")" ] || fail 'a file was stored in the folder of another user'
echo 'the folder of another user is refused'
