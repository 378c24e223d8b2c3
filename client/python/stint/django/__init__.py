"""A backend for the tasks framework of Django 6 (common/docs/django.md).

    INSTALLED_APPS = [..., "stint.django"]
    TASKS = {"default": {"BACKEND": "stint.django.Backend"}}

A queue is a group, and a task has a random unique key. The id of its result is "QUEUE.KEY", which
is known before the broker has the task, and fits into a URL. The payload is a call in JSON. The
broker deletes it when the task is done, so the result repeats the call.
"""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import contextlib
import dataclasses
import datetime
import functools
import json
import math
import os
import re
import secrets
import socket
import traceback
from typing import Any, NoReturn, Optional

from django import setup  # type: ignore[import]
from django.apps import apps as registry  # type: ignore[import]
from django.core.exceptions import ImproperlyConfigured  # type: ignore[import]
from django.db import close_old_connections, connections, reset_queries  # type: ignore[import]
from django.tasks import Task, TaskContext, TaskResult, signals  # type: ignore[import]
from django.tasks import TaskResultStatus as Status
from django.tasks import task_backends
from django.tasks.backends.base import BaseTaskBackend  # type: ignore[import]
from django.tasks.base import TaskError  # type: ignore[import]
from django.tasks.exceptions import InvalidTask, TaskResultDoesNotExist  # type: ignore[import]
from django.utils import timezone  # type: ignore[import]
from django.utils.json import normalize_json  # type: ignore[import]
from django.utils.module_loading import import_string  # type: ignore[import]

from .. import Client, Later, Over, Payload, Refused, outbox

OPTIONS = ("BROKER", "KEY_FILE", "OUTBOX", "TASK_OPTIONS", "TIMEOUT")
OWN_TASK_OPTIONS = {"delay", "priority", "unique", "unique_then"}
VENDORS = ("postgresql", "sqlite")  # of databases that can have an outbox
QUEUE = r"[A-Za-z0-9_][A-Za-z0-9._-]{0,37}"  # Django requires ids of less than 64 characters
STATUSES = {"running": Status.RUNNING, "dead": Status.FAILED, "cancelled": Status.FAILED}
FIELDS = {"key", "task", "args", "kwargs", "priority", "run_after", "enqueued_at"}  # of a call
TIMES = ("enqueued_at", "started_at", "finished_at")
#  The reason that a worker gives for an exception: a line with its class, and the traceback
RAISED = re.compile(r"([\w.<>]+)(?::[^\n]*)?\n(?!caused by )(.*Traceback \(most recent.*)", re.S)

#  Django creates a backend for each thread, and these share a connection to the broker.
_connect = functools.lru_cache(maxsize=None)(Client)


