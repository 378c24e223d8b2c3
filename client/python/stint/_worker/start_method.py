"""How serve() starts a process for handlers, and what a fork of a loaded program needs.

A forked process has only the thread that has forked it. Libraries that wait for their other threads
then hang, and all processes continue the same sequence of random numbers.
"""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import contextlib
import functools
import multiprocessing
import os
import pickle
import re
import sys
import threading
from typing import Any

from .._log import log

OMP_PAUSE_SOFT = 1


def choose(life: object) -> str:
    """Returns the start method that the program has chosen, or else fork, as before Python 3.14.

    On 3.14, any use of multiprocessing looks like the choice of forkserver. A handler that cannot
    be sent to another process shows that it was none.
    """
    method = multiprocessing.get_start_method(allow_none=True)
    if method == "forkserver" and sys.version_info >= (3, 14):
        try:
            pickle.dumps(life)
        except (AttributeError, TypeError, pickle.PicklingError):
            return "fork"
    return method or ("spawn" if sys.platform == "darwin" else "fork")


def _find_openmp() -> list[Any]:
    """Returns the loaded copies of GNU OpenMP. Those of LLVM and Intel survive a fork."""
    paths = set()
    with contextlib.suppress(OSError), open("/proc/self/maps", "rb") as maps:
        paths = set(re.findall(rb"/.*/libgomp[^/\n]*\.so[.0-9]*$", maps.read(), re.MULTILINE))
    if not paths:
        return []
    import ctypes
    return [ctypes.CDLL(os.fsdecode(path)) for path in paths]


def prepare_fork() -> None:
    """Ends the threads of OpenMP, which starts new ones when it needs them."""
    for library in _find_openmp():
        if hasattr(library, "omp_pause_resource_all"):
            library.omp_pause_resource_all(OMP_PAUSE_SOFT)


def mend_fork() -> None:
    """Is called in the new process. Python seeds its own module random by itself."""
    for library in _find_openmp():
        if not hasattr(library, "omp_pause_resource_all"):  # before GCC 9
            library.omp_set_num_threads(1)
    if generator := sys.modules.get("numpy.random"):
        generator.seed()


def _name_threads() -> list[str]:
    """Returns the names of the other threads, also of those that Python has not started."""
    names = {}
    with contextlib.suppress(OSError):
        for number in os.listdir("/proc/self/task"):
            with open(f"/proc/self/task/{number}/comm", errors="replace") as name:
                names[int(number)] = name.read().strip()
    names.update((thread.native_id or 0, thread.name) for thread in threading.enumerate())
    for thread in threading.current_thread(), threading.main_thread():
        names.pop(thread.native_id or 0, None)
    return [name for name in names.values() if not name.startswith(("stint", "ZMQbg"))]


@functools.lru_cache(maxsize=None)
def check_fork() -> None:
    """Warns after the first fork. Libraries that expect one have ended their threads by then."""
    if names := _name_threads():
        log.warning(
            "the processes of the handlers are forked from this one, and lack its other threads"
            " (%s), so a model or a client that was created at import may hang there: create it in"
            " a set-up function, or start the worker with python -m stint",
            ", ".join(sorted(set(names))[:5]))
