"""A connection to the broker, which is made again whenever it is lost (PROTOCOL.md, 6).

A Peer runs in one event loop. A subclass says in begin() what a new connection needs to hear,
and gets all answers in hear(). Messages are handed to libzmq only while there is a connection,
so a request that was given up while the broker was away never reaches it later.
"""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import asyncio
import random
import struct
import time
from socket import AF_INET6
from typing import Any, Optional

import zmq

from . import _wire as wire
from ._address import Address, may_follow
from ._key import read_key
from ._log import log
from ._pulse import Pulse
from ._route import CONTEXT_FILES, SOCKET_FILES, Route, has_room
from ._share import Share

METADATA = 95  # ZMQ_METADATA, which older versions of pyzmq do not name
CONNECT_MAX_MS = 10_000  # the address of a replaced pod may never answer
RETRY_MS = 100  # first wait of libzmq between its own attempts to connect a socket
RETRY_MAX_MS = 1000


def backoff(failed: int, chance: int) -> int:
    """Returns the milliseconds before the next connection, after `failed` earlier pauses.

    chance is any random number, and changes the wait by up to a fifth.
    """
    wait = min(wire.RECONNECT_MS << failed, wire.RECONNECT_MAX)
    return wait - wait // 5 + chance % (wait * 2 // 5 + 1)


async def _only_six(endpoint: str) -> bool:
    """Returns whether the host of an endpoint has only IPv6 addresses.

    Most brokers listen on IPv4, also on hosts with both.
    """
    host = endpoint.removeprefix("tcp://").rpartition(":")[0]
    if endpoint.startswith("ipc://") or host.startswith("["):
        return host.startswith("[")
    try:
        found = await asyncio.get_running_loop().getaddrinfo(host, None)
    except OSError:
        return False
    return all(family == AF_INET6 for family, *_ in found)


