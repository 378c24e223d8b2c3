#!/bin/bash
#  Tests the files of make dist and the other ways to install, with the commands of the manual.
#  SPDX-License-Identifier: MPL-2.0
#
#    ONLY    run only the checks whose names match this regular expression, as in "arm64 wheel"
#
#  The systems have no compiler, no network and no view of the checkout. .build/platforms/dist keeps
#  what was downloaded for them.
#
#  Tier: platforms
#  Needs: root namespaces mounts history mmdebstrap qemu-user-static binutils git openssl iproute2
#  Needs: python3-pip python3-venv npm registry
#  Start: alone

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh dist

top=$PWD dist=$PWD/.build/dist cache=$PWD/.build/platforms/dist
passed=0 skipped=0
TOOLS=base-files,bash,dash,coreutils,diffutils,findutils,grep,gzip,mawk,sed,tar
FOR_WHEELS=python3-venv,libstdc++6  # the wheel of pyzmq needs libstdc++

#  Runs a check, unless ONLY excludes it: check NAME COMMAND...
check ()
{
    [[ $1 =~ ${ONLY:-} ]] || return 0
    local began=$SECONDS
    rm -f "$home"/*.log
    ("${@:2}") > "$home/check.log" 2>&1
    case $? in
        0) echo "ok $1 ($((SECONDS - began)) s)"; passed=$((passed + 1)) ;;
        77) skip_check "$1: $(tail -n 1 "$home/check.log")"; skipped=$((skipped + 1)) ;;
        *) tail -n 60 "$home/check.log"; echo "dist: FAILED: $1"; exit 1 ;;
    esac
}

#  Prints the first block of code in a page that contains a text: block TEXT [PAGE]
block ()
{
    awk -v RS='```[a-z]*\n' -v text="$1" 'NR % 2 == 0 && index ($0, text) { printf "%s", $0; found = 1; exit }
        END { exit !found }' "$top/${2:-common/docs/install.md}" || echo "echo 'no block with $1'; false"
}

#  Prints commands that run a function in a worker process, and check its result: call WORKER CLIENT
call ()
{
    cat << END
export STINT_BROKER=ipc://\$PWD/call.sock STINT_KEYS=\$PWD/no-keys
stint-broker --store call.store &
broker=\$!
$1 --processes &
worker=\$!
sum=\$(timeout "\$TEST_TIMEOUT" $2) || :
kill \$worker && wait \$worker
kill \$broker && wait \$broker
unset STINT_BROKER STINT_KEYS
test "\$sum" = 3
END
}

call_in_python ()
{
    printf 'cat > jobs.py << "END"\n%s\nEND\n' "$(block '# jobs.py' README.md)"
    call 'python3 -m stint jobs' "python3 -c 'import jobs; print(jobs.add.push(1, 2).wait())'"
}

call_in_node ()
{
    printf 'cat > sums.mjs << "END"\n%s\nEND\n' "$(block '// sums.mjs' client/node/README.md)"
    printf 'cat > use.mjs << "END"\n%s\nEND\n' \
        'import { add } from "./sums.mjs"; console.log(String(await (await add.push(1, 2)).wait()));'
    call 'node_modules/.bin/stint-node sums.mjs' 'node use.mjs'
}

#  Prints commands that type the file and the two commands of the page on stint dev, and ask the
#  dashboard for the result: develop FILE PUSH. The whole job gets the signal, as with Ctrl-C.
develop ()
{
    local page=common/docs/development.md
    printf 'cat > %s << "END"\n%s\nEND\n' "$1" "$(block " $1"$'\n' $page)"
    cat << END
set -m
$(block "stint dev $1" $page) > dev.log < /dev/null &
dev=\$!
set +m
await () { timeout "\$TEST_TIMEOUT" bash -c "until \$1; do sleep 0.1; done"; }
await 'grep -q ^dashboard dev.log'
test "\$($(block "$2" $page))" = 3
await 'grep "^task 1 *done .* add(1, 2)" dev.log'
exec 3<> /dev/tcp/127.0.0.1/7119
printf 'GET /api/task/1 HTTP/1.0\\r\\nHost: 127.0.0.1:7119\\r\\n\\r\\n' >&3
grep -q '"result":{[^}]*"text":"3"' <&3
exec 3<&-
kill -INT -\$dev
wait \$dev || :
await 'grep -q broker.stopped .stint/broker.log'
rm -r .stint dev.log
END
}

#  ---------------------------------------------------------------------------------
#  Minimal systems

#  Unpacks packages of Debian and their dependencies into $root, without running their scripts:
#  unpack_system RELEASE ARCHITECTURE PACKAGES
unpack_system ()
{
    local archive
    archive=$cache/$1-$2-$(cksum <<< "$3" | cut -d ' ' -f 1).tar
    if [ ! -e "$archive" ]; then
        mmdebstrap --variant=extract --format=tar --architectures="$2" --include="$3" \
            --aptopt="$(apt-config dump | grep -iE '^Acquire::(https?::Proxy|Check-)'; echo 'Acquire::Retries "3";')" \
            "$1" "$archive.new" && mv "$archive.new" "$archive" || return
    fi
    root=$home/root
    rm -rf "$root"
    mkdir -p "$root"/{proc,dev,tmp,home/ann} && tar -xf "$archive" -C "$root" || return
    ln -s mawk "$root/usr/bin/awk"
    echo 'root:x:0:0::/home/ann:/bin/sh' > "$root/etc/passwd"
    echo '127.0.0.1 localhost' > "$root/etc/hosts"
    cp "$dist"/*.{tar.gz,whl,tgz} "$root/home/ann"
    ! compgen -G "$root/usr/bin/*cc" || { echo 'the system has a compiler'; return 1; }
}

#  Runs the commands on standard input in the home directory of $root. In a user namespace, qemu can
#  be registered for arm64 without a change to the machine. qemu cannot map a file that may grow
#  beyond the memory of the machine, so the store gets a lower limit.
inside ()
{
    cat > "$root/tmp/commands"
    # shellcheck disable=SC2016
    timeout $((10 * TEST_TIMEOUT)) unshare --map-root-user --net --pid --fork --kill-child --mount-proc bash -ec '
        ip link set lo up
        mount --rbind /dev "$1/dev"
        mount -t proc none "$1/proc"
        if [ "$2" != "$(dpkg --print-architecture)" ]; then
            mount -t binfmt_misc none /proc/sys/fs/binfmt_misc || { echo "needs Linux 6.7 for qemu"; exit 77; }
            cat "/usr/lib/binfmt.d/qemu-$3.conf" > /proc/sys/fs/binfmt_misc/register
            emulated=STINT_STORE_SIZE_MAX=1G
        fi
        chroot "$1" /usr/bin/env -i -C /home/ann HOME=/home/ann PATH=/usr/bin:/bin DEMO_FILES=100 $emulated \
            TEST_TIMEOUT="$TEST_TIMEOUT" PIP_NO_INDEX=1 PIP_FIND_LINKS=/tmp/wheels npm_config_offline=true \
            bash -ex /tmp/commands' bash "$root" "$architecture" "$machine" < /dev/null
}

make_certificate ()
{
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -addext subjectAltName=DNS:localhost \
        -keyout "$root/home/ann/tls.key" -out "$root/home/ann/tls.pem"
}

try_archive ()
{
    unpack_system "$release" "$architecture" "$TOOLS" || return
    make_certificate || return
    { block 'tar -xf' && cat tests/platforms/dist_features.sh; } | inside
}

#  Downloads what the wheel depends on, for the Python of $root. pip does not start without certificates.
prepare_pip ()
{
    local python folder
    python=$(readlink "$root/usr/bin/python3") folder=$cache/wheels-$release-$architecture
    [ -e "$folder" ] || "$PYTHON" -m pip download --quiet --only-binary :all: --dest "$folder" \
        --python-version "${python#python}" --platform="manylinux"{2014,_2_28,_2_34}"_$machine" \
        "$dist"/*_"$machine".whl || return
    cat "$root"/usr/share/ca-certificates/*/*.crt > "$root/etc/ssl/certs/ca-certificates.crt" || return
    cp -r "$folder" "$root/tmp/wheels" && rm "$root"/tmp/wheels/stint*
}

