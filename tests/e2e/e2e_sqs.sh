#!/bin/bash
#  Tests stint-door with clients of SQS: runs the cases in sqs_cases.py.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                   (.build/release)
#    ONLY         only the cases whose names contain this     (optional)
#
#  Tier: sanitize
#  Needs: python3-boto3 python3-zmq curl openssl cluster

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_sqs stint-door
take_ports

unset "${!AWS_@}"
SCENE_HOME=$home PORT=$port AWS_EC2_METADATA_DISABLED=true AWS_CONFIG_FILE=$home/none \
    AWS_SHARED_CREDENTIALS_FILE=$home/none "$PYTHON" -B tests/e2e/sqs_cases.py
