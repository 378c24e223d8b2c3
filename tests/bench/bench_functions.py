"""Measures the systems of bench_functions.sh in turn, and prints medians and ratios.

usage: bench_functions.py FOLDER      which has the projects "this" and perhaps "other"

One measurement of a system has these steps:

1. While no worker runs, the client pushes a mark, a warm-up, a mark, the backlog and a mark. It
   times the single pushes with which the warm-up begins. A mark is a task that writes to a pipe.
2. The worker starts, and the client is idle. The start lasts until the first mark. The rate and
   the processor time are taken between the other two.
3. The client checks every result. Then it times push and wait, for one task after another.
4. The client exits, and the memory of the worker is read. This is the sum of PSS over its
   processes, so it is lower while other programs use the same interpreter.
"""
#  SPDX-License-Identifier: MPL-2.0
import contextlib
import ctypes
import json
import os
import re
import select
import signal
import statistics
import subprocess
import sys
import time
from pathlib import Path
from typing import IO, NamedTuple

import peak

TIMEOUT = int(os.environ["TEST_TIMEOUT"])
CLIENTS = {"python": "client.py", "node": "client.mjs"}
Figures = dict[str, float]  # by the keys of COLUMNS


class System(NamedTuple):
    name: str
    language: str
    library: str
    backlog: int  # tasks for a second or two
    worker: str
    project: str = "this"


class Column(NamedTuple):
    title: str
    factor: float  # from seconds and bytes to the unit of the title
    digits: int
    more_is_better: bool = False


OURS = [
    System("stint-python", "python", "stint", 20000, "python with_stint.py"),
    System("stint-typed", "python", "stint", 20000, "python with_stint.py"),
    System("stint-node", "node", "stint", 20000, "node with_stint.mjs serve"),
]
PEERS = [
    System("celery", "python", "celery", 600, "celery --app with_celery worker --concurrency 4"),
    System("dramatiq", "python", "dramatiq", 1200,
           "dramatiq with_dramatiq --processes 1 --threads 4"),
    System("huey", "python", "huey", 2500, "huey_consumer with_huey.app --workers 4 --quiet"),
    System("taskiq", "python", "taskiq", 1500,
           "taskiq worker with_taskiq:broker --workers 1 --max-async-tasks 4 --log-level WARNING"),
    System("bullmq", "node", "bullmq", 4000, "node with_bullmq.mjs serve"),
]
OTHERS = [system._replace(name=f"other-{system.language}", project="other")
          for system in OURS if "typed" not in system.name]
COLUMNS = {
    "push": Column("one push, us", 1e6, 0),
    "rate": Column("tasks/s", 1, 0, more_is_better=True),
    "wait": Column("push and wait, ms", 1e3, 2),
    "processor": Column("CPU for a task, us", 1e6, 1),
    "start": Column("start, s", 1, 2),
    "memory": Column("memory, MiB", 2**-20, 1),
}


def processor_seconds(processes: list[int]) -> float:
    """Adds up the clocks that clock_getcpuclockid(3) names, which /proc has only in ticks."""
    return sum(time.clock_gettime(~process << 3 | 2) for process in processes)


def await_data(file: IO[bytes], sender: subprocess.Popen[bytes]) -> None:
    until = time.monotonic() + TIMEOUT
    while not select.select([file], [], [], 1)[0]:
        if sender.poll() is not None or time.monotonic() > until:
            sys.exit(f"nothing from {sender.args}")


def read_figures(client: subprocess.Popen[bytes]) -> Figures:
    await_data(client.stdout, client)
    return json.loads(client.stdout.readline() or sys.exit(f"{client.args} has failed"))


def end_processes() -> None:
    """Kills the processes that this program has started, and those that they have started."""
    while processes := peak.descendants(os.getpid()):
        for process in processes:
            with contextlib.suppress(ProcessLookupError):
                os.kill(process, signal.SIGKILL)
        os.wait()


