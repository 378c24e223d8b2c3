"""Tests that a receipt belongs to no gateway and no connection. e2e_leases.sh runs them."""
#  SPDX-License-Identifier: MPL-2.0
import signal
import time

from lease_scene import LONG, Gateways, bodies, patiently, stop
from sqs_scene import Refused, kill, refused, until

TURN = 0.5  # seconds by which the broker's clock may lag behind a request


class Leases(Gateways):
    def setUp(self):
        super().setUp()
        self.scene.start_broker()

    def let_pass(self, seconds):
        """Waits until a lease that begins now has ended by the broker's clock."""
        web = self.web()
        web.push("clock", "")
        web.take("clock", seconds)
        web.post(f"done/{web.take('clock').receipt}")

    def outlast_heartbeats(self):
        """Waits until the broker has noticed the loss of a worker that is killed now."""
        task = int(self.scene.stint("push", "canary", "x"))
        worker = self.scene.start("stint-worker", "canary", "--coproc", "sleep 600")
        until("the worker has the task", lambda: self.scene.task(task)["state"] == "running")
        kill(worker)
        until("the worker is lost", lambda: self.scene.task(task)["lost"])

    def crash(self, *gateways):
        """Kills gateways and the broker, and starts the broker again."""
        for gateway in gateways:
            stop(gateway)
        self.scene.restart_broker(liveness=3)

    def in_time(self, attempt):
        """Calls a function with longer and longer time-outs, until it is quick enough for one.
        The function must succeed unless its time-out has ended. Returns that, and the result."""
        for seconds in (2, 4, 8, 16, 32, 64):
            began = time.monotonic()
            if result := attempt(seconds):
                return seconds, result
            self.assertGreater(time.monotonic() - began, seconds - TURN, "refused in time")
        self.fail("each time-out was too short")


class Http(Leases):
    def test_a_receipt_works_at_another_gateway(self):
        first, second = self.web(), self.web()
        for verb, state in (("done", "done"), ("fail", "dead"), ("later", "delayed")):
            first.push(verb, "x")
            receipt = first.take(verb).receipt
            second.post(f"keep/{receipt}?percent=50")
            options = {"done": "", "fail": "?final=yes", "later": "?again=1h"}[verb]
            second.post(f"{verb}/{receipt}{options}", "text")
            task = self.scene.task(receipt.split("/")[1])
            self.assertEqual(task["state"], state)
            first.post(f"keep/{receipt}", "", 409)

    def test_done_can_be_repeated_at_another_gateway(self):
        first, second = self.web(), self.web()
        first.push("g", "x")
        receipt = first.take("g").receipt
        for web in second, first:
            web.post(f"done/{receipt}", "result")
        self.assertEqual(self.scene.stint("result", receipt.split("/")[1]).strip(), b"result")

    def test_a_lease_that_another_gateway_has_shortened_ends(self):
        first, second = self.web(), self.web()
        first.push("g", "x")
        old = first.take("g").receipt
        second.post(f"keep/{old}?lease=1s")
        new = second.take("g").receipt
        for web in first, second:
            web.post(f"keep/{old}", "", 409)
            web.post(f"done/{old}", "", 409)
        first.post(f"done/{new}")

    def test_a_busy_worker_keeps_its_task_when_the_gateway_is_killed(self):
        self.scene.restart_broker(liveness=3)
        web = self.web()
        web.push("g", "x")
        receipt = web.take("g").receipt
        stop(web)
        self.outlast_heartbeats()
        web = self.web()
        web.post("take/g", "", 204)
        web.post(f"done/{receipt}")
        task = self.scene.task(receipt.split("/")[1])
        self.assertEqual((task["state"], task["attempts"], task["lost"]), ("done", 1, 0))

    def test_a_renewal_and_a_result_outlast_a_crash_of_all_programs(self):
        web = self.web()

        def renew(seconds):
            web.push(f"g{seconds}", "x")
            receipt = web.take(f"g{seconds}", seconds).receipt
            return web.post(f"keep/{receipt}?lease=1h", "", 204, 409).status == 204 and receipt

        seconds, receipt = self.in_time(renew)
        self.crash(web)
        self.let_pass(seconds)
        web = self.web()
        web.post(f"take/g{seconds}", "", 204)
        web.post(f"keep/{receipt}")
        web.post(f"done/{receipt}")
        self.crash(web)
        self.assertEqual(self.scene.task(receipt.split("/")[1])["state"], "done")

    def test_a_lease_ends_without_any_gateway(self):
        web = self.web()
        web.push("g", "x")
        task = web.take("g", 1).receipt.split("/")[1]
        self.crash(web)
        until("the task is ready", lambda: self.scene.task(task)["state"] == "ready")
        self.assertEqual((self.scene.task(task)["failures"], self.scene.task(task)["lost"]), (1, 0))

    def test_a_receipt_works_with_each_key_that_may_serve_the_group(self):
        taker, colleague = [self.scene.key(name, "--serve", "g") for name in ("taker", "colleague")]
        stranger = self.scene.key("stranger", "--serve", "other", "--push", "g")
        first, second = self.web(), self.web()
        first.push("g", "x")
        receipt = first.using(taker).take("g").receipt
        for web in first, second:
            for verb in "keep", "done", "fail", "later":
                web.using(stranger).post(f"{verb}/{receipt}", "", 403)
                web.using(stranger).post(f"{verb}/other{receipt[1:]}", "", 403, 404, 409)
            web.using(colleague).post(f"keep/{receipt}")
        second.using(colleague).post(f"done/{receipt}")


