"""The process that holds the connection of a worker, apart from the process of its handlers.

It answers heartbeats, keeps results until the broker has them, and watches time limits. No
handler can therefore delay a heartbeat, not even one that blocks its event loop or holds the
lock of its interpreter. It talks to the process of the handlers through a pipe:

    to the handlers    task TIME GROUP TASK FENCE ATTEMPT LIMIT META BODY, stop TASK FENCE,
                       ready TEXT, log LEVEL TEXT, end TEXT CODE
    from the handlers  end TASK FENCE VERDICT BODY DELAY, progress TASK FENCE DONE NOTE,
                       slots COUNT, away COUNT WHY, leave, quit

When the process of the handlers dies, this one ends without a word, as if it had died, too: the
broker then knows that one of the tasks may be the cause.
"""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import asyncio
import itertools
import json
import logging
import os
import signal
import socket
import time
from typing import Any, Optional

from . import _wire as wire
from ._address import Address, identity
from ._errors import Refused
from ._host import encode_hosts
from ._log import log
from ._peer import Peer
from ._pipe import Codec, Pipe

Key = tuple[int, int]  # task and fence


class _Attempt:
    """A task that a handler has."""

    def __init__(self, limit: float) -> None:
        self.limit = limit
        self.timer: Optional[asyncio.TimerHandle] = None
        self.progress: Optional[list[Any]] = None  # as reported last
        self.noted = 0.0  # when that was, by the monotonic clock
        self.reporting: Optional[asyncio.TimerHandle] = None  # runs for a second after a report


