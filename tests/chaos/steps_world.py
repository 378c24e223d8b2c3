"""A worker for the handlers in examples/steps, which logs what they and their services do.

SPDX-License-Identifier: MPL-2.0

usage: steps_world.py threads|processes

It does for Python what steps_world.sh does for the shell; steps_judge.py explains the log.
"""
import fcntl
import functools
import hashlib
import os
import random
import sys
import threading
import time

import stint

here = threading.local()  # the attempt of this thread, and the name of its step


class Watched:
    """A payload that logs each request, and what the handler gets."""

    def __init__(self, payload):
        self.task, self.decode, self._payload = payload.task, payload.decode, payload
        self._log = f"logs/{payload.decode()}"

    def note(self, *words):
        with open(self._log, "a") as log:
            log.write(" ".join(map(str, (time.time(), self.task, self._payload.fence, *words)))
                      + "\n")

    def _watch(self, method, name, *arguments, shown=lambda value: value or "", **options):
        self.note("ask", name)
        value = method(name, *arguments, **options)
        self.note("got", name, shown(value))
        return value

    def step(self, name, *arguments, at_most_once=False):
        here.attempt, here.step = self, name
        try:
            with open(self._log, "a") as lock:
                if at_most_once:  # the person who decides waits for this lock
                    fcntl.flock(lock, fcntl.LOCK_SH)
                return self._watch(self._payload.step, name, *arguments, at_most_once=at_most_once)
        finally:
            here.step = None

    def checkpoint(self, name, value=None):
        if value is None:
            return self._watch(self._payload.checkpoint, name)
        self.note("write", name, value)
        self._payload.checkpoint(name, value)
        self.note("wrote", name, value)

    def sleep(self, name, at, zone):
        at = "* * * * *" if self.decode().endswith(".minute") else at
        return self._watch(self._payload.sleep, name, at=at, zone=zone)

    def receive(self, name, message, within, default):
        within = f"{int(within.removesuffix('d')) * int(os.environ['DAY_MS'])}ms"
        return self._watch(self._payload.receive, name, message, within=within, default=default)

    def children(self, *arguments):
        return self._watch(self._payload.children, *arguments,
                           shown=lambda pages: hashlib.md5("".join(pages).encode()).hexdigest())


def often(percent):
    return random.randrange(100) < percent


def serve(service, *arguments):
    """Takes some time, sometimes fails, and returns a value that no other call returns."""
    note, name = here.attempt.note, arguments[0] if service == "fetch" else here.step or service
    if service == "think" and not often(65):
        service = "answer"
    value = f"{service}-{random.getrandbits(32)}"
    if service == "book" and arguments[0] == "car" and not often(60):
        value = "none"

    def may_fail():
        if often(25 if service == "transfer" else 6):
            note("fail", name)
            raise OSError("the service has failed")

    note("run", name)
    if service == "transfer" and often(20):
        note("later", name)
        raise stint.Later("the bank is closed")
    may_fail()
    if service == "finished" and often(60):
        return None
    note("effect", name, value)
    time.sleep(random.randrange(6) / 100)
    may_fail()
    return value


class Services:
    """Has a function for every name."""

    def __getattr__(self, service):
        if service.startswith("_"):
            raise AttributeError(service)
        return functools.partial(serve, service)


def handle(payload):
    import handlers
    here.attempt, here.step = Watched(payload), None
    return getattr(handlers, payload.decode().partition(".")[0])(here.attempt)


sys.modules["services"] = Services()
if __name__ == "__main__":
    stint.serve("python", handle, slots=4, processes=sys.argv[1] == "processes")