try_wheel ()
{
    unpack_system "$release" "$architecture" "$TOOLS,$FOR_WHEELS" && prepare_pip || return
    { block 'pip install' && develop jobs.py 'import jobs' && call_in_python && cat << 'END'; } | inside
test "$(command -v stint-broker)" = ~/env/bin/stint-broker
deactivate
env/bin/python -c '
import stint, stint.testing
with stint.testing.private_broker(), stint.Client(timeout="1h") as client:
    client.push("mail", "hello")
    assert len(client.ls("mail")) == 1'
env/bin/pip uninstall --yes stint-queue
test -z "$(find env -ipath '*stint*' -type f)"
END
}

try_npm ()
{
    unpack_system "$release" "$architecture" "$TOOLS,npm" || return
    { block 'npm install' && develop jobs.mjs 'import { add }' && call_in_node && cat << 'END'; } | inside
test "$(command -v stint-broker)" = ~/node_modules/.bin/stint-broker
PATH=/usr/bin:/bin
node --input-type=module -e '
import assert from "node:assert/strict";
import { Client } from "stint";
import { privateBroker } from "stint/testing";
const broker = await privateBroker();
const client = new Client(undefined, { timeout: "1h" });
assert.ok(await client.push("mail", "hello") > 0);
await client.close();
await broker.close();'
npm uninstall stint
test ! -e node_modules/stint
END
}

