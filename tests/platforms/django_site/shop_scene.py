"""Sets up Django with the shop, and starts its management commands."""
#  SPDX-License-Identifier: MPL-2.0
import os
import pathlib
import signal
import sys

import django
import scene
import stint.django
from django.core.management import call_command

HERE = pathlib.Path(__file__).resolve().parent
os.environ["DJANGO_SETTINGS_MODULE"] = "shop.settings"
django.setup()


def name_of(result):
    return "/".join(result.id.rsplit(".", 1))


class Scene(scene.Scene):

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        stint.django._connect.cache_clear()  # each class has another broker
        for database in ("default", "lite"):
            call_command("migrate", "stint", "zero", database=database, verbosity=0)
            call_command("migrate", run_syncdb=True, database=database, verbosity=0)

    def launch(self, program, *arguments):
        process = self.start(sys.executable, HERE / program, *arguments)
        self.addCleanup(self.end, process, signal.SIGKILL)
        return process

    def manage(self, *arguments):
        return self.launch("manage.py", *arguments)

    def setUp(self):
        self.queue = self._testMethodName[5:43]

    def own(self, task, **changes):
        return task.using(queue_name=self.queue, **changes)

    def work(self, *options):
        return self.manage("stint_worker", self.queue, *options)

    @staticmethod
    def finished(result):
        scene.until(f"{result.id} ends", lambda: result.refresh() or result.is_finished)
        return result
