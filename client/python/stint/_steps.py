"""Steps of a task: what its later attempts need not do again (PROTOCOL.md, STEP).

The functions are coroutines, which handlers in an event loop await. In other threads run() calls
them: there each question to the broker blocks the thread, so that a coroutine never suspends.
"""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import asyncio
import inspect
import time
from typing import Any, Awaitable, Callable, Coroutine, Mapping, NoReturn, Optional, TypeVar

from . import _wire as wire
from ._address import Address, identity
from ._children import Children
from ._engine import Engine, block
from ._errors import Error, Failed, Later, Over, Refused, Timeout
from ._maps import make_result
from ._session import Request, Session
from ._tasks import inputs
from ._terms import check_name
from ._values import Payload, Result, decode, encode

T = TypeVar("T")

AGAIN = "the program has used this name before: number the steps of a loop"
ASYNC = ("the function of a step can be a coroutine function only if the handler is one, too, and"
         " awaits the step")
#  Codes of errors that can pass; "command" and "version" come from a broker that is too old
LATER = ("denied", "command", "version", "draining", "later", "moved")
NOTHING = Result(state="running")  # stands for an answer without a recorded value
SURE = 0.1  # seconds after an answered request in which a step need not ask whether to run

#  The connections of all steps of this process, by the endpoints of the broker and the key file
_engines: dict[tuple[str, Optional[str]], Engine] = {}


def run(work: Coroutine[Any, Any, Any]) -> Any:
    """Returns the result of one of these coroutines; in an event loop, the coroutine itself."""
    if asyncio._get_running_loop():
        return work
    try:
        work.send(None)
    except StopIteration as end:
        return end.value
    work.close()
    raise TypeError(ASYNC)


