"""Tests of HTTP and SQS across an upgrade from the programs in $RELEASED.
Only Receipts applies to every release. The other classes need one whose gateways held the leases
themselves. e2e_released.sh runs them."""
#  SPDX-License-Identifier: MPL-2.0
import contextlib
import json
import os
import re
import signal

from lease_scene import LONG, Gateways, bodies, patiently, stop
from sqs_scene import Refused, kill, said, until

SHORT = 4  # seconds of a time-out that a test may have to wait for
ADVICE = "upgrade|too old|older"
FIFO = {"FifoQueue": True, "ContentBasedDeduplication": True}


class Upgrade(Gateways):
    @contextlib.contextmanager
    def released(self):
        """Makes the scene start the released programs."""
        environment = self.scene.environment
        environment["PATH"] = f"{os.environ['RELEASED']}:{os.environ['PATH']}"
        yield
        environment["PATH"] = os.environ["PATH"]
        program = os.readlink(f"/proc/{self.scene.processes[-1].pid}/exe")
        self.assertTrue(os.path.samefile(os.path.dirname(program), os.environ["RELEASED"]))

    def gateways(self):
        return self.scene.door(), self.web()

    def fill(self, door, web, *names, create=True):
        """Adds a message to the queue q and a task to the group g for each name."""
        queue = patiently(door.create if create else door.queue, "q")
        for name in names:
            patiently(queue.send, name)
            web.push("g", name)

    def finish(self, door, web, *names):
        """Expects exactly these messages and tasks, and finishes them."""
        queue = door.queue("q")
        messages = self.collect(queue, len(names))
        tasks = [web.take("g") for _ in names]
        self.assertCountEqual(bodies(messages), names)
        self.assertCountEqual([task.text for task in tasks], names)
        for message, task in zip(messages, tasks):
            patiently(queue.hide, message, LONG)
            patiently(queue.delete, message)
            web.post(f"keep/{task.receipt}")
            web.post(f"done/{task.receipt}")
        self.assert_empty(door)

    def assert_empty(self, door):
        for name in "q", "g":
            self.assertEqual(patiently(door.queue(name).counts), (0, 0, 0))


class Receipts(Upgrade):
    def test_old_gateways_work_with_the_new_broker(self):
        self.scene.start_broker()
        with self.released():
            door, web = self.gateways()
        self.fill(door, web, "one", "two")
        self.finish(door, web, "one", "two")
        queue = door.create("q.fifo", **FIFO)
        for body in "abc":
            queue.send(body, MessageGroupId="all")
        self.assertEqual(queue.drain(3), list("abc"))

    def test_old_gateways_keep_their_tasks_while_the_broker_is_upgraded(self):
        with self.released():
            self.scene.start_broker()
            door, web = self.gateways()
        self.fill(door, web, "held")
        (message,), task = self.collect(door.queue("q"), 1), web.take("g")
        self.scene.restart_broker()
        patiently(door.queue("q").delete, message)
        web.post(f"done/{task.receipt}")
        self.assert_empty(door)

    def test_old_and_new_gateways_share_a_queue(self):
        self.scene.start_broker()
        with self.released():
            old = self.gateways()
        new = self.gateways()
        for senders, receivers in (old, new), (new, old):
            self.fill(*senders, "one")
            self.finish(*receivers, "one")

    def use_old_receipts(self, number):
        """A new gateway may refuse an old receipt, but then it must deliver the task again."""
        with self.released():
            self.scene.start_broker()
            old = door, web = self.gateways()
        names = "abandoned", "finished", "extended"
        self.fill(door, web, *names)
        messages = {each.Body: each for each in self.collect(door.queue("q"), 3)}
        tasks = {each.text: each.receipt for each in (web.take("g") for _ in names)}
        for name in names:
            door.queue("q").hide(messages[name], SHORT)
            web.post(f"keep/{tasks[name]}?lease={SHORT}s")
        for gateway in old:
            stop(gateway, number)
        self.scene.restart_broker(liveness=3)
        door, web = self.gateways()
        self.use_old_handles(door.queue("q"), messages, set(names))
        self.use_old_tasks(web, tasks, set(names))
        self.assert_empty(door)

    def use_old_handles(self, queue, messages, due):
        with contextlib.suppress(Refused):
            patiently(queue.hide, messages["extended"], LONG)
            due.remove("extended")
        with contextlib.suppress(Refused):
            patiently(queue.delete, messages["finished"])
            due.remove("finished")
        again = self.collect(queue, len(due))
        self.assertCountEqual(bodies(again), due)
        self.assert_nothing_visible(queue)
        for message in again if "extended" in due else [*again, messages["extended"]]:
            patiently(queue.delete, message)

    def use_old_tasks(self, web, receipts, due):
        for name, path in ("extended", "keep/{}?lease=1h"), ("finished", "done/{}"):
            if web.post(path.format(receipts[name]), "", 204, 409).status == 204:
                due.remove(name)
        again = [web.take("g") for _ in due]
        self.assertCountEqual([task.text for task in again], due)
        web.post("take/g?wait=1s", "", 204)
        for task in again:
            web.post(f"done/{task.receipt}")
        if "extended" not in due:
            web.post(f"done/{receipts['extended']}")

    def test_receipts_of_stopped_gateways(self):
        self.use_old_receipts(signal.SIGTERM)

    def test_receipts_of_killed_gateways(self):
        self.use_old_receipts(signal.SIGKILL)


