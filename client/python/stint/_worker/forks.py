"""Processes that handlers fork: they have neither the signals of the worker nor its tasks.

A forked process has the signal handlers of its parent. Those of asyncio would even report its
signals to the parent: a SIGTERM for the child, as multiprocessing.Pool sends it, would let the
worker leave, while the child went on. It also has the worker's sockets, whose other ends would not
notice the death of the worker.
"""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import functools
import os
import signal
import socket
import sys
import threading
import traceback
import types
import weakref
from typing import Any, Awaitable, Callable, Generator, Optional


class _Mask(threading.local):
    """The signals that a thread had blocked before its fork."""

    before: Any = ()


class Handler:
    """A signal handler of the worker, which a forked process does not keep."""

    def __init__(self, receive: Callable[[int], object]) -> None:
        self._receive = receive

    def __call__(self, number: int, frame: object) -> None:
        self._receive(number)


pid = os.getpid()  # of this process; each attempt needs it twice, and a system call is slow
_mask = _Mask()
_private: weakref.WeakSet[socket.socket] = weakref.WeakSet()
_IGNORE = Handler(lambda number: None)  # unlike SIG_IGN, programs do not inherit it


def call_in_child(function: Callable[[], None]) -> None:
    """Has each forked process call a function. Clients load this module on any system."""
    if hasattr(os, "register_at_fork"):
        os.register_at_fork(after_in_child=function)


def _note_pid() -> None:
    global pid
    pid = os.getpid()


call_in_child(_note_pid)


def keep_private(end: socket.socket) -> None:
    """Has a socket closed in each process that this one starts."""
    prepare()
    end.set_inheritable(False)
    _private.add(end)


def _is_of_worker(handler: Any) -> bool:
    module = getattr(getattr(handler, "func", handler), "__module__", None) or ""
    return isinstance(handler, Handler) or module.startswith("asyncio.")


def _hold() -> None:
    #  A signal for the child waits until the child has its own handlers
    _mask.before = signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())


def _release() -> None:
    signal.pthread_sigmask(signal.SIG_SETMASK, _mask.before)


def _begin_child() -> None:
    try:
        for end in list(_private):
            end.close()
        signal.set_wakeup_fd(-1)
        for number in signal.valid_signals():
            if _is_of_worker(signal.getsignal(number)):
                #  After Ctrl-C, which all processes at a terminal get, tasks are finished
                signal.signal(number, _IGNORE if number == signal.SIGINT else signal.SIG_DFL)
    finally:
        _release()


def flush() -> None:
    """Writes the buffered output of a process that is about to end abruptly."""
    for file in filter(None, (sys.stdout, sys.stderr)):
        file.flush()


def end_stray(process: int, error: Optional[BaseException] = None) -> None:
    """Ends this process if it is not the one that has called the handler.

    A process that was forked by the handler and returns from it, or raises an exception, would
    otherwise go on as a second worker on the connection of the first.
    """
    if pid == process:
        return
    code = error.code if isinstance(error, SystemExit) else 1 if error else 0
    if error and not isinstance(error, SystemExit):
        traceback.print_exception(type(error), error, error.__traceback__)
    elif code and not isinstance(code, int):
        print(code, file=sys.stderr)
    flush()
    os._exit(code if isinstance(code, int) else int(code is not None))


async def _finish(work: Awaitable[Any], process: int) -> Any:
    try:
        result = await work
    except BaseException as error:
        end_stray(process, error)
        raise
    end_stray(process)
    return result


@types.coroutine
def confine(work: Awaitable[Any]) -> Generator[Any, None, Any]:
    """Awaits a handler. A process that it forks never returns to the event loop.

    Its copy of the loop would run the other handlers a second time, and the worker itself.
    """
    process = pid
    coroutine = _finish(work, process)
    errors: list[BaseException] = []  # one at most; a variable would form a cycle with this frame
    while True:
        try:
            future = coroutine.throw(errors.pop()) if errors else coroutine.send(None)
        except StopIteration as stop:
            return stop.value
        try:
            if pid == process:
                yield future
            elif future is not None:
                raise RuntimeError("a forked process cannot wait in the event loop of its parent:"
                                   " use asyncio.run() there")
        except BaseException as error:
            errors.append(error.with_traceback(error.__traceback__ and error.__traceback__.tb_next))
        del future


@functools.lru_cache(maxsize=None)
def prepare() -> None:
    """Has SIGTERM end each process that is forked from now on, and not the worker."""
    os.register_at_fork(before=_hold, after_in_parent=_release, after_in_child=_begin_child)
