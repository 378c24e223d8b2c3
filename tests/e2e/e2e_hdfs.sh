#!/bin/bash
#  Tests name nodes, data nodes and exceptions of HDFS with the imitation in remote_server.py.
#  tests/platforms/hdfs.sh does the same with Hadoop. SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                 (.build/release)
#
#  Tier: system
#  Needs: curl

# tests/e2e/scene.sh assigns variables that are used here.
# shellcheck disable=SC2154
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_hdfs stint-data
. tests/e2e/patience.sh
root=$home/root
export HOME=$home TMPDIR=$home STINT_REMOTE_TRIES=4 STINT_REMOTE_STALL=${TEST_TIMEOUT}s no_proxy=127.0.0.1
unset HADOOP_TOKEN
mkdir -p "$root/out"
seq 50000 | tee "$home/numbers" > "$root/numbers"

#  Starts a server, and sets the addresses of its web server, name nodes and first data node:
#  start_server LOG OPTION...
start_server ()
{
    local data
    begin_watched "$1" "$PYTHON" tests/e2e/remote_server.py "$root" --block 100000 "${@:2}"
    await 'the server starts' grep -qs web= "$home/$1.log"
    read -r web _ one data two < "$home/$1.log"
    web=${web#web=} one=${one#hdfs=} two=127.0.0.1:${two#name2=} data=${data#data=}
    both=$one,$two first_data=${data%,*}
}

#  Lets the next requests fail: fault SERVICE KIND [PARAMETER=VALUE]...
fault ()
{
    curl -sf "$web/-/fail?on=$1&kind=$2$(printf '&%s' "${@:3}")" || fail "fault $2"
}

hadoop () { curl -sf "$web/-/hadoop?$1" || fail "hadoop $1"; }

#  A command fails with an exit code and a message: refused CODE PATTERN COMMAND...
refused ()
{
    says "${@:2}" || fail "${*:3}: no \"$2\" in: $(cat "$home/said")"
    [ "$code" -eq "$1" ] || fail "${*:3}: exit code $code, not $1: $(cat "$home/said")"
    ! grep -q 'Any.java' "$home/said" || fail "a stack trace: $(cat "$home/said")"
}

reads () { stint-data read "0+* lines $1/numbers" | cmp - "$root/numbers" || fail "read $1: $2"; }

#  Stores a file, which must be the only one in its folder afterwards: stores SERVER WHEN
stores ()
{
    echo old > "$root/out/file"
    stint-data put "$home/numbers" "$1/out/file" || fail "put $1: $2"
    cmp "$home/numbers" "$root/out/file" || fail "wrong content: $2"
    [ "$(ls -A "$root/out")" = file ] || fail "files are left: $2: $(ls -A "$root/out")"
}

start_server server --page 2
take_ports
dead=127.0.0.1:$port

#  ---------------------------------------------------------------------------------
#  Name nodes

#  Each command finds the active one within one attempt
for active in name2 name; do
    hadoop active=$active
    for names in "$both" "webhdfs://$dead,$two,${one#*//}"; do
        STINT_REMOTE_TRIES=1 reads "$names" "$active is active"
        STINT_REMOTE_TRIES=1 stores "$names" "$active is active"
        says "^0+288894 lines $names/numbers" stint-data list "$names/numbers" || fail "$(cat "$home/said")"
        mkdir -p "$root/stint-run/a"
        stint-data drop "$names/stint-run" || fail "drop $names"
        [ ! -e "$root/stint-run" ] || fail "drop $names has left the folder"
    done
done
hadoop active=name2
refused 75 'StandbyException.*name all name nodes' stint-data list "$one/numbers"
fault name hang match=GETFILESTATUS
STINT_REMOTE_STALL=1h timeout "$TEST_TIMEOUT" stint-data read "0+2 bytes $both/numbers" > /dev/null ||
    fail 'a silent name node is not passed over'
hadoop active=none
refused 75 "$dead: .*onnect.*; $two: HTTP status 403 StandbyException" stint-data list "webhdfs://$dead,$two/numbers"
hadoop active=name
for names in "$one," "webhdfs://,$two" "$one,ann@$two"; do
    refused 66 'the form is .*HOST:PORT,HOST:PORT' stint-data list "$names/numbers"
done

#  Fails over while the data nodes hold up the transfer of a command:
#  fail_over OPERATION COMMAND...
fail_over ()
{
    local before operation=$1
    before=$(count_log server "^name .*op=$operation.* 307")
    fault data drop times=1000
    STINT_REMOTE_TRIES=1000 begin command "${@:2}"
    was_redirected () { [ "$(count_log server "^name .*op=$operation.* 307")" -gt "$before" ]; }
    await_from "$last" 'the transfer begins' was_redirected
    hadoop 'active=name2&heal=drop'
    end "$last"
    [ "$code" = 0 ] || fail "$operation over a failover"
    hadoop active=name
}
fail_over OPEN reads "$both" 'over a failover'
fail_over CREATE stores "$both" 'over a failover'

#  ---------------------------------------------------------------------------------
#  Data nodes

#  A dead one is excluded; if all were excluded, the message has their failure
fault data drop port="$first_data" times=1000
STINT_REMOTE_TRIES=2 reads "$one" 'a data node is dead'
STINT_REMOTE_TRIES=2 stores "$one" 'a data node is dead'
fault data drop times=1000
STINT_REMOTE_TRIES=3 refused 75 "data node 127.0.0.1:$first_data: " stint-data read "0+9 bytes $one/numbers"
hadoop heal=drop

#  WebHDFS gives status 403 to failures that pass
for exception in IOException EOFException ConnectException RetriableException; do
    fault data $exception
    reads "$both" $exception
done
for exception in IOException StandbyException SafeModeException FileNotFoundException; do
    fault data $exception
    stores "$both" $exception
done
[ -z "$(sed -n 's/^data PUT \([^?]*\).*/\1/p' "$home/server.log" | sort | uniq -d)" ] ||
    fail 'two uploads have written to one hidden file'
fault name lost match=RENAME
stores "$one" 'the answer to RENAME is lost'

#  ---------------------------------------------------------------------------------
#  Messages

fault data DSQuotaExceededException
refused 75 'there is no room .*raise the quota' stint-data put "$home/numbers" "$both/out/other"
fault data AccessControlException
refused 66 'refuses access .*set HADOOP_USER_NAME' stint-data put "$home/numbers" "$both/out/other"
[ "$(ls -A "$root/out")" = file ] || fail "a refused upload has left $(ls -A "$root/out")"
fault name kerberos match=op=
refused 66 'demands Kerberos, which stint does not support: set HADOOP_TOKEN' stint-data list "$one/numbers"
refused 66 'a directory of this path is a file' stint-data list "$one/numbers/x"
refused 66 'allows no ":"' stint-data put "$home/numbers" "$one/out/12:00"
refused 66 'is this the port' stint-data list "webhdfs://${web#*//}/numbers"
refused 66 'write the path without /webhdfs/v1' stint-data list "$one/webhdfs/v1/numbers"
refused 66 'Knox, are not supported' stint-data put "$home/numbers" "webhdfs://${web#*//}/gateway/a/webhdfs/v1/b"
stores "$one/" 'a double slash'
refused 66 'write webhdfs://127.0.0.1:9870/a b,' stint-data list 'hdfs://127.0.0.1:8020/a b'
refused 66 'write webhdfs://NAMENODE:9870/a,' stint-data list --under "$one" hdfs:///a
refused 65 'write webhdfs://NAMENODE:9870/a,' stint map --local --split 1M -- cat ::: hdfs:///a

#  ---------------------------------------------------------------------------------
#  Files that change

#  A file is replaced during an answer that does not break off
fault data none then=change
refused 75 'has changed while it was read' stint-data read "0+* lines $one/numbers"

#  An appended file is the same file
cp "$home/numbers" "$root/log"
fault data drop times=1000
before=$(count_log server 'log?op=OPEN.* 307')
STINT_REMOTE_TRIES=1000 begin log stint-data read "0+288894 bytes $one/log"
has_asked () { [ "$(count_log server 'log?op=OPEN.* 307')" -gt "$before" ]; }
await_from "$last" 'the file is opened' has_asked
echo more >> "$root/log"
fault data cut after=1000 match=log
hadoop heal=drop
end "$last"
cmp "$home/log.log" "$home/numbers" || fail 'an appended file is not read'

#  The size of an open file ends within a record, which is read whole
hadoop 'open=/numbers&size=100001'
says 'numbers is open for writing' stint-data list "$one/numbers" || fail "$(cat "$home/said")"
[ "$(stint-data read "90000+10001 lines $one/numbers" | tail -n 1)" = 18518 ] || fail 'a record is cut'
reads "$one" 'the file is open'
hadoop open=

#  ---------------------------------------------------------------------------------
#  Directories, and jobs

mkdir "$root/many"
for at in $(seq 100 699); do echo "$((at % 7))" > "$root/many/a+b %41&ü$at"; done
lists ()
{
    stint-data list "$one/many" > "$home/got" || fail "list: $1"
    sed 's|.*/||; s/\t.*//' "$home/got" | cmp - <(ls "$root/many") || fail "wrong names: $1"
    [ "$(cut -f 2 "$home/got" | sort -u)" = 'node1 node3' ] || fail "wrong hosts: $1"
}
lists 'in pages'
[ "$(count_log server 'op=LISTSTATUS&')" = 0 ] || fail 'a directory was listed as a whole'

#  Hadoop's shell gives a file its name when the upload is complete
mkdir "$root/arriving"
echo 1 | tee "$root/arriving/a" > "$root/arriving/b._COPYING_"
[ "$(stint-data list "$one/arriving" | cut -f 1)" = "0+2 lines $one/arriving/a" ] || fail 'an upload is listed'
says COPYING stint-data list "$one/arriving/b._COPYING_" || fail 'an upload is not listed by its name'

#  A worker's root has both name nodes, and a task may name one of them
start_broker
start_worker lines --data "$both/" --exec 'wc -l'
for names in "$both" "$one"; do
    [ "$(stint -q map lines --split 100k "$names/numbers" | awk '{ n += $1 } END { print n }')" = 50000 ] ||
        fail "map --split $names"
done

#  A map says why it waits, for the list and for a piece, and goes on when the cluster is back
is_told () { grep -qs "repeated until it can read its input: .*$1" "$home/list.log"; }
hadoop active=none
begin list stint map lines --split 1M "$both/numbers"
await_from "$last" 'the wait for the list is explained' is_told StandbyException
fault data drop times=100000
hadoop active=name
await_from "$last" 'the wait for a piece is explained' is_told 'data node'
hadoop heal=drop
end "$last"
grep -qx 50000 "$home/list.log" || fail 'the map does not go on'

hadoop active=name2
refused 64 'temporary files stay on this machine' stint mapreduce --local --shuffle "$both/x" "$both/numbers"
start_worker commands --exec 'stint execute'
stint -q mapreduce --count --shuffle "$both/shuffle" --out "$both/counts" "$both/numbers" > /dev/null ||
    fail mapreduce
[ "$(cat "$root/counts"/part-* | wc -l)" = 50000 ] || fail 'mapreduce has a wrong result'
is_clean () { [ -z "$(ls -A "$root/shuffle")" ]; }
await 'the intermediate files are deleted' is_clean

#  A repeated command makes the same plan, and finds its results
job=(stint mapreduce --batch again --count --shuffle "$home/shuffle" --out "$both/repeated" "$both/many")
"${job[@]}" > "$home/job.log" 2>&1 || fail 'the first run'
says 'is complete: no task runs' "${job[@]}" || fail "$(cat "$home/said")"
hadoop 'open=/numbers&size=7'
says 'is open for writing' stint mapreduce --shuffle "$home/shuffle" "$both/numbers" || fail 'no warning'
hadoop open=

#  A gateway has fewer operations, and a lost answer must not make it delete the new file
start_server gateway --gateway
lists 'at a gateway'
stores "$one" 'at a gateway'
fault name none match=RENAME
fault name lost match=RENAME
stores "$one" 'a gateway loses an answer'
fault name lost match=RENAME
stint-data put "$home/numbers" "$one/out/new" || fail 'a gateway loses the answer for a new file'
cmp "$home/numbers" "$root/out/new" || fail 'the new file is wrong'

echo "hdfs: failover, dead nodes, exceptions and changing files with the imitation; $SECONDS s"
