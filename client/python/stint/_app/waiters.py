"""Tells callers of an app when their tasks wait for a worker, a function or a paused group.

Such a task waits for a person without a limit, and so would a caller with a misspelt name.
"""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import contextlib
import os
from typing import Any, Callable, Iterator, Union

from .._client.tasks import body, explain
from .._errors import Error, Timeout
from .._log import log
from .._steps.code_errors import explain_reason
from .._text import shown
from .._wire.session import Session

POLL_SECONDS = 2
POLLS_MAX = 8  # waits that the broker is asked about at a time
STOPS = ("paused", "no_worker")  # gates that hold up a whole group; the first one is reported


class _Wait:
    def __init__(self, subject: Union[int, str]) -> None:
        self.subject, self.reason, self.polls = subject, "", 0


async def _find_gate(session: Session, subject: Union[int, str]) -> dict[str, Any]:
    """Returns what holds up a task or a group; for a blocked task, what holds up its group."""
    answer = await explain(session, subject)
    if answer.get("state") == "blocked":
        answer = await explain(session, answer["group"])
    gate: dict[str, Any] = next((one for one in answer["gates"] if one["gate"] == "function"), {})
    stops = [one for name in STOPS for one in answer["gates"] if one["gate"] == name]
    if stops and not gate:
        group, text = answer["group"], shown(stops[0]["text"])
        return {"text": f'group "{group}" waits: {text}', "topic": (group, stops[0]["gate"])}
    if gate.get("task"):  # the worker may have the function, and wait for a fix
        with contextlib.suppress(Error):
            reason = (await body(session, "result", gate["task"])).decode(errors="replace")
            gate["text"] = explain_reason(reason) or gate["text"]
    return {"text": gate["text"], "topic": gate["function"]} if gate else {}


class Waiters:
    """The waits of one client."""

    def __init__(self, begin: Callable[[Any], None]) -> None:
        self._begin = begin  # calls a function with the session
        self._waits: set[_Wait] = set()
        self._reported: set[object] = set()  # topics
        self._process = 0  # in which the polls run

    @contextlib.contextmanager
    def add(self, subject: Union[int, str]) -> Iterator[None]:
        """Surrounds a wait for a task or a group, and adds what holds it up to its Timeout."""
        if self._process != os.getpid():
            self._process, self._waits = os.getpid(), set()
            self._begin(self._poll)
        wait = _Wait(subject)
        self._waits.add(wait)
        try:
            yield
        except Timeout as error:
            if wait.reason:
                error.args = (f"{error}: {wait.reason}",)
            raise
        finally:
            self._waits.discard(wait)

    async def _poll(self, session: Session) -> None:
        while True:
            before = self._waits.copy()
            await session.sleep(POLL_SECONDS)
            for wait in sorted(before & self._waits, key=lambda wait: wait.polls)[:POLLS_MAX]:
                wait.polls += 1
                with contextlib.suppress(Error):
                    self._report(wait, await _find_gate(session, wait.subject))

    def _report(self, wait: _Wait, gate: dict[str, Any]) -> None:
        wait.reason = gate.get("text", "")
        if gate and gate["topic"] not in self._reported:
            self._reported.add(gate["topic"])
            log.warning("%s", wait.reason)
