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

    def add_arguments(self, parser: Any) -> None:
        super().add_arguments(parser)
        parser.add_argument("--once", action="store_true",
                            help="end when no task waits in the outbox, as in a test")

    def run(self, backend: Backend, options: dict[str, Any]) -> None:
        if backend.database is None:
            raise ValueError(f"TASKS[{backend.alias!r}] has no outbox: add 'OUTBOX': 'default' to"
                             " its OPTIONS")
        if options["once"]:
            outbox.relay_once(backend.database, backend.client)
            return
        with contextlib.suppress(KeyboardInterrupt):
            outbox.relay(lambda: backend.database, backend.client)  # it reconnects after close()
