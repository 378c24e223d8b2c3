#!/bin/bash
#  Presses the buttons of the page of stint-web in Chromium, and looks at all of its views.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                       (.build/release)
#    ONLY         only tests with this in their names             (optional)
#    PICTURES     a folder for pictures of all views              (optional)
#
#  Tier: clients
#  Start: first

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_page stint-web
unset STINT_KEY_FILE
export PYTHONPATH=$PWD/client/python PYTHONDONTWRITEBYTECODE=1 FIXED=$home/fixed

#  Takes axe-core, which checks the accessibility, from the build, or when npm has got it:
#  find_axe PID-OF-NPM
find_axe ()
{
    checked='accessibility not checked: npm cannot get axe-core'
    if [ -n "$1" ]; then
        end "$1"
        [ "$code" = 0 ] && mv "$home/node_modules/axe-core" "$axe" || return
    fi
    export AXE=$axe/axe.min.js
    checked="accessibility checked by axe-core $(number_of "$axe/package.json")"
}

#  Prints the version in a package.json.
number_of ()
{
    sed -n 's/^  "version": "\(.*\)".*/\1/p' "$1"
}

page_answers ()
{
    "$PYTHON" -c 'import sys, urllib.request
urllib.request.urlopen(sys.argv[1], timeout=2)' "${PAGE}readyz" 2> /dev/null
}

for program in chromium chromedriver; do
    command -v "$program" > /dev/null || fail "no $program: sh tests/packages.sh test installs it"
done
axe=$PWD/.build/axe-core npm=
[ -e "$axe" ] || {
    begin npm timeout 60 npm install --no-audit --no-fund --cache "$home/npm" --prefix "$home" axe-core@4
    npm=$last
}
printf 'limits\n    groups = 20000\n' > "$home/broker.zpl"
begin broker stint-broker --config "$home/broker.zpl" --store "$home/store" --listen "$STINT_BROKER"
export BROKER=$last
await 'the broker answers' answers
take_ports
export PAGE=http://127.0.0.1:$port/
begin web stint-web --listen "127.0.0.1:$port" --token-file "$home/token"
export WEB=$last
#  The shell of the worker must expand $FIXED.
#  shellcheck disable=SC2016
begin mail stint-worker mail --slots 2 --exec \
    'if [ -e "$FIXED" ]; then cat; else echo "refused: $(head -c 200)" >&2; exit 1; fi'
begin slow stint-worker slow --exec 'echo first line; exec sleep 1000'
begin drained stint-worker drained --exec cat
begin report stint-worker report --exec cat
begin shell stint-worker shell --slots 2 --exec 'bash -s'
begin lock stint lock deploy -- sleep 1000
stint -q group set mail max_attempts=1 || fail 'no group is made'
stint -q schedule set nightly report '0 3 * * *' > "$home/schedule" || fail 'no schedule is set'
seq 1 100 | stint -q map report > "$home/mapped" || fail 'map fails'
await 'stint-web answers' page_answers
find_axe "$npm"

"$PYTHON" tests/page/test_page.py --verbose ${ONLY:+-k "$ONLY"} > "$home/tests.log" 2>&1 ||
    fail 'a test of the page'
took=$(grep -o 'the first view took .*' "$home/tests.log")
count=$(sed -n 's/^Ran \([0-9]*\) .*/\1/p' "$home/tests.log")
echo "$count tests in Chromium; ${took:+$took; }$checked"
