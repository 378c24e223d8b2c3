#!/bin/bash
#  Runs the console sessions of README.md and the manual pages, and compares their output.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs         (.build/release)
#    PAGES        only these files                  (README.md, that of examples, all manual pages)
#
#  A console session is a sequence of example commands and their output: the console
#  blocks in a section of README.md, or a literal block in a manual page. Each command
#  follows "$ ". Each session has its own home directory and broker. Before the
#  comparison, values that differ from run to run are replaced on both sides: times,
#  durations, sizes, fingerprints of keys and the home directory. All other numbers in the
#  output must be as printed in the documentation. A command in the background gets some
#  seconds to print the expected output. If no output is expected, its output is ignored.
#  A file that is shown by cat is created if it is missing. stint-web gets a free port in
#  place of its usual one.
#
#  In manual pages, comments in front of a block can say more about it:
#
#      .\" first: COMMAND       is run before the session, and not shown
#      .\" not typed: REASON    the block is no session, or cannot run here
#
#  A block without a session and without a reason is an error. The commands in the EXAMPLES
#  of stint(1) only need valid arguments.
#
#  Tier: clients
#  Start: first

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
if [ "$(id -u)" -eq 0 ]; then  # the pages describe a user's own broker
    apart=(unshare -U --map-user=1000 --map-group=1000)
    "${apart[@]}" true 2> /dev/null || { echo 'skipped: root cannot be a user here'; exit 0; }
    exec "${apart[@]}" bash "$0"
