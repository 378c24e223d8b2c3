#!/bin/bash
#  Runs the console sessions of README.md and the manual, and compares their output.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs         (.build/release)
#    PAGES        only these files                  (README.md, that of examples, all manual pages)
#    TREE         has the pages and the packages    (this tree)
#    TRANSCRIPT   a file that gets the exit status and standard output of each command, as lines
#                 of JSON; the output is then not compared with the page
#    TYPED        a file that gets a checksum of each session; a session whose checksum it had
#                 at the start is left out
#
#  A console session is a sequence of example commands and their output: the console
#  blocks under one heading of a Markdown file. Each command
#  follows "$ ". Each session has its own home directory and broker. Before the
#  comparison, values that differ from run to run are replaced on both sides: times,
#  durations, sizes, fingerprints of keys and the home directory. All other numbers in the
#  output must be as printed in the documentation. A command in the background gets
#  time to print the expected output. If no output is expected, its output is ignored.
#  A file that is shown by cat is created if it is missing. stint-web gets a free port in
#  place of its usual one. Time-outs and "sleep 60" become longer, and a command waits until the
#  servers and workers before it are ready.
#
#  Comments in front of a block control how it is run:
#
#      <!-- first: COMMAND -->       run COMMAND, which the reader does not see
#      <!-- first: sleep_until 'CONDITION' -->    make each later sleep last until then
#      <!-- until: CONDITION -->     wait until the shell command CONDITION succeeds
#      <!-- continue -->             stay in the session of the previous heading
#      <!-- file: NAME -->           save the block, in any language, as the executable NAME
#      <!-- not typed: REASON -->    skip the block
#
#  A console block without a command is an error. The examples of the commands in stint.md
#  only need valid arguments.
#
#  Tier: clients
#  Needs: curl jq ruby python3-zmq python3-msgpack python3-dev tzdata registry

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
if [ "$(id -u)" -eq 0 ]; then  # the pages describe a user's own broker
    apart=(unshare -U --map-user=1000 --map-group=1000)
    "${apart[@]}" true 2> /dev/null || { echo 'SKIP: root needs a user namespace'; exit 77; }
    exec "${apart[@]}" bash "$0"
