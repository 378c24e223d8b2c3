#  Measures for the test runner how long scripts take, and whether processors are idle.
#  SPDX-License-Identifier: MPL-2.0
"""Measures for the test runner how long scripts take, and whether processors are idle."""

import os
import re
import time
from pathlib import Path
from typing import NamedTuple

HEADING = """\
#  Seconds of wall time and of processor time for each test script. The longest starts first.
#  Each run updates .build/release/times.table; copy that file to tests/ to renew the order.

"""
LARGEST = 10       # lines in each column of the summary
SAMPLE_S = 0.25    # period over which idle time is measured
IDLE_SHARE = 0.15  # of all processors, from which there is room for another script


class Cost(NamedTuple):
    """The times of a script. Its processor time includes the processes that it has waited for."""
    wall_s: float
    cpu_s: float


def read_costs(table: Path) -> dict[str, Cost]:
    """Returns the rows of a table by the names of their scripts; none if there is no table."""
    text = table.read_text() if table.exists() else ""
    return {name: Cost(float(wall_s), float(cpu_s))
            for name, wall_s, cpu_s in re.findall(r"^(\S+) +(\d+) +(\d+)$", text, re.M)}


def write_costs(table: Path, costs: dict[str, Cost]) -> None:
    table.write_text(HEADING + "".join(f"{name:24} {cost.wall_s:4.0f} {cost.cpu_s:4.0f}\n"
                                       for name, cost in sorted(costs.items())))


def print_largest(costs: dict[str, Cost]) -> None:
    """Prints the scripts with the most wall time beside those with the most processor time."""
    by_wall = sorted(costs, key=lambda name: -costs[name].wall_s)[:LARGEST]
    by_cpu = sorted(costs, key=lambda name: -costs[name].cpu_s)[:LARGEST]
    print(f"\n{'most wall time':35} most processor time, "
          f"of {sum(cost.cpu_s for cost in costs.values()):.0f} s")
    for slow, busy in zip(by_wall, by_cpu):
        print(f"{costs[slow].wall_s:5.0f} s  {slow:26} {costs[busy].cpu_s:5.0f} s  {busy}")
    print()


class Processors:
    """The processors that this process may use."""

    def __init__(self) -> None:
        self.names = {f"cpu{number}" for number in os.sched_getaffinity(0)}
        self.sampled_at = time.monotonic()
        self.idle_s = self.read_idle_s()

    def read_idle_s(self) -> float:
        """Returns their idle time since the boot. Waiting for a disk does not count: proc(5)."""
        rows = map(str.split, Path("/proc/stat").read_text().splitlines())
        return sum(int(row[4]) for row in rows if row[0] in self.names) / os.sysconf("SC_CLK_TCK")

    def were_idle(self) -> bool:
        """Returns true once for each period in which the processors had time to spare."""
        period_s = time.monotonic() - self.sampled_at
        if period_s < SAMPLE_S:
            return False
        before_s, self.idle_s = self.idle_s, self.read_idle_s()
        self.sampled_at += period_s
        return self.idle_s - before_s > IDLE_SHARE * period_s * len(self.names)
