"""One table of scenarios for bulk functions, for each way to run an app in both languages.

A row is a word that says how it behaves. The apps append each call, and each end that a hook gets,
to the file "events". The calls of "four" wait for long, so a scenario pushes four rows at once.
"""
#  SPDX-License-Identifier: MPL-2.0
import json
import os
import pickle
import signal
import subprocess
import types
import unittest

import scene
import stint
from scene import TIMEOUT, until
from stint._adapters.rows import Encoder
from test_life import COMMANDS, PACKAGE, WAYS

PYTHON_APP = """
import asyncio, json, os, stint, stint.hooks, threading, time
app = stint.App("bulk")
lent = threading.Lock()

def note(*event):
    with open("events", "a") as events:
        events.write(json.dumps(event) + "\\n")

@stint.hooks.around_attempt
def watch(payload):
    assert lent.acquire(blocking=False), "the hooks of two tasks overlap"
    try:
        yield
        note("hook", payload.task, "done")
    except BaseException as error:
        note("hook", payload.task, type(error).__name__)
        raise
    finally:
        lent.release()

def holds(rows):
    return "hang" in rows and not os.path.exists("free") or (
        "hold" in rows and not os.path.exists("go"))

def end(rows):
    if "raise" in rows:
        raise ValueError("no such column")
    if "exit" in rows:
        os._exit(3)
    if "busy" in rows:
        raise stint.Later("the table is locked", "1h")
    if "current" in rows:
        stint.current()
    odd = {"error": ValueError("bad row"), "refuse": stint.Refused("never"), "set": {1},
           "later": stint.Later("not yet", "1h")}
    return None if "none" in rows else [odd.get(str(row), [row]) for row in rows if row != "drop"]

def plain(rows):
    note("call", rows)
    while holds(rows):
        time.sleep(0.01)
    return end(rows)

async def awaited(rows):
    note("call", rows)
    while holds(rows):
        await asyncio.sleep(0.01)
    return end(rows)

work = awaited if os.environ["WAY"] == "coroutines" else plain
app.bulk(name="four", size=4, wait="10s")(work)
app.bulk(name="twin", size=4, wait="10s")(work)
app.bulk(name="soon", size=4, wait="10ms")(work)
app.function(name="one")(lambda row: plain([row])[0])
"""
NODE_APP = """
import { appendFileSync, existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { App, Later, Refused, aroundAttempt, current } from "PACKAGE";

export const app = new App("bulk");
const note = (...event) => appendFileSync("events", `${JSON.stringify(event)}\\n`);
let isLent = false;

aroundAttempt(async ({ task }, next) => {
    if (isLent) throw new Error("the hooks of two tasks overlap");
    isLent = true;
    await next().then(() => note("hook", task, "done"), (error) => {
        note("hook", task, error.name);
        throw error;
    }).finally(() => (isLent = false));
});

async function work(rows, signal) {
    const has = (word) => rows.includes(word);
    note("call", rows);
    while ((has("hang") && !existsSync("free")) || (has("hold") && !existsSync("go")))
        await sleep(10, 0, { signal: has("deaf") ? undefined : signal });
    if (has("raise")) throw new Error("no such column");
    if (has("exit")) process.exit(3);
    if (has("busy")) throw new Later("the table is locked", { delay: "1h" });
    if (has("current")) current();
    const odd = { error: new Error("bad row"), refuse: new Refused("never"), set: new Set([1]),
        later: new Later("not yet", { delay: "1h" }) };
    if (!has("none")) return rows.filter((row) => row !== "drop").map((row) => odd[row] ?? [row]);
}

app.bulk("four", work, { size: 4, wait: "10s" });
app.bulk("twin", work, { size: 4, wait: "10s" });
app.bulk("soon", work, { size: 4, wait: "10ms" });
app.function("one", async (row) => (await work([row]))[0]);
""".replace("PACKAGE", (PACKAGE / "stint.mjs").as_uri())
HALVES = [["a", "b", "bad", "d"], ["a", "b"], ["bad", "d"], ["bad"], ["d"]]


