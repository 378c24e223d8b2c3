"""A plugin for pytest that runs joblib's own tests of its backend loky on stint."""
#  SPDX-License-Identifier: MPL-2.0
import pathlib
import signal
import sys

import joblib.parallel

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "python"))

import scene  # noqa: E402
import stint.joblib  # noqa: E402


LEFT_OUT = [
    "nested_parallel_warnings",  # stint can nest what loky warns about
    "dispatch_multiprocessing",  # a manager of multiprocessing serves only children
    "error_capture", "abort_backend", "context_manager[loky]",  # look into the pool of loky
    "memmap",  # workers on other machines get copies of large arrays
    "interactively", "unpicklable_functions",  # run joblib in a process of its own
]


class LokyBackend(stint.joblib.Backend):
    """The backend of stint for this group, with the name that the tests expect."""

    def __init__(self, **options):
        super().__init__("pool", **options)


class Workers(scene.Scene):
    """A broker, and processes for calls."""


def pytest_configure(config):
    Workers.setUpClass()
    worker = Workers.start(sys.executable, "-m", "stint.functions", "pool", "--slots", 4)
    Workers.addClassCleanup(lambda: Workers.end(worker, signal.SIGKILL))
    joblib.parallel.BACKENDS["loky"] = LokyBackend
    del joblib.parallel.BACKENDS["stint"]  # the tests create each one without arguments


def pytest_runtest_setup(item):
    # A call that an earlier test has cancelled may still occupy its slot
    scene.until("all slots are there", lambda: LokyBackend().effective_n_jobs(-1) == 4)


def pytest_unconfigure(config):
    Workers.doClassCleanups()


def pytest_collection_modifyitems(items):
    items[:] = [item for item in items if "loky" in item.name
                and not any(name in item.name for name in LEFT_OUT)]
