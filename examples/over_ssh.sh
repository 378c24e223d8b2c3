#!/bin/bash
#  Runs a command on this machine that uses the broker of another machine, through ssh.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: over_ssh.sh HOST COMMAND [ARGUMENT...]
#
#      over_ssh.sh alpha stint-worker resize --slots 4 -- convert {} -resize 50% -
#      over_ssh.sh alpha stint status
#
#    STINT_SOCKET    the broker's socket on HOST    (where stint looks for it on HOST)
#    STINT_SSH       the ssh command                                             (ssh)
#
#  The broker accepts only its own user on its own machine. ssh forwards the broker's
#  socket to this machine, where only this user can access it. All data is encrypted. ssh must
#  log in without a password, with a key or an agent. If the connection is lost, ssh connects
#  again; for the command, this is like a restart of the broker.

set -uo pipefail
[ $# -ge 2 ] || { sed -n 's/^#  usage: /usage: /p' "$0" >&2; exit 64; }
host=$1
shift
ssh=${STINT_SSH:-ssh}

# shellcheck disable=SC2016  # expanded on the other machine
there=${STINT_SOCKET:-$($ssh -o BatchMode=yes "$host" '
    for place in "$XDG_RUNTIME_DIR/stint" "/tmp/stint-$(id -u)" /run/stint; do
        [ ! -S "$place/broker.sock" ] || { echo "$place/broker.sock"; break; }
    done')}
[ -n "$there" ] || {
    echo "over_ssh.sh: no broker on $host; start stint-broker there, or set STINT_SOCKET" >&2
    exit 69
}
here=$(mktemp -d "${TMPDIR:-/tmp}/stint-ssh-XXXXXX") || exit
export STINT_BROKER=ipc://$here/broker.sock

#  Keeps the connection to the broker until this process is told to end.
carry ()
{
    trap 'kill "$line"; exit' TERM
    while :; do
        $ssh -N -L "$here/broker.sock:$there" -o BatchMode=yes -o ExitOnForwardFailure=yes \
            -o StreamLocalBindUnlink=yes -o ServerAliveInterval=5 "$host" < /dev/null &
        line=$!
        wait "$line"
        sleep 1 &
        wait $!
    done
}

carry &
carrier=$!
trap 'kill "$carrier"; wait "$carrier"; rm -rf "$here"' EXIT
early=
trap 'early=yes' INT TERM  # until the pid of the command is known
"$@" <&0 &
command=$!
trap 'told=yes; kill "$command"' INT TERM
[ -z "$early" ] || kill "$command"
told=yes
while [ "$told" ]; do  # a signal ends the wait, but not yet the command
    told=
    wait "$command"
    code=$?
done
exit "$code"
