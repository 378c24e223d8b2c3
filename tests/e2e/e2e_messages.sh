#!/bin/bash
#  Checks the messages about limits and unused options, and their control characters.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs  (.build/release)
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_messages
export STINT_KEYS=$home/keys STINT_BROKER=ipc://$home/broker.sock
unset STINT_KEY_FILE
STINT_LIMITS_BATCHES=2 STINT_LIMITS_GROUPS=2 start_broker
count=0 long=$(printf '%0300d' 0)

#  Succeeds if a command prints this text to standard error: prints TEXT COMMAND...
prints ()
{
    "${@:2}" < /dev/null > /dev/null 2> "$home/error"
    grep -qF -- "$1" "$home/error"
}

#  Expects this: tells TEXT COMMAND...
tells ()
{
    prints "$@" || fail "not \"$1\", but: $(cat -v "$home/error")"
    count=$((count + 1))
}

#  Limits
ask push g --batch a x > /dev/null || fail 'a push fails'
tells 'key of a task is at most 64 bytes' ask push g --key "$long" x
tells 'key of a task is at most 64 bytes' ask schedule set s g @daily x --key "$long"
tells 'the reason has at most 256 bytes' ask group pause g --reason "$long"
tells 'the reason has at most 256 bytes' ask batch pause g/a --reason "$long"
tells 'labels of a batch are at most 128 bytes' ask batch set g/a "labels=$long"
for span in 99999999999d 99999999999999999999d; do
    tells "--delay: $span is out of range: at most 26687997791d" ask push g --delay $span x
done
tells 'is out of range: from 1 to 1000' ask push g --attempts 99999999999999999999 x
tells '--name: has 300 bytes; use a text of at most 64' stint-worker g --name "$long" --exec true

#  A full broker; each command tries until its time-out
ask push h x > /dev/null || fail 'no second group'
await 'the groups are full' prints 'stint group remove --force GROUP      or raise limits/groups in' \
    stint --timeout 1s push third --batch b x
ask push g --batch b x > /dev/null || fail 'no second batch'
for words in 'push g --batch c x' 'batch set g/c'; do
    # shellcheck disable=SC2086
    await 'the batches are full' prints 'stint batch drop NAME      or raise limits/batches in' \
        stint --timeout 1s $words
done

#  Options of another action
ask -q schedule set s g @yearly || fail 'no schedule'
tells '--attempts has no effect on schedule pause' ask schedule pause s --attempts 3
tells '--running has no effect on group resume' ask group resume g --running
tells '--count has no effect on lock list' ask lock list --count 2
ask -q key init || fail 'no keys'
tells '--listen has no effect on key new' ask key new k --http --listen tcp://127.0.0.1:1
! prints 'no effect' ask key rotate k --http --out "$home/k.key" || fail "$(cat "$home/error")"

#  Control characters
name=$'a\033]0;b\007\nc\xc2\x9b\xffä' shown='a\x1b]0;b\x07\nc\u009b\xffä'
tells "$shown" ask map g "$home/$name"
tells "$shown" ask push g --file "$home/$name"
tells "$shown" ask import "$home/$name"
tells "$shown" ask group "$name"
tells "$shown" ask --key-file "$home/$name" ping
tells "$shown" stint-broker "$name"
tells "$shown" stint-worker g --dir "$home/$name" --exec true
tells "$shown" stint-worker g --key-file "$home/$name" --exec true
tells "$shown" stint-web --key-file "$home/$name"

#  An error that is cut, at each place in a character
# shellcheck disable=SC2016
start_worker h --exec 'read -r more; { yes € | head -n 9000 | tr -d "\n"; echo "$more"; } >&2; exit 65'
for more in '' x xx; do
    task=$(ask push h "$more") || fail 'a push fails'
    tells 'is dead' ask wait "$task"
    says '"error":"exit 65: €' ask --json show "$task" || fail "the error of \"$more\" is no text"
done
echo "$count messages name their limit or option, and are text; $SECONDS s"
