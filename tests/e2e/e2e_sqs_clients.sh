#!/bin/bash
#  Runs unmodified clients of SQS against stint-door, and kills the broker meanwhile.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#    KILLS        kills of the broker, at least 2             (2)
#    ONLY         some of boto3 aws celery symfony node       (all)
#
#  Each client has a program in tests/sqs, and a queue with the client's name:
#
#    send     creates the queue, and sends "1 $TEXT", "2 $TEXT" and so on until the file
#             $RECORDS/stop exists. Appends each accepted body to $RECORDS/CLIENT.accepted.
#    serve    appends each body to $RECORDS/CLIENT.handled, and deletes the message. The first
#             attempt at every fifth message fails, and is repeated in the client's usual way.
#
#  No process of a client is started twice: each must survive the kills by its own means.
#
#  Tier: clients
#  Needs: python3-boto3 python3-celery python3-pycurl awscli php-cli php-curl php-symfony-amazon-sqs-messenger php-symfony-event-dispatcher nodejs npm registry

# tests/e2e/scene.sh and tests/sqs/door.sh assign variables that are used here.
# shellcheck disable=SC2154
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_sqs_clients stint-door
. tests/sqs/door.sh
export RECORDS=$home TEXT='<größe> & "50%20" + 1=€ 🙂' NODE_PATH=$home/npm/node_modules
read -ra clients <<< "${ONLY:-boto3 aws celery symfony node}"
declare -A senders=() servers=()

#  Starts a program of a client: start CLIENT ROLE
start ()
{
    case $1-$2 in
        boto3-*) begin_watched "$1-$2" "$PYTHON" tests/sqs/with_boto3.py "$2" ;;
        aws-*) begin_watched "$1-$2" bash tests/sqs/with_aws.sh "$2" ;;
        celery-send) begin_watched "$1-$2" "$PYTHON" -c 'import with_celery; with_celery.send()' ;;
        celery-serve) begin_watched "$1-$2" "$PYTHON" -m celery -A with_celery worker --pool solo -Q celery ;;
        symfony-*) begin_watched "$1-$2" /usr/bin/php tests/sqs/with_symfony.php "$2" ;;
        node-*) begin_watched "$1-$2" node tests/sqs/with_node.js "$2" ;;
        *) fail "no client $1" ;;
    esac
}

#  Succeeds if a file has more lines than the given number: longer FILE LINES
longer ()
{
    [ "$(wc -l < "$1")" -gt "$2" ]
}

#  Waits until each client has added to a record: progress accepted|handled
progress ()
{
    local client
    local -A before=()
    for client in "${clients[@]}"; do before[$client]=$(wc -l < "$home/$client.$1"); done
    for client in "${clients[@]}"; do
        await "$client has $1 more" longer "$home/$client.$1" "${before[$client]}"
    done
}

#  Kills the broker while requests wait for it, and starts it again.
kill_broker ()
{
    kill -STOP "$broker"
    chance 400
    nap $((100 + drawn))
    murder "$broker"
    start_broker --liveness 100
}

#  Succeeds if a client has handled each message that was accepted from it: has_all CLIENT
has_all ()
{
    ! grep -vxFf "$home/$1.handled" "$home/$1.accepted" > "$home/missing.log"
}

#  Succeeds if no queue has a message.
is_empty ()
{
    says '"groups"' stint --json status && ! grep -qE '"(delayed|ready|running|dead|blocked)":[1-9]' "$home/said"
}

if [[ " ${clients[*]} " = *' node '* ]]; then
    grep -v '^#' tests/sqs/npm.txt |
        xargs npm install --no-audit --no-fund --ignore-scripts --prefer-offline --prefix "$home/npm" ||
        fail 'npm cannot install the packages of tests/sqs/npm.txt'
fi

#  The first kill finds messages that only the broker's disk has.
for client in "${clients[@]}"; do
    touch "$home/$client".{accepted,handled}
    start "$client" send
    senders[$client]=$last
done
progress accepted
kill_broker

#  The other kills also find open long polls, and messages that receivers hold.
for client in "${clients[@]}"; do
    start "$client" serve
    servers[$client]=$last
done
for ((kills = 1; kills < ${KILLS:-2}; kills++)); do
    progress handled
    kill_broker
    progress accepted
done

for client in "${clients[@]}"; do
    await "$client has sent a message that fails" grep -q '^[0-9]*[05] ' "$home/$client.accepted"
done
touch "$home/stop"
for client in "${clients[@]}"; do
    end "${senders[$client]}"
    [ "$code" = 0 ] || fail "the sender of $client has exited with $code"
    await_from "${servers[$client]}" "$client has handled each accepted message" has_all "$client"
done
await 'each message is deleted' is_empty
for client in "${clients[@]}"; do
    ! has_ended "${servers[$client]}" || fail "the receiver of $client has ended"
done
cut -d ' ' -f 2- "$home"/*.handled | grep -vxF "$TEXT" > "$home/damaged.log" && fail 'a body has changed'

echo "${clients[*]}: $(cat "$home"/*.accepted | wc -l) messages accepted over $kills kills of the broker," \
    "none lost, $(for file in "$home"/*.handled; do sort "$file" | uniq -d; done | wc -l) handled twice"
