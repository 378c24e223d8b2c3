#!/bin/bash
#  The part of e2e_packages.sh that runs inside of a machine of its own, booted by systemd.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: packages_inside.sh FOLDER      with the packages, and upgraded ones in FOLDER/later
#
#  Writes "passed" into FOLDER/result, or what failed. Everything here changes the system that
#  it runs on: users, services, packages.

folder=$1
export LC_ALL=C DEBIAN_FRONTEND=noninteractive
cd / || exit

fail ()
{
    echo "$*" > "$folder/result"
    echo "FAILED: $*"
    systemctl --no-pager --full status 'stint*' 2>&1 | head -n 40
    journalctl --no-pager -n 40 2>&1
    exit 1
}

#  Prints what follows, with the seconds since the start: a machine that is too slow shows it.
step () { echo "$SECONDS s: $*"; }

#  Runs a command as another user, with a new set of groups: as USER COMMAND...
as () { local user=$1; shift; runuser -u "$user" -- env -u XDG_RUNTIME_DIR "$@"; }

#  Waits until a command succeeds: until_true COMMAND...
until_true ()
{
    local end=$((SECONDS + TEST_TIMEOUT))
    until "$@"; do [ $SECONDS -lt $end ] || return 1; sleep 0.1; done
}

#  Runs apt-get, which must succeed without a warning: packages WHAT ARGUMENT...
packages ()
{
    local what=$1
    shift
    apt-get -y "$@" < /dev/null > "$folder/apt.log" 2>&1 || fail "$what: $(tail -n 5 "$folder/apt.log")"
    ! grep -v '^N:' "$folder/apt.log" | grep -iE '^W:|warning|error|cannot|denied|no such|usage:' > "$folder/warnings" ||
        fail "$what prints: $(cat "$folder/warnings")"
}

#  There is no network, so apt can use only packages that are there.
install () { packages "$1" install "${@:2}"; }

#  Lists all files that could be those of the packages.
files () { find /etc /run /usr /var -xdev -name 'stint*' ! -path '/run/credentials/*' | sort; }

expect () { [ "$2" = "$3" ] || fail "$1: \"$2\" instead of \"$3\""; }