class Sqs(Leases):
    def held(self, door):
        """Returns the only message of the new queue q, which is in flight."""
        queue = patiently(door.create, "q", VisibilityTimeout=LONG)
        patiently(queue.send, "job")
        return self.collect(queue, 1)[0]

    def test_a_heartbeat_continues_after_restarts_of_the_gateway(self):
        door = self.scene.door()
        message = self.held(door)
        for number in signal.SIGTERM, signal.SIGKILL:
            stop(door, number)
            door = self.scene.door()
            door.queue("q").hide(message, LONG)
            self.assertEqual(door.queue("q").counts(), (0, 1, 0))
        self.assert_nothing_visible(door.queue("q"))
        door.queue("q").hide(message, 0)
        again, = self.collect(door.queue("q"), 1)
        self.assertEqual(again.Attributes["ApproximateReceiveCount"], "2")

    def test_a_message_stays_hidden_when_the_gateway_is_killed(self):
        self.scene.restart_broker(liveness=3)
        door = self.scene.door()
        message = self.held(door)
        stop(door)
        self.outlast_heartbeats()
        queue = self.scene.door().queue("q")
        self.assert_nothing_visible(queue)
        patiently(queue.delete, message)
        self.assertEqual(patiently(queue.counts), (0, 0, 0))

    def test_an_extension_and_a_delete_outlast_a_crash_of_all_programs(self):
        door = self.scene.door()

        def extend(seconds):
            queue = door.create(f"q{seconds}")
            queue.send("job")
            message, = self.collect(queue, 1, VisibilityTimeout=seconds)
            try:
                queue.hide(message, LONG)
            except Refused:
                return None
            return message

        seconds, message = self.in_time(extend)
        self.crash(door)
        self.let_pass(seconds)
        door = self.scene.door()
        queue = door.queue(f"q{seconds}")
        self.assert_nothing_visible(queue)
        queue.hide(message, LONG)
        queue.delete(message)
        self.crash(door)
        self.assertEqual(self.scene.door().queue(queue.name).counts(), (0, 0, 0))

    def test_a_receipt_outlasts_the_leader_and_the_gateway(self):
        self.scene.start_cluster()
        door = self.scene.door()
        message = self.held(door)
        stop(door)
        self.scene.replace_leader()
        queue = self.scene.door().queue("q")
        self.assert_nothing_visible(queue)
        patiently(queue.hide, message, LONG)
        patiently(queue.delete, message)
        self.assertEqual(patiently(queue.counts), (0, 0, 0))

    def test_a_late_delete_holds_after_a_poll_was_closed(self):
        door = self.scene.door()
        queue, message = door.queue("q"), self.held(door)
        poll = door.begin("ReceiveMessage", QueueUrl=queue.url, WaitTimeSeconds=20)
        door.create("other").receive(wait=1)  # meanwhile, the poll reaches the broker
        poll.close()
        door.queue("other").receive(wait=1)
        queue.hide(message, 1)
        self.let_pass(1)
        queue.delete(message)
        self.assert_nothing_visible(queue)
        self.crash(door)
        self.assertEqual(self.scene.door().queue("q").counts(), (0, 0, 0))

    def test_a_late_heartbeat_hides_the_message_again(self):
        door = self.scene.door()
        queue, message = door.queue("q"), self.held(door)
        queue.hide(message, 1)
        self.let_pass(1)
        queue.hide(message, LONG)
        self.crash(door)
        queue = self.scene.door().queue("q")
        self.assertEqual(patiently(queue.counts), (0, 1, 0))
        queue.hide(message, 0)
        again, = queue.receive()
        self.assertEqual(again.Attributes["ApproximateReceiveCount"], "2")
        queue.hide(message, 0)  # the earlier handle changes the later time-out
        self.assertEqual(bodies(queue.receive()), ["job"])

    def test_a_receive_uses_the_attributes_that_another_gateway_has_just_set(self):
        queue, other = self.scene.door().create("q", VisibilityTimeout=0), self.scene.door()
        for _ in range(5):
            queue.send("job")
            other.queue("q").SetQueueAttributes(Attributes={"VisibilityTimeout": str(LONG)})
            message, = queue.receive()
            self.assertEqual(queue.receive(), [])
            queue.delete(message)
            other.queue("q").SetQueueAttributes(Attributes={"VisibilityTimeout": "0"})

    def test_a_receipt_works_with_each_key_that_may_serve_the_queue(self):
        taker, colleague = [self.scene.key(name, "--serve", "q") for name in ("taker", "colleague")]
        stranger = self.scene.key("stranger", "--serve", "other")
        owner = self.scene.door()
        owner.create("other")
        owner.create("q", VisibilityTimeout=LONG).send("job")
        first, second = [self.scene.door("--sqs-keys", "sqs-keys") for _ in range(2)]
        message, = self.collect(first.using(taker).queue("q"), 1)
        for door in first, second:
            refused("AccessDenied", "", door.using(stranger).queue("q").hide, message, 0)
            refused("AccessDenied", "", door.using(stranger).queue("q").delete, message)
            with self.assertRaises(Refused):
                door.using(stranger).queue("other").hide(message, 0)
            with self.assertRaises(Refused):
                door.using(stranger).queue("other").delete(message)
            door.using(colleague).queue("q").hide(message, LONG)
        second.using(colleague).queue("q").delete(message)
        self.assertEqual(owner.queue("q").counts(), (0, 0, 0))


