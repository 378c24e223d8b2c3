"""What handlers do with processes and signals, and how their exceptions are reported."""
#  SPDX-License-Identifier: MPL-2.0
import asyncio
import os
import pathlib
import re
import signal
import subprocess
import sys
import unittest
import unittest.mock

import scene
import stint
from scene import TIMEOUT

#  Ends a process of its own with SIGTERM, and returns how that has ended. Python 3.9 spawns without
#  vfork and without the hooks of a fork, so its child has the parent's signal handlers until exec.
END = """import multiprocessing, pathlib, sys
child = multiprocessing.get_context(payload.decode()).Process(target=time.sleep, args=(600,))
child.start()
def command(pid): return pathlib.Path(f"/proc/{pid}/cmdline").read_bytes().split(bytes(1))
while (sys.version_info < (3, 10) and payload == b"spawn"
       and b"--multiprocessing-fork" not in command(child.pid)):
    time.sleep(0.01)
child.terminate()
child.join()
return str(child.exitcode)"""
POOL = """import multiprocessing
with multiprocessing.get_context(payload.decode()).Pool(2) as pool:
    return str(sum(pool.map(abs, [-1, -2, -3])))"""
ORPHAN = ["sh", "-c", "(sleep 0.1; exit 3) > /dev/null 2>&1 & exit 4"]
APART = ["unshare", "--pid", "--fork", "--kill-child", "--mount-proc"]


