"""Handles by key, follow-ups and the failures of children, with a broker and in place."""
#  SPDX-License-Identifier: MPL-2.0
import asyncio
import itertools
import signal
import sys
import unittest
from unittest import mock

import scene
import stint
from scene import TIMEOUT
from stint._client.keys import find_task

app = stint.App("trips", timeout=TIMEOUT)
keys = map(str, itertools.count())


@app.function(attempts=1)
def book(city):
    if city.startswith("no"):
        raise stint.Refused(f"{city} is full\nsorry" + "!" * 9000)
    return city


@app.function
def tell(word):
    return [word, *(result.state for result in stint.current().inputs())]


@app.function
def tally(total):
    amount = stint.current().receive("add", "add")
    return stint.current().continue_as_new(tally.prepare(total + amount)) if amount else total


def book_all(cities):
    return stint.current().children("rooms", "trips", map(book.prepare, cities), catch=True)


def describe(error):
    return [str(error), *([one.place, one.state, one.decode()[:12], len(one), one.task > 0]
                          for one in error.results)]


@app.function
def tour(cities, is_nested):
    task = stint.current()
    try:
        return task.step("all", book_all, cities) if is_nested else book_all(cities)
    except stint.Failed as error:
        first = task.step("first", describe, error)
        task.sleep("replay", "1ms")
        return first == describe(error) and first


@app.function
async def tour_async(cities):
    try:
        return await book_all(cities)
    except stint.Failed as error:
        return describe(error)


@app.function
def careless():
    return book_all(["rome", "north"])


def end_of(task):
    try:
        return app.handle(task).wait(timeout=TIMEOUT)
    except stint.Failed as error:
        return error.results[0].state


class Anywhere:

    def test_a_key_follows_a_task_that_continues(self):
        handle = tally.handle(f"trips/{(key := next(keys))}")
        with self.assertRaises(stint.Refused) as caught:
            handle.state()
        self.assertEqual(caught.exception.code, "unknown")
        first = tally.options(unique=key).push(0)
        for amount in 5, 7:
            handle.send("add", amount)
        self.assertIsNone(first.wait(timeout=TIMEOUT))
        self.assertIn(handle.state(), ("ready", "running", "delayed"))
        asyncio.run(handle.send_async("add", 0))
        self.assertEqual((handle.wait(timeout=TIMEOUT), handle.cancel()), (12, False))

    def test_a_key_cancels_the_successor(self):
        first = tally.options(unique=(key := next(keys))).push(0)
        first.send("add", 5)
        first.wait(timeout=TIMEOUT)
        self.assertTrue(app.handle(f"trips/{key}").cancel())
        self.assertEqual(end_of(f"trips/{key}"), "cancelled")

    def test_follow_ups_run_by_the_end_of_their_task(self):
        saga = book.options(on_success=tell.prepare("then"), on_failure=tell.prepare("else"),
                            on_end=tell.prepare("finally"))
        good, bad = saga.push_many([("rome",), ("nowhere",)])
        self.assertEqual([end_of(good.task + at) for at in range(4)],
                         ["rome", ["then", "done"], "cancelled", ["finally", "done"]])
        self.assertEqual([end_of(bad.task + at) for at in range(4)],
                         ["dead", "cancelled", ["else", "dead"], ["finally", "dead"]])
        self.assertEqual(saga.options(on_success=None, on_failure=None, on_end=None)
                         .prepare("x").payload[:18], b'{"function":"book"')

    def test_calls_of_a_flow_have_follow_ups(self):
        inner = book.options(on_success=tell.prepare("inner")).prepare("rome")
        last = book.options(on_end=tell.prepare("outer")).push(inner)
        self.assertEqual([end_of(last.task + at) for at in (-2, -1, 0, 1)],
                         ["rome", ["inner", "done"], "rome", ["outer", "done"]])

    def test_a_parent_catches_the_same_failure_in_each_attempt(self):
        for push in (lambda cities: tour.push(cities, False),
                     lambda cities: tour.push(cities, True), tour_async.push):
            message, *failed = push(["rome", "north", "oslo", "nome"]).wait(timeout=TIMEOUT)
            self.assertRegex(message,
                             r"^2 of 4 children have failed; task \d+ is dead: north is full$")
            self.assertEqual(failed, [[2, "dead", "north is ful", 4096, True],
                                      [4, "dead", "nome is full", 4096, True]])
            self.assertEqual(push(["rome"]).wait(timeout=TIMEOUT), ["rome"])

    def test_a_failure_lists_a_hundred_children(self):
        message, *failed = tour_async.push(["no"] * 120).wait(timeout=TIMEOUT)
        self.assertEqual((message[:10], len(failed)), ("120 of 120", 100))