class Relay(Peer):
    """A worker without handlers."""

    def __init__(self, address: Address, groups: list[str], slots: int, name: str,
                 offers: str, idle: int, quota: int) -> None:
        """Leaves after idle milliseconds without need, or after quota tasks; 0 is never."""
        super().__init__(address)
        self.pipe: Pipe
        self.left: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._groups, self._slots, self._name = groups, slots, name
        offers = offers and encode_hosts(offers)
        self._fields = {key: value for key, value in (("offers", offers), ("idle", idle)) if value}
        self._quota, self._begun = quota, 0
        self._away, self._trouble = 0, ""  # slots without a process, and why one has not started
        self._identity, self._numbers = identity(), itertools.count(1)
        self._registering = 0  # number of the last READY
        self._running: dict[Key, _Attempt] = {}
        self._stuck: set[Key] = set()  # attempts that are over, while their handlers go on
        self._ended: list[list[Any]] = []  # results that are sent together
        self._unsure: dict[int, list[list[Any]]] = {}  # results that may not be durable

    def _credit(self) -> int:
        """Returns how many tasks this worker can hold. A stuck handler occupies its slot."""
        return max(self._slots - len(self._stuck) - self._away, 0)

    def _allow(self) -> None:
        unable = {"m": self._trouble} if self._trouble and not self._credit() else {}
        self.send(wire.CREDIT, c=self._credit(), z=self._slots, **unable)

    def holds_tasks(self) -> bool:
        return bool(self._running or self._stuck or self._ended or self._unsure)

    def begin(self) -> None:
        unsure = [item[:2] for items in self._unsure.values() for item in items]
        ended = [item[:2] for item in self._ended]
        held = [*([*key] for key in (*self._running, *self._stuck)), *ended, *unsure]
        self._registering = next(self._numbers)
        for at in range(0, len(held) or 1, wire.LIST_MAX):
            more: dict[str, Any] = {"k": at} if at else {}
            if at + wire.LIST_MAX < len(held):
                more["x"] = 1
            self.send(wire.READY, r=self._registering, w=self._identity, h=self._groups,
                      c=self._credit(), n=self._name, t=held[at:at + wire.LIST_MAX],
                      f=self._fields, o="confirm", z=self._slots, **more)
        if self._trouble:
            self._allow()
        for number, items in self._unsure.items():
            self._transmit(number, items)
        for key, attempt in self._running.items():
            if attempt.progress:
                age = int((time.monotonic() - attempt.noted) * 1000)
                self.send(wire.PROGRESS, t=[[*key, *attempt.progress, age]])

    def hear(self, command: int, fields: wire.Fields, frames: wire.Frames) -> None:
        if command == wire.TASK:
            for item in fields["t"]:
                self._start(fields["g"], item, frames)
        elif command in (wire.REVOKE, wire.STALE):
            for item in fields["t"]:
                self._stop((item[0], item[1]))
        elif command == wire.DRAIN:
            self._leave()
        elif command == wire.ACCEPTED and fields["r"] == self._registering:
            if self._slots:  # it does not leave
                self.pipe.send("ready", self._describe())
        elif command == wire.ACCEPTED:
            self._unsure.pop(fields["r"], None)
        elif command == wire.ERROR:
            self._refused(fields)
        self._check_end()

    def _describe(self) -> str:
        """Returns in words what this worker serves."""
        groups = ", ".join(f'"{group}"' for group in self._groups)
        return (f"ready: {self._slots} slot{'s' * (self._slots != 1)} for"
                f" group{'s' * (len(self._groups) != 1)} {groups}, broker {self.endpoint}")

    def _start(self, group: str, item: list[Any], frames: wire.Frames) -> None:
        task, fence, attempt, body, limit, meta = (*item, 0, 0, 0, 0)[:6]
        key = task, fence
        if key in self._running or key in self._stuck:
            return
        if len(self._running) >= self._credit():  # it was sent before the broker knew
            self.send(wire.RETURN, t=[[task, fence]])
            return
        self._running[key] = this = _Attempt(limit / 1000)
        if limit:
            this.timer = asyncio.get_running_loop().call_later(this.limit, self._late, key)
        self.pipe.send("task", time.monotonic(), group, task, fence, attempt, this.limit,
                       meta or {}, wire.unpack(body, frames))
        self._begun += 1
        if self._begun == self._quota:
            self._leave()

    def _stop(self, key: Key) -> None:
        """Tells the handler of an attempt that is over; until it ends, it occupies its slot."""
        if attempt := self._running.pop(key, None):
            if attempt.timer:
                attempt.timer.cancel()
            self._stuck.add(key)
            self.pipe.send("stop", *key)
            self._allow()

    def _late(self, key: Key) -> None:
        limit = self._running[key].limit
        self._stop(key)
        text = f"the attempt took longer than its time limit of {limit:g} s"
        self._submit([[*key, wire.FAILED, text.encode(), 0]])  # alone: see _transmit

    def take(self, what: str, *message: Any) -> None:
        """Takes a message of the process of the handlers."""
        if what == "end":
            self._finish((message[0], message[1]), list(message))
        elif what == "progress":
            self._progress((message[0], message[1]), list(message[2:]))
        elif what == "slots" and self._slots:  # it does not leave
            self._slots = message[0]
            self._allow()
        elif what == "away":
            self._away, self._trouble = message
            self._allow()
        elif what == "leave":
            self._leave()
        elif what == "quit" and not self.left.done():
            self.left.set_result(None)
        self._check_end()

    def _finish(self, key: Key, result: list[Any]) -> None:
        if attempt := self._running.pop(key, None):
            if attempt.timer:
                attempt.timer.cancel()
            self._add(result)
        elif key in self._stuck:
            self._stuck.remove(key)
            self.send(wire.RETURN, t=[[*key]])
            self._allow()

    def _progress(self, key: Key, progress: list[Any]) -> None:
        """Reports at once, and then at most once a second."""
        if attempt := self._running.get(key):
            attempt.progress, attempt.noted = progress, time.monotonic()
            if not attempt.reporting:
                self._report(key, None)

    def _report(self, key: Key, before: Optional[list[Any]]) -> None:
        attempt = self._running.get(key)
        if not attempt or not attempt.progress or attempt.progress is before:
            if attempt:
                attempt.reporting = None
            return
        self.send(wire.PROGRESS, t=[[*key, *attempt.progress]])
        attempt.reporting = asyncio.get_running_loop().call_later(
            1, self._report, key, attempt.progress)

    def _add(self, result: list[Any]) -> None:
        if not self._ended:
            asyncio.get_running_loop().call_soon(self._flush)
        self._ended.append(result)

    def _flush(self) -> None:
        ended, self._ended = self._ended, []
        for bodies in wire.split([item[3] for item in ended]):
            items, ended = ended[:len(bodies)], ended[len(bodies):]
            self._submit(items)

    def _submit(self, items: list[list[Any]]) -> None:
        number = next(self._numbers)
        self._unsure[number] = items
        self._transmit(number, items)

    def _transmit(self, number: int, items: list[list[Any]]) -> None:
        bodies, frames = wire.pack(item[3] for item in items)
        stuck = {"o": "running"} if (items[0][0], items[0][1]) in self._stuck else {}
        self.send(wire.RESULT, *frames, r=number, **stuck,
                  t=[[*item[:3], body, item[4]] for item, body in zip(items, bodies)])

    def _refused(self, fields: wire.Fields) -> None:
        """Sends refused results again one by one; one that is refused alone is a failure."""
        text = fields.get("m", "")
        items = self._unsure.pop(fields.get("r", -1), [])
        if fields.get("r") == self._registering:
            raise Refused(text, fields.get("e", ""))
        for item in items:
            if len(items) == 1:
                reason = f"the broker refuses the result: {text}"
                log.error("task %d: %s", item[0], reason)
                item = [*item[:2], wire.FAILED, reason.encode(), 0]
            self._submit([item])

    def _leave(self) -> None:
        """Takes no more tasks, and ends when those that it has are done."""
        self._slots = 0
        self.send(wire.CREDIT, c=0)

    def _check_end(self) -> None:
        if not (self._slots or self._running or self._ended or self._unsure or self.left.done()):
            self.left.set_result(None)


