"""Reads figures where users read them: in text, in JSON, on the page and in the metrics."""
#  SPDX-License-Identifier: MPL-2.0
#
#  Each reader returns rows in the form of the model, with those figures that its place shows.
import json
import os
import re
import subprocess
import urllib.request
from typing import Any, Iterable

from browser import WAIT, Browser
from workload import COUNTERS, GROUPS, STATES, Rows

PAGE = os.environ["PAGE"]


def run(*words: str) -> list[str]:
    return subprocess.run(["stint", "--timeout", f"{WAIT}s", *words], check=True, text=True,
                          stdout=subprocess.PIPE).stdout.splitlines()


def masked(error: str) -> str:
    """Returns the reason of an error: "exit 1: row 7" has the reason "exit 1: row #"."""
    code, text = error.split(": ", 1)
    return f"{code}: {re.sub('[0-9]+', '#', text)}"


def pick(row: dict[str, Any], names: Iterable[str]) -> dict[str, Any]:
    return {name: row[name] for name in names}


def keyed(pairs: Iterable[tuple[Any, dict[str, Any]]]) -> Rows:
    """Like dict, but a row must not be shown twice."""
    rows: Rows = {}
    for key, row in pairs:
        assert key not in rows, f"{key} has two rows"
        rows[key] = row
    return rows


#  ---------------------------------------------------------------------------------
#  JSON

def objects(*words: str) -> list[dict[str, Any]]:
    return [json.loads(line) for line in run("--json", *words)]


def json_status() -> Rows:
    names = (*STATES, *COUNTERS, "retrying", "workers", "slots")
    return keyed((row["group"], pick(row, names)) for row in objects("status")[0]["groups"])


def json_explain() -> Rows:
    names = ("delayed", "blocked", "ready", "running", "retrying")
    return {group: pick({"retrying": 0} | objects("explain", group)[0], names) for group in GROUPS}


def json_ls() -> Rows:
    names = ("group", "state", "attempts", "retrying", "last_error")
    return keyed((row["task"], pick({"retrying": 0, "last_error": ""} | row, names))
                 for row in objects("ls", "--limit", "1000"))


def json_failures() -> Rows:
    return keyed(((row["group"], row["reason"], row["retrying"] > 0),
                  pick(row, ("count", "retrying"))) for row in objects("failures"))


def json_worker() -> Rows:
    return keyed((row["name"], pick(row, ("held", "slots")) | {"groups": sorted(row["groups"])})
                 for row in objects("worker"))


def json_batch() -> Rows:
    names = ("pushed", "running", "done", "dead", "cancelled", "sealed", "percent")
    return keyed((f"{row['group']}/{row['name']}", pick(row, names)) for row in objects("batch"))


#  ---------------------------------------------------------------------------------
#  Text

def table(lines: list[str], title: str) -> list[dict[str, str]]:
    """Returns the rows below the line that begins with a title, by the titles in lower case.

    Cells are two or more blanks apart. A line with fewer cells, such as a footnote, is left out.
    """
    first = next(at for at, line in enumerate(lines) if line.lstrip().startswith(title))
    titles, *rows = [re.split(r"\s{2,}", line.strip()) for line in lines[first:]]
    return [dict(zip(map(str.lower, titles), row)) for row in rows if len(row) >= len(titles)]


def numbers(row: dict[str, str], names: str, **titles: str) -> dict[str, Any]:
    """Returns columns as numbers. A table may leave out a column in which all numbers are 0."""
    titles |= {name: name for name in names.split()}
    return {name: int(row.get(title, "0").rstrip(" %")) for name, title in titles.items()}


def text_status() -> Rows:
    names = "delayed blocked ready running retrying done dead finished failed retried workers"
    return keyed((row["group"].rstrip("*"), numbers(row, names))
                 for row in table(run("status"), "GROUP"))


def top_frame() -> list[str]:
    """Returns the first frame, after which the program is ended."""
    with subprocess.Popen(["stint", "--timeout", f"{WAIT}s", "top"], stdout=subprocess.PIPE,
                          text=True) as top:
        lines: list[str] = []
        for line in top.stdout or ():
            if lines and line.startswith("stint-broker"):
                break
            lines.append(line)
        top.terminate()
    return lines


def text_top() -> Rows:
    lines = top_frame()
    rows = keyed((row["group"].rstrip("*"),
                  numbers(row, "ready running dead delayed blocked workers retrying"))
                 for row in table(lines, "GROUP"))
    totals = {name: count for count, name in re.findall(r"(\d+) (\w+)", lines[0] + lines[1])}
    return rows | {"all": numbers(totals, "ready running dead retrying workers")}


def text_ls() -> Rows:
    return keyed((int(row["task"]), {
        "group": row["group"], "word": row["state"], "attempts": int(row["attempts"]),
        "last_error": row["error"] if row["state"] == "retrying" else ""})
        for row in table(run("ls", "--limit", "1000"), "TASK"))


def text_failures() -> Rows:
    return keyed(((row["group"], masked(row["reason"]), row["retrying"] != "0"),
                  numbers(row, "retrying", count="dead"))
                 for row in table(run("failures"), "GROUP"))


def text_worker() -> Rows:
    return keyed((row["name"],
                  numbers(row, "held slots") | {"groups": sorted(row["groups"].split(","))})
                 for row in table(run("worker"), "NAME"))


