"""Removes the tests that left_out.table lists from a copy of a release, and sets STINT_BEHAVIOR
in the files that restored.table lists.

usage: left_out.py RELEASE FOLDER
"""
#  SPDX-License-Identifier: MPL-2.0
import json
import re
import sys
from pathlib import Path

from adapt import HERE, replace
from twins import node_statements

REASONS = "private name", "wording", "corrected result", "accepted input", "race"
ROW = re.compile(rf"([0-9a-f ]+) \| (\S+) \| (.+) \| (?:{'|'.join(REASONS)}): .+")


def rows():
    """Yields the releases, the file and the test of each row of the table."""
    for line in (HERE / "left_out.table").read_text().splitlines():
        if row := ROW.fullmatch(line):
            yield row.groups()
        elif line and not line.startswith("#"):
            sys.exit("left_out.table: not RELEASES | FILE | TEST | "
                     f"one of {REASONS}: EXPLANATION: {line}")


def leave_out(path, test):
    """Keeps a test from running. Returns false if the file has no such test."""
    name = re.escape(test)
    if test == "*":
        path.unlink()
        return True
    if path.suffix == ".py":
        return replace(path, rf"\bdef {name}\(", f"def left_out_{test}(")
    if path.suffix == ".sh":
        return replace(path, rf"^{name} \(\)", f"{test} () {{ :; }}; left_out ()")
    if path.suffix == ".md":
        block = rf"^```console\n(?:(?!```).*\n)*?.*{name}"
        return replace(path, block, r"<!-- not typed: left out -->\n\g<0>")
    for statement in node_statements(path.read_text()):
        if re.match(rf'(test|scenario)\("{name}",', statement):
            return replace(path, re.escape(statement), "\n" * statement.count("\n"))
    #  Node computes some names, so any_wording.mjs omits the test when it is declared
    return replace(path, r"\A", lambda _: f"leftOut.add({json.dumps(test)}); ")


def restore_behavior(path):
    """Sets the variable before a file starts any program. Its lines keep their numbers."""
    if path.suffix == ".py":
        return replace(path, r"^#  SPDX.*", 'import os; os.environ["STINT_BEHAVIOR"] = "0.2"')
    return replace(path, r"\A", 'process.env.STINT_BEHAVIOR = "0.2"; ')


def main(release, tree):
    for line in (HERE / "restored.table").read_text().splitlines():
        if line and not line.startswith("#"):
            releases, file, _ = line.split(" | ")
            if release in releases.split() and not restore_behavior(Path(tree, file)):
                sys.exit(f"restored.table: the variable cannot be set in {file} of {release}")
    for releases, file, test in rows():
        path = Path(tree, file)
        if release in releases.split() and not (path.exists() and leave_out(path, test)):
            sys.exit(f"left_out.table: {release} has no test {test} in {file}")


if __name__ == "__main__":
    main(*sys.argv[1:])
