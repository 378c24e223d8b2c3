#!/bin/bash
#  Runs the releases' tests of the gateway for SQS on the present programs.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs             (.build/release)
#    FULL         yes: also the tests that a newer version has word for word
#
#  Tier: clients
#  Needs: history git cluster curl openssl python3-boto3 python3-zmq python3-celery python3-pycurl
#  Needs: awscli php-cli php-curl php-symfony-amazon-sqs-messenger php-symfony-event-dispatcher
#  Needs: nodejs npm registry

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh released_sqs
. tests/released/releases.sh

run_old_scripts e2e_sqs e2e_sqs_origins e2e_sqs_examples e2e_sqs_clients
