#!/bin/bash
#  Starts a broker and a door for SQS that checks signatures, and gives clients of AWS their key.
#  SPDX-License-Identifier: MPL-2.0
#
#  Usage, after tests/e2e/scene.sh:   . tests/sqs/door.sh
#
#  Sets $SQS (the address of the door) and $broker (a process).

# tests/e2e/scene.sh assigns variables that are used here, and other scripts read those set here.
# shellcheck disable=SC2154,SC2034

take_ports

#  No client may find the user's account at AWS, or ask another host for one.
unset "${!AWS_@}" STINT_KEY_FILE
export AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null AWS_EC2_METADATA_DISABLED=true
export AWS_DEFAULT_REGION=us-east-1 AWS_REGION=us-east-1 AWS_PAGER='' no_proxy=127.0.0.1
export SQS=http://127.0.0.1:$port PYTHONPATH=$PWD/tests/sqs LC_ALL=C.UTF-8

export STINT_KEYS=$home/keys
stint key init --listen "tcp://127.0.0.1:$((port + 1))" --address "tcp://127.0.0.1:$((port + 1))" \
    > "$home/key.log" 2>&1 || fail 'no keys'
start_broker --liveness 100  # a starved door keeps its messages
mkdir "$home/door"
token=$(stint --timeout "${TEST_TIMEOUT}s" key new clients --role operator --http \
    -o "$home/door/clients.key" 2> "$home/key.log") || fail 'no key'
export AWS_ACCESS_KEY_ID=clients AWS_SECRET_ACCESS_KEY=$token
begin_watched door stint-door --listen-sqs "127.0.0.1:$port" --sqs-keys "$home/door"
await 'the door listens' grep -qs 'clients of SQS at' "$home/door.log"
