"""Workers of all languages take the settings of a pool, and renew their processes.

The tests stand in for the pool. Each handler returns its process id, and what a program that it
starts sees of the pool's variables. It keeps 200 MiB for the payload "leak".
"""
#  SPDX-License-Identifier: MPL-2.0
import collections
import os
import pathlib
import re
import sys
import time
import unittest

import scene
import stint
from scene import TIMEOUT, until

NODE = os.environ.get("NODE", "node")
PACKAGE = (pathlib.Path(__file__).resolve().parents[2] / "client/node/stint.mjs").as_uri()
SOURCES = {
    "handler.py": """
import os, time
if os.path.exists("away"):
    print(file=open("away", "a"), flush=True)
    raise OSError("no model")
while os.path.exists("slow"):
    time.sleep(0.01)
kept = []

def run(payload):
    if payload == b"crash":
        os.kill(os.getpid(), 9)
    if payload in (b"leak", b"peak"):
        block = b"x" * (200 << 20)
        kept.append(payload == b"leak" and block)
    with os.popen("env | grep ^STINT_POOL") as seen:
        return f"{os.getpid()}{seen.read()}"
""",
    "worker.py": """
import asyncio, handler, multiprocessing, stint, sys
if __name__ == "__main__":
    way, group = sys.argv[1:]
    own = dict(name="own", slots=7, offers="own", idle="1h", processes=way in ("fork", "spawn"))
    if own["processes"]:
        multiprocessing.set_start_method(way)
    if way == "async":
        asyncio.run(stint.serve_async(group, handler.run, **own))
    else:
        stint.serve(group, handler.run, **own)
""",
    "lines.py": """
import handler, sys
for line in sys.stdin.buffer:
    print(handler.run(line.strip()), flush=True)
print("this is no answer")
""",
    "library.py": """
import ctypes, handler, sys
class Bytes(ctypes.Structure):
    _fields_ = ("data", ctypes.c_void_p), ("size", ctypes.c_size_t)

@ctypes.CFUNCTYPE(None, ctypes.c_void_p, ctypes.c_void_p)
def run(address, _):
    attempt = ctypes.c_void_p(address)
    payload = c.stint_attempt_payload(attempt)
    result = handler.run(ctypes.string_at(payload.data, payload.size)).encode()
    c.stint_attempt_done(ctypes.byref(attempt),
                         Bytes(ctypes.cast(result, ctypes.c_void_p), len(result)))

c = ctypes.CDLL(sys.argv[1])
c.stint_worker_new.restype, c.stint_attempt_payload.restype = ctypes.c_void_p, Bytes
worker = ctypes.c_void_p(c.stint_worker_new(None))
c.stint_worker_serve(worker, sys.argv[2].encode())
c.stint_worker_set_name(worker, b"own")
c.stint_worker_set_offers(worker, b"own")
c.stint_worker_set_capacity(worker, 7)
c.stint_worker_set_idle(worker, ctypes.c_int64(3600000))
status = c.stint_worker_run(worker, run, None)
c.stint_worker_destroy(ctypes.byref(worker))
sys.exit(status != 0)
""",
    "handler.mjs": """
import { execSync } from "node:child_process";
import { appendFileSync, existsSync } from "node:fs";
if (existsSync("away")) {
    appendFileSync("away", "\\n");
    throw new Error("no model");
}
while (existsSync("slow")) await new Promise((wake) => setTimeout(wake, 10));
const kept = [];
export default (payload) => {
    if (payload == "crash") process.kill(process.pid, "SIGKILL");
    if (payload == "leak") kept.push(Buffer.alloc(200 << 20, 1));
    if (payload == "timer") setInterval(() => {}, 1000);
    return `${process.pid}${execSync("env | grep ^STINT_POOL; true")}`;
};
""",
    "worker.mjs": """
import handler from "./handler.mjs";
const [url, way, group] = process.argv.slice(2);
const { serve } = await import(url);
await serve(group, way === "module" ? new URL("./handler.mjs", import.meta.url) : handler,
    { name: "own", slots: 7, offers: "own", idle: "1h" });
""",
    "late.cjs": """
//  From the first change of the slots on, the thread of the connection reads its messages late.
const { prototype } = require("node:worker_threads").Worker;
const { postMessage } = prototype;
let isLate = false;
prototype.postMessage = function (message, moved) {
    isLate ||= Boolean(message.resize);
    if (isLate) setTimeout(() => postMessage.call(this, message, moved), 500);
    else postMessage.call(this, message, moved);
};
"""}


