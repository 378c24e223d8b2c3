"""Requests of a client: each is sent until it is answered, and has no effect twice."""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import asyncio
import contextlib
import functools
import itertools
import threading
import time
from typing import Any, Awaitable, Callable, Coroutine, Optional, Protocol, Sequence, TypeVar

from . import _wire as wire
from ._address import Address, identity
from ._errors import Error, Refused, Timeout
from ._full import advised
from ._peer import Peer
from ._pushes import Apart, Push
from ._text import shown
from ._trace import join

T = TypeVar("T")
PUSHES = 64  # that can be without an answer, each with a producer of its own
IDLE = 1800  # seconds after which a producer is not used again; the broker forgets it after 3600


class Collector(Protocol):
    """What a session has to know about a map."""

    request: int  # number of its COLLECT

    def begin(self) -> None:
        """Sends COLLECT on a new connection."""

    def collect(self) -> None:
        """Repeats COLLECT."""

    def hear(self, fields: wire.Fields, frames: wire.Frames) -> None:
        """Takes outcomes, or an error."""


class Answer:
    """The first answer to a request of ask_once(), for the thread that waits for it."""

    def __init__(self) -> None:
        self._lock = threading.Lock()  # is free when the thread can go on
        self._lock.acquire()
        self._said: tuple[int, wire.Fields, wire.Frames] = (0, {}, ())
        self._error: Optional[Exception] = None
        self.on_end: Callable[[int, wire.Fields], None] = lambda said, answer: None
        self.wake = self._lock.release

    def done(self) -> bool:
        return bool(self._said[0] or self._error)

    def set_result(self, said: tuple[int, wire.Fields, wire.Frames]) -> None:
        self._said = said
        self._end()

    def set_exception(self, error: Exception) -> None:
        self._error = error
        self._end()

    def _end(self) -> None:
        #  Without a reference to the request, its payload is freed at once
        on_end, self.on_end = self.on_end, lambda said, answer: None
        on_end(*self._said[:2])

    def wait(self, seconds: Optional[float]) -> None:
        """Returns when there is an answer, or after so many seconds."""
        self._lock.acquire(timeout=-1 if seconds is None else min(seconds, threading.TIMEOUT_MAX))

    def result(self) -> tuple[int, wire.Fields, wire.Frames]:
        """Waits without a limit, and returns the answer or raises an exception."""
        if not self.done():
            self.wait(None)
        if self._error:
            raise self._error
        return self._said


class Request:
    """A request without an answer."""

    def __init__(self, command: int, frames: Sequence[bytes], fields: wire.Fields,
                 pushes: Optional[list[Push]] = None) -> None:
        self.command, self.frames, self.fields = command, frames, fields
        self.pushes = pushes  # that it combines
        self.answer: Any = None  # a future of the event loop, or of the thread that waits for it
        self.task: Any = None  # which asks; the request itself after ask_once()
        self.waits = True  # False if nobody waits for the answer
        self.divisible = False  # True if a part of the tasks can be pushed instead
        self.sent = 0  # how often
        self.full = ""  # why the broker had no room for it

    def produce(self, producer: int, sequence: int) -> None:
        """Makes this a push of a producer that has not sent it before."""
        self.fields.update(p=producer, s=sequence)
        self.sent = 0

    def fill(self) -> bool:
        """Fills in combined pushes, without those that were given up; False if none is left."""
        if self.pushes is None or self.sent:
            return True
        self.pushes[:] = [each for each in self.pushes if not each.answer.cancelled()]
        items, self.frames = wire.pack(each.body for each in self.pushes)
        terms = [dict(each.options) for each in self.pushes]
        delays = [each.pop("delay", 0) for each in terms]
        if all(each == terms[0] for each in terms):
            self.fields["q"] = terms[0] if terms else {}
            terms = [{}] * len(terms)
        self.fields["t"] = [[item, delay, own] if own else [item, delay] if delay else item
                            for item, delay, own in zip(items, delays, terms)]
        return bool(items)

    def is_forgotten(self, answer: wire.Fields) -> bool:
        """Returns whether the broker has not accepted a push, and can accept it from another."""
        return (self.command == wire.PUSH and answer.get("e") == "unknown"
                and self.sent == 1 and self.fields["s"] != 1)

    def is_apart(self, answer: wire.Fields) -> bool:
        """Returns whether combined pushes can be repeated one by one after FULL or an error.

        If the message was sent twice, its other copy may still be on its way and have an effect,
        but not if the message is invalid.
        """
        if self.divisible:
            return self.sent == 1 and (answer.get("e") == "full"
                                       or "one push" in answer.get("m", ""))
        return (self.pushes is not None and len(self.pushes) > 1
                and (answer.get("e") in ("invalid", "malformed")
                     or self.sent == 1 and answer.get("e") not in ("unknown", "sequence")))


