"""Defers a push until the open transactions of its thread have committed."""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import weakref
from typing import Any, Callable, Optional

from django.db import connections  # type: ignore[import]
from django.db.transaction import TransactionManagementError  # type: ignore[import]

from .. import Error, Timeout
from .._log import log


class _Deferred:
    """A push that waits for so many commits."""

    def __init__(self, result_id: str, call: dict[str, Any], push: Callable[[], None],
                 commits: int) -> None:
        self.call, self._id, self._push, self._commits = call, result_id, push, commits

    def count_commit(self) -> None:
        self._commits -= 1
        if self._commits:
            return
        try:
            self._push()
        except (Error, ValueError) as error:  # without DEBUG, Django's own log shows nothing
            fate = ("may be lost, which an OUTBOX prevents" if isinstance(error, Timeout)
                    else "is refused, and lost")
            log.error("the transaction has committed, but its task %s (%s) %s: %s",
                      self.call["task"], self._id, fate, error)
            raise
        finally:
            _deferred.pop(self._id, None)


#  By the id of the result. A rollback drops the callback, and with it the entry.
_deferred: weakref.WeakValueDictionary[str, _Deferred] = weakref.WeakValueDictionary()


def is_in_transaction(database: Any) -> bool:
    """Opens no connection, so that a push outside of a transaction needs no database."""
    if database.connection is None:
        return bool(database.in_atomic_block or not database.settings_dict["AUTOCOMMIT"])
    return bool(database.in_atomic_block or not database.get_autocommit())


def defer(result_id: str, call: dict[str, Any], push: Callable[[], None]) -> bool:
    """Has the last commit call push(), unless one is rolled back. False if no transaction is open.

    Django logs an exception of push(). Raising it would skip the other callbacks of the commit.
    """
    databases = [each for each in connections.all(initialized_only=True)
                 if each.connection is not None and is_in_transaction(each)]
    for database in databases:
        if not database.in_atomic_block:
            raise TransactionManagementError(
                f"ENQUEUE_ON_COMMIT cannot wait for {database.alias!r}, whose autocommit is off:"
                " enqueue inside atomic(), or use an OUTBOX")
    if databases:
        deferred = _deferred[result_id] = _Deferred(result_id, call, push, len(databases))
        for database in databases:
            database.on_commit(deferred.count_commit, robust=True)
    return bool(databases)


def find(result_id: str) -> Optional[dict[str, Any]]:
    """Returns the call of a task that waits for a commit in this process."""
    return deferred.call if (deferred := _deferred.get(result_id)) else None
