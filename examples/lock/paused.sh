#!/bin/sh
#  paused: shows what happens when the holder of a lock is suspended, and loses it
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: paused.sh                       the broker is $STINT_BROKER, or the user's own
#
#  No lock can prevent that a suspended holder continues after another process got the lock.
#  First, both holders write a plain file, which ends up with the old contents. Then both
#  holders use save.sh, which refuses the old token.

PATH=$(cd "$(dirname "$0")" && pwd):$PATH
place=$(mktemp -d) && cd "$place" || exit
trap 'rm -rf "$place"' EXIT

for write in 'cat > report' 'save.sh report'; do
    rm -f began resumed
    # The command ignores SIGTERM, like a program that is slow to end.
    setsid stint lock report --delay 6s -- \
        sh -c "trap '' TERM; : > began; until [ -e resumed ]; do sleep 0.1; done
               echo old | { $write; }" &
    until [ -e began ]; do sleep 0.1; done
    kill -STOP "-$!"
    stint lock report -- sh -c "echo new | { $write; }"
    : > resumed
    kill -CONT "-$!"
    wait "$!"
    echo "$write: the report is $(cat report)"
done
