"""Ways to run handlers: as coroutines, in threads, or in processes.

Each way is a function that runs one attempt and returns its outcome. When the attempt is over
before its handler, the call is cancelled. A coroutine is then cancelled, too, and a process is
killed, but a thread cannot be ended: its call returns when the handler does.
"""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import asyncio
import contextlib
import inspect
import io
import multiprocessing
import os
import queue
import signal
import socket
import sys
import threading
import time
from typing import Any, Awaitable, Callable, NamedTuple, Optional, Union

from . import _forks, hooks
from ._dispatch import Dispatcher
from ._errors import Later, Over, Refused, describe
from ._log import log
from ._pipe import Codec, Pipe
from ._pooled import Renewal
from ._terms import count_milliseconds
from ._trace import enter
from ._values import Body, Payload, handling, to_bytes
from ._wire import DONE, FAILED, LATER, REFUSED

Handler = Callable[[Payload], Union[Body, Awaitable[Body]]]

TEXT_MAX = 16 << 10  # bytes of the reason for a failure; the broker keeps no more
GAP = b"\n  [...]\n"  # stands for the middle of a longer one
PAUSE = 0.01  # seconds between two looks at the steps that outlast their handler
HUNG_SECONDS = 5.0  # after which a thread that goes on is reported
GRACE_SECONDS = 5.0  # for the exit of a process that is renewed
BACKOFF_FIRST, BACKOFF_LAST = 1, 60  # seconds after a process has failed to start


class Outcome(NamedTuple):
    """What the broker is told about an attempt."""

    verdict: int
    body: bytes
    delay: int = 0  # milliseconds until the next attempt; 0: the back-off of the task


def _reason(text: str) -> bytes:
    """Returns a text as the reason for a failure; if it is too long, its beginning and its end."""
    body = text.encode(errors="backslashreplace")  # it may quote a broken payload
    if len(body) <= TEXT_MAX:
        return body
    head = TEXT_MAX // 4
    body = body[:head] + GAP + body[head + len(GAP) - TEXT_MAX:]
    return body.decode(errors="ignore").encode()  # a character may have been cut


def failure(error: BaseException, payload: Payload) -> Outcome:
    """Returns the outcome for an exception of a handler, and logs it.

    If a step has decided how the attempt ends, the exception only tells where.
    """
    about = f"task {payload.task} of {payload.group}"
    trace = error.__traceback__
    while trace and trace.tb_frame.f_globals is globals():  # without the call of the handler
        trace = trace.tb_next
    error = payload._end or error
    step = payload._attempt.blame(error) if payload._attempt else ""
    if isinstance(error, Refused):
        log.error("%s is refused: %s", about, error)
        cause = error.__cause__ and describe(error.__cause__, error.__cause__.__traceback__)
        return Outcome(REFUSED, _reason(f"{step}{error}" + f"\ncaused by {cause}" * bool(cause)))
    if isinstance(error, Later):
        text = str(error)
        if payload._attempt and not payload._end:
            failures = payload._attempt.failures
            text = failures.ask_to_repeat(error) + text + failures.advise_later(error)
        log.info("%s runs later: %s", about, text)
        return Outcome(LATER, _reason(text), count_milliseconds(float(error.seconds)))
    if isinstance(error, Over):
        log.info("%s: attempt %d is over: %s", about, payload.attempt, error)
        return Outcome(FAILED, _reason(str(error)))
    log.error("%s: attempt %d has failed", about, payload.attempt,
              exc_info=(type(error), error, trace))
    advice = payload._attempt.failures.advise(error) if payload._attempt else ""
    return Outcome(FAILED, _reason(step + describe(error, trace) + advice))


def success(result: Any, payload: Payload) -> Outcome:
    """Returns the outcome for what a handler has returned."""
    if payload._end:  # a pool of threads may have kept the exception to itself
        raise Over(str(payload._end))
    return Outcome(DONE, to_bytes(result, "result"))


def _begin(payload: Payload) -> None:
    """Notes where a handler starts, so that its steps can find its other branches."""
    enter(payload.meta)
    handling.set(id(payload))
    payload._threads = [threading.current_thread(), *threading.enumerate()]