class Fifo(Leases):
    """A message group with twelve messages, and two gateways."""
    BODIES = [f"a{number}" for number in range(12)]

    def setUp(self):
        super().setUp()
        self.door = self.scene.door()
        self.queue = self.door.create("q.fifo", FifoQueue=True, ContentBasedDeduplication=True,
                                      VisibilityTimeout=LONG)
        self.other = self.scene.door().queue("q.fifo")
        for body in self.BODIES:
            self.queue.send(body, MessageGroupId="a")

    def expect(self, queue, wanted, most=10, **parameters):
        messages = until("messages arrive", lambda: queue.receive(most, 1, **parameters))
        self.assertEqual(bodies(messages), wanted)
        return messages

    def test_a_group_is_held_until_its_last_message_in_flight_is_deleted(self):
        messages = self.expect(self.queue, self.BODIES[:10])
        self.queue.send("b0", MessageGroupId="b")
        self.expect(self.other, ["b0"])
        for message in messages[:4] + messages[5:]:
            self.other.delete(message)
        self.assert_nothing_visible(self.queue)
        self.other.delete(messages[4])
        self.expect(self.queue, self.BODIES[10:])

    def test_a_receive_gets_no_more_than_it_asks_for(self):
        messages = self.expect(self.queue, self.BODIES[:3], 3)
        self.assert_nothing_visible(self.other)
        for message in messages:
            self.queue.delete(message)
        self.expect(self.other, self.BODIES[3:])

    def test_messages_return_in_order_after_their_time_out(self):
        self.expect(self.queue, self.BODIES[:10], VisibilityTimeout=1)
        again = self.expect(self.other, self.BODIES[:10])
        self.assertEqual({each.Attributes["ApproximateReceiveCount"] for each in again}, {"2"})

    def test_messages_return_up_to_the_first_one_that_is_in_flight(self):
        deleted, *messages = self.expect(self.queue, self.BODIES[:10])
        self.other.delete(deleted)
        last = messages.pop(4)
        for message in reversed(messages[1:]):
            self.other.hide(message, 0)
        self.assert_nothing_visible(self.queue)
        self.other.hide(messages[0], 0)
        for message in self.expect(self.queue, self.BODIES[1:5]):
            self.queue.delete(message)
        self.assert_nothing_visible(self.queue)
        self.other.hide(last, 1)
        self.expect(self.queue, self.BODIES[5:])

    def test_groups_take_turns(self):
        self.queue.send("b0", MessageGroupId="b")
        self.queue.send("c0", MessageGroupId="c")
        self.queue.delete(self.expect(self.queue, ["a0"], 1)[0])
        self.queue.hide(self.expect(self.queue, ["b0"], 1)[0], 0)
        for body in "c0", "a1", "b0":
            self.expect(self.queue, [body], 1)

    def test_a_repeated_receive_gets_the_same_messages_at_another_gateway(self):
        first = self.expect(self.queue, self.BODIES[:10], ReceiveRequestAttemptId="try-1")
        self.assertEqual(self.other.receive(10, ReceiveRequestAttemptId="try-2"), [])
        again = self.expect(self.other, self.BODIES[:10], ReceiveRequestAttemptId="try-1")
        self.assertEqual({each.Attributes["ApproximateReceiveCount"] for each in again}, {"1"})
        for message in first:
            self.other.delete(message)

    def test_a_receipt_expires_with_the_next_receive(self):
        message, = self.expect(self.queue, ["a0"], 1, VisibilityTimeout=0)
        refused("MessageNotInflight", "", self.other.hide, message, LONG)
        self.expect(self.queue, ["a0"], 1)
        refused("InvalidParameterValue", "expired", self.other.delete, message)

    def test_a_group_is_still_held_after_a_crash_of_all_programs(self):
        messages = self.expect(self.queue, self.BODIES[:10])
        self.queue.delete(messages[0])
        self.crash(self.door, self.other.client)
        queue = self.scene.door().queue("q.fifo")
        self.assert_nothing_visible(queue)
        for message in messages[1:]:
            queue.hide(message, 0)
        self.expect(queue, self.BODIES[1:11])
