"""The first signal drains the workers of a process, and the second one ends them at once."""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import contextlib
import signal
import threading
from typing import TYPE_CHECKING, Any, Iterator

from . import forks

if TYPE_CHECKING:
    from .worker import Worker

_workers: list[Worker] = []  # of the main thread
_before: dict[int, Any] = {}  # the handlers that were replaced, by signal
_received: list[int] = []


def _forget() -> None:
    _workers.clear()
    _before.clear()
    _received.clear()


forks.call_in_child(_forget)


def _receive(number: int) -> None:
    _received.append(number)
    if not _workers or len(_received) > 1 and any(worker.has_left for worker in _workers):
        _end_process(number)  # a tear-down is running, or the program has restored this handler
    for worker in _workers:
        worker.leave_soon(at_once=len(_received) > 1)


def _end_process(number: int) -> None:
    signal.signal(number, signal.SIG_DFL)
    signal.raise_signal(number)


_HANDLER: Any = forks.Handler(_receive)


def drain_all() -> bool:
    """Does what the first signal does, from any thread. Returns False if there is no worker."""
    for worker in list(_workers):
        worker.leave_soon(at_once=False)
    return bool(_workers)


@contextlib.contextmanager
def handled(worker: Worker, is_embedded: bool) -> Iterator[None]:
    """Has SIGTERM and Ctrl-C drain a worker. Python allows that only in the main thread.

    An embedded worker takes only a SIGTERM that would end the program, and lets it do so later.
    """
    numbers = [signal.SIGTERM] if is_embedded else [signal.SIGTERM, signal.SIGINT]
    if (threading.current_thread() is not threading.main_thread()
            or is_embedded and signal.getsignal(signal.SIGTERM) not in (signal.SIG_DFL, _HANDLER)):
        yield
        return
    _workers.append(worker)
    for number in numbers:
        _before.setdefault(number, signal.signal(number, _HANDLER))
    try:
        yield
    finally:
        _workers.remove(worker)
        if not _workers:
            _restore(is_embedded)


def _restore(resends: bool) -> None:
    for number, handler in _before.items():
        if signal.getsignal(number) is _HANDLER:  # the program may have set its own meanwhile
            signal.signal(number, signal.SIG_DFL if handler is None else handler)
    received = _received[:1]
    _forget()
    if received and resends:
        forks.flush()
        signal.raise_signal(received[0])