def _close(payload: Payload, has_failed: bool) -> None:
    """Ends the waits of a handler that has ended. No further step begins."""
    payload._has_failed, payload._returned, payload._root = has_failed, True, None
    payload._wake_steps()


def _finish_steps(payload: Payload, has_failed: bool) -> None:
    _close(payload, has_failed)
    while payload._steps:
        time.sleep(PAUSE)


async def supervise(result: Awaitable[Any], payload: Payload) -> Any:
    """Returns the result of a handler that is a coroutine, when its running steps have ended."""
    payload._root, process, has_failed = asyncio.current_task(), os.getpid(), True
    try:
        value, has_failed = await result, False
        return value
    finally:
        _close(payload, has_failed)
        while payload._steps and os.getpid() == process:
            await asyncio.sleep(PAUSE)


def call(handler: Handler, payload: Payload, run: Callable[[Any], Any]) -> Outcome:
    """Calls a handler in this thread. run() awaits a result that is awaitable."""
    _begin(payload)
    try:
        with hooks.attempting(payload):
            return _call(handler, payload, run)
    except BaseException as error:  # SystemExit, too: a handler does not end its worker
        return failure(error, payload)


def _call(handler: Handler, payload: Payload, run: Callable[[Any], Any]) -> Outcome:
    process = os.getpid()
    try:
        result = handler(payload)
        if inspect.isawaitable(result):
            result = run(supervise(result, payload))
        _forks.end_stray(process)
        _finish_steps(payload, False)
        return success(result, payload)
    except BaseException as error:
        _forks.end_stray(process, error)
        _finish_steps(payload, True)
        raise


class Coroutines:
    """Runs each attempt in the event loop of the worker."""

    def __init__(self, handler: Handler) -> None:
        self._handler = handler

    async def __call__(self, payload: Payload) -> Outcome:
        _begin(payload)
        process = os.getpid()
        try:
            with hooks.attempting(payload):
                result: Any = self._handler(payload)
                result = await supervise(result, payload)
                _forks.end_stray(process)
                return success(result, payload)
        except BaseException as error:
            if not payload._end and not isinstance(error, (Exception, SystemExit, Over)):
                raise
            _forks.end_stray(process, error)
            return failure(error, payload)

    def close(self) -> None:
        """Does nothing: the tasks of the event loop are cancelled by the worker."""


class Threads:
    """Runs attempts in threads, which are daemons: a hung one does not keep the process."""

    def __init__(self, handler: Handler) -> None:
        self._handler, self._loop = handler, asyncio.get_running_loop()
        self._idle, self._closed = 0, False
        self._payloads: queue.SimpleQueue[Any] = queue.SimpleQueue()

    async def __call__(self, payload: Payload) -> Outcome:
        ended: asyncio.Future[Outcome] = self._loop.create_future()
        if self._idle:
            self._idle -= 1
        else:
            threading.Thread(target=self._work, name="stint handler", daemon=True).start()
        self._payloads.put((payload, ended))
        while not ended.done():
            try:
                await asyncio.shield(ended)
            except asyncio.CancelledError:
                if self._closed:
                    raise
                self._loop.call_later(HUNG_SECONDS, self._warn, payload, ended)
        self._idle += 1
        return ended.result()

    @staticmethod
    def _warn(payload: Payload, ended: asyncio.Future[Outcome]) -> None:
        if not ended.done():
            log.warning(
                "task %d of %s is over, but its handler still runs and occupies a slot; with"
                " processes=True it would have been ended", payload.task, payload.group)

    def _work(self) -> None:
        while (item := self._payloads.get()) is not None:
            payload, ended = item
            outcome = call(self._handler, payload, self._await)
            with contextlib.suppress(RuntimeError):  # the event loop was closed
                self._loop.call_soon_threadsafe(ended.set_result, outcome)

    def _await(self, result: Any) -> Any:
        async def body() -> Any:
            return await result
        return asyncio.run_coroutine_threadsafe(body(), self._loop).result()

    def close(self) -> None:
        """Ends the idle threads, and waits for the others no longer."""
        self._closed = True
        for _ in range(self._idle):
            self._payloads.put(None)


