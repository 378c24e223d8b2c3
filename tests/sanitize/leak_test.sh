#!/bin/bash
#  Checks that failing tests, and a memory leak in the broker, are detected.
#  SPDX-License-Identifier: MPL-2.0
#
#  The faults are planted in a copy of the sources, so that the work tree stays unchanged.
#
#  Tier: sanitize

set -uo pipefail
. tests/e2e/scene.sh leak_test check

mkdir -p "$home/tree/.build"
cp -a Makefile common broker worker client tests "$home/tree"
cp -a "$bin" "$home/tree/.build/asan"
cd "$home/tree" || exit
PATH=$PWD/.build/asan:$PATH

#  The planted leaks are reported into $home, where tests/run.py does not look.
export ASAN_OPTIONS=log_path=$home/report

#  Builds a program of the copy: build PROGRAM
build ()
{
    env -u MAKEFLAGS -u MAKELEVEL make PACKAGES= MODE=asan B=.build/asan ".build/asan/$1" \
        > "$home/build.log" 2>&1 || fail "cannot build $1"
}

#  Succeeds if a sanitizer has reported a leak of this size: has_leaked BYTES
has_leaked ()
{
    grep -qs "SUMMARY: .* $1 byte(s) leaked" "$home"/report.*
}

#  Adds unit tests that fail in different ways, one that skips, and a last one that passes.
cat >> tests/unit/client/shared/print/test_text.c << 'END'
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
char *volatile lost;
Test (planted, leak)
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
    cr_expect (lost, "no %s", "flour");
    cr_expect_str_eq ("rye", "wheat");
    cr_assert_eq (lost, thread);
    puts ("after the assertion");
}
Test (planted, crash)
{
    puts (getenv ("TMPDIR"));
    fflush (stdout);
    abort ();
}
Test (planted_hang, endless)
{
    endless (NULL);
}
Test (planted, skip)
{
    puts ("other output");
    cr_skip_test ("no oven");
}
Test (planted, success)
{
}
END
build check
log=$home/check.log
check --filter 'planted/*' > "$log" 2>&1 && fail 'tests that fail pass'
grep -qx 'check: 1 passed, 3 failed, 1 skipped' "$log" || fail 'other tests fail'
for name in leak assertion_beside_a_thread crash; do
    grep -q "FAIL. planted/$name" "$log" || fail "planted/$name is not named"
done
for message in 'no flour$' 'rye.*wheat' '(lost) == (thread)'; do
    grep -q "test_text.c:[0-9]*: .*$message" "$log" || fail "no failed assertion says $message"
done
! grep -q 'after the assertion' "$log" || fail 'a test goes on after a failed assertion'
grep -qx 'SKIP: planted/skip: no oven' "$log" || fail 'the skip is not named'
has_leaked 77 || fail 'a leak of a test is not reported'
folder=$(grep '^/tmp/stint-' "$log") || fail 'the output of a failed test is missing'
[ ! -e "$folder" ] || fail 'the folder of a crashed test stays'

TEST_TIMEOUT=0.1 check --filter 'planted_hang/*' > "$log" 2>&1 && fail 'a test that hangs passes'
grep -q 'FAIL. planted_hang/endless.*TEST_TIMEOUT' "$log" || fail 'the hang is not named'
check --filter nonsense > "$log" 2>&1 && fail 'an empty selection passes'

cat >> broker/main.c << 'END'
char *volatile lost;
__attribute__ ((constructor)) static void
planted (void)
{
    lost = malloc (78);
    lost = NULL;
}
END
build stint-broker
start_broker --ephemeral
kill -TERM "$broker"
end "$broker"
has_leaked 78 || fail 'a leak of the broker passes'

echo 'four tests that fail, a skip, an empty selection and a leak in the broker, all found'
