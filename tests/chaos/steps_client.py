"""Pushes tasks for the programs in examples/steps, and plays the people that they wait for.

SPDX-License-Identifier: MPL-2.0

usage: steps_client.py SEED TASKS

Runs each program in shell and in Python, in turn, and passes the gate of kills.sh after each task.
Tasks that take a minute or have a thousand children are only for runs with thousands of tasks.
Ends when all tasks have succeeded. steps_judge.py explains the log.
"""
import asyncio
import concurrent.futures
import contextlib
import fcntl
import itertools
import os
import pathlib
import random
import sys
import time

import stint
from gate import pass_gate
from steps_judge import DAY, USES, read

TOGETHER = 30  # tasks


class Task:
    """A task, with the people who look after it."""

    def __init__(self, client, name, group):
        self.client, self.name, self.group, self.number = client, name, group, 0
        self.chance = random.Random(f"{sys.argv[1]} {name}")
        self.log = pathlib.Path("logs", name)

    def note(self, *words, task=0):
        with self.log.open("a") as log:
            log.write(" ".join(map(str, (time.time(), task or self.number, 0, *words))) + "\n")

    async def command(self, verb, *words):
        """Runs a command of stint for this task, and returns whether it has succeeded."""
        process = await asyncio.create_subprocess_exec(
            "stint", "-q", "--timeout", os.environ["TEST_TIMEOUT"] + "s", verb, str(self.number),
            *words)
        return await process.wait() == 0

    async def run(self, lines):
        use = self.name.partition(".")[0]
        if use in ("crawl", "pages"):
            pathlib.Path(self.name).write_text("".join(f"{self.name}/{n}\n" for n in range(lines)))
        self.number = await self.client.push(self.group, self.name)
        self.note("push", self.group, lines)
        people = asyncio.create_task(self.approve() if use == "approval" else
                                     self.hurry() if use == "monday" else asyncio.sleep(0))
        while True:
            try:
                result = await self.client.wait(self.number, keep=True)
                break
            except stint.Failed as error:
                await self.repair(str(error))
        await people
        self.note("end", "result", result.decode().rstrip("\n").replace("\n", " "))

    async def approve(self):
        """Answers early, late or never. The answer "late" has the program wait for another one."""
        for value in self.chance.choice([[], ["yes"], ["late"], ["late", "yes"], ["late", "yes"]]):
            await asyncio.sleep(self.chance.choice([0, 1, 4]) * DAY * self.chance.random())
            self.note("sends", "approval", value)
            for unique in self.chance.choice([[None], [value, value]]):
                if not await self.send(value, unique):
                    return
                self.note("sent", "approval", value)

    async def send(self, value, unique):
        """Returns False if the task has ended."""
        if self.group == "shell":
            return await self.command("send", "approval", value,
                                      *(["--unique", unique] if unique else []))
        with contextlib.suppress(stint.Refused):
            await self.client.send(self.number, "approval", value, unique=unique)
            return True
        return False

    async def hurry(self):
        """Ends the wait for Monday when the task has waited for a while."""
        while not self.name.endswith(".minute"):
            await asyncio.sleep(DAY)
            shown = await self.client.show(self.number)
            if shown["state"] == "done":
                return
            if shown["state"] == "delayed" and shown["until"] > 1000:
                self.note("gives", "monday", "")
                await self.command("retry", "--step", "monday=")

    async def repair(self, reason):
        """Does what the reason for the death of the task advises."""
        if "--from transfer" in reason:
            await self.decide()
        elif "continue: stint retry" in reason or "worker was lost" in reason:
            self.note("retries", "task")
            await self.command("retry")
        else:
            sys.exit(f"{self.name}: {reason}")

    async def decide(self):
        """Asks the bank, when no command can reach it any more, whether it has sent the money."""
        with self.log.open() as lock:
            await asyncio.to_thread(fcntl.flock, lock, fcntl.LOCK_EX)
        paid = [event.value for event in read(self.log) if event.what == "effect"]
        self.note("gives" if paid else "forgets", "transfer", *paid[:1])
        await self.command("retry", *(["--step", f"transfer={paid[0]}"] if paid else
                                      ["--from", "transfer"]))


async def main():
    client, chance = stint.AsyncClient(timeout=None), random.Random(sys.argv[1])
    tasks = int(sys.argv[2])
    kinds = zip(range(tasks), itertools.cycle(itertools.product(USES, ["shell", "python"])))
    asyncio.get_running_loop().set_default_executor(concurrent.futures.ThreadPoolExecutor(TOGETHER))

    async def push_one_after_another():
        for serial, (use, group) in kinds:
            long = serial < tasks - 2000 and chance.randrange(20) == 0
            name = f"{use}.{serial}" + ".minute" * (long and use == "monday")
            lines = 1000 if long and use == "pages" else chance.randint(1, 12)
            await Task(client, name, group).run(lines)
            await asyncio.to_thread(pass_gate)

    await asyncio.gather(*(push_one_after_another() for _ in range(TOGETHER)))


asyncio.run(main())
