#!/bin/sh
#  Fails if a set of linked objects calls anything other than memory functions.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/lint/purity.sh OUTPUT OBJECT...
#
#  Allowed are assert, the allocator, functions that only access the memory they are
#  given, and functions that compilers add for their own checks. If the code used clocks,
#  sockets, files or random numbers, a replay of the journal could differ from the first
#  run.

set -eu

output=$1
shift
[ $# -gt 0 ] || { echo 'purity: no pure files'; exit 1; }

allowed='__assert_fail|malloc|calloc|realloc|reallocarray|free|abort|mmap|munmap|madvise|mprotect'
allowed="$allowed|mem[a-z]+|bcmp|strlen|strnlen|strcmp|strncmp"
allowed="$allowed|__mem[a-z]+_chk|__stack_chk_fail|_GLOBAL_OFFSET_TABLE_"
allowed="$allowed|raft_[a-z_]+"
allowed="$allowed|__(asan|ubsan|tsan|gcov|llvm|sanitizer)_.*"

ld -r -o "$output" "$@"
called=$(nm -u "$output" | awk '{ print $NF }' | grep -vxE "$allowed" || true)
[ -n "$called" ] || { echo "purity: ok, $# objects"; exit 0; }

for name in $called; do
    for object in "$@"; do
        if nm -u "$object" | awk '{ print $NF }' | grep -qxF "$name"; then
            echo "$object: calls $name"
        fi
    done
done
echo 'purity: FAILED: a pure file may only use memory functions'
exit 1
