"""Prepares the tests in a copy of the last release for a run on the present code.

usage: adapt.py FOLDER

It removes the tests that left_out.table lists, and makes the others ignore wording. An import
of a private name that is gone fails only the tests that use the name, and not their whole file.
"""
#  SPDX-License-Identifier: MPL-2.0
import json
import re
import shutil
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
REASONS = "private name", "wording", "corrected result"


def replace(path, pattern, replacement):
    """Replaces each match in a file, and returns their number."""
    text, count = re.subn(pattern, replacement, path.read_text(), flags=re.M)
    path.write_text(text)
    return count


def rows():
    """Yields the file and the test of each row of the table."""
    for line in (HERE / "left_out.table").read_text().splitlines():
        if row := re.fullmatch(rf"(\S+) \| (.+) \| (?:{'|'.join(REASONS)}): .+", line):
            yield row.groups()
        elif line and not line.startswith("#"):
            sys.exit(f"left_out.table: not FILE | TEST | one of {REASONS}: EXPLANATION: {line}")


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
    #  Node computes some names, so any_wording.mjs omits the test when it is declared
    return replace(path, r"\A", lambda _: f"leftOut.add({json.dumps(test)}); ")


def import_python_optionally(statement):
    module, names = statement.groups()
    return "".join(f"try: from {module} import {name}\nexcept ImportError: pass\n"
                   for name in names.split(", "))


def import_node_optionally(statement):
    names, module = statement.groups()
    names = names.removeprefix("* as ").replace(" as ", ": ")
    return f"const {names} = await import({module}).catch(() => ({{}}));"


def adapt_python(path):
    replace(path, r"^from (stint\._\w+|stint(?= import .*\b_)) import (.*)\n",
            import_python_optionally)
    replace(path, r" and words in error\.text", "")  # refused() of sqs_scene.py
    if "self.assert" in path.read_text():
        replace(path, r"\A(?s:.*?)(?=^import |^from )", r"\g<0>import any_wording\n")
        shutil.copy(HERE / "any_wording.py", path.parent)


def adapt_node(path):
    replace(path, r'^import ([^;]*) from ("[./]*/client/node/lib/.*");', import_node_optionally)
    replace(path, '"node:test";', '"./any_wording.mjs";')
    replace(path, r"\A", 'import { leftOut } from "./any_wording.mjs"; ')
    shutil.copy(HERE / "any_wording.mjs", path.parent)


def main(tree):
    for file, test in rows():
        if not (tree / file).exists() or not leave_out(tree / file, test):
            sys.exit(f"left_out.table: the release has no test {test} in {file}")
    for folder in "python", "http", "sqs", "e2e":
        for path in list(tree.glob(f"tests/{folder}/*.py")):
            adapt_python(path)
    for path in [*tree.glob("tests/node/*.test.mjs"), tree / "tests/node/scene.mjs"]:
        adapt_node(path)


if __name__ == "__main__":
    main(Path(sys.argv[1]))
