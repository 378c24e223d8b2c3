"""What python -m stint does before a deployment: --check, and --apply for declared schedules."""
#  SPDX-License-Identifier: MPL-2.0
import os
import subprocess
import sys
import unittest

import scene
import stint
from releases import Releases
from stint._app import schedules

MAIL = "@app.function(attempts=7)\ndef mail(to='all'):\n    note(to)\n"


class Declaration(unittest.TestCase):

    def test_a_wrong_declaration_fails_at_once(self):
        app = stint.App("shop")
        mail, call = app.function(lambda to: to, name="mail"), app.named("other").prepare()
        app.schedule("daily", "@daily", call)
        for pattern, name, line, given, options in (
                ("already", "daily", "@daily", call, {}),
                ("schedule", "a b", "@daily", call, {}),
                ("wrong arguments for mail", "x", "@daily", mail, {}),
                ("a function of the app", "x", "@daily", print, {}),
                ("are text", "x", 7, call, {}),
                ("group other", "x", "@daily", stint.App("other").named("f"), {}),
                ("option unique", "x", "@daily", app.named("f"), {"unique": "k"}),
                ("on_end", "x", "@daily", app.named("f").options(on_end=call), {})):
            with self.subTest(pattern), self.assertRaisesRegex(
                    (TypeError, ValueError, stint.Refused), pattern):
                app.schedule(name, line, given, **options)


class Apply(Releases):

    def tearDown(self):
        for name in self.schedules():
            self.client.schedule.remove(name)

    def schedules(self):
        return {row["schedule"]: row for row in self.client.schedule.list()}

    def declare(self, *lines):
        return self.release(MAIL + "".join(f"app.schedule({line})\n" for line in lines))

    def test_the_broker_gets_the_schedules_of_the_code(self):
        self.client.schedule.set("manual", self.group, "@daily")
        self.client.schedule.set("foreign", "other", "@daily")
        first = self.declare("'same', '@yearly', mail", "'edited', '@yearly', mail",
                             "'gone', '@yearly', mail")
        self.assertEqual(self.command(first, "--apply"),
                         [f"schedule {name}: added" for name in ("same", "edited", "gone")])
        self.client.schedule.pause("edited")
        second = self.declare("'same', '@yearly', mail", "'edited', '@yearly', mail.prepare('ann')")
        self.assertEqual(self.command(second, "--apply"), [
            "schedule same: unchanged", "schedule edited: changed, paused",
            "schedule gone: removed"])
        self.assertEqual({name: row["paused"] for name, row in self.schedules().items()},
                         {"manual": 0, "foreign": 0, "same": 0, "edited": 1})

    def test_a_closed_pipe_stops_neither_the_check_nor_the_schedules(self):
        module = self.declare("'one', '@yearly', mail", "'two', '@yearly', mail")
        reader, writer = os.pipe()
        os.close(reader)
        self.addCleanup(os.close, writer)
        for flags in ["--apply"], ["--check", "--apply"]:
            done = subprocess.run([sys.executable, "-m", "stint", module, *flags], cwd=self.home,
                                  stdout=writer, stderr=subprocess.PIPE, timeout=scene.TIMEOUT)
            self.assertEqual((done.returncode, done.stderr), (0, b""))
            self.assertEqual(sorted(self.schedules()), ["one", "two"])
            self.tearDown()

    def test_another_group_keeps_its_declared_schedules(self):
        self.command(self.declare("'daily', '@daily', mail"), "--apply")
        self.setUp()
        self.assertEqual(self.command(self.declare(), "--apply"), [])
        said = self.command(self.declare("'daily', '@daily', mail"), "--apply", code=1)
        self.assertRegex(said[0], "the schedule daily belongs to the group")

    def test_a_refusal_adds_and_removes_nothing(self):
        self.command(self.declare("'old', '@daily', mail"), "--apply")
        self.client.schedule.set("manual", self.group, "@daily")
        for line, pattern in (("'manual', '@hourly', mail", "made by hand .* remove manual$"),
                              ("'new', '61 * * * *', mail", "refuses the schedule new")):
            module = self.declare("'renamed', '@daily', mail", line)
            self.assertRegex(self.command(module, "--apply", code=1)[0], pattern)
            self.assertEqual({name: row["line"] for name, row in self.schedules().items()},
                             {"old": "@daily", "manual": "@daily"})

    def test_the_check_finds_a_name_that_is_taken(self):
        self.client.schedule.set("manual", "other", "@daily")
        said = self.command(self.declare("'manual', '@daily', mail"), "--check", code=1)
        self.assertRegex(said[1], "^cannot serve schedule manual: .* belongs to the group other")

    def test_a_deployment_that_another_one_has_overtaken_fails(self):
        self.app.schedule("mine", "@daily", self.app.named("mail"))
        lines = schedules.apply(self.app, self.client, True)
        self.assertEqual(next(lines), "schedule mine: added")
        self.command(self.declare("'theirs', '@daily', mail"), "--apply")
        self.assertRaisesRegex(stint.Error, "another program has changed", list, lines)

    def test_development_refuses_an_app_with_another_broker(self):
        module = self.release(MAIL, f"endpoint='ipc://{self.home}/production.sock'")
        worker = self.start(sys.executable, "-m", "stint", module, "--reload", "--apply",
                            "--broker", os.environ["STINT_BROKER"])
        self.addCleanup(self.end, worker)
        scene.until("it is refused", lambda: "would not push to" in (self.home / "log").read_text())
        self.assertEqual(self.workers(self.group), [])

    def test_an_empty_app_removes_nothing(self):
        self.command(self.release("app.schedule('old', '@daily', app.named('mail'))"), "--apply")
        self.assertIn("has no function", self.command(self.release(""), "--apply", code=1)[0])
        self.assertEqual(list(self.schedules()), ["old"])

    def test_only_a_reloading_worker_applies(self):
        module = self.declare("'often', '@every 1s', mail.prepare('ann'), priority=2")
        self.end(self.work(module))
        self.assertEqual(self.schedules(), {})
        worker = self.work(module, "--reload", "--apply")
        scene.until("the schedule runs", lambda: "ann" in self.notes())
        task = self.client.show(self.schedules()["often"]["task"])
        self.assertEqual((task["max_attempts"], task["priority"]), (7, 2))
        file = self.home / f"{module}.py"
        file.write_text(file.read_text().replace("'often'", "'renamed'"))
        scene.until("the edit is applied", lambda: list(self.schedules()) == ["renamed"])
        self.end(worker)


