"""The tests of the outbox with PostgreSQL, through both of its usual drivers."""
#  SPDX-License-Identifier: MPL-2.0
import asyncio
import contextlib
import unittest

import psycopg
import psycopg2
import sqlalchemy.ext.asyncio
import sqlalchemy.orm
import test_outbox
from stint import outbox


class Psycopg2(test_outbox.Outbox):

    driver, settings = psycopg2, {}

    def place(self):
        return "dbname=template1"  # the shop has its own outbox in the other database

    def test_a_row_that_commits_late_is_not_skipped(self):
        slow = self.connect()
        outbox.push(slow, self.group, "slow")
        self.commit("fast")
        self.relay()
        self.wait_for_rows(0)
        self.assertEqual(self.payloads(), [b"fast"])
        slow.commit()
        self.wait_for_rows(0)
        self.assertEqual(self.payloads(), [b"fast", b"slow"])


class Psycopg(Psycopg2):

    driver = psycopg

    def test_rows_may_be_dictionaries(self):
        with psycopg.connect(self.place(), row_factory=psycopg.rows.dict_row) as connection:
            self.assertEqual(outbox.find(connection, self.commit("one")[0]), (b"one", None))

    def test_a_connection_for_asyncio_is_refused(self):
        async def push():
            async with await psycopg.AsyncConnection.connect(self.place()) as connection:
                outbox.push(connection, self.group, "would never be awaited")

        self.assertRaisesRegex(TypeError, "blocking connection", asyncio.run, push())
        self.assertRaisesRegex(TypeError, "through run_sync", outbox.push,
                               sqlalchemy.ext.asyncio.AsyncSession(), self.group)

    def test_sessions_and_connections_of_sqlalchemy_commit_and_roll_back(self):
        for url in "postgresql+psycopg2:///template1", f"sqlite:///{self.home}/alchemy.db":
            engine = sqlalchemy.create_engine(url)
            self.addCleanup(engine.dispose)
            sessions = sqlalchemy.orm.sessionmaker(engine)
            scoped = sqlalchemy.orm.scoped_session(sessions)  # as in Flask-SQLAlchemy
            for db in sessions(), scoped, engine.connect(), engine.raw_connection():
                with self.subTest(url=url, kind=type(db)), contextlib.closing(db):
                    outbox.create_table(db)
                    kept = outbox.push(db, self.group, b"\0:v0%s")
                    db.commit()
                    undone = outbox.push(db, self.group)
                    db.rollback()
                    self.assertEqual([outbox.find(db, name) for name in (kept, undone)],
                                     [(b"\0:v0%s", None), None])


if __name__ == "__main__":
    unittest.main()
