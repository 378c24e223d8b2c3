"""Payloads and results: what users pass and get, and how it becomes bytes."""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any, Callable, Iterable, Optional, Sequence, Union

from ._terms import Limit, check_name, count_milliseconds

if TYPE_CHECKING:
    from typing_extensions import Unpack

    from ._errors import Error
    from ._options import Options

Body = Union[str, bytes, bytearray, memoryview, None]

#  begin table states_python: make tables
BODY_MAX = 64 << 20  # bytes of a payload or a result
STATES = dict(enumerate((
    "delayed", "ready", "running", "done", "dead", "cancelled", "blocked"), 1))
#  end table

BYTES = b"\xffb"  # in front of recorded bytes; neither JSON nor text begins with it
_to_json = json.JSONEncoder(ensure_ascii=False, allow_nan=False).encode


def _view(body: Any) -> Optional[memoryview]:
    """Returns the bytes of an array or a struct.

    A number or objects of numpy have only bytes of this process, which nobody else can read.
    """
    try:
        view = memoryview(body)
    except (BufferError, TypeError, ValueError):
        return None
    is_struct = view.format.startswith("T{")
    return view if (view.ndim or is_struct) and "O" not in view.format else None


def to_bytes(body: Any, what: str = "payload") -> bytes:
    """Returns a body as bytes; text becomes UTF-8, and names of files keep their exact bytes."""
    if isinstance(body, str):
        body = body.encode("utf-8", "surrogateescape")
    elif body is None:
        body = b""
    elif not isinstance(body, bytes):
        view = _view(body)
        if view is None:
            raise TypeError(f"a {what} is text or bytes, not {type(body).__name__}: convert it,"
                            " for example with json.dumps")
        body = view.tobytes()
    if len(body) > BODY_MAX:
        raise ValueError(f"a {what} has at most {BODY_MAX} bytes, and this one has {len(body)}:"
                         " store it elsewhere, and send its name")
    return bytes(body)


def encode(value: Any) -> bytes:
    """Returns the value of a step as JSON, or bytes behind their mark.

    A value that is neither raises a TypeError or a ValueError.
    """
    if isinstance(value, (bytes, bytearray, memoryview)):
        return to_bytes(BYTES + bytes(value), "value")
    return to_bytes(_to_json(value).encode("utf-8", "surrogatepass"), "value")


def decode(body: bytes) -> Any:
    """Returns a recorded value. Text that is not JSON comes from a person or a shell."""
    if body.startswith(BYTES):
        return body[len(BYTES):]
    try:
        text = body.decode("utf-8", "surrogatepass")
    except UnicodeDecodeError:
        return bytes(body)
    try:
        return json.loads(text) if text else None
    except ValueError:
        return text


def encode_message(value: Any) -> bytes:
    """Returns a message. Text gets no quotes if it needs none, so that a script can compare it."""
    if isinstance(value, str) and decode(plain := to_bytes(value, "value")) == value:
        return plain
    return encode(value)


def several(payloads: Iterable[Body]) -> Iterable[Body]:
    """Returns the payloads if they are several; a single text would become a task a letter."""
    if isinstance(payloads, (str, bytes, bytearray, memoryview)):
        raise TypeError("payloads are a list or another iterable of texts, not one text")
    iter(payloads)  # raises a TypeError here, and not in another thread
    return payloads


class Result(bytes):
    """The result of a task as bytes, or the reason for its failure.

    task is the number of the task, place its position in a map (from 1), state how it ended
    (done, dead or cancelled), and attempts how often it was tried.

    >>> result = client.wait(client.push("upper", "one"))
    >>> result, result.state, result.attempts
    (b'ONE', 'done', 1)
    """

    task: int
    place: int
    state: str
    attempts: int

    def __new__(cls, body: bytes = b"", task: int = 0, place: int = 0, state: str = "done",
                attempts: int = 0) -> Result:
        self = super().__new__(cls, body)
        self.task, self.place, self.state, self.attempts = task, place, state, attempts
        return self

    def __getnewargs__(self) -> Any:
        return bytes(self), self.task, self.place, self.state, self.attempts

    @property
    def value(self) -> Any:
        """What a function of an App has returned. Text that is not JSON stays text."""
        return decode(self)