class Handlers(scene.Scene):

    def ends(self, group, payload="x"):
        """Pushes a task with one attempt, and returns its result or the reason for its failure."""
        try:
            return self.client.wait(self.client.push(group, payload, attempts=1), timeout=TIMEOUT)
        except stint.Failed as error:
            return error.results[0]

    def count_blames(self, group, tasks):
        """Waits for the tasks, and returns how often their worker has reported a blocked loop."""
        for task in tasks:
            self.client.wait(task, timeout=TIMEOUT)
        return len(re.findall(f"of {group} has waited .* another handler has blocked the event",
                              (self.home / "log").read_text()))

    def test_a_handler_ends_its_own_processes_and_not_the_worker(self):
        for kind, options in ("thread", ""), ("isolated", "processes=True"), ("loop", ""):
            more = "\nawait asyncio.sleep(0)" * (kind == "loop")
            self.serve(f"{kind}-end", END + more, options)
            self.serve(f"{kind}-pool", POOL + more, options)
            for way in "fork", "forkserver", "spawn":
                with self.subTest(kind, way=way):
                    self.assertEqual(self.ends(f"{kind}-end", way), b"-15")
                    self.assertEqual(self.ends(f"{kind}-pool", way), b"6")

    def test_a_task_that_is_cancelled_while_its_process_starts_does_not_run(self):
        (self.home / "slow.py").write_text(
            "import multiprocessing, os, stint, time\n"
            "def handler(payload): return open('ran', 'ab').write(payload) and payload\n"
            "if __name__ == '__main__':\n"
            "    multiprocessing.set_start_method('spawn')\n"
            "    stint.serve('slow', handler, processes=True)\n"
            "open('loads', 'w').close()\n"
            "while not os.path.exists('loaded'): time.sleep(0.01)\n")
        self.addCleanup(self.end, self.start(sys.executable, "slow.py"))
        task = self.client.push("slow", "x")
        scene.until("it loads", (self.home / "loads").exists)
        self.client.cancel(task)
        scene.until("the worker knows", lambda: self.workers("slow")[0]["capacity"] == 0)
        (self.home / "loaded").touch()
        self.assertEqual(self.ends("slow", "y"), b"y")
        self.assertEqual((self.home / "ran").read_text(), "y")

    def test_a_forked_process_that_leaves_the_handler_ends(self):
        fork = ("if payload == b'next': return payload\n"
                "if pid := os.fork(): return str(os.waitpid(pid, 0)[1] >> 8)\n"
                "if payload == b'exit': sys.exit(5)\n"
                "if payload == b'raise': raise ValueError\n"
                "if payload == b'text': sys.exit('no licence')")
        for kind, options in ("thread", ""), ("isolated", "processes=True"), ("loop", ""):
            more = "\nawait asyncio.sleep(0)" * (kind == "loop")
            self.serve(f"{kind}-fork", fork + more, options)
            for way, code in {"exit": b"5", "raise": b"1", "text": b"1", "return": b"0"}.items():
                with self.subTest(kind, way=way):
                    self.assertEqual(self.ends(f"{kind}-fork", way), code)
            self.assertEqual(self.ends(f"{kind}-fork", "next"), b"next")

    def test_a_forked_process_does_not_run_the_event_loop_of_its_parent(self):
        fork = ("loop, parent = asyncio.get_running_loop(), os.getpid()\n"
                "loop.call_soon(lambda: os.getpid() == parent or os._exit(9))\n"
                "future = loop.create_future()\n"
                "if pid := os.fork(): return str(os.waitpid(pid, 0)[1] >> 8)\n"
                "if payload == b'run': sys.exit(asyncio.run(asyncio.sleep(0.01, 7)))\n"
                "await (future if payload == b'wait' else asyncio.sleep(0))")
        for group, options in ("shared-loop", ""), ("own-loop", "processes=True"):
            self.serve(group, fork, options)
            with self.subTest(group):
                self.assertEqual(self.ends(group, "wait"), b"1")
                self.assertEqual(self.ends(group, "yield"), b"0")
                self.assertEqual(self.ends(group, "run"), b"7")
        self.assertIn("RuntimeError: a forked process cannot wait", (self.home / "log").read_text())

    def test_the_traceback_of_a_coroutine_has_no_frame_of_the_worker(self):
        self.serve("awaits", "await asyncio.to_thread(int, 'x')")
        reason = self.ends("awaits").decode()
        self.assertIn("in handler", reason)
        self.assertNotIn("stint/_worker", reason)

    def test_ctrl_c_lets_the_processes_of_a_handler_finish(self):
        body = POOL.replace("abs, [-1, -2, -3]", "wait, [1, 2, 3]")
        program = ("import os, stint, time\ndef wait(number):\n    open('begun', 'w').close()\n"
                   "    while not os.path.exists('go'): time.sleep(0.01)\n"
                   "    return number\ndef handler(payload):\n    "
                   + body.replace("\n", "\n    ") + "\nstint.serve('finish', handler)\n")
        worker = subprocess.Popen([sys.executable, "-c", program], cwd=self.home,
                                  start_new_session=True)
        self.addCleanup(self.end, worker, signal.SIGKILL)
        task = self.client.push("finish", "fork", attempts=1)
        scene.until("it has begun", (self.home / "begun").exists)
        os.killpg(worker.pid, signal.SIGINT)
        (self.home / "go").touch()
        self.assertEqual(self.client.wait(task, timeout=TIMEOUT), b"6")
        self.assertEqual(worker.wait(TIMEOUT), 0)

    def test_a_program_that_new_processes_import_starts_no_second_worker(self):
        (self.home / "bare.py").write_text(
            "import multiprocessing, stint\n"
            "def handler(payload):\n"
            "    child = multiprocessing.get_context('spawn').Process(target=abs, args=(1,))\n"
            "    child.start()\n"
            "    child.join()\n"
            "    return str(child.exitcode)\n"
            "stint.serve('bare', handler)\n")
        worker = self.start(sys.executable, "bare.py")
        self.addCleanup(self.end, worker)
        self.assertEqual(self.ends("bare"), b"1")
        self.assertIn("call stint.serve() under  if __name__ ==", (self.home / "log").read_text())

    @unittest.skipUnless(os.path.exists("/proc/self/task") and subprocess.run(
        [*APART, "true"], capture_output=True).returncode == 0, "it needs root on Linux")
    def test_process_1_of_a_container_keeps_no_zombies_and_takes_no_exit_status(self):
        (self.home / "first.py").write_text(
            "import asyncio, stint, subprocess, sys, time\n"
            f"orphan = {ORPHAN!r}\n"
            "def zombies(payload):\n"
            "    with open('/proc/self/task/1/children') as pids:\n"
            "        stats = [open(f'/proc/{pid}/stat').read() for pid in pids.read().split()]\n"
            "    return str(sum(') Z ' in stat for stat in stats))\n"
            "def thread(payload):\n"
            "    if payload == b'count': return zombies(payload)\n"
            "    mine = subprocess.Popen(orphan)\n"
            "    time.sleep(1)\n"
            "    return str(mine.wait())\n"
            "async def loop(payload):\n"
            "    if payload == b'count': return zombies(payload)\n"
            "    mine = subprocess.Popen(orphan)\n"
            "    await asyncio.sleep(1)\n"
            "    other = await asyncio.create_subprocess_exec(*orphan)\n"
            "    return str(mine.wait() + await other.wait())\n"
            "stint.serve(sys.argv[1], globals()[sys.argv[1]], 4)\n")
        for kind, status in ("thread", b"4"), ("loop", b"8"):
            with self.subTest(kind):
                worker = self.start(*APART, sys.executable, "first.py", kind)
                self.addCleanup(self.end, worker, signal.SIGKILL)  # unshare ignores others
                self.assertEqual(list(self.client.map(kind, ["run"] * 8, timeout=TIMEOUT)),
                                 [status] * 8)
                scene.until("no zombie is left", lambda: self.ends(kind, "count") == b"0")

    def test_a_failure_has_the_cause_and_the_notes_of_its_exception(self):
        body = ("try:\n    open('/no/such/table')\nexcept OSError as error:\n"
                "    new = RuntimeError('cannot report\\nat all')\n"
                "    new.__notes__ = ['see the manual']\n    raise new from error")
        for group, options, more in (("thread", "", ""), ("isolated", "processes=True", ""),
                                     ("loop", "", "\nawait asyncio.sleep(0)")):
            with self.subTest(group):
                self.serve(f"cause-{group}", body + more, options)
                text = self.ends(f"cause-{group}").decode()
                self.assertTrue(text.startswith("RuntimeError: cannot report\nTraceback"), text)
                self.assertIn("No such file or directory: '/no/such/table'", text)
                self.assertIn("the direct cause of the following exception", text)
                self.assertIn("see the manual" if sys.version_info >= (3, 11) else "", text)
                self.assertNotIn("attempt.py", text)

    def test_a_refusal_has_its_cause_if_it_names_one(self):
        self.serve("refuse", "try:\n    int(payload)\nexcept ValueError as error:\n"
                   "    raise stint.Refused('no number') from (error if payload == b'x' else None)")
        self.assertTrue(self.ends("refuse").startswith(b"no number\ncaused by ValueError: invalid"))
        self.assertEqual(self.ends("refuse", "y"), b"no number")

    def test_a_long_traceback_keeps_its_beginning_and_its_end(self):
        self.serve("long", "raise ValueError('bad row\\n' + '\\xe4' * 99999 + ' the end')")
        text = self.ends("long").decode()
        self.assertTrue(text.startswith("ValueError: bad row\n"))
        self.assertTrue(text.endswith(" the end\n"), (len(text), text[-99:]))
        self.assertIn("\xe4\n  [...]\n\xe4", text)

    def test_a_long_message_leaves_room_for_the_frames(self):
        self.serve("wide", "raise ValueError('x' * 99999)")
        self.assertRegex(self.ends("wide"), b'^ValueError: x+\nTraceback .*\n  File "')

    @unittest.skipIf(sys.version_info < (3, 11), "there are no groups of exceptions")
    def test_a_group_of_exceptions_is_told_by_one_of_them(self):
        self.serve("group", "async def fail(): raise ValueError('bad row')\n"
                   "async with asyncio.TaskGroup() as tasks: tasks.create_task(fail())\n"
                   "await asyncio.sleep(0)")
        text = self.ends("group").decode()
        self.assertTrue(text.startswith("ValueError: bad row\n"), text)
        self.assertIn("unhandled errors in a TaskGroup (1 sub-exception)", text)

    def test_a_worker_says_when_it_is_ready(self):
        line = 'ready: 2 slots for groups "one", "two", broker ipc://'
        for name, logging, told in (("plain", "", f"stint: {line}"),
                                    ("logs", "logging.basicConfig(level=20)",
                                     f"INFO:stint:{line}"),
                                    ("quiet", "logging.basicConfig()", "")):
            with self.subTest(name):
                file = pathlib.Path(self.home, f"{name}.log")
                with open(file, "w") as log:
                    worker = subprocess.Popen(
                        [sys.executable, "-c", f"import logging, stint; {logging}\n"
                         "stint.serve(['one', 'two'], bytes, 2)"], stderr=log)
                    self.addCleanup(self.end, worker)
                scene.until("it serves", lambda: self.workers("one"))
                self.assertEqual(self.ends("one"), b"x")
                scene.until(f"it says {told}", lambda: re.sub(
                    ".*no broker answers.*\n", "", file.read_text()).startswith(told))
                self.assertEqual(self.end(worker), 0)

    def test_what_a_handler_prints_is_in_the_log_before_its_worker_ends(self):
        with unittest.mock.patch.dict(os.environ):
            os.environ.pop("PYTHONUNBUFFERED", None)
            for kind, options in ("thread", ""), ("isolated", "processes=True"):
                self.serve(f"prints-{kind}", f"print('this is {kind}')\nwhile not payload.over:\n"
                           "    time.sleep(0.01)", options)
                task = self.client.push(f"prints-{kind}", "x")
                scene.until("it is printed", lambda: f"this is {kind}\n" in
                            (self.home / "log").read_text())
                self.client.cancel(task)

    def test_a_handler_that_blocks_the_event_loop_of_others_is_told(self):
        tasks = self.client.push_many("blocks", ["x"] * 3)  # the worker gets them together
        self.serve("blocks", "time.sleep(1.2)\nawait asyncio.sleep(0)", slots=3)
        self.assertEqual(self.count_blames("blocks", tasks), 1)

    def test_a_late_task_is_not_blamed_on_a_handler_that_cannot_have_run(self):
        for group, slots, count in ("first", 2, 1), ("alone", 1, 2):
            with self.subTest(group):
                self.run_python("import stint._worker.in_process as runner, stint\n"
                                "runner.LATE_SECONDS = 0\n"
                                "async def handler(payload): pass\n"
                                f"stint.serve({group!r}, handler, {slots})")
                tasks = self.client.push_many(group, ["x"] * count)
                self.assertEqual(self.count_blames(group, tasks), 0)

    def test_a_running_event_loop_needs_the_other_function(self):
        async def cell():
            stint.serve("cell", bytes)

        with self.assertRaisesRegex(RuntimeError, r"await stint\.serve_async"):
            asyncio.run(cell())


if __name__ == "__main__":
    unittest.main()
