#!/bin/bash
#  Types the commands of examples/languages/README.md, and checks each client and worker.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/e2e/e2e_ways.sh [LANGUAGE]       such as ruby; without one: all at once
#
#    STINT_BIN    directory of the programs  (.build/release)
#
#  A language is a folder of examples/languages and a section of that page. The section has
#  commands that build the examples, and a table with a worker and a client for each way. The
#  commands run in a copy of the folder, in which ports and paths are those of this script.
#
#  Tier: clients
#  Needs: curl netbase ruby ruby-ffi-rzmq ruby-msgpack php-cli php-curl php-zmq php-msgpack libjeromq-java libmsgpack-java perl libzmq-ffi-perl libdata-messagepack-perl lua5.4 lua-socket librust-zmq-dev librust-rmp-dev

# tests/e2e/scene.sh assigns variables that are used here.
# shellcheck disable=SC2154
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_ways stint-door stint-web
page=$PWD/examples/languages/README.md limit=${TEST_TIMEOUT}s
needs=" $(sed -n 's/^#  Needs: //p' tests/e2e/e2e_ways.sh | tr '\n' ' ')"

#  Runs this script for each language, and checks the links to the examples.
try_all ()
{
    local file language failed=''
    local -A scripts
    for file in examples/languages/*; do
        [ ! "$file" -ef "$page" ] || continue
        begin "${file##*/}" bash tests/e2e/e2e_ways.sh "${file##*/}"
        scripts[${file##*/}]=$last
    done
    for language in "${!scripts[@]}"; do
        wait "${scripts[$language]}"  # a whole script may take longer than one wait
        echo "$language has ended"
        end "${scripts[$language]}"
        [ "$code" -eq 0 ] || { cat "$home/$language.log"; failed+=" $language"; }
    done
    [ -z "$failed" ] || { echo "e2e_ways: FAILED:$failed"; exit 1; }
    diff <(cd examples && find languages -type f | grep -iE '(client|worker)\.[a-z]+$' | sort) \
        <(grep -oE 'languages/[a-z]+/[A-Za-z_.]+' examples/README.md | sort -u) ||
        fail 'examples/README.md does not link exactly the clients and workers that exist'
    echo "$(cat "$home"/*.log | grep -c ' client$') clients and" \
        "$(cat "$home"/*.log | grep -c ' worker$') workers in ${#scripts[@]} languages work as shown"
}

if [ $# -eq 0 ]; then
    try_all
    exit
fi
language=$1

#  ---------------------------------------------------------------------------------
#  The page

touch "$home/build.log"
take_ports
export STINT_WEB_LISTEN=127.0.0.1:$port STINT_WEB_TOKEN_FILE=$home/token
export STINT_DOOR_LISTEN=tcp://127.0.0.1:$((port + 1))
export STINT_DOOR_LISTEN_PIRATES=tcp://127.0.0.1:$((port + 2))
own="s|/tmp/hello|$home/hello|g
     s|push/upper?wait=10s|push/upper?wait=$limit|
     s|127.0.0.1:7119|$STINT_WEB_LISTEN|
     s|tcp://127.0.0.1:5555|$STINT_DOOR_LISTEN|
     s|tcp://127.0.0.1:5556|$STINT_DOOR_LISTEN_PIRATES|
     s|127.0.0.1:5570|127.0.0.1:$((port + 3))|"

#  The beginning of the page, and the section of the language. The row of the door comes first,
#  because its last check waits for 10 seconds.
text=$(awk -v wanted="$language" '/^## / { other = tolower ($2) != wanted } !other' "$page" | sed "$own")
mapfile -t commands < <(awk '/^```/ { on = !on; next } on' <<< "$text")
table=$(sed -n '/^## /,${/^|.*`/p}' <<< "$text" | tr -d '`' | sed 's/ *| */|/g')
mapfile -t rows < <(grep '^|door|' <<< "$table"; grep -v '^|door|\|^$' <<< "$table")
[ ${#rows[@]} -gt 0 ] || fail "$page has no commands for $language"

cp -r "examples/languages/$language" "$home/copy" && cd "$home/copy" || exit
sed -i "$own" ./*
! grep -E '127\.0\.0\.1:[0-9]{1,4}\b' ./* || fail 'an example has a port that this script does not replace'

#  A client or a worker must be in the table. Any other file must be used by one of them, or by
#  a command.
for file in *; do
    case ${file,,} in
        *client.* | *worker.*) grep -qw "${file%.*}" <<< "${rows[*]}" ;;
        *) { printf '%s\n' "${commands[@]}"; grep -hvE '^ *(//|#|--)' ./*[Ww]orker.*; } |
            grep -iw "${file%.*}" > /dev/null ;;
    esac || fail "no command of $page uses $language/$file"
done

#  Compilers download nothing.
export GOPROXY=off GOTOOLCHAIN=local
export CARGO_HOME=$home/cargo CARGO_NET_OFFLINE=true CARGO_INCREMENTAL=0 CARGO_PROFILE_DEV_DEBUG=0
unset CARGO_TARGET_DIR
declare -A servers pids  # command lines and processes, by program
for command in "${commands[@]}"; do
    case $command in
        'sudo apt install '*)
            for package in ${command#sudo apt install }; do
                [[ $needs = *" $package "* ]] || fail "the Needs of this script lack $package"
            done
            ;;
        *' &') servers[${command%% *}]=${command% &} ;;
        *) eval "$command" >> "$home/build.log" 2>&1 < /dev/null || fail "$command" ;;
    esac
done

#  ---------------------------------------------------------------------------------
#  Checks of one row, whose cells are $way, $worker and $client

start_servers ()
{
    local program programs=(stint-broker)
    [ "$way" != HTTP ] || programs+=(stint-web)
    [ "$way" != door ] || programs+=(stint-door)
    for program in "${programs[@]}"; do
        begin_watched "$program" bash -c "exec ${servers[$program]}"
        pids[$program]=$last
    done
    await 'the broker answers' answers
    [ "$way" != HTTP ] || await 'stint-web answers' curl -so /dev/null "$STINT_WEB_LISTEN/livez"
}

kill_servers ()
{
    local pid
    for pid in "${pids[@]}"; do murder "$pid"; done
    pids=()
}

#  Runs the client with another payload than that of the page: run_client PAYLOAD
run_client ()
{
    timeout "$limit" bash -c "exec ${client% hello} \"\$1\"" client "$1" > "$home/output" 2> "$home/client.log"
}

#  Fails unless the client has failed, with a reason and without a result:
#  has_failed CODE OUTPUT ERRORS REASON
has_failed ()
{
    if [ "$1" -eq 0 ] || [ -s "$2" ] || ! grep -q "$4" "$3"; then
        fail "$language, $way: the client does not fail with \"$4\": $(cat "$2" "$3")"
    fi
}

#  The payloads look like nothing, like a command, like an option or like an answer, or need a
#  frame of their own.
check_results ()
{
    local payload
    printf '0' > "$home/zero"
    printf 'done 2\n\0€\r\n%70000s\n' x > "$home/bytes"
    for payload in "$home/zero" "$home/bytes"; do
        stint push --wait --timeout "$limit" --file "$payload" upper 2> "$home/push.log" |
            cmp - <(tr '[:lower:]' '[:upper:]' < "$payload") || fail "$worker: a wrong result"
    done
    if [[ $worker != *--exec* ]]; then
        seq -f 'a %.0f' 50 | timeout "$limit" stint map upper 2> "$home/push.log" |
            cmp - <(seq -f 'A %.0f' 50) || fail "$worker: wrong results of many tasks"
    fi
    [ -n "$client" ] || return 0
    [ "$(timeout "$limit" bash -c "$client" 2>&1)" = HELLO ] || fail "$client does not print HELLO"
    for payload in 0 "-x 'a\"; \$(b) %41+&"$'\n'"$(printf '%70000s' c)"; do
        run_client "$payload" || fail "$client fails"
        cmp "$home/output" - <<< "${payload^^}" || fail "$client: a wrong result"
    done
}

#  Succeeds if the worker has the task, or has been stopped for so long that it gets none.
is_handed_out ()
{
    local answer
    answer=$(stint --timeout "$limit" --json status)
    [ "$(number running <<< "$answer")" = 1 ] ||
        [ "$(number ready <<< "$answer") $(number workers <<< "$answer")" = '1 0' ]
}

#  The servers are killed while the worker has a task. A client of the wire protocol waits for it.
check_restart ()
{
    local waiting push="stint push --wait --timeout $limit upper hello"
    [ "$way" != 'wire protocol' ] || push=$client
    kill -STOP "$working"
    begin waiting bash -c "exec $push > $home/waited"
    waiting=$last
    await "$worker gets a task" is_handed_out
    kill_servers
    kill -CONT "$working"
    start_servers
    end "$waiting"
    [ "$(cat "$home/waited")" = HELLO ] || fail "$worker: no result after a restart"
}

#  The broker and the client get the reason of a failure, and the worker continues.
check_failure ()
{
    local reason='the payload is empty'
    stint -q --timeout "$limit" group set upper max_attempts=1
    says "$reason" stint push --wait --timeout "$limit" upper '' || fail "$worker gives no reason"
    [ "$code" -eq 1 ] || fail "$worker does not fail the task"
    if [ -n "$client" ]; then
        run_client ''
        has_failed $? "$home/output" "$home/client.log" "$reason"
    fi
    says '^A$' stint push --wait --timeout "$limit" upper a || fail "$worker does not continue"
}

#  A worker repeats a request while no server answers, but ends at a refusal.
check_refusal ()
{
    STINT_WEB_READ_ONLY=yes start_servers
    says 403 timeout "$limit" bash -c "exec $worker" || fail "$worker does not show a refusal"
    [ "$code" -eq 1 ] || fail "$worker does not end at a refusal"
    kill_servers
}

unanswered=
for row in "${rows[@]}"; do
    IFS='|' read -r _ way worker client <<< "$row"
    client=${client%|}
    rm -rf "$home/hello.store"
    start_servers
    begin_watched worker bash -c "exec $worker"
    working=$last
    check_results
    [[ $worker = stint-worker* ]] || check_restart
    [ "$way" = door ] || check_failure
    kill "$working"
    end "$working"
    kill_servers
    [ "$way" != HTTP ] || check_refusal
    #  A failure behind the door is silence. The next rows run while the client waits.
    if [ "$way" = door ]; then
        begin unanswered bash -c "exec $client > $home/unanswered"
        unanswered=$last
    fi
    echo "$SECONDS s: $language, $way: worker"
    [ -z "$client" ] || echo "$SECONDS s: $language, $way: client"
done
if [ -n "$unanswered" ]; then
    way=door
    end "$unanswered"
    has_failed "$code" "$home/unanswered" "$home/unanswered.log" 'no reply'
fi
