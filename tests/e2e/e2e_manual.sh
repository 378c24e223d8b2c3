#!/bin/bash
#  Installs the manual pages of the library, and compares them with its headers.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs and the library  (.build/release)
#
#  Tier: system
#  Needs: mandoc man-db

# tests/e2e/scene.sh assigns variables that are used here.
# shellcheck disable=SC2154
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_manual libstint.so
prefix="$home/my prefix"
export MANPATH=$prefix/share/man

run_make ()
{
    env -u MAKEFLAGS -u MAKELEVEL make -s "$1" B="$(realpath --relative-to=. "$bin")" \
        PREFIX="$prefix" LDCONFIG=: PACKAGES= > "$home/make.log" 2>&1 || fail "make $1"
}

words ()
{
    grep -o '[A-Za-z0-9_]\+' | sort -u
}

umask 077
run_make install
[ -z "$(find "$prefix" -mindepth 1 ! -perm -004)" ] || fail 'make install creates files that others cannot read'

# Each word of a header is in its page, except for the lines that only the compiler needs.
for header in "$prefix"/include/*.h; do
    page=$MANPATH/man3/${header##*/}.3
    mandoc -T lint -W warning "$page" || fail "mandoc refuses ${page##*/}"
    mandoc -T ascii -O width=1000 "$page" | sed 's/.\x08//g' | words > "$home/shown"
    lost=$(sed -e 2d -e '/^#\(if\|e\|include\|define .*_H$\|define STINT_EXPORT\)/d' \
        -e '/^\/\/  Marks the functions/d' -e '/^{/,/^}/d' -e 's/^\(STINT_EXPORT\|static inline\)//' \
        "$header" | words | comm -23 - "$home/shown")
    [ -z "$lost" ] || fail "${page##*/} lacks: $lost"
done

# man finds each function of the library, in the page of the header that declares it.
mapfile -t functions < <(nm -D --defined-only "$prefix/lib/libstint.so" | sed -n 's/.* T stint_/stint_/p')
[ ${#functions[@]} -ge 100 ] || fail "only ${#functions[@]} functions"
for name in "${functions[@]}"; do
    header=$(grep -l "^[^/]*\b$name (" "$prefix"/include/*.h) || fail "no header has $name"
    [ "$(readlink "$MANPATH/man3/$name.3")" = "${header##*/}.3" ] || fail "no link for $name"
    grep -q "^\.It .* Fn $name " "$MANPATH/man3/$name.3" || fail "$name is not in its page"
done
[ "$(man -w stint_client_push)" = "$MANPATH/man3/stint_client.h.3" ] || fail 'man finds no function'

# A declaration that the generator does not know is an error.
printf '//  new: a header\n//\n\nextern int stint_new;\n' > "$home/new.h"
says 'new.h:4: .* does not understand' awk -f common/manual.awk "$home/new.h" || fail 'no error'
[ "$code" = 1 ] || fail "exit code $code for an unknown declaration"

# The pages are in the manual for browsers.
sh .packages/html.sh "$home/html" "$MANPATH/man3/stint_client.h.3" > /dev/null || fail 'html.sh'
grep -q 'stint_batch_flush' "$home/html/index.html" || fail 'the search finds no function'

run_make uninstall
[ -z "$(find "$prefix" ! -type d)" ] || fail "make uninstall leaves $(find "$prefix" ! -type d)"
echo "e2e_manual: ok: ${#functions[@]} functions are in the pages of their headers"
