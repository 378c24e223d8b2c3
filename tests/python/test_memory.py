"""Large payloads in shared memory, and while the broker and workers are killed."""
#  SPDX-License-Identifier: MPL-2.0
import asyncio
import errno
import gc
import os
import pathlib
import random
import resource
import signal
import socket
import subprocess
import sys
import threading
import unittest
import unittest.mock

import msgpack
import msgpack.fallback
import scene
import stint
from scene import TIMEOUT
from stint._wire import route as _route, share as _share
from stint._wire import protocol as wire
from stint._worker.pipe import Codec

_memory = _share.memory
SIZES = [0, 4096, 4097, 8191, 8192, 65536, 100_000, 1 << 20, (1 << 20) + 1]


def body(size, seed=0):
    return random.Random(f"{size} {seed}").randbytes(size)


def shares(process):
    """Returns whether a process has mapped a memory."""
    return "/memfd:stint" in pathlib.Path(f"/proc/{process}/maps").read_text()


def files():
    return len(os.listdir("/proc/self/fd"))


class Pair(unittest.TestCase):
    """Both sides of a memory in one process."""

    def setUp(self):
        file = _memory.create(b"token")
        self.assertIsNone(_memory.use(file, True, b"wrong"))
        self.sides = _memory.use(file, True, b"token"), _memory.use(file, False, b"token")
        os.close(file)

    def tearDown(self):
        for side in self.sides:
            side.close()

    def test_payloads_keep_their_bytes_and_their_space_is_used_again(self):
        chance, waiting = random.Random(7), []
        for at in range(3000):
            sender, receiver = chance.sample(self.sides, 2)
            sent = body(chance.choice([8192, 9000, 70_000, 300_000]), at)
            place = sender.put(sent)
            self.assertTrue(place)
            waiting.append((receiver, place, sent))
            chance.shuffle(waiting)
            while len(waiting) > at % 40:
                receiver, place, sent = waiting.pop()
                self.assertEqual(receiver.take(place, len(sent)), sent)
        for side in self.sides:
            self.assertLess(side._reached, 40 << 20)

    def test_a_full_memory_takes_payloads_again_when_one_was_read(self):
        sender, receiver = self.sides
        places = []
        while place := sender.put(bytes(4 << 20)):
            places.append(place)
        self.assertEqual(len(places), 15)
        self.assertEqual(sender.put(bytes(64 << 20)), 0)
        receiver.take(places[7], 4 << 20)
        self.assertEqual(sender.put(bytes(4 << 20)), places[7])

    def test_a_python_without_memfd_create_has_memories_too(self):
        program = ("import os, resource; vars(os).pop('memfd_create', None)\n"
                   "from stint._wire.share import memory\n"
                   "file = memory.create()\n"
                   "print(bool(memory.use(file, True)), os.get_inheritable(file))\n"
                   "resource.setrlimit(resource.RLIMIT_NOFILE, (3, 3))\n"
                   "print(memory.create())")
        ended = subprocess.run([sys.executable, "-c", program], capture_output=True,
                               timeout=TIMEOUT)
        self.assertEqual(ended.stdout, b"True False\nNone\n", ended.stderr)

    def test_a_program_with_many_descriptors_keeps_the_others(self):
        limit = resource.getrlimit(resource.RLIMIT_NOFILE)
        self.addCleanup(resource.setrlimit, resource.RLIMIT_NOFILE, limit)
        resource.setrlimit(resource.RLIMIT_NOFILE, (64, limit[1]))
        taken = [os.open("/dev/null", os.O_RDONLY) for _ in range(12)]
        before = files()
        self.assertIsNone(_memory.create())
        self.assertEqual(files(), before)
        for file in taken:
            os.close(file)

    def test_places_outside_of_the_other_half_are_refused(self):
        first = 4096 + 64
        for place, size in (64, 1), (first - 1, 1), ((64 << 20) + first, 1), (first, 64 << 20):
            with self.subTest(place), self.assertRaises(ValueError):
                self.sides[1].take(place, size)