class Mixed(Coroutines):
    """Runs the coroutine functions of an app in the event loop, and its others in threads."""

    def __init__(self, handler: Dispatcher) -> None:
        super().__init__(handler)
        self._awaits, self._threads = handler.awaits, Threads(handler)

    async def __call__(self, payload: Payload) -> Outcome:
        if self._awaits(payload):
            return await super().__call__(payload)
        return await self._threads(payload)

    def close(self) -> None:
        """Ends the threads."""
        self._threads.close()


class Processes:
    """Runs each attempt in a process, which serves one attempt after another.

    While a process is renewed or fails to start, its slot takes no task, whose time limit would
    run meanwhile. withhold() gets the number of such slots, and the last failure.
    """

    def __init__(self, handler: Handler, renewal: Optional[Renewal] = None,
                 withhold: Callable[[int, str], None] = lambda slots, trouble: None) -> None:
        self._handler, self._renewal, self._withhold = handler, renewal or Renewal(), withhold
        self._replacing: dict[_Child, asyncio.Task[None]] = {}  # by the former process
        self._all: set[_Child] = set()
        self._idle: list[_Child] = []

    async def __call__(self, payload: Payload) -> Outcome:
        child = self._find() or await self._new()
        try:
            outcome = await child.run(payload)
        except BaseException:
            self._all.discard(child)
            child.kill()
            raise
        if not child.ready.done():
            self._begin_replacing(child, outcome.body.decode())
        elif child.pipe.lost.done():
            self._all.discard(child)
            child.release()
        elif (child.tasks == self._renewal.tasks
              or self._renewal.is_too_large(child.pid, child.tasks)):
            self._begin_replacing(child, "")
        else:
            self._idle.append(child)
        return outcome

    def _begin_replacing(self, child: _Child, trouble: str) -> None:
        self._replacing[child] = asyncio.create_task(self._replace(child, trouble))
        self._withhold(len(self._replacing), trouble)

    async def _replace(self, child: _Child, trouble: str) -> None:
        await self._retire(child)
        pause, trouble = BACKOFF_FIRST, trouble or await self._add()
        while trouble:
            log.error("%s; the next one starts in %d s", trouble, pause)
            self._withhold(len(self._replacing), trouble)
            await asyncio.sleep(pause)
            pause, trouble = min(2 * pause, BACKOFF_LAST), await self._add()
        del self._replacing[child]
        self._withhold(len(self._replacing), "")

    async def _retire(self, child: _Child) -> None:
        child.pipe.send(None)
        await asyncio.wait({child.pipe.lost}, timeout=GRACE_SECONDS)
        self._all.discard(child)
        child.kill()

    async def _add(self) -> str:
        """Adds an idle process, or returns why it has not started."""
        try:
            child = await self._new()
        except Exception as error:
            return f"the process of the handler cannot start: {error!r}"
        await asyncio.wait({child.ready, child.pipe.lost}, return_when=asyncio.FIRST_COMPLETED)
        if child.ready.done():
            self._idle.append(child)
            return ""
        trouble = child.describe_end()
        await self._retire(child)
        return trouble

    def _find(self) -> Optional[_Child]:
        """Returns an idle process, unless all have died, for example for lack of memory."""
        while self._idle:
            child = self._idle.pop()
            if not child.pipe.lost.done():
                return child
            self._all.discard(child)
            child.release()
        return None

    async def _new(self) -> _Child:
        child = _Child(self._handler)
        try:
            await child.open()
        except BaseException:  # the attempt was cancelled
            child.kill()
            raise
        self._all.add(child)
        return child

    def close(self) -> None:
        """Ends all processes: idle ones by themselves, and others with SIGKILL."""
        for replacing in self._replacing.values():
            replacing.cancel()
        for child in self._all:
            if child in self._idle:
                child.pipe.send(None)
            else:
                child.kill()


