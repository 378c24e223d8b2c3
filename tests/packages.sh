#!/bin/sh
#  Installs the missing Debian packages for the given purposes.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/packages.sh [--check] NAME...    a set of the table below, or a Debian package
#
#  With --check, the script installs nothing, and fails if something is missing.
#
#  Each line of the table has a set, a Debian package, and something that the package
#  provides: one of the given pkg-config modules, a module of at least a version, a
#  program, a header, a file, a Python or Node module, or a part of clang's runtime. A package
#  is missing if this cannot be found, so software that was installed without a package
#  counts, too. For the kind "package", and for a package without a line, dpkg decides. On
#  Debian, a "language" must be Debian's own, which finds the packaged modules (see tools.sh).
#  Test scripts name their packages themselves; these have the set "-".
#
#  Outside Debian, the script only lists what is missing. A missing libraft, ccache or lowdown
#  is no error, because the programs can be built without them.

set -eu

table='
build     gcc              program  cc
build     pkg-config       program  pkg-config
build     libc6-dev        header   assert.h
build     libczmq-dev      module   libczmq
build     libzmq3-dev      module   libzmq
build     libmsgpack-dev   module   msgpack,msgpack-c
build     liblmdb-dev      module   lmdb
build     libxxhash-dev    module   libxxhash
build     libsodium-dev    module   libsodium
raft      libraft-dev      atleast  raft=0.22
build     libmicrohttpd-dev module libmicrohttpd
build     libgnutls28-dev  module   gnutls
build     libjansson-dev   module   jansson
build     nettle-dev       module   nettle
build     liblz4-dev       module   liblz4
build     zlib1g-dev       module   zlib
build     libdeflate-dev   header   libdeflate.h
build     libbz2-dev       header   bzlib.h
build     liblzma-dev      module   liblzma
build     libzstd-dev      module   libzstd
build     libcurl4-openssl-dev module libcurl
build     libexpat1-dev    module   expat
cache     ccache           program  ccache
man       lowdown          program  lowdown
html      lowdown          program  lowdown
html      mandoc           program  mandoc
html      python3          python   dataclasses
demo      procps           program  ps
test      procps           program  ps
test      python3          python   dataclasses
unit      libcriterion-dev module   criterion
unit      tzdata           file     /usr/share/zoneinfo/Europe/Berlin
-         jq               program  jq
-         lintian          program  lintian
-         man-db           program  man
-         systemd-container program systemd-nspawn
-         zsh              program  zsh
-         fish             program  fish
-         g++              program  g++
-         python3-zmq      python   zmq
-         python3-msgpack  python   msgpack
-         nodejs           program  node
-         node-tweetnacl   node     tweetnacl
-         node-typescript  program  tsc
-         esbuild          program  esbuild
-         python3-asyncssh python   asyncssh
-         python3-jsonschema python jsonschema
-         python3-pip      python   pip
suites    python3-pytest   python   pytest
-         python3-boto3    python   boto3
-         python3-pycurl   python   pycurl
-         npm              program  npm
-         python3-celery   python   celery
suites    python3-joblib   python   joblib
suites    python3-cloudpickle python cloudpickle
-         openssh-client   program  ssh
-         iproute2         program  ip
-         e2fsprogs        program  mkfs.ext4
-         curl             program  curl
-         nginx            program  nginx
-         openssl          program  openssl
-         bzip2            program  bzip2
-         xz-utils         program  xz
-         zstd             program  zstd
-         tabix            program  bgzip
-         prometheus       program  promtool
-         chromium         program  chromium
-         chromium-driver  program  chromedriver
-         default-jdk-headless program javac
-         maven            program  mvn
-         golang-go        program  go
-         ruby             language ruby
-         php-cli          language php
-         lua5.4           language lua5.4
check     clang            program  clang
check     clang-format     program  clang-format
check     clang-tidy       program  clang-tidy
check     cppcheck         program  cppcheck
lint-c      clang          program  clang
lint-c      clang-tidy     program  clang-tidy
lint-shell  shellcheck     program  shellcheck
lint-python flake8         python   flake8
lint-python mypy           python   mypy
lint-script eslint         program  eslint
lint-script node-v8-compile-cache node v8-compile-cache
lint-script node-typescript program tsc
fuzz      clang            program  clang
fuzz      libclang-rt-dev  runtime  fuzzer
-         mmdebstrap       program  mmdebstrap
deb       build-essential  package  build-essential
deb       debhelper        program  dh
deb       dpkg-dev         program  dpkg-buildpackage
deb       fakeroot         program  fakeroot
dist      clang            program  clang
dist      lld              program  ld.lld
dist      llvm             program  llvm-readelf
dist      cmake            program  cmake
dist      dpkg-dev         program  dpkg-source
dist      debian-archive-keyring file /usr/share/keyrings/debian-archive-keyring.gpg
dist      python3          python   dataclasses
valgrind  valgrind         program  valgrind
compare   beanstalkd       program  beanstalkd
bench     gnuplot-nox      program  gnuplot
tls       libssl-dev       module   libssl
peers     openssl          program  openssl
peers     parallel         program  parallel
peers     redis-server     program  redis-server
peers     etcd-server      program  etcd
peers     gearman-job-server program gearmand
peers     nats-server      program  nats-server
peers     rabbitmq-server  program  rabbitmq-server
peers     beanstalkd       program  beanstalkd
peers     python3-redis    python   redis
bulk      postgresql       package  postgresql
functions redis-server     program  redis-server
functions npm              program  npm
scripts   redis-server     program  redis-server
scripts   python3-distributed python distributed
scripts   python3-pandas   python   pandas
scripts   parallel         program  parallel
scripts   mawk             program  mawk
http      wrk              program  wrk
http      webdis           program  webdis
http      redis-server     program  redis-server
steps     postgresql       package  postgresql
steps     python3-psycopg2 python   psycopg2
steps     python3-sqlalchemy python sqlalchemy
steps     npm              program  npm
steps     python3-zmq      python   zmq
steps     python3-msgpack  python   msgpack
'

