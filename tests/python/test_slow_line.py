"""Clients and workers behind a line on which a message takes longer than a peer may be silent."""
#  SPDX-License-Identifier: MPL-2.0
import asyncio
import contextlib
import os
import threading
import unittest

import scene
import stint
from scene import TIMEOUT

RATE = 100_000  # bytes a second


async def forward(reader, writer):
    with contextlib.suppress(OSError):
        while some := await reader.read(RATE // 20):
            writer.write(some)
            await writer.drain()
            await asyncio.sleep(len(some) / RATE)
    writer.close()


async def connect(port, reader, writer):
    far_reader, far_writer = await asyncio.open_connection("127.0.0.1", port, limit=RATE // 20)
    await asyncio.gather(forward(reader, far_writer), forward(far_reader, writer))


class SlowLine(scene.Scene):

    liveness = 20  # 6 s

    @classmethod
    def setUpClass(cls):
        port = cls.free_port()
        cls.options = [*cls.options, "--listen", f"tcp://127.0.0.1:{port}", "--insecure"]
        super().setUpClass()
        loop = asyncio.new_event_loop()
        threading.Thread(target=loop.run_forever, daemon=True).start()
        line = asyncio.run_coroutine_threadsafe(asyncio.start_server(
            lambda *ends: connect(port, *ends), "127.0.0.1", 0, limit=RATE // 20), loop).result()
        cls.far = f"tcp://127.0.0.1:{line.sockets[0].getsockname()[1]}"

    def test_large_messages_arrive_in_both_directions(self):
        self.serve("photos", "return payload[::-1]", f"{self.far!r}")
        photo = os.urandom(800_000)  # 8 s
        with stint.Client(self.far, timeout=TIMEOUT) as client:
            result = client.wait(client.push("photos", photo, attempts=1), timeout=TIMEOUT)
        self.assertEqual((result, result.attempts), (photo[::-1], 1))


if __name__ == "__main__":
    unittest.main()