class Peer:
    """One side of a connection that heartbeats, and that moves between the brokers of a list."""

    def __init__(self, address: Address) -> None:
        self.address = address
        self.endpoint = address.brokers[0]  # in use
        self.beat = wire.HEARTBEAT_MS / 1000  # seconds between heartbeats
        self.patience = self.beat * wire.LIVENESS  # seconds of silence until the broker is lost
        self.known = 0.0  # when the broker was heard last, on any connection
        self.ready = False  # True while there is a connection
        self.reads = False  # True if _read() follows in this turn of the event loop
        self._last = self.endpoint  # which served last
        self._tried: set[str] = set()  # brokers that have failed since the last pause
        self._leader: Optional[str] = None  # as the standby in use has said; "": it is unknown
        self._learned = ""  # the last leader that is not on the list; tried after the others
        self._about = ""  # what the last standby has said, for people
        self._pulse = Pulse()
        self._share = Share(self.endpoint)
        self._socket: Optional[zmq.Socket[bytes]] = None
        self._route: Route  # of the messages, while there is a socket
        self._sent = self._heard = 0.0
        self._greeted = False
        self._starved = False  # True if the last attempt to connect lacked descriptors
        self._context: Optional[zmq.Context[zmq.Socket[bytes]]] = None
        self._over: asyncio.Future[None]  # the end of this connection
        self._sooner: asyncio.Future[None]  # a change of the time between heartbeats
        self._random = random.Random()  # for pauses; seeded by the system

    def begin(self) -> None:
        """Sends on a new connection what the broker has to know."""
        raise NotImplementedError

    def remind(self) -> None:
        """Sends the heartbeat, or a message that replaces it."""
        self.send(wire.HEARTBEAT)

    def hear(self, command: int, fields: wire.Fields, frames: wire.Frames) -> None:
        """Takes a message that is not about the connection."""
        raise NotImplementedError

    def is_direct(self) -> bool:
        """Returns whether there is a direct connection. Any thread may ask."""
        return self.ready and self._route.direct is not None

    def absence(self) -> str:
        """Returns in words that no broker answers."""
        if self._starved:
            return (f"cannot connect to {self.address}: this process has no free file descriptor"
                    " (ulimit -n)")
        if self._about:
            return self._about
        text = f"no broker answers at {self.address}"
        if self.address.key_file and "tcp:" in str(self.address):
            text += f", or it refuses the key {self.address.key_file}"
        return text + "; try: stint ping"

    def send(self, command: int, *frames: bytes, **fields: Any) -> bool:
        """Returns False without a connection; the next begin() has to repeat the message."""
        if not self.ready or not self._socket:
            return False
        try:
            self._route.send(self._share.fold(wire.encode(command, fields), frames))
        except zmq.Again:
            self.ready = False
            return False
        self._sent = time.monotonic()
        #  The descriptor of the socket reports an event only once, and sending may consume it.
        if not self.reads and not self._route.direct:
            asyncio.get_running_loop().call_soon(self._read)
        if frames:
            self._share_more(self._share.offer())
        return True

    def _share_more(self, message: Optional[wire.Fields]) -> None:
        """Sends the next message of the agreement on a memory for large payloads, if any."""
        if message:
            self.send(wire.MEMORY, **message)

    async def live(self) -> None:
        """Keeps a connection until it is cancelled."""
        try:
            await self._live()
        finally:
            context, self._context = self._context, None
            if context:
                context.term()  # when BYE is sent, or after a second

    def holds_tasks(self) -> bool:
        """Such a peer reconnects within a second, or a restarted broker gives its tasks away."""
        return False

    def _several(self) -> bool:
        return len(self.address.brokers) > 1 or self._learned != ""

    async def _live(self) -> None:
        failed, began, warned = 0, time.monotonic(), -1.0
        while True:
            connecting = min(wire.CONNECT_MS << failed, 1000 * self.patience) / 1000
            retry_ms = min(RETRY_MS << failed, RETRY_MAX_MS)
            served = await self._connect(connecting if self._several() else self.patience, retry_ms)
            if served:
                failed = 0
            if self._turn(served):
                continue
            if self._about or self._starved or self.holds_tasks():
                failed = min(failed, wire.ELECTION_WAITS)
            away = time.monotonic() - max(began, self.known)
            if not served and away >= self.patience and warned != self.known:
                warned = self.known
                log.warning("%s", self.absence())
            await asyncio.sleep(backoff(failed, self._random.getrandbits(32)) / 1000)
            failed += 1

    async def _connect(self, patience: float, retry_ms: int) -> bool:
        """Makes one connection, and returns at its end whether the broker has served."""
        loop = asyncio.get_running_loop()
        self._over = loop.create_future()
        self._starved = not has_room(SOCKET_FILES + (0 if self._context else CONTEXT_FILES))
        if self._starved:
            return False
        six = await _only_six(self.endpoint)
        self._context = self._context or zmq.Context()
        self._socket = self._context.socket(zmq.DEALER)
        self._socket.set(zmq.SNDHWM, 0)  # unanswered messages are kept here anyway
        self._socket.set(zmq.LINGER, 0)
        self._socket.set(zmq.IMMEDIATE, 1)
        self._socket.set(zmq.RECONNECT_IVL, retry_ms)
        self._socket.set(zmq.CONNECT_TIMEOUT, CONNECT_MAX_MS)
        self._socket.set(zmq.IPV6, int(six))
        self._route = Route(self.endpoint, self._socket, self._read)
        events = None
        descriptor = self._socket.fileno()
        try:
            try:
                self.secure(self._socket, self.endpoint)
            except (OSError, ValueError) as error:  # the file is being replaced
                log.warning("%s", error)
                return False
            if self._several() or self.endpoint.startswith("tcp:"):
                events = self._watch(loop)
            self._socket.connect(self.endpoint)
            loop.add_reader(descriptor, self._read)
            return await self._talk(patience)
        except asyncio.CancelledError:
            self._socket.set(zmq.LINGER, 1000)
            self.send(wire.BYE)
            raise
        finally:
            self.ready = False
            self._share = self._share.renew()
            self._route.close()
            if events:
                loop.remove_reader(events.fileno())
                self._socket.disable_monitor()
                events.close()
            loop.remove_reader(descriptor)
            self._socket.close()
            self._socket = None

    def secure(self, socket: zmq.Socket[bytes], endpoint: str) -> None:
        """Has the socket use the key as the file has it now.

        Over ipc it only names the key, to get no more than its rights.
        """
        key = read_key(self.address.key_file, endpoint)
        if key and endpoint.startswith("ipc:"):
            socket.setsockopt(METADATA, f"X-Stint-Key:{key['public-key']}".encode())
        elif key:
            socket.curve_publickey = key["public-key"].encode()
            socket.curve_secretkey = key["secret-key"].encode()
            socket.curve_serverkey = key["broker-key"].encode()

    def _watch(self, loop: asyncio.AbstractEventLoop) -> zmq.Socket[bytes]:
        """Watches the connection itself.

        If there is another broker, a connection ends as soon as it fails, and not only when the
        broker is silent. So does one that is closed before the greeting, as by a proxy without a
        broker, because libzmq would repeat it without backing off.
        """
        assert self._socket
        events = self._socket.get_monitor_socket(
            zmq.EVENT_CONNECTED | zmq.EVENT_CLOSED | zmq.EVENT_DISCONNECTED)

        def look() -> None:
            while events.poll(0):
                event, value = struct.unpack("=HI", events.recv_multipart()[0])
                if event == zmq.EVENT_CONNECTED:
                    self._pulse.begin(value)
                elif self._several() or (event == zmq.EVENT_DISCONNECTED and not self._greeted):
                    self._read()  # messages that have arrived before the failure
                    self._end()

        loop.add_reader(events.fileno(), look)
        look()  # from now on the descriptor reports new events
        return events

    def _turn(self, served: bool) -> bool:
        """Turns to the next broker. Returns False when all have failed and a pause is due."""
        if served:
            self._last, self._tried, self._about = self.endpoint, set(), ""
        self._tried.add(self.endpoint)
        brokers = self.address.brokers
        listed = self.endpoint in brokers
        at = brokers.index(self.endpoint) if listed else 0
        for broker in (self._leader, *brokers[at:], *brokers[:at]):
            if broker in brokers and broker not in self._tried:
                self.endpoint = broker
                return True
        if listed and self._learned and self._learned not in self._tried:
            self.endpoint = self._learned
            return True
        self.endpoint = self._leader if self._leader in brokers else self._last
        self._tried = set()
        return False

    async def _talk(self, patience: float) -> bool:
        """Returns when the broker is silent or says BYE. The patience is for its first word."""
        began = self._heard = time.monotonic()
        self._greeted, self._leader, self._sent = False, None, 0
        while not self._over.done() and time.monotonic() < self._heard + (
                self.patience if self._heard > began else min(patience, self.patience)):
            due = self._sent + self.beat - time.monotonic()
            if due <= 0:
                self.remind()
                due = self.beat
            self._sooner = asyncio.get_running_loop().create_future()
            await asyncio.wait({self._over, self._sooner}, timeout=min(due, patience),
                               return_when=asyncio.FIRST_COMPLETED)
            silence = self._pulse.silence()
            if silence is not None:
                self._heard = max(self._heard, time.monotonic() - silence)
            self._read()  # messages that have arrived while this process was stopped
        if self._over.done():
            self._over.result()  # raises the exception that has ended it
        short = wire.RECONNECT_MS / 1000 * self._several()  # skips a broker that is stopping
        return self._leader is None and self._heard > began + short

    def _end(self) -> None:
        if not self._over.done():
            self._over.set_result(None)

    def _read(self) -> None:
        """Takes all messages that have arrived, and notices a new connection."""
        if self._socket:
            self._route.flush()
        while self._socket and not self._over.done():
            try:
                if not self.ready and self._socket.poll(0, zmq.POLLOUT):
                    self.ready, self._share = True, self._share.renew()
                    #  The broker greets before it reads a large message.
                    self.send(wire.QUERY, r=0, o="ping")
                    self.begin()
                header, *frames = self._route.receive()
                self._heard = time.monotonic()
                command, fields = wire.decode(header)
                if command == wire.MEMORY and frames:
                    frames = [frames[0], *self._share.unfold(fields, frames[1:])]
                    command, fields = wire.decode(frames.pop(0))
                if frames:
                    self._share.measure(frames)
                    self._share_more(self._share.offer())
                self._take(command, fields, frames)
            except zmq.Again:
                #  Receiving may have consumed the event of a new connection.
                if self.ready or not self._socket.poll(0, zmq.POLLIN | zmq.POLLOUT):
                    break
            except ConnectionError:
                self._end()
            except ValueError as error:  # it may have been an answer: ask again for all
                log.warning("cannot read a message of the broker: %s", error)
                self._end()
            except Exception as error:
                self._over.set_exception(error)

    def _take(self, command: int, fields: wire.Fields, frames: wire.Frames) -> None:
        if "u" in fields:
            self.beat, self.patience = fields["u"] / 1000, fields["u"] * fields["y"] / 1000
            if not self._sooner.done():
                self._sooner.set_result(None)
        if command == wire.BYE and fields.get("o") == "standby":
            self._leader = fields.get("n", "")
            self._about = f"{self.endpoint} is a standby"
            if self._leader and self._leader not in self.address.brokers:
                self._about += f", the leader is {self._leader}"
                if may_follow(self.endpoint, self._leader, self.address.key_file):
                    self._learned = self._leader
                else:
                    self._about += ": name all brokers of the cluster"
            self._end()
            return
        self.known = self._heard
        if command == wire.BYE or fields.get("e") == "stopping":
            self._end()
        elif command == wire.MEMORY:
            self._share_more(self._share.answer(fields))
        elif command == wire.DIRECT:
            self._route.join(fields)
        elif command != wire.HEARTBEAT:
            self.hear(command, fields, frames)
        elif "u" in fields:  # a second greeting may be that of a broker that has begun anew
            if self._greeted:
                self._share = self._share.again()
                self.begin()
            self._greeted = True
            self._route.greet(fields)
            self._share.greet(self.endpoint, fields.get("l", 0))
            self._share_more(self._share.offer())
