#!/bin/bash
#  Tests the source checks: each must pass on the tree and fail on a planted fault.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/house/house_test.sh             needs the built tree
#
#  Faults are planted in a copy of the sources and of the objects in $STINT_BIN
#  (.build/release), so that the work tree stays unchanged and only the planted file is
#  compiled again.
#
#  Tier: source

set -uo pipefail
cd "$(dirname "$0")/../.." || exit

copy=$(mktemp -d /tmp/stint-house-XXXXXX)
trap 'rm -rf "$copy"' EXIT
mkdir -p "$copy/.build"
cp -a Makefile common broker worker client tests "$copy"
mkdir "$copy/examples"
cp -a "${STINT_BIN:-.build/release}" "$copy/.build/release"

planted=0
wrong=0

#  Runs one source check in the copied tree, and writes its output to $copy/output.
house ()
{
    env -u MAKEFLAGS -u MAKELEVEL make -C "$copy" MODE=release "$1" > "$copy/output" 2>&1
}

#  Appends standard input to a copy of FILE, expects CHECK to fail with a message that
#  contains FILE and WORDS, and restores the file: plant CHECK FILE WORDS
plant ()
{
    local check=$1 file=$2 words=$3
    [ -e "$file" ] || { echo "wrong: there is no $file to plant in"; wrong=1; return; }
    cat >> "$copy/$file"
    planted=$((planted + 1))
    if house "$check"; then
        echo "wrong: make $check passes with this in $file: $words"
        wrong=1
    elif ! grep -q "${file%.*}.*$words" "$copy/output"; then
        echo "wrong: make $check fails, but does not name $file and $words:"
        cat "$copy/output"
        wrong=1
    fi
    cp -a "$file" "$copy/$file"
    rm -f "$copy/.build/release/${file%.c}.o"
}

#  Prints COUNT lines: lines COUNT TEXT
lines ()
{
    yes "$2" | head -n "$1"
}

for check in layers lengths guards banned purity tables-check; do
    if ! house "$check"; then
        echo "wrong: make $check fails on the tree as it is:"
        cat "$copy/output"
        wrong=1
    fi
done

plant purity broker/core/core.c 'calls time' << 'END'
long time (long *at);
long planted (void);
long planted (void) { return time ((void *) 0); }
END
plant purity common/stint_wire.c 'calls rand' << 'END'
int rand (void);
int planted (void);
int planted (void) { return rand (); }
END
plant layers broker/core/core.c 'broker.h' <<< '#include "broker.h"'
plant layers broker/journal/record.c 'may not include state.h' <<< '#include "state.h"'
plant layers broker/state/task.c 'calls lease_return of broker/decide' << 'END'
void lease_return (void *core, uint32_t task);
void planted (void);
void planted (void) { lease_return (NULL, 0); }
END
plant layers broker/core/core.c '<time.h>' <<< '#include <time.h>'
plant layers broker/state/task.c '<sys/socket.h>' <<< '#  include <sys/socket.h>'
plant layers common/stint_folder.c 'stint_client.h' <<< '#include "stint_client.h"'
plant layers broker/broker.c '<lmdb.h>' <<< '#include <lmdb.h>'
plant layers common/stint_wire.c '<msgpack.h>' <<< '#include <msgpack.h>'
plant layers client/library/stint_client.c 'json.h' <<< '#include "json.h"'
plant layers worker/library/stint_worker.c 'stint_client.h' <<< '#include "stint_client.h"'
plant layers client/library/stint_client.c 'command_finish' << 'END'
int command_finish (int code);
int planted (void);
int planted (void) { return command_finish (0); }
END
plant layers worker/library/stint_worker.c 'stint_client_new' << 'END'
void *stint_client_new (const char *endpoint);
void planted (void);
void planted (void) { stint_client_new ("ipc://x"); }
END
plant layers client/print/table.c 'may not include command.h of client/call' \
    <<< '#include "command.h"'
plant layers client/alerts/told.c 'may not include stint_worker.h of worker/library' \
    <<< '#include "stint_worker.h"'
plant layers client/map/map_halt.c 'calls command_purge of client/command' << 'END'
int command_purge (void *call, const char *group);
int planted (void);
int planted (void) { return command_purge (NULL, "x"); }
END
mkdir "$copy/client/other"
echo 'int planted;' > "$copy/client/other/other.c"
planted=$((planted + 1))
if house layers || ! grep -q 'the order of the folders .* has no client/other' "$copy/output"; then
    echo "wrong: make layers does not miss client/other in the order of the folders"
    wrong=1