#  pip and npm have other places than a project's environment, and refuse another processor.
try_places ()
{
    unpack_system "$release" "$architecture" "$TOOLS,$FOR_WHEELS,npm" && prepare_pip || return
    inside << 'END'
python3 -m venv env
use='import stint, stint.testing
with stint.testing.private_broker(), stint.Client(timeout="1h") as client:
    assert client.push("mail", "hello")'
pip () { env/bin/pip --python /usr/bin/python3 install --break-system-packages "$@"; }
pip --target 'my folder' ./stint_queue-*_x86_64.whl
PYTHONPATH='my folder' python3 -c "$use"
pip --user ./stint_queue-*_x86_64.whl
python3 -c "$use"
npm install --global --ignore-scripts ./stint-*-x86_64.tgz
test "$(echo a | /usr/local/bin/stint map --local -- cat)" = a
pip ./stint_queue-*_aarch64.whl 2>&1 | grep 'not a supported wheel'
npm install ./stint-*-aarch64.tgz 2>&1 | grep EBADPLATFORM
END
}

#  The packages without programs install on any machine.
try_pure ()
{
    unpack_system "$release" "$architecture" "$TOOLS,$FOR_WHEELS,npm" && prepare_pip || return
    inside << 'END'
python3 -m venv env
env/bin/pip install ./stint_queue-*-any.whl
env/bin/python -c 'import stint; stint.Client'
npm install ./stint-*.*.?.tgz
node --input-type=module -e 'import { Client } from "stint"; import "stint/testing"'
test ! -e env/bin/stint -a ! -e node_modules/.bin/stint
END
}

#  ---------------------------------------------------------------------------------
#  glibc 2.34

#  Sets $old to the headers and libraries of glibc 2.34, which conda-forge has from AlmaLinux 9.
install_glibc ()
{
    old=$cache/glibc/x86_64-conda-linux-gnu/sysroot
    [ ! -e "$old" ] || return 0
    command -v micromamba > /dev/null || { echo 'needs micromamba in PATH, for conda-forge'; return 77; }
    CONDA_OVERRIDE_GLIBC=2.34 micromamba create --quiet --yes --root-prefix "$cache/mamba" \
        --prefix "$cache/glibc" --platform linux-64 --override-channels --channel conda-forge \
        sysroot_linux-64=2.34 libgcc
}

