"""Brokers and servers that are killed, stopped or missing."""
#  SPDX-License-Identifier: MPL-2.0
import http.client
import json
import os
import random
import re
import signal
import subprocess
import threading
import time

from scene import LOCAL, PATIENCE, Keyed, Scene, until

#  The lines of stint-http(7), with a worker that notes each result that was confirmed.
CURL = r"""
api () { curl -sH 'X-Stint: 1' "${@:2}" "http://127.0.0.1:$1"; }
port=$1/api
case $2 in
push) api "$port/push/upper?wait=1h" -f --retry 9 -H "Idempotency-Key: $3" -d "$3" ;;
lock) t=$(api "$port/lock/crane?wait=1h" -f --retry 9 -d '') && echo "$t" &&
      api "$port/unlock/crane/$t" -d '' > /dev/null ;;
work) while r=$(api "$port/take/upper?wait=1s" -f --retry 9 -d '' -o "$3" \
                    -w '%header{stint-receipt}'); do
          [ -z "$r" ] || tr a-z A-Z < "$3" | api "$port/done/$r" --retry 9 --data-binary @-
      done ;;
esac
"""


class Restarts(Scene):
    def test_leases_and_waits_outlast_a_killed_broker(self):
        number = self.push("kill")
        task = self.take("kill")
        token = int(self.post("lock/kill?lease=1h", status=200).body)
        result = self.pool.submit(self.get, f"result/{number}?wait=1h")
        taken = self.pool.submit(self.take, "kill")
        until("the take waits", lambda: self.slots("kill") == 2)
        self.end(self.broker)
        pushed = self.pool.submit(self.push, "kill", b"second")
        done = self.pool.submit(self.post, f"done/{task.receipt}", b"first")
        self.start_brokers()
        self.assertEqual((done.result().status, result.result().body), (204, b"first"))
        self.assertEqual(taken.result().headers["Stint-Task"], str(pushed.result()))
        self.post(f"keep-lock/kill/{token}")
        self.post(f"unlock/kill/{token}")

    def test_a_killed_server_holds_its_tasks_again(self):
        number = self.push("again")
        task = self.take("again")
        self.end(self.web)
        self.start_web()
        self.post(f"done/{task.receipt}", b"kept")
        self.assertEqual(self.get(f"result/{number}").headers["Stint-Attempts"], "1")

    def test_a_stopped_server_answers_all_that_wait_and_frees_nothing_early(self):
        number = self.push("stop")
        task = self.take("stop")
        token = int(self.post("lock/stop?lease=1h", status=200).body)
        taken = self.pool.submit(self.post, "take/stop?wait=1h", status=204)
        pushed = self.pool.submit(self.post, "push/stop?wait=1h&delay=1h", status=202)
        until("the requests wait", lambda: self.slots("stop") == 2
              and len(self.stint("--json", "ls", "stop").splitlines()) == 2)
        self.push("later")  # ls also shows a push that the broker has not confirmed yet
        self.follow(f"follow/{number}")
        self.assertEqual(self.end(self.web, signal.SIGTERM), 0)
        self.assertEqual(taken.result().body, b"")
        self.start_web()
        self.assertEqual(self.state(pushed.result().json()["task"]), "delayed")
        self.assertEqual(self.state(number), "running")
        self.post(f"keep/{task.receipt}")
        self.post("lock/stop", status=409)
        self.post(f"unlock/stop/{token}")

    def test_a_result_that_is_on_its_way_at_a_stop_may_have_been_recorded(self):
        self.push("unsure")
        task = self.take("unsure")
        self.broker.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.broker.pid, os.WSTOPPED)
        done = self.send("POST", f"done/{task.receipt}")
        self.get("openapi.json")  # the server has now read the earlier request
        self.assertEqual(self.end(self.web, signal.SIGTERM), 0)
        self.broker.send_signal(signal.SIGCONT)
        self.start_web()
        self.assertEqual(done.getresponse().status, 504)