fi
rm -r "$copy/client/other" "$copy/.build/release/client/other"
plant tables-check common/PROTOCOL.md 'make tables' << 'END'
<!-- begin table refusals_protocol -->
| `lost` | not in the code |
<!-- end table -->
END
plant banned broker/core/core.c 'time ()' <<< 'int64_t now = (int64_t) time (NULL);'
plant banned client/main.c 'sprintf ()' <<< 'sprintf (text, "%d", 1);'
plant banned worker/main.c 'sleep ()' <<< '    sleep (1);'
plant guards common/stint_wire.h 'SPDX' < <(sed -i 2d "$copy/common/stint_wire.h")
plant guards common/stint_wire.h 'guard' \
    < <(sed -i 's/STINT_WIRE_H/STINT_OTHER_H/' "$copy/common/stint_wire.h")
plant lengths broker/core/core.c 'planted has' \
    < <(printf 'void\nplanted (void)\n{\n'; lines 60 '    ;'; echo '}')
plant lengths broker/state/task.c 'more than 600 lines' < <(lines 600 '//  long')
plant lengths common/stint_wire.h 'more than 150 lines' < <(lines 150 '//  long')

#  Lets packages.sh install a missing package in an environment with only the given
#  variables, and with mocks of apt-get and sudo. Expects an exit code and a message:
#  installs CODE WORDS NAME=VALUE...
installs ()
{
    local wanted=$1 words=$2 code
    shift 2
    env -i PATH="$copy/machine" TMPDIR="$copy" "$@" setsid -w sh tests/packages.sh compare \
        > "$copy/output" 2>&1 < /dev/null
    code=$?
    if [ "$code" -ne "$wanted" ] || ! grep -q -- "$words" "$copy/output"; then
        echo "wrong: packages.sh with $*: exit code $code, not $wanted, or no '$words':"
        cat "$copy/output"
        wrong=1
    fi
    if [ "$code" -eq 0 ] && [ "$(wc -l < "$copy/output")" -ne 1 ]; then
        echo "wrong: packages.sh with $* says more than one line:"
        cat "$copy/output"
        wrong=1
    fi
}

mkdir "$copy/machine"
for tool in sh env tr sort cat mktemp rm setsid touch chmod true; do
    ln -s "$(type -P $tool)" "$copy/machine/$tool"
done
printf '#!/bin/sh\necho "$USER_ID"\n' > "$copy/machine/id"
cat > "$copy/machine/apt-get" << 'END'
#!/bin/sh
echo 'debconf: unable to initialize frontend: Dialog' >&2
[ "$DEBIAN_FRONTEND" = noninteractive ] || exit 1
case " $* " in *" update "*) exit 0 ;; esac
[ -z "$APT_FAILS" ] || { echo 'E: no space left'; exit 100; }
touch "${0%/*}/beanstalkd" && chmod +x "${0%/*}/beanstalkd"
END
chmod +x "$copy/machine/id" "$copy/machine/apt-get"
installs 1 'E: no space left' USER_ID=0 APT_FAILS=1
installs 1 'neither root nor sudo.* apt-get install beanstalkd' USER_ID=1000
printf '#!/bin/sh\n[ "$1" = -n ] && [ -n "$MAY" ] && shift && exec env APT_FAILS= "$@"\n' \
    > "$copy/machine/sudo"
chmod +x "$copy/machine/sudo"
installs 1 'no terminal where sudo.* apt-get install beanstalkd' USER_ID=1000
installs 0 'installing Debian packages.*: beanstalkd' USER_ID=1000 MAY=yes
rm "$copy/machine/beanstalkd"
installs 0 'installing Debian packages.*: beanstalkd' USER_ID=0

#  On a new system, make must not ask pkg-config while the packages are being installed: it would
#  keep the empty answer. The mock of this installation takes so long that all targets that do not
#  wait for it begin, and then fails, which ends make.
mkdir "$copy/fresh"
printf '#!/bin/sh\necho "$*" >> "${0%%/*}/asked"\nexit 1\n' > "$copy/fresh/pkg-config"
printf '#!/bin/sh\n[ "$1" = tests/packages.sh ] && sleep 2 && exit 1\nexec /bin/sh "$@"\n' \
    > "$copy/fresh/sh"
chmod +x "$copy"/fresh/*
for goal in demo test; do
    env -i HOME="$HOME" MAKELEVEL=1 PATH="$copy/fresh:$PATH" \
        make -j 16 -C "$copy" B=.build/fresh "$goal" > "$copy/output" 2>&1
    if ! grep -q ' packages\] Error 1' "$copy/output" || [ -e "$copy/fresh/asked" ]; then
        echo "wrong: make $goal does not wait for the packages before it asks pkg-config:"
        cat "$copy/fresh/asked" "$copy/output"
        wrong=1
    fi
done

[ "$wrong" -eq 0 ] || exit 1
echo "$planted planted faults, all found"
