#!/bin/bash
#  Replaces the default time limits of stint and its brokers, which a busy machine can exceed.
#  SPDX-License-Identifier: MPL-2.0
#
#  Usage, after scene.sh:   . tests/e2e/patient.sh
#
#  A --timeout or --liveness of the script comes later on the command line, and wins. The tasks
#  of a killed worker are retried only after its missed heartbeats, so a script that waits for
#  them needs a lower --liveness.

#  tests/e2e/scene.sh assigns $home and $bin, and reads $broker_options.
#  shellcheck disable=SC2154,SC2034
broker_options=(--liveness 100)

#  Unlike a function, a program keeps its pid after `begin`, and other programs can call it.
mkdir "$home/patient"
printf '#!/bin/sh\nexec %s --timeout %ss "$@"\n' "${bin@Q}/stint" "$TEST_TIMEOUT" > "$home/patient/stint"
chmod +x "$home/patient/stint"
PATH=$home/patient:$PATH
