#!/bin/sh
#  Installs the missing Debian packages for the given purposes.
#  SPDX-License-Identifier: MPL-2.0
#
#  usage: tests/packages.sh SET...   sets: build demo test check fuzz valgrind compare peers
#                                          deb html system bench scripts steps http lint-c lint-shell lint-python lint-script
#
#  Each line of the table has a set, a Debian package, and something that the package
#  provides: one of the given pkg-config modules, a module of at least a version, a
#  program, a header, a Python or Node module, or a part of clang's runtime. A package is
#  missing if this cannot be found, so software that was installed without a package
#  counts, too. Only the kind "package" asks dpkg, for packages that must be Debian's own.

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
build     libraft-dev      atleast  raft=0.22
build     libmicrohttpd-dev module libmicrohttpd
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
html      mandoc           program  mandoc
demo      procps           program  ps
test      procps           program  ps
test      jq               program  jq
test      build-essential  package  build-essential
test      debhelper        program  dh
test      fakeroot         program  fakeroot
test      lintian          program  lintian
test      mandoc           program  mandoc
test      man-db           program  man
test      systemd-container program systemd-nspawn
test      zsh              program  zsh
test      fish             program  fish
test      g++              program  g++
test      clang            program  clang++
test      libcriterion-dev module   criterion
test      python3          program  python3
test      python3-yaml     package  python3-yaml
test      python3-zmq      python   zmq
test      python3-msgpack  python   msgpack
test      nodejs           program  node
test      node-tweetnacl   node     tweetnacl
test      node-typescript  program  tsc
test      esbuild          program  esbuild
test      python3-asyncssh python   asyncssh
test      python3-jsonschema python jsonschema
test      openapi-specification package openapi-specification
test      python3-pip      python   pip
test      python3-pytest   python   pytest
test      python3-boto3    python   boto3
test      python3-pycurl   python   pycurl
test      awscli           package  awscli
test      npm              program  npm
test      php-xml          package  php-xml
test      php-symfony-amazon-sqs-messenger package php-symfony-amazon-sqs-messenger
test      php-symfony-event-dispatcher package php-symfony-event-dispatcher
test      python3-celery   python   celery
test      python3-joblib   python   joblib
test      python3-cloudpickle python cloudpickle
test      openssh-client   program  ssh
test      iproute2         program  ip
test      curl             program  curl
test      openssl          program  openssl
test      bzip2            program  bzip2
test      xz-utils         program  xz
test      zstd             program  zstd
test      tabix            program  bgzip
test      prometheus       program  promtool
test      chromium         program  chromium
test      chromium-driver  program  chromedriver
test      golang-go        program  /usr/bin/go
test      ruby             program  /usr/bin/ruby
test      ruby-ffi-rzmq    package  ruby-ffi-rzmq
test      ruby-msgpack     package  ruby-msgpack
test      php-cli          program  /usr/bin/php
test      php-sqlite3      package  php-sqlite3
test      php-curl         package  php-curl
test      php-zmq          package  php-zmq
test      php-msgpack      package  php-msgpack
test      default-jdk-headless package default-jdk-headless
test      libjeromq-java   package  libjeromq-java
test      libmsgpack-java  package  libmsgpack-java
test      perl             package  perl
test      libzmq-ffi-perl  package  libzmq-ffi-perl
test      libdata-messagepack-perl package libdata-messagepack-perl
test      lua5.4           program  /usr/bin/lua5.4
test      lua-socket       package  lua-socket
test      cargo            program  /usr/bin/cargo
test      librust-zmq-dev  package  librust-zmq-dev
test      librust-rmp-dev  package  librust-rmp-dev
check     clang            program  clang
check     clang-format     program  clang-format
check     clang-tidy       program  clang-tidy
check     cppcheck         program  cppcheck
lint-c      clang-tidy     program  clang-tidy
lint-shell  shellcheck     program  shellcheck
lint-python flake8         program  flake8
lint-python mypy           program  mypy
lint-script eslint         program  eslint
lint-script node-v8-compile-cache node v8-compile-cache
lint-script node-typescript program tsc
fuzz      clang            program  clang
fuzz      libclang-rt-dev  runtime  fuzzer
system    mmdebstrap       program  mmdebstrap
deb       build-essential  package  build-essential
deb       debhelper        program  dh
deb       dpkg-dev         program  dpkg-buildpackage
deb       fakeroot         program  fakeroot
valgrind  valgrind         program  valgrind
compare   beanstalkd       program  beanstalkd
bench     gnuplot-nox      program  gnuplot
peers     parallel         program  parallel
peers     redis-server     program  redis-server
peers     etcd-server      program  etcd
peers     gearman-job-server program gearmand
peers     nats-server      program  nats-server
peers     rabbitmq-server  program  rabbitmq-server
peers     beanstalkd       program  beanstalkd
peers     python3-redis    python   redis
scripts   redis-server     program  redis-server
scripts   npm              program  npm
scripts   python3-celery   python   celery
scripts   python3-rq       python   rq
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
steps     python3-zmq      python   zmq
steps     python3-msgpack  python   msgpack
'

