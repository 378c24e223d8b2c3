"""Removes the tests of a release that newer trees have word for word, so that each runs once.

usage: twins.py SCRIPT TREE NEWER...

SCRIPT is a name in SUITES, TREE a copy of a release, and NEWER a tree whose tests run anyway.
Prints the number of removed tests, the twins, and then "run" or "omit" for the script.

A twin has the same text in a file of the same name. In Python, this includes its decorators, and
the heads of its class and of the subclasses. Node's tests rely on the earlier ones of their file,
so a file runs whole unless it has only twins. Fixtures are not compared: FULL=yes in the scripts
released_*.sh runs the twins too.
"""
#  SPDX-License-Identifier: MPL-2.0
import ast
import re
import sys
from pathlib import Path

#  For each script in tests/e2e: the files whose tests are compared one by one. A script without
#  such files is one test.
SUITES = {
    "e2e_python": "tests/python/test_*.py",
    "e2e_celery": "",
    "e2e_node": "tests/node/*.test.mjs",
    "e2e_http": "tests/http/test_*.py",
    "e2e_http_workers": "tests/http/test_workers.py",
    "e2e_leases": "tests/e2e/lease_cases.py",
    "e2e_sqs": "tests/e2e/sqs_cases.py",
    "e2e_sqs_origins": "tests/sqs/origins.py",
    "e2e_sqs_examples": "tests/sqs/test_*.py",
    "e2e_sqs_clients": "",
}

#  These scripts have checks of their own, and then run each of their files. The other scripts
#  choose classes or files, so after a change they may no longer run a twin.
RUN_EACH_FILE = "e2e_python", "e2e_node"

#  The programs, examples and vectors that belong to the text of a file's tests.
INPUTS = {
    "e2e_celery.sh": "tests/python/celery_*.py",
    "e2e_node.sh": "tests/node/*.mts tests/node/jest/* client/node/*.md common/docs/node.md",
    "e2e_sqs_clients.sh": "tests/sqs/with_* tests/sqs/npm.txt",
    "test_examples.py": "client/python/*.md",
    "test_workers.py": "examples/languages/**/*.go examples/languages/**/*.java",
    "test_messages.py": "tests/unit/golden/commands.txt",
    "golden.test.mjs": "tests/unit/golden/commands.txt",
    "test_vectors.py": "tests/unit/golden/vectors.txt",
    "vectors.test.mjs": "tests/unit/golden/vectors.txt",
}


def read(path):
    return path.read_text() if path.exists() else ""


def code(path):
    """Returns a script without its comments, the blocks of code of a page, or any other file."""
    if path.suffix == ".sh":
        return re.sub(r"(?m)^#(?: .*)?\n", "", read(path))
    if path.suffix == ".md":
        return re.findall(r"(?ms)^```.*?^```", read(path))
    return read(path)


def has_inputs(other, tree, file):
    return all(code(path) == code(other / path.relative_to(tree))
               for pattern in INPUTS.get(file.name, "").split() for path in tree.glob(pattern))


def python_tests(text):
    """Returns for the name of each test a set of its definitions and subclasses, as texts."""
    lines, module, tests = text.split("\n"), ast.parse(text), {}

    def source(node, last):
        first = min(each.lineno for each in [node, *getattr(node, "decorator_list", [])])
        return "\n".join(lines[first - 1:last])

    def head(node):
        return source(node, max(each.lineno for each in [node, *getattr(node, "bases", [])]))

    def subclasses(parent):
        for node in classes:
            if parent.name in map(ast.unparse, node.bases) and node.lineno > parent.lineno:
                yield head(node)
                yield from subclasses(node)

    def visit(parent, heads):
        for node in ast.iter_child_nodes(parent):
            if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)):
                if node.name.startswith(("test", "case_")):
                    tests.setdefault(node.name, set()).update(
                        [heads + source(node, node.end_lineno)],
                        subclasses(parent) if parent in classes else [])
            elif hasattr(node, "body") and hasattr(node, "lineno"):
                visit(node, f"{heads}{head(node)}\n")

    classes = [node for node in ast.walk(module) if isinstance(node, ast.ClassDef)]
    visit(module, "")
    return tests


