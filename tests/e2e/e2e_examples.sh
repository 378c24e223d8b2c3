#!/bin/bash
#  Installs the library, and compiles and runs the examples.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs and the library  (.build/release)
#    SANITIZE_FLAGS    compiler flags that this library needs
#
#  Tier: sanitize
#  Needs: g++ clang cluster

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
version=$(sed -n 's/^#define STINT_VERSION "\(.*\)"/\1/p' common/stint.h)
. tests/e2e/scene.sh e2e_examples
. tests/e2e/patience.sh
read -ra sanitize <<< "${SANITIZE_FLAGS:-}"
start_broker --ephemeral

# Installs stint into a temporary folder as into /usr/local, but without updating the
# system's cache of libraries.
prefix=$home/prefix
install ()
{
    env -u MAKEFLAGS -u MAKELEVEL make -s "$1" B="$(realpath --relative-to=. "$bin")" \
        PREFIX="$prefix" LDCONFIG=: > "$home/install.log" 2>&1 || fail "make $1"
}
install install
for program in stint stint-broker stint-worker; do
    [ "$("$prefix/bin/$program" --version)" = "$program $version" ] || fail "$program was not installed"
done
export PKG_CONFIG_PATH=$prefix/lib/pkgconfig LD_LIBRARY_PATH=$prefix/lib
[ "$(pkg-config --modversion stint)" = "$version" ] || fail 'stint.pc has another version'

# The examples use a socket in /tmp. The test replaces its path by a socket in its own
# directory.
for side in push work loop; do
    source=examples/hello/hello_$side.c
    [ $side = loop ] || [ "$(wc -l < $source)" -lt 20 ] || fail "$source has 20 lines or more"
    sed "s|ipc:///tmp/hello.sock|$STINT_BROKER|" $source > "$home/$side.c"
    # shellcheck disable=SC2046
    ${CC:-cc} -std=c11 -Wall -Wextra -Wpedantic -Werror -o "$home/$side" "$home/$side.c" \
        "${sanitize[@]}" $(pkg-config --cflags --libs stint) > "$home/cc.log" 2>&1 ||
        fail "$source does not compile"
done

# Programs in C++ can include each header alone, and call the library.
read -ra flags < <(pkg-config --cflags --libs stint)
for header in "$prefix"/include/*.h; do
    for compiler in g++ clang++; do
        "$compiler" -std=c++11 -Wall -Wextra -pedantic -Werror -fsyntax-only -x c++ - \
            "${flags[0]}" <<< "#include \"$header\"" > "$home/cc.log" 2>&1 || fail "$compiler refuses ${header##*/}"
    done
done
cat > "$home/push.cc" << 'END'
#include <cstdio>
#include <stint_client.h>

int main (int, char **argv)
{
    stint_client_t *client = stint_client_new (argv [1]);
    uint64_t id = 0;
    stint_status_t status = stint_client_push (client, "hello", stint_bytes_of ("C++"), &id);
    stint_result_t result = {};
    if (status == STINT_OK)
        status = stint_client_wait (client, id, &result);
    std::printf ("%s: %.*s\n", stint_strerror (status), static_cast<int> (result.result.size),
                 reinterpret_cast<const char *> (result.result.data));
    stint_client_destroy (&client);
    return status == STINT_OK ? 0 : 1;
}
END
g++ -std=c++11 -Wall -Wextra -pedantic -Werror -o "$home/push_cc" "$home/push.cc" \
    "${sanitize[@]}" "${flags[@]}" > "$home/cc.log" 2>&1 || fail 'a client in C++ does not link'
begin_watched work "$home/work"
text=$("$home/push" 2> "$home/push.log") || fail 'hello_push fails'
[ "$text" = 'hello, world' ] || fail "hello_push prints $text"
text=$("$home/loop" one two 2> "$home/loop.log") || fail 'hello_loop fails'
[ "$text" = $'hello, one\nhello, two' ] || fail "hello_loop prints $text"
text=$("$home/push_cc" "$STINT_BROKER" 2>&1) || fail 'a client in C++ fails'
case $text in *': hello, C++') ;; *) fail "a client in C++ prints $text" ;; esac

start_worker upper --exec 'tr a-z A-Z'
sh examples/client.sh upper > "$home/output" 2> "$home/client.log" || fail 'client.sh fails'
printf '%s\n' 'ONE TASK' '#!/BIN/SH' ONE TWO THREE \
    'ONE is there' 'THREE is there' 'TWO is there' 'no broker there' > "$home/right"
diff "$home/output" "$home/right" || fail 'client.sh prints something else'

# The example of a resident program must accept and return any bytes.
${CC:-cc} -std=c11 -Wall -Wextra -Wpedantic -Werror -o "$home/upper" examples/coproc/upper.c \
    "${sanitize[@]}" > "$home/cc.log" 2>&1 || fail 'upper.c does not compile'
