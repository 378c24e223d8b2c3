"""A base for tests that use messages and tasks through several gateways, and restart these."""
#  SPDX-License-Identifier: MPL-2.0
import http.client
import re
import signal
import types
import unittest

from sqs_scene import PATIENCE, Refused, Scene, said, until

LONG = 3600  # seconds of a time-out that never ends in a test


def patiently(function, *arguments, **parameters):
    """Repeats a call of SQS while it gets status 503, as clients do."""
    def answered():
        try:
            return [function(*arguments, **parameters)]
        except Refused as error:
            if error.status != 503:
                raise

    return until("another answer than 503", answered)[0]


def bodies(messages):
    return [message.Body for message in messages]


def stop(gateway, number=signal.SIGKILL):
    gateway.process.send_signal(number)
    gateway.process.wait(PATIENCE)


class Web:
    """A client of a stint-web."""

    def __init__(self, port, process, token=None):
        self.port, self.process = port, process
        self.headers = {"Authorization": f"Bearer {token}"} if token else {"X-Stint": "1"}

    def using(self, key):
        return Web(self.port, self.process, key[1])

    def call(self, path, body="", method="POST"):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE)
        try:
            connection.request(method, f"/api/{path}", body, self.headers)
            answer = connection.getresponse()
            return types.SimpleNamespace(status=answer.status, text=answer.read().decode(),
                                         receipt=answer.getheader("Stint-Receipt"))
        finally:
            connection.close()

    def post(self, path, body="", *statuses):
        """Repeats a call while it gets status 503, and expects one of some statuses, or 204."""
        answer = until("another answer than 503",
                       lambda: (found := self.call(path, body)).status != 503 and found)
        assert answer.status in (statuses or [204]), f"{path}: {answer}"
        return answer

    def push(self, group, payload):
        return self.post(f"push/{group}?backoff=1ms", payload, 202)

    def take(self, group, seconds=LONG):
        return self.post(f"take/{group}?wait={PATIENCE}s&lease={seconds}s", "", 200)


class Gateways(unittest.TestCase):
    def setUp(self):
        self.scene = Scene()
        self.scene.environment["XDG_STATE_HOME"] = self.scene.home
        self.addCleanup(self.scene.close)

    def web(self):
        process = self.scene.start("stint-web", "--listen", "127.0.0.1:0")
        found = until("stint-web listens",
                      lambda: re.search(r"http://127.0.0.1:(\d+)", said(process)), process)
        return Web(int(found[1]), process)

    def collect(self, queue, count, **parameters):
        """Receives a number of messages, in as many calls as that takes."""
        messages = []

        def has_all():
            messages.extend(patiently(queue.receive, min(10, count - len(messages)), 1,
                                      **{"VisibilityTimeout": LONG, **parameters}))
            return len(messages) == count

        until(f"{count} messages of {queue.name} arrive", has_all)
        return messages

    def assert_nothing_visible(self, queue):
        self.assertEqual(bodies(patiently(queue.receive, wait=1)), [])
