#!/bin/bash
#  Builds stint for Linux with glibc 2.34 or later, as archives, wheels and packages for npm.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: .packages/dist/dist.sh FOLDER [amd64|arm64...]       needs Debian and its package server
#
#  The results are in FOLDER. FOLDER/ARCHITECTURE keeps the libraries until one of their scripts
#  changes; remove it before a release, to get Debian's security updates.

set -euo pipefail
cd "$(dirname "$0")/../.."
here=.packages/dist
version=$(sed -n 's/^#define STINT_VERSION "\(.*\)"/\1/p' common/stint.h)
PROGRAMS=(stint stint-broker stint-worker stint-data stint-web stint-door)

fail ()
{
    echo "stint: $*" >&2
    exit 1
}

#  Runs a command, and shows its output only if it fails: step NAME COMMAND...
step ()
{
    echo "  $architecture $1"
    "${@:2}" > "$folder/$1.log" 2>&1 && return
    tail -n 40 "$folder/$1.log" >&2
    fail "make dist has failed; all output is in $folder/$1.log"
}

#  Runs a step unless it has succeeded before with the same inputs: step_once NAME INPUT...
step_once ()
{
    local sum
    sum=$(cat "$here/$1.sh" "${@:2}" | cksum)
    [[ $(cat "$folder/$1.done" 2> /dev/null) != "$sum "* ]] || return 0
    rm -f "$folder/$1.done"
    step "$1" "$here/$1.sh" "$folder" "$architecture"
    echo "$sum $(date +%s)" > "$folder/$1.done"
}

#  Unlike a RUNPATH, an RPATH also applies to the libraries that a library needs, so Debian's
#  can be bundled unchanged. It also precedes LD_LIBRARY_PATH, which shared machines often set.
compile ()
{
    local build=$folder/programs
    [ "$build" -nt "$folder/libraries.done" ] || rm -rf "$build"
    # shellcheck disable=SC2016
    make MODE=release B="$build" MACHINE="$machine" PACKAGES= RAFT=yes CC="$CC" AR=llvm-ar CFLAGS=-g0 \
        LDFLAGS="$LDFLAGS"' -Wl,--disable-new-dtags,-rpath,\$$ORIGIN/../libexec/stint' \
        "${PROGRAMS[@]/#/$build/}" "$build/man/converted" && grep -qx yes "$build/raft"
}

#  Prints the files below a folder as a compressed archive, whose bytes depend only on their
#  names and contents: pack FOLDER NAME
pack ()
{
    tar -c -C "$1" --sort=name --owner=0 --group=0 --numeric-owner --mode=go-w,a+rX \
        --mtime="@${SOURCE_DATE_EPOCH:-$(stat -c %Y common/stint.h)}" "$2" | gzip -n
}

#  Calls a function of the backend that builds the Python package: backend FUNCTION ARGUMENT...
backend ()
{
    (cd client/python &&
        python3 -Bc 'import backend, sys; getattr(backend, sys.argv[1])(*sys.argv[2:])' "$@")
}

#  Packs the Node package, with a tree of programs if there is one: pack_node FILE [TREE]
pack_node ()
{
    rm -rf "$out/node"
    python3 -B "$here/node_package.py" "$out/node/package" ${2:+"$2" "$machine"}
    pack "$out/node" package > "$1"
    rm -r "$out/node"
}

build_architecture ()
{
    . .packages/dist/toolchain.sh "$out/$architecture" "$architecture"
    local name=stint-$version-linux-$machine
    mkdir -p "$folder"
    step_once fetch
    step_once libraries "$here"/{toolchain.sh,arc4random.c} "$folder/fetch.done"
    step programs compile
    step bundle "$here/bundle.sh" "$folder" "$architecture" "$folder/$name" "${PROGRAMS[@]}"
    pack "$folder" "$name" > "$out/$name.tar.gz"
    backend build_wheel_with_programs "$out" "$folder/$name" "manylinux_2_34_$machine"
    pack_node "$out/$name.tgz" "$folder/$name"
}

out=$(realpath -m "$1")
shift
[ $# -gt 0 ] || set -- amd64 arm64
for architecture; do
    [[ $architecture =~ ^(amd64|arm64)$ ]] || fail "no architecture $architecture; there are amd64 and arm64"
done
[[ $out != *[[:space:]]* ]] || fail "make dist needs a path without spaces, not $out"
command -v apt-get > /dev/null || fail 'make dist needs Debian, whose libraries it bundles'

mkdir -p "$out"
rm -f "$out"/{*.tar.gz,*.whl,*.tgz,SHA256SUMS}
for architecture; do
    build_architecture
done
backend build_wheel "$out"
pack_node "$out/stint-$version.tgz"
(cd "$out" && sha256sum -- *.tar.gz *.whl *.tgz > SHA256SUMS)
ls "$out"/*.{tar.gz,whl,tgz}