class Served(scene.Scene):
    """A subclass says which language and which way. Its scenarios share a worker with one slot."""

    worker = None

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        (cls.home / "jobs.py").write_text(PYTHON_APP)
        (cls.home / "jobs.mjs").write_text(NODE_APP)
        cls.app = stint.App("bulk", timeout=TIMEOUT)
        cls.addClassCleanup(cls.app.close)

    def setUp(self):
        for name in "go", "free":
            (self.home / name).unlink(missing_ok=True)
        (self.home / "events").write_text("")
        self.addCleanup(self.release)

    def release(self):
        for name in "go", "free":
            (self.home / name).touch()

    def serve(self, options="", is_pooled=False):
        """Starts a worker unless one runs."""
        if self.worker and self.worker.poll() is None:
            return
        line = f"exec {COMMANDS[self.language]} {options}"
        line += " --processes" * (self.way == "processes")
        command = ([scene.BIN / "stint-worker", "bulk", "--max", "1", "--launch", line]
                   if is_pooled else ["sh", "-c", line])
        with open(self.home / "worker.log", "ab") as log:
            type(self).worker = subprocess.Popen(command, cwd=self.home, stdout=log, stderr=log,
                                                 env={**os.environ, "WAY": self.way})
        self.addClassCleanup(self.end, self.worker)

    def push(self, *rows, function="four", **options):
        self.serve()
        named = self.app.named(function).options(attempts=1, **options)
        return named.push_many((row,) for row in rows)

    def events(self, word):
        lines = (self.home / "events").read_text().split("\n")[:-1]
        return [event[1:] for event in map(json.loads, lines) if event[0] == word]

    def calls(self):
        return [rows for rows, in self.events("call")]

    def log(self):
        return (self.home / "worker.log").read_text()

    def check_done(self, handles, rows):
        self.assertEqual([one.wait(timeout=TIMEOUT) for one in handles], [[row] for row in rows])
        self.assertEqual({self.client.show(handle.task)["attempts"] for handle in handles}, {1})

    def check_halves(self, bad, reason, **options):
        """Expects that only the bad row of a call that fails as a whole uses its attempt."""
        a, b, failing, d = self.push("a", "b", bad, "d", **options)
        self.check_done([a, b, d], "abd")
        self.assertRaisesRegex(stint.Failed, reason, failing.wait)
        self.assertEqual(self.client.show(failing.task)["attempts"], 1)
        return [["bad" if row == bad else row for row in rows] for rows in self.calls()]


