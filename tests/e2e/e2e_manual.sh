#!/bin/bash
#  Installs the man pages, compares them with their sources, and builds the HTML manual.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs and the library  (.build/release)
#
#  Tier: system
#  Needs: lowdown mandoc man-db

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

compile ()
{
    cc -std=c11 -Wall -Wextra -Werror -I"$prefix/include" "$@" \
        -L"$prefix/lib" -Wl,-rpath,"$prefix/lib" -lstint
}

# The page of each header has an example, which compiles and links as it is displayed.
for page in "$MANPATH"/man3/*.h.3; do
    mandoc -T ascii "$page" | sed 's/.\x08//g' | sed '1,/^EXAMPLES/d; /^SEE ALSO/,$d' |
        sed -n '/#include/,$p' > "$home/example.c"
    [ -s "$home/example.c" ] || fail "${page##*/} has no example"
    compile -shared -fPIC -Wl,-z,defs -o "$home/example.so" "$home/example.c" ||
        fail "the example of ${page##*/} does not compile"
done

# The C guide is stint(3). Its client and its worker find the broker and run a task.
[ "$(man -w 3 stint)" = "$MANPATH/man3/stint.3" ] || fail 'man 3 stint does not find the guide'
for name in push work; do
    sed "1,/\`$name.c\`/d" common/docs/c.md | sed '1,/^```c/d; /^```/,$d' > "$home/$name.c"
    compile -o "$home/$name" "$home/$name.c" || fail "$name.c of the guide does not compile"
done
start_broker
begin_watched work "$home/work"
says '^done: hello$' timeout "$TEST_TIMEOUT" "$home/push" || fail 'push.c of the guide has no result'

# A declaration that the generator does not know is an error.
printf '//  new: a header\n//\n\nextern int stint_new;\n' > "$home/new.h"
says 'new.h:4: .* does not understand' awk -f common/docs/tools/manual.awk "$home/new.h" || fail 'no error'
[ "$code" = 1 ] || fail "exit code $code for an unknown declaration"

# Released man pages keep their names.
for name in stint.1 stint-{data,door,web,worker}.1 stint-broker.8 \
    stint-{alerts,cluster,concepts,files,http,install,json,keys,locks,maps,operations}.7 \
    stint-{pools,post,problems,schedules,settings,sqs,steps,tasks}.7; do
    [ -s "$MANPATH/man${name#*.}/$name" ] || fail "$name is not installed"
done

# Each page of the manual renders without warnings, and its examples can be copied unchanged.
for source in common/docs/*.md; do
    name=$(sed -n '1s/^<!-- man \([^:]*\):.*/\1/p' "$source")
    page=$MANPATH/man${name#*.}/$name
    lexgrog "$page" > /dev/null || fail "apropos cannot read the summary of $name"
    warnings=$(LC_ALL=C.UTF-8 MANWIDTH=80 man --warnings -l "$page" 2>&1 > "$home/shown")
    [ -z "$warnings" ] || fail "$name: $warnings"
    lost=$(awk '{ $1 = $1 } NR == FNR { shown [$0]; next } /^```/ { code = !code; next }
                code && !($0 in shown)' "$home/shown" "$source")
    [ -z "$lost" ] || fail "$name lacks: $lost"
done

# The HTML manual has every page, and its search also covers the library.
"$PYTHON" common/docs/tools/website.py "$home/html" "$MANPATH/man3/stint_client.h.3" > /dev/null ||
    fail 'website.py'
for source in common/docs/*.md; do
    name=$(basename "$source" .md)
    grep -q "href=\"${name/README/index}.html\"" "$home/html/stint.html" || fail "no link to $name"
    [ -s "$home/html/${name/README/index}.html" ] || fail "no HTML for $source"
done
grep -q 'id="stint-push"' "$home/html/stint.html" || fail "anchors differ from GitHub's"
grep -q 'stint_batch_flush' "$home/html/sections.js" || fail 'the search finds no function'

run_make uninstall
[ -z "$(find "$prefix" ! -type d)" ] || fail "make uninstall leaves $(find "$prefix" ! -type d)"
echo "e2e_manual: ok: ${#functions[@]} functions are in the pages of their headers"
