"""Compares two transcripts of e2e_sessions.sh: exit statuses, results and states, but no wording.

usage: transcripts.py RELEASED PRESENT

Standard error is ignored. Standard output is a result and must be the same, with two exceptions:
a JSON object may have more fields and another text of its error, and of a report for people
only the state of a task counts.
"""
#  SPDX-License-Identifier: MPL-2.0
import json
import re
import sys

REPORT = re.compile(r"\bstint (alerts|events|explain|failures|key list|schedule set|show)\b"
                    r"|^stint-broker |^cat \S+\.log$")


def read_object(line):
    try:
        value = json.loads(line.removeprefix("data: "))
    except ValueError:
        return None
    return value if isinstance(value, dict) else None


def has_line(released, present):
    old, new = read_object(released), read_object(present)
    if old is None or new is None:
        return released == present
    return all(name in new and (name == "error" or new[name] == old[name]) for name in old)


def results(entry):
    lines = entry["output"].splitlines()
    if REPORT.search(entry["command"]):
        return [line for line in lines if line.startswith("state ")]
    return lines


def agree(released, present):
    old, new = results(released), results(present)
    return (released["status"] == present["status"] and len(old) == len(new)
            and all(map(has_line, old, new)))


def main(*paths):
    released, present = ([json.loads(line) for line in open(path)] for path in paths)
    if [entry["command"] for entry in released] != [entry["command"] for entry in present]:
        sys.exit("FAILED: the transcripts have different commands")
    differing = [pair for pair in zip(released, present) if not agree(*pair)]
    for old, new in differing:
        print(f"FAILED: {old['place']}: $ {old['command']}")
        for name, entry in ("released", old), ("present", new):
            print(f"    {name}: exit status {entry['status']}, output {entry['output']!r}")
    print(f"commands of the manual: {len(released) - len(differing)} passed, "
          f"{len(differing)} failed, 0 skipped")
    sys.exit(bool(differing))


if __name__ == "__main__":
    main(*sys.argv[1:])
