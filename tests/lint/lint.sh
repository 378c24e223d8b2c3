#!/bin/bash
#  Runs linters on new files, and type checkers on new sources.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/lint/lint.sh [FILE...]       without a FILE: all new files
#
#    COMPILE      compiler options, for clang and clang-tidy
#
#  A file is new if it was added after BASE; older files are not checked. Moving a file does
#  not make it new.
#
#    C            clang, with each warning an error; clang-tidy, configured by .clang-tidy
#    shell        shellcheck
#    Python       flake8; mypy --strict, but not for tests
#    JavaScript   eslint; TypeScript: tsc --strict, but not for tests
#
#  A linter is installed only if there are files that it must check.

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/tools.sh

BASE=023133ee6f7e
failed=''

#  Debian's folder of eslint modules, for a node that is not from Debian.
export NODE_PATH=/usr/share/nodejs

#  Prints the new files. Follows moves commit by commit, because a file that was both edited and
#  moved since BASE may no longer resemble its original.
new_files ()
{
    local changes=(--name-status --diff-filter=ADR -M30% -l0)
    { git log --reverse --first-parent -m --format= "${changes[@]}" "$BASE..HEAD"
      git diff "${changes[@]}" HEAD; } |
        awk -F '\t' '$1 == "A" { new [$2]; next }
                     $1 ~ /^R/ && $2 in new { new [$3] }
                     { delete new [$2] }
                     END { for (file in new) print file }' | sort
}

if [ $# -eq 0 ]; then
    if ! git merge-base --is-ancestor $BASE HEAD 2> /dev/null; then
        echo "lint: skipped: only a clone whose history reaches back to $BASE shows which files are new"
        echo '0 passed, 0 failed, 1 skipped'
        case ${CI:-} in '' | 0 | false) exit 0 ;; *) exit 1 ;; esac
    fi
    mapfile -t files < <(new_files)
    set -- "${files[@]}"
fi

#  Prints the files that match a pattern, one per line: these PATTERN FILE...
these ()
{
    local pattern=$1
    shift
    printf '%s\n' "$@" | grep -E -- "$pattern"
}

#  Runs a linter on files, if there are any: look SET COMMAND... -- FILE...; SET is a set of
#  packages in tests/packages.sh.
look ()
{
    local set=$1 command=()
    shift
    while [ "$1" != -- ]; do
        command+=("$1")
        shift
    done
    shift
    [ $# -gt 0 ] || return 0
    sh tests/packages.sh "$set" && "${command[@]}" "$@" || failed+=" ${command[0]}"
}

#  The build uses gcc, which accepts some code that clang rejects in make check.
compile_with_clang ()
{
    #  shellcheck disable=SC2086
    printf '%s\n' "$@" | xargs -P "$(nproc)" -n 16 clang $COMPILE -Werror -fsyntax-only
}

#  Runs clang-tidy on one file at a time, because version 14 reports false errors for
#  several files. The compiler options follow the file name.
tidy ()
{
    #  shellcheck disable=SC2086
    printf '%s\n' "$@" |
        xargs -P "$(nproc)" -I '{}' clang-tidy --quiet '{}' -- $COMPILE 2> /dev/null
}

mapfile -t c < <(these '\.c$' "$@")
mapfile -t shell < <(these '\.sh$|^\.ci/run$' "$@")
mapfile -t python < <(these '\.py$' "$@")
mapfile -t script < <(these '\.(m?js|ts)$' "$@")
mapfile -t typed_python < <(these '\.py$' "$@" | grep -v '^tests/.*/')
mapfile -t typed_script < <(these '\.ts$' "$@" | grep -v '^tests/')
look lint-c compile_with_clang -- "${c[@]}"
look lint-c tidy -- "${c[@]}"
look lint-shell shellcheck -x -- "${shell[@]}"
look lint-python flake8 --max-line-length 100 -- "${python[@]}"
look lint-python mypy --strict -- "${typed_python[@]}"
look lint-script eslint --format unix -- "${script[@]}"
look lint-script tsc --noEmit --strict -- "${typed_script[@]}"

[ -z "$failed" ] || { echo "lint: FAILED:$failed"; exit 1; }
echo "lint: ok: ${#c[@]} new files in C, ${#shell[@]} in shell, ${#python[@]} in Python," \
    "${#script[@]} in JavaScript or TypeScript"
