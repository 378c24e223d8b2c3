"""The executor: results, exceptions, cancellation, lost workers, and its end."""
#  SPDX-License-Identifier: MPL-2.0
import concurrent.futures
import doctest
import importlib.util
import operator
import os
import signal
import subprocess
import sys
import textwrap
import threading
import time
import types
import unittest

from concurrent.futures.process import BrokenProcessPool

import scene
import stint.executor
from scene import TIMEOUT
from stint.executor import Executor

stint.executor.BRIEFLY = TIMEOUT  # for the answer to a cancellation

SHOP = '''
import pathlib
import threading
import time

class NoStock(Exception):
    def __init__(self, item, left):
        super().__init__(f"only {left} of {item} are left")

class Closed(Exception):
    def __init__(self, *, hour):
        super().__init__(f"closed: {hour}")
        self.guard = threading.Lock()

class Missing(OSError):
    def __init__(self, item):
        super().__init__(2, "gone", f"/{item}")

def fail(name):
    raise {"NoStock": lambda: NoStock("pears", 3), "Closed": lambda: Closed(hour=7),
           "Missing": lambda: Missing("pears")}[name]()

def flaky(path, good):
    """Succeeds with the given run."""
    with open(path, "a+") as file:
        file.write("x")
        file.seek(0)
        run = len(file.read())
    if run != good:
        raise OSError(f"run {run}")
    return run

def slow(path):
    pathlib.Path(path, "begun").touch()
    while not pathlib.Path(path, "go").exists():
        time.sleep(0.01)
    pathlib.Path(path, "finished").touch()
'''


def run(program):
    """Runs a program without the warnings about a slow broker or worker."""
    program = "import logging; logging.getLogger('stint').setLevel('ERROR')\n" + program
    return subprocess.run([sys.executable, "-c", program], capture_output=True, timeout=TIMEOUT)


