"""All front ends decide by the causes of errors: a broker with scrambled texts changes nothing."""
#  SPDX-License-Identifier: MPL-2.0
import concurrent.futures
import json
import subprocess
import unittest

from front_ends import OLD_BROKER, Bytes, FrontEnds
from scene import BIN, STINT, TIMEOUT, until

import stint

STINT_ERR_FULL = -2
CAUSES = ["", *(value for name, value in vars(stint.Cause).items() if name.isupper())]


class Causes(FrontEnds):
    program = OLD_BROKER or FrontEnds.program
    configuration = "limits\n    schedules = 1\n"
    replaced = b"replaced by task"

    def push_in_c(self, group):
        status = self.library.stint_client_push(self.c_client, group.encode(), Bytes(b"x", 1), None)
        return status, CAUSES[self.library.stint_client_cause(self.c_client)]

    def error_of_http(self, path, body=b"x"):
        status, answer = self.http(path, body)
        return status, json.loads(answer).get("cause")

    def refusal_in_node(self, expression):
        said = self.node(expression)
        return said.get("name"), said.get("causeCode")

    def test_a_group_that_drains_is_refused_at_once(self):
        self.command("group", "set", "closed", "max_tasks=9")
        self.command("group", "drain", "closed")
        self.assertEqual(self.command("push", "closed", "x"),
                         (75, "", "details: stint status      resume: stint group resume GROUP"))
        self.assertEqual(json.loads(self.command("--json", "push", "closed", "x")[2])["cause"],
                         "group_draining")
        self.assertEqual(self.push_in_c("closed"), (STINT_ERR_FULL, "group_draining"))
        with self.assertRaises(stint.Refused) as caught:
            self.python.push("closed", "x")
        self.assertEqual(caught.exception.cause, stint.Cause.GROUP_DRAINING)
        self.assertEqual(self.refusal_in_node("client.push('closed', 'x')"),
                         ("Refused", "group_draining"))
        self.assertEqual(self.error_of_http("push/closed"), (429, "group_draining"))

    def hint_of_full(self, *words):
        """Returns the hint of a command that waits for room until its time-out."""
        seconds = 0.2
        while (said := self.command("--timeout", f"{seconds * 1000:.0f}ms", *words))[0] != 75:
            seconds *= 2
            self.assertLess(seconds, TIMEOUT, said)
        return said[2]

    def test_each_limit_of_a_group_has_its_hint(self):
        for limit, value in dict(max_tasks=1, max_bytes=99, key_tasks=1, key_bytes=99).items():
            self.command("group", "set", limit, f"{limit}={value}")
            self.python.push(limit, "x" * 60, key="k")
            self.assertEqual(self.hint_of_full("push", limit, "x" * 60, "--key", "k"),
                             f"limits: stint group list      more: stint group set GROUP {limit}=N")
            self.assertEqual(self.error_of_http(f"push/{limit}?key=k", b"x" * 60), (429, limit))
        self.assertEqual(self.push_in_c("max_tasks"), (STINT_ERR_FULL, "max_tasks"))
        until("Node has the cause", lambda: self.refusal_in_node(
            "client.push('max_tasks', 'x', { timeout: 300 })") == ("TimedOut", "max_tasks"))
        until("Python has the cause", lambda: self.cause_of_timeout("max_tasks") == "max_tasks")

    def cause_of_timeout(self, group):
        with stint.Client(timeout=0.3) as client, self.assertRaises(stint.Timeout) as caught:
            client.push(group, "x")
        return caught.exception.cause

    def test_a_full_table_comes_with_its_advice(self):
        advice = "stint schedule remove NAME"
        self.assertEqual(self.command("schedule", "set", "one", "later", "@yearly", "x")[0], 0)
        self.assertIn(advice, self.hint_of_full("schedule", "set", "two", "later", "@yearly", "x"))
        self.times_out(advice, lambda seconds: stint.Client(timeout=seconds).schedule.set(
            "two", "later", "@yearly", "x"))
        until("Node has the advice", lambda: advice in self.node(
            "client.schedule('two').set('later', '@yearly', 'x', { timeout: 300 })")["message"])
        if not OLD_BROKER:  # it has no such alert
            self.assertIn(advice, self.command("--json", "alerts")[1])

    def test_a_retry_from_a_missing_step_is_told_from_that_of_a_missing_task(self):
        self.python.cancel(task := self.python.push("nobody", "x"))
        code, _, hint = self.command("retry", task, "--from", "mail")
        self.assertEqual(code, 65)
        self.assertEqual(hint, f"its steps: stint show {task}")
        with self.assertRaises(stint.Refused) as caught:
            self.python.retry(task, from_step="mail")
        self.assertEqual((caught.exception.code, caught.exception.cause), ("unknown", "no_step"))
        self.assertEqual(self.refusal_in_node(f"client.retry({task}, {{ from: 'mail' }})"),
                         ("Refused", "no_step"))
        self.assertEqual(self.error_of_http(f"retry/{task}?from=mail", b""), (404, "no_step"))

    def test_a_push_that_is_too_large_for_its_group_is_divided(self):
        self.command("group", "set", "small", "max_tasks=3")
        self.serve("small", "return payload")
        words = [str(number) for number in range(12)]
        done = subprocess.run([*STINT, "map", "small"], input="\n".join(words), text=True,
                              capture_output=True, timeout=TIMEOUT)
        self.assertEqual(done.stdout.split(), words, done.stderr)
        self.assertEqual([one.decode() for one in self.python.map("small", words)], words)
        self.assertEqual(self.node(f"""(async (all) => {{
            for await (const one of client.map('small', {words})) all.push(String(one));
            return all; }})([])""".replace("\n", ""))["value"], words)

    def test_a_wait_for_a_key_goes_on_with_the_task_that_replaces_its_own(self):
        def push(payload):
            return self.client.push("index", payload, unique="doc", unique_then="replace")

        first = push("old")
        with concurrent.futures.ThreadPoolExecutor(5) as pool:
            waits = [
                pool.submit(lambda: json.loads(self.command("--json", "wait", "index/doc")[1])),
                pool.submit(lambda: {"result": self.command("result", "index/doc")[1]}),
                pool.submit(lambda: {"result": self.python.wait("index/doc").decode()}),
                pool.submit(lambda: {"result": self.node(
                    "client.wait('index/doc').then(String)").get("value")}),
                pool.submit(lambda: {"result": self.http("result/index/doc?wait=1h")[1].decode()})]
            for version in range(100):  # some of these pushes come while the clients wait
                push(f"version {version}")
            self.serve("index", "return payload")
            self.assertEqual([wait.result()["result"] for wait in waits], ["version 99"] * 5)
        self.assertTrue(self.client.result(first).startswith(self.replaced))


if not OLD_BROKER:
    class Scrambled(Causes):
        program = BIN / "scrambled-broker"
        replaced = b"scrambled"

        def test_the_broker_scrambles_its_refusals(self):
            with self.assertRaisesRegex(stint.Refused, "^scrambled$"):
                self.python.show(987654321)


if __name__ == "__main__":
    unittest.main()
