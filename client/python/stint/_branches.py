"""Finds the branches of a handler, and which of them have received the exception of a step.

A branch is an asyncio task, the future of a job in a thread pool, or a thread. Python has no public
interface that tells who awaits whom, so this module, and no other, reads private attributes of
futures and event loops.
"""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import contextvars
import gc
import itertools
import opcode
import os
import sys
import threading
import traceback
from concurrent.futures import thread as pools
from types import FrameType
from typing import Any, Coroutine, Iterable, Iterator, Optional, TypeVar

from ._caller import frames

T = TypeVar("T")

TURNS_MAX = 64  # of a busy event loop, in which a result passes through about 30 nested tasks
BLOCKING = ("threading", "concurrent.futures._base")  # modules in which threads wait for others

_reading = threading.RLock()  # held while a thread reads the frames of others
os.register_at_fork(before=_reading.acquire, after_in_parent=_reading.release,
                    after_in_child=_reading.release)


def current_task() -> Optional[asyncio.Task[Any]]:
    """Returns the running asyncio task, or None."""
    return asyncio.current_task() if asyncio._get_running_loop() else None


def start_aside(work: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
    """Starts a task that is no branch of the handler."""
    return contextvars.Context().run(lambda: asyncio.create_task(work))


async def settle() -> None:
    """Lets the event loop run the callbacks that are ready, and all that follow from them."""
    loop = asyncio.get_running_loop()
    for _ in range(TURNS_MAX):
        if not getattr(loop, "_ready", True):
            return
        await asyncio.sleep(0)


@contextlib.contextmanager
def _without_collector() -> Iterator[None]:
    """Holds the garbage collector back, so that the frames of other threads can be read.

    Before Python 3.12, it can start while the interpreter describes a frame. A finalizer then lets
    the other thread return from that frame, and the interpreter reads freed memory.
    """
    with _reading:
        was_enabled = gc.isenabled()
        gc.disable()
        try:
            yield
        finally:
            if was_enabled:
                gc.enable()


def _job(frame: Optional[FrameType]) -> Any:
    """Returns the future of the pool's job to which a frame belongs, or None."""
    while frame and frame.f_code is not pools._WorkItem.run.__code__:
        frame = frame.f_back
    return frame and getattr(frame.f_locals.get("self"), "future", None)


def _thread_branch() -> Any:
    return _job(sys._getframe()) or threading.current_thread()


@_without_collector()
def _thread_branches() -> dict[threading.Thread, Any]:
    tops = sys._current_frames()
    return {one: _job(tops.get(one.ident or 0)) or one for one in threading.enumerate()}


def _callbacks(future: Any) -> Any:
    return getattr(future, "_callbacks", None) or ()


def _targets(callback: Any) -> Iterator[Any]:
    """Yields the objects that a callback of await, TaskGroup, wait_for, gather or wait can wake."""
    owner = getattr(callback, "__self__", None)
    yield owner
    yield from (getattr(owner, name, None) for name in ("_parent_task", "_on_completed_fut"))
    yield from getattr(callback, "args", ())
    for cell in getattr(callback, "__closure__", None) or ():
        with contextlib.suppress(ValueError):  # the cell is empty
            yield cell.cell_contents


def with_awaiters(tasks: Iterable[Any]) -> set[Any]:
    """Returns the tasks, and all tasks and futures that wait for them, directly or not."""
    found, todo = set(), [task for task in tasks if task]
    while todo:
        if (future := todo.pop()) not in found:
            found.add(future)
            todo += [target for callback, _ in _callbacks(future) for target in _targets(callback)
                     if isinstance(target, asyncio.Future)]
    return found


def active_contexts(waiting: set[Any]) -> Iterator[Optional[contextvars.Context]]:
    """Yields the context of each task and timer that does not just await the waiting tasks.

    None stands for a context that is unknown.
    """
    if not (loop := asyncio._get_running_loop()):
        return
    blocked = with_awaiters(waiting)
    for task in asyncio.all_tasks() - waiting:
        if (future := getattr(task, "_fut_waiter", None)) not in blocked:
            yield from (context for callback, context in _callbacks(future)
                        if getattr(callback, "__self__", None) is task)
    if not hasattr(loop, "_ready"):
        yield None
    for handle in (*getattr(loop, "_ready", ()), *getattr(loop, "_scheduled", ())):
        if not handle.cancelled():
            yield handle._context


def has_active_threads(before: list[threading.Thread]) -> bool:
    """Returns whether another thread may work for a handler, at whose start these threads ran."""
    for thread, branch in _thread_branches().items():
        if thread is threading.current_thread() or thread.name.startswith("stint"):
            continue
        queue = pools._threads_queues.get(thread)
        if (branch is not thread or not queue.empty()) if queue else thread not in before:
            return True
    return False


@_without_collector()
def is_joining(thread: threading.Thread, others: set[threading.Thread]) -> bool:
    """Returns whether a thread is blocked until one of the others, or its job, has ended."""
    top, jobs = sys._current_frames().get(thread.ident or 0), _thread_branches()
    awaited = {*others, *(jobs.get(other, other) for other in others)}
    calls = itertools.takewhile(lambda frame: frame.f_globals.get("__name__") in BLOCKING,
                                (frame for frame, _ in traceback.walk_stack(top)))
    for names in (frame.f_locals for frame in calls):
        given = names.get("fs")  # to wait() or as_completed()
        if names.get("self") in awaited or isinstance(given, (set, list)) and awaited & {*given}:
            return True
    return False


class _Observed(concurrent.futures.Future):  # type: ignore[type-arg]
    """The future of a job in which a step has failed. It notes who reads its exception."""

    readers: set[Any]

    @property
    def _exception(self) -> Any:
        self.readers.add(_thread_branch())
        return vars(self)["_exception"]

    @_exception.setter
    def _exception(self, error: Any) -> None:
        vars(self)["_exception"] = error


class Receivers:
    """The branches that have received an exception, which the current branch is about to raise.

    In doubt, a branch counts as a receiver: that costs a retry, and the opposite a double effect.
    """

    def __init__(self, error: BaseException) -> None:
        self._error, task = error, current_task()
        self._known: set[Any] = set()  # branches that have the exception, or are waiting for it
        for branch in with_awaiters([task]) or {_thread_branch()}:
            self._add(branch)
        self._unawaited = {one for one in self._known if task and not _callbacks(one)}
        self._older = {*_thread_branches().values(), *(asyncio.all_tasks() if task else ())}

    def _add(self, branch: Any) -> None:
        self._known.add(branch)
        if type(branch) is concurrent.futures.Future:
            vars(branch)["readers"] = set()
            branch.__class__ = _Observed
        for reader in getattr(branch, "readers", set()) - self._known:
            self._add(reader)

    def include_current(self, caller: Any) -> bool:
        """Returns whether the current branch is one. The task `caller` has prepared its step."""
        for branch in list(self._known):
            self._add(branch)
        task, thread = current_task(), _thread_branch()
        passed = {frame for frame, _ in traceback.walk_tb(self._error.__traceback__)}
        if ({task, thread} & self._known or not passed.isdisjoint(frames())
                or any(map(self._has_released, self._known))):
            return True
        if ({caller, *with_awaiters([task])} if task else {thread}) & (self._older - self._known):
            return False
        #  This branch is new, so a receiver that still runs may have started it
        return not self._is_unwinding() and any(
            isinstance(one, threading.Thread) or not one.done() for one in self._known)

    def _has_released(self, branch: Any) -> bool:
        """Returns whether a receiver has ended, and any branch may know of the failure."""
        if isinstance(branch, threading.Thread):
            return not branch.is_alive()
        if not branch.done() or branch.cancelled():
            return False
        if isinstance(branch, concurrent.futures.Future):
            return vars(branch)["_exception"] is None
        return (isinstance(branch, asyncio.Task) and branch._exception is None
                or branch in self._unawaited and not branch._log_traceback)

    def _is_unwinding(self) -> bool:
        """Returns whether the exception is leaving a with block, where a pool finishes its jobs."""
        trace = self._error.__traceback__
        return trace is not None and opcode.opname[
            trace.tb_frame.f_code.co_code[trace.tb_frame.f_lasti]] == "WITH_EXCEPT_START"
