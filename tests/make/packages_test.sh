#!/bin/bash
#  Tests tests/packages.sh on a mock of a machine, with mocks of apt-get and sudo.
#  SPDX-License-Identifier: MPL-2.0
#
#  Tier: source
#  shellcheck disable=SC2016

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh packages_test
machine=$home/machine

#  Adds a program to the machine: mock NAME SCRIPT
mock ()
{
    printf '#!/bin/sh\n%s\n' "$2" > "$machine/$1"
    chmod +x "$machine/$1"
}

#  Asks for a package, and expects an exit code and a message:
#  installs PACKAGE CODE PATTERN NAME=VALUE...
installs ()
{
    says "$3" env -i PATH="$machine" TMPDIR="$home" USER_ID=0 "${@:4}" setsid -w sh tests/packages.sh "$1" ||
        fail "$*: $(cat "$home/said")"
    [ "$code" -eq "$2" ] || fail "$*: exit code $code"
    ! compgen -G "$home/stint-packages-*" || fail "$*: a temporary folder stays"
}

mkdir "$machine"
for tool in sh env awk sed grep head sort cat mkdir mktemp rm setsid touch chmod true flock; do
    ln -s "$(type -P $tool)" "$machine/$tool"
done
mock id 'echo "$USER_ID"'
mock dpkg-query 'touch "$0.asked"'

#  Outside Debian
installs build 1 'libczmq-dev  *pkg-config libczmq'
installs deb 1 'there is no apt-get here'
installs cache 0 'ccache  *program ccache'
installs man 0 'lowdown  *program lowdown'
installs raft 0 'libraft-dev  *pkg-config raft >= '
[ ! -e "$machine/dpkg-query.asked" ] || fail 'dpkg is asked outside Debian'

mock apt-get 'echo "debconf: unable to initialize frontend: Dialog" >&2
[ "$DEBIAN_FRONTEND $SYSTEMD_OFFLINE" = "noninteractive 1" ] || exit 1
case " $* " in *" update "*) exit 0 ;; esac
[ -z "$APT_FAILS" ] || { echo "E: no space left"; exit 100; }
echo "Unpacking beanstalkd:amd64 (1.12-2) ..."
echo "Unpacking cron (3.0-2) over (3.0-1) ..."
touch "${0%/*}/beanstalkd" && chmod +x "${0%/*}/beanstalkd"'
installs compare 1 'E: no space left' APT_FAILS=1
installs compare 1 'neither root nor sudo.* tests/packages.sh compare' USER_ID=1000
mock sudo '[ "$1" = -n ] && [ -n "$MAY" ] && shift && exec "$@"'
installs compare 1 'no terminal where sudo.* tests/packages.sh compare' USER_ID=1000
for user in 1000 0; do
    installs compare 0 'installing Debian packages.*: beanstalkd' USER_ID=$user MAY=yes
    [ "$(wc -l < "$home/said")" -eq 1 ] || fail "more than one line: $(cat "$home/said")"
    rm "$machine/beanstalkd"
done

#  A service of the new package is disabled. Left alone are one that was enabled before, one of an
#  upgraded package, and one of a package that another apt-get has installed meanwhile.
mock dpkg-query 'case $* in
    "-L beanstalkd:amd64") printf "/usr/lib/systemd/system/%s\n" new.socket old.service off.service ;;
    "-L cron") echo /lib/systemd/system/cron.service ;;
esac'
mock systemctl 'case $1 in
    list-unit-files) echo "old.service enabled"
        ! command -v beanstalkd >&2 || printf "%s enabled\n" new.socket cron.service ssh.service ;;
    *) echo "$*" >> "$0.asked" ;;
esac'
installs compare 0 'disabling the new new.socket'
[ "$(< "$machine/systemctl.asked")" = '--quiet disable new.socket' ] || fail 'other services are disabled'

#  Neither the release nor its backports have libraft
mock dpkg 'exit 1'
installs raft 0 'apt-get did not provide'

#  A module counts only in the Python that the tests will run
mock python3 'exit 0'
mock chosen 'exit 1'
installs python3-boto3 1 "must be installed for $machine/chosen" PYTHON="$machine/chosen"
chosen=$(env -i PATH="$machine" sh -c '. tests/tools.sh; echo "$PYTHON"')
[ "$chosen" = /usr/bin/python3 ] || fail "on Debian the tests would run $chosen"

echo 'missing packages as root, with and without sudo, outside Debian, and with two Pythons'
