"""A transactional outbox: pushes that commit or roll back with a PostgreSQL or SQLite transaction.

    outbox.create_table(connection)                   # once
    outbox.push(connection, "mail", "ann")            # in the transaction of the application
    outbox.relay(connection)                          # in a process of its own

A connection is one of sqlite3, psycopg, psycopg2 or Django, or a SQLAlchemy session or connection.

push() inserts a row with a unique key. A relay pushes the row with this key, and then deletes it.
The broker ignores a repeated push of the key, so a relay may crash at any point, and several relays
need no locks. No transaction is open while a relay waits for the broker.
"""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import contextlib
import inspect
import json
import logging
import secrets
import sys
import time
from typing import TYPE_CHECKING, Any, Iterator, NamedTuple, NoReturn, Optional

from . import Client, Options, Refused, Timeout
from ._calls import Content, make_item
from ._chain import Chain
from ._terms import check_name
from ._trace import join, traced
from .hooks import pushing

if TYPE_CHECKING:
    from typing_extensions import Unpack

__all__ = ["create_table", "find", "push", "relay"]

RESERVED_MS = 86_400_000  # default of unique_for
ROWS_MAX = 100  # of a group in one pass; they are in memory together
POLL_SECONDS = 0.2
RETRY_SECONDS = 5  # time-out of a push, and the pause of a group that accepts no tasks
ONE_ROW = "WHERE task_group = %s AND task_key = %s"
FINAL = {"invalid", "malformed", "unknown", "sealed", "aborted"}  # refusals that concern one row

log = logging.getLogger("stint")


class Row(NamedTuple):
    """A task that is still in the outbox. error is the reason if the broker has refused it."""

    payload: bytes
    error: Optional[str]


def _unwrap(connection: Any) -> Any:
    """Returns the connection that has the transaction, if this is a session of SQLAlchemy."""
    if inspect.iscoroutinefunction(getattr(connection, "commit", None)) or not any(
            hasattr(connection, name) for name in ("cursor", "get_bind", "exec_driver_sql")):
        raise TypeError("the outbox needs a blocking connection of sqlite3, psycopg, psycopg2,"
                        f" Django or SQLAlchemy, not {type(connection).__name__}"
                        + ": call it through run_sync" * hasattr(connection, "run_sync"))
    return connection.connection() if hasattr(connection, "get_bind") else connection


def _is_sqlite3(connection: Any) -> bool:
    driver = getattr(connection, "driver_connection", connection)  # from a pool of SQLAlchemy
    return "sqlite3" in sys.modules and isinstance(driver, sys.modules["sqlite3"].Connection)


def _is_sqlite(connection: Any) -> bool:
    connection = _unwrap(connection)
    if hasattr(connection, "exec_driver_sql"):
        return bool(connection.dialect.name == "sqlite")
    return _is_sqlite3(connection) or getattr(connection, "vendor", "") == "sqlite"


def _execute(connection: Any, statement: str, *values: Any) -> list[Any]:
    """Runs a statement with %s for its values, and returns its rows as sequences."""
    connection = _unwrap(connection)
    if hasattr(connection, "exec_driver_sql"):  # SQLAlchemy knows the placeholders of its driver
        named = {f"v{at}": value for at, value in enumerate(values)}
        text = sys.modules["sqlalchemy"].text(statement % tuple(f":{name}" for name in named))
        result = connection.execute(text, named)
        return list(result) if result.returns_rows else []
    with contextlib.closing(connection.cursor()) as cursor:
        cursor.execute(statement.replace("%s", "?") if _is_sqlite3(connection) else statement,
                       values)
        rows = cursor.fetchall() if cursor.description else []
    return [list(row.values()) if isinstance(row, dict) else row for row in rows]


