#!/bin/bash
#  Runs the releases' tests of the Python package on the present one.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs             (.build/release)
#    FULL         yes: also the tests that a newer version has word for word
#    ONLY         only tests with this in their names   (optional)
#
#  Tier: clients
#  Needs: history git python3-zmq python3-msgpack python3-pip python3-pytest python3-joblib
#  Needs: python3-cloudpickle python3-celery python3-redis redis-server nodejs tzdata
#  Needs: python3-gevent python3-eventlet python3-hypothesis python3-pydantic python3-dev curl registry

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh released_python
. tests/released/releases.sh

run_old_scripts e2e_python e2e_celery
