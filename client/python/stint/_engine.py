"""A thread with an event loop, in which the session of a client lives.

Heartbeats therefore do not depend on what the thread or the event loop of the user does. A
process that was forked has none of its parent's threads: its clients connect again with an
identity of their own, and never touch the sockets of the parent.
"""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import asyncio
import atexit
import collections
import concurrent.futures
import contextlib
import os
import threading
import time
import weakref
from typing import Any, Awaitable, Callable, Optional, Protocol, TypeVar

from . import _wire as wire
from ._address import Address
from ._bridge import Bridge
from ._errors import Error, Refused
from ._line import Line
from ._pushes import Pushes
from ._session import Answer, Request, Session

T = TypeVar("T")
EXIT_SECONDS = 3  # longest time that a client delays the end of its process


class Engine:
    """Runs functions with a session, from any thread. The thread begins with the first call."""

    def __init__(self, address: Address) -> None:
        self.address = address
        self._guard = threading.Lock()
        self._closed = False
        self._parts: Optional[tuple[asyncio.AbstractEventLoop, threading.Thread, Session]] = None
        self._pushes: Optional[Pushes] = None  # from the event loop that has called last
        self._begun: collections.deque[Request] = collections.deque()  # to be sent by the thread
        self._line = Line()
        _engines.add(self)

    def call(self, function: Callable[..., Awaitable[T]], *arguments: Any,
             timeout: Optional[float] = None, spent: float = 0) -> concurrent.futures.Future[T]:
        """Calls a coroutine function with the session and these arguments.

        Some of the seconds may have been spent before.
        """
        with self._guard:
            loop, session = self._use()
            work = session.within(timeout, function, session, *arguments, spent=spent)
            return asyncio.run_coroutine_threadsafe(work, loop)

    def begin(self, request: Request) -> tuple[asyncio.AbstractEventLoop, Session]:
        """Sends a request that needs no coroutine; its first answer is request.answer.

        The requests of several threads wake the thread of the session only once.
        """
        request.answer = Answer()
        with self._guard:
            loop, session = self._use()
            self._begun.append(request)
            if len(self._begun) == 1:
                loop.call_soon_threadsafe(self._send, session)
            return loop, session

    def _send(self, session: Session) -> None:
        #  Without the guard: the garbage collector may need it in this thread, to close the engine
        begun = []
        while self._begun:
            begun.append(self._begun.popleft())
        session.ask_once(begun)

    def tell(self, request: Request) -> None:
        """Sends a request whose answer nobody waits for. Does nothing after close()."""
        request.waits = False
        with contextlib.suppress(Error):
            self.begin(request)

    def ask(self, request: Request, timeout: Optional[float]) -> tuple[wire.Fields, wire.Frames]:
        """Returns the answer to a request, and blocks this thread."""
        began = time.monotonic()
        loop, session = self.begin(request)
        answer = request.answer
        try:
            answer.wait(timeout)
        finally:
            if not answer.done():  # after the time-out, or Ctrl-C
                with contextlib.suppress(RuntimeError):  # the client was closed
                    loop.call_soon_threadsafe(session.give_up, request, timeout or 0)
        said, fields, frames = answer.result()
        if said == wire.FULL or request.is_forgotten(fields):
            return block(self.call(Session.repeat, request, timeout=timeout,
                                   spent=time.monotonic() - began))
        if said == wire.ERROR:
            raise Refused(fields.get("m", ""), fields.get("e", ""))
        return fields, frames

    def ask_quickly(self, request: Request) -> tuple[wire.Fields, wire.Frames]:
        """The same without a time-out, and faster, for requests that may arrive twice."""
        parts = None if request.frames else self._parts
        return (parts and self._line.ask(parts[2], request.command, request.fields)
                or self.ask(request, None))

    async def call_async(self, function: Callable[..., Awaitable[T]], *arguments: Any,
                         timeout: Optional[float] = None) -> T:
        """The same for any event loop."""
        with self._guard:
            bridge, session = self._reach().bridge, self._use()[1]
            work = session.within(timeout, function, session, *arguments)
        return await bridge.call(work)

    async def push(self, group: str, body: bytes, options: dict[str, Any],
                   timeout: Optional[float]) -> int:
        """Pushes a task together with others that the running event loop pushes in this turn."""
        with self._guard:
            pushes = self._reach()
        return await pushes.push(group, body, options, timeout)

    def keep_order(self) -> None:
        """Has all pushes that the running event loop has begun come before its next call."""
        with self._guard:
            pushes = self._reach()
        pushes.begin()

    def _reach(self) -> Pushes:
        """Returns the way from the running event loop to the session."""
        (loop, session), here = self._use(), asyncio.get_running_loop()
        pushes = self._pushes
        if not pushes or pushes.bridge.here is not here or pushes.bridge.there is not loop:
            pushes = self._pushes = Pushes(session, Bridge(here, loop))
        return pushes

    def _use(self) -> tuple[asyncio.AbstractEventLoop, Session]:
        if self._closed:
            raise Error("this client was closed: make a new one")
        loop, _, session = self._parts = self._parts or self._start()
        return loop, session

    def finish(self, function: Callable[..., Awaitable[T]],
               *arguments: Any) -> Optional[concurrent.futures.Future[T]]:
        """The same at the end of a block. Returns None if the client was closed before."""
        try:
            return self.call(function, *arguments)
        except Error:
            return None

    def _start(self) -> tuple[asyncio.AbstractEventLoop, threading.Thread, Session]:
        loop = asyncio.SelectorEventLoop()  # on each system the one that can watch a descriptor
        thread = threading.Thread(target=_run, args=(loop,), name="stint", daemon=True)
        thread.start()
        return loop, thread, Session(self.address)

    def close(self, wait: bool = True) -> None:
        """Says BYE and ends the thread. A second call does nothing.

        The garbage collector must not wait, because it may run in any thread, also in this one.
        """
        with self._guard:
            self._closed = True
            parts, self._parts = self._parts, None
        if parts:
            self._line.close()
            loop, thread, session = parts
            _closing.add(thread)
            closed = asyncio.run_coroutine_threadsafe(session.close(), loop)
            closed.add_done_callback(lambda _: loop.call_soon_threadsafe(loop.stop))
            if wait:
                thread.join()

    def forget(self) -> None:
        """Begins anew in a child process."""
        _inherited.append((self._parts, self._pushes, self._line))
        self._parts, self._pushes, self._guard = None, None, threading.Lock()
        self._begun, self._line = collections.deque(), Line()


