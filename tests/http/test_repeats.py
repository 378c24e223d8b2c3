"""Repeated pushes with the header Idempotency-Key, and pushes that are accepted in part."""
#  SPDX-License-Identifier: MPL-2.0
import json
import signal

from scene import LOCAL, Scene

DIFFERS = "Stint-Body-Differs"


def lines(count, size=1):
    return "".join(json.dumps({"payload": str(at).ljust(size)}) + "\n" for at in range(count))


class Repeats(Scene):
    def once(self, path, body, status=202):
        return self.post(path, body, status, headers={**LOCAL, "Idempotency-Key": self.id()})

    def listed(self, *words):
        return [json.loads(line) for line in self.stint("--json", *words).splitlines()]

    def pushed(self, group):
        return next(row["pushed"] for row in self.listed("group") if row["group"] == group)

    def test_the_first_tasks_come_back_whatever_became_of_batch_and_group(self):
        def again():
            answer = self.once("push-lines/fate?batch=b", lines(2))
            self.assertEqual(answer.json(), {**first, "existed": 2})
            self.assertNotIn(DIFFERS, answer.headers)

        first = self.once("push-lines/fate?batch=b", lines(2)).json()
        for command in "group set fate max_tasks=1", "group drain fate", "batch seal fate/b":
            self.stint(*command.split())
            again()
        self.stint("cancel", *first["tasks"])
        self.stint("drop", *first["tasks"])
        self.end(self.web, signal.SIGTERM)
        self.end(self.broker)
        self.start_brokers()
        self.start_web()
        again()
        self.assertEqual(self.once("push-lines/fate?batch=other", lines(2)).json()["batch"],
                         first["batch"])
        self.assertEqual((self.pushed("fate"), len(self.listed("batch", "list", "fate"))), (2, 1))

    def test_another_body_gets_all_first_tasks_and_a_header(self):
        first = self.once("push-lines/other", lines(5000)).json()["tasks"]
        for body in lines(0), lines(1), lines(9000):
            answer = self.once("push-lines/other", body)
            self.assertEqual((answer.json()["tasks"], answer.headers[DIFFERS]), (first, "1"))
        answer = self.once("push/other", "x")
        self.assertEqual((answer.json()["task"], answer.headers[DIFFERS]), (first[0], "1"))
        self.assertEqual(self.pushed("other"), 5000)

    def test_429_means_that_the_request_has_added_no_task(self):
        body = lines(2000, 2000)
        self.stint("group", "set", "part", "max_bytes=3M")
        answer = self.once("push-lines/part", body, 409)
        some = answer.json()["tasks"]
        self.assertNotIn("Retry-After", answer.headers)
        self.assertEqual(self.once("push-lines/part", body, 429).json()["tasks"], some)
        self.assertTrue(0 < len(some) == self.pushed("part"))
        self.stint("group", "set", "part", "max_bytes=1G")
        rest = self.once("push-lines/part?meta.longer=" + "x" * 900, body).json()
        self.assertEqual((rest["tasks"][:len(some)], rest["existed"]), (some, len(some)))
        self.assertEqual((len(set(rest["tasks"])), self.pushed("part")), (2000, 2000))
