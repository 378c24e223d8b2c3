#!/bin/bash
#  Runs stint-data, map --split and mapreduce against Hadoop's mini cluster, while nodes fail.
#  SPDX-License-Identifier: MPL-2.0
#
#    ONLY         only tests with this in their names   (all)
#    FOLLOW       1: data nodes follow a failover themselves, and hide it from stint   (0)
#
#  The jars of hdfs/pom.xml are installed into .build/hdfs, and kept for the next run. The script
#  then starts again as process 1 of its own namespaces, which have only the loopback interface.
#
#  Tier: platforms
#  Needs: root namespaces mounts default-jdk-headless maven curl jq iproute2

#  tests/e2e/scene.sh assigns variables that are used here; most functions are called by name.
#  shellcheck disable=SC2154,SC2317
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
sources=$PWD/tests/platforms/hdfs
tools=$PWD/.build/hdfs

install_jars ()
{
    ! cmp -s "$sources/pom.xml" "$tools/installed" || return 0
    rm -rf "$tools/jars"
    mvn --batch-mode --quiet --file "$sources/pom.xml" -Dmaven.repo.local="$tools/maven" \
        org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies \
        -DoutputDirectory="$tools/jars" && cp "$sources/pom.xml" "$tools/installed"
}

if [ $$ != 1 ]; then
    install_jars || { echo 'hdfs: FAILED: Maven cannot install the jars'; exit 1; }
    exec unshare --net --uts --pid --fork --kill-child --mount-proc bash tests/platforms/hdfs.sh
fi

. tests/e2e/scene.sh hdfs stint-data
. tests/e2e/patience.sh
imitation=$PWD/tests/e2e/remote_server.py
export HOME=$home TMPDIR=$home no_proxy='*'
unset HADOOP_USER_NAME HADOOP_TOKEN
cd "$home" || exit
echo '127.0.0.1 localhost node1 node2 node3' > hosts
{ hostname localhost && ip link set lo up && mount --bind hosts /etc/hosts; } || fail 'the namespaces'

ports=(9870 9880)                     # of the name nodes
active=0                              # number of the active one
both=webhdfs://127.0.0.1:9870,127.0.0.1:9880
#  All data nodes have one address, so a name node excludes any of them in place of the dead one
export STINT_REMOTE_TRIES=20

#  ---------------------------------------------------------------------------------
#  The cluster

#  Runs a command of Cluster.java, and keeps its output in `answer`: hadoop WORD...
hadoop ()
{
    printf '%s\n' "$@" | curl -sS --fail-with-body --data-binary @- -o answer http://127.0.0.1:9800/ ||
        fail "hadoop $*: $(cat answer)"
}

#  Asks the active name node: web PATH?QUERY [OPTION...]
web () { curl -sS "${@:2}" "http://127.0.0.1:${ports[active]}/webhdfs/v1$1"; }

names_in () { web "$1?op=LISTSTATUS" | jq -r '.FileStatuses.FileStatus[]?.pathSuffix'; }

#  The three failures. Each can happen once before `recover`.
step_down ()
{
    hadoop standby $active
    active=$((1 - active))
    hadoop active $active
}

stop_name_node ()
{
    hadoop stop-name $active
    stopped_name=$active active=$((1 - active))
    hadoop active $active
}

#  stop_data_node [WEB_PORT]
stop_data_node ()
{
    local url
    url=$(web '/text/a?op=OPEN' -w '%{redirect_url}') url=${url%%/webhdfs*}
    hadoop stop-data "${1:-${url##*:}}"
    stopped_data=1
}

recover ()
{
    [ -z "${stopped_name:-}" ] || hadoop start-name "$stopped_name"
    [ -z "${stopped_data:-}" ] || hadoop start-data
    stopped_name='' stopped_data=''
}

#  ---------------------------------------------------------------------------------
#  Checks

#  A command fails with an exit code and a message: refused CODE PATTERN COMMAND...
refused ()
{
    says "${@:2}" || fail "${*:3}: no \"$2\" in: $(cat said)"
    [ "$code" -eq "$1" ] || fail "${*:3}: exit code $code, not $1: $(cat said)"
    ! grep -q '\.java:' said || fail "a stack trace: $(cat said)"
}

#  Copies a path to `got` with Hadoop's own client, which does not use WebHDFS: fetch PATH
fetch ()
{
    rm -rf got
    hadoop get "$1" "$home/got"
}

