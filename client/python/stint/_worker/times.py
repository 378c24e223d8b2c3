"""Times on which a worker and its relay have to agree."""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import functools
import sys
import time
from typing import Callable

from .rules import STALL_MS

HALF_STALL = STALL_MS / 2000  # seconds until a task's deadline, and from then until it is returned

clock: Callable[[], float] = time.monotonic
if sys.platform == "darwin":  # before Python 3.10, that has another origin in each process
    clock = functools.partial(time.clock_gettime, time.CLOCK_MONOTONIC)


def describe_limit(seconds: float) -> str:
    """Returns the reason for a failure at a time limit, which either process may notice first."""
    return f"the attempt took longer than its time limit of {seconds:g} s"
