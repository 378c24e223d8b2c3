"""The settings of the shop. libpq finds the server through $PGHOST."""
#  SPDX-License-Identifier: MPL-2.0
import os

INSTALLED_APPS = ["stint.django", "shop"]
DATABASES = {
    "default": {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres"},
    "lite": {"ENGINE": "django.db.backends.sqlite3", "NAME": os.environ["PGHOST"] + "/lite.db",
             "OPTIONS": {"timeout": int(os.environ["TEST_TIMEOUT"])}},
}


def backend(queues, **options):
    return {"BACKEND": "stint.django.Backend", "QUEUES": queues,
            "OPTIONS": {"TIMEOUT": int(os.environ["TEST_TIMEOUT"]), **options}}


TASKS = {
    "default": backend([], OUTBOX="default"),
    "lite": backend([], OUTBOX="lite"),
    "direct": backend(["default", "mail.fast"]),
    "retrying": backend([], TASK_OPTIONS={"attempts": 2, "backoff": "1ms"}),
    "limited": backend([], TASK_OPTIONS={"time_limit": "100ms"}),
    "other": {"BACKEND": "django.tasks.backends.dummy.DummyBackend"},
}
