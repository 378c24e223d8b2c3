"""A broker of its own for each class of tests, and workers in processes of their own."""
#  SPDX-License-Identifier: MPL-2.0
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest

import stint

#  Workers import the same package as the tests, wherever they run.
os.environ["PYTHONPATH"] = str(pathlib.Path(stint.__file__).resolve().parent.parent)
BIN = pathlib.Path(os.environ.get("STINT_BIN", ".build/release")).resolve()
TIMEOUT = int(os.environ.get("TEST_TIMEOUT", 180))  # seconds after which a wait has hung
STINT = BIN / "stint", "--timeout", f"{TIMEOUT}s"


def until(what, condition):
    """Returns the first true value of a condition, or fails."""
    end = time.monotonic() + TIMEOUT
    while not (value := condition()):
        if time.monotonic() > end:
            raise AssertionError(f"not within {TIMEOUT} s: {what}")
        time.sleep(0.01)
    return value


class Scene(unittest.TestCase):
    """Starts the broker before the first test, and ends all processes that it has started."""

    #  A peer is lost after 30 s of silence, also a killed one.
    heartbeat, liveness = "300ms", 100
    options = []
    program = BIN / "stint-broker"
    configuration = ""  # its configuration file, if it has one

    @classmethod
    def free_port(cls):
        """Reserves a port: the system gives it to nobody else, but a broker can listen on it."""
        holder = socket.socket()
        cls.addClassCleanup(holder.close)
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        return holder.getsockname()[1]

    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory(prefix="stint-python-")
        cls.addClassCleanup(folder.cleanup)
        cls.home = pathlib.Path(folder.name)
        os.environ["STINT_BROKER"] = f"ipc://{cls.home}/broker.sock"
        cls.start_broker()
        cls.addClassCleanup(lambda: cls.end(cls.broker, signal.SIGKILL))
        cls.open_client()

    @classmethod
    def open_client(cls):
        cls.client = stint.Client(timeout=TIMEOUT)
        cls.addClassCleanup(cls.client.close)
        cls.client.status()

    @classmethod
    def start_broker(cls, liveness=None):
        config = ["--config", cls.home / "broker.zpl"] if cls.configuration else []
        if config:
            config[1].write_text(cls.configuration)
        cls.broker = cls.start(cls.program, *config, "--store", cls.home / "store", "--listen",
                               os.environ["STINT_BROKER"], "--heartbeat", cls.heartbeat,
                               "--liveness", liveness or cls.liveness, *cls.options)

    def start_broker_without_worker(self, group):
        """Starts a broker that does not wait for the lost worker of a running task."""
        self.start_broker(liveness=3)
        until("the task is free", lambda: not self.client.ls(group, state="running"))
        self.end(self.broker)
        self.start_broker()

    def times_out(self, pattern, call):
        """Expects call(seconds) to raise Timeout with a reason that matches.

        The reason says how far the call has come, so a slow machine gets more seconds.
        """
        seconds = 0.2
        while True:
            with self.assertRaises(stint.Timeout) as caught:
                call(seconds)
            if re.search(pattern.format(f"{seconds:g}"), str(caught.exception)):
                return
            seconds *= 2
            self.assertLess(seconds, TIMEOUT, caught.exception)

    @classmethod
    def start(cls, *command):
        with open(cls.home / "log", "ab") as log:
            return subprocess.Popen(list(map(str, command)), stdout=log, stderr=log, cwd=cls.home)

    @staticmethod
    def end(process, number=signal.SIGTERM):
        """Sends a signal, and returns the exit code."""
        if process.poll() is None:
            process.send_signal(number)
        return process.wait(TIMEOUT)

    def run_python(self, source):
        """Starts a program that is killed at the end of the test."""
        process = self.start(sys.executable, "-c", source)
        self.addCleanup(lambda: self.end(process, signal.SIGKILL))
        return process

    def serve(self, group, body, options="", slots=1):
        """Starts a worker whose handler has this body, and returns when it is connected."""
        indented = "\n".join(f"    {line}" for line in body.splitlines())
        kind = "async " if "await " in body else ""
        process = self.run_python(f"import asyncio, ctypes, os, stint, sys, threading, time\n"
                                  f"{kind}def handler(payload):\n{indented}\n"
                                  f"stint.serve({group!r}, handler, {slots}, {options})")
        until(f"{group} has a worker", lambda: self.workers(group))
        return process

    def workers(self, group):
        return [worker for worker in self.client.worker.list() if group in worker["groups"]]
