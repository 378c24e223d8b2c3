"""Prepares the tests in a copy of a release for a run on the present code.

usage: adapt.py FOLDER

It makes the tests ignore wording. An import of a private name that is gone fails only the tests
that use the name, and not their whole file. Imports follow a private module that has moved.
The examples for Node wait for their workers.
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


def find_moved(pattern):
    """Returns the folder of each private module of the present package, by its name."""
    return {path.stem: path.parent.name for path in (HERE.parents[1] / "client").glob(pattern)}


def follow_python_moves(path):
    """Until 0.3.0, a module such as stint._wire.peer was stint._peer."""
    moved = {f"_{name}": f"{folder}.{name}"
             for name, folder in find_moved("python/stint/_*/*.py").items() if folder != "_worker"}
    moved.update(_wire="_wire.protocol", _attempt="_steps.step_state", _bulk="_app.bulk_function",
                 _dispatch="_worker.dispatch", _task_log="_worker.task_log")

    def import_each(statement):
        pairs = [(*name.split(" as "), name)[:2] for name in statement[1].split(", ")]
        return "; ".join(f"import stint.{moved[name]} as {alias}" if name in moved
                         else f"from stint import {name} as {alias}" for name, alias in pairs)

    replace(path, r"\bstint\.(_\w+)\b(?!\.[a-z_]+ import)",
            lambda name: f"stint.{moved.get(name[1], name[1])}")
    replace(path, r"from stint import (_\w+(?: as \w+)?(?:, \w+(?: as \w+)?)*)", import_each)


def adapt_python(path, is_flat):
    replace(path, r"^from (stint\._[\w.]+|stint(?= import .*\b_)) import (.*)\n",
            import_python_optionally)
    if is_flat:
        follow_python_moves(path)
    replace(path, r" and words in error\.text", "")  # refused() of sqs_scene.py
    if "self.assert" in path.read_text():
        replace(path, r"\A(?s:.*?)(?=^import |^from (?!__future__))",
                r"\g<0>import any_wording\n")
        shutil.copy(HERE / "any_wording.py", path.parent)


def follow_node_moves(path):
    """Until 0.3.0, a module such as lib/wire/peer.mjs was lib/peer.mjs."""
    moved = find_moved("node/lib/[!w]*/*.mjs") | find_moved("node/lib/wire/*.mjs")
    moved["dispatch"] = "worker"
    replace(path, r"(?<=client/node/lib/)(\w+)\.mjs",
            lambda file: f"{moved[file[1]]}/{file[0]}" if file[1] in moved else file[0])


def adapt_node(path):
    replace(path, r'^import ([^;]*) from ("[./]*/client/node/lib/.*");', import_node_optionally)
    replace(path, '"node:test";', '"./any_wording.mjs";')
    replace(path, r"\A", 'import { leftOut } from "./any_wording.mjs"; ')
    shutil.copy(HERE / "any_wording.mjs", path.parent)


def await_example_workers(script: Path) -> None:
    """Since 0.4.0, a client warns if its group has no worker yet, which changes its output."""
    present = (HERE.parent / "e2e/e2e_node.sh").read_text()
    [wait] = re.findall(r"^ +await 'all workers are connected' .*\n", present, flags=re.M)
    if not replace(script, r'^(?=    for file in "\$1"/client\*\.mjs; do$)', lambda _: wait):
        sys.exit(f"{script}: the loop over the examples is not found")


def main(tree):
    is_flat = (tree / "client/python/stint/_peer.py").exists()
    for folder in "python", "http", "sqs", "e2e":
        for path in list(tree.glob(f"tests/{folder}/*.py")):
            adapt_python(path, is_flat)
    for path in [*tree.glob("tests/node/*.test.mjs"), tree / "tests/node/scene.mjs"]:
        adapt_node(path)
    for path in tree.glob("tests/node/*.mjs"):
        follow_node_moves(path)
    await_example_workers(tree / "tests/e2e/e2e_node.sh")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