class Loss(Scene):
    liveness = 3

    def test_the_locks_of_a_killed_server_stay_taken_for_their_leases(self):
        began = time.monotonic()
        token = int(self.post("lock/again?lease=4s", status=200).body)
        self.end(self.web)
        self.start_web()
        self.post("lock/again?wait=1h", status=200)
        self.assertGreater(time.monotonic() - began, 4)
        self.refused(409, "does not hold the lock", f"keep-lock/again/{token}")


class Pair(Keyed):
    """Two servers at one broker."""

    def test_a_lock_of_a_killed_server_is_renewed_and_released_at_the_other(self):
        ann, bob = self.key("ann", "--push", "pair"), self.key("bob", "--push", "pair")
        other = self.start("other", "stint-web", "--listen", "127.0.0.1:0")
        port = until("the other server starts",
                     lambda: re.search(r"http://127.0.0.1:(\d+)", self.log("other")), other)[1]
        connection = http.client.HTTPConnection("127.0.0.1", int(port), timeout=PATIENCE)
        self.addCleanup(connection.close)
        connection.request("POST", "/api/lock/pair?lease=1h", b"", ann["headers"])
        token = int(connection.getresponse().read())
        self.post(f"keep-lock/pair/{token}", **ann)
        self.end(other)
        self.post(f"keep-lock/pair/{token}", **ann)
        self.post(f"value/pair/{token}", b"mine", **ann)
        self.assertRegex(self.stint("lock", "show", "pair"), "holds, lease ends in .* ann")
        for stranger in bob, {}:
            self.refused(409, "another key", f"keep-lock/pair/{token}", **stranger)
            self.refused(409, "another key", f"unlock/pair/{token}", **stranger)
            self.post("lock/pair", status=409, **stranger)
        self.post(f"unlock/pair/{token}", **ann)
        self.post(f"unlock/pair/{token}", **ann)
        self.post(f"keep-lock/pair/{token}", status=409, **ann)
        self.assertGreater(int(self.post("lock/pair", status=200, **bob).body), token)


class Silence(Scene):
    def test_the_status_says_whether_a_push_may_have_happened(self):
        once = {"headers": {**LOCAL, "Idempotency-Key": "k"}}
        stream = self.follow(f"follow/{self.push('silent?delay=1h')}")
        self.broker.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.broker.pid, os.WSTOPPED)
        taken = self.pool.submit(self.post, "take/silent", status=504)
        self.refused(504, "the task may exist", "push/silent", **once)
        self.assertIn("unknown", taken.result().json()["error"])
        self.assertEqual([name for name, _ in stream], ["state", "error"])
        self.broker.send_signal(signal.SIGCONT)
        self.push("silent", **once)
        self.assertEqual(len(self.stint("--json", "ls", "silent").splitlines()), 2)


class Absence(Scene):
    def test_a_push_without_a_broker_has_no_effect(self):
        self.end(self.broker)
        self.refused(503, "broker.sock", "push/absent")
        self.start_brokers()
        self.push("absent")
        self.assertEqual(len(self.stint("--json", "ls", "absent").splitlines()), 1)

    def test_an_unlock_without_a_broker_can_be_repeated(self):
        token = int(self.post("lock/absent?lease=1h", status=200).body)
        self.end(self.broker)
        self.assertIn(self.post(f"unlock/absent/{token}", status=None).status, (503, 504))
        self.start_brokers()
        self.post(f"unlock/absent/{token}")
        self.post("lock/absent", status=200)