#  Succeeds if this machine has something: has KIND NAME
has ()
{
    case $1 in
        module) pkg-config --exists "${2%,*}" || pkg-config --exists "${2#*,}" ;;
        atleast) pkg-config --atleast-version="${2#*=}" "${2%=*}" ;;
        program) (PATH=$PATH:/usr/sbin && command -v "$2") ;;
        language) if is_debian; then [ -x "/usr/bin/$2" ]; else command -v "$2"; fi ;;
        package) ! is_debian || dpkg-query -W -f '${Status}' "$2" | grep -q ' installed$' ;;
        header) ${CC:-cc} ${CPPFLAGS:-} -E -include "$2" - < /dev/null ;;
        file) [ -e "$2" ] ;;
        runtime) [ -e "$(clang -print-runtime-dir)/libclang_rt.$2-$(uname -m).a" ] ;;
        node) (. tests/tools.sh && NODE_PATH=/usr/share/nodejs node -e "require ('$2')") ;;
        python) (. tests/tools.sh &&
            "$PYTHON" -c "import importlib.util as u, sys; sys.exit(not u.find_spec('$2'))") ;;
    esac > /dev/null 2>&1
}

is_debian ()
{
    command -v apt-get > /dev/null
}

#  Prints PACKAGE KIND NAME for each missing package: missing NAME...
missing ()
{
    echo "$table" | awk -v names="$*" '
        BEGIN { for (at = split (names, list); at > 0; at--) rows [list [at]] = 0 }
        $1 in rows { rows [$1]++; print $2, $3, $4 }
        $2 in rows { rows [$2]++; print $2, $3, $4 }
        END { for (name in rows) if (!rows [name]) print name, "package", name }' |
        sort -u | while read -r package kind name; do
            has "$kind" "$name" || echo "$package $kind $name"
        done
}

#  Lists the missing packages and ends the script, with 0 if all of them are optional:
#  give_up ADVICE
give_up ()
{
    echo 'stint: missing, by their Debian names:'
    echo "$absent" | awk '{ sub (/module|atleast/, "pkg-config", $2); sub (/=/, " >= ", $3)
                            printf "    %-24s %s %s\n", $1, $2, $3 }'
    echo "stint: $1"
    case $wanted in '' | 'ccache ' | 'lowdown ' | 'ccache lowdown ') exit 0 ;; esac
    exit 1
}

#  Sets $absent to the lines of `missing`, and $wanted to their packages without libraft. Ends the
#  script if nothing is missing: look NAME...
look ()
{
    absent=$(missing "$@")
    [ -n "$absent" ] || exit 0
    wanted=$(echo "$absent" | awk '$1 != "libraft-dev" { printf "%s ", $1 }')
}

#  Runs apt-get, with output only if it fails. RUNLEVEL=1 prevents SysV init from starting
#  services, SYSTEMD_OFFLINE=1 prevents systemd from doing so, and NEEDRESTART_SUSPEND=1 prevents
#  needrestart from restarting others. LC_ALL=C lets new_units read the log.
apt ()
{
    $root env DEBIAN_FRONTEND=noninteractive RUNLEVEL=1 SYSTEMD_OFFLINE=1 NEEDRESTART_SUSPEND=1 LC_ALL=C \
        apt-get -qq -y -o Acquire::Retries=3 \
        -o APT::Install-Recommends=0 -o APT::Get::Remove=0 -o Dpkg::Use-Pty=0 \
        -o DPkg::Lock::Timeout=300 "$@" < /dev/null > "$work/log" 2>&1 ||
        { cat "$work/log" >&2; return 1; }
}

