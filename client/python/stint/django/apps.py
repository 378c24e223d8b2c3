"""The Django application, which has the management commands and the table of the outbox."""
#  SPDX-License-Identifier: MPL-2.0
from django.apps import AppConfig  # type: ignore[import]


class StintConfig(AppConfig):  # type: ignore[misc]
    """Replaces the default label, which would be "django"."""

    name, label = "stint.django", "stint"
