#!/bin/bash
#  Tests programs that are started with closed standard input, output or error.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                 (.build/release)
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_closed stint-data stint-web stint-door
. tests/e2e/patience.sh

#  Runs a line of the shell, and expects an exit code and a line of its output or its messages:
#  gives CODE PATTERN LINE
gives ()
{
    says "$2" timeout "$TEST_TIMEOUT" bash -c "$3" && [ "$code" = "$1" ] && return
    fail "$3: exit code $code, wanted $1 and $2: $(< "$home/said")"
}

#  Succeeds if a process has no file or socket of its own at the descriptors 0 to 2: is_guarded PID
is_guarded ()
{
    [ "$(readlink "/proc/$1/fd/"[012] | xargs)" = '/dev/null /dev/null /dev/null' ]
}

closed=(bash -c 'exec "$@" <&- >&- 2>&-' closed)
broker_wrapper=("${closed[@]}")
start_broker
begin_watched worker "${closed[@]}" stint-worker upper --exec 'tr a-z A-Z'
servers=("$broker" "$last")
take_ports
begin_watched web "${closed[@]}" stint-web --listen "127.0.0.1:$port"
servers+=("$last")
begin_watched door "${closed[@]}" stint-door --listen "ipc://$home/door" --listen-pirates none \
    --listen-sqs "127.0.0.1:$((port + 1))"
servers+=("$last")
for each in "$port" $((port + 1)); do
    await "port $each is open" bash -c ": < /dev/tcp/127.0.0.1/$each" 2> /dev/null
done
gives 0 '^ONE$' 'stint push upper one --wait <&- 2>&-'
for pid in "${servers[@]}"; do
    is_guarded "$pid" || fail "$(ls -l "/proc/$pid/exe" "/proc/$pid/fd")"
done

echo word > "$home/file"
for redirection in '<&-' '2>&-' '<&- 2>&-'; do
    gives 0 '^1$' "stint map --local -- echo {} ::: 1 $redirection"
    gives 0 '^7$' "stint array --local -- echo {} ::: 7 $redirection"
    gives 0 '^word.1$' "stint mapreduce --local --count $home/file $redirection"
    gives 0 '^WORD$' "stint map upper $home/file $redirection"
done

#  Input that was not read, and output that was not written, are no success.
gives 65 'standard input.*Bad file descriptor' 'stint map upper <&-'
gives 65 'standard input.*Bad file descriptor' 'stint run --stdin cat <&-'
gives 74 'cannot write to standard output' "stint map upper $home/file >&-"
gives 74 'cannot write to standard output' 'stint map --local -- echo {} ::: 1 >&-'
gives 75 'Bad file descriptor' "stint-data read '0+5 lines $home/file' >&-"
echo "closed: all programs work without standard descriptors; $SECONDS s"
