"""The GPUs and threads of each process, in the variables that libraries read at their import."""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import os
import re
from typing import Optional

from .rules import DEVICES, THREADS, UNITS_MAX

Units = tuple[int, ...]  # numbers of the worker's GPUs, from 0

UNITS = "STINT_UNITS_GPU"


def count_gpus(words: str) -> int:
    """Returns the GPUs in offers or needs; 0 if they are too many to be devices."""
    found = re.search(r"(?<!\S)gpu=([0-9]+)(?!\S)", words)
    return int(found[1]) if found and int(found[1]) <= UNITS_MAX else 0


def share_gpus(gpus: int, slots: int, slot: int) -> Units:
    """Returns the units with which a slot begins. Slots share GPUs if there are too few."""
    each = max(gpus // slots, 1)
    return tuple((slot * each + at) % gpus for at in range(each)) if gpus else ()


def name_gpus(units: Units) -> dict[str, str]:
    """Returns the variables for these units, which count within the lists of the worker."""
    def choose(inherited: Optional[str]) -> str:
        names = inherited.split(",") if inherited else ()
        return ",".join(names[unit % len(names)] if names else str(unit) for unit in units)

    if not units:
        return {}
    given = next(filter(None, map(os.environ.get, DEVICES)), None)  # HIP also reads that of CUDA
    return {UNITS: choose(os.environ.get(UNITS)),
            **{name: choose(os.environ.get(name) or given) for name in DEVICES}}


def share_threads(slots: int) -> dict[str, str]:
    """Returns the variables that divide the cores among the slots, unless the user has set one."""
    cores = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count()
    each = str(max((cores or 1) // slots, 1))
    return {} if any(map(os.environ.get, THREADS)) else dict.fromkeys(THREADS, each)