class Payload(bytes):
    """The payload of a task as bytes, as a handler gets it.

    task is the number of the task, group its group, attempt counts from 1, fence is higher for
    each later attempt, and time_limit is the longest time for this attempt in seconds, or 0.
    meta is the metadata that the client has given with the task, such as the "traceparent" of
    its trace.

    A test can call a handler with a payload of its own. Such a payload needs no broker: its steps
    and checkpoints are in the dictionary steps, and those that are there before have been recorded
    by earlier attempts. inputs are the results of the tasks before it.

    >>> def resize(payload):
    ...     print("attempt", payload.attempt, "of", payload.group)
    ...     return payload.upper()
    >>> resize(stint.Payload(b"photo", attempt=2, group="resize"))
    attempt 2 of resize
    b'PHOTO'
    """

    task: int
    fence: int
    attempt: int
    time_limit: float
    group: str
    meta: dict[str, str]
    over: bool
    steps: dict[str, Any]
    _report: Callable[[float, str], None]
    _home: Optional[tuple[str, Optional[str]]]
    _place: Any = None  # the task, if it runs in place
    _inputs: Sequence[Result] = ()  # for a test
    _end: Optional[Error]
    _steps: set[int]
    _names: dict[str, int]
    _heard: float

    def __new__(cls, body: bytes = b"", task: int = 0, fence: int = 0, attempt: int = 1,
                time_limit: float = 0, group: str = "", meta: Optional[dict[str, str]] = None,
                steps: Optional[dict[str, Any]] = None, inputs: Iterable[Body] = ()) -> Payload:
        self = super().__new__(cls, body)
        if inputs:
            self._inputs = [one if isinstance(one, Result) else Result(to_bytes(one, "result"))
                            for one in several(inputs)]
        self.task, self.fence, self.attempt = task, fence, attempt
        self.time_limit, self.group, self.meta = time_limit, group, meta or {}
        self.over = False  # True when the task was cancelled, or the attempt is over
        self.steps = {} if steps is None else steps
        self._report = lambda done, note: None
        self._home = None  # endpoints and key file of the broker that records the steps
        self._end = None  # how the attempt ends, whatever its handler returns
        self._names = {}  # of the steps that were used, with the number of their use
        self._steps = set()  # numbers of those that are running
        self._heard = 0  # last answer of the broker, if no step with a new name has a result
        return self

    def __getnewargs__(self) -> Any:
        return (bytes(self), self.task, self.fence, self.attempt, self.time_limit, self.group,
                self.meta)

    def __getstate__(self) -> dict[str, Any]:
        #  A copy in another process reports no progress
        return {"steps": self.steps, "_home": self._home}

    def progress(self, done: float, note: str = "") -> None:
        """Reports how much of the task is done, from 0 to 1, with a text for people.

        >>> def render(payload):
        ...     for page in range(10):
        ...         payload.progress(page / 10, f"page {page + 1} of 10")
        """
        if not 0 <= done <= 1:
            raise ValueError(f"progress is a number from 0 to 1, not {done}")
        self._report(done, note)

    def inputs(self) -> Any:
        """Returns a Result for each task that this one has waited for, as `stint inputs` does.

        Results of the tasks in after come first, in the order of their numbers, then results of
        after_batch. In a handler that is a coroutine function, await it.

        >>> def total(payload):
        ...     return str(sum(int(result) for result in payload.inputs()))
        """
        from ._steps import Use, run
        return run(Use(self, "inputs").inputs())

    def step(self, name: str, function: Callable[..., Any], *arguments: Any,
             at_most_once: bool = False) -> Any:
        """Returns function(*arguments), which later attempts of the task do not call again.

        They get the recorded result. It passes through JSON in the first attempt, too, so a tuple
        becomes a list; bytes stay bytes. After an exception nothing is recorded, and the step runs
        again in the next attempt. So a decision that must last is a result, and no exception.

        An attempt can use each name once: number the steps of a loop. Steps can run in several
        threads, and within other steps. In a handler that is a coroutine function, await each step;
        the function may then be one, too.

        If the worker is lost while the function runs, the next attempt calls it again. With
        at_most_once it does not: the task is then dead, and a person decides how it goes on.

        >>> def order(payload):
        ...     receipt = payload.step("charge", charge, payload.decode())
        ...     payload.step("mail", mail, receipt)
        """
        from ._steps import Use, run  # needs the client, which most workers do not load
        return run(Use(self, name).step(function, arguments, at_most_once))

    def checkpoint(self, name: str, value: Any = ...) -> Any:
        """Writes a value that the next attempt can read, or returns it; None if there is none.

        >>> def crawl(payload):
        ...     urls = payload.decode().split()
        ...     for at in range(payload.checkpoint("next") or 0, len(urls)):
        ...         fetch(urls[at])
        ...         payload.checkpoint("next", at + 1)
        """
        from ._steps import Use, run
        use = Use(self, name)
        return run(use.read() if value is ... else use.write(value))

    def sleep(self, name: str, duration: Optional[Limit] = None, *, at: str = "",
              zone: str = "UTC") -> Any:
        """Waits for some seconds, or for a time as "3d", without occupying a worker.

        The attempt ends here. When the time is over, a new one begins, which gets the results of
        its steps and goes on behind this line. at="0 9 * * mon" names a time as a schedule does.
        Locks and local files do not outlast the wait.

        >>> def remind(payload):
        ...     payload.step("ask", ask, payload.decode())
        ...     payload.sleep("week", "7d")
        ...     payload.step("ask-again", ask, payload.decode())
        """
        from ._steps import Use, run
        from ._zone import read_zone
        if (duration is None) == (not at):
            raise TypeError("sleep() needs either a duration or at=, as in at='0 9 * * mon'")
        return run(Use(self, name).wait(None, (
            {"line": at, **read_zone(zone)} if duration is None
            else {"delay": count_milliseconds(duration)})))

    def receive(self, name: str, message: str, *, within: Optional[Limit] = None,
                default: Any = None) -> Any:
        """Returns the value of a message to this task, for which it waits as in sleep().

        Client.send sends messages, also before a task asks for them. Each is received once, in
        their order. name is that of the step, which later attempts need not wait for again. If no
        message has come within the given time, the result is the default.

        >>> def order(payload):
        ...     answer = payload.receive("boss", "approval", within="7d", default="no")
        ...     if answer == "yes":
        ...         payload.step("charge", charge, payload.decode())
        """
        from ._steps import Use, run
        until: dict[str, Any] = {"message": check_name(message, "message")}
        if within is not None:
            until["delay"] = count_milliseconds(within)
        return run(Use(self, name).wait(default, until))

    def children(self, name: str, group: str, payloads: Iterable[Body], *, default: Any = ...,
                 **options: Unpack[Options]) -> Any:  # type: ignore[misc]
        """Runs a task of a group for each payload, and returns their results as a list of texts.

        It waits for them as in sleep(), so they can run on the same workers. The options are those
        of Client.push, but not batch and unique. If children fail for good, this task is dead, and
        its retry runs only these children again. With default, that value stands for their results
        instead. When this task is cancelled, its children are cancelled, too.

        Bytes of a result that are no UTF-8 are kept, as in the names of files (surrogateescape).
        Without a broker, the result of each child is its payload.

        >>> def book(payload):
        ...     counts = payload.children("words", "count", payload.split(), attempts=3)
        ...     return str(sum(map(int, counts)))
        """
        from ._children import Children
        from ._steps import Use, run
        return run(Use(self, name).children(Children(group, payloads, options), default))
