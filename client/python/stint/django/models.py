"""The table of the outbox, so that flush, dumpdata and test databases know it."""
#  SPDX-License-Identifier: MPL-2.0
from django.db import models  # type: ignore[import]


class OutboxRow(models.Model):  # type: ignore[misc]
    """A task that waits for the relay, or that the broker has refused. stint.outbox writes it."""

    id = models.BigAutoField(primary_key=True)
    task_group = models.CharField(max_length=64)
    task_key = models.CharField(max_length=255)
    payload = models.BinaryField()
    options = models.TextField()
    created_ms = models.BigIntegerField()
    error = models.TextField(null=True)

    class Meta:
        db_table = "stint_outbox"
        default_permissions = ()
        unique_together = [("task_group", "task_key")]
