"""Runs the examples of the manual for Django, Flask, FastAPI and SQLAlchemy."""
#  SPDX-License-Identifier: MPL-2.0
import os
import pathlib
import re
import subprocess
import sys
import unittest
from unittest import mock

import scene

DOCS = pathlib.Path(__file__).resolve().parents[3] / "common" / "docs"
DJANGO = """import scene
from django.db import transaction
from tasks import welcome
with transaction.atomic():
    result = welcome.enqueue(42)
scene.until("it ends", lambda: result.refresh() or result.is_finished)
print(result.return_value)
"""
FLASK = """import scene, stint, web
browser, client = web.web.test_client(), stint.Client()
client.group.set("mail", max_tasks=100)
client.group.pause("mail")
task, later = (browser.post(f"/users/42/{path}").json["task"] for path in ("welcome", "reminder"))
print(client.show(task)["priority"], browser.get(f"/tasks/{later}").json["state"])
client.group.resume("mail")
print(scene.until("it ends", lambda: browser.get(f"/tasks/{task}").json["result"]))
"""
FASTAPI = """import api, fastapi.testclient, jobs
task = fastapi.testclient.TestClient(api.api).post("/users/42/welcome").json()["task"]
print(jobs.app.handle(task).wait())
"""
SQLALCHEMY = """import asyncio, orders
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine
from stint import outbox
async def main(url):
    engine = create_async_engine(url)
    async with AsyncSession(engine) as session:
        await session.run_sync(outbox.create_table)
        await session.commit()
        undone = await orders.greet(session, 1)
        await session.rollback()
        kept = await orders.greet(session, 2)
        await session.commit()
        print(*[await session.run_sync(outbox.find, name) is None for name in (undone, kept)])
    await engine.dispose()
for url in "postgresql+asyncpg:///template1", "sqlite+aiosqlite:///orders.db":
    asyncio.run(main(url))
"""


class Pages(scene.Scene):

    def write(self, page, **folders):
        """Appends the examples whose first line names a file to that file."""
        for source, name in re.findall(r"(?s)```python\n(# (\w+)\.py\n.*?)```",
                                       (DOCS / page).read_text()):
            with open(self.home / folders.get(name, "") / f"{name}.py", "a") as file:
                file.write(source.replace('"5s"', str(scene.TIMEOUT)))

    def printed(self, *arguments):
        return subprocess.check_output([sys.executable, *arguments], cwd=self.home, text=True)

    def setUp(self):
        path = f"{os.environ['PYTHONPATH']}:{pathlib.Path(scene.__file__).parent}"
        self.enterContext(mock.patch.dict(os.environ, PYTHONPATH=path))

    def test_a_new_django_project(self):
        self.printed("-m", "django", "startproject", "site1", ".")
        self.write("django.md", settings="site1")
        with open(self.home / "site1" / "settings.py", "a") as file:
            file.write(f"TASKS['default']['OPTIONS']['TIMEOUT'] = {scene.TIMEOUT}\n"
                       f"DATABASES['default']['OPTIONS'] = dict(timeout={scene.TIMEOUT})\n")
        self.printed("manage.py", "migrate")
        self.printed("manage.py", "makemigrations", "--check")
        for command in (["stint_worker", "--slots", "4"], ["stint_relay"]):
            self.addCleanup(self.end, self.start(sys.executable, "manage.py", *command))
        self.assertEqual(self.printed("manage.py", "shell", "--no-imports", "-c", DJANGO),
                         "welcomed user 42\n")

    def test_flask_fastapi_and_sqlalchemy(self):
        self.write("web-applications.md")
        self.addCleanup(self.end, self.start(sys.executable, "-m", "stint", "jobs:app"))
        self.assertEqual(self.printed("-c", FLASK), "8 delayed\nwelcomed user 42\n")
        self.assertEqual(self.printed("-Wignore", "-c", FASTAPI), "welcomed user 42\n")
        self.assertEqual(self.printed("-c", SQLALCHEMY), "True False\n" * 2)


if __name__ == "__main__":
    unittest.main()
