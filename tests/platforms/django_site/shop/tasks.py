"""The tasks of the shop."""
#  SPDX-License-Identifier: MPL-2.0
import os
import time

import stint
from django import urls
from django.db import connection
from django.tasks import task
from django.utils import timezone, translation

from .models import Order


class OutOfStock(Exception):
    pass


@task
def ship(order):
    found = Order.objects.get(pk=order)  # fails if the task runs before the commit
    found.shipped = True
    found.save(update_fields=["shipped"])
    return order


@task
def echo(*arguments, **keywords):
    return [arguments, keywords]


@task
def hold(path):
    while not os.path.exists(path):
        time.sleep(0.01)


@task(takes_context=True)
def fail(context, attempts):
    if context.attempt <= attempts:
        raise OutOfStock("no chairs\nat all")
    return context.attempt


@task
def shout(size):
    raise OutOfStock("x" * size)


@task
def refuse():
    raise stint.Refused("never") from ValueError("cause")


@task
def postpone(path):
    if not os.path.exists(path):
        os.mkdir(path)
        raise stint.Later("busy", seconds=0.001)


@task
def lose_connection():
    connection.cursor().execute("SELECT pg_terminate_backend(pg_backend_pid())")


def _travel():
    found = [translation.get_language(), timezone.get_current_timezone_name(), urls.get_urlconf(),
             urls.get_script_prefix()]
    translation.activate("de")
    timezone.activate("Asia/Tokyo")
    urls.set_urlconf("elsewhere")
    urls.set_script_prefix("/elsewhere/")
    return found


@task
def travel(fails=False):
    found = _travel()
    if fails:
        raise OutOfStock
    return found


@task
async def travel_async():
    return _travel()


@task(takes_context=True)
def introduce(context, name="nobody"):
    return [name, context.task_result.id, context.task_result.enqueued_at.isoformat()]


@task
def approve():
    attempt = stint.current()
    first = attempt.step("first", lambda: attempt.attempt)
    calls = [echo.using(queue_name=attempt.group).prepare(number) for number in (1, 2)]
    return [first, attempt.children("all", attempt.group, calls), attempt.receive("boss", "answer")]


@task
async def approve_async():
    attempt = stint.current()
    return [await attempt.step("count", Order.objects.acount) >= 0,
            await attempt.receive("boss", "answer")]
