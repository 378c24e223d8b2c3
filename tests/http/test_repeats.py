"""Repeated pushes with the header Idempotency-Key, and pushes that are accepted in part."""
#  SPDX-License-Identifier: MPL-2.0
import json
import signal

from scene import LOCAL, Keyed, Scene

DIFFERS = "Stint-Body-Differs"


def lines(count, size=1):
    return "".join(json.dumps({"payload": str(at).ljust(size)}) + "\n" for at in range(count))


def unique_lines(count: int, **fields: object) -> str:
    return "".join(json.dumps({"payload": str(at), "unique": f"u{at}", **fields}) + "\n"
                   for at in range(count))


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

    def test_429_means_that_the_request_can_be_repeated(self):
        body = lines(2000, 2000)
        self.stint("group", "set", "part", "max_bytes=3M")
        answer = self.once("push-lines/part", body, 429)
        some = answer.json()["tasks"]
        self.assertEqual(answer.headers["Retry-After"], "1")
        self.assertEqual(self.once("push-lines/part", body, 429).json()["tasks"], some)
        self.assertTrue(0 < len(some) == self.pushed("part"))
        self.stint("group", "set", "part", "max_bytes=1G")
        rest = self.once("push-lines/part?meta.longer=" + "x" * 900, body).json()
        self.assertEqual((rest["tasks"][:len(some)], rest["existed"]), (some, len(some)))
        self.assertEqual((len(set(rest["tasks"])), self.pushed("part")), (2000, 2000))


class Backpressure(Keyed):
    """Requests that meet a limit after a part of them has taken effect."""

    def work(self, group: str) -> list[int]:
        """Completes and deletes the ready tasks of a group, and returns their payloads."""
        tasks = self.post(f"take-lines/{group}?count=1000&lease=1h", status=None).lines()
        for task in tasks:
            self.post(f"done/{task['receipt']}")
            self.post(f"drop/{task['task']}", status=200)
        return [int(task["payload"]) for task in tasks]

    def repeat(self, group: str, body: str, headers: dict[str, str], query: str = "") -> None:
        """Pushes seven lines where three fit. The accepted ones end before each repetition."""
        ran, tasks = [], []
        for status, count in (429, 3), (429, 6), (202, 7):
            answer = self.post(f"push-lines/{group}?{query}", body, status, headers=headers)
            self.assertEqual(answer.headers["Retry-After"], "1" if status == 429 else None)
            self.assertEqual(answer.json()["tasks"][:len(tasks)], tasks)
            tasks = answer.json()["tasks"]
            self.assertEqual(len(set(tasks)), count)
            ran += self.work(group)
        self.assertEqual(ran, list(range(7)))
        self.assertEqual(self.post(f"push-lines/{group}?{query}", body, 202,
                                   headers=headers).json(), {"tasks": tasks, "existed": 7})

    def test_a_safe_repetition_pushes_the_rest_at_each_limit(self) -> None:
        ways = [(lines(7), {"Idempotency-Key": "k"}, ""),
                (unique_lines(7, unique_for_ms=60_000), {}, ""),
                (unique_lines(7), {}, "unique_for=1h&unique_then=first")]
        for at, (body, key, query) in enumerate(ways):
            for limit in "max_tasks", "key_tasks":
                with self.subTest(limit=limit, way=at):
                    self.stint("group", "set", f"{limit}{at}", f"{limit}=3")
                    self.repeat(f"{limit}{at}", body, {**LOCAL, **key}, f"key=a&{query}")
            with self.subTest(limit="quota", way=at):
                caller = self.key(f"quota{at}", "--push", f"quota{at}", "--max-tasks", "3")
                self.repeat(f"quota{at}", body, {**caller["headers"], **key}, query)

    def test_lines_with_a_key_use_the_room_beside_a_task_that_stays(self) -> None:
        self.stint("group", "set", "beside", "max_tasks=8")
        for _ in range(5):
            self.push("beside?delay=1h")
        self.repeat("beside", lines(7), {**LOCAL, "Idempotency-Key": "k"})

    def test_a_repetition_that_could_add_or_replace_a_task_is_not_invited(self) -> None:
        key = {"Idempotency-Key": "k"}
        for at, (body, headers, query) in enumerate([
                (unique_lines(3), {}, ""),
                (unique_lines(3, unique_for_ms=59_999), {}, ""),
                (unique_lines(3), {}, "unique_for=1h&unique_then=replace"),
                (unique_lines(3), {}, "unique_for=1h&unique_then=refuse"),
                (unique_lines(3), {}, "unique_then=follow"),
                (lines(1) + unique_lines(2, unique_for_ms=60_000), {}, ""),
                (unique_lines(2, unique_for_ms=60_000) + lines(1), {}, ""),
                (lines(3), key, "unique_for=1s")]):
            with self.subTest(at):
                self.stint("group", "set", f"unsafe{at}", "max_tasks=2")
                answer = self.post(f"push-lines/unsafe{at}?{query}", body, 409,
                                   headers={**LOCAL, **headers})
                self.assertEqual(len(answer.json()["tasks"]), 2)
                self.assertNotIn("Retry-After", answer.headers)

    def test_a_key_does_not_push_the_lines_before_an_invalid_one(self) -> None:
        body = lines(3) + '{"payload":"x","after":[999999]}'
        answer = self.post("push-lines/invalid", body, 409,
                           headers={**LOCAL, "Idempotency-Key": "k"})
        self.assertEqual(answer.json()["tasks"], [])

    def test_a_repeated_retry_all_retries_the_rest(self) -> None:
        caller = self.key("again", "--push", "again", "--max-tasks", "2")
        for at in range(3):
            self.push("again", str(at), **caller)
            self.post(f"fail/{self.take('again').receipt}?final=yes")
        self.post("retry-all/again", status=429, **caller)
        self.assertEqual(self.work("again"), [0, 1])
        self.assertEqual(self.post("retry-all/again", status=200, **caller).json()["changed"], 1)
        self.assertEqual(self.work("again"), [2])
