"""Requests about tasks: push, wait, and what the commands of stint do with tasks."""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import collections
import itertools
from typing import Any, Iterable, Mapping, Optional, Union

from .._caller import warn
from .._causes import Cause
from .._errors import Failed, Refused
from .._terms import Limit, are_terms, check_name, count_milliseconds, name_step, terms
from .._values import STATES, Result
from .._wire import protocol as wire
from .._wire.address import identity
from .._wire.compat import is_replaced
from .._wire.session import Session
from .keys import Task, find_task, number_tasks, split_key
from .lists import Lists
from .search import search, warn_of_gaps

NUMBERS = {name: number for number, name in STATES.items()} | {"retrying": wire.RETRYING}
KEPT_MAX = 65536
COPIED = ("priority", "key", "order", "needs", "prefers", "prefers_for", "max_attempts", "backoff",
          "backoff_max", "time_limit", "expires", "deadline")  # options that push_again keeps
ORIGINS = "traceparent", "tracestate", "stint.source"  # metadata that it leaves out
SOURCES = "after", "after_batch", "after_batches"  # options that may need look-ups


class _Usual(str):
    """A default state, which selects tasks of a group, but not tasks that are named."""


USUAL = {command: _Usual(state) for command, state in wire.USUAL.items()}


class Kept:
    """Tasks that wait() must not delete, because others may still need them."""

    def __init__(self) -> None:
        self._tasks: collections.OrderedDict[int, None] = collections.OrderedDict()

    def add(self, tasks: Iterable[int]) -> None:
        for task in tasks:
            self._tasks[task] = None
        while len(self._tasks) > KEPT_MAX:
            self._tasks.popitem(last=False)

    def __contains__(self, task: int) -> bool:
        return task in self._tasks


async def find_batch(session: Session, name: str, group: Optional[str] = None) -> int:
    """Returns the number of the batch with this name."""
    return int((await show_batch(session, name, group))["batch"])


async def show_batch(session: Session, name: str, group: Optional[str] = None) -> dict[str, Any]:
    """Returns the counts and the settings of a batch; its name is GROUP/NAME or only NAME."""
    if "/" in name:
        group, name = name.split("/", 1)
    fields: dict[str, Any] = {"n": check_name(name, "batch")}
    if group:
        fields["g"] = check_name(group)
    answer, _ = await session.ask(wire.QUERY, o="batches", **fields)
    found: list[dict[str, Any]] = [row for row in answer["f"]["batches"] if row["name"] == name]
    if len(found) == 1:
        return found[0]
    if found:
        groups = ", ".join(row["group"] for row in found)
        raise Refused(f"several groups have a batch {name}: name one as GROUP/{name},"
                      f" of {groups}", "invalid")
    raise Refused(f"there is no batch {group + '/' if group else ''}{name}", "unknown",
                  Cause.NO_BATCH)


async def number_batches(session: Session, options: dict[str, Any]) -> dict[str, Any]:
    """Returns a copy of the options, in which tasks and batches to wait for are numbers."""
    options = await number_tasks(session, options)
    batches = options.pop("after_batch", None) or options.pop("after_batches", None)
    if batches:
        names = batches.split(",") if isinstance(batches, str) else list(batches)
        options["after_batches"] = [
            each if isinstance(each, int) else await find_batch(session, each) for each in names]
    return options


async def open_batch(session: Session, group: str, name: Optional[str]) -> dict[str, int]:
    """Returns the fields that put a push into the batch with this name, if there is a name."""
    if not name:
        return {}
    opened, _ = await session.ask(wire.BATCH, g=group, n=check_name(name, "batch"))
    return {"b": opened["b"]}


def check_each(each: Iterable[Mapping[str, Any]], count: int,
               blocks: bool) -> list[dict[str, Any]]:
    """Returns the terms that each of so many tasks has of its own.

    A caller that blocks cannot change its dictionaries during the push, so they need no copies.
    """
    if isinstance(each, (list, tuple)) and len(each) == count and are_terms(each):
        return list(each) if blocks else [
            {**own, "meta": own["meta"].copy()} if "meta" in own else own.copy() for own in each]
    checked = []
    for options in each:
        if not isinstance(options, Mapping):
            raise TypeError("each is a list with a dictionary of options for each payload, as"
                            f" [{{'unique': 'a'}}], and has a {type(options).__name__}")
        if "batch" in options:
            raise TypeError("all tasks of a push are in one batch: give batch= outside of each")
        checked.append(terms(options))
    if len(checked) != count:
        raise ValueError(f"each has options for {len(checked)} payloads, and there are {count}")
    return checked


async def _push_each(session: Session, kept: Kept, group: str, bodies: list[bytes],
                     options: dict[str, Any], each: list[dict[str, Any]],
                     batch: dict[str, int]) -> list[int]:
    """Pushes tasks that have terms of their own besides the common ones."""
    names = set(itertools.chain(options, itertools.chain.from_iterable(each)))
    if not names.isdisjoint(SOURCES):
        each = [await number_batches(session, own) for own in each]
    if "trace" in options and not await session.can("meta"):
        del options["trace"]
    tasks = await Lists(session, group, bodies, each, options, batch).push()
    if "after" in names:
        kept.add(source for own in each for source in own.get("after", options.get("after", ())))
    if "unique" in names:
        kept.add([task for task, own in zip(tasks, each)
                  if "unique" in own or "unique" in options][-KEPT_MAX:])
    return tasks