class Executing(scene.Scene):

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        (cls.home / "shop.py").write_text(SHOP)  # the workers run in this folder
        sys.path.insert(0, str(cls.home))
        cls.addClassCleanup(sys.path.remove, str(cls.home))
        cls.worker = cls.start_worker("numbers", "--slots", 2)

    @classmethod
    def start_worker(cls, group, *options):
        worker = cls.start(sys.executable, "-m", "stint.functions", group, *options)
        cls.addClassCleanup(lambda: cls.end(worker, signal.SIGKILL))
        scene.until(f"{group} has a worker", lambda: cls.workers(cls, group))
        return worker

    def setUp(self):
        self.executor = Executor("numbers")
        self.addCleanup(self.executor.shutdown)

    def test_results_come_in_the_order_of_a_map(self):
        self.assertEqual(list(self.executor.map(pow, range(500), [2] * 500, timeout=TIMEOUT)),
                         [number ** 2 for number in range(500)])

    def test_a_burst_of_calls_uses_the_room_that_the_group_has(self):
        self.client.group.set("narrow", max_tasks=5, max_bytes="10k")
        self.start_worker("narrow")
        with Executor("narrow") as executor:
            sizes = [20000 if at == 70 else at for at in range(200)]
            futures = [executor.submit(len, bytes(size)) for size in sizes]
            self.assertIsInstance(futures.pop(70).exception(TIMEOUT), stint.Refused)
            self.assertEqual([future.result(TIMEOUT) for future in futures],
                             sizes[:70] + sizes[71:])

    def test_a_slow_callback_loses_no_result_in_a_full_group(self):
        self.client.group.set("single", max_tasks=1)
        with Executor("single") as executor:
            futures = []
            for number in range(4):
                futures.append(executor.submit(abs, -number))
                time.sleep(0.05)  # so that each call may get a push of its own
            futures[0].add_done_callback(lambda _: time.sleep(2))  # holds the executor's thread
            self.start_worker("single")
            self.assertEqual([future.result(TIMEOUT) for future in futures], [0, 1, 2, 3])

    def test_a_map_reads_large_arguments_only_as_fast_as_the_broker_accepts_them(self):
        self.client.group.set("slim", max_tasks=2)
        read = []
        arguments = (read.append(at) or bytes(1 << 20) for at in range(100))
        executor = Executor("slim")
        self.addCleanup(executor.shutdown)
        try:
            with self.assertRaises(concurrent.futures.TimeoutError):
                list(executor.map(len, arguments, timeout=1))
        finally:
            self.start_worker("slim")
        self.assertLess(len(read), 40)
        rest = [1 << 20] * (100 - len(read))
        self.assertEqual(list(executor.map(len, arguments, timeout=TIMEOUT)), rest)

    def test_chunks_give_the_same_results(self):
        self.assertEqual(list(self.executor.map(pow, range(50), [2] * 50, chunksize=7)),
                         [number ** 2 for number in range(50)])

    def test_an_exception_has_the_traceback_of_the_worker_as_its_cause(self):
        with self.assertRaises(ValueError) as caught:
            self.executor.submit(textwrap.indent, "x", 1, predicate=int).result(TIMEOUT)
        self.assertIn("textwrap.py", str(caught.exception.__cause__))

    def test_an_exit_of_a_function_does_not_end_the_worker(self):
        self.assertIsInstance(self.executor.submit(sys.exit, 3).exception(TIMEOUT), SystemExit)
        self.assertEqual(self.executor.submit(abs, -1).result(TIMEOUT), 1)

    def test_arguments_can_have_any_name(self):
        self.assertEqual(self.executor.submit(dict, function=1, fn=2, self=3).result(TIMEOUT),
                         {"function": 1, "fn": 2, "self": 3})

    def test_a_result_that_cannot_be_sent_is_an_exception(self):
        for call in [(threading.Lock,), (bytes, 65 << 20)]:
            self.assertIsInstance(self.executor.submit(*call).exception(TIMEOUT),
                                  (TypeError, ValueError))

    def test_cancelling_stops_a_running_call(self):
        future = self.executor.submit(time.sleep, 600)
        scene.until("the call runs", lambda: self.client.ls("numbers", state="running"))
        self.assertTrue(future.cancel())
        self.assertEqual(concurrent.futures.wait([future], TIMEOUT).done, {future})
        self.assertEqual(self.client.ls("numbers"), [])

    def test_calls_wait_for_a_worker_and_can_be_cancelled_together(self):
        executor = Executor("nobody")
        futures = [executor.submit(abs, number) for number in range(20)]
        executor.shutdown(cancel_futures=True)
        self.assertTrue(all(future.cancelled() for future in futures))
        self.assertRaises(RuntimeError, executor.submit, abs, 1)
        self.assertEqual(self.client.ls("nobody"), [])

    def test_a_wrong_option_is_refused_at_once(self):
        self.assertRaisesRegex(TypeError, "atempts", Executor, "numbers", atempts=3)

    def test_arguments_that_cannot_be_sent_are_an_error_of_their_call(self):
        futures = [self.executor.submit(id, value) for value in (threading.Lock(), 1)]
        self.assertIsInstance(futures[0].exception(TIMEOUT), TypeError)
        self.assertIsInstance(futures[1].result(TIMEOUT), int)

    def test_an_error_keeps_its_type_and_its_text(self):
        shop = importlib.import_module("shop")
        for name, text in [("NoStock", "only 3 of pears are left"), ("Closed", "closed: 7"),
                           ("Missing", "[Errno 2] gone: '/pears'")]:
            error = self.executor.submit(shop.fail, name).exception(TIMEOUT)
            self.assertEqual((type(error), str(error)), (getattr(shop, name), text))
            self.assertIn("in fail", str(error.__cause__))

    def test_an_error_of_an_unknown_class_has_its_name_and_its_text(self):
        program = ("import sys, stint\n"
                   "sys.modules['shop'] = None  # cannot be imported\n"
                   "with stint.Executor('numbers') as executor:\n"
                   "    future = executor.submit(exec, 'import shop; shop.fail(\"NoStock\")')\n"
                   "    print(repr(future.exception()))")
        ended = run(program)
        self.assertEqual(ended.stdout, b"NoStock('only 3 of pears are left')\n", ended.stderr)

    def test_attempts_count_exceptions(self):
        shop = importlib.import_module("shop")
        with Executor("numbers", attempts=3, backoff="10ms") as executor:
            path = str(self.home / "runs")
            self.assertEqual(executor.submit(shop.flaky, path, 3).result(TIMEOUT), 3)
            error = executor.submit(shop.flaky, path, 7).exception(TIMEOUT)
            self.assertEqual((type(error), str(error)), (OSError, "run 6"))

    def slow_call(self, name):
        """Returns the folder of a call that waits for the file "go", and a wait for its begin."""
        folder = self.home / name
        folder.mkdir()
        self.addCleanup((folder / "go").touch)
        return folder, lambda: scene.until("the call runs", (folder / "begun").exists)

    def test_running_calls_survive_the_end_of_their_executor(self):
        folder, begun = self.slow_call("shutdown")
        running = self.executor.submit(importlib.import_module("shop").slow, folder)
        begun()
        waiting = [self.executor.submit(sys.modules["shop"].slow, folder) for _ in range(9)]
        self.executor.shutdown(wait=False, cancel_futures=True)
        scene.until("the calls without a slot are cancelled",
                    lambda: sum(future.cancelled() for future in waiting) >= 8)
        (folder / "go").touch()
        self.executor.shutdown()
        self.assertIsNone(running.result(0))

    def test_running_calls_survive_the_end_of_a_map(self):
        folder, begun = self.slow_call("map")
        results = self.executor.map(importlib.import_module("shop").slow, [folder] * 9, timeout=0)
        begun()
        self.assertRaises(concurrent.futures.TimeoutError, next, results)
        scene.until("waiting calls are cancelled", lambda: len(self.client.ls("numbers")) <= 2)
        (folder / "go").touch()
        scene.until("running calls end", lambda: not self.client.ls("numbers"))
        self.assertTrue(os.path.exists(f"{folder}/finished"))

    def test_a_call_that_ends_its_process_breaks_no_other_one(self):
        with Executor("numbers", attempts=1) as executor:
            error = executor.submit(os._exit, 3).exception(TIMEOUT)
            self.assertIsInstance(error, BrokenProcessPool)
            self.assertIsInstance(error, stint.Failed)
            self.assertEqual(executor.submit(abs, -1).result(TIMEOUT), 1)
        self.assertEqual(self.client.drop(group="numbers"), 1)

    def test_an_initializer_runs_before_the_calls(self):
        with Executor("numbers", initializer=os.putenv, initargs=("STINT_TEST", "5")) as executor:
            shown = executor.submit(subprocess.check_output, ["sh", "-c", "echo $STINT_TEST"])
            self.assertEqual(shown.result(TIMEOUT), b"5\n")
        with Executor("numbers", initializer=int, initargs=("x",)) as executor:
            self.assertIsInstance(executor.submit(abs, 1).exception(TIMEOUT), BrokenProcessPool)
            self.assertRaises(BrokenProcessPool, executor.submit, abs, 1)

    def test_a_call_survives_its_worker_and_the_broker(self):
        first = self.start_worker("fragile", "--threads", "--slots", 1)
        with Executor("fragile") as executor:
            folder, begun = self.slow_call("fragile")
            future = executor.submit(importlib.import_module("shop").slow, folder)
            begun()
            self.end(first, signal.SIGKILL)
            self.end(self.broker, signal.SIGKILL)
            later = executor.submit(operator.add, 1, 2)
            (folder / "go").touch()
            self.start_broker_without_worker("fragile")
            self.start_worker("fragile", "--threads", "--slots", 1)
            self.assertIsNone(future.result(TIMEOUT))
            self.assertEqual(later.result(TIMEOUT), 3)

    def test_the_end_of_a_program_waits_for_its_calls(self):
        program = ("from stint.executor import Executor\n"
                   "future = Executor('numbers').submit(abs, -7)\n"
                   "future.add_done_callback(lambda future: print(future.result(), flush=True))")
        ended = run(program)
        self.assertEqual((ended.stdout, ended.stderr), (b"7\n", b""))

    def test_the_examples_work(self):
        package = types.SimpleNamespace(Executor=Executor)
        failed, tried = doctest.testmod(stint.executor, extraglobs={"stint": package},
                                        verbose=False)
        self.assertEqual(failed, 0)
        self.assertGreater(tried, 4)

    def test_functions_of_the_main_program_need_cloudpickle(self):
        program = ("from stint.executor import Executor\n"
                   "def twice(number): return 2 * number\n"
                   "with Executor('numbers') as executor:\n"
                   "    print(executor.submit(twice, 4).result())")
        ended = run("import sys; sys.modules['cloudpickle'] = None\n" + program)
        self.assertIn(b"install cloudpickle", ended.stderr)
        if not importlib.util.find_spec("cloudpickle"):
            self.skipTest("there is no cloudpickle")
        ended = run(program)
        self.assertEqual((ended.stdout, ended.stderr), (b"8\n", b""))


if __name__ == "__main__":
    unittest.main()
