"""Messages at the end of a task, and tasks that continue as new ones, in all front ends."""
#  SPDX-License-Identifier: MPL-2.0
import json
import subprocess
import unittest

from front_ends import OLD_BROKER, PACKAGE, FrontEnds
from scene import BIN, STINT, TIMEOUT, until

import stint

#  Each adds three messages to its payload, and continues until the sum is at least 20
SCRIPT = """total=$1
for n in 1 2 3; do total=$((total + $("$0" step "add-$n" --message add))); done
[ "$total" -ge 20 ] && printf %s "$total" || exec "$0" continue "$total"
"""
PYTHON = """total = int(payload) + sum(payload.receive(f"add-{n}", "add") for n in range(3))
return str(total) if total >= 20 else payload.continue_as_new(str(total))"""
NODE = f"""import {{ serve }} from {json.dumps(str(PACKAGE))};
await serve("node", async (task) => {{
    let total = Number(task);
    for (let n = 0; n < 3; n++) total += await task.receive(`add-${{n}}`, "add");
    return total >= 20 ? String(total) : task.continueAsNew(String(total));
}});
"""


class Entities(FrontEnds):
    program = OLD_BROKER or FrontEnds.program

    def launch(self, *command):
        self.addCleanup(self.end, self.start(*command))

    def shown(self, task):
        return json.loads(self.command("--json", "show", task)[1])

    def senders(self):
        """Returns functions that send the message "add" with the payload for a new task."""
        return {
            "command": lambda to, value, new: self.command(
                "send", to, "add", value, "--create", new),
            "python": lambda to, value, new: self.python.send(to, "add", value, create=new),
            "node": lambda to, value, new: self.node(
                f"client.send('{to}', 'add', {value}, {{ create: '{new}' }})"),
            "http": lambda to, value, new: self.http(f"send/{to}/add?create={new}", b"%d" % value),
        }

    def start_entities(self):
        self.launch(BIN / "stint-worker", "shell", "--", "sh", "-c", SCRIPT, BIN / "stint", "{}")
        self.serve("python", PYTHON)
        self.launch("node", "--input-type=module", "-e", NODE)
        return "shell", "python", "node"


class Successors(Entities):
    def test_a_message_after_the_last_receive_starts_a_successor(self):
        for name, send in self.senders().items():
            send(f"late/{name}", 1, "first")
            send(f"late/{name}", 2, "second")
        firsts = {name: self.shown(f"late/{name}")["task"] for name in self.senders()}
        self.serve("late", "return f'{payload.decode()} {payload.receive(\"one\", \"add\")}'")
        for name, first in firsts.items():
            self.assertEqual(self.command("wait", first)[0], 0)
            self.assertEqual(self.python.result(first), b"first 1")
            self.assertEqual(self.python.wait(f"late/{name}"), b"second 2")
            self.assertEqual(self.shown(first)["successor"], self.shown(f"late/{name}")["task"])

    def test_other_unread_messages_are_counted_and_shown(self):
        task = self.python.send("deaf/ann", "add", 1, create="x")
        self.python.send(task, "other", 2)
        self.serve("deaf", "return 'done'")
        self.python.wait("deaf/ann")
        self.assertEqual(self.shown("deaf/ann")["task"], task)
        self.assertEqual(self.shown(task)["unread"], 2)
        self.assertIn("\nunread    2 messages\n", self.command("show", task)[1])
        self.assertIn(f"unread messages in deaf: 2 so far; the latest: stint show {task}\n",
                      self.command("status")[1])
        until("the metric has them", lambda: b'stint_messages_unread_total{group="deaf"} 2\n'
              in self.http("../metrics")[1])

    def test_a_wait_for_the_key_follows_a_task_that_continues(self):
        for group in "shell", "python", "node":
            first = self.python.send(f"{group}/sum", "add", 1, create="0")
            for value in range(2, 7):
                self.python.send(f"{group}/sum", "add", value)
        waits = [subprocess.Popen([*STINT, "--json", "wait", f"{group}/sum"],
                                  stdout=subprocess.PIPE) for group in self.start_entities()]
        for wait in waits:
            self.assertEqual(json.loads(wait.communicate(timeout=TIMEOUT)[0])["result"], "21")
        self.assertEqual(self.python.payload("node/sum"), b"6")
        self.assertEqual([row["value"] for row in self.python.steps("node/sum")], [4, 5, 6])
        self.assertEqual(self.shown(first)["state"], "done")

    def test_a_child_cannot_continue(self):
        self.serve("parent", "return payload.children('all', 'child', ['x'], attempts=1)")
        self.serve("child", "return payload.continue_as_new('y')")
        with self.assertRaisesRegex(stint.Failed, "a child cannot continue as a new task"):
            self.python.wait(self.python.push("parent", "x"))

    def test_an_export_moves_what_the_successor_needs(self):
        self.python.send("moved/ann", "add", 1, create="first")
        self.python.send("moved/ann", "add", 2, create="second")
        lines = self.command("export", "moved")[1]
        self.python.cancel("moved/ann")
        subprocess.run([*STINT, "import", "-"], input=lines, text=True, capture_output=True,
                       check=True, timeout=TIMEOUT)
        self.serve("moved", "return f'{payload.decode()} {payload.receive(\"one\", \"add\")}'")
        until("the successor ends", lambda: self.python.wait("moved/ann") == b"second 2")

    def test_a_retry_starts_a_task_whose_wait_the_new_code_lacks(self):
        old = self.start(BIN / "stint-worker", "changed", "--", BIN / "stint", "step", "boss",
                         "--message", "approval")
        task = self.python.push("changed", "x")
        until("it waits", lambda: self.shown(task).get("waits"))
        self.end(old)
        self.serve("changed", "return 'approved'")
        self.assertEqual(json.loads(self.command("--json", "retry", task)[1])["retried"], True)
        self.assertEqual(self.python.wait(task), b"approved")


class InPlace(unittest.TestCase):
    def test_a_function_continues_with_a_call(self):
        app, totals = stint.App("sums"), []

        @app.function
        async def add(total):
            if total == 0:
                await stint.current().receive("start", "start")
            totals.append(total := total + await stint.current().receive("one", "add"))
            if total < 3:
                await stint.current().continue_as_new(add.prepare(total))

        with stint.in_place(app):
            handle = add.push(0)
            for message, value in ("add", 1), ("add", 2), ("start", None):
                handle.send(message, value)
        self.assertEqual(totals, [1, 3])


class OldBroker(Entities):
    def test_messages_arrive_and_a_task_that_continues_is_deferred(self):
        for group in self.start_entities():
            for send in list(self.senders().values()):
                send(f"{group}/sum", 1, "0")
            until("it is deferred", lambda: b"too old" in self.python.result(f"{group}/sum"))
            self.assertEqual(self.shown(f"{group}/sum")["failures"], 0)
            self.assertEqual([row["value"] for row in self.python.steps(f"{group}/sum")], [1] * 4)


if OLD_BROKER:
    del Successors, InPlace
else:
    del OldBroker

if __name__ == "__main__":
    unittest.main()
