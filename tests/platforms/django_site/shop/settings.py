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
    "deferring": backend([], ENQUEUE_ON_COMMIT=True),
    "direct": backend(["default", "mail.fast"], ENQUEUE_ON_COMMIT=False),
    "retrying": backend([], ENQUEUE_ON_COMMIT=True, TASK_OPTIONS={"attempts": 2, "backoff": "1ms"}),
    "limited": backend([], ENQUEUE_ON_COMMIT=True, TASK_OPTIONS={"time_limit": "100ms"}),
    "other": {"BACKEND": "django.tasks.backends.dummy.DummyBackend"},
}
