"""A transactional outbox: pushes that commit or roll back with a PostgreSQL or SQLite transaction.

    outbox.create_table(connection)                   # once
    outbox.push(connection, "mail", "ann")            # in the transaction of the application
    outbox.relay(connection)                          # in a process of its own

A connection is one of sqlite3, psycopg, psycopg2 or Django.

push() inserts a row with a unique key. A relay pushes the row with this key, and then deletes it.
The broker ignores a repeated push of the key, so a relay may crash at any point, and several relays
need no locks. No transaction is open while a relay waits for the broker.
"""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import contextlib
import inspect
import json
import secrets
import sys
import time
from typing import TYPE_CHECKING, Any, NamedTuple, NoReturn, Optional

from ._calls import Content, make_item
from ._client import Client
from ._errors import Refused, Timeout
from ._log import log
from ._options import Options
from ._terms import SPANS, check_name, terms
from ._trace import current, join

if TYPE_CHECKING:
    from typing_extensions import Unpack

__all__ = ["create_table", "find", "push", "relay"]

RESERVED_MS = 86_400_000  # default of unique_for
ROWS_MAX = 100  # of a group in one pass; they are in memory together
POLL_SECONDS = 0.2
RETRY_SECONDS = 5  # time-out of a push, and the pause of a group that accepts no tasks
ONE_ROW = "WHERE task_group = %s AND task_key = %s"
FINAL = {"invalid", "malformed", "unknown", "sealed", "aborted"}  # refusals that concern one row


class Row(NamedTuple):
    """A task that is still in the outbox. error is the reason if the broker has refused it."""

    payload: bytes
    error: Optional[str]


def _is_sqlite(connection: Any) -> bool:
    return "sqlite3" in sys.modules and isinstance(connection, sys.modules["sqlite3"].Connection)


def _execute(connection: Any, statement: str, *values: Any) -> list[Any]:
    """Runs a statement with %s for its values, and returns its rows as sequences."""
    if not hasattr(connection, "cursor") or inspect.iscoroutinefunction(connection.commit):
        raise TypeError("the outbox needs a blocking connection of sqlite3, psycopg, psycopg2 or"
                        f" Django, not {type(connection).__name__}")
    with contextlib.closing(connection.cursor()) as cursor:
        cursor.execute(statement.replace("%s", "?") if _is_sqlite(connection) else statement,
                       values)
        rows = cursor.fetchall() if cursor.description else []
    return [list(row.values()) if isinstance(row, dict) else row for row in rows]


def create_table(connection: Any) -> None:
    """Creates the table stint_outbox unless it exists. The caller commits."""
    is_sqlite = _is_sqlite(connection) or getattr(connection, "vendor", "") == "sqlite"
    serial, blob = ("INTEGER", "BLOB") if is_sqlite else ("BIGSERIAL", "BYTEA")
    _execute(connection, f"""CREATE TABLE IF NOT EXISTS stint_outbox (
        id {serial} PRIMARY KEY, task_group TEXT NOT NULL, task_key TEXT NOT NULL,
        payload {blob} NOT NULL, options TEXT NOT NULL, created_ms BIGINT NOT NULL, error TEXT,
        UNIQUE (task_group, task_key))""")
    _execute(connection, "CREATE INDEX IF NOT EXISTS stint_outbox_waiting"
                         " ON stint_outbox (task_group, id) WHERE error IS NULL")


