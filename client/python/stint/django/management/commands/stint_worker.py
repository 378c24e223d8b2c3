"""manage.py stint_worker"""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import functools
from typing import Any

from django.db import connections  # type: ignore[import]

from .... import serve
from ... import Backend, run_attempt
from .. import BackendCommand


class Command(BackendCommand):
    help = "Runs the tasks of a stint backend. SIGTERM and Ctrl-C let running tasks finish."

    def add_arguments(self, parser: Any) -> None:
        super().add_arguments(parser)
        parser.add_argument("queues", nargs="*", metavar="QUEUE",
                            help="the queues to serve (default: all QUEUES of the backend)")
        parser.add_argument("--slots", type=int, default=1, metavar="N",
                            help="tasks that run at once (default: 1)")
        parser.add_argument("--processes", action="store_true",
                            help="run tasks in processes, which a time limit can kill")

    def run(self, backend: Backend, options: dict[str, Any]) -> None:
        queues = options["queues"] or sorted(backend.queues) or ["default"]
        for queue in queues:
            if backend.queues and queue not in backend.queues:
                raise ValueError(f"{queue!r} is not in the QUEUES of TASKS[{backend.alias!r}]:"
                                 f" there are {', '.join(sorted(backend.queues))}")
        for connection in connections.all(initialized_only=True):  # forks must not share them
            connection.close()
            getattr(connection, "close_pool", lambda: None)()
        serve(queues, functools.partial(run_attempt, backend.alias), options["slots"],
              backend.options.get("BROKER"), backend.options.get("KEY_FILE"),
              processes=options["processes"])
