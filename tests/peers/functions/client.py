"""The client's part of one measurement of tests/bench/bench_functions.py, which describes it.

usage: client.py LIBRARY BACKLOG

The calls are coroutines for the sake of taskiq. The other libraries block inside them.
"""
#  SPDX-License-Identifier: MPL-2.0
import asyncio
import importlib
import json
import statistics
import sys
import time
from collections.abc import Sequence
from typing import Any

PUSHES = 200  # that are timed
WAITS, WAITS_SECONDS = 5, 0.3  # push and wait is timed at least so often, and so long
PIECE = 1000  # results that stint is asked for at a time


class Queue:
    """The calls of a library. Each subclass adds `push` and `wait`."""

    def __init__(self, app: Any) -> None:
        self.app = app

    async def connect(self) -> None:
        pass

    async def push_all(self, numbers: Sequence[int]) -> list[Any]:
        return [await self.push(self.app.echo, number) for number in numbers]

    async def wait_all(self, handles: list[Any]) -> list[Any]:
        return [await self.wait(handle) for handle in handles]


class Stint(Queue):
    async def push(self, function: Any, *arguments: int) -> Any:
        return function.push(*arguments)

    async def wait(self, handle: Any) -> Any:
        return handle.wait()

    async def push_all(self, numbers: Sequence[int]) -> list[Any]:
        return self.app.echo.push_many((number,) for number in numbers)

    async def wait_all(self, handles: list[Any]) -> list[Any]:
        results = []
        for first in range(0, len(handles), PIECE):
            piece = handles[first:first + PIECE]
            results += await asyncio.gather(*(handle.wait_async() for handle in piece))
        return results


class Celery(Queue):
    async def push(self, function: Any, *arguments: int) -> Any:
        return function.delay(*arguments)

    async def wait(self, handle: Any) -> Any:
        return handle.get()

    async def push_all(self, numbers: Sequence[int]) -> list[Any]:
        #  A handle subscribes to its result, which would slow Redis down during the backlog
        return [self.app.echo.delay(number).id for number in numbers]

    async def wait_all(self, handles: list[Any]) -> list[Any]:
        return [self.app.app.AsyncResult(str(handle)).get() for handle in handles]


class Dramatiq(Queue):
    async def push(self, function: Any, *arguments: int) -> Any:
        return function.send(*arguments)

    async def wait(self, handle: Any) -> Any:
        return handle.get_result(block=True)


class Huey(Queue):
    async def push(self, function: Any, *arguments: int) -> Any:
        return function(*arguments)

    async def wait(self, handle: Any) -> Any:
        return handle.get(blocking=True)


class Taskiq(Queue):
    async def connect(self) -> None:
        await self.app.broker.startup()

    async def push(self, function: Any, *arguments: int) -> Any:
        return await function.kiq(*arguments)

    async def wait(self, handle: Any) -> Any:
        return (await handle.wait_result()).return_value


async def fill(queue: Queue, backlog: int) -> tuple[list[Any], float]:
    """Pushes echo(0), echo(1) and so on. Returns their handles, and the seconds of one push."""
    handles, times = [], []
    await queue.push(queue.app.mark)
    for number in range(PUSHES):
        began = time.perf_counter()
        handles.append(await queue.push(queue.app.echo, number))
        times.append(time.perf_counter() - began)
    for count in backlog // 10, backlog:
        handles += await queue.push_all(range(len(handles), len(handles) + count))
        await queue.push(queue.app.mark)
    return handles, statistics.median(times)


async def push_and_wait(queue: Queue) -> float:
    times: list[float] = []
    while len(times) < WAITS or sum(times) < WAITS_SECONDS:
        began = time.perf_counter()
        result = await queue.wait(await queue.push(queue.app.echo, len(times)))
        if result != len(times):
            sys.exit(f"echo({len(times)}) returned {result!r}")
        times.append(time.perf_counter() - began)
    return statistics.median(times)


async def main(library: str, backlog: int) -> None:
    queue = globals()[library.title()](importlib.import_module(f"with_{library}"))
    await queue.connect()
    handles, push = await fill(queue, backlog)
    print(json.dumps({"push": push}), flush=True)
    input()
    if await queue.wait_all(handles) != list(range(PUSHES + backlog // 10 + backlog)):
        sys.exit("the backlog has wrong results")
    print(json.dumps({"wait": await push_and_wait(queue)}), flush=True)


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1], int(sys.argv[2])))
