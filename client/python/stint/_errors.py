"""The exceptions of stint; all of them are a stint.Error."""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import sys
import traceback
from types import TracebackType
from typing import TYPE_CHECKING, Any, Callable, Iterable, Mapping, Optional, Sequence

from ._caller import HERE
from ._terms import Limit, count_seconds
from ._text import cut, shown

if TYPE_CHECKING:
    from ._values import Result

LINE_MAX = 1000  # bytes of the line above a traceback, so that the frames fit into a reason
RUNNERS = "asyncio.", "concurrent.futures."  # modules through which a worker calls a handler
#  begin table temporary_python: make tables
TEMPORARY = "held", "moved", "draining"  # codes of refusals that pass
#  end table

#  Called for each new Later, with the exception that is being handled
later_watchers: list[Callable[[BaseException], None]] = []


class Error(Exception):
    """Any failure that stint reports. A wrong argument is a TypeError or a ValueError instead.

    >>> try:
    ...     client.wait(client.push("upper", "one"))
    ... except stint.Error as error:
    ...     print("no result:", error)
    b'ONE'
    """


class Refused(Error):
    """The broker refuses a request; code is its error code, and cause a finer stint.Cause.

    A handler that raises it refuses its task: the task is dead, and is not tried again. A
    temporary refusal by the broker, as from a draining group, only fails the attempt.

    >>> try:
    ...     client.wait(987654321)
    ... except stint.Refused as error:
    ...     print(error.code)
    unknown
    """

    def __init__(self, text: str = "", code: str = "", cause: str = "") -> None:
        super().__init__(text)
        self.code, self.cause = code, cause

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (str(self), self.code), {"cause": self.cause}


class Later(Error):
    """A handler raises it when its task cannot run now. The attempt does not count.

    seconds is a number, text as "5m", or a timedelta. If it is raised while the exception of a step
    is being handled, that step runs again in the later attempt.

    >>> def fetch(url):
    ...     raise stint.Later("the server is busy", seconds=30)
    """

    def __init__(self, text: str = "", seconds: Limit = 0) -> None:
        super().__init__(text)
        seconds = count_seconds(seconds)
        if not 0 <= seconds < 1 << 40:  # a TypeError for text, too
            seconds = 0 if seconds < 0 else 1 << 40
        self.seconds = seconds
        if (handled := sys.exc_info()[1]) is not None:
            for watch in later_watchers:
                watch(handled)

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (str(self), self.seconds)


class Over(BaseException):
    """Leaves a handler whose attempt has to end now. Steps of a payload raise it.

    What the handler does with it makes no difference: the result of the attempt is certain. The
    text says why it ends.

    >>> def order(payload):
    ...     connection = connect()
    ...     try:
    ...         payload.step("charge", connection.charge, payload.decode())
    ...     except stint.Over:
    ...         connection.close()
    ...         raise
    """


class Timeout(Error, TimeoutError):
    """The time-out of a call is over. Its text says whether the request may have had an effect.

    If the broker had no room for the request, cause is the stint.Cause of that limit.

    >>> try:
    ...     client.wait(client.push("nobody", "x"), timeout=0.1)
    ... except stint.Timeout:
    ...     print("later, perhaps")
    later, perhaps
    """

    cause = ""


class Failed(Error):
    """Tasks did not succeed. results holds a Result for each of them, with the reason.

    >>> try:
    ...     client.wait(client.push("upper", "bad"))
    ... except stint.Failed as error:
    ...     print(error.results[0].state, error.results[0].decode())
    dead no such word
    """

    def __init__(self, results: Sequence[Result]) -> None:
        first, more = results[0], len(results) - 1
        text = shown(first.decode(errors="replace"), "\n\t")
        super().__init__(f"task {first.task} is {first.state}: {text or 'no reason was given'}"
                         + f" (and {more} more)" * (more > 0))
        self.results = list(results)

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self.results,)


def is_final(error: BaseException) -> bool:
    """Returns whether an exception of a handler or a step rules out further attempts."""
    return isinstance(error, Refused) and getattr(error, "code", "") not in TEMPORARY


def refuse_options(terms: Mapping[str, Any], names: Iterable[str], what: str) -> None:
    """Raises Refused if the terms have one of these options."""
    for name in filter(terms.get, names):
        raise Refused(f"tasks of {what} cannot have the option {name}: leave it out, or remove it"
                      f" from a function with options({name}=None)", "invalid")


def throw(error: BaseException) -> None:
    """Raises an exception, for callers that are given a function."""
    raise error


def _drop_frames(trace: Optional[TracebackType]) -> Optional[TracebackType]:
    kept: list[TracebackType] = []
    while trace:
        frame = trace.tb_frame
        is_runner = not kept and frame.f_globals.get("__name__", "").startswith(RUNNERS)
        if not is_runner and not frame.f_code.co_filename.startswith(HERE):
            kept.append(trace)
        trace = trace.tb_next
    for one in reversed(kept):
        trace = TracebackType(trace, one.tb_frame, one.tb_lasti, one.tb_lineno)
    return trace


def hide_frames(error: BaseException) -> None:
    """Removes the frames of this package from an exception, its causes and its members."""
    seen: set[int] = set()
    todo: list[object] = [error]
    while todo:
        if isinstance(one := todo.pop(), BaseException) and id(one) not in seen:
            seen.add(id(one))
            one.with_traceback(_drop_frames(one.__traceback__))
            members = getattr(one, "exceptions", None)
            todo += [one.__cause__, one.__context__, *(members if type(members) is tuple else ())]


def describe(error: BaseException, trace: Optional[TracebackType]) -> str:
    """Returns the line that tells an exception, and below it all that Python prints about it.

    For a group, that is the line of its last exception.
    """
    last = error
    while inner := getattr(last, "exceptions", None):
        last = inner[-1]
    lines = "".join(traceback.format_exception_only(type(last), last)).splitlines()
    #  A SyntaxError begins with the place, which is indented
    line = next((line for line in lines if not line.startswith(" ")), type(last).__name__)
    details = "".join(traceback.format_exception(type(error), error, trace))
    return f"{cut(line, LINE_MAX)}\n{details}"
