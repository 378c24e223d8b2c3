#!/bin/bash
#  Lists the releases, builds their programs, and runs the tests of the last one on the present code.
#  SPDX-License-Identifier: MPL-2.0
#
#  Usage, after tests/e2e/scene.sh:   . tests/released/releases.sh

#  tests/e2e/scene.sh assigns variables that are used here, and other scripts read those set here.
#  shellcheck disable=SC2154,SC2034

releases='3cea581 793f34e4 1cd8bac2 57781c0a'
last_release=${releases##* }

#  Succeeds if a release is older than another one: is_before RELEASE OTHER
is_before ()
{
    [[ $releases = *"$1 "*"$2"* ]]
}

#  Builds programs of a release, without optimization, into .build/released/RELEASE/.build/debug.
#  Scripts that run at the same time share them: build RELEASE TARGET...
build ()
{
    local old=.build/released/$1
    mkdir -p "$old"
    (
        flock 9
        [ -e "$old/unpacked" ] || { git archive "$1" | tar -x -C "$old" && touch "$old/unpacked"; }
        env -u MAKELEVEL -u MAKEFLAGS make -r -C "$old" PACKAGES= MODE=debug CFLAGS=-g0 \
            CC="${CCACHE:-} ${CC:-cc}" ${CCACHE:+PRECOMPILED=} "${@:2}"
    ) 9> "$old.lock" > "$home/make.log" 2>&1 || fail "$1 cannot be built"
}

#  Unpacks the last release, with its tests prepared by adapt.py: unpack FOLDER
unpack ()
{
    mkdir "$1"
    git archive "$last_release" ':!tests/fuzz' | tar -x -C "$1" || fail "git archive $last_release"
    "$PYTHON" tests/released/adapt.py "$1" || fail "the tests of $last_release cannot be prepared"
}

#  Like unpack, and replaces the release's code with the present one. The pages stay those of the
#  release, because their examples are tests: unpack_with_present_code FOLDER
unpack_with_present_code ()
{
    local folders=(common broker worker client)
    unpack "$1"
    find "${folders[@]/#/$1/}" ! -type d ! -name '*.md' -delete
    tar -c --exclude='*.md' --exclude={node_modules,__pycache__} "${folders[@]}" |
        tar -x -C "$1" --no-same-owner || fail 'the present code cannot be copied'
    #  A test installs the Python package from git
    local git=(git -C "$1" -c user.name=tests -c user.email=tests@example.org)
    { "${git[@]}" init -q && "${git[@]}" add client/python LICENSE && "${git[@]}" commit -qm present; } ||
        fail 'the present code cannot be committed'
}

#  Runs scripts of the last release on the present code, and adds up their results:
#  run_old_scripts SCRIPT...
run_old_scripts ()
{
    local script counts passed=0 failed=0 skipped=0
    unpack_with_present_code "$home/tree"
    for script; do
        STINT_BIN=$bin bash "$home/tree/tests/e2e/$script.sh" 2>&1 | tee "$home/said"
        code=${PIPESTATUS[0]} counts=(1 0 0)
        [[ ! $(tail -n 1 "$home/said") =~ ([0-9]+)\ passed,\ ([0-9]+)\ failed,\ ([0-9]+)\ skipped$ ]] ||
            counts=("${BASH_REMATCH[@]:1}")
        if [ "$code" -ne 0 ]; then
            echo "$scene: FAILED: $script of $last_release; see tests/released/left_out.table"
            [ "${counts[1]}" -gt 0 ] || counts=(0 1 0)
        fi
        passed=$((passed + counts[0])) failed=$((failed + counts[1])) skipped=$((skipped + counts[2]))
    done
    echo "the tests of $last_release: $passed passed, $failed failed, $skipped skipped"
    [ "$failed" -eq 0 ]
}
