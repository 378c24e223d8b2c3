"""Django's tasks can do what the functions of an app can: options, schedules, steps and tests."""
#  SPDX-License-Identifier: MPL-2.0
import asyncio
import datetime
import json
import os
import unittest
import warnings
from unittest import mock

import django_tasks
import scene
import shop_scene
import stint
from django.core.management import call_command
from django.db import connections, transaction
from django.tasks import task_backends
from django.tasks.exceptions import InvalidTask, TaskResultDoesNotExist
from django.utils import timezone, translation
from scene import TIMEOUT, until
from shop import tasks
from shop.models import Order
from shop_scene import name_of
from stint import outbox
from stint.testing import private_broker

DEFAULTS = ["en-us", "America/Chicago", None, "/"]  # what tasks.travel finds


class WithBroker(shop_scene.Scene):

    def test_a_task_has_options_of_its_own(self):
        task = self.own(tasks.fail, backend="retrying", max_attempts=3, time_limit="1h")
        results = [task.using(priority=1).enqueue(2), task.using(attempts=None).enqueue(0),
                   self.own(tasks.fail, backend="retrying").enqueue(2)]
        shown = [self.client.show(name_of(result)) for result in results]
        self.assertEqual([(each["backoff"], each.get("time_limit")) for each in shown],
                         [(1, 3600000), (1, 3600000), (1, None)])
        self.assertNotIn(shown[1].get("max_attempts"), (1, 2))
        self.work()
        self.assertEqual([(self.finished(each).status, each.attempts) for each in results],
                         [("SUCCESSFUL", 3), ("SUCCESSFUL", 1), ("FAILED", 2)])

    def test_a_decorator_that_passes_further_arguments_sets_options(self):
        task = django_tasks.task(queue_name=self.queue, attempts=7)(tasks.echo.func)  # as in 6.1
        self.assertEqual(self.client.show(name_of(task.enqueue()))["max_attempts"], 7)
        self.assertRaisesRegex(TypeError, "mean 'attempts'", django_tasks.task(retries=7),
                               task.func)

    def test_a_key_names_one_result_in_each_way_of_pushing(self):
        self.enterContext(warnings.catch_warnings(action="error"))
        for backend in "default", "deferring":
            task = self.own(tasks.echo, backend=backend, unique=f"{backend} ä" * 30)

            def enqueue(task, *values):
                with transaction.atomic():
                    results = [task.enqueue(value) for value in values]
                call_command("stint_relay", "--once")
                self.assertEqual(len({result.id for result in results}), 1)
                return task.get_result(results[0].id)

            self.assertEqual(enqueue(task, 1, 2).args, [1])
            result = enqueue(task.using(unique_then="follow"), 3, 4)
            self.assertEqual(result.args, [4])
            self.client.cancel(name_of(result))
            self.assertEqual(enqueue(task, 5).args, [5])

    def test_each_run_of_a_schedule_has_its_own_result(self):
        began, task = timezone.now(), self.own(tasks.introduce, attempts=4)
        for name, payload in ("plain", task), ("named", task.prepare(name="ann")):
            self.client.schedule.set(name, self.queue, "@every 1s", payload)
        until("both have run twice", lambda: all(
            each["runs"] >= 2 for each in self.client.schedule.list()))
        for name in "plain", "named":
            self.client.schedule.remove(name)
        runs = self.client.ls(self.queue)
        results = [task.get_result(f"{self.queue}.{run['task']}") for run in runs]
        self.assertEqual({(each.status, json.dumps(each.kwargs)) for each in results},
                         {("READY", "{}"), ("READY", '{"name": "ann"}')})
        self.assertEqual(self.client.show(runs[0]["task"])["max_attempts"], 4)
        self.work()
        for result in map(self.finished, results):
            self.assertEqual(result.return_value, [result.kwargs.get("name", "nobody"), result.id,
                                                   result.enqueued_at.isoformat()])
            self.assertTrue(began < result.enqueued_at < result.started_at <= result.finished_at)

    def test_a_number_reveals_no_other_task(self):
        keyed = self.client.show(name_of(self.own(tasks.echo).enqueue()))["task"]
        elsewhere = self.client.push("elsewhere", '{"function": "shop.tasks.echo"}')
        for number in keyed, elsewhere, self.client.push(self.queue, "[]"), 10 ** 17:
            self.assertRaises(TaskResultDoesNotExist, tasks.echo.get_result,
                              f"{self.queue}.{number}")

    def test_a_prepared_call_goes_into_the_outbox_and_with_a_message(self):
        self.work()
        name = outbox.push(connections["default"], self.queue, self.own(tasks.echo).prepare(1))
        result = tasks.echo.get_result(name.replace("/", "."))
        call_command("stint_relay", "--once")
        self.assertEqual(self.finished(result).return_value, [[1], {}])
        task = self.own(tasks.approve_async)
        number = self.client.send(f"{self.queue}/cart", "answer", "yes", create=task)
        self.assertEqual(self.finished(task.get_result(f"{self.queue}.{number}")).return_value,
                         [True, "yes"])

    def test_steps_wait_without_a_slot(self):
        self.work()
        for task, value in ((tasks.approve, [1, [[[1], {}], [[2], {}]], "yes"]),
                            (tasks.approve_async, [True, "yes"])):
            result = self.own(task).enqueue()
            until("it waits", lambda: self.client.show(name_of(result))["state"] != "running" and (
                "boss" in [step["name"] for step in self.client.steps(name_of(result))]))
            self.client.send(name_of(result), "answer", "yes")
            self.assertEqual(self.finished(result).return_value, value)
        self.assertNotIn("state=FAILED", (self.home / "log").read_text())

    def test_the_variable_chooses_what_happens_to_a_task_that_a_worker_lacks(self):
        with mock.patch.object(type(tasks.echo), "module_path", "newer.greet"):
            result = self.own(tasks.echo, attempts=5).enqueue()
        with mock.patch.dict(os.environ, STINT_UNKNOWN_FUNCTION="fail"):
            worker = self.work()
        self.assertEqual((self.finished(result).status, result.attempts), ("FAILED", 1))
        self.end(worker)
        self.client.retry(name_of(result))
        with mock.patch.dict(os.environ, STINT_UNKNOWN_FUNCTION="wait"):
            worker = self.work()
        until("the broker names the task", lambda: "newer.greet" in [
            gate.get("function") for gate in self.client.explain(name_of(result))["gates"]])
        self.end(worker)
        (self.home / "newer.py").write_text(
            "from django.tasks import task\n@task\ndef greet():\n    return 'hello'\n")
        with mock.patch.dict(os.environ, PYTHONPATH=f"{os.environ['PYTHONPATH']}:{self.home}"):
            self.work()
        self.assertEqual(self.finished(result).return_value, "hello")

    def test_what_a_task_activates_ends_with_it(self):
        for options in (), ("--processes",):
            worker = self.work(*options)
            self.finished(self.own(tasks.travel).enqueue(fails=True))
            for task in tasks.travel, tasks.travel_async, tasks.travel, tasks.travel_async:
                self.assertEqual(self.finished(self.own(task).enqueue()).return_value, DEFAULTS)
            self.end(worker)

    def test_a_task_keeps_the_language_that_a_hook_has_activated(self):
        def translate(payload):
            with translation.override("fr"):
                yield

        self.addCleanup(stint.hooks.remove, stint.hooks.around_attempt(translate))
        with stint.in_place():
            result = self.finished(tasks.travel.enqueue())
        self.assertEqual(result.return_value[0], "fr")

    def test_each_private_broker_gets_its_tasks(self):
        self.enterContext(mock.patch.dict(os.environ, PATH=f"{scene.BIN}:{os.environ['PATH']}"))
        for _ in range(2):
            with private_broker(), stint.Client(timeout=TIMEOUT) as client:
                tasks.echo.enqueue()
                self.assertEqual(len(client.ls()), 1)

    def test_mistakes_get_clear_errors(self):
        schedule = self.client.schedule
        for error, text, call in (
                (TypeError, "mean 'attempts'", lambda: tasks.echo.using(retries=1)),
                (ValueError, "90s", lambda: tasks.echo.using(time_limit="soon")),
                (TypeError, "wrong arguments", lambda: tasks.introduce.prepare(1, 2)),
                (TypeError, "Unsupported type", lambda: tasks.echo.enqueue(tasks.echo.prepare())),
                (InvalidTask, "backend of stint", tasks.echo.using(backend="other").prepare),
                (TypeError, "wrong arguments",
                 lambda: schedule.set("a", "default", "@daily", tasks.ship)),
                (ValueError, "group default",
                 lambda: schedule.set("a", "mail", "@daily", tasks.echo))):
            with self.subTest(text):
                self.assertRaisesRegex(error, text, call)