async def push(session: Session, kept: Kept, group: str, bodies: list[bytes],
               options: dict[str, Any], each: Optional[list[dict[str, Any]]] = None) -> list[int]:
    """Pushes tasks, and returns their numbers when all of them are durable."""
    options = await number_batches(session, options)
    fields = await open_batch(session, group, options.pop("batch", None))
    if each is not None:
        return await _push_each(session, kept, group, bodies, options, each, fields)
    tasks: list[int] = []
    for some in wire.split(bodies, 1 if "unique" in options else wire.LIST_MAX):
        answer = await session.push(group, some, options, **fields)
        tasks += range(answer["i"], answer["i"] + len(some))
    kept.add(options.get("after", ()))
    if "unique" in options:
        kept.add(tasks)
    return tasks


async def push_some(session: Session, kept: Kept, group: str, bodies: list[bytes],
                    options: dict[str, Any]) -> range:
    """The same for the first bodies that fit into one message and into the broker."""
    options = await number_batches(session, options)
    fields = await open_batch(session, group, options.pop("batch", None))
    some = next(wire.split(bodies, 1 if "unique" in options else wire.LIST_MAX))
    answer = await session.push_some(group, some, options, **fields)
    tasks = range(answer["i"], answer["i"] + answer["c"])
    kept.add(options.get("after", ()))
    if "unique" in options:
        kept.add(tasks)
    return tasks


def make_result(item: list[Any], frames: wire.Frames) -> Result:
    """Returns the result that an element of OUTCOME describes."""
    task, place, state, attempts, body = (*item, 0, 0, 0, 0)[:5]  # missing ones count as zero
    return Result(wire.unpack(body, frames), task, place, STATES.get(state, ""), attempts)


async def select(session: Session, command: int, **fields: Any) -> int:
    """Applies a command to all tasks that the fields select; returns how many it has changed."""
    count, answer = 0, {"i": 0, "x": 1}
    while answer.get("x"):  # there is more to look at
        answer, _ = await session.ask(command, a=answer["i"], **fields)
        count += answer.get("c", 0)
        if "k" in answer:  # the bound: tasks that are pushed meanwhile stay as they are
            fields["k"] = answer["k"]
    return count


def take_result(answer: wire.Fields, frames: wire.Frames) -> Result:
    """Returns the result in the answer to COLLECT; raises Failed if the task has none."""
    result = make_result(answer["t"][0], frames)
    if result.state != "done":
        raise Failed([result])
    return result


async def wait(session: Session, task: Task) -> Result:
    """Returns the result of a task. A key goes on to name the task that replaces its own."""
    number = await find_task(session, task)
    key = dict(zip("gm", split_key(task))) if isinstance(task, str) else {}
    while True:
        try:
            return take_result(*await session.ask(wire.COLLECT, i=number, **key))
        except Failed as error:
            ended = error.results[0]
            if not is_replaced(ended) or (number := await find_task(session, task)) == ended.task:
                raise


async def change(session: Session, command: int, tasks: tuple[Task, ...],
                 group: Optional[str], batch: Optional[str], state: Optional[str],
                 step: Optional[str] = None) -> int:
    """Cancels, retries or drops tasks; returns how many were changed."""
    if "" in (state, batch):
        warn("an empty state or batch selects all tasks; write None if you mean that")
    if bool(tasks) == bool(group or batch):
        raise TypeError("name tasks by their numbers, or a group or a batch, and not both")
    count = 0
    selected = {"x": await find_state(session, state)} if state else {}
    only = {} if isinstance(state, _Usual) else selected
    fields: dict[str, Any] = {}
    if step is not None:
        fields.update(n=name_step(step), w=identity())
    for task in [await find_task(session, each) for each in tasks]:
        answer, _ = await session.ask(command, i=task, **only, **fields)
        count += answer.get("c", 0)
    if tasks:
        return count
    if batch:
        found = await show_batch(session, batch, group)
        fields["b"], group = found["batch"], group or found["group"]
    return await select(session, command, g=check_name(str(group)), **selected, **fields)


async def find_state(session: Session, state: str) -> int:
    """Returns the number of the state of a selection."""
    if state not in NUMBERS:
        raise ValueError(f"{state!r} is not a state: there are {', '.join(NUMBERS)}")
    if state == "retrying" and not await session.can("selections"):
        raise Refused("the broker is too old to select retrying tasks: upgrade it", "invalid",
                      Cause.UNKNOWN_OPTION)
    return NUMBERS[state]


async def query(session: Session, kind: str, **fields: Any) -> dict[str, Any]:
    """Returns the answer to a query that has one page."""
    answer, _ = await session.ask(wire.QUERY, o=kind, **fields)
    found: dict[str, Any] = answer["f"]
    return found