class Channel(unittest.TestCase):

    def test_a_body_is_read_once_if_its_array_arrives_in_parts(self):
        for unpacker in msgpack.Unpacker, msgpack.fallback.Unpacker:
            ends = socket.socketpair()
            with self.subTest(unpacker), ends[0], ends[1], (
                    unittest.mock.patch.object(msgpack, "Unpacker", unpacker)):
                parent, child = Codec(ends[0], True), Codec(ends[1], False)
                self.assertEqual(list(parent.unpack(ends[0].recv(1))), [])
                sent = child.pack(["end", body(20_000, 1), 7])
                self.assertLess(len(sent), 100)
                self.assertEqual(list(parent.unpack(sent[:-1])), [])
                child.pack(["end", body(20_000, 2), 7])  # must not replace the first one
                self.assertTrue(list(parent.unpack(sent[-1:])) == [["end", body(20_000, 1), 7]])
                parent.close()
                child.close()


class Shared(scene.Scene):

    def echo(self, group, options=""):
        return self.serve(group, "return payload[::-1]", options, slots=4)

    def check(self, group, client=None, sizes=SIZES):
        """Compares the results of large payloads, one by one and in a map."""
        client = client or self.client
        for size in sizes:
            self.assertEqual(client.wait(client.push(group, body(size))), body(size)[::-1])
        results = client.map(group, map(body, sizes), timeout=TIMEOUT)
        self.assertEqual([bytes(result) for result in results],
                         [body(size)[::-1] for size in sizes])

    def relay(self, worker):
        """Returns the process that has the connection of a worker."""
        return subprocess.run(["pgrep", "-o", "-P", str(worker.pid)], text=True,
                              capture_output=True).stdout.split()[0]

    def test_client_and_worker_share_memory_with_the_broker(self):
        for options in "", "processes=True":
            with self.subTest(options):
                worker = self.echo("shared", options)
                self.check("shared")
                for process in os.getpid(), self.broker.pid, worker.pid, self.relay(worker):
                    self.assertTrue(shares(process))
                self.end(worker)

    def test_a_refused_memory_is_replaced_by_one_of_the_broker(self):
        offer = _share.Share.offer

        def wrong(share):
            return (message := offer(share)) and {**message, "i": 0}  # no memory, but stdin

        self.echo("passed")
        with unittest.mock.patch.object(_share.Share, "offer", wrong), stint.Client() as client:
            self.check("passed", client)
            self.assertTrue(client._run.connection.session()._share._agreed)

    def test_a_further_greeting_changes_no_payload(self):
        async def greet(session):
            """Has the broker change the time between heartbeats while an answer is on its way."""
            async def interrupt():
                session._socket.poll(1000 * TIMEOUT)
                session._take(wire.HEARTBEAT, {"u": 300, "y": 100, "l": 8192}, ())

            connection = session._socket
            asked, _ = await session.together([session.ask(wire.QUERY, o="payload", i=task),
                                               interrupt()])
            return asked[1], connection is session._socket

        #  With a direct connection, the answer would not arrive at the socket that is polled
        with unittest.mock.patch.object(_route, "request", lambda *_: None), (
                stint.Client(timeout=TIMEOUT)) as client:
            task = client.push("greeted", body(70_000))
            session = client._run.connection.session()
            for _ in range(5):
                scene.until("it shares", lambda: client.status() and session._share._agreed)
                payloads, stays = client._run(greet)
                self.assertEqual(payloads, [body(70_000)])
                self.assertTrue(stays)

    def test_without_descriptors_everything_goes_through_the_socket(self):
        offer, create = _share.Share.offer, socket.socket

        def refuse(share):
            return (message := offer(share)) and {**message, "i": 0}

        def fail(*arguments):
            if socket.SOCK_SEQPACKET in arguments:
                raise OSError(errno.EMFILE, "too many")
            return create(*arguments)

        with unittest.mock.patch.object(_share.Share, "offer", refuse), (
                unittest.mock.patch.object(_share.socket, "socket", fail)), (
                stint.Client(timeout=TIMEOUT)) as client:
            for _ in range(3):
                client.push("few", body(70_000))

    def test_without_a_memory_everything_goes_through_the_socket(self):
        self.echo("socket")
        with unittest.mock.patch.object(_share, "memory", None), stint.Client() as client:
            self.check("socket", client)
        with unittest.mock.patch.object(_memory, "HALF", 1 << 20), stint.Client() as client:
            self.check("socket", client)  # the broker refuses it, and has one of another size
            self.assertFalse(client._run.connection.session()._share._agreed)
        greet = _share.Share.greet
        with unittest.mock.patch.object(
                _share.Share, "greet", lambda share, endpoint, _: greet(share, endpoint, 0)), (
                stint.Client()) as client:  # an older broker does not share memory
            self.check("socket", client)

    def test_limits_of_the_process_leave_it_without_memory(self):
        for limit in "RLIMIT_AS", "RLIMIT_FSIZE":
            with self.subTest(limit):
                worker = self.start(sys.executable, "-c", f"import resource, stint\n"
                                    f"resource.setrlimit(resource.{limit}, (2 << 30, 2 << 30) if "
                                    f"{limit!r} == 'RLIMIT_AS' else (9 << 20, 9 << 20))\n"
                                    f"stint.serve('limited', lambda payload: payload[::-1])")
                self.addCleanup(self.end, worker, signal.SIGKILL)
                self.check("limited")
                self.assertFalse(shares(self.relay(worker)))
                self.end(worker)

    def test_nothing_is_lost_or_doubled_while_the_broker_is_killed(self):
        #  Descriptors are counted without any client, because an open one has more of them once
        #  it has a direct connection or shared memory
        self.client.close()
        self.addCleanup(self.open_client)
        with stint.Client(timeout=TIMEOUT) as client:
            client.push("killed", body(70_000))
        gc.collect()
        before, pushed, began = files(), [], threading.Semaphore(0)

        async def push(client, first):
            for at in range(first, 160, 8):
                size = SIZES[at % len(SIZES)]
                pushed.append((await client.push("killed", body(size, at)), size, at))
                began.release()

        async def work():
            async with stint.AsyncClient(timeout=TIMEOUT) as client:
                await asyncio.gather(*(push(client, first) for first in range(8)))

        thread = threading.Thread(target=asyncio.run, args=(work(),))
        thread.start()
        for _ in range(4):
            for _ in range(25):
                self.assertTrue(began.acquire(timeout=TIMEOUT))
            self.end(self.broker, signal.SIGKILL)
            self.start_broker()
        thread.join()
        with stint.Client(timeout=TIMEOUT) as client:
            tasks = client.ls("killed", limit=1000)
            self.assertEqual(len(tasks), 161)
            self.assertEqual({task["task"] for task in tasks[1:]}, {task for task, _, _ in pushed})
            for task, size, at in pushed:
                self.assertEqual(client.payload(task), body(size, at))
        scene.until("all descriptors are closed", lambda: files() <= before)

    def test_a_worker_that_is_killed_loses_no_payload(self):
        workers = [self.echo("murder") for _ in range(2)]
        results = []
        for result in self.client.map(
                "murder", (body(SIZES[at % len(SIZES)], at) for at in range(300)), timeout=TIMEOUT):
            self.assertEqual(result, body(SIZES[len(results) % len(SIZES)], len(results))[::-1])
            results.append(result.task)
            if len(results) in (50, 150):
                self.end(workers.pop(0), signal.SIGKILL)
                workers.append(self.echo("murder"))
        self.assertEqual(len(set(results)), 300)
        for worker in workers:
            self.end(worker)

    def test_killed_processes_leave_no_memory_and_no_descriptor(self):
        worker = self.serve("crash", "if payload[:1] == b'x': os.abort()\n"
                            "if payload[:1] == b'y': time.sleep(600)\nreturn payload",
                            "processes=True", slots=2)

        def held():
            self.client.wait(self.client.push("crash", bytes(70_000)))
            maps = pathlib.Path(f"/proc/{worker.pid}/maps").read_text()
            return len(os.listdir(f"/proc/{worker.pid}/fd")), maps.count("/memfd:stint")

        before = held()
        for letter in b"xyxyxy":
            with self.assertRaises(stint.Failed):
                self.client.wait(self.client.push("crash", bytes([letter]) * 70_000, attempts=1,
                                                  time_limit="300ms"))
        scene.until("nothing is left", lambda: held() <= before)
        self.end(worker)

    def test_a_forked_process_leaves_the_memory_to_its_parent(self):
        scene.until("it shares",
                    lambda: self.client.push("forked", body(70_000)) and shares(os.getpid()))
        child = os.fork()
        if not child:
            os._exit(shares(os.getpid()))
        self.assertEqual(os.waitpid(child, 0)[1], 0)
        self.assertEqual(self.client.payload(self.client.push("forked", body(70_000))),
                         body(70_000))


if __name__ == "__main__":
    unittest.main()