class Check(Releases):
    source = """
        app.setup(lambda: note("setup"))
        @app.function(version=3, oldest=2)
        def trial(user: str, days: int = 14):
            note(user)
        """

    def test_it_counts_the_versions_and_runs_nothing(self):
        module = self.release(self.source, "typed=True")
        self.assertEqual(self.command(module, "--check")[:2],
                         ["trial.v2: unused", "trial.v3: unused"])
        trial = self.app.named("trial.v2")
        trial.push(trial.options(delay="1h").push_many([("ann",)] * 2500)[0])
        self.app.named("gone").push().cancel()
        lines = self.command(module, "--check")
        self.assertEqual(lines[:2], ["trial.v2: 2501 tasks", "trial.v3: unused"])
        self.assertRegex(lines[2], "^not checked: swapped arguments")
        self.assertEqual(self.notes(), [])

    def test_it_names_what_cannot_be_served_and_then_applies_nothing(self):
        old = [one.task for one in self.app.named("trial").push_many([("ann",)] * 102)]
        short, swapped = (self.app.named("trial.v3").push(*one).task for one in ((), (14, "ann")))
        text = self.client.push(self.group, "\x1b[31m")
        self.client.schedule.set("manual", self.group, "@yearly", self.app.named("digest"))
        self.addCleanup(self.client.schedule.remove, "manual")
        module = self.release(self.source + "app.schedule('typo', '@yearly', app.named('trail'))",
                              "typed=True")
        lines = self.command(module, "--check", "--apply", code=1)
        for line, start in zip(lines[2:8], [
                f"tasks {' '.join(map(str, old[:100]))} and 2 more: the code has no function trial",
                f"task {short}: wrong arguments for trial.v3(user, days)",
                f"task {swapped}: wrong argument for trial.v3: user: expected str, got int",
                f"task {text}: invalid payload",
                "schedule typo: the code has no function trail",
                "schedule manual: the code has no function digest"]):
            self.assertEqual(line[:len(start) + 13], f"cannot serve {start}")
        self.assertEqual(len(lines), 10)
        self.assertEqual([row["schedule"] for row in self.client.schedule.list()], ["manual"])

    def test_a_schedule_that_apply_removes_is_no_fault(self):
        self.command(self.release(MAIL + "app.schedule('old', '@yearly', mail)"), "--apply")
        self.assertEqual(self.command(self.release(self.source), "--check", "--apply")[-1],
                         "schedule old: removed")

    def test_it_starts_no_reloading_worker(self):
        self.assertIn("--reload", self.command("jobs", "--check", "--reload", code=64)[0])


if __name__ == "__main__":
    unittest.main()
