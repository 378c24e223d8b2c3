"""A client of tests/e2e/e2e_languages.sh: runs random tasks, and checks how each one ends.

usage: any_client.py SEED CALLS GROUP...        SPDX-License-Identifier: MPL-2.0
"""

import os
import random
import sys

import stint
from gate import pass_gate

#  How often each kind of task is pushed, and whether it succeeds: see any_worker.py
KINDS = {"plain": 40, "slow": 5, "once": 8, "later": 5, "busy": 1, "fork": 3, "large": 2,
         "raise": 3, "refuse": 3, "number": 3}
FAIL = {"raise", "refuse", "number"}
TIMEOUT = int(os.environ["TEST_TIMEOUT"])
TERMS = {"attempts": 3, "backoff": 10, "backoff_max": 50, "timeout": TIMEOUT}


class Mistake(Exception):
    """The client got another answer than its task says."""


class Player:
    def __init__(self, seed, groups):
        self.chance, self.groups, self.number = random.Random(seed), groups, 0
        self.client, self.checked = stint.Client(timeout=TIMEOUT), 0

    def payload(self):
        self.number += 1
        kind = self.chance.choices(list(KINDS), list(KINDS.values()))[0]
        size = self.chance.choice([0, 10, 1000, 100_000])
        body = f"{kind} {self.number} {'x' * self.chance.randint(0, size)}"
        return body if self.chance.random() < 0.5 else body.encode()

    def judge(self, payload, result):
        """Compares the end of a task with its payload."""
        body = payload if isinstance(payload, str) else payload.decode()
        kind, number, _ = body.split(" ", 2)
        state = "dead" if kind in FAIL else "done"
        right = f"{number} {len(body)}"
        said = result[:1000].decode(errors="replace")
        told = right in said or kind == "number" and "TypeError" in said
        if result.state != state or not told:
            raise Mistake(f"{body[:40]} is {result.state}: {said[:200]}")
        self.checked += 1

    def single(self, group):
        payload = self.payload()
        task = self.client.push(group, payload, **TERMS)
        try:
            result = self.client.wait(task, timeout=TIMEOUT)
        except stint.Failed as failed:
            result, = failed.results
        self.judge(payload, result)

    def several(self, group):
        payloads = [self.payload() for _ in range(self.chance.randint(1, 200))]
        places = set()
        ordered = self.chance.random() < 0.5
        try:
            for result in self.client.map(group, iter(payloads), ordered, **TERMS):
                if ordered and places and result.place <= max(places):
                    raise Mistake(f"place {result.place} comes after {max(places)}")
                self.judge(payloads[result.place - 1], result)
                places.add(result.place)
        except stint.Failed as failed:
            for result in failed.results:
                self.judge(payloads[result.place - 1], result)
                places.add(result.place)
        if places != set(range(1, len(payloads) + 1)):
            raise Mistake(f"{len(payloads)} tasks have {len(places)} ends")

    def unfit(self, group):
        """A value that is no payload is refused at once."""
        for value in (self.number, 1.5, {"a": 1}, [1], object()):
            try:
                self.client.push(group, value)
            except TypeError:
                continue
            raise Mistake(f"{value!r} was pushed")

    def forked(self, group):
        """A child may use the client of its parent, or is told that it cannot."""
        child = os.fork()
        if child == 0:
            code = 1
            try:
                self.single(group)
                code = 0
            except stint.Error as error:
                code = 0 if "fork" in str(error) else 1
            finally:
                os._exit(code)
        self.single(group)
        if os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) != 0:
            raise Mistake("a child of fork can neither use the client nor is told why")

    def play(self, calls):
        ways = [self.single, self.several, self.several, self.unfit, self.forked]
        self.chance.shuffle(ways)
        for call in range(calls):
            pass_gate()
            ways[call % len(ways)](self.chance.choice(self.groups))


if __name__ == "__main__":
    player = Player(int(sys.argv[1]), sys.argv[3:])
    player.play(int(sys.argv[2]))
    print(f"checked={player.checked}")