class Any:
    """What holds for each kind of worker."""

    def setUp(self):
        self.group = self.id().rpartition(".test_")[2][:60]
        for name, text in {**SOURCES, "log": ""}.items():
            (self.home / name).write_text(text)

    def launch(self, **settings):
        settings = {"worker": f"{self.group}/1", "idle": "0s", "slots": 1, **settings}
        variables = [f"STINT_POOL_{name.upper()}={value}" for name, value in settings.items()]
        process = self.start("env", *variables, *self.command, self.group)
        self.addCleanup(self.end, process)
        return process

    def push(self, *payloads, **options):
        return self.client.push_many(self.group, payloads, attempts=1, **options)

    def pids(self, tasks):
        return [int(self.client.wait(task, timeout=TIMEOUT)) for task in tasks]

    def count_log(self, pattern):
        return len(re.findall(pattern, (self.home / "log").read_text()))

    def test_the_pool_overrides_the_program_and_a_drain_ends_it(self):
        process = self.launch(slots=2, offers="ssd")
        row, = until("it connects", lambda: self.workers(self.group))
        self.assertEqual((row["name"], row["capacity"]), (f"{self.group}/1", 2))
        self.pids(self.push("x", needs="ssd"))
        self.client.worker.drain(row["name"])
        self.assertEqual(process.wait(TIMEOUT), 0)

    def test_an_idle_worker_exits(self):
        self.assertEqual(self.launch(idle="100ms").wait(TIMEOUT), 0)

    def test_an_invalid_variable_is_named(self):
        self.assertNotEqual(self.launch(idle="60").wait(TIMEOUT), 0)
        self.assertEqual(self.count_log(r"\$STINT_POOL_IDLE must be a duration"), 1)


class InMain(Any):
    """The handler runs in the process of the worker."""

    def test_tasks_beyond_the_count_go_to_the_next_worker(self):
        tasks, expected = self.push(*"abcdef"), {}
        for slots in 5, 2:
            process = self.launch(slots=slots, renew_tasks=3)
            self.assertEqual(process.wait(TIMEOUT), 0)
            expected[process.pid] = 3
        self.assertEqual({self.client.show(task)["attempts"] for task in tasks}, {1})
        self.assertEqual(collections.Counter(self.pids(tasks)), expected)

    def test_the_current_size_ends_the_worker_but_not_before_a_task(self):
        tasks = self.push("peak", "leak", "x", "x")
        for limit, done, warnings in (190 << 20, 2, 0), (1 << 20, 3, 1):
            self.assertEqual(self.launch(renew_memory=limit).wait(TIMEOUT), 0)
            self.assertEqual([self.client.show(task)["state"] for task in tasks],
                             ["done"] * done + ["ready"] * (4 - done))
            self.assertEqual(self.count_log("after its first task"), warnings)


class InChildren(Any):
    """The handler runs in processes that the worker replaces."""

    def test_a_process_is_replaced_after_its_count(self):
        self.launch(renew_tasks=3)
        counts = collections.Counter(self.pids(self.push(*"abcdefg")))
        self.assertEqual(sorted(counts.values()), [1, 3, 3])
        self.assertEqual([counts[pid] for pid in counts if os.path.exists(f"/proc/{pid}")], [1])

    def test_slots_count_separately(self):
        self.launch(renew_tasks=2, slots=3)
        self.assertEqual(max(collections.Counter(self.pids(self.push(*"x" * 12))).values()), 2)

    def test_a_process_is_replaced_at_its_current_size(self):
        self.launch(renew_memory=190 << 20)
        pids = self.pids(self.push("peak", "leak", "x", "x"))
        self.assertEqual([pids.index(pid) for pid in pids], [0, 0, 2, 2])

    def test_a_limit_below_the_first_size_is_reported_once(self):
        self.launch(renew_memory=1 << 20)
        self.assertEqual(len(set(self.pids(self.push(*"abc")))), 3)
        self.assertEqual(self.count_log("after its first task"), 1)