#  Prints the enabled services and sockets of systemd.
enabled_units ()
{
    SYSTEMD_OFFLINE=1 systemctl list-unit-files --no-legend --type=service,socket --state=enabled \
        2> /dev/null | awk '{ print $1 }'
}

#  Prints the units of the packages that the last apt-get has added. Only its own log tells these
#  from the packages of another apt-get that ran meanwhile. For an upgrade, dpkg adds "over (VERSION)".
new_units ()
{
    sed -n 's/^Unpacking \([^ ]*\) ([^ ]*) \.\.\..*/\1/p' "$work/log" | while read -r package; do
        dpkg-query -L "$package" | sed -n 's|.*/lib/systemd/system/||p'
    done
}

#  Installs packages, and disables the services that came with them. The tests start their own
#  servers, and the machine must not run an sshd after its next boot: install_disabled PACKAGE...
install_disabled ()
{
    known=$(enabled_units)
    result=0
    apt install "$@" || result=1
    for unit in $(enabled_units | grep -xF "$(new_units)" | grep -vxF "$known"); do
        echo "stint: disabling the new $unit"
        $root systemctl --quiet disable "$unit" || result=1
    done
    return $result
}

#  Prints the address of the package server for a release of Debian: mirror RELEASE
mirror ()
{
    apt-get indextargets --format '$(CODENAME) $(COMPONENT) $(REPO_URI)' |
        sed -n "s/^$1 main //p" | head -n 1
}

#  Succeeds if apt would install a libraft that is new enough: offers_raft APT_OPTION...
offers_raft ()
{
    version=$(apt-get "$@" -s install libraft-dev 2> /dev/null |
        sed -n 's/^Inst libraft-dev [^(]*(\([^ ]*\).*/\1/p')
    dpkg --compare-versions "${version:-0}" ge "$(echo "$table" | sed -n 's/.* raft=//p')"
}

#  Installs libraft, from backports if the normal version is too old, as in Debian 12. apt gets
#  temporary copies of its sources and package lists for that, so its own stay as they are.
install_raft ()
{
    if ! offers_raft; then
        release=$(. /etc/os-release && echo "${VERSION_CODENAME:-}")
        echo "stint: looking for libraft-dev in $release-backports"
        if [ -z "$(mirror "$release-backports")" ]; then
            mkdir -p "$work/lists/partial"
            cp -p /var/lib/apt/lists/*_* "$work/lists" 2> /dev/null || true
            echo "deb $(mirror "$release") $release-backports main" > "$work/sources.list"
            [ ! -e /etc/apt/sources.list ] || cat /etc/apt/sources.list >> "$work/sources.list"
            set -- -o "Dir::Etc::SourceList=$work/sources.list" -o "Dir::State::Lists=$work/lists" \
                -o "Dir::Cache::pkgcache=$work/all.bin" -o "Dir::Cache::srcpkgcache=$work/sources.bin"
            apt "$@" update || true
        fi
        set -- "$@" -t "$release-backports"
        offers_raft "$@" || return 0
    fi
    apt "$@" install libraft-dev || true
}

if [ "${1:-}" = --check ]; then
    shift
    [ -z "$(missing "$@")" ]
    exit
fi
look "$@"
is_debian || give_up 'there is no apt-get here; install these and run make again'

#  sudo reads a password from the terminal, not from standard input.
root=''
if [ "$(id -u)" -ne 0 ]; then
    advice="as root: sh tests/packages.sh $*"
    command -v sudo > /dev/null || give_up "neither root nor sudo to install them; $advice"
    root='sudo'
    if ! (: < /dev/tty) 2> /dev/null; then
        root='sudo -n'
        sudo -n true 2> /dev/null || give_up "no terminal where sudo could ask for a password; $advice"
    fi
fi

#  apt-get fails if another one is downloading, so a second run of this script waits for the first.
exec 9< "$0"
flock 9

work=$(mktemp -d "${TMPDIR:-/tmp}/stint-packages-XXXXXX")
trap '$root rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
chmod 755 "$work"

echo "stint: installing Debian packages, which may take minutes:$(echo "$absent" | awk '{ printf " %s", $1 }')"
apt update || echo 'stint: could not update the lists; trying the old ones'
#  The shell must split $wanted into package names, so it is not quoted.
[ -z "$wanted" ] || install_disabled $wanted || give_up 'apt-get could not install them'
case $(missing "$@") in *libraft-dev*) install_raft ;; esac
look "$@"
give_up "apt-get did not provide them${PYTHON:+; Python modules must be installed for $PYTHON}"
