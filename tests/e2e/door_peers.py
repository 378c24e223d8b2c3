"""Clients and workers that speak MDP/0.1 and Paranoid Pirate as the ZeroMQ guide's do.

SPDX-License-Identifier: MPL-2.0

usage: door_peers.py ENDPOINT mdp-worker SERVICE     answers each request with its frames reversed
       door_peers.py ENDPOINT stuck-worker SERVICE   takes one request and never answers
       door_peers.py ENDPOINT frail-worker SERVICE   takes one request and crashes
       door_peers.py ENDPOINT pirate-worker          answers each request with itself
       door_peers.py ENDPOINT mdp-client SERVICE FRAME...   prints the frames of the reply
       door_peers.py ENDPOINT req-client FRAME...    the same, without a protocol
       door_peers.py ENDPOINT flood SERVICE COUNT    sends all requests, then reads the replies
       door_peers.py ENDPOINT leave SERVICE COUNT    sends all requests, then ends
       door_peers.py ENDPOINT garbage                sends messages without meaning

$IDENTITY is the routing id that the program chooses.
"""
import os
import random
import signal
import sys
import time

import zmq

READY, REQUEST, REPLY, HEARTBEAT, DISCONNECT = b"\1", b"\2", b"\3", b"\4", b"\5"
PATIENCE_MS = 1000 * int(os.environ["TEST_TIMEOUT"])


def connect(kind, endpoint):
    socket = zmq.Context.instance().socket(kind)
    socket.linger = 0
    if "IDENTITY" in os.environ:
        socket.identity = os.environ["IDENTITY"].encode()
    socket.connect(endpoint)
    return socket


def receive(socket):
    if not socket.poll(PATIENCE_MS):
        sys.exit("no answer")
    return socket.recv_multipart()


def mdp_worker(endpoint, service, work=lambda: None):
    """Is silent while it works, and connects again after DISCONNECT."""
    socket = None
    while True:
        if socket is None:
            socket = connect(zmq.DEALER, endpoint)
            socket.send_multipart([b"", b"MDPW01", READY, service])
            beat_at = time.monotonic() + 2.5
        if time.monotonic() > beat_at:
            socket.send_multipart([b"", b"MDPW01", HEARTBEAT])
            beat_at = time.monotonic() + 2.5
        if not socket.poll(2500):
            continue
        empty, header, command, *rest = socket.recv_multipart()
        assert (empty, header) == (b"", b"MDPW01")
        if command == DISCONNECT:
            socket.close()
            socket = None
        if command != REQUEST:
            continue
        print("request", flush=True)
        work()
        address, empty, *body = rest
        assert empty == b""
        socket.send_multipart([b"", b"MDPW01", REPLY, address, b"", *reversed(body)])


def pirate_worker(endpoint):
    socket = connect(zmq.DEALER, endpoint)
    socket.send(READY)
    beat_at = time.monotonic() + 1
    while True:
        if time.monotonic() > beat_at:
            socket.send(b"\2")  # The heartbeat of pirates
            beat_at = time.monotonic() + 1
        if not socket.poll(1000):
            continue
        frames = socket.recv_multipart()
        if len(frames) == 3:
            socket.send_multipart(frames)
        else:
            assert frames == [b"\2"]


def mdp_client(endpoint, service, *frames):
    socket = connect(zmq.REQ, endpoint)
    socket.req_relaxed = True
    socket.send_multipart([b"MDPC01", service, *frames])
    #  The door drops this question if the broker needs over a second; the guide's client repeats it
    while service == b"mmi.service" and not socket.poll(2500):
        socket.send_multipart([b"MDPC01", service, *frames])
    header, name, *body = receive(socket)
    assert (header, name) == (b"MDPC01", service)
    print(*(frame.decode() for frame in body), sep="|")


def req_client(endpoint, *frames):
    socket = connect(zmq.REQ, endpoint)
    socket.send_multipart(frames)
    print(*(frame.decode() for frame in receive(socket)), sep="|")


def flood(endpoint, service, count):
    socket = connect(zmq.DEALER, endpoint)
    expected = {b"%d" % number for number in range(int(count))}
    for body in expected:
        socket.send_multipart([b"", b"MDPC01", service, body])
    while expected:
        expected.remove(receive(socket)[3])
    print("all")


def leave(endpoint, service, count):
    socket = connect(zmq.DEALER, endpoint)
    for _ in range(int(count)):
        socket.send_multipart([b"", b"MDPC01", service, b"leave"])
    socket.close(linger=PATIENCE_MS)
    zmq.Context.instance().term()  # when all messages are sent


def garbage(endpoint, seed=b"1"):
    chance = random.Random(int(seed))
    parts = [b"", b"", b"MDPC01", b"MDPW01", b"MDPC02", b"STP\1\1", b"echo", b"mmi.service",
             READY, REQUEST, REPLY, HEARTBEAT, DISCONNECT, b"x" * 300, b"\0" * 5]
    for _ in range(50):
        socket = connect(zmq.DEALER, endpoint)
        for _ in range(20):
            socket.send_multipart(chance.choices(parts, k=chance.randrange(1, 7)))
        socket.close(linger=PATIENCE_MS)
    socket = connect(zmq.DEALER, endpoint)
    socket.send_multipart([b"", b"MDPC01", b"mmi.none"] + [b"x"] * 1000)
    socket.close(linger=PATIENCE_MS)
    zmq.Context.instance().term()  # when all messages are sent


def main():
    endpoint, role, *rest = sys.argv[1:]
    words = [word.encode() for word in rest]
    roles = {"mdp-worker": mdp_worker, "pirate-worker": pirate_worker, "mdp-client": mdp_client,
             "req-client": req_client, "flood": flood, "leave": leave, "garbage": garbage,
             "stuck-worker": lambda *words: mdp_worker(*words, signal.pause),
             "frail-worker": lambda *words: mdp_worker(*words, sys.exit)}
    roles[role](endpoint, *words)


main()
