#!/bin/sh
#  approval: asks the boss, reminds after a day, and gives up after a week
#  SPDX-License-Identifier: MPL-2.0
set -e
#  The boss answers: stint send TASK approval yes
stint step ask -- ./ask boss "$STINT_TASK_ID" > /dev/null
answer=$(stint step day --message approval --within 1d --default late)
if [ "$answer" = late ]; then
    stint step remind -- ./ask boss "$STINT_TASK_ID" > /dev/null
    answer=$(stint step week --message approval --within 6d --default no)
fi
echo "$answer"