def block(call: concurrent.futures.Future[T]) -> T:
    """Returns the result of a call, which ends with its caller after Ctrl-C."""
    try:
        return call.result()
    finally:
        call.cancel()


class Run(Protocol):
    """What refers to an engine, and ends it when nothing refers to itself."""

    engine: Engine


def _run(loop: asyncio.AbstractEventLoop) -> None:
    asyncio.set_event_loop(loop)
    try:
        loop.run_forever()
        for task in asyncio.all_tasks(loop):
            task.cancel()
        for _ in range(3):  # turns until all callers know
            loop.run_until_complete(asyncio.sleep(0))
    finally:
        loop.close()
        _closing.discard(threading.current_thread())


#  Threads that say BYE
_closing: set[threading.Thread] = set()
_engines: weakref.WeakSet[Engine] = weakref.WeakSet()

#  Event loops and sockets of the parent process. They stay referenced, because their
#  finalizers would change what the parent still uses.
_inherited: list[Any] = []


@atexit.register
def _exit() -> None:
    """Lets all clients say BYE before the process ends."""
    for engine in list(_engines):
        engine.close(wait=False)
    for thread in list(_closing):
        thread.join(EXIT_SECONDS)


def _forked() -> None:
    _closing.clear()
    for engine in list(_engines):
        engine.forget()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_forked)