def text_batch() -> Rows:
    return keyed((row["batch"], {"word": row["state"]} | numbers(
        row, "running done dead cancelled", pushed="tasks", percent="ended"))
        for row in table(run("batch"), "BATCH"))


#  ---------------------------------------------------------------------------------
#  Metrics

METRICS = {
    **{state: f'stint_tasks{{group="%s",state="{state}"}}' for state in STATES},
    "retrying": 'stint_tasks_retrying{group="%s"}',
    "workers": 'stint_group_workers{group="%s"}',
    "slots": 'stint_slots{group="%s"}',
    "pushed": 'stint_tasks_pushed_total{group="%s"}',
    "finished": 'stint_tasks_ended_total{group="%s",end="done"}',
    "failed": 'stint_tasks_ended_total{group="%s",end="dead"}',
    "cancellations": 'stint_tasks_ended_total{group="%s",end="cancelled"}',
    "retried": 'stint_attempts_retried_total{group="%s"}',
    "reactivated": 'stint_tasks_reactivated_total{group="%s"}'}


def series() -> dict[str, float]:
    with urllib.request.urlopen(PAGE + "metrics", timeout=WAIT) as answer:
        return {name: float(value) for name, value in
                re.findall(r"^(stint\S+) (\S+)$", answer.read().decode(), re.MULTILINE)}


def metrics() -> Rows:
    values = series()
    rows = {group: {name: values.get(form % group) for name, form in METRICS.items()}
            for group in GROUPS}
    return rows | {"all": {"workers": values.get("stint_workers")}}


#  ---------------------------------------------------------------------------------
#  The page

ON_PAGE = {"finished": "succeeded", "failed_attempts": "failed-attempts"}  # other names are equal
TILES = ("finished failed_attempts running ready retrying delayed blocked dead cancelled workers "
         "slots")
FIGURES = """return Object.fromEntries(
    [...document.querySelectorAll(`${arguments[0]} [data-figure]`)]
        .map((node) => [node.dataset.figure, node.textContent]))"""
TABLE = """const [titles, ...rows] = [...document.querySelectorAll(
        `table[aria-label="${arguments[0]}"] tr`)].map(({ cells }) => [...cells]);
    return rows.map((row) => Object.fromEntries(row.map((cell, at) =>
        [titles[at].textContent.toLowerCase(), cell.textContent.trim()])))"""


class Page:

    def __init__(self, browser: Browser) -> None:
        self._browser = browser
        browser.look(1400, "light")
        browser.open(PAGE)

    def _go(self, address: str) -> None:
        """Shows a view with new answers, without waiting for the page to ask for them."""
        self._browser.run("location.hash = arguments[0]", f"#/{address}")
        self._browser.wait(address, "return drawn.address === location.hash")
        self._browser.resolve("get('api/overview').then(take).then(() => refresh(true))")

    def _figures(self, place: str, names: str) -> dict[str, Any]:
        shown = self._browser.run(FIGURES, place)
        return numbers(shown, "", **{name: ON_PAGE.get(name, name) for name in names.split()})

    def _table(self, label: str) -> list[dict[str, str]]:
        return self._browser.run(TABLE, label)

    def overview(self) -> Rows:
        self._go("")
        return {"all": self._figures(".totals", TILES)} | keyed(
            (row["group"], numbers(row, "running ready retrying dead workers",
                                   finished="succeeded", failed_attempts="failed attempts"))
            for row in self._table("Groups"))

    def chart(self) -> Rows:
        """The legend has all attempts, because stint-web was started before the first push."""
        self._go("")
        return {"all": numbers(self._browser.run(FIGURES, "figure"), "", **{
            name: "chart-" + name for name in ("finished", "retried", "failed")})}

    def groups(self) -> Rows:
        """Returns the totals of each group, and its dead tasks by reason."""
        rows: Rows = {}
        for group in GROUPS:
            self._go(f"group/{group}")
            rows[group] = self._figures(".totals", TILES)
            rows |= keyed(((group, row["reason"], False), numbers(row, "", count="tasks"))
                          for row in self._table("Dead tasks by reason"))
        return rows

    def tasks(self) -> Rows:
        """Returns the tasks of each group, and the numbers on the tabs above them."""
        rows: Rows = {}
        for group in GROUPS:
            address = f"tasks?group={group}"
            while address:
                self._go(address)
                rows |= keyed((int(row["task"]), {"word": row["state"], "group": row["group"]}
                               | numbers(row, "attempts")) for row in self._table("Tasks"))
                address = self._browser.run("""return [...document.querySelectorAll("main a")]
                    .find((link) => link.textContent === "Next")?.hash.slice(2)""")
            rows[group] = self._figures(".tabs", " ".join((*STATES, "retrying")))
        return rows

    def workers(self) -> Rows:
        self._go("workers")
        return keyed((row["worker"], numbers(row, "slots", held="tasks held")
                      | {"groups": sorted(row["groups"].split())})
                     for row in self._table("Workers"))

    def batches(self) -> Rows:
        self._go("batches")
        return keyed((f"{row['group']}/{row['batch']}",
                      {"word": row["state"]} | numbers(row, "dead", pushed="tasks"))
                     for row in self._table("Batches"))
