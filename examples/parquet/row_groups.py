#!/usr/bin/env python3
"""Counts the values of a column in Parquet files, with a task for each row group.

    row_groups.py serve            a worker; it needs pyarrow, and must see the same files
    row_groups.py COLUMN FILE...   prints each value with its count, the most frequent first

A row group can be read without the rest of its file, so a task has only a path and a number.
"""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import collections
import os
import sys

import pyarrow.parquet  # type: ignore[import]

import stint

app = stint.App("row-groups")


@app.function(attempts=3)
def count(path: str, row_group: int, column: str) -> dict[str, int]:
    """Replace this function with your own work on the rows."""
    with pyarrow.parquet.ParquetFile(path) as file:
        if column not in file.schema_arrow.names:
            raise stint.Refused(f"{path} has no column {column}")  # another attempt cannot help
        rows = file.read_row_group(row_group, columns=[column])
    return collections.Counter(map(str, rows[column].to_pylist()))


def main(column: str, paths: list[str]) -> None:
    calls = [(os.path.abspath(path), row_group, column) for path in paths
             for row_group in range(pyarrow.parquet.read_metadata(path).num_row_groups)]
    total: collections.Counter[str] = collections.Counter()
    for handle in count.push_many(calls):
        total.update(handle.wait())
    for value, times in total.most_common():
        print(times, value)


if __name__ == "__main__":
    if sys.argv[1:] == ["serve"]:
        app.serve(slots=os.cpu_count() or 1, processes=True)
    elif len(sys.argv) > 2:
        main(sys.argv[1], sys.argv[2:])
    else:
        sys.exit(__doc__)