async def show(session: Session, task: Task) -> dict[str, Any]:
    """Returns all details of a task."""
    number = await find_task(session, task)
    while True:
        shown = await query(session, "task", i=number)
        if shown["state"] == "done":  # its key may have passed to a successor since the lookup
            number = await find_task(session, task)
        if number == shown["task"]:
            return shown


async def rows(session: Session, kind: str, fields: dict[str, Any],
               most: Optional[int] = None) -> list[dict[str, Any]]:
    """Returns the rows of a list, page after page."""
    found: list[dict[str, Any]] = []
    page: dict[str, Any] = {"after": fields.get("a", 0), "last": 1 << 63}
    unread = 0
    while page.get("after", 0) < page.get("last", 0) and (most is None or len(found) < most):
        more = {} if most is None else {"c": min(most - len(found), 1000)}
        page = await query(session, kind, **{**fields, **more, "a": page["after"]})
        found += page[kind]
        unread += page.get("unread", 0)
    warn_of_gaps(unread, page.get("incomplete", 0))
    return found


async def _check_lists(session: Session) -> None:
    if not await session.can("lists"):
        raise Refused("the broker is too old to list by function or time: upgrade it", "invalid",
                      Cause.UNKNOWN_OPTION)


async def functions(session: Session, group: Optional[str]) -> list[dict[str, Any]]:
    """Returns the functions that the tasks of a group, or of all groups, call."""
    await _check_lists(session)
    return await rows(session, "functions", {"g": check_name(group)} if group else {})


def narrow(function: Optional[str], since: Optional[Limit],
           until: Optional[Limit]) -> dict[str, Any]:
    """Returns the options of a list of tasks, as the protocol has them."""
    given: dict[str, Any] = {"function": check_name(function, "function")} if function else {}
    for name, span in ("since", since), ("until", until):
        if span is not None:
            given[name] = max(1, count_milliseconds(span))
    return given


async def ls(session: Session, group: Optional[str], state: Optional[str], batch: Optional[str],
             limit: int, after: int, narrowed: dict[str, Any],
             searched: dict[str, Any]) -> list[dict[str, Any]]:
    """Returns at most so many tasks. `searched` has the options that only a search has."""
    fields: dict[str, Any] = {"a": after, "f": {"details": 1, **narrowed, **searched}}
    if narrowed and not searched:
        await _check_lists(session)
    if group:
        fields["g"] = check_name(group)
    if state:
        fields["x"] = await find_state(session, state)
    if batch:
        fields["b"] = await find_batch(session, batch, group)
    if searched:
        return await search(session, fields, limit)
    return await rows(session, "tasks", fields, limit)


async def body(session: Session, kind: str, task: Task) -> Result:
    """Returns the payload or the result of a task in its present state."""
    answer, frames = await session.ask(wire.QUERY, o=kind, i=await find_task(session, task))
    return make_result(answer["t"][0], frames)


async def push_again(session: Session, kept: Kept, task: Task, options: dict[str, Any]) -> int:
    """Pushes a copy of a task. The given options replace those of the task."""
    old = await show(session, task)
    payload = bytes(await body(session, "payload", old["task"]))
    is_empty = old.get("record") and not old.get("oversize")
    if len(payload) != old["payload"] or (old["state"] == "done" and not (payload or is_empty)):
        raise Refused(f"task {old['task']} is done, and its payload was not kept", "invalid")
    copied = {**{name: old[name] for name in COPIED if name in old}, **options}
    meta = {name: text for name, text in old.get("meta", {}).items() if name not in ORIGINS}
    if meta := {**meta, **options.get("meta", {})}:
        copied["meta"] = meta
    return (await push(session, kept, old["group"], [payload], copied))[0]


async def results(session: Session, batch: int) -> list[Result]:
    """Returns the results of the tasks of a batch that have ended, in the order of the tasks."""
    found: list[Result] = []
    last = Result(place=1)  # the last element of an answer says where the next one begins
    while last.place or last.state:  # that of a broker of 0.1.0 can be a result
        answer, frames = await session.ask(wire.QUERY, o="results", b=batch, a=last.task)
        elements = [make_result(item, frames) for item in answer["t"]]
        found += [element for element in elements if element.state]
        last = elements[-1]
    return found


async def inputs(session: Session, task: int) -> list[Result]:
    """Returns the results of the tasks, and then of the batches, that a task has waited for."""
    async def read(source: int) -> Result:
        try:
            return await body(session, "result", source)
        except Refused as error:
            raise Refused(f"the result of task {source} cannot be read: {error}",
                          error.code, error.cause) from None

    shown = await show(session, task)
    found = await session.together(map(read, sorted(shown.get("after", ()))))
    for batch in sorted(shown.get("after_batches", ())):
        found += await results(session, batch)
    return found


async def explain(session: Session, what: Union[int, str]) -> dict[str, Any]:
    """Returns what keeps a task, or the tasks of a group, from running."""
    if not isinstance(what, str) or "/" in what:
        return await query(session, "explain", i=await find_task(session, what))
    return await query(session, "explain", g=check_name(what))