#  Hadoop's client finds the same as in a local file or folder: has PATH LOCAL
has ()
{
    fetch "$1"
    diff -rq got "$2" || fail "$1 differs from $2"
}

#  The parts in a folder have the lines of a local file: has_result PATH LOCAL
has_result ()
{
    fetch "$1"
    sort got/part-* | cmp - "$2" || fail "$1 differs from $2"
    ! names_in "$1" | grep '\.part$' || fail "$1 has incomplete files"
}

#  Waits until a command has come to the program `gate`, causes a failure, and lets the command
#  end: during FAILURE COMMAND...
during ()
{
    local command
    rm -rf passed reached open job.log
    begin job "${@:2}"
    command=$last
    await_from "$command" 'the job is under way' test -e reached
    "$1"
    touch open
    end "$command"
    [ "$code" = 0 ] || fail "${*:2}: exit code $code after $1"
    recover
}

#  The third program that calls this waits for the failure; other ones go on meanwhile.
cat > gate <<END
#!/bin/sh
echo >> $home/passed
if [ "\$(wc -l < $home/passed)" -ge 3 ] && mkdir $home/reached 2> /dev/null; then
    until [ -e $home/open ]; do sleep 0.1; done
fi
END
chmod +x gate

#  ---------------------------------------------------------------------------------
#  Tests

test_Hadoops_client_gets_the_same_from_the_imitation ()
{
    local address
    mkdir root
    begin_watched imitation "$PYTHON" "$imitation" root --block 65536
    await 'the imitation starts' grep -qs web= imitation.log
    read -r _ _ address _ < imitation.log
    hadoop try "webhdfs://127.0.0.1:${ports[active]}/try" && mv answer real
    hadoop try "${address#hdfs=}/try"
    [ "$(cut -d ' ' -f 1 real | uniq | xargs)" = 'create open status list block missing' ] || fail "$(cat real)"
    diff real answer || fail 'the imitation differs'
    murder "$last"
}