class Scenarios:

    def test_calls_are_full_and_each_task_has_its_result(self):
        self.check_done(self.push(*range(12)), range(12))
        self.assertEqual(self.calls(), [[0, 1, 2, 3], [4, 5, 6, 7], [8, 9, 10, 11]])
        self.assertEqual({row["slots"] for row in self.workers("bulk") if row["capacity"]}, {1})

    def test_calls_are_full_although_the_rows_of_two_functions_alternate(self):
        self.serve()
        calls = [{"function": ("four", "twin")[at % 2], "args": [at]} for at in range(24)]
        tasks = self.client.push_many("bulk", map(json.dumps, calls))
        self.check_done(list(map(self.app.handle, tasks)), range(24))
        self.assertEqual(list(map(len, self.calls())), [4] * 6)

    def test_a_call_begins_after_its_wait(self):
        self.check_done(self.push("a", function="soon"), "a")
        self.assertEqual(self.calls(), [["a"]])

    def test_each_row_has_its_own_end_also_in_the_hooks_and_the_log(self):
        handles = good, error, refused, later = self.push("a", "error", "refuse", "later")
        self.check_done([good], "a")
        self.assertRaisesRegex(stint.Failed, "Error: bad row", error.wait)
        self.assertRaisesRegex(stint.Failed, "dead: never", refused.wait)
        until("it is deferred", lambda: later.state() == "delayed")
        self.assertEqual(len(self.calls()), 1)
        kinds = "done", "ValueError" if self.language == "Python" else "Error", "Refused", "Later"
        self.assertEqual(self.events("hook"), [[one.task, end] for one, end in zip(handles, kinds)])
        until("the log has it", lambda: f"task {error.task} of bulk (four)" in self.log())

    def test_wrong_arguments_and_a_wrong_result_fail_alone(self):
        self.serve()
        calls = [{"args": ["a"]}, {"args": [1, 2]}, {"args": ["set"]}, {"args": ["d"]}]
        tasks = self.client.push_many("bulk", [json.dumps({**call, "function": "four"})
                                               for call in calls])
        a, two, odd, d = map(self.app.handle, tasks)
        self.check_done([a, d], "ad")
        self.assertRaisesRegex(stint.Failed, "has one row", two.wait)
        self.assertRaisesRegex(stint.Failed, "result cannot be recorded", odd.wait)
        self.assertEqual(self.calls(), [["a", "set", "d"]])

    def test_nothing_stands_for_nothing_in_each_row(self):
        self.assertEqual([one.wait() for one in self.push("none", 1, 2, 3)], [None] * 4)

    def test_an_exception_halves_the_call(self):
        self.assertEqual(self.check_halves("raise", "no such column"), HALVES)
        self.assertEqual([end for _, end in self.events("hook")][:4],
                         ["Later", "done", "done", "Later"])
        until("the log has it", lambda: "call of four with 4 rows has failed" in self.log())

    def test_a_list_of_another_length_is_refused(self):
        self.assertEqual(self.check_halves("drop", "got 1, and returned a list of 0"), HALVES)

    def test_current_is_an_error(self):
        self.check_halves("current", "bulk function has several tasks")

    def test_a_raised_later_defers_all_rows(self):
        handles = self.push("a", "b", "busy", "d")
        until("they are deferred", lambda: all(one.state() == "delayed" for one in handles))
        self.assertEqual(len(self.calls()), 1)
        self.assertEqual(self.events("hook"), [[one.task, "Later"] for one in handles])

    def test_a_cancelled_row_ends_alone(self):
        cancelled, *others = self.push("a", "hold", "c", "d")
        until("it runs", self.calls)
        self.assertTrue(cancelled.cancel())
        until("the worker knows", lambda: f"task {cancelled.task} of bulk (four)" in self.log())
        self.release()
        self.check_done(others, ["hold", "c", "d"])
        self.assertEqual((cancelled.state(), len(self.calls())), ("cancelled", 1))

    def test_a_row_that_is_cancelled_while_it_waits_is_left_out(self):
        a, b = self.push("a", "b")
        until("the worker has them", lambda: b.state() == "running")
        a.cancel()
        self.check_done([b, *self.push(*"cde")], "bcde")
        self.assertEqual(self.calls(), [list("bcde")])

    def test_rows_come_from_flows_and_from_spark(self):
        kind = types.SimpleNamespace(typeName=lambda: "long")
        column = types.SimpleNamespace(name="id", dataType=kind)
        schema = type("Schema", (dict,), {"names": ["id"], "typeName": lambda _: "struct",
                                          "__iter__": lambda _: iter([column])})(id=column)
        encode = Encoder(schema, {"key": "id", "function": "four"}).encode
        [source] = self.push("a", function="one")
        source.wait()
        handles = [self.app.named("four").push(source), self.app.named("four").push({"of": source})]
        handles += map(self.app.handle, self.client.push_many(
            "bulk", [encode({"id": number})[1] for number in (1, 2)]))
        self.check_done(handles, [["a"], {"of": ["a"]}, {"id": 1}, {"id": 2}])
        self.assertEqual(list(map(len, self.calls())), [1, 4])

    def test_other_tasks_end_the_wait_and_are_not_hoarded(self):
        self.check_done(self.push(*range(8)), range(8))
        self.client.group.pause("bulk")
        handles = self.push("a") + self.push("hold", *range(20), function="one")
        self.client.group.resume("bulk")
        until("the other task runs", lambda: ["hold"] in self.calls())
        self.assertEqual(self.calls()[2], ["a"])
        until("it holds one task", lambda: len(self.client.ls("bulk", state="running")) == 1)
        self.release()
        self.assertEqual([one.wait()[0] for one in handles], ["a", "hold", *range(20)])

    def test_a_call_survives_a_restart_of_the_broker(self):
        handles = self.push("a", "hold", "c", "d")
        until("it runs", self.calls)
        self.end(self.broker, signal.SIGKILL)
        self.start_broker()
        until("the worker is back", lambda: self.workers("bulk"))
        self.release()
        self.check_done(handles, ["a", "hold", "c", "d"])
        self.assertEqual(len(self.calls()), 1)

    def test_the_last_drain_ends_the_wait_and_finishes_the_halves(self):
        good, bad = self.push("a", "raise")
        until("the broker has sent them", lambda: bad.state() == "running")
        #  The request for a log follows the tasks, so a worker that answers it has read them
        logs = [*scene.STINT, "logs", str(bad.task)]
        until("the worker has them", lambda: subprocess.run(logs).returncode == 0)
        self.assertEqual(self.end(self.worker), 0)
        self.assertEqual([good.state(), bad.state()], ["done", "dead"])
        self.assertEqual(self.calls(), [["a", "raise"], ["a"], ["raise"]])

    def test_the_last_worker_is_in_a_pool_and_renewal_counts_calls(self):
        if self.worker:
            self.end(self.worker)
        self.serve("--renew-tasks 1", is_pooled=True)
        self.addCleanup(self.end, self.worker)
        self.check_done(self.push(*range(8)), range(8))
        self.assertEqual(self.calls(), [[0, 1, 2, 3], [4, 5, 6, 7]])


