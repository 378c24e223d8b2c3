#!/bin/bash
#  Debian's command line of AWS, for tests/e2e/e2e_sqs_clients.sh. Errors end the program.
#  SPDX-License-Identifier: MPL-2.0
#
#  The command is slow to start, so this client sends and deletes in batches.

set -euo pipefail
export AWS_MAX_ATTEMPTS=5

#  Replaces a subshell by the command, which is killed together with this script.
sqs ()
{
    exec setpriv --pdeathsig KILL /usr/bin/aws --endpoint-url "$SQS" --output text sqs "$@"
}

send ()
{
    local first number entries accepted
    for ((first = 1; ; first += 5)); do
        [ ! -e "$RECORDS/stop" ] || return 0
        entries=()
        for number in $(seq $first $((first + 4))); do
            entries+=("Id=$number,MessageBody='$number $TEXT'")
        done
        accepted=$(sqs send-message-batch --queue-url "$queue" --entries "${entries[@]}" \
            --query 'Successful[].Id')
        for number in $accepted; do
            echo "$number $TEXT" >> "$RECORDS/aws.accepted"
        done
    done
}

serve ()
{
    local messages entries count handle body
    while :; do
        messages=$(sqs receive-message --queue-url "$queue" --max-number-of-messages 10 \
            --wait-time-seconds 20 --attribute-names All \
            --query 'Messages[].[Attributes.ApproximateReceiveCount, ReceiptHandle, Body]')
        entries=()
        while read -r count handle body; do
            #  A message that is not deleted returns after its visibility time-out.
            if [ -z "$body" ] || [[ $count = 1 && ${body%% *} = *[05] ]]; then continue; fi
            echo "$body" >> "$RECORDS/aws.handled"
            entries+=("Id=${#entries[@]},ReceiptHandle='$handle'")
        done <<< "$messages"
        [ ${#entries[@]} = 0 ] || (sqs delete-message-batch --queue-url "$queue" --entries "${entries[@]}")
    done
}

queue=$(sqs create-queue --queue-name aws --attributes VisibilityTimeout=3)
"$1"
