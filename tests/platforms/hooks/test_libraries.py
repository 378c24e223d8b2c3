"""Runs the examples of common/docs/hooks.md in workers of both languages; see ../hooks.sh."""
#  SPDX-License-Identifier: MPL-2.0
import gzip
import http.server
import itertools
import json
import pathlib
import re
import shutil
import signal
import sys
import threading
import unittest

import psycopg

import scene
import stint
from scene import TIMEOUT

HERE = pathlib.Path(__file__).resolve().parent
PAGE = HERE.parents[2] / "common" / "docs" / "hooks.md"
PROGRAMS = {"python": (sys.executable, "worker.py"), "node": ("node", "worker.mjs")}
ORDER = """request
  send GROUP
    process GROUP failed
      step charge
        query
      step mail failed
    process GROUP
      step mail
"""
TRACE, SPAN = "0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"


def draw(spans, parent=None, indent=""):
    """Returns the spans below a parent as a tree, in the order of their ends."""
    return "".join(
        f"{indent}{span['name']}{' failed' * span['failed']}"
        f"{' deferred' * ('stint.deferred' in span['attributes'])}\n"
        + draw(spans, span["id"], indent + "  ") for span in spans if span.get("parent") == parent)


class Tracker(http.server.BaseHTTPRequestHandler):
    """Keeps the error events that the clients of Sentry send."""

    protocol_version = "HTTP/1.1"

    def chunks(self):
        while size := int(self.rfile.readline(), 16):
            yield self.rfile.read(size + 2)[:-2]
        self.rfile.readline()

    def do_POST(self):
        size = self.headers["Content-Length"]
        body = self.rfile.read(int(size)) if size else b"".join(self.chunks())
        if self.headers["Content-Encoding"] == "gzip":
            body = gzip.decompress(body)
        self.server.events += [item for item in map(json.loads, body.splitlines())
                               if "exception" in item]
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


class Site(scene.Scene):

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        shutil.copytree(HERE, cls.home, dirs_exist_ok=True)
        for source, name in re.findall(r"(?s)```\w+\n((?:#|//) (\w+\.\w+)\n.*?)```",
                                       PAGE.read_text()):
            (cls.home / name).write_text(source)

    def launch(self, language, recipe, group, way="plain", **variables):
        variables.update(RECIPE=recipe, GROUP=group, WAY=way,
                         NODE_OPTIONS=f"--import ./{recipe}.mjs")
        process = self.start("env", *map("=".join, variables.items()), *PROGRAMS[language])
        self.addCleanup(self.end, process, signal.SIGKILL)
        return process

    def call(self, group, name, *arguments, **options):
        app = stint.App(group, timeout=TIMEOUT)
        self.addCleanup(app.close)
        options = {"attempts": 1, "backoff": "1ms", **options}
        return app.named(name).options(**options).push(*arguments)


class Traces(Site):

    def setUp(self):
        (self.home / "spans").write_text("")

    def check(self, tree, group, root=None):
        """Expects the spans so far to be this tree and one trace, and returns them."""
        def read():
            lines = (self.home / "spans").read_text().split("\n")[:-1]
            return len(lines) >= tree.count("\n") and list(map(json.loads, lines))

        spans = scene.until("all spans have ended", read)
        self.assertEqual(draw(spans, root), tree.replace("GROUP", group))
        self.assertEqual((len(spans), len({span["trace"] for span in spans})),
                         (tree.count("\n"), 1))
        return spans

    def check_order(self, language, way):
        group = f"{language}-{way}"
        self.launch(language, "tracing", group, way)
        self.launch("python", "tracing", group, "request", CALL="order")
        spans = self.check(ORDER, group)
        task = str(self.client.ls(group)[0]["task"])

        def messaging(operation):
            return {"messaging.system": "stint", "messaging.destination.name": group,
                    "messaging.operation.name": operation, "messaging.operation.type": operation,
                    "messaging.message.id": task}

        process = {**messaging("process"), "stint.function": "order"}
        error = {"error.type": "RangeError" if language == "node" else "KeyError"}
        found = [(span["kind"], span["attributes"]) for span in spans]
        for expected in [("PRODUCER", messaging("send")),
                         ("CONSUMER", {**process, "stint.attempt": 1, **error}),
                         ("CONSUMER", {**process, "stint.attempt": 2}),
                         ("INTERNAL", {"stint.step": "mail", **error})]:
            self.assertIn(expected, found)

    def test_a_request_in_python_reaches_a_function_in_node(self):
        self.check_order("node", "plain")

    def test_a_request_in_python_reaches_a_process_in_node(self):
        self.check_order("node", "processes")

    def test_a_request_in_python_reaches_a_thread_in_python(self):
        self.check_order("python", "plain")

    def test_a_request_in_python_reaches_a_coroutine_in_python(self):
        self.check_order("python", "async")

    def test_a_request_in_python_reaches_a_process_in_python(self):
        self.check_order("python", "processes")

    def test_a_renewed_process_in_python_exports_its_batch_of_spans(self):
        self.check_order("python", "renewed")

    def test_a_trace_in_place_is_the_same(self):
        for language in PROGRAMS:
            self.setUp()
            self.assertEqual(self.launch(language, "tracing", "a", "in_place").wait(TIMEOUT), 0)
            self.check(ORDER, "a")

    def test_children_are_in_the_trace_and_a_wait_is_no_failure(self):
        for language in PROGRAMS:
            self.setUp()
            self.launch(language, "tracing", language)
            self.launch("python", "tracing", language, "request", CALL="parent")
            self.check("request\n  send GROUP\n    process GROUP deferred\n"
                       "      step outer deferred\n        send GROUP\n          process GROUP\n"
                       "    process GROUP\n      step outer\n", language)

    def test_a_handler_passes_the_trace_and_its_state_to_the_other_language(self):
        for language in PROGRAMS:
            self.launch(language, "tracing", f"to-{language}")
        for first, second in [("to-node", "to-python"), ("to-python", "to-node")]:
            self.setUp()
            meta = {"traceparent": f"00-{TRACE}-{SPAN}-01", "tracestate": "shop=1"}
            self.call(first, "forward", second, "child", meta=meta)
            spans = self.check(f"process {first}\n  send GROUP\n    process GROUP\n", second, SPAN)
            self.assertEqual({(span["trace"], span["state"]) for span in spans},
                             {(TRACE, "shop=1")})

    def test_a_task_without_a_valid_trace_starts_one(self):
        for language in PROGRAMS:
            group = f"new-{language}"
            self.launch(language, "tracing", group)
            for meta in ({}, {"traceparent": "00-nonsense"}):
                self.setUp()
                self.call(group, "child", meta=meta)
                self.check("process GROUP\n", group)