fi
. tests/e2e/scene.sh e2e_sessions
. tests/e2e/msgspec.sh
cd "${TREE:-.}" || exit
pages=${PAGES:-README.md examples/README.md $(echo common/docs/*.md)}
root=$PWD commands=0 sessions=0 wrong=0

take_ports
unset STINT_KEYS  # keys that outlast a session would make later brokers open their port
export HOME=$home/you XDG_RUNTIME_DIR=$home/run STINT_WEB_LISTEN=127.0.0.1:$port
export STINT_BROKER_LIVENESS=100 SAID=$home/said PATH=$HOME/bin:$PATH
export PYTHONPATH=$root/client/python:$msgspec PYTHONDONTWRITEBYTECODE=1
limit=${TEST_TIMEOUT}s typed_before=$(cat "${TYPED:-/dev/null}") twins=0

#  Prints the sessions of a page. The first character of a line gives its kind: "#" starts a
#  session at a line number, "<" is a hidden command, "?" a condition to wait for, and "|" a
#  line of a console block.
print_sessions ()
{
    awk -v page="$root/$1" '
        function argument() { sub (/^[^:]*: /, ""); sub (/ -->$/, ""); return $0 }
        /^```/ && !opened {
            opened = NR
            typed = $0 == "```console" && !skip && !file
            if (typed && !started++) print "#" NR
            if (typed) { printf "%s", hidden; hidden = "" }
            next
        }
        /^```/ {
            if (file) hidden = hidden "<save_lines \"" page "\" " opened + 1 "," NR - 1 " " file "\n"
            opened = skip = file = ""
            next
        }
        opened { if (typed) print "|" $0; next }
        /^#/ { started = 0 }
        /^<!-- continue -->/ { started = 1 }
        /^<!-- not typed: ./ { skip = 1 }
        /^<!-- file: / { file = argument() }
        /^<!-- first: / { hidden = hidden "<" argument() "\n" }
        /^<!-- until: / { hidden = hidden "?" argument() "\n" }' "$1"
}

#  save_lines PAGE FIRST,LAST FILE
save_lines ()
{
    sed -n "$2p" "$1" | install -D /dev/stdin "$3"
}

holds ()
{
    (eval "$1") > /dev/null 2>&1 < /dev/null
}

#  Prints a text with fixed values in place of those that differ from run to run, and without
#  the notices that only a slow command prints.
same ()
{
    sed -E -e "s|$XDG_RUNTIME_DIR|/run/user/1000|g" -e "s|$HOME|/home/you|g" \
        -e 's/[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:.]+Z/TIME/g' \
        -e 's/[0-9]{4}-[0-9]{2}-[0-9]{2} [0-9:]{8}/TIME/g' -e '/ runs next at /s/, in .*//' \
        -e 's/\b[0-9]+ (d [0-9]+ h|h [0-9]+ min|min [0-9]+ s)\b/SPAN/g' \
        -e '/^stint: (group "[a-z]*" waits|no task of this map runs now): /,+1d' \
        -e '/^TIME warning broker\.stalled /d' \
        -e 's/\b[0-9]+(\.[0-9]+)? (us|ms|s|min|h|B|[kKM]i?B)\b/SPAN/g' \
        -e 's/\b([0-9a-f]{2}:){3}[0-9a-f]{2}\b/PRINT/g' \
        -e 's/ process [0-9]+ / process PID /' -e 's/ +/ /g' -e 's/ $//'
}

#  Succeeds when the command has printed the expected output, of which $wanted has the fixed
#  values.
has_said ()
{
    [ "$(same < "$home/said")" = "$wanted" ]
}

#  Appends the command to the transcript. A command in the background has no exit status yet, and
#  gets time to write to standard output if the page shows any output; a broker writes only a log.
transcribe ()
{
    [[ $typed != *'&' || -z $right || $typed = stint-broker* ]] ||
        await "$place: $typed prints" grep -q . "$home/said"
    same < "$home/said" | jq -Rsc --arg place "${root##*/}:$place" --arg command "$typed" \
        --argjson status "$exit_status" '{$place, $command, $status, output: .}' >> "$TRANSCRIPT"
}

#  Runs a command in the foreground, with a time limit.
#  shellcheck disable=SC2016
bounded='stint () { timeout "$limit" stint "${patience[@]}" "$@"; }
    stint-broker () { timeout "$limit" stint-broker "$@"; }
    stint-worker () { timeout "$limit" stint-worker "$@"; }'

#  Creates a program for this session: provide NAME SCRIPT
provide ()
{
    printf '#!/bin/sh\n%s\n' "$2" > "$HOME/bin/$1"
    chmod +x "$HOME/bin/$1"
}

#  The condition can read the output of the present command in $SAID.
sleep_until ()
{
    provide sleep "until $1; do /bin/sleep 0.05; done 2> /dev/null"
}

list_workers ()
{
    command stint --json worker list 2> /dev/null | grep -oE '"worker":[0-9]+'
}

#  Succeeds if the broker has a worker that is not in $workers, and adds it.
has_new_worker ()
{
    local new
    new=$(list_workers | grep -vxF "$workers") && workers+=$'\n'$new
}

#  Runs a line of a page, sets $exit_status, and waits for a server or worker that it starts:
#  enter LINE OUTPUT [ERRORS]
enter ()
{
    local before=${!:-} line=${1//127.0.0.1:7119/$STINT_WEB_LISTEN}
    line=${line//wait=10s/wait=$limit}
    #  shellcheck disable=SC2034  # used in $bounded
    if [[ $right =~ tried\ for|for\ up\ to ]]; then patience=(); else patience=(--timeout "$limit"); fi
    [ "${line: -1}" = '&' ] || eval "$bounded"  # otherwise $! must be the pid of a program
    eval "{ ${line//sleep 60/sleep 3600}
        } >> '$2' 2>> '${3:-$2}' < /dev/null"
    exit_status=$?
    unset -f stint stint-broker stint-worker
    [ "${!:-}" != "$before" ] || return 0
    alive[$!]=1
    case $line in
        'stint-broker &' | 'stint-broker '[2\>]*) await_from $! 'the broker answers' answers ;;
        'stint-web &') await_from $! 'stint-web answers' curl -sfo /dev/null "http://$STINT_WEB_LISTEN/readyz" ;;
        *' --max '*) ;;  # a pool has no worker until there are tasks
        stint-worker* | 'python3 -m stint '* | 'python3 -m stint.functions '*)
            await_from $! "$line is ready" has_new_worker ;;
    esac
}

