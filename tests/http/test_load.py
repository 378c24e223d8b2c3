"""stint-web and the SQS server of stint-door at their limits, and stopped under load."""
#  SPDX-License-Identifier: MPL-2.0
import collections
import contextlib
import http.client
import json
import os
import select
import signal
import socket
import time

import botocore.auth
import botocore.awsrequest
import botocore.credentials

from scene import PATIENCE, Keyed, until

FILES = 400  # so that each pool has room for 100 requests, and the server for 300 connections


def answer_of(peer):
    response = http.client.HTTPResponse(peer)
    response.begin()
    return response.status, response.read()


def readable(peers):
    return select.select(peers, [], [], 0)[0]


class Busy:
    """The tests for both servers. A subclass writes the requests `pushing` and `polling`."""

    web_prefix = ["prlimit", f"--nofile={FILES}"]

    def setUp(self):
        self.start_server()

    def tearDown(self):
        self.assertEqual(self.end(self.server, signal.SIGTERM), 0)

    def connect(self, sent=b""):
        peer = socket.create_connection(("127.0.0.1", self.port), PATIENCE)
        self.addCleanup(peer.close)
        peer.sendall(sent)
        return peer

    def request(self, path, headers, body=b"", method="POST"):
        headers = {**headers, "Host": f"127.0.0.1:{self.port}", "Content-Length": len(body)}
        lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        return f"{method} {path} HTTP/1.1\r\n{lines}\r\n".encode() + body

    def probe(self, path="/livez", method="GET"):
        with self.connect(self.request(path, {}, method=method)) as peer:
            return int(peer.recv(12)[-3:])

    def others_are_served(self):
        self.assertEqual(answer_of(self.connect(self.pushing("bob")))[0], self.pushed)
        self.assertEqual(self.probe(), 200)

    @contextlib.contextmanager
    def frozen(self):
        self.server.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.server.pid, os.WSTOPPED)
        try:
            yield
        finally:
            self.server.send_signal(signal.SIGCONT)

    def test_the_long_polls_of_one_key_get_half_of_the_room(self):
        for key, room in ("ann", 50), ("bob", 25):
            polls = [self.connect(self.polling(key)) for _ in range(room + 1)]
            status, body = answer_of(until("a poll is refused", lambda: readable(polls))[0])
            self.assertEqual(status, 503)
            self.assertIn(b"too many requests wait", body)
        self.others_are_served()

    def test_silent_connections_and_slow_bodies_keep_nobody_out(self):
        slow = self.pushing("ann")[:-1]
        held = [self.connect(sent) for _ in range(200) for sent in (b"", slow)]
        self.others_are_served()
        self.assertLess(len(readable(held)), len(held), "the server has waited for them to expire")

    def test_a_request_that_has_arrived_is_answered_however_many_have(self):
        self.others_are_served()
        with self.frozen():
            peers = [self.connect(self.pushing("bob")) for _ in range(400)]
        self.assertLessEqual({answer_of(peer)[0] for peer in peers}, {self.pushed, 503})

    def test_a_stopping_server_completes_the_pushes_on_its_open_connections(self):
        def refuses_connections():
            with socket.socket() as peer:
                return peer.connect_ex(("127.0.0.1", self.port))

        self.others_are_served()
        self.stint("ping")
        kept, request = self.connect(self.pushing("bob")), self.pushing("bob")
        self.assertEqual(answer_of(kept)[0], self.pushed)
        self.broker.send_signal(signal.SIGSTOP)
        self.addCleanup(self.broker.send_signal, signal.SIGCONT)
        began = time.monotonic()
        active = self.connect(request)
        self.assertEqual(self.probe(), 200)
        self.server.send_signal(signal.SIGTERM)
        until("the server has stopped listening", refuses_connections)
        try:
            kept.sendall(request)
            select.select([kept], [], [], 0.2)  # a refusal would arrive meanwhile
            self.broker.send_signal(signal.SIGCONT)
            statuses = [answer_of(kept)[0], answer_of(active)[0]]
        except OSError:
            statuses = None
        #  The server waits for three seconds, which a slow machine may exceed
        if time.monotonic() - began < 3:
            self.assertEqual(statuses, [self.pushed, self.pushed])
        self.server.wait(PATIENCE)