def without_python_twins(text, others):
    """Returns the text without its twins, their number, and whether the file must run."""
    tests = python_tests(text)
    newer = [tests if other == text else python_tests(other) for other in others]
    twins = {name for name in tests if any(tests[name] <= each.get(name, set()) for each in newer)}
    #  A test that sorts last examines what the others have done
    if any(name.startswith("test_z_") for name in tests.keys() - twins):
        twins = set()
    #  Calls are renamed too, because a test may call another one
    text = re.sub(r"\b(?:test|case_)\w*(?=\()", lambda m: "twin_" * (m[0] in twins) + m[0], text)
    return text, len(twins), len(twins) < len(tests) or not tests


def node_statements(text):
    """Splits a module before each line that is not indented, and continues no statement."""
    statements = [""]
    for line in text.splitlines(keepends=True):
        in_template = re.sub(r"(?m)^\s*//.*|\\.", "", statements[-1]).count("`") % 2
        if not in_template and re.match(r"[\w/]", line):
            statements.append("")
        statements[-1] += line
    return statements


def node_tests(statements):
    """Returns the statements that declare tests, and the functions through which they do so."""
    names, tests, functions = "test|scenario", set(), set()
    for statement in statements:
        if not statement.startswith("//") and re.search(rf"(?<![\w.])({names})\(", statement):
            if defined := re.match(r"(?:const|(?:async )?function) (\w+)", statement):
                names += f"|{defined[1]}"
            (functions if defined else tests).add(statement.strip())
    return tests, functions


def without_node_twins(text, others):
    """Like without_python_twins, for all tests or none. A loop of tests counts as one."""
    tests, functions = node_tests(node_statements(text))
    for other in others:
        if tests and tests | functions <= {each.strip() for each in node_statements(other)}:
            return text, len(tests), False
    return text, 0, True


def files_of(name, tree):
    """Returns the files of a script, without those that another script has to itself."""
    pattern = SUITES[name]
    files = sorted(path.relative_to(tree) for path in tree.glob(pattern)) if pattern else []
    return [file for file in files if str(file) == pattern or str(file) not in SUITES.values()]


def restrict(script, pattern, files):
    """Makes a script run only these files, and pass if Python finds no test in them."""
    text = script.read_text().replace(f" in {pattern}; do", f" in {' '.join(map(str, files))}; do")
    script.write_text(text.replace(" || -z ${ONLY:-} ]]", " ]]")
                      .replace(' && [ "$passed" -gt 0 ]', ""))


def remove_twins(name, tree, newer):
    """Returns the number of twins of a script, and whether it must run."""
    script = Path(f"tests/e2e/{name}.sh")
    same = [other for other in newer
            if code(other / script) == code(tree / script) and has_inputs(other, tree, script)]
    newer = [each for each in newer if (each / script).exists()] if name in RUN_EACH_FILE else same
    twins, left = int(bool(same) and not SUITES[name]), []
    for file in files_of(name, tree):
        without_twins = without_python_twins if file.suffix == ".py" else without_node_twins
        others = [read(other / file) for other in newer if has_inputs(other, tree, file)]
        text, count, must_run = without_twins(read(tree / file), others)
        (tree / file).write_text(text)
        twins += count
        if must_run:
            left.append(file)
    if name in RUN_EACH_FILE:
        restrict(tree / script, SUITES[name], left)
    return twins, bool(left) or not same


def main(name, tree, *newer):
    twins, must_run = remove_twins(name, Path(tree), [Path(other) for other in newer])
    print(twins, "run" if must_run else "omit")


if __name__ == "__main__":
    main(*sys.argv[1:])