#  Runs a command of a session, and compares its output with the expected output in
#  $right.
type_it ()
{
    local until=$((SECONDS + TEST_TIMEOUT))
    local file=${typed#cat } to=$home/said wanted
    wanted=$(same <<< "${right//sleep 60/sleep 3600}")
    commands=$((commands + 1))
    if [ "$typed" = "cat $file" ] && [ ! -e "$file" ]; then
        echo "${right//sleep 60/sleep 3600}" > "$file"
        chmod +x "$file"
    fi
    rm -f "$home"/{said,errors}  # an earlier command in the background still writes to them
    touch "$home"/{said,errors}
    [ "${typed: -1}${right:+shown}" != '&' ] || to=/dev/null
    enter "$typed" "$to" ${TRANSCRIPT:+"$home/errors"}
    [ -z "${TRANSCRIPT:-}" ] || { transcribe; return; }
    until has_said; do
        [ "${typed: -1}" = '&' ] && [ "$SECONDS" -lt "$until" ] && ! has_ended $! || return 1
        nap 20
    done
}

begin_session ()
{
    export STINT_BROKER=ipc://$XDG_RUNTIME_DIR/stint/broker.sock
    [ "$page" != README.md ] || unset STINT_BROKER  # it shows that this is the default
    workers=''
    hash -r
    rm -rf "$HOME" "$XDG_RUNTIME_DIR"
    mkdir -p "$HOME/here" "$HOME/bin"
    mkdir -m 700 "$XDG_RUNTIME_DIR"
    cd "$HOME/here" || exit
    [ "$page" != examples/README.md ] || ln -s "$root/examples" examples
    sessions=$((sessions + 1))
    [ "${1#stint-broker}" = "$1" ] || return 0
    STINT_BROKER=ipc://$XDG_RUNTIME_DIR/stint/broker.sock start_broker --store "$HOME/.local/state/stint"
}

#  Signals all processes, and succeeds if none was left.
are_stopped ()
{
    local pid left=0
    for pid in "${!alive[@]}"; do
        has_ended "$pid" || { kill "$pid" 2> /dev/null; left=1; }
    done
    return $left
}

#  Stops all processes. Workers exit without completing their tasks at the second signal.
end_session ()
{
    local pid
    unwatch "${!alive[@]}"
    await 'the session ends' are_stopped
    for pid in "${!alive[@]}"; do end "$pid"; done
    cd "$root" || exit
}

#  Succeeds if an earlier run has typed the session in the array `lines`, with the same files.
#  A session that can read other files of its tree is never a twin.
is_twin ()
{
    local line sum
    [[ -n ${TYPED:-} && $page != examples/README.md && ! ${lines[*]} =~ \$\{?root ]] || return 1
    sum=$(for line in "$page" "${lines[@]}"; do
        [[ ! $line =~ ^\<save_lines\ .*\"\ ([0-9,]+)\ (.*) ]] ||
            line="${BASH_REMATCH[2]}: $(sed -n "${BASH_REMATCH[1]}p" "$page")"
        echo "$line"
    done | sha256sum)
    echo "$sum" >> "$TYPED"
    [[ $typed_before = *"$sum"* ]]
}

#  Runs the console session in the array `lines`. After a failure, reports the file and
#  line of this session.
run_session ()
{
    local place=$1 typed='' right='' line
    [ ${#lines[@]} -gt 0 ] || return 0
    if ! [[ "${lines[*]}" = *'|$ '* ]]; then
        echo "$place: neither a session nor marked with: not typed: REASON"
        wrong=$((wrong + 1))
        return
    fi
    ! is_twin || { twins=$((twins + 1)); return; }
    for line in "${lines[@]}"; do [[ $line = '<save_lines '* ]] || break; done
    begin_session "${line#|$ }"
    for line in "${lines[@]}" '|$ '; do
        if [ "${typed: -1}" = "\\" ] && [ -z "$right" ]; then
            typed+=$'\n'${line:1}
        elif [[ $line = '|'* && $line != '|$ '* ]]; then
            right+=${right:+$'\n'}${line:1}
        elif [ -n "$typed" ] && ! type_it; then
            echo "$place: \$ $typed"
            diff <(same <<< "$right") <(same < "$home/said") | sed 's/^/    /'
            wrong=$((wrong + 1))
            break
        else
            typed='' right=''
            case $line in
                '<'*) enter "${line:1}" /dev/null ;;
                '?'*) await "$place: ${line:1}" holds "${line:1}" ;;
                *) typed=${line:3} ;;
            esac
        fi
    done
    end_session
}

for page in $pages; do
    lines=() place=
    while IFS= read -r line; do
        if [[ $line != '#'* ]]; then
            lines+=("$line")
        else
            run_session "$place"
            lines=() place=$page:${line:1}
        fi
    done < <(print_sessions "$page"; echo '#0')
done

#  Succeeds if a program has read its arguments: it has ended, libzmq has started a thread, or
#  it has opened a socket by itself.
has_begun ()
{
    has_ended "$1" || grep -qs ZMQ "/proc/$1"/task/*/comm ||
        [ -n "$(find "/proc/$1/fd" -lname 'socket:*' 2> /dev/null)" ]
}

#  Runs an example of a command from stint.md. The options and arguments of the
#  command must be valid, but the task or group that it names may be missing. A command
#  that would wait for a worker or for ever is killed.
understood ()
{
    local text pid errors=$home/errors.$BASHPID
    local endless=' (stint-worker|--wait|result|map|array|notify|top|mapreduce|run|logs|import) '
    [ "$1" != stint ] || set -- stint --timeout "$limit" "${@:2}"
    env "$@" <&0 > /dev/null 2> "$errors" &
    pid=$!
    if [[ " $* " =~ $endless && $* != *--local* ]]; then
        await "$* begins" has_begun $pid
        nap 300  # time for a refusal of the broker; a late one is missed
        kill -9 $pid
    fi
    wait $pid
    code=$? text=$(< "$errors")
    case $code in
        64 | 78) ;;
        65) [[ ! $text =~ (there is no|no such|no worker|no alert|no dead|not there|runs alone) ]] || return 0 ;;
        *) return 0 ;;
    esac
    echo "$*: $text" >> "$home/refused"
}

lines=()
if [[ " $pages " = *' common/docs/stint.md '* ]]; then
    begin_session stint
    #  The backquotes are Markdown.
    #  shellcheck disable=SC2016
    mapfile -t lines < <(sed -n '/^```sh/,/^```/{/^[`#]/!p}' "$root/common/docs/stint.md")
    [ ${#lines[@]} -gt 0 ] || fail 'stint.md has no examples'
    mkdir big logs
    touch list a.txt a.wav photo.jpg big/a.txt logs/a
    provide mail :
    provide sbatch :
    seq 18 | stint --timeout "$limit" -q map earlier --detach > /dev/null || fail 'no tasks for --after'
    #  shellcheck disable=SC2317  # called by eval
    stint () { understood stint "$@"; }
    #  shellcheck disable=SC2317
    stint-worker () { understood stint-worker "$@"; }
    for line in "${lines[@]}"; do
        eval "${line//tcp:\/\/*:557?/tcp://127.0.0.1:$port}" > /dev/null 2>&1 < /dev/null
    done
    unset -f stint stint-worker
    end_session
    [ ! -e "$home/refused" ] || fail "an example is not understood: $(cat "$home/refused")"
fi
[ $((commands + twins)) -gt 0 ] || fail "no session in $pages"
[ "$wrong" -eq 0 ] || fail "$wrong of $sessions sessions are not as they are shown"
[ "$twins" -eq 0 ] || echo "twins left out: $twins"
echo "$commands commands say what is shown, and ${#lines[@]} lines are understood"
