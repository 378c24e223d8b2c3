"""A long-lived client keeps nothing of the locks that it has released."""
#  SPDX-License-Identifier: MPL-2.0
import asyncio
import gc
import unittest

import scene
import stint


def count_locks():
    gc.collect()
    return sum(type(one).__name__ in ("Lock", "Hold", "_Block") for one in gc.get_objects()
               if str(type(one).__module__).startswith("stint"))


class LockMemory(scene.Scene):
    """The objects of the last locks may stay until the next one."""

    def test_blocking_client(self):
        before = count_locks()
        for _ in range(50):
            with self.client.lock("outer"), self.client.lock("inner"):
                pass
            self.assertLess(count_locks() - before, 25)

    def test_client_for_asyncio(self):
        async def main():
            async with stint.AsyncClient(timeout=scene.TIMEOUT) as client:
                for _ in range(50):
                    async with client.lock("crane"):
                        pass
                return count_locks()

        before = count_locks()
        self.assertLess(asyncio.run(main()) - before, 25)


if __name__ == "__main__":
    unittest.main()