fi
. tests/e2e/scene.sh e2e_sessions
pages=${PAGES:-README.md examples/README.md $(echo client/*.[17] worker/*.[17] broker/*.[78])}
root=$PWD bounded='' commands=0 sessions=0 wrong=0

take_ports
export HOME=$home/you XDG_RUNTIME_DIR=$home/run STINT_WEB_LISTEN=127.0.0.1:$port

#  Prints the sessions of a page, each after a line with "# " and its line number, and
#  commands that are not shown after "< ".
print_sessions ()
{
    case $1 in
        *.md) awk '/^#/ && !on { fresh = 1 }
                   /^```/ { on = !on && $0 == "```console"
                            if (on && fresh) { print "# " NR; fresh = 0 }
                            next }
                   on' "$1" ;;
        *) awk '/^\.\\" first: / { sub (/^[^:]*: /, ""); gsub (/\\e/, "\\"); first = first "\n< " $0; next }
                /^\.\\" not typed: ./ { quiet = 1; next }
                /^\.Bd -literal/ && !quiet { on = 1; print "# " NR first }
                /^\.Ed/ { on = 0 }
                /^\./ { first = quiet = ""; next }
                on { gsub (/\\e/, "\\"); gsub (/^\\&/, ""); print }' "$1" ;;
    esac
}

#  Prints a text with fixed values in place of those that differ from run to run.
same ()
{
    sed -E -e "s|$XDG_RUNTIME_DIR|/run/user/1000|g" -e "s|$HOME|/home/you|g" \
        -e 's/[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:.]+Z/TIME/g' \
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

#  Runs a command in the foreground, with a time limit.
for program in stint stint-broker stint-worker; do
    eval "bounded+='$program () { timeout 20 $program \"\$@\"; }; '"
done

#  Waits for the server if a command has started stint-web.
await_web ()
{
    [ "$1" != 'stint-web &' ] || await 'stint-web answers' curl -sfo /dev/null "http://$STINT_WEB_LISTEN/livez"
}

#  Runs a command of a session, and compares its output with the expected output in
#  $right.
type_it ()
{
    local before=${!:-} until=$((${EPOCHREALTIME/./} + ${PATIENCE:-5} * 1000000))
    local file=${typed#cat } to=$home/said wanted
    wanted=$(same <<< "$right")
    commands=$((commands + 1))
    if [ "$typed" = "cat $file" ] && [ ! -e "$file" ]; then
        echo "$right" > "$file"
        chmod +x "$file"
    fi
    : > "$home/said"
    unset -f stint stint-broker stint-worker
    [ "${typed: -1}" = '&' ] || eval "$bounded"
    [ "${typed: -1}${right:+shown}" != '&' ] || to=/dev/null
    eval "{ ${typed//127.0.0.1:7119/$STINT_WEB_LISTEN}
        } >> '$to' 2>&1 < /dev/null"
    [ "${!:-}" = "$before" ] || alive[$!]=1
    await_web "$typed"
    until has_said; do
        [ "${EPOCHREALTIME/./}" -lt "$until" ] || return 1
        nap 20
    done
}

#  Runs a command that the page does not show.
prepare ()
{
    local before=${!:-}
    eval "${1//127.0.0.1:7119/$STINT_WEB_LISTEN}" > /dev/null 2>&1 < /dev/null
    [ "${!:-}" = "$before" ] || alive[$!]=1
    await_web "$1"
}

begin_session ()
{
    unset STINT_BROKER
    unset -f stint stint-broker stint-worker  # $! must be the pid of a program
    rm -rf "$HOME" "$XDG_RUNTIME_DIR"
    mkdir -p "$HOME/here"
    mkdir -m 700 "$XDG_RUNTIME_DIR"
    cd "$HOME/here" || exit
    [ "$page" != examples/README.md ] || ln -s "$root/examples" examples
    sessions=$((sessions + 1))
    [ "${1#stint-broker}" = "$1" ] || return 0
    begin broker stint-broker
    await 'the broker answers' answers
}

#  Stops all processes. Workers exit without completing their tasks at the second signal.
end_session ()
{
    local pid
    for _ in 1 2; do
        for pid in "${!alive[@]}"; do kill "$pid" 2> /dev/null; done
        nap 50
    done
    for pid in "${!alive[@]}"; do end "$pid"; done
    cd "$root" || exit
}

#  Runs the console session in the array `lines`. After a failure, reports the file and
#  line of this session.
run_session ()
{
    local place=$1 typed='' right='' line
    [ ${#lines[@]} -gt 0 ] || return 0
    if ! [[ "${lines[*]}" = *'$ '* ]]; then
        echo "$place: neither a session nor marked with: not typed: REASON"
        wrong=$((wrong + 1))
        return
    fi
    begin_session "${lines[0]#$ }"
    for line in "${lines[@]}" '$ '; do
        if [ "${line:0:2}" = '< ' ]; then
            prepare "${line:2}"
        elif [ "${typed: -1}" = '\' ] && [ -z "$right" ]; then
            typed+=$'\n'$line
        elif [ "${line:0:2}" != '$ ' ]; then
            right+=${right:+$'\n'}$line
        elif [ -n "$typed" ] && ! type_it; then
            echo "$place: \$ $typed"
            diff <(same <<< "$right") <(same < "$home/said") | sed 's/^/    /'
            wrong=$((wrong + 1))
            break
        else
            typed=${line:2} right=''
        fi
    done
    end_session
}

for page in $pages; do
    lines=() place=
    while IFS= read -r line; do
        if ! [[ $line =~ ^#\ [0-9]+$ ]]; then
            lines+=("$line")
        else
            run_session "$place"
            lines=() place=$page:${line:2}
        fi
    done < <(print_sessions "$page"; echo '# 0')
done

#  Runs a command from the section EXAMPLES of stint(1). The options and arguments of the
#  command must be valid, but the task or group that it names may be missing, and it may
#  time out.
understood ()
{
    local text
    [ "$1" != stint ] || set -- stint --timeout 300ms "${@:2}"
    text=$(timeout 0.5 "$@" 2>&1 > /dev/null)
    case $? in
        64 | 78) ;;
        65) [[ ! $text =~ (there is no|no such|does not exist|no worker|no alert|no dead|not there|runs alone) ]] || return 0 ;;
        *) return 0 ;;
    esac
    echo "$*: $text" >> "$home/refused"
}

lines=()
if [[ " $pages " = *' client/stint.1 '* ]]; then
    begin_session stint
    mapfile -t lines < <(sed -n '/^\.Sh EXAMPLES/,/^\.Ed/{/^[.#]/!p}' "$root/client/stint.1")
    [ ${#lines[@]} -gt 0 ] || fail 'stint(1) has no EXAMPLES'
    mkdir big logs
    touch list a.txt a.wav photo.jpg big/a.txt logs/a
    stint () { understood stint "$@"; }
    stint-worker () { understood stint-worker "$@"; }
    for line in "${lines[@]}"; do
        eval "$line" > /dev/null 2>&1 < /dev/null
    done
    unset -f stint stint-worker
    end_session
    [ ! -e "$home/refused" ] || fail "an example is not understood: $(cat "$home/refused")"
fi
[ "$wrong" -eq 0 ] || fail "$wrong of $sessions sessions are not as they are shown"
echo "$commands commands say what is shown, and ${#lines[@]} lines are understood"
