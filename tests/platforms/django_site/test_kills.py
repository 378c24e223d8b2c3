"""Kills the application, the relay, the worker and the broker at random while orders are placed."""
#  SPDX-License-Identifier: MPL-2.0
import os
import random
import signal
import time
import unittest

import shop_scene
from django.db import connection
from scene import until
from shop import tasks
from shop.models import Order


def count_shipped():
    return Order.objects.filter(shipped=True).count()


def is_outbox_empty():
    with connection.cursor() as cursor:
        cursor.execute("SELECT 1 FROM stint_outbox")
        return not cursor.fetchall()


class Kills(shop_scene.Scene):

    liveness = 10

    def revive(self, name):
        if name == "broker":
            self.start_broker()
            return self.broker
        if name == "application":
            return self.launch("place_orders.py")
        if name == "relay":
            return self.manage("stint_relay")
        return self.manage("stint_worker", "--slots=3")

    def kill_at_random(self, kills):
        chance = random.Random(int(os.environ["SEED"]))
        running = {name: self.revive(name) for name in ("application", "relay", "worker")}
        running["broker"] = self.broker
        victims = sorted(running) * (kills // len(running))
        chance.shuffle(victims)
        for name in victims:
            goal = Order.objects.count() + chance.randint(1, 20)
            until("new orders are shipped", lambda: count_shipped() >= goal)
            time.sleep(chance.random() / 4)
            self.assertEqual(self.end(running[name], signal.SIGKILL), -signal.SIGKILL, name)
            running[name] = self.revive(name)
        self.end(running["application"], signal.SIGKILL)
        return len(victims)

    def test_each_committed_order_is_pushed_once_and_no_other(self):
        Order.objects.all().delete()
        self.client.group.set("default", max_kills=10)
        kills = self.kill_at_random(int(os.environ.get("KILLS", 24)))
        with connection.cursor() as cursor:  # waits for the last commit of the killed application
            cursor.execute("BEGIN; LOCK TABLE shop_order IN SHARE MODE; COMMIT")
        until("the outbox is empty", is_outbox_empty)
        orders = list(Order.objects.all())
        for order in orders:
            result = self.finished(tasks.ship.get_result(order.result_id))
            self.assertEqual((result.errors, result._return_value), ([], order.pk))
        pushed = self.client.ls("default", limit=10 * len(orders))
        self.assertCountEqual([f"default.{task['unique']}" for task in pushed],
                              [order.result_id for order in orders])
        self.assertEqual(count_shipped(), len(orders))
        self.assertFalse([order for order in orders if order.pk % 5 == 0])
        print(f"{kills} kills, {len(orders)} orders,"
              f" {sum(task['attempts'] > 1 for task in pushed)} with a further attempt")


if __name__ == "__main__":
    unittest.main()
