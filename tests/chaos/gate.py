"""The gate of kills.sh, for workloads in Python.

SPDX-License-Identifier: MPL-2.0
"""
import contextlib
import os
import pathlib
import time


def pass_gate():
    """Counts one unit of work, and waits while the count is above the limit."""
    gate = pathlib.Path(os.environ["KILLS_GATE"])
    with (gate / "count").open("a") as count:
        count.write(".")
    with contextlib.suppress(FileNotFoundError):
        while (gate / "count").stat().st_size > (gate / "limit").stat().st_size:
            time.sleep(0.01)