class Cluster(Scene):
    @classmethod
    def start_brokers(cls):
        addresses = [f"ipc://{cls.home}/broker.{number}" for number in range(3)]
        links = ",".join(f"{address}.link" for address in addresses)
        cls.environment["STINT_BROKER"] = ",".join(addresses)
        cls.brokers = {address: cls.start(f"broker.{number}", "stint-broker", "--cluster", links,
                                          "--store", cls.home / f"store.{number}",
                                          "--listen", address)
                       for number, address in enumerate(addresses)}
        until("the cluster can lose a broker",
              lambda: '"spare":1' in cls.stint("--json", "cluster", check=False))

    def curl(self, *words):
        return subprocess.Popen(["bash", "-c", CURL, "-", str(self.port), *words], text=True,
                                stdout=subprocess.PIPE)

    def test_curl_pushes_waits_serves_and_locks_while_the_leader_is_killed(self):
        worker = self.curl("work", self.home / "task")
        self.addCleanup(worker.stdout.close)
        self.addCleanup(self.end, worker)
        words, results, tokens = [f"word{number}" for number in range(30)], [], []
        for first in range(0, len(words), 10):
            clients = [self.curl("push", word) for word in words[first:first + 10]]
            lock = self.curl("lock")
            if first == 10:
                self.end(self.brokers[self.stint("ping").split()[0]])
            results += [client.communicate(timeout=PATIENCE)[0] for client in clients]
            tokens.append(int(lock.communicate(timeout=PATIENCE)[0]))
        self.assertEqual(results, [word.upper() for word in words])
        self.assertEqual(tokens, sorted(set(tokens)))
        self.assertEqual(len(self.stint("--json", "ls", "--state", "done", "upper").splitlines()),
                         len(words))


class Kills(Scene):
    """Kills broker and server KILLS times, each time during 100 pushes. SEED chooses when."""

    def insist(self, path, body=b"", headers=LOCAL):
        """Repeats a request until the broker has answered it."""
        def answered():
            try:
                answer = self.call("POST", path, body, None, headers)
                return answer.status < 500 and answer
            except (OSError, http.client.HTTPException):
                return None
        return until(path, answered)

    def push_words(self, name, tasks):
        for number in range(50):
            word = f"{name}-{number}"
            answer = self.insist("push/words?attempts=1000&backoff=1ms", word,
                                 {**LOCAL, "Idempotency-Key": word})
            tasks[answer.json()["task"]] = word

    def work(self, ended):
        """Returns the results that the server has confirmed; each names its attempt."""
        confirmed = []
        while not ended.is_set():
            task = self.insist("take/words?wait=100ms&lease=1s")
            result = f"{task.body.decode()} {task.receipt}"
            if task.receipt and self.insist(f"done/{task.receipt}", result).status == 204:
                confirmed.append((int(task.headers["Stint-Task"]), result))
        return confirmed

    def test_each_push_is_one_task_whose_only_confirmed_result_is_the_recorded_one(self):
        chance, ended, tasks = random.Random(int(os.environ["SEED"])), threading.Event(), {}
        kills = int(os.environ.get("KILLS", 8))
        self.addCleanup(ended.set)
        workers = [self.pool.submit(self.work, ended) for _ in range(3)]
        for kill in range(kills):
            goal = len(tasks) + chance.randrange(1, 70)
            pushers = [self.pool.submit(self.push_words, f"{name}{kill}", tasks) for name in "ab"]
            until("tasks are pushed",
                  lambda: len(tasks) >= goal or all(pusher.done() for pusher in pushers))
            process, start = chance.choice([(self.broker, self.start_brokers),
                                            (self.web, self.start_web)])
            self.end(process)
            start()
            for pusher in pushers:
                pusher.result()
        self.assertEqual(len(tasks), 100 * kills)
        recorded = {task: self.get(f"result/{task}?wait=1h").body.decode() for task in tasks}
        ended.set()
        confirmed = sorted(pair for worker in workers for pair in worker.result())
        self.assertEqual({task: result.split()[0] for task, result in recorded.items()}, tasks)
        self.assertEqual(confirmed, sorted(recorded.items()))
        self.assertEqual(json.loads(self.stint("--json", "status"))["tasks"], len(tasks))
        print(f"{len(tasks)} tasks, {kills} kills")