test_names_with_odd_characters ()
{
    local name
    mkdir odd
    for name in 'a b' a+b a%20b a%2Bb 100% k=v ü日本😀 'a&b' 'a?b#c' 'a;b' a,b '[x]*{y}' 'a\b' "'\""; do
        echo "$name" > "odd/$name"
        stint-data put "odd/$name" "$both/put/day=1 +%/$name" || fail "put $name"
    done
    has '/put/day=1 +%' odd
    hadoop put "$home/odd" /odd
    stint -q map --local --split 1M -- cat ::: "$both/odd" | cmp - <(cat odd/*) || fail 'map --split'
    refused 66 'allows no ":"' stint-data put odd/k=v "$both/12:00"
    refused 66 'no such file' stint-data read "0+* lines $both/12:00"
    stint-data put odd/k=v "$both//put//twice" || fail 'double slashes'
    has /put/twice odd/k=v
}

test_a_folder_with_1100_files_and_the_marks_of_a_job ()
{
    local at
    mkdir -p many/_temporary
    for at in $(seq 1000 2099); do
        if [ $((at % 50)) = 0 ]; then echo "$at"; fi > "many/a+b %41&ü$at"
    done
    echo hidden | tee many/_SUCCESS many/.part-0.crc > many/_temporary/0
    hadoop put "$home/many" /many
    stint -q mapreduce --local "$both/many" | cmp - <(seq 1000 50 2099) || fail 'wrong lines'
}

test_empty_missing_and_overwritten_files ()
{
    : > empty
    for file in empty text/a empty; do
        stint-data put $file "$both/again" || fail "put $file"
        has /again $file
        stint-data read "0+* lines $both/again" | cmp - $file || fail "read $file"
    done
    refused 66 'no such file' stint-data list "$both/none"
    refused 65 'no such file' stint mapreduce --local "$both/none"
    refused 65 'no such file' stint map --local --split 1M -- cat ::: "$both/none"
    refused 66 'this is a directory' stint-data put empty "$both/text"
    refused 66 'a directory of this path is a file' stint-data put empty "$both/again/x"
    refused 66 'a directory of this path is a file' stint-data list "$both/again/x"
}

test_permissions_and_tokens ()
{
    local token
    hadoop dfs -mkdir /ann
    hadoop dfs -chown ann /ann
    hadoop dfs -chmod 700 /ann
    HADOOP_USER_NAME=ann stint-data put text/a "$both/ann/a" || fail 'ann cannot write'
    HADOOP_USER_NAME=bob refused 66 'user=bob.*set HADOOP_USER_NAME' stint-data read "0+9 bytes $both/ann/a"
    HADOOP_USER_NAME=bob refused 66 'user=bob, access=WRITE' stint-data put large "$both/bob"
    token=$(web '/?op=GETDELEGATIONTOKEN&user.name=ann' | jq -r .Token.urlString)
    HADOOP_TOKEN=$token stint-data read "0+* bytes $both/text/a" | cmp - text/a || fail 'a token'
}

test_wrong_addresses_and_Kerberos ()
{
    refused 65 'write webhdfs://localhost:9870/text,' stint mapreduce --local hdfs://localhost:8020/text
    refused 66 "port of the name node's web server" stint-data list webhdfs://127.0.0.1:8020/text
    refused 66 'demands Kerberos' stint-data list webhdfs://127.0.0.1:9890/text
    STINT_REMOTE_TRIES=2 refused 75 'name all name nodes' \
        stint-data list "webhdfs://127.0.0.1:${ports[1 - active]}/text"
}

test_quotas ()
{
    hadoop dfs -mkdir /space /names
    hadoop dfsadmin -setSpaceQuota 1m /space
    hadoop dfsadmin -setQuota 1 /names
    refused 75 'there is no room .*DiskSpace quota of /space' stint-data put large "$both/space/a"
    refused 74 'there is no room .*NameSpace quota' stint mapreduce --local --out "$both/names" text
    [ -z "$(names_in /space)" ] || fail 'an incomplete file is left'
}

test_safe_mode ()
{
    hadoop dfsadmin -safemode enter
    stint-data read "0+* bytes $both/text/a" | cmp - text/a || fail 'no reading in safe mode'
    begin put stint-data put text/a "$both/safe"
    STINT_REMOTE_TRIES=3 refused 75 'Name node is in safe mode' stint-data put text/a "$both/unsafe"
    hadoop dfsadmin -safemode leave
    end "$last"
    has /safe text/a
}

#  Reads a file into `bytes`, with a pause after the first byte: read_slowly PATH
read_slowly ()
{
    stint-data read "0+$(stat -c %s large) bytes $both$1" |
        { head -c 1; mkdir reached; until [ -e open ]; do nap 20; done; cat; } > bytes
}

#  Stops the data node from which stint-data reads.
stop_serving_node ()
{
    local number
    for number in $(ss -Htnp | awk '/"stint-data"/ { sub (/.*:/, "", $5); print $5 }'); do
        [[ ${ports[*]} = *$number* ]] || stop_data_node "$number"
    done
    [ -n "${stopped_data:-}" ] || fail 'stint-data has no connection to a data node'
}

test_a_read_survives_failures ()
{
    for failure in stop_serving_node step_down stop_name_node; do
        during $failure read_slowly /large
        cmp bytes large || fail "wrong bytes after $failure"
    done
}

test_an_appended_file_is_read_and_a_replaced_one_is_not ()
{
    local pieces
    hadoop put "$home/large" /changes
    mapfile -t pieces < <(STINT_PIECE_VERSIONS=1 stint-data list --split 1M "$both/changes" | cut -f 1)
    append () { hadoop dfs -appendToFile "$home/text/a" /changes; stop_serving_node; }
    during append read_slowly /changes
    cmp bytes large || fail 'wrong bytes after an append'
    stint-data read "${pieces[1]}" > bytes || fail 'a piece of an appended file'

    rm -r reached open
    begin replaced read_slowly /changes
    await_from "$last" 'the file is being read' test -e reached
    tac large > other
    stint-data put other "$both/changes" || fail 'put'
    touch open
    end "$last"
    { [ "$code" = 75 ] && grep -q 'has changed while it was read' replaced.log; } || fail "exit code $code"
    refused 65 'has changed since it was split' stint-data read "${pieces[1]}"
}

test_a_file_that_is_open_for_writing ()
{
    hadoop write /log first
    hadoop write /log second
    says 'log is open for writing' stint-data list "$both/log" || fail "$(cat said)"
    [ "$(stint-data read "0+* lines $both/log" | xargs)" = 'first second' ] || fail 'a record is missing'
    hadoop close /log
    ! says 'open for writing' stint-data list "$both/log" || fail "$(cat said)"
}

test_a_write_survives_failures ()
{
    local failure put
    has_begun () { names_in "/$failure" | grep -q .; }
    for failure in stop_data_node step_down stop_name_node; do
        begin put stint-data put large "$both/$failure/file"
        put=$last
        await_from "$put" 'the upload begins' has_begun
        kill -STOP "$put"
        [ "$(names_in "/$failure")" != file ] || fail 'the file has its name before it is complete'
        $failure
        kill -CONT "$put"
        end "$put"
        [ "$code" = 0 ] || fail "put exits with $code after $failure"
        [ "$(names_in "/$failure")" = file ] || fail "files are left: $(names_in "/$failure")"
        has "/$failure/file" large
        recover
    done
}

test_map_with_split_survives_failures ()
{
    start_worker lines --slots 2 --data "$both/text" --exec "$home/gate; cat"
    for failure in stop_data_node step_down stop_name_node; do
        during $failure stint -q map lines --split 50k "$both/text"
        cat text/* | cmp - job.log || fail "wrong lines after $failure"
    done
    murder "$worker"
}

#  The failure comes during the map phase. The intermediate files are in HDFS, too.
test_word_count_equals_that_of_coreutils ()
{
    cat text/* | tr ' ' '\n' | sort | uniq -c | awk '{ print $2 "\t" $1 }' | sort > counts
    for failure in true stop_data_node step_down stop_name_node; do
        during $failure stint mapreduce --split 100k --partitions 3 --map "$home/gate; tr ' ' '\n'" --count \
            --shuffle "$both/shuffle" --out "$both/counts/$failure" "$both/text"
        has_result "/counts/$failure" counts
    done
    is_clean () { [ -z "$(names_in /shuffle)" ]; }
    await 'the intermediate files are deleted' is_clean
}

#  The failure comes during the reduce phase. The workers keep the intermediate files.
test_join_equals_that_of_coreutils ()
{
    join <(sort tables/orders) <(sort tables/customers) | sort > joined
    for failure in true stop_data_node step_down stop_name_node; do
        during $failure stint mapreduce --split 100k --partitions 6 --reduce "$home/gate; join {1} {2}" \
            --out "$both/joined/$failure" "$both/tables/orders" ::: "$both/tables/customers"
        has_result "/joined/$failure" joined
    done
}

#  The name node names the hosts of a block in another order each time.
test_a_repeated_mapreduce_has_the_same_plan ()
{
    local job=(stint mapreduce --batch again --split 100k --count --out "$both/repeated" "$both/small")
    mkdir small
    for at in $(seq 600); do echo $((at % 7)) > "small/$at"; done
    hadoop put "$home/small" /small
    "${job[@]}" > job.log 2>&1 || fail 'the first run'
    says 'is complete: no task runs' "${job[@]}" || fail "$(cat said)"
}

#  ---------------------------------------------------------------------------------

printf '%s\n' log4j.rootLogger=WARN,out log4j.appender.out=org.apache.log4j.ConsoleAppender \
    log4j.appender.out.layout=org.apache.log4j.SimpleLayout > log4j.properties
LC_ALL=C.UTF-8 begin_watched cluster java -Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData \
    --add-opens java.base/java.lang=ALL-UNNAMED -Djava.net.preferIPv4Stack=true -Djava.io.tmpdir="$home" \
    -Duser.home="$home" -Dlog4j.configuration=file:log4j.properties -cp "$tools/jars/*" \
    "$sources/Cluster.java" "$home/cluster" "${FOLLOW:-0}"
mkdir text tables
seq 3000000 > large
awk -v seed="$seed" 'BEGIN { srand (seed)
    for (i = 0; i < 40000; i++) {
        print "w" int (rand () ^ 3 * 5000), "ü" int (rand () * 99), "the" > (i % 3 ? "text/a" : "text/b")
        print "c" int (rand () * 6000) "\tp" i > "tables/orders" }
    for (i = 0; i < 5000; i++) print "c" i "\tn" i % 97 > "tables/customers" }'
await 'the cluster starts' grep -qs 'the cluster is ready' cluster.log
for name in text tables large; do hadoop put "$home/$name" "/$name"; done
start_broker
start_worker commands --slots 2 --share 127.0.0.1:0 --share-dir "$home/shared" --exec 'stint execute'

passed=0
for test in $(compgen -A function test_ | grep -- "${ONLY:-}"); do
    echo "$SECONDS s: $test"
    "$test"
    passed=$((passed + 1))
done
echo "hdfs: $passed passed, 0 failed, 0 skipped"
