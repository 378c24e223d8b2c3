"""What the steps of an attempt share: the order of their outcomes, and when its program leaves.

The numbers of rules are those of common/docs/step-rules.md.
"""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import asyncio
import heapq
import itertools
import threading
import time
import weakref
from typing import TYPE_CHECKING, Any, NamedTuple, Optional, Union

from ._branches import (Receivers, active_contexts, has_active_threads, is_joining, settle,
                        start_aside, with_awaiters)
from ._choices import records_failures
from ._errors import Later, later_watchers
from ._handled import Failures
from ._recorder import Recorder
from ._rehearsal import Rehearsal
from ._values import Payload, enclosing, handling

if TYPE_CHECKING:
    from ._steps import Use

Rank = tuple[float, int, int]  # outcomes are delivered in this order

GRACE, GRACE_AFTER_WAIT = 0.5, 10.0  # seconds without a step, after which a program leaves


class Unrecorded(NamedTuple):
    """A failure that the program has got, and that is recorded if the program goes on."""

    error: BaseException
    record: dict[str, Any]
    receivers: Receivers


class Order:
    """Delivers the outcomes of an event loop one at a time, the lowest first (rule 3)."""

    def __init__(self) -> None:
        self._unknown: set[Use] = set()  # steps that may have a lower outcome at the broker
        self._ready: list[tuple[Rank, int, asyncio.Future[None]]] = []  # a heap
        self._serials = itertools.count()
        self.delivery: Optional[asyncio.Task[None]] = None

    def hold(self, use: Use) -> None:
        """Delivers nothing until the step is released."""
        self._unknown.add(use)

    def release(self, use: Use) -> None:
        """Notes that the state of a step is known."""
        self._unknown.discard(use)
        if self._ready and not self._unknown and not self.delivery:
            self.delivery = start_aside(self._deliver())

    async def turn(self, use: Use, rank: Rank) -> None:
        """Returns when the program may get the outcome of a step."""
        turn = asyncio.get_running_loop().create_future()
        heapq.heappush(self._ready, (rank, next(self._serials), turn))
        self.release(use)
        await turn

    async def _deliver(self) -> None:
        try:
            await settle()
            while self._ready and not self._unknown:
                if not (turn := heapq.heappop(self._ready)[2]).done():
                    turn.set_result(None)
                    await settle()
        finally:
            self.delivery = None


def _interrupt(payload: Payload) -> None:
    if payload._root:
        payload._root.cancel()


_by_hand: weakref.WeakSet[Attempt] = weakref.WeakSet()  # of payloads that a test has made
_by_hand_guard = threading.RLock()


def _discard_by_hand(handled: BaseException) -> None:
    """Discards failures when a Later is made, because no worker sees these attempts end."""
    with _by_hand_guard:
        attempts = list(_by_hand)
    for attempt in attempts:
        if names := attempt.failures.handled_by(handled):
            assert isinstance(attempt.recorder, Rehearsal)
            attempt.recorder.discard(names)
            attempt.unrecorded = {use: failure for use, failure in attempt.unrecorded.items()
                                  if use.name not in names}


later_watchers.append(_discard_by_hand)


class Attempt:
    """The steps of one attempt. It has no reference to its payload, which may be large."""

    def __init__(self, payload: Payload) -> None:
        self.recorder: Union[Recorder, Rehearsal] = (
            Recorder(payload._home, payload.task, payload.fence) if payload._home else
            payload._place.rehearsal if payload._place else
            Rehearsal(payload.steps, payload._inputs))
        self.guard = threading.RLock()  # no step begins while the program decides to leave
        self.orders: dict[asyncio.AbstractEventLoop, Order] = {}
        self.names: dict[str, int] = {}  # of the steps so far, with the number of their use
        self.reusable: set[str] = set()  # names of the inner steps of failed tries
        self.unplaced: list[str] = []  # names from threads that do not know their enclosing step
        self.waits: dict[Use, int] = {}  # open ones, with `settled` at their last answer
        self.settled = 0  # the highest of all answers
        self.delivered = 0  # the highest number of an outcome that the program has got
        self.unrecorded: dict[Use, Unrecorded] = {}  # in the order of their delivery
        self.raised: dict[int, tuple[BaseException, str]] = {}  # by id, with the name of the step
        self.failures, self.records_failures = Failures(), records_failures()
        self.active_at, self.grace = time.monotonic(), GRACE
        if not payload._home and not payload._place:
            with _by_hand_guard:
                _by_hand.add(self)

    def note_settled(self, settled: int) -> None:
        """Has all waits ask again if the broker has ended one."""
        if settled > self.settled:
            with self.guard:
                self.settled = max(self.settled, settled)
                for use in self.waits:
                    use.hold()
                    use.wake()

    def received(self, caller: Any) -> list[Use]:
        """Returns the steps whose failures are recorded before this branch goes on (rule 4).

        Any branch may have cancelled a step. But an earlier failure may be the cause, as in a task
        group, so a cancellation is never recorded without the failures before it.
        """
        found: list[Use] = []
        others: list[Use] = []
        with self.guard:
            for use, failure in list(self.unrecorded.items()):
                is_received = failure.receivers.include_current(caller)
                if "cancelled" in failure.record and (is_received or not others):
                    found, others = [*found, *others, use], []
                else:
                    (found if is_received else others).append(use)
        return found

    def blame(self, error: BaseException) -> str:
        """Returns "step NAME: " if a step has raised an exception or a part of it, or ""."""
        if id(error) in self.raised:
            return f"step {self.raised[id(error)][1]}: "
        inner = getattr(error, "exceptions", None)
        return self.blame(inner[-1]) if inner else ""

    def begin_leaving(self, payload: Payload) -> list[Use]:
        """Ends the attempt and returns its waits, if its program has nothing to do (rule 12)."""
        with self.guard:
            if payload._end or payload._returned or not self._is_idle(payload):
                return []
            waits = list(self.waits)
            payload._end = Later(f"step {waits[0].name} waits")
        root, tasks = payload._root, {use.task for use in waits}
        if root and root not in tasks:  # a handler that awaits a wait gets time to clean up
            delay = GRACE_AFTER_WAIT if root in with_awaiters(tasks) else 0
            loop = root.get_loop()
            loop.call_soon_threadsafe(loop.call_later, delay, _interrupt, payload)
        return waits

    def _is_idle(self, payload: Payload) -> bool:
        outer = {step for use in self.waits for step in use.outer}
        threads = {use.thread for use in self.waits if not use.task}
        for use in payload._steps - outer - set(self.waits) if threads else ():
            if is_joining(use.thread, threads):  # a thread does not inherit the enclosing step
                outer.update(use.outer, [use])
        if payload._steps - outer != self.waits.keys() or min(self.waits.values()) < self.settled:
            return False
        contexts = list(active_contexts({use.task for use in self.waits}))
        if any(context and context.get(enclosing) in outer & payload._steps
               for context in contexts):
            return False  # a step works beside its inner wait
        if time.monotonic() >= self.active_at + self.grace or not payload._threads:
            return True
        return (threading.current_thread() in (payload._threads[0], threading.main_thread())
                and not any(one is None or one.get(handling) == id(payload) for one in contexts)
                and not has_active_threads(payload._threads))
