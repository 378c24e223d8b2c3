#!/bin/bash
#  Creates a store with tasks in every state, with the programs of a released version.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: STINT_BIN=/where/its/programs/are tests/e2e/released.sh tests/released/VERSION
#
#  Run this script once for each release, and add the version to test_released.c and test_restore.c,
#  which open the store and the backup with the current sources. The first broker stops properly,
#  and the second one is killed while tasks run.

set -euo pipefail
cd "$(dirname "$0")/../.."
to=$(realpath -m "${1:?usage: tests/e2e/released.sh FOLDER}")
. tests/e2e/scene.sh released
cd "$home"

start ()
{
    begin broker stint-broker --store "$home/store" --keys "$home/keys" --listen "$STINT_BROKER"
    broker=$last
    await 'the broker answers' stint --timeout 1s ping
}

push ()
{
    stint push "$@" > /dev/null
}

start
stint -q group set bread keep_results=365d max_attempts=2 backoff=1s rate=1000/s weight=3
stint -q group set cake keep_results=365d max_running=2 key_running=1
stint -q group pause cake --reason 'the oven is cold'
cat > bake << 'END'
read -r what
case $what in
    burnt) echo 'it was too hot' >&2; exit 1 ;;
    late) exit 75 ;;
    dough) sleep 600 ;;
    *) echo "kneading $what" >&2; echo "baked $what" ;;
esac
END
begin worker stint-worker bread --name baker --slots 4 --exec "sh $home/bake"
worker=$last
push bread rye                                                            # 1: done
push bread burnt                                                          # 2: dead
stint --timeout 30s wait 1 2 || true
push bread dough                                                          # 3: running
push bread wheat --delay 364d --priority 9 --key ann                      # 4: delayed
push bread oat --after 4 --when any                                       # 5: blocked
push bread spelt --delay 1h                                               # 6: cancelled
stint -q cancel 6
push cake plum --order sunday --unique plum --unique-for 1h               # 7: ready
push cake pear --needs 'oven=2 zone=eu' --attempts 7 --backoff 3s --time-limit 5m --expires 300d # 8
head -c 20000 /dev/zero | tr '\0' x | push cake -                         # 9: large
printf 'one\ntwo\nburnt\n' | stint -q map bread --batch album > /dev/null || true # 10 to 12
stint -q batch set bread/open labels='for ann' max_failures=10
push bread --batch open three                                             # 13: done, in it
stint --timeout 30s wait 13
stint -q batch pause bread/open --reason 'no more flour'
push bread --batch open four                                              # 14: waits for it
stint -q schedule set nightly reports '30 2 * * *' 'all of them' --zone Europe/Berlin --missed once
stint -q schedule set pulse reports '@every 365d' --priority 7
stint -q schedule pause pulse
stint -q lock leader -- stint lock put leader alpha:80
stint -q lock leader -- true
kill -TERM "$broker"
wait "$broker" || true
start
begin lock stint lock oven --count 2 --delay 1h -- sleep 600
await 'the lock is held' stint lock show oven
push bread late --attempts 3                                              # 15: delayed retry
await 'the task is deferred' says '"state":"delayed"' stint --json show 15
push reports again                                                        # ready, no worker
stint --json ls > ls.json
stint -q backup backup
kill -9 "$worker" "$broker"
mkdir -p "$to"
cp store/stint.store ls.json backup "$to"
for file in data.mdb stint.wal; do  # mostly zeros
    [ ! -e "store/$file" ] || gzip -9n < "store/$file" > "$to/$file.gz"
done
chmod 644 "$to"/*
ls -l "$to"
