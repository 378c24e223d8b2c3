#!/usr/bin/env python3
#  Measures how busy the slots of a distant stint-worker are, for tasks of several lengths.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs   (.build/release)
#    ROUNDS       number of rounds            (3)
#
#  A proxy between a durable broker and a worker with four slots delays all bytes by half a
#  round trip. Each task sleeps in a resident program, and returns when it began and ended.
#  A slot is busy from the beginning to the end of a task. The first and the last quarter of
#  the tasks do not count, because the backlog builds up and runs out then.

import os
import queue
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections import defaultdict
from pathlib import Path

BIN = Path(os.environ.get("STINT_BIN", Path(__file__).parents[2] / ".build/release"))
SLOTS = 4
TRIPS_MS = (0, 1, 20)
TASKS_MS = (2, 10, 100)
SPAN_MS = 1600  # of a measurement, if the slots are always busy
PROGRAM = """
import sys, time
for line in sys.stdin:
    began = time.monotonic()
    time.sleep(int(line) / 1000)
    print(began, time.monotonic(), flush=True)
"""


def forward(source: socket.socket, target: socket.socket, delay: float) -> None:
    """Copies bytes after a delay. Keeps reading meanwhile, as a network does."""
    line: queue.SimpleQueue[tuple[float, bytes]] = queue.SimpleQueue()

    def read() -> None:
        try:
            while piece := source.recv(1 << 20):
                line.put((time.monotonic() + delay, piece))
        except ConnectionError:
            pass
        line.put((0, b""))

    threading.Thread(target=read, daemon=True).start()
    try:
        for due, piece in iter(line.get, (0, b"")):
            time.sleep(max(0, due - time.monotonic()))
            target.sendall(piece)
        target.shutdown(socket.SHUT_WR)
    except OSError:
        pass  # the worker of this measurement has ended


def start_proxy(path: str, trip_ms: int) -> str:
    """Returns a TCP endpoint that leads to the Unix socket of a broker."""
    server = socket.create_server(("127.0.0.1", 0))

    def accept() -> None:
        while True:
            near = server.accept()[0]
            near.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            far = socket.socket(socket.AF_UNIX)
            far.connect(path)
            for ends in (near, far), (far, near):
                threading.Thread(target=forward, args=(*ends, trip_ms / 2000), daemon=True).start()

    threading.Thread(target=accept, daemon=True).start()
    return f"tcp://127.0.0.1:{server.getsockname()[1]}"


def measure(endpoint: str, task_ms: int) -> float:
    """Returns the share of the time in which the slots of a new worker are busy."""
    count = SLOTS * SPAN_MS // task_ms
    with subprocess.Popen([BIN / "stint-worker", "far", "--broker", endpoint, "--slots", str(SLOTS),
                           "--lines", "--coproc", "--", sys.executable, "-Sc", PROGRAM],
                          stderr=subprocess.DEVNULL) as worker:
        try:
            lines = subprocess.check_output([BIN / "stint", "-q", "map", "far"], text=True,
                                            input=f"{task_ms}\n" * count).splitlines()
        finally:
            worker.terminate()
    spans = [(float(words[0]), float(words[1])) for words in map(str.split, lines)]
    first, last = spans[count // 4][0], spans[3 * count // 4][0]
    busy = sum(max(0, min(ended, last) - max(began, first)) for began, ended in spans)
    return busy / SLOTS / (last - first)


def compare(path: str) -> None:
    endpoints = {trip: start_proxy(path, trip) for trip in TRIPS_MS}
    shares = defaultdict(list)
    for _ in range(int(os.environ.get("ROUNDS", "3"))):
        for task in TASKS_MS:
            for trip in TRIPS_MS:
                shares[trip, task].append(measure(endpoints[trip], task))
    print("round trip" + "".join(f"{f'tasks of {task} ms':>18}" for task in TASKS_MS))
    for trip in TRIPS_MS:
        medians = (statistics.median(shares[trip, task]) for task in TASKS_MS)
        print(f"{trip:7} ms" + "".join(f"{share:18.0%}" for share in medians))


def main() -> None:
    with tempfile.TemporaryDirectory() as home:
        path = f"{home}/broker.sock"
        os.environ.update(STINT_BROKER=f"ipc://{path}", STINT_KEYS=f"{home}/keys")
        with subprocess.Popen([BIN / "stint-broker", "--log", "error", "--store", f"{home}/store",
                               "--listen", f"ipc://{path}"]) as broker:
            try:
                while broker.poll() is None and not os.path.exists(path):
                    time.sleep(0.01)
                compare(path)
            finally:
                broker.terminate()


if __name__ == "__main__":
    main()
