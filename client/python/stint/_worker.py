"""The process of a worker that runs its handlers."""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import asyncio
import contextlib
import functools
import os
import signal
import socket
import subprocess
import sys
import time
from typing import Any, Optional, Union

from . import _forks
from ._errors import Error, Refused
from ._log import log
from ._orphans import Orphans
from ._pipe import Codec, Pipe
from ._pooled import Renewal
from ._serve import start
from ._slots import Coroutines, Handler, Outcome, Processes, Threads, choose, print_lines
from ._text import cut, shown
from ._values import Payload
from ._wire import FAILED

NOTE_MAX = 128  # bytes of the text of a progress, or of why no task can run
LATE = 1.0  # seconds after which a task that has not begun is reported


class Worker:
    """The process of the handlers; a second process has the connection (see _relay)."""

    def __init__(self, options: list[Any], handler: Handler, processes: bool = False,
                 renewal: Optional[Renewal] = None,
                 relay: Optional[tuple[socket.socket, subprocess.Popen[bytes]]] = None) -> None:
        """The options are those of describe(); the relay may have been started with them."""
        self._options, self._relay = options, relay
        self._handler, self._processes, self._most = handler, processes, options[4]
        self._running: dict[tuple[int, int], tuple[Payload, asyncio.Task[Outcome]]] = {}
        self._renewal, self._finished = renewal or Renewal(), 0
        self._open = self._leaving = self._blocked = False
        self._first_at = 0.0  # when the first handler began; none has delayed a task before
        self._end: Optional[Error] = None
        self._orphans: Optional[Orphans] = None
        self._pipe: Pipe
        self._slots: Union[Coroutines, Threads, Processes]

    async def run(self) -> None:
        """Returns when the worker has left, or raises why the broker refuses it."""
        _forks.prepare()
        self._slots = (Processes(self._handler, self._renewal, self._withhold) if self._processes
                       else choose(self._handler))
        ours, relay = self._relay or start(self._options)
        codec = Codec(ours, True)
        self._orphans = Orphans(self._running) if os.getpid() == 1 else None
        self._pipe, self._open = await Pipe.open(ours, self._take, codec), True
        self.resize(self._most)  # it may have changed meanwhile
        self._end = Error("the process that keeps the connection has died: start the worker again")
        try:
            await asyncio.shield(self._pipe.lost)
        except asyncio.CancelledError:
            self._pipe.send("quit")
            await asyncio.wait({self._pipe.lost}, timeout=2)
            raise
        finally:
            if self._orphans:
                self._orphans.close()
            self._slots.close()
            for _, attempt in self._running.values():
                attempt.cancel()
            self._pipe.close()
            relay.wait()
        if self._end:
            raise self._end

    def leave(self) -> None:
        """Lets the worker finish its tasks and leave; the second time it leaves at once."""
        running = sum(not payload.over for payload, _ in self._running.values())
        if running and not self._leaving:
            log.warning("the worker leaves when its running tasks have ended, %d are left; a second"
                        " signal ends it at once", running)
        self._pipe.send("quit" if self._leaving else "leave")
        self._leaving = True

    def resize(self, slots: int) -> None:
        """Has the worker hold up to so many tasks from now on."""
        self._most = slots
        if self._open:
            self._pipe.send("slots", slots)

    def _withhold(self, slots: int, trouble: str) -> None:
        self._pipe.send("away", slots, _note(trouble))

    def _take(self, what: str, *message: Any) -> None:
        if what == "task":
            sent, group, task, fence, attempt, limit, meta, body = message
            payload = Payload(body, task, fence, attempt, limit, group, meta)
            payload._home = self._options[1], self._options[2]
            running = asyncio.get_running_loop().create_task(self._attempt(payload, sent))
            running.add_done_callback(functools.partial(self._ended, (task, fence)))
            self._running[task, fence] = payload, running
        elif what == "stop":
            self._stop((message[0], message[1]))
        elif what == "ready":
            _announce(message[0])
        elif what == "log":
            log.log(message[0], "%s", message[1])
        elif what == "end":
            text, code = message
            self._end = Refused(text, code) if code else Error(text) if text else None

    def _stop(self, key: tuple[int, int]) -> None:
        if key in self._running:
            payload, attempt = self._running[key]
            payload.over = True
            attempt.cancel()

    def _check_loop(self, payload: Payload, sent: float) -> None:
        """Warns once if handlers that should only await have kept a task from its beginning."""
        now = time.monotonic()
        self._first_at = self._first_at or now
        late = now - max(sent, self._first_at)
        if (late > LATE and not self._blocked and self._most > 1
                and isinstance(self._slots, Coroutines)):
            self._blocked = True
            log.warning("task %d of %s has begun %.1f s late, because another handler has blocked"
                        " the event loop: call blocking functions with asyncio.to_thread, or serve"
                        " a function without async", payload.task, payload.group, late)

    async def _attempt(self, payload: Payload, sent: float) -> Outcome:
        self._check_loop(payload, sent)
        loop, key = asyncio.get_running_loop(), (payload.task, payload.fence)

        def report(done: float, note: str) -> None:
            text = _note(note)
            loop.call_soon_threadsafe(self._pipe.send, "progress", *key, round(done * 1000), text)

        payload._report = report
        return await self._slots(payload)

    def _ended(self, key: tuple[int, int], attempt: asyncio.Task[Outcome]) -> None:
        """Reports the end of an attempt, also of one that was stopped before it began."""
        del self._running[key]
        if attempt.cancelled():
            outcome = Outcome(FAILED, b"the attempt was stopped")
        elif error := attempt.exception():
            outcome = Outcome(FAILED, f"the worker cannot run it: {error!r}".encode())
        else:
            outcome = attempt.result()
        self._finished += 1
        if not self._processes and self._renewal.is_too_large(os.getpid(), self._finished):
            self._pipe.send("leave")  # before the result, which would bring the next task
        self._pipe.send("end", *key, *outcome)
        if self._orphans:
            self._orphans.look()


def _note(text: str) -> str:
    return cut(text, NOTE_MAX)


def _announce(text: str) -> None:
    """Logs that the worker is ready, or prints it if the program has set up no logging."""
    if log.hasHandlers():
        log.info("%s", text)
    else:
        print(f"stint: {shown(text)}", file=sys.stderr, flush=True)


def work(worker: Worker) -> None:
    """Runs a worker in this thread. SIGTERM and Ctrl-C let it leave."""
    async def run() -> None:
        with contextlib.suppress(ValueError, RuntimeError):  # not in the main thread
            for number in (signal.SIGINT, signal.SIGTERM):
                asyncio.get_running_loop().add_signal_handler(number, worker.leave)
        await worker.run()

    print_lines()
    asyncio.run(run())
