#!/bin/bash
#  Uses each library of the archive. dist.sh runs it in a minimal system, with bash -e.
#  SPDX-License-Identifier: MPL-2.0
#
#  The current directory has a certificate for localhost in tls.pem, and its key in tls.key.

limit=--timeout=${TEST_TIMEOUT}s

#  Repeats a command until it succeeds: await COMMAND...
await ()
{
    local until=$((SECONDS + TEST_TIMEOUT))
    until "$@"; do
        [ $SECONDS -lt $until ]
        sleep 0.1
    done
}

#  The programs find their libraries and each other from any path, also through a link, and
#  prefer the libraries to those of $LD_LIBRARY_PATH.
tree=$(dirname "$(command -v stint)")/..
mkdir 'other place' links broken
cp -r "$tree"/{bin,libexec} 'other place'
ln -s "$PWD/other place/bin/stint" links
touch broken/lib{zmq.so.5,czmq.so.4,sodium.so.23}
test "$(echo a | PATH=/usr/bin:/bin LD_LIBRARY_PATH=$PWD/broken links/stint map --local -- cat)" = a

#  A cluster over TCP with keys: libraft, LMDB, libzmq with CURVE, libsodium and CZMQ.
stint key init --address tcp://127.0.0.1:5571,tcp://127.0.0.1:5572,tcp://127.0.0.1:5573
stint key new ops --role operator > ops.key
for number in 1 2 3; do
    stint-broker --cluster tcp://127.0.0.1:5581,tcp://127.0.0.1:5582,tcp://127.0.0.1:5583 \
        --store "store.$number" --listen "tcp://127.0.0.1:557$number" --liveness 60 &
    await test -e "store.$number"
done
export STINT_KEY_FILE=$PWD/ops.key
stint-worker upper --exec 'tr a-z A-Z' &
test "$(stint "$limit" push upper hello --wait)" = HELLO

#  HTTPS: libmicrohttpd, libcurl and GnuTLS. The server is trusted only once its certificate is in
#  a place where a distribution keeps the authorities.
stint-web --tls-certificate tls.pem --tls-key tls.key --open-metrics &
read_metrics () { stint-data list https://localhost:7119/metrics > said 2>&1; cat said; }
is_untrusted () { read_metrics | grep -iE 'certificate|ca cert'; }
await is_untrusted
for file in /etc/ssl/certs/ca-certificates.crt /etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem \
    /etc/ssl/ca-bundle.pem; do
    install -D tls.pem "$file"
    read_metrics | grep 'lines https://localhost'
    rm "$file"
done

#  The programs are linked with all other libraries, and bind their symbols at the start.
seq 3 | gzip > numbers.gz
test "$(stint-data read "$(stint-data list numbers.gz)")" = "$(seq 3)"
stint-door --version