def create_table(connection: Any) -> None:
    """Creates the table stint_outbox unless it exists. The caller commits."""
    serial, blob = ("INTEGER", "BLOB") if _is_sqlite(connection) else ("BIGSERIAL", "BYTEA")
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
    broker knows the name when a relay has pushed the task. The hooks of a push run here, and not
    in the relay.
    """
    body, given = make_item(payload, check_name(group), traced(options))
    if "unique_then" in given:
        raise ValueError("a task in the outbox cannot have the option unique_then, because a relay"
                         " may repeat its push: leave it out, or push after the commit")
    given = {**given, "unique_for": given.get("unique_for") or RESERVED_MS}
    key = given.pop("unique", None) or secrets.token_hex(12)
    with pushing(group, 1) as hooked:
        given = hooked.extend(given)
        if meta := join(given.get("meta", {}), given.pop("trace", {})):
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


def _read_row(row: Any) -> tuple[bytes, dict[str, Any]]:
    """Returns the payload and the terms of a row, with the rest of its delay."""
    key, payload, options, created_ms = row
    terms = {**json.loads(options), "unique": key}
    if "delay" in terms:
        waited_ms = max(0, time.time_ns() // 1_000_000 - created_ms)
        terms["delay"] = max(0, terms["delay"] - waited_ms)
    return bytes(payload), terms


def _push_rows(chain: Chain, group: str, rows: list[Any]) -> list[Optional[str]]:
    """Pushes the first rows, and returns None for each, or the reason if a repetition fails, too.

    Raises other errors.
    """
    try:
        tasks = [_read_row(rows[0])]
        with contextlib.suppress(TypeError, ValueError):  # a damaged row fails when it is the first
            for row in rows[1:chain.most()]:
                tasks.append(_read_row(row))
        return [None] * chain.push(group, tasks)
    except (Refused, TypeError, ValueError) as error:
        if isinstance(error, Refused) and error.code not in FINAL:
            raise
        log.error("outbox: %s/%s is refused, and stays in the table stint_outbox until you delete"
                  " it or set its error to NULL: %s", group, rows[0][0], error)
        return [str(error)]


def _settle(connection: Any, group: str, errors: dict[str, Optional[str]]) -> None:
    """Marks the refused rows and deletes the others. Locks in the order of ids cannot deadlock."""
    for key, reason in errors.items():
        if reason is not None:
            _execute(connection, f"UPDATE stint_outbox SET error = %s {ONE_ROW}",
                     reason, group, key)
            connection.commit()
    if pushed := [key for key, reason in errors.items() if reason is None]:
        locking = "" if _is_sqlite(connection) else " ORDER BY id FOR UPDATE"
        _execute(connection, "DELETE FROM stint_outbox WHERE id IN (SELECT id FROM stint_outbox"
                 f" WHERE task_group = %s AND task_key IN ({', '.join(['%s'] * len(pushed))})"
                 f"{locking})", group, *pushed)
        connection.commit()


def _relay_group(connection: Any, chain: Chain, group: str) -> tuple[int, bool]:
    """Relays the oldest rows of a group. Returns how many, and whether the group accepts tasks."""
    rows = _execute(connection, "SELECT task_key, payload, options, created_ms FROM stint_outbox"
                                " WHERE task_group = %s AND error IS NULL ORDER BY id LIMIT %s",
                    group, ROWS_MAX)
    connection.commit()
    errors: list[Optional[str]] = []
    try:
        while len(errors) < len(rows):
            errors += _push_rows(chain, group, rows[len(errors):])
    except (Refused, Timeout) as error:
        log.warning("outbox: the tasks of %s stay in the outbox for now: %s", group, error)
    _settle(connection, group, {row[0]: reason for row, reason in zip(rows, errors)})
    return len(errors), len(errors) == len(rows)


def _find_groups(connection: Any) -> Iterator[str]:
    """Yields the groups that have waiting rows. SELECT DISTINCT would read the whole backlog."""
    group = ""
    while group := _execute(connection, "SELECT min(task_group) FROM stint_outbox"
                                        " WHERE error IS NULL AND task_group > %s", group)[0][0]:
        yield group


def relay(connection: Any, client: Optional[Client] = None) -> NoReturn:
    """Pushes the committed rows for ever, those of each group in the order of their insertion.

    The connection must be used for nothing else, because the relay commits. An error of the
    database is raised. The relay outlasts a broker that is down, and a group that is full or
    draining; each try holds up the other groups for the time-out of the client.
    """
    chain = Chain(client or Client(timeout=RETRY_SECONDS))
    paused_until: dict[str, float] = {}
    while True:
        groups = list(_find_groups(connection))
        connection.commit()
        now, relayed = time.monotonic(), 0
        paused_until = {group: until for group, until in paused_until.items() if until > now}
        for group in [group for group in groups if group not in paused_until]:
            count, accepts = _relay_group(connection, chain, group)
            relayed += count
            if not accepts:
                paused_until[group] = time.monotonic() + RETRY_SECONDS
        if not relayed:
            time.sleep(POLL_SECONDS)
