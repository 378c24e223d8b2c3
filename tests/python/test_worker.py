"""Workers: handlers that block, hang, crash or return something unfit."""
#  SPDX-License-Identifier: MPL-2.0
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest
import unittest.mock

import scene
import stint
from scene import TIMEOUT

#  Keeps the lock of the interpreter until the test closes a FIFO that is named as the group.
HOLD = "ctypes.PyDLL(None).system(b'cat ' + payload.group.encode())\nreturn payload"


class Worker(scene.Scene):

    def ends(self, group, payload="x", **options):
        """Pushes a task with one attempt, and returns its result or the reason for its failure."""
        task = self.client.push(group, payload, attempts=1, **options)
        try:
            return self.client.wait(task, timeout=TIMEOUT)
        except stint.Failed as error:
            return error.results[0]

    def beats_during(self, group, body):
        """Expects the broker to receive heartbeats from a worker whose handler is blocked."""
        os.mkfifo(self.home / group)
        self.serve(group, body)
        task = self.client.push(group, "x", attempts=1)
        with open(self.home / group, "w"):
            later = time.monotonic() + 1.5
            scene.until("heartbeats go on",
                        lambda: time.monotonic() - self.workers(group)[0]["heard"] / 1000 > later)
        result = self.client.wait(task, timeout=TIMEOUT)
        self.assertEqual((result, result.attempts), (b"x", 1))

    def test_a_call_that_holds_the_interpreter_does_not_lose_the_task(self):
        self.beats_during("hold", HOLD)

    def test_a_handler_gets_the_metadata_of_its_task(self):
        meta = {"customer": "42", "traceparent": "00-" + "4b" * 16 + "-" + "07" * 8 + "-01"}
        for more in "", "processes=True":
            self.serve("meta" + more[:4], "return repr(sorted(payload.meta.items()))", more)
            self.assertEqual(self.ends("meta" + more[:4], meta=meta),
                             repr(sorted(meta.items())).encode())
            self.assertEqual(self.ends("meta" + more[:4]), b"[]")

    def test_tasks_of_a_handler_continue_its_trace(self):
        trace = {"traceparent": "00-" + "4b" * 16 + "-" + "07" * 8 + "-01", "tracestate": "a=1"}
        push = "return str(stint.Client().push('idle', 'x', meta={'a': 'b'}))"
        wait = "return str(await stint.AsyncClient().push('idle', 'x', meta={'a': 'b'}))"
        submit = ("stint.Executor('idle').submit(abs, 1); client = stint.Client()\n"
                  "while not (tasks := client.ls('idle')): time.sleep(0.01)\n"
                  "client.cancel(group='idle'); client.drop(group='idle', state='cancelled')\n"
                  "return repr(tasks[0].get('meta', {}))")
        with unittest.mock.patch.dict(os.environ, TRACEPARENT=f"00-{'5c' * 16}-{'07' * 8}-01"):
            for name, body, more in (("nest", push, ""), ("nests", push, "processes=True"),
                                     ("awaits", wait, ""), ("submits", submit, "")):
                self.serve(name, body, more)
        for name in "nest", "nests", "awaits":
            for meta in trace, {"c": "d"}:
                task = self.client.show(int(self.ends(name, meta=meta)))
                self.assertEqual(task["meta"], {"a": "b", **(trace if meta is trace else {})})
        self.client.cancel(group="idle")
        self.client.drop(group="idle", state="cancelled")
        self.assertEqual(self.ends("submits", meta=trace), repr(trace).encode())

    def test_a_handler_reads_a_piece_of_a_file_that_its_worker_offers(self):
        folder = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, folder, ignore_errors=True)
        (folder / "data").mkdir()
        (folder / "data" / "lines").write_text("".join(f"{at}\n" for at in range(10000)))
        (folder / "secret").write_text("secret")
        for more in "", "processes=True, ":
            group = "pieces" + more[:4]
            self.serve(group, "return str(sum(int(line) for line in payload))",
                       f"{more}data=[{str(folder / 'data')!r}]")
            sums = self.client.map(group, [folder / "data"], split="10k", timeout=TIMEOUT)
            self.assertEqual(sum(map(int, sums)), sum(range(10000)))
            self.assertEqual(self.ends(group, "1\n2"), b"3")
            result = self.ends(group, f"0+* lines {folder}/data/../secret",
                               meta={"stint.piece": "read"})
            self.assertIn(b"not under a --data ROOT", result)
            result = self.ends(group, "--help", meta={"stint.piece": "read"})
            self.assertIn(b"not a piece", result)

    def test_a_busy_event_loop_does_not_lose_the_task(self):
        self.beats_during("busy", "await asyncio.sleep(0)\nopen('busy').read()\nreturn payload")

    def test_a_result_of_an_unfit_type_fails_only_its_attempt(self):
        self.serve("types", "return {'n': 1} if payload == b'dict' else 7 if payload == b'int'"
                   " else bytes(65 << 20) if payload == b'large' else None")
        self.assertIn(b"TypeError: a result is text or bytes, not dict", self.ends("types", "dict"))
        self.assertIn(b"TypeError: a result is text or bytes, not int", self.ends("types", "int"))
        self.assertIn(b"ValueError: a result has at most", self.ends("types", "large"))
        self.assertEqual(self.ends("types", "none"), b"")

    def test_a_hung_thread_costs_only_its_slot(self):
        self.serve("hung", "stint._worker.in_process.HUNG_SECONDS = 0.1\n"
                   "if vars(handler).setdefault('first', payload) is payload: time.sleep(3600)\n"
                   "return payload", slots=2)
        #  An attempt may reach its limit before its thread begins; the first thread hangs
        task = self.client.push("hung", "x", time_limit="300ms", attempts=99, backoff="1ms")
        self.assertGreater(self.client.wait(task, timeout=TIMEOUT).attempts, 1)
        self.assertEqual([self.ends("hung", str(at)) for at in range(5)],
                         [b"0", b"1", b"2", b"3", b"4"])
        scene.until("it has no prefetch", lambda: self.workers("hung")[0]["capacity"] == 1)
        scene.until("it is logged", lambda: "still runs and occupies a slot"
                    in (self.home / "log").read_text())

    def test_a_process_is_killed_at_its_time_limit_with_its_programs(self):
        self.serve("killed", "import subprocess\nif payload == b'hang':\n"
                   f"    subprocess.run(['sleep', '612.{os.getpid()}'])\nreturn payload",
                   "processes=True")
        self.assertIn(b"longer than its time limit of 0.5 s",
                      self.ends("killed", "hang", time_limit="500ms"))
        self.assertEqual(self.ends("killed", "next"), b"next")
        scene.until("sleep is killed", lambda: subprocess.run(
            ["pgrep", "-f", f"^sleep 612.{os.getpid()}$"], capture_output=True).returncode == 1)

    def test_processes_start_in_each_way_that_python_has(self):
        for way in "spawn", "forkserver":
            with self.subTest(way):
                (self.home / f"{way}.py").write_text(
                    "import multiprocessing, stint\n"
                    "def handler(payload): return payload.upper()\n"
                    "if __name__ == '__main__':\n"
                    f"    multiprocessing.set_start_method('{way}')\n"
                    f"    stint.serve('{way}', handler, processes=True)\n")
                worker = self.start(sys.executable, f"{way}.py")
                self.addCleanup(self.end, worker)
                self.assertEqual(self.ends(way), b"X")

    def test_an_idle_process_that_dies_fails_no_task(self):
        worker = self.serve("idle", "return str(os.getpid())", "processes=True")
        files = f"/proc/{worker.pid}/fd"
        idle, before = int(self.ends("idle")), len(os.listdir(files))
        os.kill(idle, signal.SIGKILL)
        scene.until("its channel is closed", lambda: len(os.listdir(files)) < before)
        self.assertNotEqual(int(self.ends("idle")), idle)

    def test_a_cancelled_task_ends_its_process(self):
        self.serve("cancelled", "if payload == b'hang': time.sleep(600)\nreturn payload",
                   "processes=True")
        task = self.client.push("cancelled", "hang")
        scene.until("it runs", lambda: self.client.show(task)["state"] == "running")
        self.assertEqual(self.client.cancel(task), 1)
        self.assertEqual(self.ends("cancelled", "next"), b"next")

    def test_a_crash_of_a_process_fails_only_its_attempt(self):
        self.serve("crash", "if payload == b'bad': ctypes.string_at(0)\nreturn payload",
                   "processes=True")
        self.assertEqual(self.ends("crash", "bad"),
                         b"the process of the handler was killed by signal 11")
        self.assertEqual(self.ends("crash", "good"), b"good")

    def test_an_exception_is_the_reason_of_a_failure(self):
        self.serve("raises", "if payload == b'refused': raise stint.Refused('no such word')\n"
                   "if payload == b'exit': sys.exit(3)\nraise KeyError(payload.decode())")
        self.assertEqual(self.ends("raises", "refused"), b"no such word")
        self.assertIn(b"SystemExit: 3", self.ends("raises", "exit"))
        self.assertTrue(self.ends("raises", "key").startswith(b"KeyError: 'key'"))

    def test_a_reason_may_quote_text_that_is_no_utf_8(self):
        self.serve("quote", "raise ValueError('name ' + chr(0xd83d))")
        for _ in range(2):  # the only slot stays free
            self.assertIn(b"name \\ud83d", self.ends("quote"))

    def test_later_with_a_time_in_the_past_does_not_count_either(self):
        self.serve("past", "if not os.path.exists('past'):\n    open('past', 'w').close()\n"
                           "    raise stint.Later('busy', seconds=-1)")
        self.assertEqual(self.ends("past"), b"")

    def test_later_does_not_count_as_an_attempt(self):
        self.serve("later", "if not os.path.exists('before'):\n    open('before', 'w').close()\n"
                   "    raise stint.Later('not yet', seconds=0.1)\nreturn payload")
        self.assertEqual(self.ends("later"), b"x")

    def test_progress_is_shown(self):
        self.serve("progress", "payload.progress(0.25, 'page 1')\n"
                   "while not payload.over: time.sleep(0.01)")
        task = self.client.push("progress", "x")
        shown = scene.until("progress", lambda: self.client.show(task).get("progress")
                            and self.client.show(task))
        self.assertEqual((shown["progress"], shown["note"]), (250, "page 1"))
        self.client.cancel(task)  # payload.over ends the handler
        scene.until("the slot is free", lambda: self.workers("progress")[0]["capacity"] == 1)

    def test_progress_keeps_its_age_over_a_restart_of_the_broker(self):
        self.serve("aged", "payload.progress(0.25)\nwhile not payload.over: time.sleep(0.01)")
        task = self.client.push("aged", "x")
        scene.until("it is old", lambda: self.client.show(task).get("noted", 0) >= 3000)
        self.end(self.broker, signal.SIGKILL)
        self.start_broker()
        shown = scene.until("progress", lambda: self.client.show(task).get("progress")
                            and self.client.show(task))
        self.assertGreaterEqual(shown["noted"], 2900)
        self.client.cancel(task)

    def test_a_clean_up_begins_when_the_cancelled_handler_has_ended(self):
        #  The broker waits only 10 s for a worker that does not promise to report the end
        self.serve("trip", "if payload == b'undo': return str(os.path.exists('booked'))\n"
                   "open('books', 'w').close()\n"
                   "while not payload.over: time.sleep(0.01)\n"
                   "time.sleep(11); open('booked', 'w').close()", slots=2)
        task = self.client.push("trip", "book")
        undo = self.client.push("trip", "undo", after=[task], when="failure")
        scene.until("it runs", (self.home / "books").exists)
        self.client.cancel(task)
        self.assertEqual(self.client.wait(undo, timeout=TIMEOUT), b"True")

    def test_a_running_task_survives_a_restart_of_the_broker(self):
        self.serve("restart", "open('ran', 'a').write('x')\n"
                   "while not os.path.exists('back'): time.sleep(0.01)\nreturn payload")
        task = self.client.push("restart", "x", attempts=1)
        scene.until("it runs", lambda: (self.home / "ran").exists())
        self.end(self.broker, signal.SIGKILL)
        self.start_broker()
        scene.until("the worker is back", lambda: self.workers("restart"))
        (self.home / "back").touch()
        self.assertEqual(self.client.wait(task, timeout=TIMEOUT), b"x")
        self.assertEqual((self.home / "ran").read_text(), "x")

    def test_sigterm_lets_a_worker_finish(self):
        for options in "", "processes=True":
            with self.subTest(options):
                worker = self.serve("finish", "open('runs', 'w'); time.sleep(0.5); return payload",
                                    options)
                task = self.client.push("finish", "x")
                scene.until("it runs", (self.home / "runs").exists)
                (self.home / "runs").unlink()
                self.assertEqual(self.end(worker), 0)
                self.assertEqual(self.client.wait(task, timeout=TIMEOUT), b"x")

    def test_a_killed_worker_leaves_no_process(self):
        for options in "", "processes=True":
            with self.subTest(options):
                worker = self.serve("orphan", "time.sleep(600)", options)
                task = self.client.push("orphan", "x")
                scene.until("it runs", lambda: self.client.show(task)["state"] == "running")

                def found():
                    return subprocess.run(["pgrep", "-P", str(worker.pid)], text=True,
                                          capture_output=True).stdout.split()

                scene.until("the handler runs", lambda: len(found()) == (2 if options else 1))
                children = found()
                self.end(worker, signal.SIGKILL)
                scene.until("all have ended", lambda: subprocess.run(
                    ["ps", "-o", "pid=", "-p", ",".join(children)],
                    stdout=subprocess.DEVNULL).returncode)
                self.client.cancel(task)

    def test_a_refused_worker_says_why(self):
        for wrong, error in [({"slots": 0}, "1 to 4096 slots"), ({"groups": "a b"}, "not a valid"),
                             ({"groups": []}, "1 to 16 groups"), ({"handler": 7}, "is a function")]:
            arguments = {"groups": "wrong", "handler": len, **wrong}
            with self.assertRaisesRegex((TypeError, ValueError), error):
                stint.serve(**arguments)
        with self.assertRaisesRegex(stint.Refused, "offer"):
            stint.serve("wrong", len, offers="gpu=much more=")


if __name__ == "__main__":
    unittest.main()
