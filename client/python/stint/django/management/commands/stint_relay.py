"""manage.py stint_relay"""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import contextlib
from typing import Any

from .... import outbox
from ... import Backend
from .. import BackendCommand


class Command(BackendCommand):
    help = "Pushes the committed tasks in the outbox to the broker. It may be killed at any time."

    def run(self, backend: Backend, options: dict[str, Any]) -> None:
        if backend.database is None:
            raise ValueError(f"TASKS[{backend.alias!r}] has no outbox: add 'OUTBOX': 'default' to"
                             " its OPTIONS")
        with contextlib.suppress(KeyboardInterrupt):
            outbox.relay(backend.database, backend.client)