class Loading(InChildren):
    """Each new process loads the handler."""

    def create(self, name):
        path = self.home / name
        path.touch()
        self.addCleanup(path.unlink, missing_ok=True)
        return path

    def test_a_failed_load_is_repeated_slowly_and_costs_no_attempt(self):
        self.launch()
        self.pids(self.push("x"))
        away, began = self.create("away"), time.monotonic()
        self.assertRaises(stint.Failed, self.pids, self.push("crash"))
        tasks = self.push(*"abcde")
        until("three loads fail", lambda: away.stat().st_size >= 3)
        self.assertGreater(time.monotonic() - began, 2.9)
        until("the broker knows why", lambda: self.workers(self.group)[0].get("unable"))
        away.unlink()
        self.pids(tasks)
        until("the broker knows it", lambda: not self.workers(self.group)[0].get("unable"))


class LoadingAhead(Loading):

    def test_no_task_begins_while_the_next_process_loads(self):
        process = self.launch(renew_tasks=2)
        self.pids(self.push("x"))
        self.create("slow")
        last, task = self.push("x", "x")
        self.pids([last])
        self.assertEqual(self.client.show(task)["state"], "ready")
        self.assertEqual(self.end(process), 0)


class PythonThreads(InMain, scene.Scene):
    command = sys.executable, "worker.py", "threads"

    def test_an_app_takes_idle_and_renewal_as_arguments(self):
        app = f"import stint; app = stint.App({self.group!r}); app.function(abs); app.serve"
        self.assertEqual(self.run_python(f"{app}(idle='100ms')").wait(TIMEOUT), 0)
        self.push('{"function": "abs", "args": [1]}')
        self.assertEqual(self.run_python(f"{app}(renew_tasks=1)").wait(TIMEOUT), 0)
        for name, value in [("renew_tasks", -1), ("renew_tasks", "3"), ("renew_memory", 512),
                            ("renew_memory", "1GB"), ("idle", "soon")]:
            self.assertRaisesRegex(ValueError, name, stint.serve, "g", bytes, **{name: value})

    def test_the_worker_of_an_executor_is_renewed(self):
        self.command = sys.executable, "-m", "stint.functions", "--renew-tasks", 1
        self.launch()
        with stint.Executor(self.group) as executor:
            self.assertNotEqual(*(executor.submit(os.getpid).result(TIMEOUT) for _ in "ab"))


class PythonAsync(InMain, scene.Scene):
    command = sys.executable, "worker.py", "async"


class PythonFork(InChildren, scene.Scene):
    command = sys.executable, "worker.py", "fork"


class PythonSpawn(LoadingAhead, scene.Scene):
    command = sys.executable, "worker.py", "spawn"


class NodeFunction(InMain, scene.Scene):
    command = NODE, "worker.mjs", PACKAGE, "function"

    def test_a_timer_does_not_keep_the_process(self):
        self.push("timer")
        self.assertEqual(self.launch(renew_tasks=1).wait(TIMEOUT), 0)


class NodeModule(LoadingAhead, scene.Scene):
    command = NODE, "worker.mjs", PACKAGE, "module"

    def test_a_result_does_not_overtake_the_loss_of_its_slot(self):
        self.command = NODE, "--require", "./late.cjs", *self.command[1:]
        self.test_no_task_begins_while_the_next_process_loads()


class C(InMain, scene.Scene):
    command = sys.executable, "library.py", scene.BIN / "libstint.so"


class Resident(Loading, scene.Scene):
    command = scene.BIN / "stint-worker", "--lines", "--coproc", f"'{sys.executable}' lines.py"


if __name__ == "__main__":
    unittest.main()