step installation
rm -f /usr/sbin/policy-rc.d  # containers often forbid packages to start services
others=$(files)
install installation "$folder"/*.deb
systemctl is-active -q stint-broker || fail 'the broker does not run after the installation'
systemctl is-enabled -q stint-broker || fail 'the broker does not start at boot'
systemctl show -P StatusText stint-broker | grep -q '^Serving' || fail 'the broker has no status'

step users and groups
#  A member of the group may use the socket; others are told what to do.
useradd -m bob
useradd -m ann
usermod -aG stint ann || fail 'no users'
systemctl enable --now stint-worker@example 2> /dev/null || fail 'the worker does not start'
expect 'push by a member' "$(as ann stint -q push --wait example hello 2>&1)" HELLO
#  A payload this large makes the worker, another user, ask the broker for shared memory.
large=$(printf '%020000d' 7)
expect 'large payload' "$(as ann stint -q push --wait example "$large" 2>&1)" "$large"
until_true grep -q memfd:stint "/proc/$(systemctl show -P MainPID stint-broker)/maps" ||
    fail 'the units keep the broker from sharing memory with another user'
text=$(as bob stint --timeout 1s push example hello 2>&1) && fail 'bob may push'
case $text in *'usermod -aG stint bob'*) ;; *) fail "bob is told: $text" ;; esac
text=$(as bob stint --timeout 1s -b ipc:///run/stint/broker.sock status 2>&1) && fail 'bob may look'
case $text in *'permission denied'*'usermod -aG stint bob'*) ;; *) fail "bob is told: $text" ;; esac
as ann stint group pause mail --reason lunch || fail 'ann cannot pause'
task=$(as ann stint push mail kept) || fail 'ann cannot push'
as ann stint show "$task" | grep -q '^by  *ann$' || fail 'the task does not name ann'
until_true sh -c 'journalctl -u stint-broker | grep -q "peer.command who=ann"' ||
    fail 'the log does not name ann'

step alerts
#  Programs with set-user-ID, as for mail, must work in the command, so it may gain privileges.
cat > /etc/default/stint-notify << 'END'
STINT_NOTIFY='grep NoNewPrivs /proc/self/status; echo "told: $STINT_ALERT_TEXT"'
END
as ann stint push broken 1 > /dev/null || fail 'no push'
as ann stint-worker broken --idle 1s --exec 'exit 65' 2> /dev/null || fail 'no worker that fails'
systemctl is-active -q stint-notify stint-web && fail 'a disabled service runs after the installation'
systemctl start stint-notify stint-web || fail 'stint-notify or stint-web does not start'

step keys
#  Keys that root creates can be read by the broker, which then listens to other machines.
stint key init --listen tcp://127.0.0.1:5570 > "$folder/key.log" 2>&1 || fail "key init: $(cat "$folder/key.log")"
systemctl reload stint-broker || fail 'the broker cannot reload'
systemctl restart stint-broker || fail 'the broker does not start with a key'
stint key new far --out /root/far.key > "$folder/key.log" 2>&1 || fail "key new: $(cat "$folder/key.log")"
expect 'push with a key' "$(stint -q -k /root/far.key push --wait example far 2>&1)" FAR

#  The worker of another user, with a key that root has created.
cat > /etc/stint/workers/far.zpl << 'END'
worker
    key-file = /etc/stint/workers/far.key
    exec = "touch kept && id -un && pwd"
END
stint key new hands --role worker --out /etc/stint/workers/far.key > "$folder/key.log" 2>&1 || fail "key new: $(cat "$folder/key.log")"
systemctl start stint-worker@far 2> /dev/null && fail "a worker uses the key of root"
until_true sh -c 'journalctl -u stint-worker@far | grep -q "chown stint-worker /etc/stint/workers/far.key"' ||
    fail 'the log does not say which user the key has to belong to'
mkdir /etc/systemd/system/stint-worker@far.service.d
printf '[Service]\nUser=ann\n' > /etc/systemd/system/stint-worker@far.service.d/user.conf
chown ann /etc/stint/workers/far.key
systemctl daemon-reload
systemctl restart stint-worker@far || fail 'the worker of ann does not start'
expect 'task with a key' "$(as ann timeout "$TEST_TIMEOUT" stint -q push --wait far x 2>&1)" $'ann\n/home/ann'
expect 'owner of the other workers' "$(stat -c %U /var/lib/stint-worker)" stint-worker
systemctl stop stint-worker@far

step page
#  The service of the page reaches the broker through the group of its socket, and root needs
#  no token.
fetch ()
{
    exec {page}<> /dev/tcp/127.0.0.1/7119 || return
    printf 'GET %s HTTP/1.0\r\nHost: localhost\r\n%s\r\n' "$1" "${2:-}" >&"$page"
    timeout "$TEST_TIMEOUT" cat <&"$page"
    exec {page}>&-
}
has () { fetch "$1" 2> /dev/null | grep -q "$2"; }
until_true sh -c 'systemctl show -P StatusText stint-web | grep -q ^Connected' ||
    fail "the page is not connected: $(systemctl show -P StatusText stint-web)"
has /api/group/example '"done":' || fail "the page does not show a group: $(fetch /api/group/example)"
has / 'Skip to the content' || fail "the page is missing: $(fetch / | head -n 20)"
fetch /api/overview $'X-Real-IP: 10.0.0.1\r\n' | grep -q '^HTTP/1.1 401' || fail 'strangers need no token'
as bob cat /var/lib/stint-web/token > "$folder/token.log" 2>&1 && fail 'bob can read the token'
for file in rules.yml grafana.json; do
    [ -s "/usr/share/stint/$file" ] || fail "the package has no $file"
done
systemctl stop stint-web || fail 'the page does not stop'
expect 'end of the page' "$(systemctl show -P Result stint-web)" success
systemctl start stint-web || fail 'the page does not start again'

step mistakes
#  Each of them names the file or the user that is wrong.
systemctl start stint-worker@none 2> /dev/null && fail 'a worker starts without its file'
until_true sh -c 'journalctl -u stint-worker@none |
    grep -q "cp /etc/stint/workers/example.zpl /etc/stint/workers/none.zpl"' ||
    fail 'the log does not say how to create the file of a worker'
text=$(as bob env XDG_CONFIG_HOME=/etc stint-broker --check-config 2>&1) && fail 'bob may read the keys'
case $text in *'/etc/stint/keys belongs to stint; run the broker as that user'*) ;; *) fail "bob is told: $text" ;; esac
text=$(as bob env XDG_STATE_HOME=/var/lib timeout "$TEST_TIMEOUT" stint-broker 2>&1) && fail 'bob may use the store'
case $text in *'/var/lib/stint belongs to stint; run the broker as that user'*) ;; *) fail "bob is told: $text" ;; esac
cp /etc/stint/broker.zpl "$folder/broker.zpl"
printf 'broker\n    drain = soon\n' > /etc/stint/broker.zpl
systemctl reload stint-broker 2> /dev/null && fail 'a reload with wrong settings succeeds'
systemctl is-active -q stint-broker || fail 'a reload with wrong settings ends the broker'
text=$(dpkg-reconfigure stint-broker 2>&1)
case $text in *'/etc/stint/broker.zpl:2: drain: "soon" is not'*'after a correction'*) ;; *) fail "apt prints: $text" ;; esac
mkdir -m 700 /srv/stint && chown stint /srv/stint
printf 'store\n    dir = /srv/stint\n' > /etc/stint/broker.zpl
systemctl restart stint-broker 2> /dev/null && fail 'the unit lets the broker write everywhere'
until_true sh -c 'journalctl -u stint-broker | grep -q ReadWritePaths=' ||
    fail 'the log does not say how to allow another directory'
cat "$folder/broker.zpl" > /etc/stint/broker.zpl

step watchdog
#  systemd restarts a broker that stands still, and the worker continues.
mkdir -p /run/systemd/system/stint-broker.service.d
printf '[Service]\nWatchdogSec=2s\n' > /run/systemd/system/stint-broker.service.d/test.conf
systemctl daemon-reload
systemctl restart stint-broker || fail 'no restart'
before=$(systemctl show -P MainPID stint-broker)
kill -STOP "$before"
until_true sh -c "p=\$(systemctl show -P MainPID stint-broker); [ \$p != 0 ] && [ \$p != $before ] &&
    systemctl is-active -q stint-broker" || fail 'the watchdog does not restart the broker'
expect 'push after the watchdog' "$(as ann stint -q push --wait example again 2>&1)" AGAIN
#  The short watchdog would also end a broker that is only slow
: > /run/systemd/system/stint-broker.service.d/test.conf
systemctl daemon-reload
systemctl reset-failed stint-broker
systemctl restart stint-broker || fail 'no restart with the usual watchdog'

#  The alert is told after 10 seconds, over the restarts of the broker.
told () { journalctl -u stint-notify | grep -q "$1"; }
until_true told 'told: .*"broken" is dead' || fail 'no alert about a dead task'
told 'NoNewPrivs:[[:space:]]*0' || fail 'the command of stint-notify cannot send mail'

before=$(systemctl show -P MainPID stint-web)

step upgrade
#  Upgrade, removal and purge keep the tasks.
install upgrade "$folder"/later/*.deb
systemctl is-active -q stint-broker || fail 'the broker does not run after the upgrade'
as ann stint show "$task" | grep -q kept || fail 'the upgrade has lost a task'
systemctl is-active -q stint-worker@example || fail 'the worker does not run after the upgrade'
systemctl is-active -q stint-notify || fail 'stint-notify does not run after the upgrade'
[ "$(systemctl show -P MainPID stint-web)" != "$before" ] || fail 'the old stint-web runs after the upgrade'
step removal
packages 'removal of the worker' remove stint-worker
expect 'worker after the removal' "$(systemctl show -P ActiveState -P Result stint-worker@example | paste -sd' ')" 'success inactive'
packages removal remove 'stint-*'
systemctl is-active -q stint-web && fail 'stint-web runs after its removal'
[ -e /var/lib/stint/data.mdb ] || fail "the removal has deleted the store: $(ls /var/lib/stint)"
packages purge purge stint-broker
grep -q 'to delete them: rm -r /var/lib/stint' "$folder/apt.log" || fail 'a purge does not say what is kept'
install 'second installation' "$folder"/later/*.deb
as ann stint show "$task" | grep -q kept || fail 'the purge has lost a task'
systemctl stop stint-broker || fail 'the broker does not stop'
expect 'end of the broker' "$(systemctl show -P Result stint-broker)" success

step container
#  As during the build of an image, the packages find no user of theirs and start no service.
rm -r /etc/stint/keys /etc/stint/workers/far.* /etc/systemd/system/stint-worker@far.service.d \
    /run/systemd/system/stint-broker.service.d
packages 'purge of all' purge 'stint*' libstint0
rm -r /var/lib/stint
expect 'files after a purge' "$(files)" "$others"
userdel stint || fail 'the user stint cannot be deleted'
groupdel stint
printf '#!/bin/sh\nexit 101\n' > /usr/sbin/policy-rc.d
chmod +x /usr/sbin/policy-rc.d
#  apt would try for seconds to reach its server.
echo 'Acquire::Retries "0";' > /etc/apt/apt.conf.d/stint-test
text=$(/usr/bin/python3 "$folder/packages_container.py" "$folder" 2>&1) || fail "examples/container: $text"
step end
echo passed > "$folder/result"