class _Child:
    """A process for handlers, as its parent sees it."""

    def __init__(self, handler: Handler) -> None:
        self.pipe: Pipe
        self.ready: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._outcome: asyncio.Future[Outcome]
        self._report: Callable[[float, str], None]
        self._end, theirs = socket.socketpair()
        self._codec = Codec(self._end, True)
        context = multiprocessing.get_context()
        #  With a fork server the new process is not a child of this one, but of the server,
        #  which ends with this process.
        parent = 0 if context.get_start_method() == "forkserver" else os.getpid()
        self._process = context.Process(
            target=_serve, args=(theirs, handler, parent, len(hooks._attempts)),
            name="stint handler")
        self._process.start()
        self.pid, self.tasks = self._process.pid or 0, 0
        theirs.close()

    async def open(self) -> None:
        self.pipe = await Pipe.open(self._end, self._take, self._codec)

    def _take(self, what: str, *message: Any) -> None:
        if what == "progress":
            self._report(*message)
        elif what == "ready":
            self.ready.set_result(None)
        elif not self._outcome.done():
            self._outcome.set_result(Outcome(*message))

    async def run(self, payload: Payload) -> Outcome:
        self._outcome = asyncio.get_running_loop().create_future()
        self._report = payload.progress
        self.tasks += 1
        self.pipe.send(*payload.__getnewargs__(), payload._home)
        either: set[asyncio.Future[Any]] = {self._outcome, self.pipe.lost}
        await asyncio.wait(either, return_when=asyncio.FIRST_COMPLETED)
        if self._outcome.done():
            return self._outcome.result()
        text = self.describe_end()
        if not self.ready.done():
            return Outcome(LATER, text.encode(), 1)
        log.error("task %d of %s: %s", payload.task, payload.group, text)
        return Outcome(FAILED, text.encode())

    def describe_end(self) -> str:
        """Returns how a process has ended, after the loss of its pipe."""
        self._process.join(1)
        code = self._process.exitcode
        how = f"was killed by signal {-code}" if code and code < 0 else f"has exited with {code}"
        return f"the process of the handler {how}" + " while loading" * (not self.ready.done())

    def kill(self) -> None:
        """Kills the process, and all programs that its handler has started."""
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.pid, signal.SIGKILL)
        self._process.kill()
        self._process.join(1)
        self.release()

    def release(self) -> None:
        """Closes the descriptors of a process that has ended."""
        getattr(self, "pipe", self._end).close()  # there is no pipe before open() returns
        with contextlib.suppress(ValueError):  # it still runs
            self._process.close()


def print_lines() -> None:
    """Has print() write each line at once, also if the output of the worker is a log file."""
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(line_buffering=True)


def _end_with(parent: int) -> None:
    """Ends this process and what it has started after the death of its parent."""
    while os.getppid() == parent:
        time.sleep(1)
    os.killpg(0, signal.SIGKILL)


def _serve(end: socket.socket, handler: Handler, parent: int, hook_count: int) -> None:
    """Runs one attempt after another in a child process."""
    if len(hooks._attempts) < hook_count:
        log.warning("the process of the handler lacks hooks of its worker: add them when a module"
                    " is imported, not under  if __name__ == '__main__':")
    os.setpgid(0, 0)
    _forks.prepare()
    print_lines()
    for number in (signal.SIGINT, signal.SIGTERM):  # the parent lets this process finish
        signal.signal(number, _forks.ignore)
    threading.Thread(target=_end_with, args=(parent or os.getppid(),), daemon=True).start()
    guard, codec = threading.Lock(), Codec(end, False)

    def send(*message: Any) -> None:
        with guard:
            end.sendall(codec.pack(message))

    def report(done: float, note: str) -> None:
        send("progress", done, note)

    def body(result: Any) -> Any:
        async def whole() -> Any:
            return await result
        return asyncio.run(whole())

    send("ready")
    while data := end.recv(1 << 20):
        for message in codec.unpack(data):
            if message[0] is None:
                return
            *arguments, home = message
            payload = Payload(*arguments)
            payload._report = report
            if home:
                payload._home = home[0], home[1]
            send("end", *call(handler, payload, body))


def choose(handler: Handler) -> Union[Coroutines, Threads]:
    """Returns the way to run this handler in this process."""
    if isinstance(handler, Dispatcher) and any(work.awaits for work in handler.works.values()):
        return Mixed(handler)
    function: Optional[Any] = getattr(handler, "__call__", None)
    if inspect.iscoroutinefunction(handler) or inspect.iscoroutinefunction(function):
        return Coroutines(handler)
    return Threads(handler)
