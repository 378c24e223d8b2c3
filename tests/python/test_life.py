"""One table of scenarios for each way to run an app, in both languages, alone and in a pool.

The apps append what happens to the file "events": a word, the process, and a detail.
"""
#  SPDX-License-Identifier: MPL-2.0
import collections
import os
import pathlib
import signal
import subprocess
import sys
import unittest

import scene
import stint
from scene import TIMEOUT, until

NODE = os.environ.get("NODE", "node")
PACKAGE = pathlib.Path(__file__).resolve().parents[2] / "client/node"
PYTHON_APP = """
import asyncio, os, stint, stint.hooks, subprocess, time
app = stint.App(os.path.basename(os.getcwd()))

def note(word, detail=""):
    with open("events", "a") as events:
        events.write(f"{word} {os.getpid()} {detail}\\n")

@app.setup
async def connect():
    if os.path.exists("broken"):
        raise OSError("no model")
    note("setup", os.getppid())

app.teardown(lambda: note("teardown"))

@stint.hooks.around_attempt
def watch(payload):
    try:
        yield
    except BaseException as error:
        note("hook", f"{payload.task} {error}")
        raise

def begin(spawns):
    program = spawns and subprocess.Popen(["sleep", "600"], start_new_session=True)
    note("begin", program and program.pid)

if os.environ["WAY"] == "coroutines":
    @app.function
    async def hold(spawns=False):
        begin(spawns)
        while not os.path.exists("go"):
            await asyncio.sleep(0.01)
        return os.getpid()
else:
    @app.function
    def hold(spawns=False):
        begin(spawns)
        while not os.path.exists("go") and not stint.current().over:
            time.sleep(0.01)
        return os.getpid()
"""
NODE_APP = """
import { spawn } from "node:child_process";
import { appendFileSync, existsSync } from "node:fs";
import { basename } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { App, aroundAttempt } from "PACKAGE";

export const app = new App(basename(process.cwd()));
const note = (word, detail = "") => appendFileSync("events", `${word} ${process.pid} ${detail}\\n`);

app.setup(async () => {
    if (existsSync("broken")) throw new Error("no model");
    note("setup", process.ppid);
});
app.teardown(() => note("teardown"));
aroundAttempt((payload, next) => next().catch((error) => {
    note("hook", `${payload.task} ${error.message}`);
    throw error;
}));
app.function("hold", async (spawns = false) => {
    note("begin", spawns && spawn("sleep", ["600"], { detached: true, stdio: "ignore" }).pid);
    while (!existsSync("go")) await sleep(10);
    return process.pid;
});
""".replace("PACKAGE", (PACKAGE / "stint.mjs").as_uri())
COMMANDS = {"Python": f"'{sys.executable}' -m stint jobs:app",
            "Node": f"'{NODE}' '{PACKAGE}/stint-node.mjs' jobs.mjs"}
WAYS = [("Python", "threads"), ("Python", "processes"), ("Python", "coroutines"),
        ("Node", "coroutines"), ("Node", "processes")]


def is_alive(pid):
    state = subprocess.run(["ps", "-o", "stat=", "-p", str(pid)], capture_output=True).stdout
    return state[:1] not in (b"", b"Z")


