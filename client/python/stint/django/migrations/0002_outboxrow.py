"""Tells Django about the table of the outbox, and leaves its rows alone.

A database that can have no outbox gets an empty table, because dumpdata reads every model.
"""
#  SPDX-License-Identifier: MPL-2.0
from typing import Any

from django.db import migrations, models  # type: ignore[import]

from .. import VENDORS


def create(apps: Any, editor: Any) -> None:
    if editor.connection.vendor not in VENDORS:
        editor.create_model(apps.get_model("stint", "OutboxRow"))


def drop(apps: Any, editor: Any) -> None:
    if editor.connection.vendor not in VENDORS:
        editor.delete_model(apps.get_model("stint", "OutboxRow"))


class Migration(migrations.Migration):  # type: ignore[misc]
    atomic = False  # MySQL refuses to create a table in a transaction
    dependencies = [("stint", "0001_outbox")]
    operations = [
        migrations.SeparateDatabaseAndState(state_operations=[migrations.CreateModel(
            name="OutboxRow",
            fields=[("id", models.BigAutoField(primary_key=True, serialize=False)),
                    ("task_group", models.CharField(max_length=64)),
                    ("task_key", models.CharField(max_length=255)),
                    ("payload", models.BinaryField()),
                    ("options", models.TextField()),
                    ("created_ms", models.BigIntegerField()),
                    ("error", models.TextField(null=True))],
            options={"db_table": "stint_outbox", "default_permissions": (),
                     "unique_together": {("task_group", "task_key")}})]),
        migrations.RunPython(create, drop),
    ]
