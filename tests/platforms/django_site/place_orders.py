"""Places orders until it is killed. Some are rolled back, as a whole or to a savepoint."""
#  SPDX-License-Identifier: MPL-2.0
import contextlib
import time

import django
from django.db import transaction

BACKLOG_MAX = 50


def place_order():
    from shop import models, tasks
    while models.Order.objects.filter(shipped=False).count() > BACKLOG_MAX:
        time.sleep(0.01)
    with contextlib.suppress(tasks.OutOfStock), transaction.atomic():
        order = models.Order.objects.create()
        order.result_id = tasks.ship.enqueue(order.pk).id
        order.save()
        with contextlib.suppress(tasks.OutOfStock), transaction.atomic():
            tasks.ship.enqueue(-order.pk)
            raise tasks.OutOfStock
        if order.pk % 5 == 0:
            raise tasks.OutOfStock


if __name__ == "__main__":
    django.setup()
    while True:
        place_order()
