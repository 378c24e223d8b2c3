#!/usr/bin/env python3
#  Finds dead links and anchors in Markdown files, and pages that the manual's index lacks.
#  SPDX-License-Identifier: MPL-2.0
"""usage: tests/lint/links.py FILE...

Anchors follow GitHub's rules. Links to other sites are not checked. In C files, the sections
that comments cite as (PAGE.md, "Section") must exist, as headings or bold starts of paragraphs.
"""

import re
import sys
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from urllib.parse import unquote

INDEX = Path("common/docs/README.md")


def blank(pattern: str, text: str) -> str:
    """Removes all matches but keeps the line numbers."""
    return re.sub(pattern, lambda found: "\n" * found[0].count("\n"), text)


def prose(page: Path) -> str:
    return blank(r"(?ms)^ *```.*?^ *```|^<!--.*?-->", page.read_text("utf-8"))


@cache
def anchors(page: Path) -> set[str]:
    slugs = [re.sub(r"\]\([^)]*\)|[^\w -]", "", heading.strip().lower()).replace(" ", "-")
             for heading in re.findall(r"(?m)^#+ (.*)", prose(page))]
    repeats = {f"{slug}-{number}" for slug in slugs for number in range(1, slugs.count(slug))}
    return set(slugs) | repeats


def faults(page: Path) -> Iterator[str]:
    text = blank(r"(`+)(?:.|\n(?!\n))+?\1", prose(page))
    for found in re.finditer(r"(?m)(?:\]\(|^\[[^]]+\]: )([^)\s]+)", text):
        if re.match(r"[a-z]+:", found[1]):
            continue
        path, _, anchor = unquote(found[1]).partition("#")
        target = page.parent / path if path else page
        line = text.count("\n", 0, found.start()) + 1
        if not target.exists():
            yield f"{page}:{line}: dead link: no file {path}"
        elif anchor and target.suffix == ".md" and anchor not in anchors(target):
            yield f"{page}:{line}: dead link: no heading #{anchor} in {target.name}"
    if page.parent == INDEX.parent and page != INDEX and f"]({page.name})" not in prose(INDEX):
        yield f"{page}: not in the index; add a row to {INDEX}"


def citation_faults(source: Path) -> Iterator[str]:
    text = re.sub(r"\n *//  ", " ", source.read_text("utf-8"))
    for name, section in re.findall(r'\(([\w-]+\.md), "([^"]+)"\)', text):
        page = Path("common", name) if name == "PROTOCOL.md" else INDEX.parent / name
        pattern = r"(?m)^(#+ (\d\. )?{0}$|\*\*{0}[.:]\*\*)".format(re.escape(section))
        if not page.exists() or not re.search(pattern, prose(page)):
            yield f'{source}: no section "{section}" in {name}'


if __name__ == "__main__":
    sys.exit("\n".join(fault for path in map(Path, sys.argv[1:]) for fault in
                       (citation_faults if path.suffix == ".c" else faults)(path)) or 0)
