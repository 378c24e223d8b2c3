"""Prefetch: quick tasks wait at their worker, but never for long behind a slow one."""
#  SPDX-License-Identifier: MPL-2.0
import os
import pathlib
import random
import signal
import time
import unittest

from scene import TIMEOUT, until
from test_life import is_alive
import test_processes

#  block() keeps the GIL until the test closes a FIFO
SOURCE = """
    @app.function
    def quick(number):
        os.write(ran, b"%d\\n" % number)
    @app.function
    def block():
        ctypes.PyDLL(None).system(f"cat {app.group}.fifo".encode())
    app.function(ctypes.string_at, name="crash")
    app.function(lambda size: b"x" * size, name="make")
    app.function(lambda: touch("runs") or wait("go"), name="hold")
    ran = os.open(f"{app.group}.ran", os.O_WRONLY | os.O_CREAT | os.O_APPEND)"""


class Prefetch(test_processes.Programs):

    def warm_up(self, *options):
        """Starts a worker, and pauses its group. The first quick tasks then begin the prefetch."""
        worker = self.command(SOURCE, *options)
        self.call("quick", -1)
        self.client.group.pause(self.group)
        return worker

    def capacity(self):
        return self.workers(self.group)[0]["capacity"]

    def push_quick(self, numbers, **options):
        return [self.push("quick", number, **options) for number in numbers]

    def runs(self):
        return sorted(number for number in map(int, self.flag("ran").read_text().split())
                      if number >= 0)

    def check_blocked(self, *options):
        os.mkfifo(self.flag("fifo"))
        self.warm_up(*options)
        before = self.push_quick(range(5))
        blocking, behind = self.push("block"), self.push_quick(range(5, 20))
        self.client.group.resume(self.group)
        with open(self.flag("fifo"), "w"):
            for handle in before:
                handle.wait(timeout=TIMEOUT)
            until("the others are back", lambda: self.capacity() == 1
                  and {one.state() for one in behind} == {"ready"})
        for handle in blocking, *behind:
            handle.wait(timeout=TIMEOUT)
        self.assertEqual(self.runs(), list(range(20)))
        self.assertEqual({self.client.show(one.task)["attempts"] for one in behind}, {1})

    def test_a_worker_prefetches_while_quick_tasks_arrive(self):
        self.command(SOURCE)
        until("it prefetches", lambda: self.call("quick", -1) or self.capacity() > 1)
        until("it is idle", lambda: self.capacity() == 1)

    def test_tasks_and_results_do_not_wait_behind_the_gil(self):
        self.check_blocked()

    def test_tasks_and_results_do_not_wait_behind_a_busy_process(self):
        self.check_blocked("--processes")

    def test_a_crash_loses_no_result_and_is_not_blamed_on_waiting_tasks(self):
        worker = self.warm_up()
        before, crash = self.push_quick(range(5)), self.push("crash", 0)
        behind = self.push_quick(range(5, 20))
        self.client.group.resume(self.group)
        self.assertEqual(worker.wait(TIMEOUT), -signal.SIGSEGV)
        #  A worker that stalls returns a task, and may then run the next one first
        ran = self.runs()
        expected = ["done" if number in ran else "ready" for number in range(20)]
        until("the broker knows", lambda: [one.state() for one in (*before, *behind)] == expected)
        self.assertEqual(crash.state(), "running")

    def test_the_last_messages_of_a_crashed_worker_wait_for_a_slow_broker(self):
        worker = self.command(SOURCE)
        held = self.push("hold")
        until("it runs", self.flag("runs").exists)
        relay = int(pathlib.Path(f"/proc/{worker.pid}/task/{worker.pid}/children").read_text())
        self.broker.send_signal(signal.SIGSTOP)
        self.addCleanup(self.broker.send_signal, signal.SIGCONT)
        self.end(worker, signal.SIGKILL)
        time.sleep(1)
        self.assertTrue(is_alive(relay))
        self.broker.send_signal(signal.SIGCONT)
        until("the relay exits", lambda: not is_alive(relay))
        self.assertEqual(held.state(), "running")

    def test_a_drain_returns_waiting_tasks(self):
        worker = self.warm_up()
        self.push("quick", -1)
        long, behind = self.push("hold"), self.push_quick(range(10))
        self.client.group.resume(self.group)
        until("it runs", self.flag("runs").exists)
        worker.terminate()
        until("the others are back", lambda: {one.state() for one in behind} == {"ready"})
        self.assertEqual((self.runs(), long.state()), ([], "running"))

    def test_threads_do_not_mix_their_results(self):
        self.command(SOURCE, "--slots", "8")
        sizes = random.Random(1).choices([0, 9, 3900, 4000, 4100, 9000, 16384, 70000], k=600)
        handles = self.app.named("make").push_many([(size,) for size in sizes])
        self.assertEqual([len(handle.wait(timeout=TIMEOUT)) for handle in handles], sizes)


if __name__ == "__main__":
    unittest.main()