class _ToHandlers(logging.Handler):
    """Logs in the process of the handlers, where the user has set up logging."""

    def __init__(self, pipe: Pipe) -> None:
        super().__init__()
        self._pipe = pipe

    def emit(self, record: logging.LogRecord) -> None:
        self._pipe.send("log", record.levelno, record.getMessage())


async def _watch(parent: int) -> None:
    """Ends with the process of the handlers, even if a child of that keeps the pipe open."""
    while os.getppid() == parent:
        await asyncio.sleep(1)
    os._exit(1)


async def _relay(end: socket.socket, parent: int, brokers: str, key_file: Optional[str],
                 *options: Any) -> None:
    try:
        codec = Codec(end, False)
    except OSError:  # the other process has ended before it was ready
        os._exit(1)
    relay = Relay(Address(brokers, key_file), *options)
    relay.pipe = pipe = await Pipe.open(end, relay.take, codec)
    pipe.lost.add_done_callback(lambda _: os._exit(1))
    log.addHandler(_ToHandlers(pipe))
    log.propagate = False
    watch = asyncio.create_task(_watch(parent))
    life = asyncio.create_task(relay.live())
    await asyncio.wait({life, relay.left}, return_when=asyncio.FIRST_COMPLETED)
    text = code = ""
    if life.done() and (error := life.exception()):
        text = str(error) if isinstance(error, Refused) else f"{type(error).__name__}: {error}"
        code = getattr(error, "code", "")
    life.cancel()
    await asyncio.wait({life})
    watch.cancel()
    pipe.send("end", text, code)
    pipe.close()
    await pipe.lost


def main(descriptor: str, options: str) -> None:
    """Runs the process; the pipe is an inherited descriptor."""
    for number in (signal.SIGINT, signal.SIGTERM):  # sent to the whole group of processes
        signal.signal(number, signal.SIG_IGN)
    asyncio.run(_relay(socket.socket(fileno=int(descriptor)), *json.loads(options)))