def measure(system: System, folder: Path, marks: IO[bytes], log: IO[bytes]) -> Figures:
    def start(command: str, **streams: object) -> subprocess.Popen[bytes]:
        return subprocess.Popen(command.split(), cwd=folder / system.project, stderr=log, **streams)

    def await_mark() -> float:
        await_data(marks, worker)
        marks.read(1)
        return time.monotonic()

    def of_worker() -> list[int]:
        return [process for process in peak.descendants(os.getpid()) if process != client.pid]

    client = start(f"{system.language} {CLIENTS[system.language]} {system.library} "
                   f"{system.backlog}", stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    figures = read_figures(client)

    launched = time.monotonic()
    worker = start(system.worker, stdin=subprocess.DEVNULL, stdout=log)
    figures["start"] = await_mark() - launched
    processes = of_worker()
    began, used = await_mark(), processor_seconds(processes)
    figures["rate"] = system.backlog / (await_mark() - began)
    figures["processor"] = (processor_seconds(of_worker()) - used) / system.backlog

    client.stdin.write(b"\n")
    client.stdin.flush()
    figures |= read_figures(client)
    client.wait(TIMEOUT)
    figures["memory"] = sum(map(peak.memory, of_worker()))
    return figures


def print_row(name: str, cells: list[str]) -> None:
    widths = [len(column.title) + 3 for column in COLUMNS.values()]
    print(name.ljust(14) + "".join(map(str.rjust, cells, widths)), flush=True)


def print_head(title: str) -> None:
    print(f"\n{title}")
    print_row("", [column.title for column in COLUMNS.values()])


def print_figures(name: str, figures: Figures) -> None:
    print_row(name, [f"{figures[key] * column.factor:,.{column.digits}f}"
                     for key, column in COLUMNS.items()])


def medians(rounds: list[Figures]) -> Figures:
    return {key: statistics.median(figures[key] for figures in rounds) for key in COLUMNS}


def print_ratios(ours: System, rivals: list[System], rounds: list[dict[System, Figures]]) -> None:
    """Compares with the best rival of each round and column."""
    print_head(f"{ours.name}, times as good as {'the best of ' if rivals[1:] else ''}"
               + ", ".join(rival.name for rival in rivals))
    ratios = [{key: min((taken[ours][key] / taken[rival][key]) ** (column.more_is_better or -1)
                        for rival in rivals) for key, column in COLUMNS.items()}
              for taken in rounds]
    names = [f"round {number + 1}" for number in range(len(rounds))]
    for name, row in zip([*names, "median"], [*ratios, medians(ratios)]):
        print_row(name, [f"{ratio:.2f}" for ratio in row.values()])


def run_round(number: int, systems: list[System], folder: Path,
              marks: IO[bytes]) -> dict[System, Figures]:
    """Measures each system; every second round reverses their order."""
    print_head(f"Round {number}")
    taken = {}
    for system in systems if number % 2 else reversed(systems):
        #  The broker may not know yet that the last worker is dead, so each has its own group
        os.environ["BENCH_GROUP"] = f"{system.name}-{number}"
        subprocess.run(["redis-cli", "-s", os.environ["BENCH_REDIS"], "flushall"], check=True,
                       stdout=subprocess.DEVNULL)
        with open(folder / f"{system.name}.log", "ab") as log:
            try:
                taken[system] = measure(system, folder, marks, log)
            finally:
                end_processes()
        print_figures(system.name, taken[system])
    return taken


def main(folder: Path) -> None:
    #  A process that leaves its worker's tree must still count, and be ended
    ctypes.CDLL(None).prctl(peak.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    systems = [system for language in CLIENTS for system in OURS + OTHERS + PEERS
               if system.language == language and (folder / system.project).exists()
               and re.search(os.environ.get("ONLY", ""), system.name)]
    if not systems:
        sys.exit("ONLY matches no system")
    os.environ["BENCH_MARKS"] = str(folder / "marks")
    os.mkfifo(folder / "marks")
    with open(folder / "marks", "r+b", buffering=0) as marks:
        rounds = [run_round(number + 1, systems, folder, marks)
                  for number in range(int(os.environ.get("ROUNDS", 3)))]

    print_head("Medians")
    for system in systems:
        print_figures(system.name, medians([taken[system] for taken in rounds]))
    for ours in OURS:
        for kind in PEERS, OTHERS:
            rivals = [rival for rival in kind
                      if rival in systems and rival.language == ours.language]
            if ours in systems and rivals:
                print_ratios(ours, rivals, rounds)


if __name__ == "__main__":
    main(Path(sys.argv[1]))
