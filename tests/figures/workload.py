"""A random workload, and a model of the figures that it must lead to."""
#  SPDX-License-Identifier: MPL-2.0
#
#  The model follows from what was pushed and ordered. It takes nothing but the ids of tasks from
#  the broker, and its figures have the names of `stint --json`.
import random
from collections import Counter
from dataclasses import dataclass, field
from typing import Any, Optional

import stint

Rows = dict[Any, dict[str, Any]]  # figures, by the name of a group, task, worker, batch or reason

#  The program of all workers. A payload is a verb, a number of attempts that fail first, and the
#  error of these attempts.
PROGRAM = """read -r verb failures error
[ "$STINT_ATTEMPT" -gt "$failures" ] || {
    [ "$verb" != pause ] || stint -q --timeout 1h group pause "$STINT_GROUP"
    echo "$error" >&2
    case $verb in refuse) exit 65;; defer) exit 75;; *) exit 1;; esac
}
[ "$verb" != gate ] || exec flock --shared "$GATE" true"""

STATES = ("delayed", "blocked", "ready", "running", "done", "dead", "cancelled")
COUNTERS = ("pushed", "finished", "failed", "retried", "cancellations", "reactivated")
ERRORS = ("no route to host #", "row # is locked", "quota exceeded", "bad checksum in block #")
NEVER = {"backoff": "1d", "backoff_max": "1d"}
AT_ONCE = {"backoff": "1ms", "backoff_max": "1ms"}

#  Two workers share the group "mail". All slots for "video" are taken by tasks that wait at the
#  gate. The group "scans" is paused by one of its tasks, and "orphans" has no worker.
WORKERS = {"alpha": ("hooks", "mail"), "beta": ("mail", "scans"), "gamma": ("video",)}
SERVED = ("hooks", "mail", "scans", "video")
GROUPS = (*SERVED, "orphans")


@dataclass
class Task:
    group: str
    state: str
    attempts: int
    batch: Optional[str]
    reason: Optional[str] = None  # of the last attempt, if the task is dead or retrying
    error: Optional[str] = None  # the same with its number
    dropped: bool = False

    @property
    def retrying(self) -> bool:
        return self.reason is not None and self.state in ("delayed", "ready")


@dataclass
class Model:
    slots: dict[str, int]
    tasks: dict[int, Task] = field(default_factory=dict)
    counters: Counter[tuple[str, str]] = field(default_factory=Counter)  # by group and name
    sealed: dict[str, bool] = field(default_factory=dict)  # by GROUP/NAME

    def kept(self) -> dict[int, Task]:
        return {number: task for number, task in self.tasks.items() if not task.dropped}

    def task_rows(self) -> Rows:
        return {number: {"group": task.group, "state": task.state, "attempts": task.attempts,
                         "word": "retrying" if task.retrying else task.state,
                         "retrying": int(task.retrying),
                         "last_error": task.error if task.retrying else ""}
                for number, task in self.kept().items()}

    def group_rows(self) -> Rows:
        rows = {}
        for group in GROUPS:
            tasks = [task for task in self.kept().values() if task.group == group]
            workers = [name for name, groups in WORKERS.items() if group in groups]
            row = {state: sum(task.state == state for task in tasks) for state in STATES}
            row |= {name: self.counters[group, name] for name in COUNTERS}
            rows[group] = row | {
                "retrying": sum(task.retrying for task in tasks), "workers": len(workers),
                "slots": sum(self.slots[name] for name in workers),
                "failed_attempts": row["failed"] + row["retried"]}
        return rows

    def total_rows(self) -> Rows:
        totals: Counter[str] = Counter()
        for row in self.group_rows().values():
            totals.update(row)
        return {"all": {**totals, "workers": len(WORKERS), "slots": sum(self.slots.values())}}

    def worker_rows(self) -> Rows:
        return {name: {"groups": sorted(groups), "slots": self.slots[name], "held": sum(
            task.state == "running" and task.group in groups for task in self.tasks.values())}
            for name, groups in WORKERS.items()}

    def failure_rows(self) -> Rows:
        counts = Counter((task.group, task.reason, task.retrying)
                         for task in self.kept().values() if task.reason)
        return {key: {"count": 0 if key[2] else count, "retrying": count if key[2] else 0}
                for key, count in counts.items()}

    def batch_rows(self) -> Rows:
        rows = {}
        for name, sealed in self.sealed.items():
            states = Counter(task.state for task in self.tasks.values() if task.batch == name)
            pushed = sum(states.values())
            ended = states["done"] + states["dead"] + states["cancelled"]
            rows[name] = {state: states[state] for state in STATES} | {
                "pushed": pushed, "sealed": int(sealed), "percent": 100 * ended // pushed,
                "word": "open" if not sealed else "sealed" if ended < pushed else "complete"}
        return rows


