"""Finds the files that the linters must check, and the other files that these depend on."""
#  SPDX-License-Identifier: MPL-2.0
import functools
import os
import re
import shlex
import subprocess
from pathlib import Path

from stamps import Stamps


def git(*words: str) -> list[str]:
    command = ["git", "-c", "core.quotePath=false", *words]
    return subprocess.check_output(command, text=True).splitlines()


def has_commit(commit: str) -> bool:
    command = f"git merge-base --is-ancestor {commit} HEAD"
    return subprocess.run(command, shell=True, capture_output=True).returncode == 0


def last_release() -> str:
    releases = Path("tests/released/releases.sh").read_text()
    return str(re.findall(r"^releases='.*?(\w+)'", releases, re.M)[0])


def added_since(commit: str) -> set[str]:
    """Follows moves commit by commit, because a file that was both edited and moved since then may
    no longer resemble its original."""
    changes = "--name-status", "--diff-filter=ADR", "-M30%", "-l0"
    log = git("log", "--reverse", "--first-parent", "-m", "--format=", *changes, f"{commit}..HEAD")
    added: set[str] = set()
    for line in filter(None, log + git("diff", *changes, "HEAD")):
        change, file, *moved_to = line.split("\t")
        if change == "A":
            added.add(file)
        elif file in added:
            added.remove(file)
            added.update(moved_to)
    return added


def changed_since(commit: str) -> set[str]:
    return set(git("diff", "--name-only", "--no-renames", "--diff-filter=d", commit))


@functools.cache
def matching(*patterns: str) -> list[str]:
    """Returns the files of the work tree that match a pattern of git, and are not ignored."""
    return sorted(filter(os.path.exists, git("ls-files", "-co", "--exclude-standard", *patterns)))


def headers(file: str, compiler: list[str], stamps: Stamps) -> list[str]:
    """Returns all headers of a file in C. The list is cached until one of them changes."""
    context = f"headers for {compiler}"
    known = stamps.read(context, [file]).splitlines()
    if known and stamps.read(context, [file, *known]):
        return known
    #  If this fails, the linters fail too, and report the error
    rule = subprocess.run([*compiler, "-w", "-M", file], text=True, capture_output=True).stdout
    found = shlex.split(rule.replace("\\\n", ""))[1:]
    stamps.write(context, [file], "\n".join(found))
    stamps.write(context, [file, *found])
    return found


def sourced(script: str) -> list[str]:
    """Returns the scripts that a script may source, directly or not, going by their base names."""
    found = [script]
    for file in found:
        names = re.findall(r"(?:(?<![\w.])\. |\bsource[ =]).*", Path(file).read_text())
        found += [other for other in matching("*.sh")
                  if other not in found and os.path.basename(other) in " ".join(names)]
    return found