class InPlace(shop_scene.Scene):

    def setUp(self):
        self.place = self.enterContext(stint.in_place())

    def tearDown(self):
        self.assertEqual(self.client.ls(), [])

    def test_a_task_runs_in_the_transaction_of_the_test(self):
        for backend in "direct", "default":
            with transaction.atomic():
                order = Order.objects.create()
                result = tasks.ship.using(backend=backend).enqueue(order.pk)
                order.refresh_from_db()
                self.assertEqual(order.shipped, backend == "direct")
                call_command("stint_relay", "--once")
                self.assertTrue(Order.objects.get(pk=order.pk).shipped)
                self.assertEqual(tasks.ship.get_result(result.id).return_value, order.pk)
                transaction.set_rollback(True)
        self.assertEqual([(each["function"], each["args"], each["state"])
                          for each in self.place.tasks][-1],
                         ("shop.tasks.ship", [order.pk], "done"))

    def test_attempts_and_times_pass_at_once(self):
        with self.assertLogs(level="ERROR"), self.assertLogs("stint", "ERROR"):
            good, bad = (tasks.fail.using(attempts=2).enqueue(count) for count in (1, 2))
        late = tasks.echo.using(run_after=timezone.now() + datetime.timedelta(days=9)).enqueue()
        self.assertEqual([each["state"] for each in self.place.tasks], ["done", "dead", "delayed"])
        for result in good, bad, late:
            result.refresh()
        self.assertEqual([(each.status, each.attempts) for each in (good, bad, late)],
                         [("SUCCESSFUL", 2), ("FAILED", 2), ("SUCCESSFUL", 1)])
        self.assertIs(bad.errors[0].exception_class, tasks.OutOfStock)
        self.assertRaises(TaskResultDoesNotExist, task_backends["default"].get_result, "default.9")

    def test_steps_children_and_coroutines_run(self):
        async def enqueue():
            return await tasks.approve_async.aenqueue()

        for result, value in ((asyncio.run(enqueue()), [True, "yes"]),
                              (tasks.approve.enqueue(), [1, [[[1], {}], [[2], {}]], "yes"])):
            result.refresh()
            self.assertEqual(result.status, "READY")
            number = next(each["task"] for each in self.place.tasks if each["state"] == "delayed")
            stint.App("default").handle(number).send("answer", "yes")
            result.refresh()
            self.assertEqual(result.return_value, value)

    def test_the_language_passes_neither_into_a_task_nor_out_of_it(self):
        with translation.override("fr"), timezone.override("Europe/Paris"):
            for task in tasks.travel, tasks.travel_async:
                self.assertEqual(self.finished(task.enqueue()).return_value, DEFAULTS)
            self.assertEqual((translation.get_language(), timezone.get_current_timezone_name()),
                             ("fr", "Europe/Paris"))


if __name__ == "__main__":
    unittest.main()
