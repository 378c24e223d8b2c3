#!/bin/bash
#  Tests which parts release.sh runs again, in a repository whose targets only note their names.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: source
#  Needs: git
#  shellcheck disable=SC2016

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh release_test
tree=$PWD
mkdir "$home/tree"
cp --parents .gitignore tests/make/release.sh "$home/tree"
cd "$home/tree" || exit
echo '.DEFAULT: ; @echo $@$(E2E)$(SECONDS) >> ../ran; [ ! -e ../$@.sh ] || sh ../$@.sh' > Makefile

commit ()
{
    git add -A
    git -c user.name=tests -c user.email=tests@example.org commit -qm change || fail 'git commit'
}

#  Expects an exit code and a message, and sets $ran to the targets: checks CODE PATTERN [NAME=VALUE...]
checks ()
{
    : > ../ran
    says "$2" env "${@:3}" tests/make/release.sh || fail "no '$2' in: $(cat ../said)"
    [ "$code" -eq "$1" ] || fail "$2: exit code $code"
    ran=$(sort ../ran | xargs)
}

git init -q
commit
echo false | tee ../lint.sh > ../dist.sh
checks 1 'FAILED: dist lint;' E2E=one SECONDS=5
all=$ran
tiers=$(sed -n '/^TIERS_test-long :=/ { s/.*:=//; s/ / test-/gp; }' "$tree/Makefile")
for target in test ${tiers:?} lint check dist test-fresh test-platforms proof; do
    grep -qx "$target" ../ran || fail "make $target does not run in full: $ran"
done
rm ../lint.sh
checks 1 'FAILED: dist;'
[ "$ran" = 'dist lint' ] || fail "after two failures, it runs: $ran"

echo 'touch edited' > ../dist.sh
checks 1 'the sources changed during make dist'
checks 1 'commit or remove the changes'
[ -z "$ran" ] || fail "with uncommitted changes, it runs: $ran"
rm edited ../dist.sh
checks 0 'release-check: ok'
[ "$ran" = dist ] || fail "after a part with other sources, it runs: $ran"

#  Each of these two parts ends only while the other one runs.
mkfifo ../meeting
echo "timeout $TEST_TIMEOUT cat ../meeting" > ../proof.sh
echo "timeout $TEST_TIMEOUT tee ../meeting" > ../test-platforms.sh
for part in proof lint check test-platforms test-clients; do
    echo "nice > ../$part.nice; cut -d ' ' -f 6 /proc/self/stat >> ../sessions" >> "../$part.sh"
done
touch new
commit
checks 0 'release-check: ok'
[ "$ran" = "$all" ] || fail "on a new commit, it runs only: $ran"
niceness=$(cat ../{lint,check,proof,test-platforms,test-clients}.nice | xargs)
[ "$niceness" = "19 19 $(nice) $(nice) $(nice)" ] || fail "the parts have the niceness $niceness"
[ "$(sort -u ../sessions | wc -l)" = 5 ] || fail "parts share a session: $(xargs < ../sessions)"

#  Ctrl-C reaches only the process group of release.sh, and must end the parts too.
rm ../*.sh
echo 'echo $$ > ../part.pid; exec sleep 1h' > ../proof.sh
touch newer
commit
begin release env --default-signal=INT setsid tests/make/release.sh
await 'a part starts' test -s ../part.pid
kill -INT -- "-$last"
await 'the part ends' test ! -e "/proc/$(< ../part.pid)/cwd"

echo 'failed parts run again, and passed ones only on another commit'