def push(connection: Any, group: str, payload: Content = None,
         **options: Unpack[Options]) -> str:  # type: ignore[misc]
    """Adds a task to the open transaction, and returns its name, "GROUP/KEY". The caller commits.

    The payload is text, bytes or a prepared call. The options are those of Client.push, except
    unique_then. delay counts from this call. The key is unique, or else random. unique_for (one
    day) is how long after the end of the task a relay can repeat the push without a duplicate. The
    broker knows the name when a relay has pushed the task.
    """
    body, given = make_item(payload, check_name(group), terms(options))
    if "unique_then" in given:
        raise ValueError("a task in the outbox cannot have the option unique_then, because a relay"
                         " may repeat its push: leave it out, or push after the commit")
    given = {**given, "unique_for": given.get("unique_for") or RESERVED_MS}
    key = given.pop("unique", None) or secrets.token_hex(12)
    if meta := join(given.get("meta", {}), current()):
        given["meta"] = meta
    _execute(connection, "INSERT INTO stint_outbox (task_group, task_key, payload, options,"
                         " created_ms) VALUES (%s, %s, %s, %s, %s) ON CONFLICT DO NOTHING",
             group, key, body, json.dumps(given), time.time_ns() // 1_000_000)
    return f"{group}/{key}"


def find(connection: Any, task: str) -> Optional[Row]:
    """Returns the row of a task that push() has named, or None if it is not in the outbox.

    A row is deleted after its push, so look here first, and then ask the broker.
    """
    group, _, key = task.partition("/")
    rows = _execute(connection, f"SELECT payload, error FROM stint_outbox {ONE_ROW}", group, key)
    return Row(bytes(rows[0][0]), rows[0][1]) if rows else None


def _read_options(text: str, created_ms: int) -> dict[str, Any]:
    """Returns the options of a row for Client.push, with the rest of its delay."""
    options = json.loads(text)
    if "delay" in options:
        waited_ms = max(0, time.time_ns() // 1_000_000 - created_ms)
        options["delay"] = max(0, options["delay"] - waited_ms)
    return {name: f"{value}ms" if name in SPANS else value for name, value in options.items()}


def _push_row(client: Client, group: str, row: Any) -> Optional[str]:
    """Pushes a row. Returns the reason if a repetition would fail, too; raises other errors."""
    key, payload, options, created_ms = row
    try:
        client.push(group, bytes(payload), unique=key, **_read_options(options, created_ms))
    except (Refused, TypeError, ValueError) as error:
        if isinstance(error, Refused) and error.code not in FINAL:
            raise
        log.error("outbox: %s/%s is refused, and stays in the table stint_outbox until you delete"
                  " it or set its error to NULL: %s", group, key, error)
        return str(error)
    return None


def _relay_group(connection: Any, client: Client, group: str) -> tuple[int, bool]:
    """Relays the oldest rows of a group. Returns how many, and whether the group accepts tasks."""
    rows = _execute(connection, "SELECT task_key, payload, options, created_ms FROM stint_outbox"
                                " WHERE task_group = %s AND error IS NULL ORDER BY id LIMIT %s",
                    group, ROWS_MAX)
    connection.commit()
    errors: dict[str, Optional[str]] = {}
    try:
        for row in rows:
            errors[row[0]] = _push_row(client, group, row)
    except (Refused, Timeout) as error:
        log.warning("outbox: the tasks of %s stay in the outbox for now: %s", group, error)
    for key, reason in errors.items():
        if reason is None:
            _execute(connection, f"DELETE FROM stint_outbox {ONE_ROW}", group, key)
        else:
            _execute(connection, f"UPDATE stint_outbox SET error = %s {ONE_ROW}",
                     reason, group, key)
    connection.commit()
    return len(errors), len(errors) == len(rows)


def relay(connection: Any, client: Optional[Client] = None) -> NoReturn:
    """Pushes the committed rows for ever, those of each group in the order of their insertion.

    The connection must be used for nothing else, because the relay commits. An error of the
    database is raised. The relay outlasts a broker that is down, and a group that is full or
    draining; each try holds up the other groups for the time-out of the client.
    """
    client = client or Client(timeout=RETRY_SECONDS)
    paused_until: dict[str, float] = {}
    while True:
        groups = _execute(connection,
                          "SELECT DISTINCT task_group FROM stint_outbox WHERE error IS NULL")
        connection.commit()
        now, relayed = time.monotonic(), 0
        paused_until = {group: until for group, until in paused_until.items() if until > now}
        for group in [row[0] for row in groups if row[0] not in paused_until]:
            count, accepts = _relay_group(connection, client, group)
            relayed += count
            if not accepts:
                paused_until[group] = time.monotonic() + RETRY_SECONDS
        if not relayed:
            time.sleep(POLL_SECONDS)
