"""Waits for ended processes that were left to this one, if it is process 1 of a container.

The system gives a process whose parent has ended to process 1, and keeps a zombie until that has
waited for it. But a process that a handler has started must keep its exit status for the handler.
Linux lists the two apart: orphans are children of the main thread, and those of a handler belong
to its thread. The main thread also has the processes of coroutines, and of threads that have ended.
An ended process there counts as an orphan when all attempts that ran at its end are over.
"""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import asyncio
import contextlib
import multiprocessing
import os
from typing import Collection, Optional

SOONEST, LATEST = 0.1, 60.0  # seconds between two looks
CHILDREN = "/proc/self/task/1/children"


def _children() -> set[int]:
    with contextlib.suppress(OSError), open(CHILDREN, encoding="ascii") as pids:
        return set(map(int, pids.read().split()))
    return set()


def _has_ended(pid: int) -> bool:
    with contextlib.suppress(ChildProcessError):
        return os.waitid(os.P_PID, pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is not None
    return False


class Orphans:
    """Looks for them after each attempt, and then less and less often."""

    def __init__(self, running: Collection[object]) -> None:
        """Is told which attempts are running, now and later."""
        self._running, self._loop = running, asyncio.get_running_loop()
        self._own = _children()
        self._ended: dict[int, set[object]] = {}  # with the attempts that ran then, by pid
        self._pause = LATEST
        self._timer: Optional[asyncio.TimerHandle] = None

    def look(self) -> None:
        """Looks soon, because an attempt has ended. Any thread may call it."""
        if self._pause != SOONEST:
            self._pause = SOONEST
            with contextlib.suppress(RuntimeError):  # the event loop was closed
                self._loop.call_soon_threadsafe(self._wait)

    def _wait(self) -> None:
        self.close()
        self._timer = self._loop.call_later(self._pause, self._look)

    def _look(self) -> None:
        multiprocessing.active_children()  # notes the exit status of those that have ended
        before, self._ended = self._ended, {}
        for pid in filter(_has_ended, _children() - self._own):
            attempts = before.get(pid, set(self._running)) & set(self._running)
            if attempts or pid not in before:
                self._ended[pid] = attempts
            else:
                with contextlib.suppress(ChildProcessError):  # another thread was faster
                    os.waitpid(pid, os.WNOHANG)
        unsure = set() in self._ended.values()  # the next look decides
        self._pause = SOONEST if unsure else min(2 * self._pause, LATEST)
        self._wait()

    def close(self) -> None:
        """Ends the looks."""
        if self._timer:
            self._timer.cancel()