class Scenarios:
    """A subclass says which language, which way, and whether a pool starts the worker."""

    def setUp(self):
        self.group = self.id().rpartition(".test_")[2][:60]
        self.folder = self.home / self.group
        self.folder.mkdir()
        for name, text in {"jobs.py": PYTHON_APP, "jobs.mjs": NODE_APP, "events": ""}.items():
            (self.folder / name).write_text(text)
        self.app = stint.App(self.group, timeout=TIMEOUT)
        self.addCleanup(self.app.close)
        self.hold, self.top = self.app.named("hold"), None

    def serve(self, options=""):
        """Starts the pool, or the worker unless it runs, as a service manager would."""
        if self.top and self.top.poll() is None:
            return
        line = f"exec {COMMANDS[self.language]} {options}"
        line += " --processes" * (self.way == "processes")
        command = ([scene.BIN / "stint-worker", self.group, "--max", "1", "--launch", line]
                   if self.is_pooled else ["sh", "-c", line])
        with open(self.folder / "log", "ab") as log:
            self.top = subprocess.Popen(command, cwd=self.folder, stdout=log, stderr=log,
                                        env={**os.environ, "WAY": self.way})
        self.addCleanup(self.end, self.top)
        self.addCleanup((self.folder / "go").touch)

    def events(self, word):
        """Returns the process and the detail of each event of a kind."""
        lines = (line.split(" ", 2) for line in (self.folder / "events").read_text().splitlines())
        return [(int(pid), detail) for said, pid, detail in lines if said == word]

    def begin(self, *arguments, **options):
        """Returns the handle of a task that runs, its process, and the program that it started."""
        handle = self.hold.options(**options).push(*arguments)
        self.serve()
        return handle, *until("it begins", lambda: self.events("begin"))[0]

    def finish(self, handle, options=""):
        """Returns the process in which a task succeeds."""
        (self.folder / "go").touch()
        until("it is done", lambda: handle.state() == "done" or self.serve(options))
        return handle.wait()

    def attempts(self, handle):
        return self.client.show(handle.task)["attempts"]

    def await_log(self, text):
        until(f"the log has {text}", lambda: text in (self.folder / "log").read_text())

    def kill_worker(self):
        pid, parent = self.events("setup")[0]
        worker = int(parent) if self.way == "processes" else pid
        os.kill(worker, signal.SIGKILL)
        until("it has died", lambda: not is_alive(worker))

    def check_report(self, handle):
        """Expects the end of an attempt in the log and in a hook, and returns the hook's text."""
        self.await_log(f"task {handle.task} of {self.group} (hold)")
        if self.way != "processes":
            (self.folder / "go").touch()  # a function in Node does not look at its signal
        (_, text), = until("the hook runs", lambda: self.events("hook"))
        self.assertEqual(text.split()[0], str(handle.task))
        self.finish(self.hold.push())
        return text

    def test_sigterm_drains_and_tears_down(self):
        handle, pid, _ = self.begin()
        is_spared_ctrl_c = os.getpgid(pid) != os.getpgrp()
        self.assertEqual(is_spared_ctrl_c, self.is_pooled or self.way == "processes")
        self.top.terminate()
        until("it drains", lambda: not any(row["capacity"] for row in self.workers(self.group)))
        self.assertEqual(self.events("teardown"), [])
        (self.folder / "go").touch()
        self.assertEqual((handle.wait(), self.attempts(handle)), (pid, 1))
        self.assertEqual(self.top.wait(TIMEOUT), 0)
        self.assertEqual(self.events("teardown"), [(pid, "")])

    def test_sigkill_leaves_no_process_and_the_task_runs_again(self):
        handle, pid, _ = self.begin()
        self.kill_worker()
        until("the handler has ended", lambda: not is_alive(pid))
        if self.is_pooled:
            self.await_log("signal 9")
        (self.folder / "go").touch()
        self.end(self.broker, signal.SIGKILL)  # which would wait for the worker for long
        self.start_broker_without_worker(self.group)
        self.assertNotEqual(self.finish(handle), pid)
        self.assertEqual((self.attempts(handle), self.events("teardown")), (2, []))

    def test_a_time_limit_is_reported(self):
        handle = self.hold.options(attempts=1, time_limit="1s").push()
        self.serve()
        self.assertRaisesRegex(stint.Failed, "time limit|ran for more", handle.wait)
        self.assertRegex(self.check_report(handle), "time limit|ran for more")

    def test_a_cancellation_is_reported(self):
        handle, *_ = self.begin()
        self.assertTrue(handle.cancel())
        self.check_report(handle)

    def test_a_failed_set_up_uses_no_attempt(self):
        (self.folder / "broken").touch()
        handle = self.hold.options(attempts=1).push()
        self.serve()
        self.await_log("no model")
        if not self.is_pooled:
            self.assertEqual(self.top.wait(TIMEOUT), 1)
        self.assertEqual((self.attempts(handle), self.events("teardown")), (0, []))
        (self.folder / "broken").unlink()
        self.finish(handle)

    def test_a_program_ends_with_its_killed_worker(self):
        _, _, program = self.begin(True)
        self.addCleanup(lambda: [os.kill(int(pid), signal.SIGKILL)
                                 for _, pid in self.events("begin") if is_alive(pid)])
        self.client.group.pause(self.group)
        self.assertTrue(is_alive(program))
        self.kill_worker()
        until("the program has ended", lambda: not is_alive(program))

    def test_a_renewed_process_has_its_own_set_up_and_tear_down(self):
        handles = self.hold.push_many([()] * 4)
        counts = collections.Counter(self.finish(one, "--renew-tasks 2") for one in handles)
        self.assertEqual(list(counts.values()), [2, 2])
        until("both tear down", lambda: len(self.events("teardown")) >= 2)
        for word in "setup", "teardown":
            self.assertEqual([pid for pid, _ in self.events(word)[:2]], list(counts))
        self.assertEqual([self.attempts(handle) for handle in handles], [1] * 4)


for language, way in WAYS:
    for place in "Alone", "InPool":
        name = language + way.title() + place
        globals()[name] = type(name, (Scenarios, scene.Scene), {
            "language": language, "way": way, "is_pooled": place == "InPool"})

if __name__ == "__main__":
    unittest.main()
