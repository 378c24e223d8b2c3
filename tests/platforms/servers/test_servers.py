"""The applications of the page on web applications, in real servers."""
#  SPDX-License-Identifier: MPL-2.0
import concurrent.futures
import http.client
import itertools
import json
import pathlib
import re
import signal
import socket
import sys
import unittest

import scene
from scene import TIMEOUT, until

PAGE = pathlib.Path(__file__).resolve().parents[3] / "common" / "docs" / "web-applications.md"
BROWSERS = 8

#  A server that preloads this module has used the connection before it forks
USED = """
import jobs
for _ in range(20):
    jobs.digest.push()
from web import web
"""


def listens(port):
    with socket.socket() as probe:
        return not probe.connect_ex(("127.0.0.1", port))


class Servers(scene.Scene):

    heartbeat, liveness = "1s", 3

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for text, name in re.findall(r"(?s)```python\n(# (\w+\.py)\n.*?)```", PAGE.read_text()):
            (cls.home / name).write_text(text.replace('timeout="5s"', 'timeout="1s"'))
        (cls.home / "used.py").write_text(USED)
        cls.addClassCleanup(cls.end, cls.start(sys.executable, "-m", "stint", "jobs", "--slots", 4))

    def browse(self, port):
        """Sends requests until the end of the test. One without an answer raises an exception."""
        while not self.is_over:
            user = next(self.users)
            connection = http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT)
            connection.request("POST", f"/users/{user}/welcome")
            with connection.getresponse() as answer:
                if answer.status == 202:
                    self.accepted[user] = json.load(answer)["task"]
                else:
                    self.failed.append(answer.status)
            connection.close()

    def await_pushes(self):
        goal = len(self.accepted) + 200
        until("requests are accepted", lambda: len(self.accepted) >= goal)

    def check(self, command):
        listener = socket.create_server(("127.0.0.1", 0), backlog=128)
        port = listener.getsockname()[1]
        listener.close()
        server = self.start(*command.format(port=port).split())
        self.addCleanup(self.end, server, signal.SIGINT)
        until("the server listens", lambda: listens(port))
        self.users, self.accepted, self.failed, self.is_over = itertools.count(), {}, [], False
        with concurrent.futures.ThreadPoolExecutor(BROWSERS) as pool:
            browsers = [pool.submit(self.browse, port) for _ in range(BROWSERS)]
            try:
                for is_long in False, True, False:
                    self.await_pushes()
                    self.end(self.broker, signal.SIGKILL)
                    goal = len(self.failed) + BROWSERS * is_long
                    until("requests end without a broker", lambda: len(self.failed) >= goal)
                    self.start_broker()
                self.await_pushes()
            finally:
                self.is_over = True
            for browser in browsers:
                browser.result()
        self.assertEqual(set(self.failed), {500})
        for user, task in self.accepted.items():
            self.assertEqual(self.client.wait(task, timeout=TIMEOUT).value, f"welcomed user {user}")
        print(f"{len(self.accepted)} accepted, {len(self.failed)} timed out: ", end="", flush=True)

    def test_gunicorn_with_processes(self):
        self.check("gunicorn -b 127.0.0.1:{port} -w 4 web:web")

    def test_gunicorn_with_threads_and_preload(self):
        self.check("gunicorn -b 127.0.0.1:{port} -w 2 --threads 4 --preload used:web")

    def test_gunicorn_with_gevent(self):
        self.check("gunicorn -b 127.0.0.1:{port} -w 2 -k gevent web:web")

    def test_gunicorn_with_gevent_and_preload(self):
        self.check("gunicorn -b 127.0.0.1:{port} -w 2 -k gevent --preload used:web")

    def test_uwsgi_which_forks_in_c(self):
        self.check("uwsgi --http-socket 127.0.0.1:{port} --master --processes 2 --threads 4"
                   " --module used:web --disable-logging")

    def test_uvicorn(self):
        self.check("uvicorn --port {port} --workers 2 --no-access-log api:api")


if __name__ == "__main__":
    unittest.main()
