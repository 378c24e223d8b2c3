"""The app and the client of bench_bulk.sh.

One worker with four threads serves both functions, and each thread has a connection. A measurement
pushes a backlog into the paused group, and lasts from its resumption until the last result is
durable. Then every result and every row of the table are checked.
"""
#  SPDX-License-Identifier: MPL-2.0
import os
import statistics
import subprocess
import sys
import threading
import time
from typing import Any

import psycopg

import stint

SLOTS, TASKS = 4, 20000
TIMEOUT = int(os.environ["TEST_TIMEOUT"])
app = stint.App("insert")
local = threading.local()


def execute(statement: str, *values: Any) -> Any:
    """Runs a statement in a transaction of its own."""
    if not hasattr(local, "connection"):
        local.connection = psycopg.connect(autocommit=True, client_encoding="utf8")
    return local.connection.execute(statement, values or None)


@app.function
def single(row: dict[str, Any]) -> int:
    execute("INSERT INTO events VALUES (%s, %s)", row["id"], row["text"])
    return row["id"]


@app.bulk
def bulk(rows: list[dict[str, Any]]) -> list[int]:
    ids = [row["id"] for row in rows]
    execute("INSERT INTO events SELECT * FROM unnest(%b::bigint[], %b::text[])",
            ids, [row["text"] for row in rows])
    return ids


@app.function
def mark() -> None:
    """Runs after a batch."""


def measure(client: stint.Client, function: stint.Function, batch: str) -> float:
    """Returns the tasks per second."""
    rows = [{"id": number, "text": f"event {number}"} for number in range(TASKS)]
    execute("TRUNCATE events")
    client.group.pause(app.group)
    function.options(batch=batch, attempts=1).push_many((row,) for row in rows)
    app.seal(batch)
    end = mark.options(after_batch=batch).push()
    began = time.monotonic()
    client.group.resume(app.group)
    end.wait(timeout=TIMEOUT)
    rate = TASKS / (time.monotonic() - began)
    assert app.results(batch) == list(range(TASKS)), "wrong results"
    stored = execute("SELECT id, text FROM events ORDER BY id").fetchall()
    assert stored == [(row["id"], row["text"]) for row in rows], "wrong rows"
    return rate


def main() -> None:
    execute("CREATE TABLE events (id bigint PRIMARY KEY, text text NOT NULL)")
    print(f"\nInserts into PostgreSQL, tasks/s\n{'':14}{'single':>10}{'bulk':>10}{'times':>10}")
    rounds = []
    with stint.Client() as client:
        mark.push().wait(timeout=TIMEOUT)
        for number in range(1, int(os.environ.get("ROUNDS", 3)) + 1):
            rates = {one: measure(client, one, f"{one.name}-{number}")
                     for one in ((single, bulk) if number % 2 else (bulk, single))}
            rounds.append((rates[single], rates[bulk], rates[bulk] / rates[single]))
            print_row(f"round {number}", *rounds[-1])
    print_row("median", *map(statistics.median, zip(*rounds)))


def print_row(name: str, one: float, many: float, ratio: float) -> None:
    print(f"{name:14}{one:10,.0f}{many:10,.0f}{ratio:10.2f}", flush=True)


if __name__ == "__main__":
    if sys.argv[1:] == ["serve"]:
        app.serve(slots=SLOTS)
    else:
        with subprocess.Popen([sys.executable, __file__, "serve"]) as worker:
            try:
                main()
            finally:
                worker.terminate()
