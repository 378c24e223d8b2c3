"""Functions by name. The same calls go to workers in Python and Node, and run in place."""
#  SPDX-License-Identifier: MPL-2.0
import asyncio
import json
import logging
import os
import pathlib
import queue
import re
import signal
import subprocess
import sys
import threading
import unittest
import unittest.mock

import scene
import shop
import stint
from scene import TIMEOUT
from stint._client import maps as _maps
from stint._wire import protocol as _wire
from shop import add, app, echo, fail, total

HERE = pathlib.Path(__file__).resolve().parent
NODE = os.environ.get("NODE", "node")
LIMIT = {"timeout": TIMEOUT}


class Anywhere:
    """What holds with a broker and in place."""

    def reason(self, handle, state="dead"):
        with self.assertRaises(stint.Failed) as caught:
            handle.wait(**LIMIT)
        self.assertEqual((caught.exception.results[0].state, handle.state()), (state, state))
        return caught.exception.results[0].decode()

    def test_arguments_and_results_pass_through_json(self):
        values = [None, True, -1.5, "7", "", "é\n\udcff", {"a": [], "__proto__": 1}, "x" * 70000]
        self.assertEqual(echo.push(*values, (1, 2), {3: 4}, self=5).wait(**LIMIT),
                         [*values, [1, 2], {"3": 4}, {"self": 5}])
        self.assertEqual(add.push("1", "2").wait(**LIMIT), "12")
        self.assertEqual(shop.image.push().wait(**LIMIT), b"\x89PNG")
        self.assertRegex(self.reason(shop.unfit.push()),
                         "^unfit has run, but its result cannot be recorded: .*[sS]et")

    def test_options_are_defaults_of_a_function_or_for_one_push(self):
        self.assertIn("no ink in attempt 2", self.reason(fail.push("no ink")))
        self.assertIn("in attempt 3", self.reason(fail.options(max_attempts=3).push("no ink")))
        self.assertIn("in attempt 2", self.reason(app.named("fail").push("no ink")))
        later = add.options(delay="1h")
        handle = later.push(1, 2)
        self.assertEqual((handle.state(), handle.cancel()), ("delayed", True))
        self.assertEqual(later.options(delay=None).push(1, 2).wait(timeout=TIMEOUT), 3)

    def test_a_handle_is_a_number_and_its_task_stays(self):
        handle = app.handle(shop.delegate.push(1, 2).wait(**LIMIT))
        self.assertEqual([handle.wait(**LIMIT), handle.wait(), handle.state(), handle.cancel()],
                         [3, 3, "done", False])
        for ask in (stint.Handle.wait, stint.Handle.state, stint.Handle.cancel):
            with self.assertRaises(stint.Refused) as caught:
                ask(app.handle(987654321))
            self.assertEqual(caught.exception.code, "unknown")

    def test_a_flow_gives_each_call_the_results_of_those_before(self):
        shared, pushed = add.prepare(1, 2), add.push(10, 20)
        tree = echo.push(total.prepare([shared, shared, 4], pushed), {"deep": [shared]}, key=shared)
        self.assertEqual(tree.wait(**LIMIT), [40, {"deep": [3]}, {"key": 3}])
        chain = 0
        for _ in range(30):
            chain = add.prepare(chain, 1)
        self.assertEqual([one.wait(**LIMIT) for one in add.push_many([(chain, 1), (pushed, 1)])],
                         [31, 31])
        self.assertEqual(total.push([add.prepare(at, 0) for at in range(256)]).wait(**LIMIT), 32640)

    def test_a_failure_cancels_the_rest_of_a_flow(self):
        handle = add.push(add.prepare(1, 1), add.prepare(fail.prepare("no ink"), 1))
        self.reason(handle, "cancelled")
        with self.assertRaises(stint.Failed) as caught:
            asyncio.run(handle.wait_async())
        self.assertRegex(str(caught.exception.__cause__), f"task {handle.task - 2} is dead.*no ink")
        dead = fail.push("no ink")
        self.assertEqual(self.reason(add.options(when="any").push(dead, 1)),
                         f"add needs the result of task {dead.task}, which is dead")

    def test_inputs_are_the_results_of_the_tasks_and_batches_before(self):
        add.options(batch="before").push_many([(1, 1), (2, 2)])
        tasks = [add.push(1, 2).task, fail.push("no ink").task]
        handle = shop.inputs.options(after=tasks[::-1], after_batch="before", when="any").push()
        self.assertEqual(handle.state(), "blocked")
        app.seal("before")
        self.assertEqual(handle.wait(**LIMIT),
                         [["done", 3], ["dead", None], ["done", 2], ["done", 4]])
        self.assertEqual(shop.inputs.push().wait(**LIMIT), [])

    def test_a_batch_has_the_values_of_its_tasks(self):
        add.options(batch="monday").push_many([(at, 1) for at in range(1100)])
        add.options(batch="monday").push(add.prepare(1, 2), 3)
        fail.options(batch="monday").push("no ink")
        self.assertRaises(stint.Timeout, app.results, "monday", timeout=0.1)
        app.seal("monday")
        self.assertEqual(app.results("monday", default="?", **LIMIT), [*range(1, 1101), 3, 6, "?"])
        self.assertRaisesRegex(stint.Failed, "no ink", app.results, "monday")
        self.assertRaisesRegex(stint.Refused, "sealed", add.options(batch="monday").push, 1, 2)
        self.assertRaisesRegex(stint.Refused, "no batch shop/mondy", app.results, "mondy")
        app.seal("empty")
        self.assertEqual(app.results("empty"), [])

    def test_steps_waits_and_children_work(self):
        self.assertEqual(shop.order.push().wait(**LIMIT), [1, "visa"])
        self.assertEqual(shop.weigh.push(add.prepare(1, 2)).wait(**LIMIT), "3 kg")
        self.assertEqual(shop.squares.push(4).wait(**LIMIT), [0, 1, 4, 9])
        self.assertEqual(shop.approve.push("10ms").wait(**LIMIT), "late")
        handle = shop.approve.push(None)
        self.assertRaises(stint.Timeout, handle.wait, timeout=0.1)
        handle.send("approval", {"by": "ann"})
        self.assertEqual(handle.wait(**LIMIT), {"by": "ann"})

    def test_wrong_arguments_are_final(self):
        other = stint.App("shop")
        self.addCleanup(other.close)
        self.assertRegex(self.reason(other.named("add").push(1)), "^wrong arguments for add")

    def test_listeners_hear_the_ends(self):
        other, heard = stint.App("shop"), queue.SimpleQueue()
        self.addCleanup(other.close)
        for event in ("done", "dead", "cancelled", "unknown"):
            other.on(event, lambda handle, value, event=event: heard.put(
                (event, value if event == "done" else type(value).__name__,
                 event == "unknown" or handle.state() == event)))
        other.named("add").push(fail.prepare("no ink"), add.prepare(1, 2))
        other.named("add").push_many([(2, 2)])
        other.watch(add.push(2, 3).task, 987654321)
        self.assertCountEqual([heard.get(timeout=TIMEOUT) for _ in range(6)], [
            ("dead", "Failed", True), ("cancelled", "Failed", True), ("done", 3, True),
            ("done", 4, True), ("done", 5, True), ("unknown", "Refused", True)])

    def test_asyncio_has_the_same_calls(self):
        async def use():
            handles = await asyncio.gather(*(add.push_async(at, 1) for at in range(20)))
            self.assertEqual([await one.wait_async(**LIMIT) for one in handles], [*range(1, 21)])
            tree = await total.push_async([add.prepare(1, 2), handles[0]])
            self.assertEqual([await tree.wait_async(**LIMIT), await tree.state_async(),
                              await tree.cancel_async()], [4, "done", False])
            await shop.order.options(batch="async").push_many_async([(), ()])
            await app.seal_async("async")
            self.assertEqual(await app.results_async("async", **LIMIT), [[1, "visa"]] * 2)
            handle = await shop.approve.push_async(None)
            await handle.send_async("approval", "yes")
            self.assertEqual(await handle.wait_async(**LIMIT), "yes")
            self.assertEqual(shop.order.push().wait(**LIMIT), [1, "visa"])  # blocks the loop
        asyncio.run(use())