class Stoppable:
    """Scenarios for all ways but threads."""

    def test_a_time_limit_halves_the_call(self):
        calls = self.check_halves("hang", "time limit|ran for more", time_limit="1s")
        self.assertEqual([rows for rows in calls if "bad" in rows], HALVES[:1] + HALVES[2:4])

    def test_a_call_is_stopped_with_its_last_row(self):
        handles = self.push("a", "hang", "c", "d")
        until("it runs", self.calls)
        for handle in handles:
            handle.cancel()
        until("the call has ended", lambda: self.way == "processes" or self.events("hook"))
        self.check_done(self.push("e", function="soon"), "e")


class Killable:

    def test_the_death_of_its_process_halves_the_call(self):
        self.assertEqual(self.check_halves("exit", "exited with 3|exit code 3"), HALVES)


class Unstoppable:

    def test_all_rows_fail_if_the_call_outlasts_its_time_limit_for_long(self):
        for handle in self.push("a", "hang", "deaf", "d", time_limit="100ms"):
            self.assertRaisesRegex(stint.Failed, "time limit|ran for more", handle.wait)
        self.release()
        until("the call has ended", lambda: self.events("hook"))
        self.check_done(self.push("e", function="soon"), "e")


EXTRAS = {"threads": [Unstoppable], "coroutines": [Stoppable], "processes": [Stoppable, Killable]}
for language, way in WAYS:
    extras = EXTRAS[way] + [Unstoppable] * ((language, way) == ("Node", "coroutines"))
    globals()[language + way.title()] = type(
        language + way.title(), (Scenarios, *extras, Served), {"language": language, "way": way})


def double(numbers):
    return [2 * number if number else ValueError("zero") for number in numbers]


class Declared(unittest.TestCase):

    def test_a_test_in_place_calls_with_one_row(self):
        async def count(rows):
            return [len(rows)]

        app = stint.App("sums")
        twice, counted = app.bulk(double), app.bulk()(count)
        self.assertEqual(twice([1, 2]), [2, 4])
        with stint.in_place(), self.assertLogs("stint"):
            self.assertEqual(twice.push(twice.prepare(2)).wait(), 8)
            self.assertEqual([one.wait() for one in counted.push_many([(1,), (2,)])], [1, 1])
            self.assertRaisesRegex(stint.Failed, "ValueError: zero", twice.push(0).wait)

    def test_a_spawned_process_gets_the_limits(self):
        app = stint.App("sums")
        app.bulk(size=7, wait="1s")(double)
        self.assertEqual(pickle.loads(pickle.dumps(app.handler)).works["double"].limits, (7, 1000))

    def test_mistakes_are_refused(self):
        app = stint.App("sums")
        for size in 0, 4097, 1.5, True:
            self.assertRaisesRegex(ValueError, "from 1 to 4096", app.bulk, size=size)
        self.assertRaisesRegex(ValueError, "at most 10s", app.bulk, wait="11s")
        self.assertRaisesRegex(TypeError, "list of rows", app.bulk(name="add"), lambda a, b: a + b)
        self.assertEqual(app.handler.works, {})
        twice = app.bulk()(double)
        for arguments in (), (1, 2):
            self.assertRaisesRegex(TypeError, "has one row", twice.prepare, *arguments)


if __name__ == "__main__":
    unittest.main()