class Recipes(Site):

    def test_a_tenant_travels_between_the_languages(self):
        for language in PROGRAMS:
            self.launch(language, "tenants", language)
        for first, second in [("node", "python"), ("python", "node")]:
            sent = self.call(first, "forward", second, "tenant", meta={"tenant": first})
            self.assertEqual(self.client.wait(sent.wait(timeout=TIMEOUT), timeout=TIMEOUT).value,
                             first)

    def test_sentry_gets_each_failure_once_with_its_task(self):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Tracker)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        for language, way in itertools.product(PROGRAMS, ("plain", "renewed")):
            group, server.events = f"errors-{language}-{way}", []
            worker = self.launch(language, "errors", group, way,
                                 SENTRY_DSN=f"http://key@127.0.0.1:{server.server_port}/1")
            handles = [self.call(group, "flaky", attempts=2) for _ in range(2)]
            for handle in handles:
                handle.wait(timeout=TIMEOUT)
            scene.until("the events arrive", lambda: len(server.events) >= len(handles))
            self.assertEqual(self.end(worker), 0)  # it sends what is left
            self.assertCountEqual(
                [[str(event.get("tags", {}).get(name)) for name in ("group", "task", "attempt")]
                 for event in server.events], [[group, str(one.task), "1"] for one in handles])
            for event in server.events:
                self.assertIn("no mail server", event["exception"]["values"][0]["value"])

    def check_database(self, language, way):
        group, database = f"{language}_{way}", psycopg.connect(autocommit=True)
        self.addCleanup(database.close)
        worker = self.launch(language, "database", group, way)

        def run(*statements, **options):
            return self.call(group, "sql", *statements, **options).wait(timeout=TIMEOUT)

        run(f"create table {group} (n int)")
        more = range(5)  # than the pool has connections
        self.assertLess(len({run("select pg_backend_pid()")[0][0] for _ in more}), len(more))
        for _ in more:
            with self.assertRaisesRegex(stint.Failed, "division by zero"):
                run("begin", f"insert into {group} values (1)", "select 1 / 0")
        with self.assertRaisesRegex(stint.Failed, "terminating connection"):
            run("select pg_terminate_backend(pg_backend_pid())")
        run("select 1")
        database.execute("select pg_terminate_backend(pid, %s) from pg_stat_activity where"
                         " backend_type = 'client backend' and pid <> pg_backend_pid()",
                         [1000 * TIMEOUT])
        run(f"insert into {group} values (2)", attempts=2)
        self.assertEqual(database.execute(f"select n from {group}").fetchall(), [(2,)])
        self.assertEqual(self.end(worker), 0)

    def test_connections_come_back_after_failures_and_lost_ones_are_replaced(self):
        for language in PROGRAMS:
            for way in ("plain", "processes"):
                with self.subTest(language=language, way=way):
                    self.check_database(language, way)


if __name__ == "__main__":
    unittest.main()