has_module ()
(
    . tests/tools.sh
    "$PYTHON" -c "import importlib.util as u, sys; sys.exit(not u.find_spec('$1'))"
)

PATH=$PATH:/usr/sbin

#  Prints the missing packages of the sets "$@".
missing ()
{
    echo "$table" | while read -r set package kind name; do
        case " $* " in *" $set "*) ;; *) continue ;; esac
        case $kind in
            module) pkg-config --exists "${name%,*}" || pkg-config --exists "${name#*,}" ;;
            atleast) pkg-config --atleast-version="${name#*=}" "${name%=*}" ;;
            program) command -v "$name" ;;
            package) dpkg-query -W -f '${Status}' "$name" | grep -q ' installed$' ;;
            header) [ -e "/usr/include/$name" ] ;;
            runtime) [ -e "$(clang -print-runtime-dir)/libclang_rt.$name-$(uname -m).a" ] ;;
            node) NODE_PATH=/usr/share/nodejs node -e "require ('$name')" ;;
            python) has_module "$name" ;;
        esac > /dev/null 2>&1 || echo "$package"
    done | sort -u
}

wanted=$(missing "$@" | tr '\n' ' ')
[ -n "$wanted" ] || exit 0

if ! command -v apt-get > /dev/null; then
    echo "stint: missing, by their Debian names: $wanted"
    echo 'stint: there is no apt-get here; install what provides them and run make again'
    exit 1
fi

#  Reports that packages cannot be installed, with the command to type instead.
not_root ()
{
    echo "stint: missing, and $1; as root: apt-get update && apt-get install $wanted"
    exit 1
}

#  sudo reads a password from the terminal, not from standard input.
root=''
if [ "$(id -u)" -ne 0 ]; then
    command -v sudo > /dev/null || not_root 'neither root nor sudo to install it'
    root='sudo'
    if ! (: < /dev/tty) 2> /dev/null; then
        root='sudo -n'
        sudo -n true 2> /dev/null || not_root 'no terminal where sudo could ask for a password'
    fi
fi

log=$(mktemp "${TMPDIR:-/tmp}/stint-packages-XXXXXX")
trap 'rm -f "$log"' EXIT

#  Runs apt-get, with output only if it fails. RUNLEVEL=1 prevents services from being
#  started.
apt ()
{
    $root env DEBIAN_FRONTEND=noninteractive RUNLEVEL=1 apt-get -qq -y \
        -o Dpkg::Use-Pty=0 -o DPkg::Lock::Timeout=300 "$@" < /dev/null > "$log" 2>&1 ||
        { cat "$log" >&2; return 1; }
}

#  Prints the address of the package server for a release of Debian: mirror RELEASE
mirror ()
{
    apt-get indextargets --format '$(RELEASE) $(COMPONENT) $(REPO_URI)' |
        sed -n "s/^$1 main //p" | head -n 1
}

#  Lets apt install libraft-dev from Debian's backports if the normal version is too old for
#  the broker, as in Debian 12. apt uses backports only with the option -t, set in $from.
add_backports ()
{
    release=$(. /etc/os-release && echo "${VERSION_CODENAME:-}")
    from=
    have=$(apt-cache policy libraft-dev | sed -n 's/^ *Candidate: //p')
    if [ -z "$release" ] || ! dpkg --compare-versions "$have" lt 0.22; then return 0; fi
    from="-t $release-backports"
    [ -z "$(mirror "$release-backports")" ] || return 0
    line="deb $(mirror "$release") $release-backports main"
    file=/etc/apt/sources.list.d/stint-backports.list
    echo "stint: Debian's own libraft-dev is too old; adding to $file: $line"
    echo "$line" | $root tee "$file" > /dev/null
    apt update
}

echo "stint: installing Debian packages, which may take minutes: $wanted"
apt update || echo 'stint: could not update the lists; trying the old ones'
case " $wanted" in
    *' libraft-dev '*)
        add_backports
        #  The shell must split $from into the two words of an option, so it is not
        #  quoted.
        apt install --no-install-recommends $from libraft-dev || {
            echo 'stint: could not install libraft-dev 0.22 or newer'
            exit 1
        }
        ;;
esac
#  The shell must split $wanted into package names, so it is not quoted.
apt install --no-install-recommends $wanted || {
    echo "stint: could not install: $wanted"
    exit 1
}
still=$(missing "$@" | tr '\n' ' ')
[ -z "$still" ] || { echo "stint: still missing after the installation: $still"; exit 1; }
