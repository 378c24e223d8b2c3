"""A direct connection that a thread uses by itself, for one request after another.

A request through the session wakes its thread twice, which takes longer than the broker needs for
a step without its disk. So a process with many steps gets a second connection to a broker on its
own machine. The line has no heartbeats, and repeats nothing: whenever it has no good answer, the
caller asks through the session instead. It is therefore only for requests that may arrive twice.
"""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import contextlib
import socket
import struct
import threading
import time
from typing import Any, Callable, Optional

import zmq

from . import _wire as wire
from ._address import identity
from ._peer import Peer
from ._route import CONTEXT_FILES, MORE, SIZE, SOCKET_FILES, has_room
from ._share import request

OPEN_AFTER = 32  # requests without a line, after which one is worth its costs
PATIENCE = 1  # seconds for each answer


class Line:
    """The line of a process. While one thread uses it, the others do without."""

    def __init__(self) -> None:
        self._guard = threading.Lock()
        self._parts = contextlib.ExitStack()  # closes the connection
        self._direct: Optional[socket.socket] = None
        self._read: Callable[[int], bytes]
        self._missed = 0  # requests since the last try to connect

    def ask(self, peer: Peer, command: int,
            fields: wire.Fields) -> Optional[tuple[wire.Fields, wire.Frames]]:
        """Returns ACCEPTED or OUTCOME from the broker that the peer uses, or None."""
        if not self._guard.acquire(blocking=False):
            return None
        answer = None
        try:
            if self._direct or self._open(peer):
                answer = self._exchange(wire.encode(command, {"r": 1, **fields}))
        except (OSError, ValueError, zmq.ZMQError):
            pass
        finally:
            if not answer:  # also after Ctrl-C: a late answer must not be taken for the next one
                self._drop()
            self._guard.release()
        return answer

    def close(self) -> None:
        """Ends the line for good, unless a thread uses it."""
        if self._guard.acquire(blocking=False):
            self._drop()

    def _drop(self) -> None:
        self._direct = None
        self._parts.close()

    def _exchange(self, header: bytes) -> Optional[tuple[wire.Fields, wire.Frames]]:
        assert self._direct
        self._direct.sendall(SIZE.pack(len(header)) + header)
        end = time.monotonic() + PATIENCE  # heartbeats must not make the wait longer
        while time.monotonic() < end:
            frames, size = [], MORE
            while size & MORE:
                size, = SIZE.unpack(self._take(SIZE.size))
                frames.append(self._take(size & ~MORE))
            said, fields = wire.decode(frames[0])
            if said != wire.HEARTBEAT:
                return (fields, frames[1:]) if said in (wire.ACCEPTED, wire.OUTCOME) else None
        return None

    def _take(self, size: int) -> bytes:
        received = self._read(size)
        if received is None or len(received) < size:
            raise ConnectionError("the broker is silent, or has ended the connection")
        return received

    def _open(self, peer: Peer) -> bool:
        """Connects now and then, if the peer has a direct connection."""
        self._missed += 1
        if self._missed < OPEN_AFTER or not peer.is_direct():
            return False
        self._missed, endpoint = 0, peer.endpoint
        if not has_room(CONTEXT_FILES + SOCKET_FILES):
            return False
        context = self._parts.enter_context(zmq.Context())
        main = self._parts.enter_context(context.socket(zmq.DEALER))
        main.set(zmq.LINGER, 0)
        main.set(zmq.RCVTIMEO, 1000 * PATIENCE)
        peer.secure(main, endpoint)
        main.connect(endpoint)
        direct = self._parts.enter_context(_join(main, endpoint))
        direct.setblocking(True)
        for limit in socket.SO_RCVTIMEO, socket.SO_SNDTIMEO:  # settimeout() would poll each time
            direct.setsockopt(socket.SOL_SOCKET, limit, struct.pack("ll", PATIENCE, 0))
        self._read = self._parts.enter_context(open(direct.fileno(), "rb", closefd=False)).read
        self._direct = direct
        return True


def _join(main: zmq.Socket[bytes], endpoint: str) -> socket.socket:
    """Returns a direct connection in place of a new socket (PROTOCOL.md, "Direct connections")."""
    def ask(command: int, answer: int, **fields: Any) -> None:
        main.send(wire.encode(command, fields))
        end = time.monotonic() + PATIENCE
        while wire.decode(main.recv())[0] != answer:
            if time.monotonic() > end:
                raise ConnectionError("the broker does not answer")

    token = identity()
    ask(wire.QUERY, wire.STATE, r=0, o="ping")  # makes the peer known
    passing = request(endpoint, struct.pack("=Q", token))
    if not passing:
        raise ConnectionError("the broker has no second socket")
    with passing:
        ask(wire.DIRECT, wire.DIRECT, w=token)
        file, = socket.recv_fds(passing, 1, 1)[1]
    direct = socket.socket(fileno=file)
    direct.set_inheritable(False)
    main.send(wire.encode(wire.DIRECT, {}))
    return direct
