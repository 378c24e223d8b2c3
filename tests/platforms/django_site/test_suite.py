"""Runs Django's own tests of tasks with stint in the place of the two backends that Django has."""
#  SPDX-License-Identifier: MPL-2.0
import importlib
import logging
import os
import sys
import threading
import unittest

import shop_scene
from django.core.management import call_command
from django.tasks.backends import dummy, immediate
from scene import until
from stint.django import Backend

MODULES = ("test_tasks", "test_dummy_backend", "test_immediate_backend")
#  These tests expect a limit or an internal detail of the replaced backend.
OMITTED = (
    "test_cannot_get_result", "test_cannot_refresh_result", "test_cannot_pass_run_after",
    "test_throws_keyboard_interrupt",  # the task does not run in the caller's thread
    "DummyBackendTestCase.test_refresh_result", "DummyBackendTestCase.test_refresh_result_async",
)
scene = shop_scene.Scene


class Patient(Backend):
    """Has a long time-out and no warning, without the options that Django's tests do not expect."""

    client = property(lambda self: scene.client)

    def __init__(self, alias, params):
        super().__init__(alias, params)
        self.check = Backend(alias, {"OPTIONS": {"ENQUEUE_ON_COMMIT": False}}).check

    def discard_tasks(self):
        self.client.cancel(group="default")
        self.client.drop(group="default", state="cancelled")


class Waiting(Patient):
    """Stands for DummyBackend: the group is paused, so its tasks do not run."""

    def __init__(self, alias, params):
        super().__init__(alias, params)
        self.ids = []

    def enqueue(self, task, args, kwargs):
        result = super().enqueue(task, args, kwargs)
        self.ids.append(result.id)
        return result

    @property
    def results(self):
        return [self.get_result(each) for each in self.ids]

    def clear(self):
        self.discard_tasks()
        self.ids.clear()


class Running(Patient):
    """Stands for ImmediateBackend: enqueue() lets the worker run the task, and waits for it."""

    def enqueue(self, task, args, kwargs):
        self.discard_tasks()
        result = super().enqueue(task, args, kwargs)
        self.client.group.resume("default")
        scene.finished(result)
        self.client.group.pause("default")
        return result


def each_test(suite):
    for member in suite:
        yield from each_test(member) if isinstance(member, unittest.TestSuite) else [member]


def load_tests(loader, tests, pattern):
    sys.path.insert(0, os.environ["DJANGO_TESTS"])
    found = [loader.loadTestsFromModule(importlib.import_module(f"tasks.{name}"))
             for name in MODULES]
    return unittest.TestSuite(test for test in each_test(found)
                              if not test.id().endswith(OMITTED))


def main():
    """The worker is a thread, because the tests look at the log of their own process."""
    dummy.DummyBackend, immediate.ImmediateBackend = Waiting, Running
    logging.getLogger("stint").disabled = True
    scene.setUpClass()
    worker = threading.Thread(target=call_command, args=["stint_worker"], daemon=True)
    try:
        scene.client.group.set("default", max_tasks=1000)
        scene.client.group.pause("default")
        worker.start()
        until("the worker has read the settings", scene.client.worker.list)
        unittest.main()
    finally:
        scene.doClassCleanups()


if __name__ == "__main__":
    main()
