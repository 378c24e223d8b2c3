"""Tells the benchmark that a worker has reached a place in its backlog."""
#  SPDX-License-Identifier: MPL-2.0
import os


def mark() -> None:
    with open(os.environ["BENCH_MARKS"], "w") as marks:
        marks.write(".")
