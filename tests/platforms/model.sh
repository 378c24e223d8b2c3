#!/bin/bash
#  Runs the example of common/docs/models.md in a pool, with the real model.
#  SPDX-License-Identifier: MPL-2.0
#
#  The libraries and the model are installed into .build/model, and kept for the next run.
#
#  Tier: platforms

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh model
. tests/e2e/install.sh
tools=$PWD/.build/model python_version=$(< examples/model/.python-version)
python=$tools/bin/python
export HF_HOME=$tools/hub HF_HUB_DISABLE_TELEMETRY=1 STINT_KEYS=$home/keys
unset HF_HUB_CACHE STINT_KEY_FILE {OMP,OPENBLAS,MKL}_NUM_THREADS

#  Installs the libraries, and lets the example download its model: with_model FOLDER NAME...
with_model ()
{
    with_pip "$@" && PYTHONPATH=client/python:examples/model "$python" -c 'import embed; embed.load()'
}

install_once with_model "$tools" pyzmq msgpack 'onnxruntime==1.*' 'tokenizers==1.*' huggingface_hub
install_stint "$python" "$PWD" "$home/installed"
HF_HUB_OFFLINE=1 PATH=$tools/bin:$PATH STINT_BIN=$bin TMPDIR=$home \
    PYTHONPATH=$home/installed:$PWD/tests/python:$PWD/examples/model \
    "$python" tests/platforms/model/test_pool.py -v 2>&1 | tee "$home/said"
echo -n 'model: '
awk -f tests/e2e/unittest.awk "$home/said"
