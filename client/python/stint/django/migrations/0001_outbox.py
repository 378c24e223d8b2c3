"""Creates the table of the outbox. Other databases can use the backend without an outbox."""
#  SPDX-License-Identifier: MPL-2.0
from typing import Any

from django.db import migrations  # type: ignore[import]

from ... import outbox
from .. import VENDORS


def create(apps: Any, editor: Any) -> None:
    if editor.connection.vendor in VENDORS:
        outbox.create_table(editor.connection)


def drop(apps: Any, editor: Any) -> None:
    if editor.connection.vendor in VENDORS:
        editor.execute("DROP TABLE stint_outbox")


class Migration(migrations.Migration):  # type: ignore[misc]
    operations = [migrations.RunPython(create, drop)]
