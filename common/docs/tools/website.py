#!/usr/bin/env python3
#  Writes the manual as static HTML, with navigation and a search that needs no server.
#  SPDX-License-Identifier: MPL-2.0
"""usage: common/docs/tools/website.py DIRECTORY [MAN3_PAGE...]

Starts at the index of the manual and follows its links. Linked sources and images are included,
so DIRECTORY is self-contained. lowdown renders Markdown, and mandoc the pages of the C library.
"""

import html
import json
import re
import shutil
import subprocess
import sys
from pathlib import Path
from string import Template

TOOLS = Path(__file__).resolve().parent
DOCS = TOOLS.parent
ROOT = DOCS.parent.parent
INDEX = DOCS / "README.md"
IMAGES = {".png", ".svg", ".jpg", ".gif"}
LOWDOWN = ["lowdown", "--out-no-smarty", "--parse-no-super", "--parse-no-intraemph",
           "--parse-no-autolink", "--parse-no-metadata", "--html-no-head-ids"]
MANDOC = ["mandoc", "-T", "html", "-O", "fragment"]
HEADING = re.compile(r'<h([1-6]) id="([^"]*)">(.*?)</h\1>', re.S)


def output_name(source: Path) -> str:
    if source == INDEX:
        return "index.html"
    base = source.parent if source.parent == DOCS or source.suffix == ".3" else ROOT
    name = "-".join(source.relative_to(base).parts).lstrip(".")
    return name if source.suffix in IMAGES else name.removesuffix(".md") + ".html"


def plain_text(markup: str) -> str:
    return " ".join(html.unescape(re.sub(r"<[^>]*>", "", markup)).split())


def link(target: str, text: str) -> str:
    return f'<a href="{html.escape(target)}">{html.escape(text)}</a>'


def render_markdown(text: str) -> str:
    text = re.sub(r"(?m)^<!--.*-->$", "", text)
    body = subprocess.check_output(LOWDOWN, input=text, encoding="utf-8")
    # Unlike GitHub, lowdown keeps the backslash of a "\|" in code within a table.
    return re.sub(r"<td.*</td>", lambda cell: cell[0].replace("\\|", "|"), body)


def render(source: Path) -> str:
    if source.suffix == ".md":
        return render_markdown(source.read_text("utf-8"))
    if source.suffix == ".3":
        body = subprocess.check_output([*MANDOC, str(source)], encoding="utf-8")
        body = re.sub(r'(?s)<table class="(head|foot)">.*?</table>', "", body)
        body = re.sub(r'(?s)<a class="permalink"[^>]*>(.*?)</a>', r"\1", body)
        body = re.sub(r"<(/?)h([12])", lambda tag: f"<{tag[1]}h{int(tag[2]) + 1}", body)
        return f"<h1>{source.stem}</h1>{body}"
    title = f"<h1>{source.relative_to(ROOT)}</h1>"
    if source.is_file():
        return f"{title}<pre>{html.escape(source.read_text('utf-8', 'replace'))}</pre>"
    files = [path.name for path in sorted(source.iterdir()) if path.is_file()]
    items = "".join(f"<li>{link(f'{source.name}/{name}', name)}</li>" for name in files)
    return f"{title}<ul>{items}</ul>"


def with_anchors(body: str) -> str:
    """Gives each heading the id that GitHub gives it."""
    seen: list[str] = []

    def anchor(heading: re.Match[str]) -> str:
        slug = re.sub(r"[^\w -]", "", plain_text(heading[2]).lower()).replace(" ", "-")
        suffix = f"-{seen.count(slug)}" if slug in seen else ""
        seen.append(slug)
        return f'<h{heading[1]} id="{slug}{suffix}">{heading[2]}</h{heading[1]}>'

    return re.sub(r"(?s)<h([1-6])[^>]*>(.*?)</h\1>", anchor, body)


def with_local_links(body: str, source: Path, queue: list[Path]) -> str:
    """Points relative links at output files, and appends their sources to the queue."""

    def redirect(found: re.Match[str]) -> str:
        target = (source.parent / found[2]).resolve()
        if not target.exists():
            sys.exit(f"{source}: dead link to {found[2]}; make links lists all dead links")
        if target not in queue:
            queue.append(target)
        return found[1] + output_name(target)

    return re.sub(r'(<a href="|<img src=")([^"#:]+)(?=["#])', redirect, body)


def navigation(library: list[Path]) -> str:
    """Returns the headings of the index, and the links that begin its table rows."""
    entries = re.findall(r"(?m)^## (.*)|^\| \[(.*?)\]\((.*?)\)", INDEX.read_text("utf-8"))
    items = [f"<b>{part}</b>" if part else link(output_name((DOCS / target).resolve()), text)
             for part, text, target in entries]
    headers = [link(output_name(page), page.stem) for page in library]
    return "\n".join([*items, "<b>C library</b>", *headers])


def sections(body: str) -> list[tuple[str, str, str, str]]:
    """Returns the level, anchor, heading and text of each section."""
    parts = [plain_text(part) for part in HEADING.split(body)]
    return list(zip(parts[1::4], parts[2::4], parts[3::4], parts[4::4]))


def write_site(output: Path, library: list[Path]) -> None:
    output.mkdir(parents=True, exist_ok=True)
    template = Template((TOOLS / "website.html").read_text("utf-8"))
    menu = navigation(library)
    queue = [INDEX, *library]
    searchable = []
    for source in queue:
        name = output_name(source)
        if source.suffix in IMAGES:
            shutil.copyfile(source, output / name)
            continue
        body = with_local_links(with_anchors(render(source)), source, queue)
        parts = sections(body)
        title = parts[0][2] if parts else source.name
        contents = [link(f"#{anchor}", text) for level, anchor, text, _ in parts if level == "2"]
        page = template.substitute(
            title=html.escape(title), body=body, contents="\n".join(contents),
            menu=menu.replace(f'"{name}"', f'"{name}" aria-current="page"'))
        (output / name).write_text(page, "utf-8")
        if f'"{name}"' in menu:
            searchable += [(f"{name}#{anchor}", title if level == "1" else f"{title}: {head}", text)
                           for level, anchor, head, text in parts]
    (output / "sections.js").write_text(f"const sections = {json.dumps(searchable)};\n", "utf-8")


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    write_site(Path(sys.argv[1]), [Path(page) for page in sys.argv[2:]])
    print(Path(sys.argv[1], "index.html"))
