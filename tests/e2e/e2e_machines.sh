#!/bin/bash
#  Runs workers on other machines, connected by examples/over_ssh.sh, and disconnects one.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                       (.build/release)
#
#  A machine is a network namespace with its own process namespace, in a user namespace, so
#  that no root privileges are needed. The machines share only the disk, and each has a
#  network link to the broker's machine.
#
#  Tier: system
#  Needs: namespaces mounts iproute2 openssh-client python3-asyncssh

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
if [ "${1:-}" != inside ]; then
    apart=(unshare -rnpf --kill-child --mount-proc)
    if ! "${apart[@]}" true 2> /dev/null; then
        echo 'SKIP: needs user, network and process namespaces'
        exit 77
    fi
    exec "${apart[@]}" bash "$0" inside
fi
. tests/e2e/scene.sh e2e_machines
. tests/e2e/patience.sh

cat > "$home/sshd.py" <<'END'
import asyncio, asyncssh, sys
home = sys.argv[1]
class Server(asyncssh.SSHServer):
    def unix_connection_requested(self, path):
        return True
async def run(process):
    child = await asyncio.create_subprocess_shell(process.command, stdout=asyncio.subprocess.PIPE)
    process.stdout.write((await child.communicate())[0].decode())
    process.exit(child.returncode)
async def main():
    await asyncssh.listen("", 2222, server_factory=Server, process_factory=run,
                          server_host_keys=[f"{home}/key"], authorized_client_keys=f"{home}/key.pub")
    await asyncio.Event().wait()
asyncio.run(main())
END
ssh-keygen -q -t ed25519 -N '' -f "$home/key"
printf '%s\n' 'Host *' 'Port 2222' "IdentityFile $home/key" 'StrictHostKeyChecking no' \
    "UserKnownHostsFile $home/known" 'LogLevel ERROR' 'ServerAliveInterval 1' > "$home/ssh"
export STINT_SSH="ssh -F $home/ssh -o ServerAliveInterval=1" STINT_SOCKET=$home/broker.sock
export TMPDIR=$home

#  A machine ends a task only when it has a file for that hundred, such as beta.0 for 1 to 99.
cat > "$home/program" << 'END'
read -r task
until [ -e "$TMPDIR/$HOSTNAME.$((task / 100))" ]; do sleep 0.1; done
echo "$task $HOSTNAME"
END

#  Creates a machine, with a network link and a worker: make_machine NAME NUMBER
declare -A machines=() workers=()
make_machine ()
{
    begin_watched "$1" unshare -n -u sleep infinity
    machines[$1]=$last
    await "$1 is there" there_is "$1"
    ip link add name "$1" type veth peer name eth0 netns "${machines[$1]}" &&
        ip address add "10.0.$2.1/24" dev "$1" && ip link set "$1" up &&
        on "$1" hostname "$1" && on "$1" ip address add "10.0.$2.2/24" dev eth0 &&
        on "$1" ip link set eth0 up || fail "no machine $1"
    begin_watched "$1" nsenter -t "${machines[$1]}" -n -u bash examples/over_ssh.sh "10.0.$2.1" \
        stint-worker far --slots 2 -- bash "$home/program"
    workers[$1]=$last
}

on ()
{
    local machine=$1
    shift
    nsenter -t "${machines[$machine]}" -n -u "$@"
}

there_is ()
{
    [ "$(readlink "/proc/${machines[$1]}/ns/uts")" != "$(readlink /proc/self/ns/uts)" ]
}

#  Succeeds when exactly the workers of the given machines are connected to the broker.
have_workers ()
{
    [ "$(stint --json worker list 2> /dev/null |
        sed -n 's/.*"name":"\([a-z]*\).*/\1/p' | sort | tr '\n' ' ')" = "$* " ]
}

#  Succeeds when a machine has completed the given number of tasks.
has_done ()
{
    [ "$(grep -c "$1\$" "$home/out")" -ge "$2" ]
}

start_broker --liveness 4
begin_watched sshd "$PYTHON" -W ignore "$home/sshd.py" "$home"
make_machine beta 1
make_machine gamma 2
await 'both machines work' have_workers beta gamma

touch "$home/out" "$home/beta.0"
stint map --unordered far <(seq 400) > "$home/out" 2> "$home/map.log" &
map=$!
alive[$map]=1
await_from "$map" 'beta has done some' has_done beta 20
ip link set beta down
touch "$home"/gamma.{0,1}
await 'beta is missed' have_workers gamma
await_from "$map" 'gamma takes over' has_done gamma 20
done_before=$(grep -c 'beta$' "$home/out")
ip link set beta up
touch "$home"/beta.{1..4}
await 'beta is back' have_workers beta gamma
await_from "$map" 'beta has done more' has_done beta $((done_before + 20))
touch "$home"/gamma.{2..4}
end "$map"
[ "$code" -eq 0 ] || fail "the map ended with exit code $code"
cut -d ' ' -f 1 "$home/out" | sort -n | cmp - <(seq 400) || fail 'the results are not right'

kill -TERM "${workers[beta]}"
end "${workers[beta]}"
[ "$code" -eq 0 ] || fail "the worker on beta ended with exit code $code"
await 'beta has left' have_workers gamma
[ "$(find "$home" -name 'stint-ssh-*' | wc -l)" = 1 ] || fail 'beta has not cleaned up'
echo "400 tasks on two machines, one of them cut off: $(grep -c 'beta$' "$home/out") and $(grep -c 'gamma$' "$home/out")"