class Backend(BaseTaskBackend):  # type: ignore[misc]
    """Pushes Django's tasks to a broker, or into the outbox of the open transaction."""

    supports_async_task = supports_defer = supports_get_result = supports_priority = True

    def __init__(self, alias: str, params: dict[str, Any]) -> None:
        super().__init__(alias, params)
        for name in sorted(self.options.keys() - OPTIONS):
            raise ImproperlyConfigured(
                f"TASKS[{alias!r}] has the unknown option {name!r}: there are {', '.join(OPTIONS)}")
        for name in sorted(OWN_TASK_OPTIONS.intersection(self.options.get("TASK_OPTIONS", ()))):
            raise ImproperlyConfigured(
                f"the backend sets {name} itself: remove it from TASK_OPTIONS of TASKS[{alias!r}]")

    @property
    def client(self) -> Client:
        """The client of the broker."""
        return _connect(self.options.get("BROKER"), self.options.get("KEY_FILE"),
                        timeout=self.options.get("TIMEOUT", "5s"))

    @property
    def database(self) -> Any:
        """This thread's connection to the database with the outbox, or None."""
        if (alias := self.options.get("OUTBOX")) is None:
            return None
        if alias not in connections or connections[alias].vendor not in VENDORS:
            raise ImproperlyConfigured(f"OUTBOX of TASKS[{self.alias!r}] must name a PostgreSQL or"
                                       f" SQLite database in DATABASES, not {alias!r}")
        return connections[alias]

    def validate_task(self, task: Task) -> None:
        """Also checks that the name of the queue can be that of a group."""
        super().validate_task(task)
        if not re.fullmatch(QUEUE, task.queue_name):
            raise InvalidTask(f"Queue {task.queue_name!r} is not valid for stint: use 1 to 38"
                              " characters out of A-Z a-z 0-9 . _ - and do not begin with . or -")

    def enqueue(self, task: Task, args: Any, kwargs: Any) -> TaskResult:
        """Returns when the task is durable, or is a part of the open transaction."""
        self.validate_task(task)
        key, queue = secrets.token_hex(12), task.queue_name
        call = {"key": key, "task": task.module_path, "args": normalize_json(args),
                "kwargs": normalize_json(kwargs), "priority": task.priority,
                "run_after": task.run_after and task.run_after.isoformat(),
                "enqueued_at": timezone.now().isoformat()}
        options = {"attempts": 1, **self.options.get("TASK_OPTIONS", {}), **_scheduling(task)}
        database = self.database
        if database is not None and _is_in_transaction(database):
            outbox.push(database, queue, json.dumps(call), unique=key, **options)
        else:
            self.client.push(queue, json.dumps(call), unique=key, **options)
        result = _make_result(self.alias, queue, call, Status.READY, task=task)
        signals.task_enqueued.send(type(self), task_result=result)
        return result

    def get_result(self, result_id: str) -> TaskResult:
        """Returns the present state of a task, from the outbox or from the broker."""
        if not (parts := re.fullmatch(rf"({QUEUE})\.([0-9a-f]{{24}})", str(result_id))):
            raise TaskResultDoesNotExist(result_id)
        queue, key = parts.groups()
        if self.database is not None and (row := outbox.find(self.database, f"{queue}/{key}")):
            return _make_result(self.alias, queue, json.loads(row.payload),
                                Status.READY if row.error is None else Status.FAILED, row.error)
        try:
            return _make_result(self.alias, queue, *self._ask_broker(f"{queue}/{key}"))
        except Refused as error:
            if error.code == "unknown":
                raise TaskResultDoesNotExist(result_id) from None
            raise

    def _ask_broker(self, name: str) -> tuple[dict[str, Any], Status, Optional[str]]:
        """Returns the call of a task with its history, its status, and its last failure."""
        shown, now, payload = self.client.show(name), timezone.now(), b""
        if shown["state"] != "done":
            with contextlib.suppress(Refused):  # the task may be done by now
                payload = self.client.payload(shown["task"])
        last = self.client.result(shown["task"])
        if last.state == "done":
            return json.loads(last), Status.SUCCESSFUL, None
        call = json.loads(payload or self.client.payload(shown["task"]))  # raises the refusal
        status = STATUSES.get(shown["state"], Status.READY)
        has_failed = status == Status.FAILED or shown["failures"]
        return ({**call, **_history(shown, now, call["enqueued_at"])}, status,
                (last.decode(errors="replace") or shown["state"]) if has_failed else None)


def _is_in_transaction(database: Any) -> bool:
    """Opens no connection, so that a push outside of a transaction needs no database."""
    if database.connection is None:
        return bool(database.in_atomic_block or not database.settings_dict["AUTOCOMMIT"])
    return bool(database.in_atomic_block or not database.get_autocommit())


def _scheduling(task: Task) -> dict[str, Any]:
    """Returns the options for run_after and the priority. Only priority 0 becomes the default."""
    seconds = task.run_after.timestamp() - timezone.now().timestamp() if task.run_after else 0
    return {"priority": 5 + int(math.copysign(math.ceil(abs(task.priority) / 25), task.priority)),
            "delay": datetime.timedelta(seconds=seconds) if seconds > 0 else None}


def _history(shown: dict[str, Any], now: datetime.datetime, enqueued_at: str) -> dict[str, Any]:
    """Returns the times and workers of a task that is not done. The broker reports ages."""
    def ago(age_ms: int) -> str:
        return max(now - datetime.timedelta(milliseconds=age_ms),
                   datetime.datetime.fromisoformat(enqueued_at)).isoformat()

    attempts = list(shown.get("past", ()))
    if shown["state"] == "running":
        attempts.append({"began": shown.get("ran", 0), "worker": shown["worker"]})
    workers = [attempt.get("worker", "") for attempt in attempts]
    return {"started_at": ago(attempts[-1]["began"]) if attempts else None,
            "finished_at": ago(shown["ended"]) if "ended" in shown else None,
            "worker_ids": [""] * (shown["attempts"] - len(workers)) + workers}


