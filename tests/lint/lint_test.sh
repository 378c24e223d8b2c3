#!/bin/bash
#  Tests in a small repository that the linters skip unchanged files, and that stamps hide no fault.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: source
#  Needs: git lint-c lint-shell lint-python
#  shellcheck disable=SC2016

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh lint_test
mkdir -p "$home"/{mocks,tree/{common,tests/released}}
cp --parents .clang-tidy tests/{cache,packages,tools}.sh tests/lint/{lint,inputs,stamps}.py "$home/tree"
cd "$home/tree" || exit
export BUILD_CACHE="$home/the cache" COMPILE='-Wall -I.'

#  Commits all files, and prints the name of the commit.
commit ()
{
    git add -A
    git -c user.name=tests -c user.email=tests@example.org commit -qm change && git rev-parse HEAD
}

#  Expects an exit code and a line of output: lints CODE PATTERN [FILE...]
lints ()
{
    says "$2" "$PYTHON" tests/lint/lint.py "${@:3}" || fail "no '$2' in: $(cat ../said)"
    [ "$code" -eq "$1" ] || fail "$2: exit code $code: $(cat ../said)"
}

#  Edits a file with sed, expects a finding, and restores the file: finds FILE EDIT PATTERN [FILE...]
finds ()
{
    sed -i "$2" "$1"
    lints 1 "${@:3}"
    git checkout -q "$1"
}

git init -q
echo 'import unused' > older.py
touch tests/released/releases.sh
base=$(commit)
echo '#define PARTS 2' > common/parts.h
cat > common/share.c << 'END'
#include "common/parts.h"
int share (int all, int spare) { int parts = PARTS; return all / parts; }
void clear (char *text) { __builtin_memset (text, 0, 1); }
END
printf '#!/bin/sh\nexport name=one\n' > names.sh
printf '#!/bin/sh\n. ./names.sh\necho "$name"\n' > greet.sh
echo 'SIZE = 1' > sizes.py
printf 'import sizes\nlimit: int = sizes.SIZE\n' > limits.py
release=$(commit)
echo "releases='$base $release'" > tests/released/releases.sh
sed -i "s/^BASE = .*/BASE = '$base'/" tests/lint/lint.py
commit > /dev/null

lints 0 'clang-tidy: 1 to check'
! grep -q analyzer ../said || fail 'the analyzer takes a file of the release'
lints 0 'analyzer: 1 to check' common/share.c
cp -r . ../clone
cd ../clone || exit
lints 0 'lint: ok: 6 files'
! grep ' [1-9] to check' ../said || fail 'another clone checks unchanged files again'

#  A failure leaves no stamp
for _ in first second; do
    finds common/parts.h '$a static inline void idle (void) { int unused; }' 'parts.h.*unused variable'
done
finds common/share.c 's/= PARTS/= 0/' 'share.c.*DivideZero'
finds common/parts.h 's/2/0/' 'share.c.*DivideZero' common/share.c
finds names.sh 's/name=/other=/' 'In greet.sh'
finds sizes.py 's/1/"one"/' 'limits.py.*Incompatible types'

#  Stricter options, and another version
COMPILE+=' -Wextra' lints 1 "unused parameter 'spare'"
finds .clang-tidy '/^  -bugprone-easily-swappable/d' 'share.c.*easily-swappable'
finds .clang-tidy '/^  -clang-analyzer-security/d' 'share.c.*insecureAPI'
finds tests/lint/lint.py 's/"100"/"20"/' 'limits.py.*line too long'
printf '#!/bin/sh\necho a later version\n[ "$1" = --version ]\n' > ../mocks/shellcheck
chmod +x ../mocks/shellcheck
PATH=$home/mocks:$PATH lints 1 'FAILED: shellcheck' greet.sh

#  The linter sees another text than the one that was hashed
printf '#!/bin/sh\n[ "$1" = --version ] || echo >> names.sh\n' > ../mocks/shellcheck
for _ in first second; do
    PATH=$home/mocks:$PATH lints 0 'shellcheck: 1 to check' greet.sh
    git checkout -q names.sh
done

for damage in '\377' '\0'; do
    printf %b "$damage" | tee "$BUILD_CACHE"/stamps/* > /dev/null
    lints 0 'lint: ok' common/share.c
done
rm -r "$BUILD_CACHE"
for BUILD_CACHE in "$BUILD_CACHE" '' /dev/null/cache; do
    lints 0 'shellcheck: 1 to check' greet.sh
done

echo 'stamps follow headers, sourced scripts, imports, options and versions'
