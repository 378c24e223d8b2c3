#!/bin/bash
#  Reads and stores files at web, S3 and WebHDFS servers that fail in many ways.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                           (.build/release)
#    SEED         repeats the choices of an earlier run
#
#  Tier: system
#  Needs: curl openssl

# tests/e2e/scene.sh assigns variables that are used here.
# shellcheck disable=SC2154
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_remote stint-data
root=$home/root
export HOME=$home STINT_REMOTE_TRIES=10 STINT_REMOTE_STALL=${TEST_TIMEOUT}s
export AWS_ACCESS_KEY_ID=AK AWS_SECRET_ACCESS_KEY=SK/with+signs AWS_SESSION_TOKEN=TOKEN=
export HADOOP_USER_NAME=ann
unset AWS_PROFILE AWS_DEFAULT_PROFILE AWS_REGION AWS_DEFAULT_REGION AWS_ENDPOINT_URL_S3 AWS_CA_BUNDLE
unset HADOOP_TOKEN http_proxy https_proxy all_proxy no_proxy HTTPS_PROXY ALL_PROXY NO_PROXY

mkdir -p "$root/b/deep" "$root/private"
seq "$seed" $((seed + 400000)) > "$root/b/numbers"
echo strange > "$root/b/deep/a b+c%20ü&=?#"
: > "$root/b/empty"
echo secret > "$root/private/file"
begin_watched server "$PYTHON" tests/e2e/remote_server.py "$root" --key AK:SK/with+signs \
    --session TOKEN= --login ann:hush --user ann --delegation TICKET --page 2 --block 1000000
