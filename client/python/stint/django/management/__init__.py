"""What the management commands share."""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

from typing import Any

from django.core.management import BaseCommand, CommandError  # type: ignore[import]
from django.tasks import task_backends  # type: ignore[import]

from ... import Error
from .. import Backend


class BackendCommand(BaseCommand):  # type: ignore[misc]
    """A command that works for one of the backends in the setting TASKS."""

    def add_arguments(self, parser: Any) -> None:
        parser.add_argument("--backend", default="default", metavar="ALIAS",
                            help="the entry of the setting TASKS (default: default)")

    def handle(self, *arguments: Any, **options: Any) -> None:
        alias = options["backend"]
        if alias not in task_backends or not isinstance(task_backends[alias], Backend):
            raise CommandError(f"TASKS[{alias!r}] needs the BACKEND 'stint.django.Backend': change"
                               " the settings, or name another entry with --backend")
        try:
            self.run(task_backends[alias], options)
        except (Error, ValueError) as error:
            raise CommandError(error) from error

    def run(self, backend: Backend, options: dict[str, Any]) -> None:
        """Does the work of the command."""
        raise NotImplementedError
