"""The tests of the outbox with PostgreSQL, through both of its usual drivers."""
#  SPDX-License-Identifier: MPL-2.0
import asyncio
import unittest

import psycopg
import psycopg2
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


if __name__ == "__main__":
    unittest.main()
