"""Limits of the local transports: unread results, file descriptors, and the broker's settings."""
#  SPDX-License-Identifier: MPL-2.0
import asyncio
import os
import pathlib
import re
import subprocess
import sys
import unittest
import unittest.mock

import scene
import stint
from scene import TIMEOUT

#  The beginning of a program. exhaust(n) leaves n descriptors free, and release() all.
EXHAUST = f"""
import contextlib, ctypes, os, resource, stint
TIMEOUT, LIBRARY, files = {TIMEOUT}, {str(scene.BIN / "libstint.so")!r}, []
resource.setrlimit(resource.RLIMIT_NOFILE, (128, 128))
def exhaust(free):
    with contextlib.suppress(OSError):
        while True:
            files.append(os.dup(1))
    for _ in range(free):
        os.close(files.pop())
def release():
    while files:
        os.close(files.pop())
"""


class Descriptors(scene.Scene):

    heartbeat = "30s"  # heartbeats count towards a direct connection

    def succeeds(self, source: str) -> None:
        ended = subprocess.run([sys.executable, "-c", EXHAUST + source], timeout=TIMEOUT,
                               capture_output=True, text=True)
        self.assertEqual(ended.returncode, 0, ended.stderr)

    def test_a_connected_client_needs_no_further_descriptor(self) -> None:
        self.succeeds("""
for free in range(4):
    with stint.Client(timeout=TIMEOUT) as client:
        client.push("few", "x")
        exhaust(free)
        for size in [1] * 12 + [100000] * 4:
            assert client.payload(client.push("few", bytes(size))) == bytes(size)
        release()
""")

    def test_a_first_call_ends_and_the_client_recovers(self) -> None:
        self.succeeds("""
for free in range(14):
    with stint.Client(timeout=TIMEOUT) as client:
        exhaust(free)
        with contextlib.suppress(OSError, stint.Timeout):
            client.push("few", "x", timeout=0.05)
        release()
        client.status()
""")

    def test_a_c_worker_starts_when_descriptors_are_free_again(self) -> None:
        self.client.push("late", "x")
        self.succeeds("""
c = ctypes.CDLL(LIBRARY)
c.stint_worker_new.restype = c.stint_worker_next.restype = ctypes.c_void_p
c.stint_worker_error.restype = ctypes.c_char_p
worker = ctypes.c_void_p()
for free in range(4):
    c.stint_worker_destroy(ctypes.byref(worker))
    exhaust(free)
    worker.value = c.stint_worker_new(os.environb[b"STINT_BROKER"])
    c.stint_worker_serve(worker, b"late")
    assert not c.stint_worker_next(worker, 10) and c.stint_worker_fd(worker) == -1
    assert b"ulimit -n" in c.stint_worker_error(worker)
    release()
assert c.stint_worker_next(worker, 1000 * TIMEOUT)
os._exit(0)
""")

    def test_a_program_names_the_call_that_has_failed(self) -> None:
        ended = subprocess.run(["prlimit", "--nofile=4", scene.BIN / "stint-broker", "--ephemeral",
                                "--listen", f"ipc://{self.home}/other.sock"],
                               timeout=TIMEOUT, capture_output=True, text=True)
        self.assertEqual(ended.returncode, 71, ended.stderr)
        self.assertRegex(ended.stderr, "system.failed.*ulimit -n")


class Broker(scene.Scene):

    def restart(self, **variables: str) -> None:
        self.end(self.broker)
        with unittest.mock.patch.dict(os.environ, variables):
            self.start_broker()

    def read_proc(self, name: str) -> str:
        return pathlib.Path(f"/proc/{self.broker.pid}/{name}").read_text()

    def test_unread_payloads_stay_on_the_disk(self) -> None:
        self.restart(STINT_LIMITS_MEMORY="32M")
        body = bytes(2 << 20)
        tasks = [self.client.push("unread", body) for _ in range(40)]

        def used_mib() -> int:
            return int(re.findall(r"RssAnon:\s*(\d+)", self.read_proc("status"))[0]) >> 10

        async def fetch(client: stint.AsyncClient, task: int) -> int:
            self.assertEqual(await client.payload(task), body)
            return used_mib()

        async def fetch_all() -> list[int]:
            async with stint.AsyncClient(timeout=TIMEOUT) as client:
                for _ in range(12):  # for a direct connection
                    await client.status()
                return await asyncio.gather(*(fetch(client, task) for task in tasks * 6))

        before = used_mib()
        self.assertLess(max(asyncio.run(fetch_all())) - before, 150)

    def test_settings_turn_each_transport_off(self) -> None:
        body = bytes(100000)
        for direct, memory in ("yes", "no"), ("no", "yes"), ("no", "no"):
            self.restart(STINT_BROKER_DIRECT_SOCKETS=direct, STINT_BROKER_SHARED_MEMORY=memory)
            with stint.Client(timeout=TIMEOUT) as client:
                for _ in range(12):
                    self.assertEqual(client.payload(client.push("off", body)), body)
                self.assertEqual(client._run.connection.session().is_direct(), direct == "yes")
                self.assertEqual("memfd:stint" in self.read_proc("maps"), memory == "yes")


if __name__ == "__main__":
    unittest.main()
