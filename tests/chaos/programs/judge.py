"""Generates programs with steps, has each killed at every point, and judges their effects.

A program is a tree of nodes [kind, name, children...], which the handlers beside this file run.
They append "ATTEMPT ran NAME" to the task's ledger for each effect, and "ATTEMPT got NAME" when a
step has returned. A task kills its own process once, when its ledger has a given length.

The step of a `catch` fails and succeeds in turns, and both sides of a `race` end before the task
does. So a later attempt takes the other branch unless the outcome was recorded. A `first` is
a step that wins against children and a time.
"""
#  SPDX-License-Identifier: MPL-2.0
import itertools
import json
import os
import random
import re
import sys
from pathlib import Path

import stint

GROUPS = ("threads", "asyncio", "node", "shell")
KINDS = ["fork", "group", "catch", "race", "children", "sleep"]


def generate(rng):
    """Returns a program that has each kind of node, and one of them twice."""
    names = (f"s{number}" for number in itertools.count())

    def sequence(kinds):
        nodes = [[rng.choice(["step", "step", "first"]), next(names)]]
        while kinds:
            kind, *kinds = kinds
            node = [kind, next(names)]
            if kind not in ("children", "sleep"):
                count = rng.randint(0, len(kinds))
                inner, kinds = kinds[:count], kinds[count:]
                arms = (inner, inner) if kind in ("catch", "race") else (inner[::2], inner[1::2])
                node += [sequence(arm) for arm in arms]
            nodes.append(node)
        return ["sequence", "", *nodes]

    kinds = [*KINDS, rng.choice(KINDS)]
    rng.shuffle(kinds)
    return [*sequence(kinds), ["sleep", "rest"], ["step", "last"]]


def to_shell(node):
    kind, name, *children = node
    parts = [to_shell(child) for child in children]
    if kind == "sequence":
        return "\n".join(parts)
    if kind in ("fork", "group"):
        return f"( ( {parts[0]} ) & ( {parts[1]} ) & wait )"
    if children:
        return f"if do_{kind} {name}; then {parts[0]}; else {parts[1]}; fi"
    return f"do_{kind} {name}"


class Ledger:
    """The effects of one task."""

    def __init__(self, path):
        self.lines = [line.split() for line in Path(path).read_text().splitlines()]
        mark = Path(f"{path}.killed")
        self.killed = os.readlink(mark) if mark.is_symlink() else None
        self.unexplained = {name for _, verb, name in self.lines if verb == "ran"}

    def find(self, verb, name):
        return [at for at, line in enumerate(self.lines) if line[1:] == [verb, name]]

    def effect(self, name, after):
        """Checks the runs of a step, and returns the position of the last one."""
        runs = self.find("ran", name)
        assert runs, f"{name} has not run"
        assert runs[0] > after, f"{name} has run before an earlier step had ended"
        assert len(runs) == 1 or (len(runs) == 2 and self.lines[runs[0]][0] == self.killed), (
            f"{name} has run again without having been killed")
        assert all(at > runs[-1] for at in self.find("got", name)), f"{name} ran after its record"
        self.unexplained.remove(name)
        return runs[-1]

    def walk(self, node, after):
        """Follows the one run without a crash that could have had these effects."""
        kind, name, *children = node
        if kind in ("step", "catch", "first"):
            after = self.effect(name, after)
        if kind == "catch":
            children = [children[(len(self.find("ran", name)) + int(name[1:])) % 2]]
        elif kind == "race":
            children = [children[0 if self.find("ran", children[0][2][1]) else 1]]
        elif kind == "children":
            return max(self.effect(name + suffix, after) for suffix in "ab")
        elif kind in ("fork", "group"):
            return max(self.walk(child, after) for child in children)
        for child in children:
            after = self.walk(child, after)
        return after


def run(client, cases):
    """Runs and judges cases of (group, number, program, point), and returns their ledgers."""
    paths = [f"{group}.{number}.{point}" for group, number, _, point in cases]
    tasks = []
    for path, (group, _, program, point) in zip(paths, cases):
        payload = (f"LEDGER={path} POINT={point}\n{to_shell(program)}" if group == "shell"
                   else json.dumps([path, point, program]))
        tasks.append(client.push(group, payload, attempts=2, backoff="10ms"))
    ledgers = []
    for task, path, (_, _, program, _) in zip(tasks, paths, cases):
        try:
            result = client.wait(task, timeout=float(os.environ["TEST_TIMEOUT"]))
            assert result.state == "done", bytes(result)
            ledgers.append(Ledger(path))
            ledgers[-1].walk(program, -1)
            assert not ledgers[-1].unexplained, f"another branch ran {ledgers[-1].unexplained}"
        except (AssertionError, stint.Error) as error:
            sys.exit(f"{json.dumps(program)}\n{Path(path).read_text()}task {task}, {path}: {error}")
    return ledgers


def main(seed, count):
    rng = random.Random(seed)
    programs = [generate(rng) for _ in range(count)]
    groups = [group for group in GROUPS if re.search(os.environ.get("ONLY", ""), group)]
    with stint.Client(timeout=float(os.environ["TEST_TIMEOUT"])) as client:
        whole = [(group, *program, 0) for program in enumerate(programs) for group in groups]
        cases = [(*case[:3], point + 1) for case, ledger in zip(whole, run(client, whole))
                 for point in range(len(ledger.lines))]
        kills = sum(ledger.killed is not None for ledger in run(client, cases))
    assert kills > 0
    print(f"{count} programs in {len(groups)} forms, {kills} kills:"
          " all effects were possible without a crash")


main(*map(int, sys.argv[1:]))
