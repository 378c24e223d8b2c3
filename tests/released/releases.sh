#!/bin/bash
#  Lists the releases, builds their programs, and runs their tests on the present code.
#  SPDX-License-Identifier: MPL-2.0
#
#  Usage, after tests/e2e/scene.sh:   . tests/released/releases.sh

#  tests/e2e/scene.sh assigns variables that are used here, and other scripts read those set here.
#  shellcheck disable=SC2154,SC2034

releases='3cea581 793f34e4 1cd8bac2 57781c0a 0b8252c4'
tested_releases=${releases#*1cd8bac2 }  # their own tests and manuals run, too

#  Succeeds if a release is older than another one: is_before RELEASE OTHER
is_before ()
{
    [[ $releases = *"$1 "*"$2"* ]]
}

#  Builds programs of a release, without optimization, into .build/released/RELEASE/.build/debug.
#  The first release has an unused function that calls an undeclared one, which GCC 14 and later
#  refuse. Scripts that run at the same time share the programs: build RELEASE TARGET...
build ()
{
    local old=.build/released/$1
    mkdir -p "$old"
    (
        flock 9
        [ -e "$old/unpacked" ] || { git archive "$1" | tar -x -C "$old" && touch "$old/unpacked"; }
        env -u MAKELEVEL -u MAKEFLAGS make -r -C "$old" PACKAGES= MODE=debug \
            CFLAGS='-g0 -Wno-error=implicit-function-declaration' \
            CC="../../../tests/cache.sh ${CC:-cc}" PRECOMPILED= "${@:2}"
    ) 9> "$old.lock" > "$home/make.log" 2>&1 || fail "$1 cannot be built"
}

#  Unpacks each tested release into $home/RELEASE, without the tests in left_out.table.
unpack_releases ()
{
    local release
    for release in $tested_releases; do
        mkdir "$home/$release"
        git archive "$release" ':!tests/fuzz' | tar -x -C "$home/$release" || fail "git archive $release"
        "$PYTHON" tests/released/left_out.py "$release" "$home/$release" ||
            fail "left_out.table does not fit $release"
    done
}

#  Sets the array $newer to the unpacked releases after this one. They are still unchanged,
#  because the oldest release runs first: find_newer RELEASE
find_newer ()
{
    read -ra newer <<< "${tested_releases#*"$1"}"
    newer=("${newer[@]/#/$home/}")
}

#  Replaces the code of an unpacked release with the present one. The pages stay those of the
#  release, because their examples are tests: use_present_code FOLDER
use_present_code ()
{
    local folders=(common broker worker client)
    find "${folders[@]/#/$1/}" ! -type d ! -name '*.md' -delete
    tar -c --exclude='*.md' --exclude={node_modules,__pycache__} "${folders[@]}" |
        tar -x -C "$1" --no-same-owner || fail 'the present code cannot be copied'
    #  A test installs the Python package from git
    local git=(git -C "$1" -c user.name=tests -c user.email=tests@example.org)
    { "${git[@]}" init -q && "${git[@]}" add client/python LICENSE && "${git[@]}" commit -qm present; } ||
        fail 'the present code cannot be committed'
}

#  Sets the array $scripts to the scripts of a release that have a test to run, and adds the
#  number of the other tests to $twins: choose_scripts RELEASE SCRIPT...
choose_scripts ()
{
    local script newer answer='0 run'
    find_newer "$1"
    scripts=()
    for script in "${@:2}"; do
        [ -e "$home/$1/tests/e2e/$script.sh" ] || continue
        [ "${FULL:-}" = yes ] ||
            answer=$("$PYTHON" tests/released/twins.py "$script" "$home/$1" . "${newer[@]}") ||
            fail "$script of $1 cannot be compared"
        twins=$((twins + ${answer% *}))
        [ "${answer#* }" = omit ] || scripts+=("$script")
    done
}

#  Adds the results of a script to $passed, $failed and $skipped: run_old_script RELEASE SCRIPT
run_old_script ()
{
    local counts=(1 0 0)
    echo "$2 of $1:"
    STINT_BIN=$bin bash "$home/$1/tests/e2e/$2.sh" 2>&1 | tee "$home/said"
    code=${PIPESTATUS[0]}
    [[ ! $(tail -n 1 "$home/said") =~ ([0-9]+)\ passed,\ ([0-9]+)\ failed,\ ([0-9]+)\ skipped$ ]] ||
        counts=("${BASH_REMATCH[@]:1}")
    if [ "$code" -ne 0 ]; then
        echo "$scene: FAILED: $2 of $1; see tests/released/left_out.table"
        [ "${counts[1]}" -gt 0 ] || counts=(0 1 0)
    fi
    passed=$((passed + counts[0])) failed=$((failed + counts[1])) skipped=$((skipped + counts[2]))
}

#  Runs scripts of the tested releases on the present code, and adds up their results:
#  run_old_scripts SCRIPT...
run_old_scripts ()
{
    local release script scripts results='' twins=0 passed=0 failed=0 skipped=0
    unpack_releases
    for release in $tested_releases; do
        choose_scripts "$release" "$@"
        [ ${#scripts[@]} -gt 0 ] || continue
        "$PYTHON" tests/released/adapt.py "$home/$release" || fail "the tests of $release cannot be prepared"
        use_present_code "$home/$release"
        for script in "${scripts[@]}"; do run_old_script "$release" "$script"; done
    done
    #  The runner takes three zeros for a failure, which they are only without twins
    [[ $twins -gt 0 && $passed$failed$skipped = 000 ]] ||
        results="; $passed passed, $failed failed, $skipped skipped"
    echo "the tests of $tested_releases: $twins twins of newer tests left out$results"
    [ "$failed" -eq 0 ]
}