class InPlace(Anywhere, unittest.TestCase):

    def setUp(self):
        self.addCleanup(stint.in_place().close)

    def test_a_typed_function_continues_without_a_result(self):
        typed = stint.App("typed", typed=True)

        @typed.function
        def count(total: int) -> int:
            task = stint.current()
            return total if total == 2 else task.continue_as_new(later.prepare(total + 1))

        @typed.function
        async def later(total: int) -> int:
            return await stint.current().continue_as_new(count.prepare(total + 1))

        count.options(unique="k").push(0)
        self.assertEqual(count.handle("typed/k").wait(), 2)

    def test_no_follow_up_is_dropped_in_silence(self):
        saga = book.options(on_failure=tell.prepare("else"))
        for pattern, call in (
                ("only push", lambda: saga.prepare("x").payload),
                ("only push", lambda: stint.Payload().children("c", "trips", [saga.prepare("x")])),
                ("in a batch", lambda: saga.options(batch="all").push("x")),
                ("first or refuse",
                 lambda: saga.options(unique="k", unique_then="follow").push("x")),
                ("prepared call", lambda: book.options(on_end="tell")),
                ("wrong arguments", lambda: book.options(on_end=tell)),
                ("group other", lambda: book.options(on_end=stint.App("other").named("f"))),
                ("neither", lambda: book.options(on_end=saga.prepare("x"))),
                ("neither", lambda: book.options(on_end=tell.prepare(book.prepare("x")))),
                ("option unique", lambda: book.options(on_end=app.named("f").options(unique="k"))),
                ("on_end", lambda: app.function(on_end=tell.prepare("x"))),
                ("GROUP/KEY", lambda: app.handle("trips/")),
                ("a race", lambda: stint.Payload().first("f", c=("g", ["x"], {"catch": True}))),
                ("both", lambda: stint.Payload().children("c", "g", ["x"], default=0, catch=True))):
            with self.subTest(pattern), self.assertRaisesRegex((TypeError, ValueError), pattern):
                call()


class WithBroker(Anywhere, scene.Scene):

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.addClassCleanup(app.close)
        cls.addClassCleanup(cls.end, cls.start(sys.executable, __file__, "serve"), signal.SIGKILL)

    def test_a_task_continues_between_the_lookup_of_its_key_and_the_query(self):
        first = tally.options(unique=(key := next(keys))).push(0)

        async def find_slowly(session, task):
            number = await find_task(session, task)
            if isinstance(task, str) and number == first.task:
                await first.send_async("add", 5)
                await first.wait_async(timeout=TIMEOUT)
            return number

        async def ask():
            with mock.patch("stint._client.tasks.find_task", find_slowly):
                return await app.handle(f"trips/{key}").state_async()

        self.assertIn(asyncio.run(ask()), ("ready", "running", "delayed"))
        self.assertTrue(app.handle(f"trips/{key}").cancel())

    def test_a_taken_key_gets_no_second_clean_up(self):
        saga = tally.options(unique=next(keys), on_failure=tell.prepare("else"))
        first = saga.push(0)
        self.assertEqual([saga.push(1).task, asyncio.run(saga.push_async(2)).task],
                         [first.task] * 2)
        with self.assertRaises(stint.Refused) as caught:
            saga.options(unique_then="refuse").push(3)
        self.assertEqual(caught.exception.code, "taken")
        self.assertEqual(book.push("rome").task, first.task + 2)
        first.cancel()
        self.assertEqual(end_of(first.task + 1), ["else", "cancelled"])

    def test_a_group_with_room_for_one_task_gets_none(self):
        small = stint.App("small", timeout=1)
        self.addCleanup(small.close)
        self.client.group.set("small", max_tasks=1)
        with self.assertRaises((stint.Refused, stint.Timeout)):
            small.named("book").options(on_failure=small.named("undo")).push()
        self.assertEqual(self.client.ls("small"), [])

    def test_a_retry_after_an_uncaught_failure_runs_all_children_again(self):
        parent = careless.push()
        for _ in range(2):
            with self.assertRaisesRegex(stint.Failed, "step rooms: .*1 of 2 children have failed"
                                        "(?s:.*)a retry of step rooms runs all its children again"):
                parent.wait(timeout=TIMEOUT)
            self.assertEqual(self.client.show(parent.task)["failures"], 1)
            self.client.retry(parent.task)
        self.assertEqual(end_of(parent.task), "dead")
        self.assertEqual(len(self.client.ls("trips", function="book", after=parent.task)), 6)


if __name__ == "__main__":
    app.serve(2) if sys.argv[1:] == ["serve"] else unittest.main()