class Workload:
    """Pushes tasks and gives orders. After each public method, the broker must come to rest in the
    state of the model, before the next one is called."""

    def __init__(self, client: stint.Client, seed: int) -> None:
        self._client = client
        self._random = random.Random(seed)
        self._revived: list[int] = []  # dead tasks that succeed when they are retried
        self._gated: list[int] = []
        self.model = Model({name: self._random.randint(2, 5) for name in WORKERS})

    def _push(self, group: str, state: str, verb: str = "run", failures: int = 0,
              batch: Optional[str] = None, **options: Any) -> int:
        """Pushes a task that comes to rest in a state, after so many failed attempts."""
        reason = self._random.choice(ERRORS)
        error = reason.replace("#", str(self._random.randrange(1000)))
        batch = batch or self._random.choice([None, None, "early", "late"])
        number = self._client.push(group, f"{verb} {failures} {error}\n",
                                   **options, **{"batch": batch} if batch else {})
        failures *= verb != "defer"  # a deferral does not count as an attempt
        task = Task(group, state, failures + (state in ("done", "running")),
                    batch and f"{group}/{batch}")
        self.model.tasks[number] = task
        if task.batch:
            self.model.sealed[task.batch] = False
        if failures and state != "done":
            code = f"exit {65 if verb == 'refuse' else 1}: "
            task.reason, task.error = code + reason, code + error
        self._count(group, pushed=1, finished=state == "done", failed=state == "dead",
                    retried=failures - (state == "dead"))
        return number

    def _count(self, group: str, **counts: int) -> None:
        self.model.counters.update({(group, name): int(count) for name, count in counts.items()})

    def _some(self, least: int = 1, most: int = 4) -> range:
        return range(self._random.randint(least, most))

    def _cancel(self, number: int) -> None:
        self._client.cancel(number)
        task = self.model.tasks[number]
        task.state, task.reason = "cancelled", None
        self._count(task.group, cancellations=1)

    def _in_state(self, state: str) -> list[int]:
        return [number for number, task in self.model.kept().items() if task.state == state]

    def begin(self) -> None:
        """Pushes tasks with all outcomes. They are short, so that the workers begin to prefetch."""
        for group in SERVED:
            for _ in self._some(5, 15):
                self._push(group, "done", failures=self._random.choice([0, 0, 1, 2]), **AT_ONCE)
            for _ in self._some():
                self._push(group, "dead", "refuse", 1)
            for _ in self._some():
                attempts = self._random.randint(1, 3)
                self._push(group, "dead", failures=attempts, attempts=attempts, **AT_ONCE)
            for _ in self._some(2, 6):
                self._push(group, "delayed", failures=1, **NEVER)
            for _ in self._some():
                self._push(group, "delayed", "defer", 1, **NEVER)
        for group in GROUPS:
            delayed = [self._push(group, "delayed", delay="1d") for _ in self._some()]
            for _ in self._some():
                self._push(group, "blocked", after=[self._random.choice(delayed)])
            for _ in self._some():
                self._cancel(self._push(group, "delayed", delay="1d"))
        for _ in self._some(3, 9):
            self._push("orphans", "ready")
        self._push("mail", "done", batch="whole")
        self._push("mail", "dead", "refuse", 1, batch="whole")
        self._push("scans", "done", batch="again")
        self._revived = [self._push(group, "dead", "refuse", 1, batch="again")
                         for group in ("hooks", "scans")]

    def hold_up(self) -> None:
        """Takes all slots for "video", pauses "scans", and seals batches."""
        slots = self.model.slots["gamma"]
        self._gated = [self._push("video", "running" if at < slots else "ready", "gate")
                       for at in self._some(slots + 1, 3 * slots)]
        self._push("scans", "ready", "pause", 1, **AT_ONCE)
        for name in self.model.sealed:
            if not name.endswith("/early"):
                self._client.batch.seal(name)
                self.model.sealed[name] = True
        self._client.batch.pause("mail/whole")  # which is complete, and must be shown so

    def repair(self) -> None:
        """Retries, cancels and deletes tasks, as an operator does."""
        for number in self._revived:
            self._client.retry(number)
            task = self.model.tasks[number]
            runs = task.group != "scans"
            task.state, task.reason = "done" if runs else "ready", None
            task.attempts += runs
            self._count(task.group, reactivated=1, finished=runs)
        retrying = [number for number in self._in_state("delayed")
                    if self.model.tasks[number].retrying]
        for number in self._random.sample(retrying, 2):
            self._cancel(number)
        for state in "done", "dead":
            loose = [number for number in self._in_state(state) if number not in self._revived]
            for number in self._random.sample(loose, 3):
                self._client.drop(number)
                self.model.tasks[number].dropped = True

    def pass_gate(self) -> None:
        """Follows the tasks that succeed when the gate is opened."""
        for number in self._gated:
            task = self.model.tasks[number]
            task.state, task.attempts = "done", 1
            self._count(task.group, finished=1)