class Web(Busy, Keyed):
    pushed = 202

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.keys = {name: cls.key(name, "--role", "operator")["headers"] for name in ("ann", "bob")}
        cls.end(cls.web, signal.SIGTERM)

    def start_server(self):
        self.start_web()
        self.server = self.web

    def pushing(self, key):
        return self.request("/api/push/full", self.keys[key], b"text")

    def polling(self, key):
        return self.request("/api/take/empty?wait=1h", self.keys[key])

    def test_the_probes_are_answered_at_an_address_that_is_over_its_rate(self):
        paths = ["/api/visitor"] * 78 + ["/livez", "/readyz"]
        statuses = collections.defaultdict(set)

        def limited():
            peers = [(path, self.connect(self.request(path, {}, method="GET"))) for path in paths]
            for path, peer in peers:
                with peer:
                    statuses[path].add(answer_of(peer)[0])
            return 429 in statuses["/api/visitor"]

        until("the address is limited", limited)
        for _ in range(5):
            limited()
        self.assertNotIn(429, statuses["/livez"] | statuses["/readyz"])

    def test_requests_for_the_page_that_arrive_with_the_signal_do_not_abort_the_server(self):
        with self.frozen():
            peers = [self.connect(self.request(f"/api/tasks?count={count}", {}, method="GET"))
                     for count in range(1, 50)]
            self.server.send_signal(signal.SIGTERM)
        self.assertLessEqual({answer_of(peer)[0] for peer in peers}, {200, 503})
        self.server.wait(PATIENCE)


class Door(Busy, Keyed):
    pushed = 200

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.end(cls.web, signal.SIGTERM)
        (cls.home / "door").mkdir()
        cls.keys = {name: cls.stint("key", "new", name, "--role", "operator", "--http",
                                    "-o", cls.home / "door" / f"{name}.key")
                    for name in ("ann", "bob")}

    def start_server(self):
        self.server = self.start("door", "stint-door", "--listen-sqs", f"127.0.0.1:{self.port}",
                                 "--sqs-keys", self.home / "door", prefix=self.web_prefix)
        until("the door starts", lambda: "clients of SQS at" in self.log("door"), self.server)
        for name in "full", "empty":
            created = self.connect(self.calling("bob", "CreateQueue", QueueName=name))
            self.assertEqual(answer_of(created)[0], 200)

    def calling(self, key, action, **parameters):
        request = botocore.awsrequest.AWSRequest(
            "POST", f"http://127.0.0.1:{self.port}/", {"X-Amz-Target": f"AmazonSQS.{action}"},
            json.dumps(parameters).encode())
        credentials = botocore.credentials.Credentials(key, self.keys[key])
        botocore.auth.SigV4Auth(credentials, "sqs", "us-east-1").add_auth(request)
        return self.request("/", dict(request.headers), request.data)

    def pushing(self, key):
        return self.calling(key, "SendMessage", QueueUrl="full", MessageBody="text")

    def polling(self, key):
        return self.calling(key, "ReceiveMessage", QueueUrl="empty", WaitTimeSeconds=20)

    def test_the_probes_need_no_key_and_leave_no_warning(self):
        until("the door is ready", lambda: self.probe("/readyz") == 200)
        self.end(self.broker)
        until("the door is not ready", lambda: self.probe("/readyz?full=1", "HEAD") == 503)
        self.assertEqual(self.probe("/livez", "HEAD"), 200)
        self.start_brokers()
        until("the door is ready again", lambda: self.probe("/readyz") == 200)
        self.assertNotIn("sqs.refused", self.log("door"))

    def test_z_the_door_is_ready_as_long_as_one_of_its_keys_is_valid(self):
        self.stint("key", "revoke", "ann")
        self.end(self.server, signal.SIGTERM)
        self.start_server()
        until("the door is ready", lambda: self.probe("/readyz") == 200)
        self.stint("key", "revoke", "bob")
        until("the door is not ready", lambda: self.probe("/readyz") == 503)


class Clients(Keyed):
    def test_many_tokens_make_their_first_requests_at_once(self):
        keys = [self.key(f"first{number}", "--push", "first") for number in range(20)]
        self.web.send_signal(signal.SIGSTOP)
        sent = [self.send("POST", "push/first", **key) for key in keys]
        self.web.send_signal(signal.SIGCONT)
        self.assertEqual(collections.Counter(each.getresponse().status for each in sent), {202: 20})

    def test_the_large_bodies_of_one_token_leave_room_for_those_of_others(self):
        ann, bob = (self.key(name, "--push", "large") for name in ("ann", "bob"))
        announced = {**ann["headers"], "Content-Length": 2**26}
        held = [self.send("POST", "push/large", bytes(2**26 - 1), announced) for _ in range(5)]
        self.push("large", bytes(2**20), **bob)
        for connection in held:
            connection.send(b"x")
        self.assertIn(503, [connection.getresponse().status for connection in held])


class Trickle(Keyed):
    def test_a_slow_body_is_ended_and_a_steady_one_is_not(self):
        headers = {**self.key("slow", "--push", "slow")["headers"], "Content-Length": 2**24}
        slow, steady = (self.send("POST", "push/slow", None, headers) for _ in range(2))
        began, sent = time.monotonic(), 0
        while not select.select([slow.sock], [], [], 1)[0]:
            self.assertLess(time.monotonic(), began + PATIENCE)
            slow.send(b"x")
            steady.send(bytes(2**14))
            sent += 2**14
        self.assertGreater(time.monotonic() - began, 29)
        steady.send(bytes(2**24 - sent))
        self.assertEqual(steady.getresponse().status, 202)
