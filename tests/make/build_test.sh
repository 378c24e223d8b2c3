#!/bin/bash
#  Tests the Makefile in a copy of the tree: what it compiles again, and a build without libraft.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: source
#  Needs: cluster ccache
#  shellcheck disable=SC2016

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh build_test
copy="$home/two words"
mkdir -p "$copy/.build/release" "$home/mocks"
cp -a Makefile common broker worker client tests "$copy"
cp -a "$bin"/{flags.*,raft,common,broker} "$copy/.build/release"
PATH=$copy/.build/release:$PATH

#  Builds the broker or another target, and sets $compiled to the number of compiled files.
build ()
{
    make -C "$copy" PACKAGES= "${1:-.build/release/stint-broker}" > "$home/make.log" 2>&1 || fail "make $*"
    compiled=$(count_log make '^  cc ')
}

sed -i 's/^#  /#  changed /' "$copy/Makefile"
MODE=production B=$home/other build
[ "$compiled" -eq 0 ] || fail "a change of comments compiles $compiled files"

#  A machine whose libraft is too old
printf 'Name: raft\nDescription: old\nVersion: 0.11.3\nLibs: -lnone\n' > "$home/mocks/raft.pc"
echo '#error this libraft is too old' > "$home/mocks/raft.h"
rm "$copy/.build/release/raft"
PKG_CONFIG_PATH=$home/mocks:${PKG_CONFIG_PATH:-} CPATH=$home/mocks build
grep -q 'building without libraft' "$home/make.log" || fail 'make does not say that libraft is missing'
! says libraft readelf -d "$copy/.build/release/stint-broker" || fail 'the broker needs libraft'
cluster=(stint-broker --store "$home/store" --listen "$STINT_BROKER" --cluster "ipc://$home/link")
says 'cluster.*built without libraft' "${cluster[@]}" || fail "--cluster: $(cat "$home/said")"
[[ $code -eq 64 && ! -e $home/store ]] || fail "--cluster exits with $code, or creates a store"
start_broker --log info
start_worker upper --exec 'tr a-z A-Z'
[ "$(stint --timeout "${TEST_TIMEOUT}s" push upper one --wait)" = ONE ] || fail 'the single broker does not serve'
murder "$broker"

build
"${cluster[@]}" --check-config > "$home/config.log" 2>&1 || fail 'a later libraft is not used'

#  The compiler does not list the parts of a precompiled header among an object's dependencies.
echo '#error the header was read' >> "$copy/broker/core/state/streak.h"
says 'the header was read' make -C "$copy" PACKAGES= .build/release/broker/core/core.o ||
    fail 'a change of a precompiled header compiles nothing'
[ ! -e "$copy/.build/release/broker/core/precompiled.h.gch.sum" ] ||
    fail 'an interrupted compilation leaves the checksum of the old header'

sed -i 's/^WARNINGS := /&-Wundef /' "$copy/Makefile"
build .build/release/common/proto/stint_sum.o
[ "$compiled" -eq 1 ] || fail 'a change of the flags compiles nothing'
make -C "$copy" PACKAGES= clean .build/release/common/proto/stint_sum.o > "$home/make.log" 2>&1
[ -e "$copy/.build/release/common/proto/stint_sum.o" ] || fail 'make clean removes what the next goal builds'

#  Another clone takes its objects from the cache, unless a file that they were made of has changed
export BUILD_CACHE="$home/the cache" CPPFLAGS="-isystem $home/mocks -include system.h"
: > "$home/mocks/system.h"
page=.build/release/client/web/web_page.o sum=.build/release/common/proto/stint_sum.o
for name in first second; do
    mv "$copy" "$home/$name"
    copy=$home/$name
    echo "//  the $name page" >> "$(find "$copy/client/web/page" -name '*.js' | sort | head -n 1)"
    build clean
    build $sum
    build $page
    grep -q "the $name page" "$copy/$page" || fail 'the cache has an outdated page'
done
says '^direct_cache_hit.1$' ccache -d "$BUILD_CACHE/ccache" --print-stats || fail 'another clone compiles again'
mkdir "$home/blocked" && touch "$home/blocked/ccache"
for folder in '' /dev/null/cache "$home/blocked" "$home/a\$b" \~/tilde; do
    rm "$copy/$sum"
    HOME=$home BUILD_CACHE=$folder build $sum
done
[ -d "$home/tilde/ccache" ] || fail 'a tilde is not the home directory'
rm "$copy/$sum"
echo '#error the header was read' > "$home/mocks/system.h"
says 'the header was read' make -C "$copy" PACKAGES= $sum || fail "the cache ignores the system's headers"
unset CPPFLAGS

#  make must not ask pkg-config before the packages are installed: it would keep the empty answer.
#  The installation fails here, and -k makes all targets that do not wait for it.
printf '#!/bin/sh\necho "$*" >> "$0.asked"\n' > "$home/mocks/pkg-config"
chmod +x "$home/mocks/pkg-config"
echo 'exit 1' > "$copy/tests/packages.sh"
for goal in demo test-all lint planted; do
    PATH=$home/mocks:$PATH says ' packages\] Error 1' make -k -C "$copy" B=.build/new "$goal" ||
        fail "make $goal installs no packages"
    [ ! -e "$home/mocks/pkg-config.asked" ] || fail "make $goal asks pkg-config before the installation"
done

echo 'comments and flags of the Makefile, a broker without libraft, the cache, packages before pkg-config'
