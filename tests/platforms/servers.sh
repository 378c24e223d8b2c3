#!/bin/bash
#  Pushes from gunicorn, uWSGI and uvicorn under load, while the broker is killed and restarted.
#  SPDX-License-Identifier: MPL-2.0
#
#    ONLY         only tests with this in their names   (all)
#
#  The servers are installed into .build/servers, and kept for the next run.
#
#  Tier: platforms

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh servers
. tests/e2e/install.sh
tools=$PWD/.build/servers python_version=$(< tests/platforms/servers/.python-version)
python=$tools/bin/python
export STINT_KEYS=$home/keys
unset STINT_KEY_FILE

install_once with_pip "$tools" pyzmq msgpack msgspec flask fastapi gunicorn gevent packaging uwsgi uvicorn
install_stint "$python" "$PWD" "$home/installed"
PATH=$tools/bin:$PATH STINT_BIN=$bin TMPDIR=$home PYTHONPATH=$home/installed:$PWD/tests/python \
    "$python" tests/platforms/servers/test_servers.py -v ${ONLY:+-k "$ONLY"} 2>&1 | tee "$home/said"
echo -n 'servers: '
awk -f tests/e2e/unittest.awk "$home/said"
