"""The children of a step: a batch with a task for each payload (PROTOCOL.md, "Children").

The coroutines with a session run in its thread. Each can be repeated by a later attempt.
"""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import zlib
from typing import Any, Iterable, Mapping

from . import _wire as wire
from ._maps import select
from ._session import Session
from ._tasks import number_batches, results
from ._terms import NAMES, check_name, check_options
from ._trace import traced
from ._values import Body, Result, several, to_bytes

PUSHING = 5  # seconds for one push, after which the parent gives its slot back

#  Children have a batch already, and one unique key would leave a single child
OPTIONS = NAMES - {"batch", "unique", "unique_for", "unique_then"}


class Children:
    """The tasks that a step asks for."""

    def __init__(self, group: str, payloads: Iterable[Body], options: Mapping[str, Any]) -> None:
        check_options(options, OPTIONS | {"default"})
        self.group, self.options = check_name(group), traced(options)
        self.bodies = [to_bytes(payload) for payload in several(payloads)]
        self._batch = 0  # its number, after push()

    def sum(self) -> int:
        """Returns a checksum, by which the broker notices other payloads in a later attempt."""
        total = 0
        for body in self.bodies:
            total = zlib.crc32(body, zlib.crc32(b"%d " % len(body), total))
        return total

    async def push(self, session: Session, name: str, retried: bool) -> int:
        """Completes the batch with this name, and returns the number of its tasks.

        If the parent was retried, so are the children that have failed.
        """
        opened, _ = await session.ask(wire.BATCH, g=self.group, n=name)
        self._batch, count = opened["b"], int(opened["c"])
        if not opened.get("x"):  # it is not sealed
            count = await self._push_from(session, count, opened.get("v") or wire.LIST_MAX)
            await session.ask(wire.BATCH, g=self.group, n=name, o="seal")
        if retried:
            await select(session, wire.RETRY, g=self.group, b=self._batch)
        return count

    async def _push_from(self, session: Session, count: int, most: int) -> int:
        options = await number_batches(session, self.options)

        async def send(some: list[bytes]) -> None:
            await session.push(self.group, some, options, b=self._batch, k=count)

        for some in wire.split(self.bodies[count:], most):
            await session.within(PUSHING, send, some)
            count += len(some)
        return count

    async def collect(self, session: Session) -> list[Result]:
        """Returns the results of the tasks that have ended, in the order of their payloads."""
        return await results(session, self._batch)