has_only_old_symbols ()
{
    local archive newest
    for archive in "$dist"/*.tar.gz; do
        tar -xf "$archive" -C "$home" || return
    done
    newest=$(readelf --version-info "$home"/stint-*/{bin,libexec/stint}/* | grep -o 'GLIBC_[0-9A-Z][0-9A-Z_.]*' | sort -uV | tail -n 1)
    echo "the newest is $newest"
    [ "$newest" = GLIBC_2.34 ]
}

#  The shell of the system needs its own glibc, so only the programs of stint are given the old one.
runs_with_old_glibc ()
{
    local file
    install_glibc && unpack_system "$release" "$architecture" "$TOOLS" || return
    mkdir -p "$root/old" && cp -L "$old"/lib64/{ld-linux-x86-64.so.2,lib{c,m}.so.6,lib{dl.so.2,rt.so.1,pthread.so.0}} \
        "$cache/glibc/lib/libgcc_s.so.1" "$root/old" || return
    tar -xf "$dist"/*-x86_64.tar.gz -C "$root/old" --strip-components 1 || return
    mv "$root"/old/lib*.so.* "$root/old/libexec/stint" || return
    for file in "$root"/old/bin/*; do
        sed -i 's|/lib64/ld-linux|///old/ld-linux|' "$file" || return
    done
    make_certificate || return
    cat - tests/platforms/dist_features.sh << 'END' | inside
export PATH=/old/bin:$PATH
/old/ld-linux-x86-64.so.2 --version | grep 'version 2\.34'
LD_TRACE_LOADED_OBJECTS=1 stint-broker | grep 'libc.so.6 => /old/'
bash /old/share/stint/examples/demo.sh
END
}

#  The other libraries are those of make dist; their headers come after the old glibc's.
builds_with_old_glibc ()
{
    local debian=$dist/amd64/root/usr libraries=$home/libraries
    install_glibc || return
    mkdir "$libraries" || return
    ln -s "$debian"/lib/lib{zmq,czmq}.so "$debian"/lib/x86_64-linux-gnu/lib{expat.a,z.so,deflate.so} \
        "$debian"/lib/x86_64-linux-gnu/lib{bz2,lzma,zstd,lz4,jansson,nettle,gnutls,microhttpd}.so \
        "$debian"/lib/x86_64-linux-gnu/lib{sodium,lmdb,xxhash,raft}.so "$cache/glibc/lib/libgcc_s.so.1" "$libraries"
    make PACKAGES= MODE=debug B="$home/build" CC="clang --target=x86_64-linux-gnu --sysroot=$old" \
        CFLAGS='-g0 -Werror=implicit-function-declaration' LIB_CFLAGS="-idirafter $debian/include" \
        LDFLAGS="-fuse-ld=lld --gcc-toolchain=$debian -L$libraries" \
        LIB_LIBS='-lczmq -lzmq -llmdb -lxxhash -lsodium -lraft' \
        "$home"/build/stint{,-broker,-worker,-data,-web,-door}
}

#  ---------------------------------------------------------------------------------
#  From a git URL

installs_with_pnpm ()
{
    npm install --no-audit --no-fund --prefix "$home/pnpm" pnpm@12 || return
    rm -rf node_modules package*.json
    mkdir with_pnpm && cd with_pnpm || return
    PATH=$home/pnpm/node_modules/.bin:$PATH XDG_DATA_HOME=$PWD XDG_CACHE_HOME=$PWD XDG_STATE_HOME=$PWD \
        bash -exc "$(block 'pnpm add')" || return
    node --input-type=module -e 'import "stint/testing"' && bash -exc "$(call_in_node)"
}

#  sudo is replaced, so that the programs end up in the test's own directory.
installs_from_git ()
{
    export repository=file://$home/repository PATH=$home/local/bin:${PATH#"$bin":}
    git -c safe.directory='*' clone -q --bare "$top" "$home/repository" && cd "$home" || return
    bash -exc "sudo () { \"\$@\" PREFIX=$home/local LDCONFIG=true; }; $(block 'git clone')" || return
    [ "$(command -v stint)" = "$home/local/bin/stint" ] || return
    STINT_BIN=$home/local/bin DEMO_FILES=100 stint/examples/demo.sh || return
    # shellcheck source=/dev/null
    "$PYTHON" -m venv env && . env/bin/activate || return
    bash -exc "$(block 'git+' client/python/README.md)" || return
    [ "$(block 'git+')" = "$(block 'git+' client/python/README.md)" ] || return
    bash -exc "$(block 'npm install' client/node/README.md)" || return
    rm -rf stint
    node --input-type=module -e 'import "stint/testing"' || return
    bash -exc "$(call_in_python)" && bash -exc "$(call_in_node)" || return
    (installs_with_pnpm) || return
    python -c '
import stint, stint.testing
with stint.testing.private_broker(), stint.Client(timeout="1h") as client:
    assert client.push("mail", "hello")'
}

mkdir -p "$cache"
make dist || fail 'make dist'
check 'symbols' has_only_old_symbols
for system in bookworm:amd64:x86_64 trixie:amd64:x86_64 bookworm:arm64:aarch64; do
    IFS=: read -r release architecture machine <<< "$system"
    for way in archive wheel npm; do
        check "$release $architecture $way" "try_$way"
    done
done
release=bookworm architecture=amd64 machine=x86_64
check 'other places' try_places
check 'pure packages' try_pure
check 'glibc 2.34 runs' runs_with_old_glibc
check 'glibc 2.34 builds' builds_with_old_glibc
check 'git' installs_from_git
echo "$passed passed, 0 failed, $skipped skipped"