class Brokers(Upgrade):
    def assert_takes_are_refused(self, door, web):
        """A refusal must name its cause, and have a status that clients repeat."""
        def is_refused_clearly():
            with self.assertRaises(Refused) as refusal:
                door.queue("q").receive(wait=1)
            answer = web.call("take/g?wait=1s")
            self.assertEqual(refusal.exception.status, 503)
            self.assertIn(answer.status, (429, 502))
            return re.search(ADVICE, refusal.exception.text) and re.search(ADVICE, answer.text)

        until("the refusals name the old broker", is_refused_clearly)

    def test_new_gateways_wait_for_the_upgrade_of_the_broker(self):
        with self.released():
            self.scene.start_broker()
            self.scene.door().create("q")
        door, web = self.gateways()
        self.fill(door, web, "early", create=False)
        self.assert_takes_are_refused(door, web)
        self.scene.restart_broker()
        self.finish_after_upgrade(door, web, "early")

    def test_new_gateways_wait_for_the_last_member_of_a_cluster(self):
        with self.released():
            self.scene.start_cluster()
            patiently(self.scene.door().create, "q")
        door, web = self.gateways()
        names = []
        for address in list(self.scene.members):
            names.append(f"before-{len(names)}")
            self.fill(door, web, names[-1], create=False)
            self.assert_takes_are_refused(door, web)
            kill(self.scene.members[address])
            self.scene.start_member(address)
            until("the new broker has joined",
                  lambda: " cluster.leader " in said(self.scene.members[address]))
            self.scene.await_spare()
            if len(names) == 2:  # a new broker leads, and an old one follows
                until("a new broker leads", lambda: self.scene.run(
                    "stint", "cluster", "handover", f"{address}.link").returncode == 0)
        self.finish_after_upgrade(door, web, *names)

    def finish_after_upgrade(self, door, web, *names):
        until("takes are accepted", lambda: web.call("take/empty").status == 204)
        self.finish(door, web, *names)


class Queues(Upgrade):
    def setUp(self):
        super().setUp()
        with self.released():
            self.scene.start_broker()
            self.old = self.scene.door()

    def upgrade(self):
        stop(self.old, signal.SIGTERM)
        self.scene.restart_broker(liveness=3)
        return self.scene.door()

    def test_attributes_and_tags_stay(self):
        settings = {"VisibilityTimeout": 77, "DelaySeconds": 5, "MessageRetentionPeriod": 999}
        queue = self.old.create("q.fifo", **FIFO, **settings)
        queue.TagQueue(Tags={"team": "shop"})
        self.old.create("deleted").DeleteQueue()
        before = queue.attributes()
        door = self.upgrade()
        queue = door.create("q.fifo", **FIFO, **settings)
        after = queue.attributes()
        self.assertEqual({name: after.get(name) for name in before}, before)
        self.assertEqual(queue.ListQueueTags(), {"Tags": {"team": "shop"}})
        self.assertEqual(door.ListQueues(), {"QueueUrls": [queue.url]})

    def test_a_message_group_keeps_its_order_but_forgets_its_deduplication_ids(self):
        queue = self.old.create("q.fifo", **FIFO)
        for body in "abc":
            queue.send(body, MessageGroupId="all")
        queue.one(VisibilityTimeout=1)
        queue = self.upgrade().queue("q.fifo")
        for body in "bdd":
            queue.send(body, MessageGroupId="all")
        self.assertEqual(queue.drain(5), list("abcbd"))
        self.assertEqual(queue.counts(), (0, 0, 0))

    def test_dead_letters_stay_and_can_return(self):
        dead = self.old.create("dead")
        policy = {"deadLetterTargetArn": dead.arn, "maxReceiveCount": 1}
        work = self.old.create("work", RedrivePolicy=policy)
        attributes = {"a": {"DataType": "String", "StringValue": "b"}}
        work.send("old", MessageAttributes=attributes)
        self.exhaust(work, dead, 1)
        door = self.upgrade()
        work, dead = door.queue("work"), door.queue("dead")
        self.assertEqual(json.loads(work.attributes()["RedrivePolicy"]), policy)
        self.assertEqual(dead.ListDeadLetterSourceQueues(), {"queueUrls": [work.url]})
        letter = dead.one(VisibilityTimeout=0)
        self.assertEqual((letter.Body, letter.MessageAttributes), ("old", attributes))
        work.send("new")
        self.exhaust(work, dead, 2)
        door.StartMessageMoveTask(SourceArn=dead.arn)
        self.assertCountEqual(bodies(self.collect(work, 2)), ["old", "new"])
        until("no dead letter is left", lambda: dead.counts() == (0, 0, 0))

    def exhaust(self, work, dead, letters):
        """Receives the only message of a queue, until there is a number of dead letters."""
        def is_moved():
            work.receive(VisibilityTimeout=0)
            return dead.counts() == (letters, 0, 0) and work.counts() == (0, 0, 0)

        until("the message is a dead letter", is_moved)
