"""Runs CPython's own tests of concurrent.futures with stint.Executor behind them.

They come with Python, or in Debian's package libpython3-testsuite. Tests that look into the
processes or the threads of a pool are left out, and so are those below.
"""
#  SPDX-License-Identifier: MPL-2.0
import contextlib
import importlib
import pathlib
import signal
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "python"))

import scene  # noqa: E402
import stint  # noqa: E402

suite = importlib.import_module("test.test_concurrent_futures")

KINDS = ["ExecutorShutdownTest", "WaitTests", "AsCompletedTests", "ProcessPoolExecutorTest",
         "InitializerMixin", "FailingInitializerMixin", "ExecutorDeadlockTest"]
LEFT_OUT = {
    "the workers are started apart, and survive their executor": [
        "test_killed_child", "test_saturation", "test_idle_process_reuse_one",
        "test_idle_process_reuse_multiple", "test_max_workers_negative",
        "test_max_tasks_per_child", "test_max_tasks_per_child_defaults_to_spawn_context",
        "test_max_tasks_early_shutdown", "test_shutdown_deadlock_pickle"],
    "functions print where their worker runs": ["test_interpreter_shutdown", "test_hang_gh83386"],
    "the caller gets the error itself instead of BrokenProcessPool": [
        "test_error_at_task_unpickle", "test_exit_at_task_unpickle",
        "test_error_during_result_unpickle_in_result_handler",
        "test_exit_during_result_unpickle_in_result_handler"],
    "managers of multiprocessing serve only children": ["test_ressources_gced_in_workers"],
    "wants a private class; see test_executor.py": ["test_traceback"],
}


class Pool(stint.Executor):
    """Takes the arguments of ProcessPoolExecutor; the workers run already."""

    def __init__(self, max_workers=None, mp_context=None, initializer=None, initargs=()):
        super().__init__("pool", initializer=initializer, initargs=initargs, attempts=1)


class Workers(scene.Scene):
    """A broker, and five processes for calls."""

    executor_type = Pool

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        worker = cls.start(sys.executable, "-m", "stint.functions", "pool", "--slots", 5)
        cls.addClassCleanup(lambda: cls.end(worker, signal.SIGKILL))
        scene.until("there is a worker", lambda: cls.workers(cls, "pool"))


def run_program(option, source):
    """Runs a program of the tests, which imports its executor from the standard library."""
    path = f"import sys; sys.path[:0] = {sys.path!r}"
    return run(option, source.replace("from concurrent.futures import Pool",
                                      f"{path}; from futures import Pool"))


run, suite.assert_python_ok = suite.assert_python_ok, run_program


def load_tests(loader, tests, pattern):
    for kind in KINDS:
        body = {name: None for names in LEFT_OUT.values() for name in names}
        if kind == "FailingInitializerMixin":  # the log is that of the worker
            body["_assert_logged"] = lambda *_: contextlib.nullcontext()
        else:
            body["ctx"] = "fork"
        case = type(f"Stint{kind}", (getattr(suite, kind), suite.ExecutorMixin, Workers), body)
        tests.addTests(loader.loadTestsFromTestCase(case))
    return tests


if __name__ == "__main__":
    unittest.main()