def _read_error(reason: str) -> TaskError:
    """Returns a failure. If the task has raised no exception, its class is stint.Failed."""
    if not (raised := RAISED.fullmatch(reason)):
        return TaskError(exception_class_path="stint.Failed", traceback=reason)
    path = raised[1] if "." in raised[1] else f"builtins.{raised[1]}"
    return TaskError(exception_class_path=path, traceback=raised[2])


def _read_time(text: Optional[str]) -> Optional[datetime.datetime]:
    return datetime.datetime.fromisoformat(text) if text else None


def _import_task(path: str) -> Task:
    if not isinstance(task := import_string(path), Task):
        raise Refused(f"{path} is not a task: decorate it with django.tasks.task")
    return task


def _restore_task(alias: str, queue: str, call: dict[str, Any]) -> Task:
    """Returns a task as it was enqueued, even if this release lacks its function or queue."""
    def missing(*arguments: Any, **keywords: Any) -> NoReturn:
        raise ImportError(f"the task {call['task']} does not exist in this release")

    try:
        found = _import_task(call["task"])
        task = object.__new__(type(found))  # the constructor would validate it
        fields = {field.name: getattr(found, field.name) for field in dataclasses.fields(found)}
    except (ImportError, Refused):
        missing.__module__, _, missing.__name__ = call["task"].rpartition(".")
        missing.__qualname__ = missing.__name__
        task, fields = object.__new__(Task), {"func": missing, "takes_context": False}
    fields.update(priority=call["priority"], queue_name=queue, backend=alias,
                  run_after=_read_time(call["run_after"]))
    for name, value in fields.items():
        object.__setattr__(task, name, value)
    return task


def _make_result(alias: str, queue: str, call: dict[str, Any], status: Status,
                 reason: Optional[str] = None, task: Optional[Task] = None) -> TaskResult:
    task = task or _restore_task(alias, queue, call)
    times = {name: _read_time(call.get(name)) for name in TIMES}
    result = TaskResult(
        task=task, id=f"{queue}.{call['key']}", status=status, backend=alias, args=call["args"],
        kwargs=call["kwargs"], errors=[] if reason is None else [_read_error(reason)],
        worker_ids=call.get("worker_ids", []), last_attempted_at=times["started_at"], **times)
    object.__setattr__(result, "_return_value", call.get("return_value"))  # as Django's backends
    return result


def run_attempt(alias: str, payload: Payload) -> str:
    """Is the handler of workers. It treats database connections as Django does for a request."""
    if not registry.ready:  # in a process that was not forked
        setup()
    reset_queries()
    close_old_connections()
    try:
        return _run(alias, payload)
    finally:
        close_old_connections()


def _read_call(payload: Payload) -> dict[str, Any]:
    with contextlib.suppress(ValueError):
        if isinstance(call := json.loads(payload), dict) and call.keys() >= FIELDS:
            return call
    raise Refused(f"the payload is not from Django's enqueue(): {payload.group} is a queue of"
                  " Django, so push other tasks to another group")


def _run(alias: str, payload: Payload) -> str:
    sender, call = type(task_backends[alias]), _read_call(payload)
    _import_task(call["task"])  # fails the attempt with the reason
    call["started_at"] = timezone.now().isoformat()
    call["worker_ids"] = [""] * (payload.attempt - 1) + [f"{socket.gethostname()}/{os.getpid()}"]
    describe = functools.partial(_make_result, alias, payload.group, call)
    result = describe(Status.RUNNING)
    signals.task_started.send(sender, task_result=result)
    context = [TaskContext(task_result=result)] if result.task.takes_context else []
    try:
        value = normalize_json(result.task.call(*context, *result.args, **result.kwargs))
    except (Later, Over):
        raise
    except BaseException as error:
        call["finished_at"] = timezone.now().isoformat()
        result = describe(Status.FAILED)
        result.errors.append(TaskError(
            exception_class_path=f"{type(error).__module__}.{type(error).__qualname__}",
            traceback=traceback.format_exc()))
        signals.task_finished.send_robust(sender, task_result=result)
        raise
    call.update(return_value=value, finished_at=timezone.now().isoformat())
    signals.task_finished.send_robust(sender, task_result=describe(Status.SUCCESSFUL))
    return json.dumps(call)