class Served(scene.Scene):
    """Has a worker for all of its tests."""

    command = [sys.executable, HERE / "shop.py"]

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.addClassCleanup(app.close)  # the next class has another broker
        cls.addClassCleanup(cls.end, cls.start(*cls.command), signal.SIGKILL)

    def output(self, *command):
        return subprocess.run(list(map(str, command)), check=True, capture_output=True, text=True,
                              timeout=TIMEOUT).stdout


class InPython(Anywhere, Served):

    def test_an_unknown_function_is_named_and_waits_for_a_new_worker(self):
        call = app.named("constructor").options(attempts=1).push(-2)
        flow, reason = add.push(call, 1), "waits for a worker that has the function constructor;"
        with self.assertLogs("stint") as logs:
            for handle in call, flow:
                self.times_out(reason, lambda seconds: handle.wait(timeout=12 * seconds))
        self.assertEqual([reason in line for line in logs.output], [True])
        #  The reason is not given while a slow worker has the task
        scene.until("explain names it",
                    lambda: reason in self.output(*scene.STINT, "explain", call.task))
        scene.until("show names it", lambda: re.search(
            "no function constructor; .* has: add, approve, ",
            self.output(*scene.STINT, "show", call.task)))
        self.addCleanup(self.end, self.start(*scene.STINT, "wait", call.task))
        scene.until("wait names it", lambda: reason in (self.home / "log").read_text())
        new = self.run_python("import stint; app = stint.App('shop')\n"
                              "app.function(abs, name='constructor'); app.serve()")
        self.assertEqual(flow.wait(**LIMIT), 3)
        self.assertEqual((self.client.show(call.task)["attempts"], self.end(new)), (1, 0))

    def test_a_wait_says_that_the_group_has_no_worker_or_is_paused(self):
        other = stint.App("shpo")
        self.addCleanup(other.close)
        call = other.named("add").push(1, 2)
        self.addCleanup(call.cancel)
        absent, paused = 'group "shpo" waits: no worker serves the group', "waits: .*paused"
        with self.assertLogs("stint") as logs:
            self.times_out(absent, lambda seconds: call.wait(timeout=12 * seconds))
            self.output(*scene.STINT, "group", "pause", "shpo")
            self.times_out(paused, lambda seconds: call.wait(timeout=12 * seconds))
        self.assertEqual([absent in line for line in logs.output], [True, False])

    def test_the_commands_advise_the_worker_of_an_app_for_a_call(self):
        other = stint.App("unserved")
        self.addCleanup(other.close)
        call = other.named("add").push(1, 2)
        self.addCleanup(call.cancel)
        advice = "python3 -m stint MODULE    # in Node: npx stint-node FILE\n"
        for subject in call.task, "unserved":
            said = self.output(*scene.STINT, "explain", subject) + "\n"
            self.assertIn(f"try: {advice}", said)
            self.assertNotIn("--exec", said)
        self.addCleanup(self.end, self.start(*scene.STINT, "wait", call.task))
        scene.until("wait advises it",
                    lambda: f"start one: {advice}" in (self.home / "log").read_text())

    def test_the_wait_for_a_function_can_expire(self):
        self.assertIn("expired", self.reason(app.named("ad").options(expires="1s").push(),
                                             "cancelled"))

    def test_a_shell_pushes_a_call(self):
        push = [*scene.STINT, "push", "shop"]
        call = '{"function": "add", "args": [1, 2]}'
        self.assertEqual(self.output(*push, call, "--wait").strip(), "3")
        first = self.output(*push, '{"function": "total", "args": [[1, 2]]}').strip()
        call = f'{{"function": "add", "args": [null, 4], "inputs": [[{first}, "args", 0]]}}'
        self.assertEqual(self.output(*push, call, "--after", first, "--wait").strip(), "7")

    def test_a_bad_payload_is_refused_in_the_first_attempt(self):
        secret = add.push(1, 2).task
        echoes = '{"function": "echo", "args": [null, {}, 1], "inputs": [%s]}'
        for payload, reason in [
                ("", "it is not JSON"), (b'{"function": "\xff"}', "it is not JSON"),
                ("[" * 200000, "it is not JSON"), ("null", "it names no function"),
                ("[]", "it names no function"), ('{"function": 1}', "it names no function"),
                ('{"function": "add", "arg": []}', '"arg" is unknown'),
                ('{"function": "add", "args": {}}', '"args" has the wrong type'),
                ('{"function": "add", "kwargs": []}', '"kwargs" has the wrong type'),
                ('{"function": "a\\nb%s"}' % ("c" * 99999), 'function "a\\nb%s";' % ("c" * 61)),
                (echoes % f'[{secret}, "args", 0]', "which is not a task that it waits for"),
                *((echoes % entry, 'an entry of "inputs" is not') for entry in [
                    "1", "[]", "[1]", '[1, "args"]', '[1, "args", 2]', '[1, "args", 9]',
                    '["1", "args", 0]', '[1, "args", [0]]', '[1, "function", 0]',
                    '[1, "args", 1, "__proto__", "__proto__"]'])]:
            with self.subTest(payload[:80]):
                task = self.client.push("shop", payload)
                self.assertIn(reason, self.reason(app.handle(task)))
                self.assertEqual(self.client.show(task)["attempts"], 1)

    def test_another_process_waits_for_a_handle_and_for_a_batch(self):
        waiting, doomed = shop.approve.options(batch="far").push(None), shop.approve.push(None)
        app.seal("far")
        printed = self.output(NODE, "--input-type=module", "-e", f"""
            import {{ App }} from "{(HERE.parents[1] / "client/node/stint.mjs").as_uri()}";
            const app = new App("shop"), add = app.named("add");
            const handle = app.handle({waiting.task});
            const results = app.results("far");
            await handle.send("approval", ["yes"]);
            console.log(JSON.stringify([await handle.wait(), await handle.state(), await results,
                await app.handle({doomed.task}).cancel(),
                await add.push(add.prepare(1, 2), 4)]));""")
        *values, task = json.loads(printed)
        self.assertEqual(values, [["yes"], "done", [["yes"]], True])
        self.assertEqual((doomed.state(), app.handle(task).wait(**LIMIT)), ("cancelled", 7))

    def test_cancel_stops_a_running_function(self):
        handle = shop.hang.push()
        scene.until("it runs", lambda: self.client.show(handle.task).get("note") == "hanging")
        self.assertTrue(handle.cancel())
        scene.until("it is stopped", lambda: f"task {handle.task} is stopped"
                    in (self.home / "log").read_text(errors="replace"))

    def test_large_results_of_a_batch_all_arrive(self):
        values = ["a", "b" * 600_000, "c", "d" * 600_000]
        echo.options(batch="large").push_many([(value,) for value in values])
        app.seal("large")
        self.assertEqual([len(str(one)) // 1000 for one in app.results("large", **LIMIT)],
                         [0, 600, 0, 600])

        async def first_message(session, batch):
            answer, _ = await session.ask(_wire.QUERY, o="results", b=batch)
            return [_maps.make_result([*item[:3]], ()).state for item in answer["t"]]

        batch = self.client.batch.show("large")["batch"]
        self.assertEqual(self.client._run(first_message, batch), ["done", "done", ""])

    def test_a_deleted_result_is_not_left_out_silently(self):
        first, _ = add.options(batch="gap").push_many([(1, 2), (3, 4)])
        app.seal("gap")
        after = shop.approve.push(None)
        last = echo.push(first, after)
        self.assertEqual(app.results("gap", **LIMIT), [3, 7])
        self.client.drop(first.task)
        self.assertRaisesRegex(stint.Refused, "1 of the 2 results of the batch shop/gap were",
                               app.results, "gap")
        self.assertEqual(self.client.batch.results("gap"), [b"7"])
        after.send("approval")
        self.assertRegex(self.reason(last), f"result of task {first.task}")


class InNode(InPython):

    command = [NODE, HERE.parent / "node" / "shop.mjs", "serve"]


class UnknownFunctions(scene.Scene):

    reason = Anywhere.reason

    def start_picky(self, group, choice, options=""):
        """Starts a worker that has 100 functions, and this choice for all others."""
        return self.run_python(
            f"import logging, os, stint; os.environ['STINT_UNKNOWN_FUNCTION'] = {choice!r}\n"
            f"logging.basicConfig(level='INFO'); app = stint.App({group!r})\n"
            "for at in range(100): app.function(abs, name=f'abs{at}')\n"
            f"app.serve({options})")

    def test_each_message_about_an_unknown_function_names_the_setting(self):
        setting, name = "STINT_UNKNOWN_FUNCTION=fail", "n" * 64
        other = stint.App("picky")
        self.addCleanup(other.close)
        self.client.group.set("picky", put_off_max="1s")
        self.addCleanup(self.end, self.start_picky("picky", "wait"))
        scene.until("picky has a worker", lambda: self.workers("picky"))
        call = other.named(name).push()
        self.addCleanup(call.cancel)
        with self.assertLogs("stint") as logs:
            self.times_out(setting, lambda seconds: call.wait(timeout=12 * seconds))
        self.assertIn(setting, logs.output[0])
        self.addCleanup(self.end, self.start(*scene.STINT, "wait", call.task))
        for line in "runs later: the worker has no function", "^stint: .* has the function":
            scene.until(line, lambda: re.search(f"{line} {name};.*{setting}",
                                                (self.home / "log").read_text(), re.M))
        for command in ["show", str(call.task)], ["explain", str(call.task)], ["alerts"]:
            scene.until(command, lambda: re.search(f"{name};.*{setting}", subprocess.run(
                [*scene.STINT, *command], capture_output=True, text=True).stdout))

    def test_with_a_setting_an_unknown_function_is_dead_until_it_is_retried(self):
        for group, options in ("strict", ""), ("strict-apart", "processes=True"):
            with self.subTest(group):
                other = stint.App(group)
                self.addCleanup(other.close)
                old = self.start_picky(group, "fail", options)
                call = other.named("new").push(-2)
                self.assertIn("no function new; after its upgrade, retry: stint retry"
                              f" {call.task}\n", self.reason(call))
                self.assertEqual((self.client.show(call.task)["attempts"], self.end(old)), (1, 0))
                new = self.run_python(f"import stint; app = stint.App({group!r})\n"
                                      "app.function(abs, name='new'); app.serve()")
                subprocess.run([*scene.STINT, "retry", str(call.task)], check=True)
                self.assertEqual((call.wait(**LIMIT), self.end(new)), (2, 0))

    def test_a_worker_does_not_start_with_a_wrong_choice_for_unknown_functions(self):
        self.assertEqual(self.start_picky("wrong", "die").wait(TIMEOUT), 1)
        self.assertIn("$STINT_UNKNOWN_FUNCTION must be wait or fail, not 'die'",
                      (self.home / "log").read_text())


class InProcesses(Served):

    command = [sys.executable, HERE / "shop.py", "spawn"]

    def test_functions_run_in_new_processes(self):
        handle = echo.push(total.prepare([add.prepare(1, 2)]), shop.order.prepare())
        self.assertEqual(handle.wait(timeout=TIMEOUT), [3, [1, "visa"]])


class Crashes(Served):

    def test_the_broker_is_killed_between_pushes_waits_and_events(self):
        other, heard, handles = stint.App("shop"), queue.SimpleQueue(), []
        self.addCleanup(other.close)
        other.on("done", lambda handle, value: heard.put(handle.task))
        plus, results = other.named("add").options(batch="crash"), []
        done = threading.Event()

        def push():
            while not done.is_set():
                handles.append(plus.push(plus.prepare(len(handles), 1), plus.prepare(0, 0)))
            other.seal("crash")

        threads = [threading.Thread(target=push, daemon=True), threading.Thread(
            target=lambda: results.extend(app.results("crash", timeout=TIMEOUT)), daemon=True)]
        threads[0].start()
        scene.until("the batch exists", lambda: handles)
        threads[1].start()
        for _ in range(2):
            count = len(handles)
            scene.until("more flows are pushed", lambda: len(handles) > count + 20)
            self.end(self.broker, signal.SIGKILL)
            type(self).start_broker()
        done.set()
        for thread in threads:
            thread.join(TIMEOUT)
        self.assertEqual(results,
                         [one for at in range(len(handles)) for one in (at + 1, 0, at + 1)])
        self.assertEqual([one.wait() for one in handles], results[2::3])
        self.assertCountEqual([heard.get(timeout=TIMEOUT) for _ in results],
                              [one.task - back for one in handles for back in range(3)])

    def test_each_task_of_a_flow_has_its_options_and_the_trace(self):
        trace = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
        with unittest.mock.patch.dict(os.environ, TRACEPARENT=trace):
            last = echo.push(echo.options(delay="1h", meta={"for": "ann"}).prepare()).task
        shown = map(self.client.show, (last - 1, last))
        self.assertEqual([(one["state"], one["meta"]) for one in shown],
                         [("delayed", {"for": "ann", "traceparent": trace}),
                          ("blocked", {"traceparent": trace})])

    def test_a_refused_flow_leaves_no_task(self):
        other = stint.App("nobody")
        self.addCleanup(other.close)
        step = other.named("step")
        with self.assertRaises(stint.Refused):
            step.options(priority=77).push(step.prepare(step.prepare()))
        step.push()
        self.assertEqual(len(self.client.ls("nobody")), 1)

    def test_a_task_waits_for_a_newer_worker_or_is_retried_by_it(self):
        newer = stint.App("shop")
        self.addCleanup(newer.close)
        dead = newer.named("add").push()  # its old signature needs arguments
        flow = newer.named("new").push(dead)
        self.assertRaises(stint.Failed, flow.wait, **LIMIT)
        waiting = newer.named("new").options(needs="v2").push()
        self.assertEqual(add.push(1, 2).wait(**LIMIT), 3)
        self.assertEqual(waiting.state(), "ready")
        self.client.worker.drain(self.workers("shop")[0]["name"])
        self.run_python("import asyncio, stint; app = stint.App('shop')\n"
                        "app.function(lambda before=0: before + 2, name='new')\n"
                        "app.function(lambda: 2, name='add')\n"
                        "asyncio.run(app.serve_async(offers='v2'))")
        self.assertEqual(waiting.wait(**LIMIT), 2)
        self.output(*scene.STINT, "retry", dead.task)
        self.assertEqual(flow.wait(**LIMIT), 4)
        self.addClassCleanup(self.end, self.start(*self.command), signal.SIGKILL)


class InPlace(Anywhere, unittest.TestCase):

    def setUp(self):
        self.place = stint.in_place(app)
        self.addCleanup(self.place.close)
        logging.disable(logging.ERROR)
        self.addCleanup(logging.disable, logging.NOTSET)

    def test_an_unknown_name_is_final(self):
        self.assertRegex(self.reason(app.named("ad").push(1, 2)),
                         "^the worker has no function ad; it has: add, approve, ")

    def test_a_task_has_run_in_this_thread_when_push_returns(self):
        own, threads = stint.App("own", "ipc:///nowhere/socket"), []
        own.function(lambda: threads.append(threading.current_thread()), name="note").push()
        self.assertEqual(threads, [threading.current_thread()])
        shop.delegate.push(1, b=2)
        self.assertEqual(self.place.tasks[1:], [
            {"task": 2, "group": "shop", "state": "done", "function": "delegate", "args": [1],
             "kwargs": {"b": 2}},
            {"task": 3, "group": "shop", "state": "done", "function": "add", "args": [1, 2],
             "kwargs": {}}])

    def test_time_passes_only_while_the_test_waits(self):
        week, day, hour = (add.options(delay=delay).push(1, 2) for delay in ("7d", "1d", "1h"))
        self.assertEqual([day.state(), day.wait(), hour.state(), week.state()],
                         ["delayed", 3, "done", "delayed"])
        own = stint.App("own")
        again = own.function(lambda: again.push(), name="again", delay="1m")
        self.assertEqual(own.handle(again.push().wait()).state(), "delayed")

        @own.function
        def busy():
            raise stint.Later("busy", 30)
        self.assertRaisesRegex(stint.Timeout, "nothing in place can change that", busy.push().wait)

    def test_functions_can_wait_for_their_own_pushes(self):
        own = stint.App("own")
        outer = own.function(lambda at: add.push(at, 1).wait(), name="outer")
        self.assertEqual([one.wait() for one in outer.push_many([(at,) for at in range(500)])],
                         [*range(1, 501)])

    def test_a_given_app_stands_in_for_a_function(self):
        stand_in = stint.App("shop")
        stand_in.function(lambda a, b: "made up", name="add")
        with stint.in_place(stand_in):
            self.assertEqual(echo.push(add.prepare(1, 2)).wait(), ["made up"])
        self.assertEqual(add.push(1, 2).wait(), 3)

    def test_a_payload_of_a_test_has_inputs(self):
        inputs = stint.Payload(inputs=["[1]", "text"]).inputs()
        self.assertEqual([(one.state, one.value) for one in inputs],
                         [("done", [1]), ("done", "text")])

    def test_ctrl_c_ends_the_test(self):
        stop = stint.App("own").function(lambda: signal.default_int_handler(2, None), name="stop")
        self.assertRaises(KeyboardInterrupt, stop.push)

    def test_a_wrong_call_pushes_nothing(self):
        ring, chain, own = [], 0, stint.App("own")
        ring.append(ring)
        for _ in range(4096):
            chain = add.prepare(chain, 1)
        for kind, text, wrong in [
                (TypeError, r"for add\(a, b\): missing .* 'b'", lambda: add.push(1)),
                (TypeError, "unexpected keyword argument 'c'", lambda: add.push(1, 2, c=3)),
                (TypeError, "add are not JSON: convert the bytes", lambda: add.push(b"1", 2)),
                (TypeError, "add are not JSON", lambda: add.push(float("nan"), 2)),
                (TypeError, "add are not JSON", lambda: add.push(ring, 2)),
                (TypeError, "a tuple of arguments", lambda: add.push_many([(1, 2), "12"])),
                (TypeError, "Did you mean 'attempts'", lambda: add.options(attemps=3)),
                (TypeError, "Did you mean 'delay'", lambda: app.function(countdown="1s")),
                (TypeError, "is given as name=", lambda: app.function("add")),
                (TypeError, "number of a task", lambda: app.handle("17")),
                (TypeError, "only the name of far", lambda: app.named("far")()),
                (TypeError, "needs results of others", lambda: chain.payload),
                (TypeError, "without async", lambda: app.on("done", asyncio.sleep)),
                (TypeError, "takes the apps", lambda: stint.in_place(add)),
                (ValueError, "is not an event", lambda: app.on("completed", print)),
                (ValueError, "has a function add already", lambda: app.function(max, name="add")),
                (ValueError, "not a valid function name", lambda: app.function(lambda: 1)),
                (ValueError, "has no function: import", own.serve),
                (ValueError, "has at most 67108864 bytes", lambda: echo.push("x" * (64 << 20))),
                (ValueError, "does not fit into one push", lambda: echo.push(chain)),
                (ValueError, "does not fit into one push", lambda: echo.push(
                    [echo.prepare("x" * 4000) for _ in range(250)])),
                (ValueError, "waits for 257 tasks", lambda: echo.push(
                    [echo.prepare() for _ in range(257)])),
                (TypeError, "a flow has one group", lambda: echo.push(own.named("far").prepare())),
                (ValueError, "is unique", lambda: echo.options(unique="a").push(echo.prepare())),
                (ValueError, "a batch of its own", lambda: echo.push(
                    echo.options(batch="a").prepare())),
                (stint.Error, "runs as a task", shop.order)]:
            with self.subTest(text):
                self.assertRaisesRegex(kind, text, wrong)
        self.assertEqual(self.place.tasks, [])


if __name__ == "__main__":
    unittest.main()
