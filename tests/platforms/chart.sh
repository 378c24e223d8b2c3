#!/bin/bash
#  Tests the manifests that the Helm chart renders, without a cluster.
#  SPDX-License-Identifier: MPL-2.0
#
#    ONLY    only tests with this in their names
#
#  Tier: platforms
#  Needs: history python3-yaml prometheus

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/platforms/kubernetes_tools.sh
install_tools
. tests/e2e/scene.sh chart
unset "${!HELM_@}" "${!XDG_@}"

#  The values of this first version of the chart must keep their meaning.
git archive 57781c0a:examples/chart --prefix first/ | tar -x -C "$home" || fail 'git archive'

FIRST_CHART=$home/first PATH=$tools/programs/bin:$PATH KUBECONFIG=$home/kubeconfig HOME=$home TMPDIR=$home \
    "$PYTHON" tests/platforms/chart/test_chart.py -v ${ONLY:+-k "$ONLY"} 2>&1 | tee "$home/said"
echo -n 'chart: '
awk -f tests/e2e/unittest.awk "$home/said"