for language in c py; do
    program=examples/coproc/upper.py
    [ $language = py ] || program=$home/upper
    start_worker "$language" --slots 2 --coproc -- "$program"
    seq -f 'number %.0f' 2000 | stint map "$language" > "$home/output" || fail "$program fails"
    seq -f 'NUMBER %.0f' 2000 | cmp - "$home/output" || fail "$program answers something else"
    printf 'one\n\0two\n' > "$home/payload"
    stint push --wait --file "$home/payload" "$language" > "$home/output"
    printf 'ONE\n\0TWO\n' | cmp - "$home/output" || fail "$program does not take any byte"
done

# make must run its commands on workers, in its folder, and see their exit codes.
mkdir "$home/farm" "$home/elsewhere"
#  shellcheck disable=SC2016  # make expands these
printf 'all: a b c\na b c: ; @[ "$$STINT_TASK_ID" ] && pwd > $@ && echo "made $@"\nfail: ; @exit 3\n' \
    > "$home/farm/Makefile"
begin_watched commands env -C "$home/elsewhere" stint-worker commands --slots 3 --exec 'stint execute'
cp -r examples/farm "$home/example"  # make cannot use a path with a space
farm ()
{
    env -u MAKEFLAGS -u MAKELEVEL make -s -C "$home/farm" -j3 SHELL="$home/example/shell.sh" \
        "$@" > "$home/output" 2> "$home/farm.log"
}
farm all || fail 'shell.sh does not run the commands of make'
[ "$(sort "$home/output" | tr '\n' ' ')" = 'made a made b made c ' ] || fail 'make prints something else'
[ "$(cat "$home/farm/c")" = "$home/farm" ] || fail "a command of make runs in $(cat "$home/farm/c")"
! farm fail || fail 'make does not notice that a command has failed'
grep -q 'Error 3' "$home/farm.log" || fail 'make sees another exit code'

# A Makefile must get its own shell and variables there, also in make that calls itself or is
# called by a program, so that its files are the same as without workers.
mkdir "$home/flags"
printf '#!/bin/sh\nmake -s -f other.mk\n' > "$home/flags/other.sh"
chmod +x "$home/flags/other.sh"
#  shellcheck disable=SC2016
printf 'FLAGS = -O0\nother: ; @echo "other $(FLAGS) $$MODE"\n' > "$home/flags/other.mk"
cat > "$home/flags/Makefile" <<'EOF'
SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
export MODE = a release
FLAGS = -O0
all: one two ; @$(MAKE) sub
one two: ; @[[ -z "$${FAR:-}" || "$${STINT_TASK_ID:-}" ]]; { echo "$(FLAGS) $$MODE"; ./other.sh; } > $@
sub: ; @cat one two > $@; echo "sub $(FLAGS) $$MODE" >> $@
EOF
flags ()
{
    rm -f "$home"/flags/{one,two,sub}
    env -u MAKEFLAGS -u MAKELEVEL "$@" make -s -j3 -C "$home/flags" FLAGS='-O3 -g' 2> "$home/farm.log"
}
flags || fail "make: $(cat "$home/farm.log")"
mv "$home/flags/sub" "$home/flags.here"
flags FAR=yes MAKEFILES="$home/example/farm.mk" || fail "farm.mk: $(cat "$home/farm.log")"
diff "$home/flags.here" "$home/flags/sub" || fail 'make has other variables on workers'
! flags MAKEFLAGS="-- SHELL=$home/example/shell.sh" || fail 'sh runs the commands for bash'
grep -q 'farm.mk make' "$home/farm.log" || fail "no advice about the shell: $(cat "$home/farm.log")"

bash examples/cluster.sh > "$home/output" 2> "$home/cluster.log" ||
    fail "cluster.sh: $(cat "$home/output")"
grep -q 'complete and in order' "$home/output" || fail 'cluster.sh prints something else'

# over_ssh.sh must pass SIGTERM on, and return its command's exit code, however soon the
# command ends. The test of over_ssh.sh needs no broker. The command that receives the
# signal is written in Python, because bash sometimes misses a signal while it uses
# process substitutions, even if it has a trap for it.
mkfifo "$home/begun"
# In the first round, over_ssh.sh stalls after the start of its command until the signal is sent.
cat > "$home/round.1" <<'END'
unset BASH_ENV
trap '[[ $BASH_COMMAND != command=* ]] || until [ -e "$TMPDIR/sent" ]; do sleep 0.01; done' DEBUG
END
for round in {1..30}; do
    BASH_ENV=$home/round.$round STINT_SSH=false STINT_SOCKET=none TMPDIR=$home \
        bash examples/over_ssh.sh nowhere \
        "$PYTHON" -Sc 'import signal, sys, time
signal.signal(signal.SIGTERM, lambda *_: sys.exit(7))
open(sys.argv[1], "w").close()
while True: time.sleep(1)' "$home/begun" 2> /dev/null &
    over=$!
    read -r < "$home/begun"
    kill "$over"
    : > "$home/sent"
    end "$over"
    [ "$code" -eq 7 ] || fail "over_ssh.sh ends with $code, and not with 7, in round $round"
done

install uninstall
left=$(find "$prefix" ! -type d)
[ -z "$left" ] || fail "make uninstall leaves $left"

echo 'hello in C with the installed library, a client in shell, make on workers, a cluster,' \
    'and programs that stay'
