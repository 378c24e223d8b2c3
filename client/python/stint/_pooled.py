"""The settings that a pool gives to its worker (common/net/stint_pooled.h), and renewal."""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import os
from typing import Any, Callable, Union

from ._units import parse_count, parse_duration, parse_size

MIB = 1 << 20
STATM = "/proc/self/statm"

#  For each argument of serve(): its variable, the parser, and what the parser accepts
VARIABLES: dict[str, tuple[str, Callable[[str], Any], str]] = {
    "name": ("STINT_POOL_WORKER", str, ""),
    "offers": ("STINT_POOL_OFFERS", str, ""),
    "idle": ("STINT_POOL_IDLE", parse_duration, "a duration, such as 60s"),
    "slots": ("STINT_POOL_SLOTS", parse_count, "a whole number"),
    "renew_tasks": ("STINT_POOL_RENEW_TASKS", parse_count, "a whole number"),
    "renew_memory": ("STINT_POOL_RENEW_MEMORY", parse_size, "a size, such as 512M"),
}


def take_settings() -> dict[str, Any]:
    """Returns the pool's settings, and removes them so that no other worker inherits them."""
    if not os.environ.get(VARIABLES["name"][0]):
        return {}
    settings = {}
    for name, (variable, parse, what) in VARIABLES.items():
        if text := os.environ.pop(variable, ""):
            settings[name] = parse(text)
            if settings[name] is None:
                raise ValueError(f"${variable} must be {what}, not {text!r}")
    return settings


class Renewal:
    """The limits at which a process that runs handlers is replaced; 0 is no limit."""

    def __init__(self, tasks: int = 0, memory: Union[int, str] = 0) -> None:
        size = parse_size(memory) if isinstance(memory, str) else memory
        if type(tasks) is not int or tasks < 0:
            raise ValueError(f"renew_tasks is a whole number, or 0 for never, not {tasks!r}")
        if not isinstance(size, int) or size and size < MIB:
            raise ValueError("renew_memory is a size of at least 1M, in bytes or as '512M', not"
                             f" {memory!r}")
        if size and not os.path.exists(STATM):
            raise ValueError(f"renew_memory needs {STATM}, which is missing: use renew_tasks")
        self.tasks, self._size, self._warned = tasks, size, False

    def is_too_large(self, pid: int, tasks: int) -> bool:
        """Returns whether a process that has finished so many tasks is at the memory limit."""
        if not self._size or (size := _resident_bytes(pid)) < self._size:
            return False
        if tasks == 1 and not self._warned:
            from ._log import log  # serve() starts its second process before it loads logging
            self._warned = True
            log.warning(
                "a process has %dM after its first task, and is renewed at %dM: raise the limit,"
                " or each task may need a new process", size // MIB, self._size // MIB)
        return True


def _resident_bytes(pid: int) -> int:
    """Returns the current size, unlike getrusage(), whose peak a child even inherits."""
    try:
        with open(STATM.replace("self", str(pid)), "rb", buffering=0) as file:
            return int(file.read().split()[1]) * os.sysconf("SC_PAGE_SIZE")
    except OSError:  # the process has ended
        return 0
