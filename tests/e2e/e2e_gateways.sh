#!/bin/bash
#  Restarts gateways behind nginx, and the leader of their cluster, while clients use them.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                           (.build/release)
#    ROUNDS       rounds of five restarts                             (2)
#    SPAN         seconds for which further rounds begin, such as 600 (0)
#
#  nginx passes requests in turn to two stint-door and to two stint-web. A round stops one gateway
#  of each kind with SIGTERM and one with SIGKILL, and kills the leader, in random order.
#  sqs-consumer and boto3 share a standard and a FIFO queue, and curl uses a group over HTTP.
#
#  The clients are tests/chaos/gateways_*, and record their calls for gateways_judge.py. When the
#  file $RECORDS/drain exists, producers end and consumers delete each message at once. When
#  $RECORDS/stop exists, consumers end.
#
#  Tier: clients
#  Needs: cluster nginx curl python3-boto3 nodejs npm registry

# tests/e2e/scene.sh and cluster_scene.sh assign variables that are used here.
# shellcheck disable=SC2154
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_gateways stint-door stint-web
. tests/e2e/cluster_scene.sh
take_ports

#  No client may find the user's account at AWS, or ask another host for one.
unset "${!AWS_@}" STINT_KEY_FILE
export AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null AWS_EC2_METADATA_DISABLED=true
export AWS_DEFAULT_REGION=us-east-1 AWS_REGION=us-east-1 no_proxy=127.0.0.1
export RECORDS=$home SEED=$seed NODE_PATH=$home/npm/node_modules STINT_KEYS=$home/keys XDG_STATE_HOME=$home
STINT_BROKER=$(places broker 1 2 3)
broker_options=()  # with the usual liveness, the broker soon misses a killed gateway

#  nginx listens at the port of a kind, and its gateways at the next two.
declare -A ports=([door]=$port [web]=$((port + 3))) gateways=() tokens=()
export SQS=http://127.0.0.1:${ports[door]} API=http://127.0.0.1:${ports[web]}/api
clients=(boto3 node curl)
producers=() consumers=()

#  Makes an access key that the doors accept: make_key NAME RIGHT...
make_key ()
{
    tokens[$1]=$(stint key new "$@" --http -o "$home/door/$1.key" 2>> "$home/key.log") || fail "no key $1"
}

#  Succeeds if a server of HTTP answers at a port.
listens ()
{
    curl -s -o /dev/null "http://127.0.0.1:$1/"
}

#  Starts a gateway: start_gateway door|web 1|2
start_gateway ()
{
    local address=127.0.0.1:$((${ports[$1]} + $2))
    case $1 in
        door) begin_watched "door.$2" stint-door --listen-sqs "$address" --sqs-keys "$home/door" ;;
        web) begin_watched "web.$2" stint-web --listen "$address" ;;
    esac
    gateways[$1.$2]=$last
    await "$1 $2 listens" listens "${address#*:}"
}

