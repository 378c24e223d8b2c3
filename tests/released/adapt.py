"""Prepares the tests in a copy of a release for a run on the present code.

usage: adapt.py FOLDER

It makes the tests ignore wording. An import of a private name that is gone fails only the tests
that use the name, and not their whole file.
"""
#  SPDX-License-Identifier: MPL-2.0
import re
import shutil
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent


def replace(path, pattern, replacement):
    """Replaces each match in a file, and returns their number."""
    text, count = re.subn(pattern, replacement, path.read_text(), flags=re.M)
    path.write_text(text)
    return count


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
        replace(path, r"\A(?s:.*?)(?=^import |^from (?!__future__))",
                r"\g<0>import any_wording\n")
        shutil.copy(HERE / "any_wording.py", path.parent)


def adapt_node(path):
    replace(path, r'^import ([^;]*) from ("[./]*/client/node/lib/.*");', import_node_optionally)
    replace(path, '"node:test";', '"./any_wording.mjs";')
    replace(path, r"\A", 'import { leftOut } from "./any_wording.mjs"; ')
    shutil.copy(HERE / "any_wording.mjs", path.parent)


def main(tree):
    for folder in "python", "http", "sqs", "e2e":
        for path in list(tree.glob(f"tests/{folder}/*.py")):
            adapt_python(path)
    for path in [*tree.glob("tests/node/*.test.mjs"), tree / "tests/node/scene.mjs"]:
        adapt_node(path)


if __name__ == "__main__":
    main(Path(sys.argv[1]))
