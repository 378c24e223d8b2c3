#!/usr/bin/python3
"""Fills the broker at $STINT_BROKER with one kind of entries, and prints their number.

usage: memory_flood.py KIND [COUNT]

Stops after COUNT entries, or at the first refusal for a full table, whose text it prints on
a second line. It speaks the protocol itself, to be fast and to see each refusal. Payloads
have 64 bytes, and keys 16. The kinds are in KINDS; the group has the name of the kind.
"""
#  SPDX-License-Identifier: MPL-2.0

import atexit
import os
import re
import sys
import time

import msgpack
import zmq

PUSH, CANCEL, DROP, STEP, READY, RESULT, BYE = 0x01, 0x04, 0x08, 0x0E, 0x21, 0x23, 0x42
HEARTBEAT, TASK, FULL, ERROR = 0x41, 0x62, 0x67, 0x68
LATER = 2
DAY_MS = 86_400_000
BODY = b"x" * 64
LIST = 1000  # tasks of a push
STEPS = 20  # steps of a task


class Refused(Exception):
    """A table of the broker is full."""


class Peer:
    def __init__(self):
        self.socket = zmq.Context.instance().socket(zmq.DEALER)
        self.socket.setsockopt(zmq.LINGER, 1000)
        self.socket.setsockopt(zmq.RCVHWM, 0)
        self.socket.setsockopt(zmq.SNDHWM, 0)
        self.socket.connect(os.environ["STINT_BROKER"])
        self.name = int.from_bytes(os.urandom(7), "big")
        self.sequence = 1

    def send(self, command, **fields):
        self.socket.send(b"STP\x01" + bytes([command]) + msgpack.packb(fields))

    def receive(self):
        while True:
            header = self.socket.recv_multipart()[0]
            if header[4] == HEARTBEAT:
                continue
            fields = msgpack.unpackb(header[5:]) if header[5:] else {}
            if header[4] in (FULL, ERROR) and re.search("limits/|max_tasks", fields.get("m", "")):
                raise Refused(fields["m"])
            if header[4] in (ERROR, BYE):
                sys.exit(f"memory_flood: the broker says {fields}")
            return header[4], fields

    def ask(self, command, **fields):
        """Repeats a request while the disk is too slow for it."""
        while True:
            self.send(command, r=1, **fields)
            said, answer = self.receive()
            if said != FULL:
                return answer
            time.sleep(0.01)

    def push(self, group, tasks, **fields):
        first = self.ask(PUSH, g=group, p=self.name, s=self.sequence, t=tasks, o="unique",
                         **fields)["i"]
        self.sequence += len(tasks)
        return first

    def change_all(self, command, group, after):
        while (answer := self.ask(command, g=group, a=after)).get("x"):
            after = answer["i"]


def keyed(term, peer, **terms):
    return [[BODY, 0, {term: f"{peer.name % 10**7:07}-{peer.sequence + at:08}", **terms}]
            for at in range(LIST)]


def tasks_of(make):
    def flood(peer, group):
        while True:
            peer.push(group, make(peer))
            yield LIST
    return flood


def waiting(peer, group):
    first = peer.push(group, [[BODY, DAY_MS]])
    while True:
        peer.push(group, [BODY] * LIST, q={"after": [first]})
        yield LIST


def remembered(peer, group):
    while True:
        first = peer.push(group, keyed("unique", peer, unique_for=DAY_MS))
        peer.change_all(CANCEL, group, first - 1)
        peer.change_all(DROP, group, first - 1)
        yield LIST


def steps(peer, group):
    """A worker records steps for each task, and defers it."""
    worker, count = Peer(), LIST // STEPS
    worker.ask(READY, w=worker.name, h=[group], c=count)
    atexit.register(worker.send, BYE)
    while True:
        peer.push(group, [BODY] * count)
        tasks = []
        while len(tasks) < count:
            tasks += worker.receive()[1]["t"]
        for task in tasks:
            for step in range(STEPS):
                peer.send(STEP, r=1, o="end", i=task[0], n=f"step-{step}", w=step + 1,
                          f={"fence": task[1]}, t=[b"done"])
        for _ in range(LIST):
            peer.receive()
        worker.ask(RESULT, t=[[*task[:2], LATER, b"", DAY_MS] for task in tasks])
        yield LIST


KINDS = {
    "plain": tasks_of(lambda peer: [BODY] * LIST),
    "delayed": tasks_of(lambda peer: [[BODY, DAY_MS]] * LIST),
    "metadata": tasks_of(lambda peer: [[BODY, 0, {"meta": {"trace": "t" * 16}}]] * LIST),
    "unique": tasks_of(lambda peer: keyed("unique", peer)),
    "order": tasks_of(lambda peer: keyed("order", peer)),
    "key": tasks_of(lambda peer: keyed("key", peer)),
    "waiting": waiting,
    "steps": steps,
    "remembered": remembered,
}


def main():
    kind, count = sys.argv[1], 0
    most = int(sys.argv[2]) if sys.argv[2:] else float("inf")
    try:
        for added in KINDS[kind](Peer(), kind):
            count += added
            if count >= most:
                break
        print(count)
    except Refused as refusal:
        print(f"{count}\n{refusal}")


main()
