"""The app of the tests, and its worker. tests/node/shop.mjs has the same functions.

usage: python3 shop.py [START_METHOD]      with a start method, functions run in processes
"""
#  SPDX-License-Identifier: MPL-2.0
import asyncio
import functools
import multiprocessing
import sys

import stint

app = stint.App("shop")


@app.function
def add(a, b):
    return a + b


@app.function
async def total(numbers, start=0):
    await asyncio.sleep(0)
    return sum(numbers) + start


def with_unit(work):
    """A decorator that adds an argument, and hides that its function is a coroutine function."""
    return functools.wraps(work)(lambda number: work(number, "kg"))


@app.function
@with_unit
async def weigh(number, unit):
    return await stint.current().step("weigh", lambda: f"{number} {unit}")


@app.function
def echo(*arguments, **keywords):
    return [*arguments, keywords] if keywords else arguments


@app.function(attempts=2, backoff="1ms")
def fail(text):
    raise OSError(f"{text} in attempt {stint.current().attempt}")


@app.function
def image():
    return b"\x89PNG"


@app.function
def unfit():
    return {1, 2}


@app.function(attempts=2, backoff="1ms")
def order():
    task = stint.current()
    charged = task.step("charge", lambda: (task.attempt, "visa"))
    if task.attempt == 1:
        raise OSError("the mail server is down")
    task.sleep("moment", "1ms")
    return charged


@app.function
async def approve(within):
    return await stint.current().receive("boss", "approval", within=within, default="late")


@app.function
def squares(count):
    calls = [total.prepare([at] * at).payload for at in range(count)]
    return [int(text) for text in stint.current().children("all", "shop", calls)]


@app.function
def inputs():
    return [[one.state, one.value if one.state == "done" else None]
            for one in stint.current().inputs()]


@app.function
def delegate(a, b):
    return add.push(a, b)


@app.function
async def hang():
    stint.current().progress(0.5, "hanging")
    try:
        await asyncio.sleep(1000)
    finally:
        print(f"task {stint.current().task} is stopped", flush=True)


if __name__ == "__main__":
    if sys.argv[1:]:
        multiprocessing.set_start_method(sys.argv[1])
    app.serve(slots=2, processes=bool(sys.argv[1:]))