class Use:
    """One use of the name of a step or a checkpoint by an attempt."""

    def __init__(self, payload: Payload, name: str) -> None:
        self._payload, self._name = payload, check_name(name, "step")
        self._number = identity()  # by which the broker recognizes a repeated message

    async def step(self, function: Callable[..., Any], arguments: tuple[Any, ...],
                   once: bool) -> Any:
        """Returns the recorded result, or that of the function when it is recorded."""
        if inspect.iscoroutinefunction(function) and not asyncio._get_running_loop():
            raise TypeError(ASYNC)
        with self:
            #  A step with a new name can begin at once if the attempt was valid a moment ago. When
            #  its worker is lost, at most one step of each thread runs twice, as with the question.
            if once or time.monotonic() > self._payload._heard + SURE:
                found = await self._ask("begin", None, {"once": 1} if once else {})
                if found.state == "done":
                    return decode(found)
            return await self._end(await self._call(function, arguments, once))

    def __enter__(self) -> None:
        """Begins a step, for which the end of the attempt then waits."""
        payload = self._payload
        payload._steps.add(self._number)  # first: another thread may end the attempt meanwhile
        try:
            self._check()
            if payload._names.setdefault(self._name, self._number) != self._number:
                self._leave(Error(f"step {self._name}: {AGAIN}"), None)
        except Over:
            self.__exit__()
            raise

    def __exit__(self, *_: object) -> None:
        self._payload._steps.discard(self._number)

    def _check(self) -> None:
        """Lets nothing begin in an attempt that has to end."""
        if self._payload.over:
            raise Over(str(self._payload._end or f"step {self._name}: the attempt is over"))

    async def _call(self, function: Callable[..., Any], arguments: tuple[Any, ...],
                    once: bool) -> Any:
        try:
            result = function(*arguments)
            return await result if inspect.isawaitable(result) else result
        except Later:
            if once:  # it has done nothing
                await self._ask("undo")
            raise
        except Exception as error:
            if once:
                self._leave(Refused(f"step {self._name} may run only once, and has failed"
                                    + self._advice()), error)
            raise

    async def _end(self, result: Any) -> Any:
        """Records a result, and returns it as later attempts get it."""
        try:
            body = encode(result)
        except (TypeError, ValueError, RecursionError) as error:
            self._leave(Refused(f"step {self._name} has run, but its result cannot be"
                                f" recorded: {error}{self._advice()}"), error)
        await self._ask("end", body)
        return decode(body)

    async def read(self) -> Any:
        """Returns the value of a checkpoint, or None."""
        self._check()
        return decode(await self._ask("read"))

    async def write(self, value: Any) -> None:
        """Writes a checkpoint."""
        self._check()
        await self._ask("write", encode(value))

    async def inputs(self) -> list[Result]:
        """Returns the results of the tasks before."""
        payload = self._payload
        if payload._home:
            return await self._run(inputs, payload.task)
        return list(payload._place.inputs() if payload._place else payload._inputs)

    async def wait(self, default: Any, options: Mapping[str, Any]) -> Any:
        """Returns the message, or the default after its time. Until then the attempt ends here."""
        with self:
            found = await self._ask("wait", encode(default), options)
            if found.state == "delayed":  # the task holds no worker until the wait is over
                self._leave(Later(f"step {self._name} waits"), None)
            return decode(found)

    async def children(self, children: Children, default: Any) -> Any:
        """Returns the results of the children. Until all have ended, the attempt ends here."""
        if default is not ...:
            encode(default)  # fails now, and not when a child has failed
        with self:
            batch = await self._ask("children", None, {"sum": children.sum()}, g=children.group)
            if batch.state == "done":
                return decode(batch)
            try:
                results = (await self._gather(children, batch) if self._payload._home
                           else self._rehearse_children(children))
            except Refused as error:
                self._leave(self._reason("children", error), None)
            except Timeout as error:
                self._leave(Later(f"step {self._name}: not all children are pushed: {error}"), None)
            failed = [result for result in results if result.state != "done"]
            if failed and default is ...:
                self._leave(Refused(
                    f"step {self._name}: {len(failed)} of {len(results)} children have failed;"
                    f" retry them and continue: stint retry {self._payload.task}\n{Failed(failed)}"
                ), None)
            return await self._end([result.decode("utf-8", "surrogateescape")
                                    if result.state == "done" else default for result in results])

    async def _gather(self, children: Children, batch: Result) -> list[Result]:
        """Runs the children in the batch that the broker has named, and returns how they ended."""
        count = await self._run(children.push, batch.decode(), batch.state == "ready")
        if (await self._ask("join")).state == "delayed":
            self._leave(Later(f"step {self._name} waits for its children"), None)
        results = await self._run(children.collect)
        if len(results) < count:
            self._leave(Later(f"step {self._name}: children were retried or deleted"), None)
        return results

    def _advice(self) -> str:
        """Returns what a person can do about a step that may have had its effect."""
        task, name = self._payload.task, self._name
        return (f"; if it has done its work, give its result: stint retry {task} --step"
                f" {name}=VALUE; otherwise repeat it: stint retry {task} --from {name}")

    def _engine(self) -> Engine:
        home = self._payload._home
        assert home
        return _engines.get(home) or _engines.setdefault(home, Engine(Address(*home)))

    async def _run(self, function: Callable[..., Awaitable[T]], *arguments: Any) -> T:
        """Calls a coroutine function with the session."""
        if asyncio._get_running_loop():
            return await self._engine().call_async(function, *arguments)
        return block(self._engine().call(function, *arguments))

    async def _ask(self, what: str, body: Optional[bytes] = None,
                   options: Mapping[str, Any] = {}, **fields: Any) -> Result:
        """Returns the state of the step and its recorded value. Waits while there is no broker."""
        payload, sent = self._payload, time.monotonic()
        try:
            if not payload._home:
                return self._rehearse(what, body, options)
            items, frames = wire.pack([] if body is None else [body])
            request = Request(wire.STEP, frames, {
                "o": what, "i": payload.task, "n": self._name, "w": self._number, "t": items,
                "f": {"fence": payload.fence, **options}, **fields})
            if asyncio._get_running_loop():
                answer, bodies = await self._run(Session.repeat, request)
            else:
                answer, bodies = self._engine().ask_quickly(request)
        except Refused as error:
            if error.code in ("stale", "unknown"):  # the broker ignores how this attempt ends
                payload.over = True
                raise Over(f"step {self._name}: {error}") from None
            self._leave(self._reason(what, error), None)
        result = make_result(answer["t"][0], bodies) if "t" in answer else NOTHING
        if payload._heard or result.place:  # the attempt knows all that was recorded before it
            payload._heard = sent
        return result

    def _rehearse(self, what: str, body: Optional[bytes], options: Mapping[str, Any]) -> Result:
        """Stands for the broker when a handler is called by hand, as in a test."""
        steps, name, place = self._payload.steps, self._name, self._payload._place
        if what == "wait" and name not in steps and place:
            if (body := place.wait(name, body, options)) is None:
                return Result(state="delayed")
        elif what == "wait" and name not in steps and options.keys() == {"message"}:
            raise Refused(f"the message {options['message']} is missing: give its value in steps")
        if body is not None and (what != "wait" or name not in steps):
            steps[name] = decode(body)
        return Result(encode(steps[name])) if name in steps else NOTHING

    def _rehearse_children(self, children: Children) -> list[Result]:
        """Without a broker the result of a child is its payload, unless tasks run in place."""
        if not self._payload._place:
            return [Result(body) for body in children.bodies]
        results: Optional[list[Result]] = self._payload._place.children(self._name, children)
        if results is None:
            self._leave(Later(f"step {self._name} waits for its children"), None)
        return results

    def _reason(self, what: str, error: Refused) -> Error:
        """Returns the exception that says how the attempt ends when the broker refuses a step."""
        text = f"step {self._name}: {error}"
        if error.code == "begun" or what == "end" and error.code == "invalid":
            return Refused(text + self._advice())
        if error.code in LATER:
            return Later(text)
        return Refused(text) if what in ("children", "join") else Error(text)

    def _leave(self, reason: Error, cause: Optional[BaseException]) -> NoReturn:
        """Ends the attempt, whatever its handler returns."""
        reason.__cause__ = cause
        payload = self._payload
        payload._end, payload.over = payload._end or reason, True
        raise Over(str(payload._end)) from cause