#  Prints the part of nginx's configuration for a kind of gateway. With max_fails=0, nginx uses a
#  restarted gateway at once. Signatures cover the header Host.
balance ()
{
    cat << END
    upstream $1 {
        server 127.0.0.1:$((${ports[$1]} + 1)) max_fails=0;
        server 127.0.0.1:$((${ports[$1]} + 2)) max_fails=0;
    }
    server {
        listen 127.0.0.1:${ports[$1]};
        location / { proxy_pass http://$1; }
    }
END
}

start_nginx ()
{
    cat > "$home/nginx.conf" << END
daemon off;
master_process off;
pid nginx.pid;
events {}
http {
    access_log off;
    $(printf '%s_temp_path nginx.temp; ' client_body proxy fastcgi uwsgi scgi)
    proxy_set_header Host \$http_host;
    proxy_set_header X-Forwarded-For \$remote_addr;
    proxy_set_header X-Forwarded-Proto \$scheme;
$(balance door)
$(balance web)
}
END
    begin_watched nginx nginx -e stderr -p "$home" -c nginx.conf
    await 'nginx listens' listens "${ports[web]}"
}

#  Only for use with await: creates_queue NAME ATTRIBUTES
creates_queue ()
{
    says QueueUrl curl -s -u "owner:${tokens[owner]}" --aws-sigv4 aws:amz:us-east-1:sqs \
        -H 'X-Amz-Target: AmazonSQS.CreateQueue' -H 'Content-Type: application/x-amz-json-1.0' \
        -d "{\"QueueName\": \"$1\", \"Attributes\": {$2}}" "$SQS/"
}

#  Starts the clients of a role with the key of that name, and adds their pids to an array:
#  start_clients send|serve CURLS ARRAY
start_clients ()
{
    local -x AWS_ACCESS_KEY_ID=$1 AWS_SECRET_ACCESS_KEY=${tokens[$1]} TOKEN=${tokens[$1]}
    local -n pids=$3
    local number
    begin_watched "boto3-$1" "$PYTHON" tests/chaos/gateways_boto3.py "$1"
    pids+=("$last")
    begin_watched "node-$1" node tests/chaos/gateways_node.js "$1"
    pids+=("$last")
    for ((number = 1; number <= $2; number++)); do
        begin_watched "curl-$1" bash tests/chaos/gateways_curl.sh "$1" $number
        pids+=("$last")
    done
}

#  Succeeds if a client has recorded a confirmed call after some lines: has_done CLIENT VERB LINES
has_done ()
{
    tail -n "+$(($3 + 1))" "$home/$1.calls" | grep -c " $2 ok " > /dev/null
}

#  Waits until each client has made each kind of call once more.
progress ()
{
    local client verb
    local -A lines=()
    for client in "${clients[@]}"; do lines[$client]=$(wc -l < "$home/$client.calls"); done
    for client in "${clients[@]}"; do
        for verb in send receive extend delete; do
            await "$client can $verb" has_done "$client" $verb "${lines[$client]}"
        done
    done
}

#  Waits for a random time of up to a second.
pause ()
{
    chance 1000
    nap "$drawn"
}

#  Restarts one of the two gateways of a kind: restart_gateway door|web SIGNAL
restart_gateway ()
{
    local number=$((RANDOM % 2 + 1))
    kill "-$2" "${gateways[$1.$number]}"
    end "${gateways[$1.$number]}" 2> /dev/null
    [[ $2 = KILL || $code = 0 ]] || fail "$1 $number has exited with $code"
    pause
    start_gateway "$1" $number
}

restart_leader ()
{
    await 'each broker could take over' is_whole
    kill_members "$leader"
    pause
    start_member "$leader"
}

play_round ()
{
    local steps=('restart_gateway '{door,web}' '{TERM,KILL} restart_leader) at
    while [ ${#steps[@]} -gt 0 ]; do
        at=$((RANDOM % ${#steps[@]}))
        pause
        ${steps[at]}
        steps=("${steps[@]:0:at}" "${steps[@]:at+1}")
    done
}

#  Gives clients an order, and waits for their end: dismiss drain|stop PID...
dismiss ()
{
    local pid
    touch "$home/$1"
    for pid in "${@:2}"; do
        end "$pid"
        [ "$code" = 0 ] || fail "a client has exited with $code"
    done
}

#  Succeeds if no task waits or runs. The judge reports a dead task as lost.
is_empty ()
{
    says '"groups"' stint --json status && ! grep -qE '"(delayed|ready|running|blocked)":[1-9]' "$home/said"
}

"$PYTHON" tests/chaos/gateways_planted.py || fail 'the judge is wrong about a planted history'
grep -v '^#' tests/sqs/npm.txt |
    xargs npm install --no-audit --no-fund --ignore-scripts --prefer-offline --prefix "$home/npm" ||
    fail 'npm cannot install the packages of tests/sqs/npm.txt'

unused=tcp://127.0.0.1:$((port + 6))  # each broker has --listen
stint key init --listen "$unused" --address "$unused" > "$home/key.log" 2>&1 || fail 'no keys'
mkdir "$home/door"
make_key owner --role operator
make_key send --push 'jobs*,tasks'
make_key serve --serve 'jobs*,tasks'
start_cluster
for number in 1 2; do
    start_gateway door $number
    start_gateway web $number
done
start_nginx
await 'the standard queue exists' creates_queue jobs ''
await 'the FIFO queue exists' creates_queue jobs.fifo '"FifoQueue": "true", "ContentBasedDeduplication": "true"'

for client in "${clients[@]}"; do touch "$home/$client.calls"; done
start_clients send 1 producers
start_clients serve 4 consumers
progress
for ((rounds = 0, until = SECONDS + ${SPAN:-0}; rounds < ${ROUNDS:-2} || SECONDS < until; rounds++)); do
    play_round
    progress
done
dismiss drain "${producers[@]}"
await 'each message is deleted' is_empty
dismiss stop "${consumers[@]}"

verdict=$("$PYTHON" tests/chaos/gateways_judge.py "$home"/*.calls) || fail "$verdict"
echo "$scene: ok: $((rounds * 4)) restarts of gateways and $rounds of the leader; $verdict"
