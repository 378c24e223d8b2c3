#!/bin/bash
#  Checks that failing tests, and a memory leak in the broker, are detected.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/house/leak_test.sh BUILD        such as .build/asan
#
#  The faults are planted in a copy of the sources, so that the work tree stays unchanged.
#
#  Tier: sanitize

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/house/sanitizers.sh

copy=$(mktemp -d /tmp/stint-leak-XXXXXX) || exit
trap 'rm -rf "$copy"' EXIT
mkdir -p "$copy/.build"
cp -a Makefile common broker worker client tests "$copy"
cp -a "${1:-.build/asan}" "$copy/.build/asan"
cd "$copy" || exit

fail ()
{
    echo "leak_test: FAILED: $*"
    tail -n 30 "$copy"/*.log
    exit 1
}

#  Builds a target of the copy: build TARGET
build ()
{
    env -u MAKEFLAGS -u MAKELEVEL make MODE=asan B=.build/asan "$1" > "$copy/build.log" 2>&1 \
        || fail "cannot build $1"
}

#  Adds unit tests that fail in different ways, and a last one that passes.
cat >> tests/unit/test_text.c << 'END'
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>
char *volatile lost;
Test (planted, leak, .timeout = 20)
{
    lost = malloc (77);
    lost = NULL;
}
static void *
endless (void *unused)
{
    for (;;)
        pause ();
    return unused;
}
Test (planted, assertion_beside_a_thread)
{
    pthread_t thread;
    pthread_create (&thread, NULL, endless, NULL);
    cr_assert_eq (lost, thread);
}
Test (planted, crash)
{
    abort ();
}
Test (planted, too_long, .timeout = 0.5)
{
    endless (NULL);
}
Test (planted, success)
{
}
END
build .build/asan/check
sanitize_into "$copy/check"
.build/asan/check --filter 'planted/*' > check.log 2>&1 < /dev/null && fail 'tests that fail pass'
grep -q '^check: 1 passed, 4 failed, 0 skipped$' check.log || fail 'other tests fail'
for name in leak assertion_beside_a_thread crash too_long; do
    grep -q "FAIL. planted/$name" check.log || fail "planted/$name is not named"
done
sanitizer_faults "$copy/check" > /dev/null || fail 'a leak of a test is not reported'

cat >> broker/main.c << 'END'
char *volatile lost;
__attribute__ ((constructor)) static void
planted (void)
{
    lost = malloc (77);
    lost = NULL;
}
END
build .build/asan/stint-broker
sanitize_into "$copy/broker"
.build/asan/stint-broker --ephemeral --listen "ipc://$copy/socket" > broker.log 2>&1 < /dev/null &
broker=$!
for _ in $(seq 200); do
    grep -q broker.ready broker.log && break
    read -r -t 0.05 < <(tail -f /dev/null --pid=$broker)
done
kill -TERM $broker
wait $broker
grep -q broker.ready broker.log || fail 'the broker does not start'
sanitizer_faults "$copy/broker" > /dev/null || fail 'a leak of the broker passes'

echo 'four tests that fail and a leak in the broker, all found'