def make_push(group: str, bodies: Sequence[bytes], terms: wire.Fields, **batch: int) -> Request:
    """Returns the request that pushes a task for each body."""
    items, frames = wire.pack(bodies)
    if delay := terms.get("delay"):
        items = [[item, delay] for item in items]
    terms = {name: value for name, value in terms.items() if name != "delay"}
    return Request(wire.PUSH, frames, {"g": group, "t": items, "q": terms, **batch})


class Session(Peer):
    """A client in one event loop. It connects with its first request."""

    def __init__(self, address: Address) -> None:
        super().__init__(address)
        self.numbers = itertools.count(1)
        self.maps: dict[int, Collector] = {}  # by the number of the batch
        self.begun = 0  # how often a connection was made
        self.too_old_for_lists = -1  # the connection on which the broker has said so
        self._takes_meta = (-1, False)  # what the broker has said, on which connection
        self._asked: dict[int, Request] = {}
        self._ended: list[Answer] = []  # whose threads are to wake at the end of this turn
        self._producers: list[tuple[int, int, float]] = []  # number, next sequence, last use
        self._pushing: Optional[asyncio.Semaphore] = None
        self._life: Optional[asyncio.Task[None]] = None
        self._background: set[asyncio.Task[Any]] = set()

    def begin(self) -> None:
        self.begun += 1
        for number, request in list(self._asked.items()):
            self._transmit(number, request)
        for each in self.maps.values():
            each.begin()

    def remind(self) -> None:
        for each in self.maps.values():
            each.collect()
        if not self.maps:
            super().remind()

    def hear(self, command: int, fields: wire.Fields, frames: wire.Frames) -> None:
        number = fields.get("r")
        if number in self._asked:
            answer = self._asked[number].answer
            if not answer.done():
                answer.set_result((command, fields, frames))
            return
        if command == wire.ERROR and fields.get("e") == "command":  # without a number
            #  The broker is too old for steps, and closes the connection
            for request in list(self._asked.values()):
                if request.command == wire.STEP and not request.answer.done():
                    request.answer.set_result((command, fields, frames))
        for batch, each in self.maps.items():
            if batch == fields.get("b") or each.request == number:
                each.hear(fields, frames)

    def _transmit(self, number: int, request: Request) -> None:
        if request.answer.done() or not request.fill():
            return
        try:
            request.sent += self.send(request.command, *request.frames, r=number,
                                      **request.fields)
        except Exception as error:  # it cannot be encoded or sent; other requests must go on
            request.answer.set_exception(error)

    def _start(self) -> None:
        """Connects, unless that was done. A broken connection ends all requests."""
        if self._life and not self._life.done():
            return

        def ended(life: asyncio.Task[None]) -> None:
            error = None if life.cancelled() else life.exception()
            for request in list(self._asked.values()):
                if not request.answer.done():
                    request.answer.set_exception(error or Error("this client was closed"))
            for each in self.maps.values():
                each.hear({"e": "", "m": str(error or "this client was closed")}, ())

        self._life = asyncio.create_task(self.live())
        self._life.add_done_callback(ended)

    async def ask(self, command: int, *frames: bytes,
                  **fields: Any) -> tuple[wire.Fields, wire.Frames]:
        """Sends a request, again after each reconnect and each FULL, and returns its answer."""
        return await self._ask(Request(command, frames, fields))

    async def _ask(self, request: Request) -> tuple[wire.Fields, wire.Frames]:
        self._start()
        request.task = request.task or asyncio.current_task()
        while True:
            number = next(self.numbers)
            request.answer = asyncio.get_running_loop().create_future()
            self._asked[number] = request
            try:
                self._transmit(number, request)
                said, answer, bodies = await request.answer
                if said in (wire.ERROR, wire.FULL) and request.is_apart(answer):
                    raise Apart
                if said == wire.ERROR:
                    raise Refused(answer.get("m", ""), answer.get("e", ""))
                if said != wire.FULL:
                    return answer, bodies
                request.full = answer.get("m", "") or "the broker has no room"
                await asyncio.sleep(answer["d"] / 1000)
            finally:
                del self._asked[number]

    def ask_once(self, requests: Sequence[Request]) -> None:
        """Sends requests whose first answers go straight to the threads that wait for them.

        A coroutine would need several turns of the event loop for each request.
        """
        self._start()
        self.reads = True  # below, and not in a further turn
        try:
            for request in requests:
                if request.command == wire.PUSH:
                    if len(self._asked) >= PUSHES:  # a coroutine can wait
                        request.answer.set_result((wire.FULL, {}, ()))
                        self._ended.append(request.answer)
                        continue
                    request.produce(*self._take_producer())
                number = next(self.numbers)
                request.task, self._asked[number] = request, request
                request.answer.on_end = functools.partial(self._settle, number, request)
                self._transmit(number, request)
        finally:
            self._read()

    def _settle(self, number: int, request: Request, said: int, answer: wire.Fields) -> None:
        """Ends a request of ask_once()."""
        del self._asked[number]
        request.task = None
        self._ended.append(request.answer)
        if said == wire.ACCEPTED and request.command == wire.PUSH:
            self._give_back(request, answer)
        elif said == wire.FULL and not request.waits:
            self.later(self.repeat(request))
        if not self.reads:
            self._wake()

    def _wake(self) -> None:
        while self._ended:
            self._ended.pop().wake()

    def _read(self) -> None:
        self.reads = True
        try:
            super()._read()
        finally:
            self.reads = False
            self._wake()  # not before: the threads would compete with this one

    async def repeat(self, request: Request) -> tuple[wire.Fields, wire.Frames]:
        """Goes on with a request of ask_once() that was answered with FULL, or has to wait."""
        if request.command == wire.PUSH:
            return await self._produce(request), ()
        return await self._ask(request)

    def give_up(self, request: Request, seconds: float) -> None:
        """Ends a request of ask_once() whose caller has waited for so long."""
        if not request.answer.done():
            request.answer.set_exception(Timeout(self._why_late(request, seconds)))

    async def _can_trace(self) -> bool:
        """Asks once for each connection: a cluster with an old broker takes no metadata."""
        if self._takes_meta[0] != self.begun:
            answer, _ = await self.ask(wire.QUERY, o="ping")
            self._takes_meta = self.begun, answer["f"].get("meta") == 1
        return self._takes_meta[1]

    async def _terms(self, options: wire.Fields) -> wire.Fields:
        """Returns the terms of a task; the trace becomes a part of its metadata."""
        terms = dict(options)
        if (trace := terms.pop("trace", None)) and await self._can_trace():
            terms["meta"] = join(terms.get("meta", {}), trace)
        return terms

    async def push(self, group: str, bodies: Sequence[bytes], options: wire.Fields,
                   **batch: int) -> wire.Fields:
        """Pushes tasks with one message, and returns the answer when they are durable."""
        return await self._produce(
            make_push(group, bodies, await self._terms(options), **batch))

    async def push_some(self, group: str, bodies: Sequence[bytes], options: wire.Fields,
                        **batch: int) -> wire.Fields:
        """The same for the first bodies that the broker has room for; `c` is their number."""
        terms = await self._terms(options)
        request = make_push(group, bodies, terms, **batch)
        while True:
            request.divisible = len(bodies) > 1
            try:
                return await self._produce(request)
            except Apart:
                bodies, refused = bodies[:len(bodies) // 2], request.fields
                request = make_push(group, bodies, terms, **batch)
                request.produce(refused["p"], refused["s"])

    async def push_each(self, group: str, tasks: Sequence[tuple[bytes, wire.Fields]],
                        **batch: int) -> wire.Fields:
        """The same for tasks with options of their own."""
        items, frames = wire.pack(body for body, _ in tasks)
        terms = [await self._terms(options) for _, options in tasks]
        elements = [[item, own.pop("delay", 0), own] for item, own in zip(items, terms)]
        return await self._produce(Request(wire.PUSH, frames, {"g": group, "t": elements, **batch}))

    async def push_apart(self, group: str, tasks: Sequence[tuple[bytes, wire.Fields]],
                         **batch: int) -> list[int]:
        """Pushes each task with a message of its own, and returns the numbers.

        Many messages are on their way at once, and can overtake each other after FULL. Tasks with
        the same ordering key or unique key therefore go one after the other.
        """
        numbers, caller = [0] * len(tasks), asyncio.current_task()
        lines: dict[Any, list[int]] = {}
        is_ordered = any(options.get("order") for _, options in tasks)
        for at, (_, options) in enumerate(tasks):
            lines.setdefault(is_ordered or options.get("unique") or at, []).append(at)
        waiting = iter(lines.values())

        async def send() -> None:
            for line in waiting:
                for at in line:
                    body, options = tasks[at]
                    request = make_push(group, [body], await self._terms(options), **batch)
                    request.task = caller  # whose time-out then names the reason
                    numbers[at] = (await self._produce(request))["i"]

        senders = [asyncio.create_task(send()) for _ in range(min(PUSHES, len(lines)))]
        try:
            await asyncio.gather(*senders)
        finally:
            for sender in senders:
                sender.cancel()
        return numbers

    async def push_together(self, group: str, pushes: list[Push]) -> None:
        """Pushes a task for each push with one message, and notes their numbers.

        Raises Apart if they are to be repeated one by one.
        """
        for each in pushes:
            if each.options:
                each.options = await self._terms(each.options)
        answer = await self._produce(Request(wire.PUSH, (), {"g": group}, pushes))
        for task, each in enumerate(pushes, answer["i"]):
            each.task = task

    def _take_producer(self) -> tuple[int, int]:
        """Returns a producer without an unanswered push, and its next sequence number."""
        if self._producers and self._producers[-1][2] > time.monotonic() - IDLE:
            return self._producers.pop()[:2]
        return identity(), 1

    def _give_back(self, request: Request, answer: wire.Fields) -> None:
        """Lets the producer of an accepted push be used again."""
        sequence = request.fields["s"] + answer["c"]
        self._producers.append((request.fields["p"], sequence, time.monotonic()))

    async def _produce(self, request: Request) -> wire.Fields:
        """Sends a PUSH, which the broker accepts only once."""
        self._pushing = self._pushing or asyncio.Semaphore(PUSHES)
        async with self._pushing:
            if "p" not in request.fields:
                request.produce(*self._take_producer())
            begun = self.begun
            try:
                answer, _ = await self._ask(request)
            except Refused as error:
                #  The broker can forget a producer early. It has then not accepted this push,
                #  unless the push was sent on more than one connection.
                if error.code != "unknown" or request.fields["s"] == 1 or begun != self.begun:
                    raise
                request.produce(identity(), 1)
                answer, _ = await self._ask(request)
            if "i" in answer:  # not the holders of the keys of a list
                self._give_back(request, answer)
        return answer

    def later(self, work: Coroutine[Any, Any, Any]) -> asyncio.Task[Any]:
        """Does something in the background, which the end of the client waits for shortly."""
        task = asyncio.create_task(work)
        self._background.add(task)
        task.add_done_callback(self._background.discard)
        task.add_done_callback(lambda task: task.cancelled() or task.exception())
        return task

    async def within(self, seconds: Optional[float], function: Callable[..., Awaitable[T]],
                     *arguments: Any, spent: float = 0) -> T:
        """Returns the result of a function, or raises Timeout after so many seconds.

        Some of them may have been spent before.
        """
        if seconds is None:
            return await function(*arguments)
        late = ""

        def expire(task: asyncio.Task[Any], seconds: float) -> None:
            nonlocal late
            late = self._why_late(task, seconds)
            task.cancel()

        timer = asyncio.get_running_loop().call_later(
            max(seconds - spent, 0), expire, asyncio.current_task(), seconds)
        try:
            return await function(*arguments)
        except asyncio.CancelledError:
            if not late:
                raise
            raise Timeout(late) from None
        finally:
            timer.cancel()

    def _why_late(self, task: Any, seconds: float) -> str:
        """Returns the text of a Timeout: what is missing, and whether it may still happen."""
        late = f"not within {seconds:g} s: "
        mine = [request for request in self._asked.values() if request.task is task]
        if full := next((request.full for request in mine if request.full), ""):
            return late + advised(full)
        if not self.ready and not any(request.sent for request in mine):
            return late + shown(self.absence()) + "; nothing was sent"
        if not mine:
            return late + "results are missing"
        if mine[0].command == wire.COLLECT:
            return late + f"task {mine[0].fields['i']} has not ended"
        if mine[0].command == wire.LOCK and mine[0].fields.get("x") == 0:  # it waits in the queue
            return late + f"others hold the lock {mine[0].fields['n']}"
        return late + "the broker has not answered, and may still do what it was asked"

    async def close(self, patience: float = 2) -> None:
        """Finishes the work in the background, says BYE, and ends."""
        if self._background and self.ready:
            await asyncio.wait(self._background, timeout=patience)
        for task in (*self._background, self._life):
            if task:
                task.cancel()
                with contextlib.suppress(asyncio.CancelledError, Exception):
                    await task
