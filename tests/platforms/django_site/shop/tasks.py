"""The tasks of the shop."""
#  SPDX-License-Identifier: MPL-2.0
import os
import time

import stint
from django.db import connection
from django.tasks import task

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