await 'the server starts' grep -qs web= "$home/server.log"
read -r web s3 hdfs _ < "$home/server.log"
web=${web#web=} hdfs=${hdfs#hdfs=}
export AWS_ENDPOINT_URL=${s3#s3=}
size=$(stat -c %s "$root/b/numbers")

#  Lets the next requests fail: fault SERVICE KIND [PARAMETER=VALUE]...
fault ()
{
    local service=$1 kind=$2
    shift 2
    curl -sf "$web/-/fail?on=$service&kind=$kind$(printf '&%s' "$@")" || fail "fault $kind"
}

#  Reads a piece of the numbers, and compares it with the file: same LOCATION FROM SIZE
same ()
{
    local got=$home/got.$BASHPID
    stint-data read "$2+$3 bytes $1" > "$got" 2> "$got.said" ||
        fail "read $2+$3 $1: $(cat "$got.said")"
    cmp -s <(tail -c +$(($2 + 1)) "$root/b/numbers" | head -c "$3") "$got" ||
        fail "$1 from $2, $3 bytes: the content is wrong"
}

#  A command fails with an exit code and a message of one line: refused CODE PATTERN COMMAND...
refused ()
{
    local wanted=$1 pattern=$2
    shift 2
    says "$pattern" "$@" || fail "$*: no \"$pattern\" in: $(cat "$home/said")"
    [ "$code" -eq "$wanted" ] || fail "$*: exit code $code, not $wanted: $(cat "$home/said")"
    [ "$(wc -l < "$home/said")" -eq 1 ] || fail "$*: more than one line: $(cat "$home/said")"
    ! grep -q 'SK/with\|TOKEN=\|TICKET\|hush\|signature=' "$home/said" ||
        fail "a secret: $(cat "$home/said")"
}

#  Counts the requests since the last call, into $asked: count PATTERN
before=0
count ()
{
    local now
    now=$(count_log server "$1")
    asked=$((now - before))
    before=$now
}

#  No kind of failure changes what is read: ordeal SERVICE LOCATION
ordeal ()
{
    local kind limit
    RANDOM=$((seed + ${#1}))  # bash gives a subshell a random seed
    same "$2" 0 "$size"
    [ "$(stint-data read "0+* bytes ${2%/*}/empty" | wc -c)" -eq 0 ] || fail "$2: empty"
    for kind in cut stall short drop 500 503; do
        chance 1000000
        fault "$1" $kind times=$((1 + drawn % 2)) after=$drawn
        chance $((size - 2000000))  # the piece is long enough for both faults
        limit=$STINT_REMOTE_STALL
        [ $kind != stall ] || limit=300ms
        STINT_REMOTE_STALL=$limit same "$2" "$drawn" $((size - drawn))
    done
}
ordeal web "$web/b/numbers" & first=$!
ordeal s3 s3://b/numbers & second=$!
ordeal data "$hdfs/b/numbers" || exit
wait $first || exit
wait $second || exit
fault name 503 times=2
same "$hdfs/b/numbers" 5 100

#  A piece costs one request for the size and one for the bytes, over one connection.
count ' 206 .*AWS4'
same s3://b/numbers 7 1000000
count ' 206 .*AWS4'
[ "$asked" -eq 2 ] || fail "$asked requests for a piece"
stint-data read '2000000+* lines s3://b/numbers' > "$home/got" || fail 'no lines'
[ "$(tail -n 1 "$home/got")" = $((seed + 400000)) ] || fail 'the last line is wrong'
count ' 206 .*AWS4'
[ "$asked" -eq 2 ] || fail "$asked requests for a piece of lines"

#  Folders and prefixes list their files in order, with the hosts that HDFS names.
touch "$root/b/_SUCCESS" "$root/b/.hidden"
mkdir "$root/b/deep/er" "$root/b/deep/_log"
for at in 'part 1' 'part 2' 'part 3' er/4 _log/5 er/.6; do echo "$at" > "$root/b/deep/$at"; done
files=$(cd "$root/b/deep" && printf '%s\n' a* er/4 part*)
for location in s3://b/deep/ "$hdfs/b/deep" "$root/b/deep"; do
    stint-data list "$location" > "$home/got" || fail "list $location"
    [ "$(cut -d ' ' -f 3- "$home/got" | cut -f 1 | sed 's/.*deep.//')" = "$files" ] ||
        fail "list $location: $(cat "$home/got")"
done
stint-data list --split 1M "$hdfs/b/numbers" | cut -f 2 | uniq -c | tr -s ' \n' ' ' > "$home/got"
[ "$(cat "$home/got")" = ' 1 node1 node3 1 node2 node3 1 node1 node3 ' ] || fail "hosts: $(cat "$home/got")"
refused 66 'there are no files' stint-data list s3://b/none/
refused 66 'do not list' stint-data list "$web/b/"

#  A server that does not recover is given up; a file that has changed is not mixed.
fault web 503 times=3
STINT_REMOTE_TRIES=3 refused 75 'gave up after 3 attempts' stint-data read "0+9 bytes $web/b/numbers"
for location in "$web/b/numbers" s3://b/numbers "$hdfs/b/numbers"; do
    case $location in http*) service=web ;; s3*) service=s3 ;; *) service=data ;; esac
    [ $service = data ] || fault $service short after=1  # the request for the size
    fault $service cut after=100000 then=change
    stint-data read "0+* bytes $location" > "$home/got" 2> "$home/said"
    [ $? -eq 75 ] || fail "$location has changed, but was read: $(cat "$home/said")"
    grep -q 'has changed while it was read' "$home/said" || fail "$(cat "$home/said")"
done

#  A program never takes a part of a piece for the whole.
fault web short after=1
fault web cut after=100000 then=change
stint-data feed "0+* lines $web/b/numbers" -- sh -c "cat > '$home/got'; touch '$home/whole'" 2> "$home/said"
if [ $? -ne 75 ] || [ -e "$home/whole" ]; then fail "the program was not ended: $(cat "$home/said")"; fi

#  The pieces of a file are never of two versions, also if one reader reads only one of them.
for location in "$web/b/two" s3://b/two "$hdfs/b/two" "$root/b/two"; do
    seq "$seed" $((seed + 400000)) > "$root/b/two"
    STINT_PIECE_VERSIONS=1 stint-data list --split 1M "$location" > "$home/pieces" || fail "list $location"
    mapfile -t pieces < "$home/pieces"
    stint-data read "${pieces[0]}" > "$home/got" || fail "read ${pieces[0]}"
    tac "$root/b/two" > "$home/other" && mv "$home/other" "$root/b/two"
    refused 65 'has changed since it was split' stint-data read "${pieces[1]}"
done

#  Wrong credentials are said once, with what helps, and sent once.
count ' 403 '
AWS_SECRET_ACCESS_KEY=SK/without refused 66 'SignatureDoesNotMatch.*check AWS_ACCESS_KEY_ID' \
    stint-data read '0+* bytes s3://b/numbers'
count ' 403 '
[ "$asked" -eq 1 ] || fail "$asked attempts with a wrong key"
AWS_SESSION_TOKEN='' refused 66 'InvalidToken' stint-data read '0+* bytes s3://b/numbers'
AWS_ACCESS_KEY_ID='' refused 66 'the worker has no credentials: set AWS_ACCESS_KEY_ID' \
    stint-data read '0+* bytes s3://b/numbers'
HADOOP_USER_NAME=eve refused 66 'set HADOOP_USER_NAME' stint-data read "0+* bytes $hdfs/b/numbers"
HADOOP_TOKEN=TICKET2 refused 66 'set HADOOP_USER_NAME' stint-data read "0+* bytes $hdfs/b/numbers"
HADOOP_TOKEN=TICKET same "$hdfs/b/numbers" 9 99
refused 66 'into ~/.netrc' stint-data read "0+* bytes $web/private/file"
refused 66 'into ~/.netrc' stint-data read "0+* bytes ${web/\/\//\/\/ann:hush@}/private/file"

#  Credentials come from files, too, and stay at the host that they are for.
echo 'machine 127.0.0.1 login ann password hush' > "$home/.netrc"
says secret stint-data read "0+* bytes $web/private/file" || fail "netrc: $(cat "$home/said")"
fault web to "to=${web/127.0.0.1/localhost}/b/empty"
stint-data read "0+* bytes $web/private/file" || fail 'redirect to another host'
[ "$(count_log server 'GET /b/empty .* Basic')" -eq 0 ] || fail 'a password went to another host'
mkdir "$home/.aws"
printf '[profile role]\nrole_arn = arn:aws:iam::1:role/x\n' > "$home/.aws/config"
printf '[default]\naws_access_key_id = no\n[work]\naws_access_key_id = AK\n%s\n%s\n' \
    'aws_secret_access_key=SK/with+signs' 'aws_session_token = TOKEN=' > "$home/.aws/credentials"
(
    unset AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_SESSION_TOKEN
    AWS_PROFILE=work same s3://b/numbers 3 33
    AWS_PROFILE=role refused 66 'export-credentials' stint-data read '0+* bytes s3://b/numbers'
    AWS_PROFILE=play refused 66 'has a section for' stint-data read '0+* bytes s3://b/numbers'
) || exit

#  A bucket in another region is said once, with the setting that helps.
fault s3 301
refused 66 'set AWS_REGION=eu-north-1' stint-data read '0+* bytes s3://b/numbers'
AWS_REGION=eu-north-1 same s3://b/numbers 3 33

#  Redirects end, and lead only to web servers.
fault web loop times=20
refused 66 'redirects more than 10 times' stint-data read "0+* bytes $web/b/numbers"
fault web "to" times=1 "to=file://$root/private/file"
refused 66 'something other than http' stint-data read "0+* bytes $web/b/numbers"

#  They do not lead a worker out of its roots. No message contains a signature.
reads=(stint-data feed --under "$web/b")
says 1 "${reads[@]}" "0+* lines $web/b/numbers" || fail "feed: $(cat "$home/said")"
fault web to "to=$web/b/../private/file"
refused 66 'private/file, which is not under a --data ROOT' "${reads[@]}" "0+* lines $web/b/numbers"
refused 66 'x?...: not under a --data ROOT' "${reads[@]}" "0+* lines $web/x?signature=1"
refused 65 'has only 0 bytes' "${reads[@]}" "0+9 lines $web/b/empty?signature=1"

#  A server without ranges can be read from the start, and near it.
truncate -s 70M "$root/b/sparse"
fault web whole times=4
refused 66 'it has no ranges' stint-data read "68000000+9 bytes $web/b/sparse"
same "$web/b/numbers" 1000 5000

#  A server may answer a range in small parts, tell no length, or say something before and behind
#  its answer.
fault web few times=20 after=50000
same "$web/b/numbers" 1000 2500000
fault web chunked times=2
same "$web/b/numbers" 1000 5000
stint-data read "0+* lines $web/b/numbers" | cmp - "$root/b/numbers" || fail 'chunked'
fault web chunked
refused 66 'more than 64 MiB: save it first' stint-data read "0+9 bytes $web/b/sparse"
fault web early times=2
same "$web/b/numbers" 1000 2000000

#  A slow reader is no stall of the server. It runs beside the following checks.
read_slowly ()
{
    STINT_REMOTE_STALL=5s stint-data read "0+* bytes $web/b/sparse" |
        { head -c 1; touch "$home/reads"; nap 5500; cat; } | cmp - "$root/b/sparse"
}
begin slow read_slowly
slow=$last
await_from "$slow" 'the slow reader has begun' test -e "$home/reads"

#  Certificates are checked, and nothing leads from https to http.
openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=test -addext subjectAltName=IP:127.0.0.1 \
    -keyout "$home/key.pem" -out "$home/certificate.pem" 2> "$home/said" || fail "$(cat "$home/said")"
cat "$home/key.pem" "$home/certificate.pem" > "$home/tls.pem"
begin_watched tls "$PYTHON" tests/e2e/remote_server.py "$root" --tls "$home/tls.pem" --gateway
await 'the server with TLS starts' grep -qs web= "$home/tls.log"
read -r safe safe_s3 safe_hdfs _ < "$home/tls.log"
safe=${safe#web=} safe_s3=${safe_s3#s3=} safe_hdfs=${safe_hdfs#hdfs=}
refused 66 'certificate' stint-data read "0+* bytes $safe/b/numbers"
(
    export CURL_CA_BUNDLE=$home/certificate.pem
    same "$safe/b/numbers" 500 2000000
    same "$safe_hdfs/b/numbers" 500 2000000
    for source in "$root/b/empty" "$root/b/numbers"; do
        stint-data put "$source" "$safe_hdfs/b/put" && cmp "$source" "$root/b/put" ||
            fail "put $source over a gateway"
    done
    curl -sf "$safe/-/fail?to=$web/b/numbers" || fail 'fault'
    refused 66 'from https to http' stint-data read "0+* bytes $safe/b/numbers"

    #  The answer of a proxy is not that of the server
    export https_proxy=$web no_proxy='' AWS_ENDPOINT_URL=$safe_s3
    same "$safe/b/numbers" 500 2000000
    same s3://b/numbers 500 2000000
    stint-data put "$root/b/numbers" s3://b/put && cmp "$root/b/numbers" "$root/b/put" ||
        fail 'put over a proxy'
    refused 66 'NoSuchBucket' stint-data put "$root/b/numbers" s3://none/x
    fault web 403 match=127.0.0.1:
    refused 66 'the proxy does not connect .*403.*see https_proxy' stint-data read "0+9 bytes $safe/b/numbers"
    http_proxy=$web same "$web/b/numbers" 500 2000
    https_proxy=http://${hdfs#*//} no_proxy=127.0.0.1 same "$safe/b/numbers" 500 2000
    unset CURL_CA_BUNDLE
    AWS_CA_BUNDLE=$home/certificate.pem same s3://b/numbers 500 2000
) || exit

#  Stored files appear whole: small and large ones, also over failures.
head -c 33M /dev/urandom > "$home/large"
for target in "s3://b/new/a b+c%20ü" "$hdfs/b/new/a b+ü" "$root/b/new/x"; do
    file=${target##*/}
    for source in "$root/b/numbers" "$home/large"; do
        case $target in s3*) fault s3 503 ;; webhdfs*) fault data drop ;; esac
        stint-data put "$source" "$target" || fail "put $source $target"
        cmp "$source" "$root/b/new/$file" || fail "$target: the content is wrong"
        [[ $target != s3* ]] || curl -sI "$web/b/new/a%20b+c%2520%C3%BC" > "$home/got"
        [[ $target != s3* ]] || grep -q '^Content-Type: application/octet-stream' "$home/got" ||
            fail "a file of $(stat -c %s "$source") bytes: $(cat "$home/got")"
    done
done
[ "$(ls -A "$root/b/new")" = "$(printf '%s\n' 'a b+c%20ü' 'a b+ü' x)" ] || fail 'other files are left'
refused 66 'not a file name' stint-data put "$home/large" s3://b/new/
refused 66 'NoSuchBucket' stint-data put "$home/large" s3://none/x
refused 66 'cannot be stored at a web server' stint-data put "$home/large" "$web/b/x"
refused 66 'this is a directory' stint-data put "$home/large" "$hdfs/b/new"

#  Two uploads for the same file leave each other alone.
fault s3 stall match=partNumber=2
STINT_REMOTE_STALL=1h begin put stint-data put "$home/large" s3://b/new/x
stalls ()
{
    compgen -G "$root/.uploads/*/1" > "$home/got" &&
        [ -n "$(find "$root/.uploads" -maxdepth 1 -type f)" ]
}
await_from "$last" 'the second part arrives' stalls
stint-data put "$home/large" s3://b/new/x || fail 'a second upload fails'
[ -e "$(cat "$home/got")" ] || fail 'an upload has aborted another one'

#  An upload that was killed leaves parts behind, which the next one for the same file removes a
#  day later. One that has failed removes its own.
murder "$last"
touch -d '25 hours ago' "$root"/.uploads/*/key
fault s3 403 match=partNumber=2
refused 66 'Injected' stint-data put "$home/large" s3://b/new/x
#  The server deletes its file for the stalled part when it notices the kill
has_no_parts () { [ -z "$(ls -A "$root/.uploads")" ]; }
await 'no parts are left' has_no_parts

end "$slow"
[ "$code" = 0 ] || fail 'slow reader'
[ "$(count_log server 'GET /b/sparse 206')" -eq 2 ] || fail 'a slow reader has lost the connection'

echo "18 failures of 3 kinds of servers, no wrong byte; SEED=$seed; $SECONDS s"
