"""The page of stint-web in a real browser, with a real broker and workers."""
#  SPDX-License-Identifier: MPL-2.0
#
#  tests/e2e/e2e_page.sh starts what these tests use, and sets:
#
#    PAGE         address of stint-web
#    WEB          process of stint-web
#    BROKER       process of the broker
#    FIXED        a file that makes the worker of the group "mail" succeed, when it exists
#    AXE          a file with axe-core, which checks the accessibility
#    DRIVER_PORT  a free port for chromedriver
#    PICTURES     a folder for pictures of all views                       (optional)
import asyncio
import json
import os
import pathlib
import re
import shlex
import signal
import socket
import subprocess
import sys
import time
import unittest

import stint
from browser import WAIT, Browser, until

PAGE = os.environ["PAGE"]
AXE = pathlib.Path(os.environ["AXE"]).read_text()
PICTURES = os.environ.get("PICTURES")
EVIL = ("<img src=x onerror='hacked=1'><script>hacked=2</script>"
        " \u202etxt.exe \U0001f469\u200d\U0001f4bb")
NO_DIALOG = "return !document.querySelector('dialog')"
FAULTS = """axe.run({ resultTypes: ["violations"], selectors: false, preload: false })
    .then(({ violations }) => violations.map(({ id, nodes }) => [id, nodes[0].html]))"""
#  Suspends the drawing of new figures. Its value is a function that resumes it.
FREEZE = """((kept) => {
    draw = frame = () => {};
    return () => { [draw, frame] = kept; };
})([draw, frame])"""
VIEWS = ["", "groups", "workers", "batches", "schedules", "locks", "cluster", "nothing/like/this",
         "lock/deploy", "search?find=e", "events", "events?group=mail", "tasks"]
ALERTS = "?all=1"  # the overview with all alerts, since other tests leave some
#  Finds the line of the alert with a text
ALERT = """[...document.querySelectorAll(".alerts > ul > li")]
    .find((node) => node.querySelector(".text").textContent.includes(arguments[0]))"""


def command(*words):
    """Runs stint, and returns the lines of its JSON output."""
    done = subprocess.run(["stint", "--json", "--timeout", f"{WAIT}s", *map(str, words)],
                          check=True, stdout=subprocess.PIPE)
    return [json.loads(line) for line in done.stdout.splitlines()]


def group(name):
    return next((row for row in command("status")[0]["groups"] if row["group"] == name), {})


def setUpModule():
    """Starts one browser for all tests, which takes seconds."""
    Page.browser = Scale.browser = Browser(os.environ["DRIVER_PORT"])
    unittest.addModuleCleanup(Page.browser.close)


class Page(unittest.TestCase):

    def setUp(self):
        self.browser.open("about:blank")  # the page of the last test may still ask for something
        self.browser.look(1400, "light")
        self.browser.log()

    def visit(self, address=""):
        self.browser.open(f"{PAGE}#/{address}")
        self.sees("main h1", "")

    def go(self, address):
        """Goes to another view of the open page, which is faster than a visit."""
        self.browser.run("location.hash = arguments[0]", f"#/{address}")
        self.browser.wait(f"the view {address}", "return drawn.address === location.hash")

    def sees(self, place, text):
        """Waits until a part of the page has a text."""
        self.browser.wait(f"{place} has {text!r}", """
            return [...document.querySelectorAll(arguments[0])]
                .some((node) => node.textContent.includes(arguments[1]))""", place, text)

    def click_found(self, what, script, *arguments):
        """Clicks the element that a script finds. New figures must not move it before the click."""
        self.browser.click(self.browser.wait(what, f"""
            const found = (() => {{ {script} }})();
            found?.scrollIntoView({{ block: "center" }});  // a notice may cover the lower edge
            if (found) addEventListener("click", {FREEZE}, {{ capture: true, once: true }});
            return found""", *arguments))

    def enter(self, *keys):
        """Types into a dialog when it is open, and submits it."""
        self.sees("dialog[open]", "")
        self.browser.press(*keys, "Enter")
        self.browser.wait("the dialog is closed", NO_DIALOG)

    def click(self, place, text):
        """Clicks an element that has exactly this text, as a mouse does."""
        self.click_found(f"{place} {text!r}", """
            return [...document.querySelectorAll(arguments[0])]
                .find((node) => node.textContent === arguments[1])""", place, text)

    def fail_in_mail(self, *payloads):
        """Pushes tasks to the group "mail", whose first attempt is the last, and returns them."""
        tasks = [command("push", "mail", payload)[0]["task"] for payload in payloads]
        until("they are dead", lambda: all(command("show", task)[0]["state"] == "dead"
                                           for task in tasks))
        return tasks

    def test_dead_tasks_run_again(self):
        subprocess.run(["stint", "-q", "drop", "--group", "mail", "--state", "dead"], check=False)
        pathlib.Path(os.environ["FIXED"]).unlink(missing_ok=True)
        tasks = self.fail_in_mail("row 1", "row 2")  # have the same reason
        self.visit(ALERTS)
        self.browser.wait("the alert has the error of one of them", """
            return [...document.querySelectorAll(".alert.failing")]
                .some((alert) => /refused: row [12]/.test(alert.textContent))""")
        pathlib.Path(os.environ["FIXED"]).touch()
        self.press_in_alert('2 tasks of "mail"', "Try again", 'Run 2 tasks of "mail" again?')
        self.sees("#notice", "2 tasks will run again.")
        until("they succeed", lambda: all(command("show", task)[0]["state"] == "done"
                                          for task in tasks))
        self.assertEqual([command("show", task)[0]["failures"] for task in tasks], [0, 0])
        self.browser.wait("the alert is gone", """return ![...document.querySelectorAll(
            ".alert.failing")].some((alert) => alert.textContent.includes("mail"))""")

    def test_only_tasks_with_one_reason_are_deleted(self):
        pathlib.Path(os.environ["FIXED"]).unlink(missing_ok=True)
        kept, deleted = self.fail_in_mail("red 1", "green 2")
        self.visit("group/mail")
        self.click("td a, th a", "exit 1: refused: green #")
        self.sees("h1", "Dead tasks")
        self.click("main button", "Delete all")
        self.sees("dialog", "Delete 1 dead task of group mail?")
        self.click("dialog button", "Delete all")
        self.sees("#notice", "1 task deleted.")
        self.assertEqual(command("show", kept)[0]["state"], "dead")
        self.assertNotIn(deleted, [row["task"] for row in command("ls")])

    def test_a_task_runs_again_only_with_those_that_it_waits_for(self):
        pathlib.Path(os.environ["FIXED"]).unlink(missing_ok=True)
        [first] = self.fail_in_mail("blue 1")
        second = command("push", "report", "x", "--after", first)[0]["task"]
        until("it is cancelled", lambda: command("show", second)[0]["state"] == "cancelled")
        self.visit(f"task/{second}")
        self.click("main button", "Try again")
        self.sees("#notice", "Not done: ")
        self.assertEqual(command("show", second)[0]["state"], "cancelled")
        pathlib.Path(os.environ["FIXED"]).touch()
        self.visit(f"task/{first}")
        self.click("main button", "Try again")
        self.sees("#notice", "2 tasks will run again.")
        until("both succeed", lambda: [command("show", task)[0]["state"]
                                       for task in (first, second)] == ["done", "done"])

    def test_an_action_without_an_answer_is_not_called_undone(self):
        self.visit("group/report")
        self.browser.resolve("""(async () => {
            const ask = get;
            get = async () => { throw Object.assign(new Error("no answer"), { status: 504 }); };
            await act({ do: "pause", group: "report" });
            get = ask;
        })()""")
        self.sees("#notice", "Not confirmed: no answer")

    def test_an_empty_list_says_what_is_missing(self):
        for address, text in (("workers?find=nobody", "There are no such workers."),
                              ("groups?find=nobody", "No group name matches."),
                              ("tasks?group=report&state=dead", "There are no such tasks."),
                              ("schedules?find=nobody", "There are no such schedules."),
                              ("batches?find=nobody", "There are no such batches."),
                              ("locks?find=nobody", "There are no such locks."),
                              ("lock/nobody", "Nobody holds this lock."),
                              ("search?find=no+body", "No group, worker, batch, schedule or lock"),
                              ("search?find=no+body", "No scanned task contains this text."),
                              ("cluster", "This is a single broker.")):
            self.visit(address)
            self.sees("main p", text)
        self.assertIn("None of the scanned", self.browser.run("""
            answers = { tasks: { rows: [], more: true, after: 9 }, groups: { rows: [] } };
            return h("p", {}, tasks(answers, { query: {} })).textContent"""))

    def test_an_all_clear_names_what_is_not_known(self):
        self.visit()
        self.assertEqual(self.browser.run("""events.close();
            seen = { at: 1, alerts: [], alert_count: 0, clear: "no alerts found, but" };
            return verdict({ workers: 1 }).textContent"""),
                         "No task is ready or running0 tasks succeed and 0 attempts fail "
                         "per second. No alerts found, but.")

    def test_seen_alerts_do_not_count_and_an_incomplete_command_is_no_button(self):
        self.visit()
        self.assertEqual(self.browser.run("""events.close();
            seen = { ...seen, alert_count: 1, unseen_count: 0, alerts: [{ kind: "late", text: "t",
                seen: { by: "Ann", until: seen.at },
                actions: [{ action: "raise", label: "raise", command: "rate=N/s" }] }] };
            return [...alertList().querySelectorAll("h2, code, button")]
                .map((node) => node.textContent)"""),
                         ["All alerts are acknowledged or silenced", "rate=N/s", "Copy",
                          "Unacknowledge"])

    def test_the_placeholder_in_the_commands_for_workers_is_explained_once(self):
        self.visit()
        lines = ["stint-worker a,b --exec COMMAND", "stint-worker c --exec COMMAND"]
        self.assertEqual(self.browser.run("""
            const actions = arguments[0].map((command) => ({ action: "", label: "try", command }));
            return [...showAlert({ kind: "lost", text: "t", actions })
                .querySelectorAll("code, .command + p")].map((node) => node.textContent)""", lines),
                         [*lines, "Replace COMMAND with the program for these tasks, on a machine "
                                  "that has it. If they call functions, start the worker of their "
                                  "app instead."])

    def test_no_button_of_an_alert_acts_before_its_question_is_answered(self):
        self.visit()
        actions = ["retry", "drop", "cancel", "resume", "drain", "break", "raise"]
        self.assertEqual(self.browser.run("""events.close();
            const asked = [];
            ask = async (question) => { asked.push(question.yes.toLowerCase()); };
            for (const action of arguments[0]) {
                const kind = action === "raise" ? "full" : "dead";
                alertButton({ action, label: action, question: "?", command: "c" },
                    { kind, subject: "g", number: 1 }).click();
            }
            return asked""", actions), actions)

    def test_a_group_is_paused_and_resumed(self):
        command("push", "report", "x")
        self.visit("group/report")
        self.click("button", "Pause")
        self.enter(*"moving disks")
        self.sees("main", "moving disks")
        self.assertEqual([group("report")[name] for name in ("paused", "paused_reason")],
                         [1, "moving disks"])
        waits = command("push", "report", "x")[0]["task"]
        self.assertEqual(command("explain", waits)[0]["gates"][0]["gate"], "paused")
        self.visit(ALERTS)
        self.sees(".alert.stopped .main", "Show the group")
        self.press_in_alert('"report" is paused', "Resume", 'Resume group "report"')
        self.sees("#notice", "report continues.")
        until("the task runs", lambda: command("show", waits)[0]["state"] == "done")
        self.browser.wait("the alert is gone", "return !document.querySelector('.alert.stopped')")

    def start(self, *words):
        """Starts a program, which ends with the test."""
        program = subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(program.wait)
        self.addCleanup(program.terminate)
        return program

    def test_a_rate_is_changed(self):
        command("group", "set", "limited", "rate=5/m")
        self.visit("group/limited")
        self.click("summary", "Limits, rates and other settings")
        self.sees("td", "5/m")
        for value, answer in (("fast", "Not done: rate is from 1/h to"),
                              ("100/s", "rate of limited is changed.")):
            self.assertEqual(group("limited")["rate_hourly"], 300)
            self.click("[aria-label='Change rate']", "Change")
            self.sees("dialog", "Change rate of group limited?")
            self.enter(*value)
            self.sees("#notice", answer)
        self.assertEqual(group("limited")["rate_hourly"], 360000)
        self.sees("td", "100/s")
        self.browser.log()  # has the refusal
        self.check_view("settings")

    def test_a_lock_is_taken_from_its_holder_only(self):
        holder = self.start("stint", "lock", "crane", "--", "sleep", "1000")
        name = f" on {socket.gethostname().split('.')[0]}/{holder.pid}"
        self.visit("locks")
        self.sees("td", name)
        waiter = self.start("stint", "lock", "crane", "--", "sleep", "1000")
        self.click("th a", "crane")
        self.sees("table[aria-label=Waiting]", f"/{waiter.pid}")
        self.browser.run("window.late = breakButton('crane', answers.lock.lock.holders[0])")
        self.click("main button", "Break lock")
        self.sees("dialog", name)
        self.click("dialog button", "Break lock")
        self.sees("#notice", "The lock crane is broken.")
        self.sees("table[aria-label=Holders]", f"/{waiter.pid}")
        self.assertNotEqual(holder.wait(WAIT), 0)
        self.browser.run("late.click()")  # a second person, who still sees the first holder
        self.click("dialog button", "Break lock")
        self.sees("#notice", "Not done: ")
        self.assertIsNone(waiter.poll())
        #  The alert of a long lock takes minutes to come
        self.browser.run("""alertButton({ action: "break", label: "break", question: "break?" }, {
            kind: "lock", subject: "crane", number_text: answers.lock.lock.token_text }).click()""")
        self.click("dialog button", "Break")
        self.assertNotEqual(waiter.wait(WAIT), 0)

    def test_a_test_task_is_pushed_by_a_local_user_only(self):
        self.visit("group/report")
        self.click("main button", "Test task")
        self.enter(*"ping 7")
        self.sees("pre[aria-label=Result]", "ping 7")
        self.visit("group/report")
        self.browser.run("visitor = { user: '' }; draw(true)")
        self.sees("main p", "A test task cannot be pushed with the token of this page")
        self.assertNotIn("Test task", self.browser.run("return main.firstChild.textContent"))

    def test_a_search_finds_names_and_texts_of_tasks(self):
        pathlib.Path(os.environ["FIXED"]).unlink(missing_ok=True)
        self.fail_in_mail("\u00e4" * 400 + " invoice 77123 " + "\u00e4" * 400)
        with stint.Client(timeout=WAIT) as client:
            self.addCleanup(command, "cancel", client.push("later", "x" * 200000))
        task = command("push", "later", "x", "--delay", "1h", "--meta", "shop=north")[0]["task"]
        self.addCleanup(command, "cancel", task)
        self.visit()
        for text, place, found in (
                ("invoice", "Tasks", "payload: \u2026" + "\u00e4" * 14 + " invoice 77123"),
                ("shop=north", "Tasks", "metadata: shop=north"), ("refused", "Tasks", "error: "),
                ("nightl", "Schedules", "nightly"), ("deplo", "Locks", "deploy"),
                ("repor", "Groups", "report"), ("repor", "Workers", "report"),
                ("repor", "Batches", "100")):
            self.go(f"search?find={text}")
            self.sees(f"table[aria-label={place}]", found)
        self.go("")
        self.browser.press("/", *"shop=", "Enter")
        self.sees("main p", "of them, a part was not read.")
        self.browser.press("/", *"77123", "Enter")
        self.click("main a", "Search for 77123 in names and in all tasks")
        self.sees("td", "invoice 77123")
        self.assertNotIn("\ufffd", self.browser.run("return main.textContent"))

    def tick(self, label):
        self.click_found(label, "return main.querySelector(arguments[0])",
                         f"[aria-label='{label}']")

    def test_a_search_of_all_tasks_shows_its_progress_and_stops(self):
        with stint.Client(timeout=WAIT) as client:
            client.push("sought", EVIL, delay="1h", meta={"customer": "acme"})
            client.push_many("sought", ["a chair"] * 1500, delay="1h")
        self.addCleanup(command, "group", "purge", "sought")
        self.visit("tasks?group=sought&state=delayed")
        self.click_found("the field", "return main.querySelector('.within input')")
        self.browser.press(*"acme", "Enter")
        for place, text in (("td", "metadata: customer=acme"), ("td", "<img src=x"),
                            ("p", "Only: delayed, group sought"), ("p", "Searched all kept tasks")):
            self.sees(place, text)
        self.check_view("search-in-list")
        self.browser.run("""const real = fetch;
            window.fetch = (url, ...rest) => (url.startsWith("api/search")
                ? new Promise((go) => (window.release = go)).then(() => real(url, ...rest))
                : real(url, ...rest))""")
        self.go("search?find=chair")
        self.sees("p", "Searching")
        self.click("main button", "Stop")
        self.sees("p", "Older ones may match")
        for rows in 50, 100:
            self.click("main button", "Search further")
            self.sees("p", "Searching")
            self.browser.run("release()")
            self.browser.wait("the matches", "return main.querySelectorAll("
                              "'[aria-label=Tasks] tbody tr').length === arguments[0]", rows)

    def test_selected_tasks_are_cancelled_retried_and_deleted(self):
        first, second, third = (command("push", "chosen", at)[0]["task"] for at in range(3))
        self.addCleanup(command, "group", "purge", "chosen")
        self.visit("tasks?group=chosen")
        self.tick("Select all tasks of this list")
        self.tick(f"Select task {third}")
        self.click("main button", "Cancel tasks (2)")
        self.sees("dialog", "Cancel 2 selected tasks?")
        self.click("dialog button", "Cancel tasks")
        self.sees("#notice", "2 tasks cancelled.")
        self.sees(f"tr[data-key='{first}']", "cancelled")
        self.tick(f"Select task {first}")
        self.tick(f"Select task {third}")
        self.sees("main button", "Cancel tasks (1)")
        self.check_view("selected-tasks")
        self.click("main button", "Try again (1)")
        self.click("dialog button", "Try again")
        self.sees("#notice", "1 task will run again.")
        self.tick(f"Select task {second}")
        self.click("main button", "Delete (1)")
        self.click("dialog button", "Delete")
        self.sees("#notice", "1 task deleted.")
        self.assertEqual([(row["task"], row["state"]) for row in command("ls", "chosen")],
                         [(first, "ready"), (third, "ready")])

    def test_a_schedule_is_run_now_by_a_local_user_only(self):
        command("schedule", "set", "yearly", "report", "@yearly", "close the books")
        self.addCleanup(command, "schedule", "remove", "yearly")
        self.visit("schedules?find=yearly")
        self.click("main button", "Run now")
        self.click("dialog button", "Run")
        self.sees("pre[aria-label=Result]", "close the books")
        self.visit("schedules?find=yearly")
        self.sees("main button", "Run now")
        self.browser.run("visitor = { user: '' }; draw(true)")
        self.assertNotIn("Run now", self.browser.run("return main.textContent"))

    def test_a_task_that_waits_for_a_fix_does_not_seem_to_lack_its_function(self):
        self.start(sys.executable, "-c", """if True:
            import stint
            def fail(payload):
                raise stint.Later("the worker has no function trial; its code fails on this task,"
                                  " which waits for a fix: KeyError: 'plan'")
            stint.serve("trials", fail)""")
        task = command("push", "trials", '{"function": "trial"}')[0]["task"]
        self.addCleanup(command, "group", "purge", "trials")
        advice = "the function trial fails, and a release with a fix continues the task: KeyError"
        for address, text in ((f"task/{task}", advice), ("group/trials", advice),
                              ("tasks?group=trials&state=delayed", "KeyError: 'plan'")):
            self.visit(address)
            self.sees("main", text)
            self.assertNotRegex(self.browser.run("return main.textContent"),
                                "has no function|has the function")

    def test_a_telephone_shows_what_fails_first(self):
        pathlib.Path(os.environ["FIXED"]).unlink(missing_ok=True)
        command("schedule", "set", "zebra", "mail", "@every 1s", "stripes")
        self.addCleanup(command, "schedule", "remove", "zebra")
        until("a run has failed", lambda: any(
            row["state"] == "dead" for row in command("schedule")))
        command("schedule", "pause", "zebra")
        self.start("stint-worker", "zoo", "--exec", "/no/such/program")
        command("push", "zoo", "x")
        self.addCleanup(command, "group", "purge", "zoo")
        self.browser.look(400, "light")
        for address, table, row, pattern in (
                ("schedules", "Schedules", "first", r"zebra\s+dead "),
                ("workers", "Workers", "first", r"cannot run its program"),
                ("tasks?group=mail&state=dead", "Tasks", "first",
                 r"dead\s+stripes\s+.*refused: stripes")):
            self.visit(address)
            shown = (f"return document.querySelector('[aria-label={table}] tbody tr:{row}-child')"
                     "?.innerText ?? ''")
            until(pattern, lambda: re.search(pattern, self.browser.run(shown)))

    def open_alert(self, text):
        """Opens the first alert with a text, unless it is open."""
        if self.browser.wait(text, f"return {ALERT}?.firstChild.open.toString()", text) == "false":
            self.click_found(text, f"return {ALERT}?.querySelector('summary')", text)

    def press_in_alert(self, text, label, question):
        """Presses a button of the first alert with a text, and confirms its question."""
        self.open_alert(text)
        self.click_found(f"{label} of {text}", f"""
            return [...{ALERT}?.querySelector(".buttons").children ?? []]
                .find((node) => node.textContent === arguments[1])""", text, label)
        if question:
            self.sees("dialog", question)
            self.click("dialog button", label)

    def test_many_reasons_are_one_line_with_the_buttons_that_help(self):
        self.start("stint-worker", "photos", "--exec", 'echo "not $(cat)" >&2; exit 65')
        self.addCleanup(command, "group", "purge", "photos")
        for word in "red", "green", "blue", "white", "black", "grey":
            last = command("push", "photos", word)[0]["task"]
        self.visit(ALERTS)
        self.open_alert('6 tasks of "photos"')
        self.click("summary", "Show the 6 reasons")
        self.assertEqual(self.browser.run("""
            return [...document.querySelectorAll("section > ul > li")]
            .filter((line) => line.textContent.includes("photos"))
            .map((line) => [...line.querySelector(".buttons").children]
                .map((one) => one.textContent))"""),
                         [["Show the input", "Delete", "Try again after a fix", "Acknowledge"]])
        self.check_view("parts")
        self.click_found("the button of one reason", """
            return [...document.querySelectorAll("details .alert")]
            .find((part) => part.textContent.includes("not red"))?.querySelector("button")""")
        self.sees("dialog", 'Delete 1 task of "photos" permanently?')
        self.click("dialog button", "Delete")
        self.sees("#notice", "1 task deleted.")
        self.press_in_alert('5 tasks of "photos"', "Show the input", None)
        self.sees("pre[aria-label=Error]", "exit 65")
        self.visit(ALERTS)
        self.press_in_alert('5 tasks of "photos"', "Delete", 'Delete 5 tasks of "photos"')
        self.sees("#notice", "5 tasks deleted.")
        self.assertNotIn(last, [row["task"] for row in command("ls")])

    def test_a_limit_is_raised_and_a_task_cancelled_from_their_alerts(self):
        command("group", "set", "tight", "max_tasks=1", "put_off_max=1s", "backoff=200ms")
        self.start("stint-worker", "tight", "--exec", "exit 75")
        task = command("push", "tight", "x")[0]["task"]
        self.start("sh", "-c", "until stint push tight --delay 1h y; do sleep 0.2; done")
        self.visit(ALERTS)
        self.press_in_alert('"tight" is full', "Raise the limit", 'Set max_tasks of "tight" to 2?')
        until("the push succeeds", lambda: group("tight")["pushed"] == 2)
        self.press_in_alert("deferred", "Cancel the task", f'Cancel task {task} of "tight"?')
        until("it is cancelled", lambda: command("show", task)[0]["state"] == "cancelled")

    def save_mark(self, text, **times):
        """Fills in the dialog of a mark."""
        self.sees("dialog", "Your name")
        self.browser.run("""for (const [name, value] of Object.entries(arguments[0]))
            document.querySelector(`dialog [name=${name}]`).value = value""",
                         {"why": text, "name": "Ann", **times})
        self.click("dialog button", "Save")
        self.sees("#notice", "Saved for all users.")

    def test_an_alert_is_seen_and_handed_back(self):
        command("group", "pause", "ferry")
        self.addCleanup(command, "group", "resume", "ferry")
        command("push", "ferry", "x")
        self.addCleanup(command, "group", "purge", "ferry")
        self.visit(ALERTS)
        self.press_in_alert('"ferry"', "Acknowledge", None)
        self.check_view("seen-dialog")
        end = time.strftime("%Y-%m-%dT09:00", time.localtime(time.time() + 2 * 86400))
        self.save_mark(EVIL.replace("\u202e", ""), until=end)
        self.sees(".alert.known", f"Seen by Ann until {end.replace('T', ' ')}: <img")
        self.assertTrue(self.browser.run("""return !document.images.length
            && unseen(seen) === seen.alert_count - 1 && seen.alerts.at(-1).group === "ferry" """))
        self.press_in_alert('"ferry"', "Unacknowledge", None)
        self.browser.wait("nobody has seen it", "return !document.querySelector('.alert.known')")

    def test_a_person_who_has_signed_in_is_not_asked_for_a_name(self):
        command("group", "set", "lobby", "weight=2")
        self.addCleanup(command, "group", "remove", "lobby")
        self.visit("group/lobby")
        self.sees("main button", "Note")
        self.browser.log()  # a new group is not found at once
        self.browser.wait("the visitor is known", "return visitor")
        self.browser.run("visitor.name = 'ann'")
        self.addCleanup(self.browser.run, "delete visitor.name")
        self.click("main button", "Note")
        self.sees("dialog", "Until")
        self.assertFalse(self.browser.run("return !!document.querySelector('[name=name]')"))
        self.click("dialog button", "Back")

    def test_a_note_and_maintenance_are_shown_with_the_alert(self):
        command("group", "set", "bridge", "weight=2")
        self.addCleanup(command, "group", "purge", "bridge")
        self.visit("group/bridge")
        self.click("main button", "Note")
        self.save_mark("ask the harbour")
        self.sees("li", "Note on group bridge by Ann: ask the harbour")
        self.click("main button", "Plan maintenance")
        self.save_mark("new paint")
        self.sees("li", "Maintenance of group bridge by Ann until")
        self.browser.log()  # a new group is not found at once
        self.check_view("marks")
        command("group", "pause", "bridge")
        self.addCleanup(command, "group", "resume", "bridge")
        command("push", "bridge", "x")
        self.visit(ALERTS)
        self.sees(".alert.known", ": new paintNote by Ann: ask the harbour")
        self.go("events?group=bridge")
        for left in 1, 0:
            self.click("li button", "Remove")
            self.browser.wait("it is removed", """return [...document.querySelectorAll("li.gate")]
                .filter((mark) => mark.textContent.includes("by Ann")).length === arguments[0]""",
                              left)

    def test_a_lost_worker_stays_listed_and_is_an_event(self):
        worker = self.start("stint-worker", "mine", "--name", "<b>pit", "--exec", "exec sleep 1h")
        task = command("push", "mine", "x")[0]["task"]
        self.addCleanup(command, "cancel", task)
        until("it runs", lambda: command("show", task)[0]["state"] == "running")
        worker.kill()
        self.visit("workers")
        self.sees("table[aria-label='Lost workers'] tr", f"mine {task}")
        self.check_view("lost")
        self.click("th a", "<b>pit")
        self.sees("h1", "What happened to worker <b>pit")
        self.sees("tbody tr:first-child", "1 attempt lost")
        for address in f"task/{task}", "group/mine", f"events?task={task}", "events":
            self.go(address)
            self.sees("table[aria-label=Events]", "<b>pit")
        totals = self.browser.run("""return [...document.querySelectorAll("svg.tall")]
            .map((chart) => chart.getAttribute("aria-label"))""")
        self.assertRegex(" ".join(totals), r"^Last hour: .* Last day: (\d{3}) .* Last month: \1 ")
        self.go("events?worker=nobody")
        self.sees("main p", "The broker has recorded no such event.")
        self.assertIn("too old to keep a history", self.browser.run(
            "return happened({ timeline: {} }, { query: {} })[0].textContent"))

    def figures(self, place):
        """Returns the figures in a part of the page, by their names."""
        return self.browser.run("""return Object.fromEntries(
            [...document.querySelectorAll(`${arguments[0]} [data-figure]`)].map((node) =>
                [node.dataset.figure, Number(node.textContent.replaceAll("\\u202f", ""))]))
            """, place)

    def shows(self, place, figures):
        until(f"{place} has {figures}", lambda: figures.items() <= self.figures(place).items())

    def test_the_first_screen_has_the_figures_and_the_worst_of_twelve_alerts(self):
        names = "ant bee cat dog eel fox gnu hen ibis jay koi lynx".split()
        self.start("stint-worker", ",".join(names), "--exec", "cat >&2; exit 65")
        for name in names:
            self.addCleanup(command, "group", "purge", name)
            command("push", name, f"the {name} has eaten the input, " + "and more " * 8)
        self.visit()
        self.browser.wait("there are twelve alerts", "return seen.alert_count >= 12")
        self.sees(".alerts .aside", "Show all")
        for width, height, alerts in (1400, 900, 5), (400, 800, 1):
            self.browser.look(width, "light", height)
            shown = self.browser.run("""return arguments[0].map((place) =>
                [...document.querySelectorAll(place)].filter((node) => {
                    const { left, right, bottom } = node.getBoundingClientRect();
                    return node.checkVisibility() && left >= 0 && right <= innerWidth
                        && bottom <= innerHeight;
                }).length)""", ["main h1", ".totals b", "figure:first-child", "main button",
                                ".alerts > ul > li"])
            self.assertEqual(shown[:4], [1, 8, 1, 0])
            self.assertIn(shown[4], range(alerts, 6))
        self.assertTrue(self.browser.run("""draw(true);
            return document.querySelector(".alert").dataset.key === seen.alerts[0].id"""))
        self.click_found("all alerts", "return document.querySelector('.alerts .aside')")
        self.browser.wait("all are shown", """
            return document.querySelectorAll(".alerts > ul > li").length === seen.alert_count""")

    def test_failed_attempts_are_in_totals_charts_groups_and_tasks(self):
        command("group", "set", "hooks", "backoff=1h", "backoff_max=1h")
        self.addCleanup(command, "group", "purge", "hooks")
        self.start("stint-worker", "hooks", "--slots", "3", "--exec", "echo no answer >&2; exit 1")
        tasks = [command("push", "hooks", '{"function": "welcome", "args": [2]}')[0]["task"]
                 for _ in range(7)]
        command("push", "hooks", "x", "--attempts", 1)
        command("push", "hooks", "x", "--delay", "1h")
        figures = {"succeeded": 0, "failed-attempts": 8, "retrying": 7, "dead": 1, "workers": 1}
        self.visit("groups?find=hooks")
        self.shows("[data-key=hooks]", figures)
        self.go("group/hooks")
        self.shows(".totals", {**figures, "delayed": 8, "slots": 3})
        self.shows("figure", {"chart-finished": 0, "chart-retried": 7, "chart-failed": 1})
        self.sees("figure svg title", "0 ready; 7 retrying")
        self.sees("main p", "Last error of a retrying task: exit 1: no answer")
        self.go("workers?find=hooks")
        self.shows("[aria-label=Workers]", {"slots": 3})
        self.go("")
        until("the totals have them", lambda: self.figures(".totals")["failed-attempts"] == sum(
            row["retried"] + row["failed"] for row in command("status")[0]["groups"]))
        self.click(".totals .name", "Retrying")
        self.sees("h1", "Retrying tasks")
        self.sees("select:last-of-type", "hooks")
        began = time.monotonic()
        self.browser.run("""const choice = document.querySelector("select:last-of-type");
            choice.value = "hooks"; choice.dispatchEvent(new Event("change"))""")
        self.sees("h1", "Retrying tasks of hooks")
        self.shows(".tabs", {"retrying": 7, "dead": 1})
        #  A list reads payloads for 200 ms, and has only the sizes of the others
        while tasks:
            rows = self.browser.wait("the first payload is shown", """
                const rows = [...document.querySelectorAll("tbody tr")]
                    .map(({ cells }) => `${cells[1].innerText}\\n${cells[2].innerText}`);
                return rows[0].includes("welcome") && rows""")
            read = rows.count("retrying\nwelcome(2)\nexit 1: no answer")
            last, tasks = tasks[read - 1], tasks[read:]
            self.assertEqual(rows[read:], ["retrying\n36 B\nexit 1: no answer"] * len(tasks))
            if tasks:
                self.assertGreater(time.monotonic() - began, 0.19, "payloads are missing")
                began = time.monotonic()
                self.go(f"tasks?group=hooks&state=retrying&after={last}")
        self.check_view("retrying")

    def test_all_retrying_tasks_are_cancelled_without_the_delayed_ones(self):
        command("group", "set", "down", "backoff=1h", "backoff_max=1h")
        self.addCleanup(command, "group", "purge", "down")
        self.start("stint-worker", "down", "--slots", "3", "--exec", "exit 1")
        with stint.Client(timeout=WAIT) as client:
            client.push_many("down", ["x"] * 120)  # more than one request of stint-web
        command("push", "down", "x", "--delay", "1h")
        until("all have failed", lambda: group("down")["retrying"] == 120)
        self.visit("tasks?group=down&state=retrying")
        self.shows(".tabs", {"retrying": 120})  # the dialog has the count of the last snapshot
        self.click("button", "Cancel all tasks")
        self.sees("dialog", "Cancel 120 retrying tasks of group down?")
        self.click("dialog button", "Cancel all tasks")
        self.sees("#notice", "120 tasks cancelled.")
        self.assertEqual([group("down")[state] for state in ("delayed", "cancelled")], [1, 120])

    def test_a_retry_on_request_is_on_the_time_line_in_place_of_the_push(self):
        pathlib.Path(os.environ["FIXED"]).unlink(missing_ok=True)
        task, = self.fail_in_mail("again")
        self.addCleanup(command, "drop", task)
        command("retry", task)
        until("it is dead again", lambda: command("show", task)[0]["state"] == "dead")
        self.visit(f"task/{task}")
        self.sees("dt", "Retried")
        self.assertEqual(self.browser.run("""return [...document.querySelectorAll(
            "[aria-label='Time line'] tbody th")].map((cell) => cell.textContent)"""),
                         ["Attempt 1", "Retried", "Attempt 2", "Ended"])

    def select(self, place):
        """Selects the first characters of an element, and returns them."""
        return self.browser.wait(f"{place} is selected", """
            const node = document.querySelector(arguments[0]);
            const text = node && document.createNodeIterator(node, NodeFilter.SHOW_TEXT).nextNode();
            if (text) getSelection().setBaseAndExtent(text, 1, text, 5);
            return text && String(getSelection())""", place)

    def test_what_is_being_read_stays_when_a_task_starts_and_writes(self):
        self.addCleanup(command, "group", "purge", "reader")
        more = pathlib.Path(os.environ["FIXED"] + ".more")
        task = command("push", "reader", "a long payload\n" * 200)[0]["task"]
        self.visit(f"task/{task}")
        payload = "document.querySelector('pre[aria-label=Payload]')"
        selected = self.select("pre[aria-label=Payload]")
        self.browser.run(f"{payload}.scrollTop = 300")
        self.start("stint-worker", "reader", "--exec", f"""echo first line
            until [ -e {more} ]; do sleep 0.1; done; echo second line; exec sleep 1000""")
        self.addCleanup(command, "cancel", task)
        self.sees("pre.tail", "first line")
        self.assertEqual(self.browser.run(f"return [{payload}.scrollTop, String(getSelection())]"),
                         [300, selected])
        selected = self.select("pre.tail")
        more.touch()
        self.sees("pre.tail", "second line")
        self.assertEqual(self.browser.run("return String(getSelection())"), selected)

    def test_a_selection_stays_when_its_row_moves(self):
        for name in "sorted-a", "sorted-b":
            self.addCleanup(command, "group", "purge", name)
            command("push", name, "a payload")
        self.visit("groups?find=sorted-&sort=ready")
        selected = self.select("[data-key=sorted-b] th")
        command("push", "sorted-b", "a payload")
        self.sees("tbody tr:first-child", "sorted-b")
        self.assertEqual(self.browser.run("return String(getSelection())"), selected)

    def test_a_deferral_is_no_failed_attempt(self):
        command("group", "set", "patient", "backoff=1h", "backoff_max=1h")
        self.addCleanup(command, "group", "purge", "patient")
        self.start("stint-worker", "patient", "--exec", "exit 75")
        command("push", "patient", "x")
        self.visit("group/patient")
        self.shows(".totals", {"delayed": 1, "failed-attempts": 0, "retrying": 0})

    def test_the_first_line_says_whether_work_flows(self):
        self.visit()
        for totals, alerts, line in (
                ({"rate": {"finished": 10, "retried": 1}}, 0, "Work is flowing"),
                ({"rate": {"finished": 4, "retried": 1}}, 0, "20 % of attempts are failing"),
                ({"rate": {"retried": 0.07}, "running": 1}, 0, "Work is running"),
                ({"rate": {"finished": 5}}, 2, "Work is flowing, but 2 alerts need attention"),
                ({"rate": {"finished": 1, "failed": 5}}, 0, "83 % of attempts are failing"),
                ({"rate": {"retried": 5}}, 1, "Every attempt is failing; 1 alert needs attention"),
                ({"running": 1, "ready": 9, "workers": 1}, 0, "Work is running"),
                ({"rate": {"pushed": 3, "finished": 1}, "ready": 9, "workers": 1, "oldest": 48e4},
                 0, "The backlog is growing: the oldest task has waited 8 min"),
                ({"rate": {"pushed": 1, "finished": 3}, "ready": 9, "workers": 1, "oldest": 48e4},
                 0, "Work is flowing"),
                ({"rate": {"finished": 3}, "ready": 9, "workers": 1, "oldest": 48e4, "late": 6e4},
                 1, "Work is late: the oldest task has waited 8 min; 1 alert needs attention"),
                ({"ready": 9, "workers": 0}, 0, "Work is stuck: there is no worker"),
                ({"ready": 9, "workers": 1}, 0, "Work is held up: no task is running"),
                ({"retrying": 3}, 0, "Work is waiting to be retried")):
            self.assertEqual(self.browser.run("""
                seen = { ...seen, unseen_count: arguments[1] };
                return verdict(arguments[0]).firstChild.textContent""", totals, alerts), line)
        self.assertEqual(self.browser.run(
            "return groupStates([{ failing: 9 }, { ready: 1 }, {}, { ready: 2 }]).textContent"),
                         "Groups1 failing2 no worker")

    def test_the_colour_of_failures_follows_their_share(self):
        self.visit()
        for finished, retried, tones in ((9, 0.07, ["good", ""]), (90, 1, ["good", ""]),
                                         (8, 2, ["wait", "wait"]), (12, 12, ["bad", "bad"])):
            self.assertEqual(self.browser.run("""const row = { rate: arguments[0] };
                return [flow(row)[0], totals(row).children[1].querySelector(".note").lastChild
                    .className]""", {"finished": finished, "retried": retried}), tones)

    def test_alerts_and_groups_have_the_same_word_for_a_trouble(self):
        self.visit()
        self.assertEqual(self.browser.run("""return [["failing", 2], ["dead", 2], ["no_worker", 1]]
            .map(([kind, severity]) => showAlert({ kind, severity, text: "t", actions: [] })
                .querySelector(".badge").textContent)"""), ["failing", "dead tasks", "no worker"])

    def test_the_figures_of_the_first_screen_add_up_while_tasks_end(self):
        self.visit()
        self.assertEqual(self.browser.run("""
            take({ ...seen, totals: { ...seen.totals, finished: 1e9 } });  // a later snapshot
            draw(true);
            const { totals: all, rows, count } = answers.groups;
            return [Number(main.querySelector("[data-figure=succeeded]").textContent
                .replaceAll("\\u202f", "")) - all.finished,
                count > rows.length ? 0 : sum(rows.map((row) => row.finished)) - all.finished]
            """), [0, 0])

    def test_the_legend_of_a_chart_names_the_time_that_was_recorded(self):
        self.visit()
        self.assertEqual(self.browser.run("""const some = [null, null, 1, 1, 1, 1];
            return outcomeChart({ step: 30000, finished: some, retried: some, failed: some })
                .querySelector(".legend").textContent"""),
                         "Last 2 min:4 succeeded4 failed, retried4 failed, dead")

    def test_a_done_task_says_what_the_broker_has_not_kept(self):
        command("group", "set", "report", "records=no")
        task = command("push", "report", '{"function": "welcome", "args": [2]}')[0]["task"]
        until("it succeeds", lambda: command("show", task)[0]["state"] == "done")
        command("group", "set", "report", "records=yes")
        self.visit(f"task/{task}")
        self.sees("main p", "without a record has no payload")
        self.sees("main p", "the start and the worker of the successful attempt are unknown")
        self.assertEqual(self.browser.run("""
            return [...timeLine({ state: "done", attempts: 1, pushed: 540, ended: 500 })
                .querySelector(".axis").children].map((label) => label.textContent)"""),
                         ["0", "+20 ms", "+40 ms"])
        self.go("tasks?group=report&state=done")
        self.sees("main p", "without a record has no payload")

    def test_three_clicks_lead_to_the_log_of_a_successful_call(self):
        calls = [{"function": "backup", "args": ["/home"], "kwargs": {"level": 1}},
                 {"function": "vacuum", "args": ["orders"]}]
        #  The overview lists only 20 groups, and idle ones by name, so this name must come early
        task, other = (command("push", "archive", json.dumps(call))[0]["task"] for call in calls)
        command("wait", task, other)
        for width in 1400, 390:
            self.browser.look(width, "light")
            self.visit()
            for at, (place, text, then) in enumerate([
                    ("table[aria-label='Groups'] a", "archive", "Mean duration"),
                    ("table[aria-label='Functions'] a", "backup", 'backup("/home", level=1)'),
                    ("table[aria-label='Tasks'] a", str(task), "copied 812 files")]):
                self.click(place, text)
                self.sees("main", then)
                self.assertTrue(self.browser.run(
                    "return document.documentElement.scrollWidth <= innerWidth"))
                if PICTURES:
                    self.browser.picture(f"{PICTURES}/record-{at + 1}-{width}.png")
        self.sees("table[aria-label='Time line']", "succeeded after")
        self.click("main button", "Push again")
        self.click("dialog button", "Push")
        self.sees("main h1", f"Task {other + 1}")
        self.assertEqual(len(command("ls", "archive", "--function", "backup", "--since", "1h")), 2)

    def test_charts_have_labelled_axes(self):
        self.visit()
        self.assertEqual(self.browser.run("""
            seen = { ...seen, at: new Date(2027, 0, 5, 10, 12).getTime() };
            const [finished, retried, failed] = [230, 40, 1].map((one) => Array(120).fill(one));
            return [...outcomeChart({ step: 30000, finished, retried, failed })
                .querySelectorAll("text")].map((label) => label.textContent)"""),
                         ["0", "150", "300", "now", "10:00", "09:50", "09:40", "09:30", "09:20"])

    def test_calls_are_written_as_calls_and_other_payloads_as_they_are(self):
        self.visit()
        for payload, shown in (
                ('{"function":"now"}', "now()"),
                ('{"args": [9007199254740993, 1.0], "function": "a.b"}',
                 "a.b(9007199254740993, 1.0)"),
                (r'{"function":"f","args":["\u00e4\",]"],"kwargs":{"to":{"a":[1,null]}}}',
                 r'f("' "\u00e4" r'\",]", to={"a": [1, null]})'),
                ('{"function":"f","args":[[null]],"inputs":[[17,"args",0,0]]}',
                 "f([<result of task 17>])"),
                ('{"function":"f","args":[1,["cut he\u2026', 'f(1, ["cut he\u2026'),
                ('{"function":"f","args":["%s"]}' % ("x" * 999), 'f("' + "x" * 297 + "\u2026"),
                ('{"function":"f","inputs":[[{"toString":1},{"toString":1}]]}', "f()"),
                ('{"function":"f","other":1}', None), ('{"function":"<b>"}', None),
                ('{"function":"f","args":7}', None), ('{"function":"f"', None), ("{}", None),
                ('{"function":"f","args":' + "[" * 30000, None), ("null", None)):
            self.assertEqual(self.browser.run("return payloadText(...arguments)", payload,
                                              payload.endswith("\u2026")), shown or payload)

    def test_ended_tasks_are_listed_from_the_newest_and_waiting_ones_like_a_queue(self):
        pushed = []
        with stint.Client(timeout=WAIT) as client:
            for count, gap in (260, 900), (3, 70), (40, 1):
                pushed += client.push_many("dense", ["x"] * count, delay="1h")
                client.push_many("between", ["x"] * gap, delay="1h")
        for name in "dense", "between":
            self.addCleanup(command, "group", "purge", name)
        listed = """return [...document.querySelectorAll("tbody th")]
            .map((cell) => Number(cell.textContent))"""
        self.visit("tasks?group=dense&state=delayed")
        self.assertEqual(self.browser.run(listed), pushed[:50])
        self.go("tasks?group=dense")
        for start in range(0, len(pushed), 50):
            if start:
                self.click("main a", "Next")
            wanted = pushed[::-1][start:start + 50]
            until(f"the tasks from {wanted[0]} down", lambda: self.browser.run(listed) == wanted)

    def test_a_worker_is_not_blamed_for_its_application(self):
        with socket.socket() as unused:
            unused.bind(("127.0.0.1", 0))  # refuses connections, since it does not listen
            self.start("stint-worker", "crm", "--post",
                       f"http://127.0.0.1:{unused.getsockname()[1]}/")
            command("push", "crm", "x")
            self.addCleanup(command, "group", "purge", "crm")
            self.visit("workers?find=crm")
            self.sees("td", "paused: its application ")

    def test_a_pool_shows_its_launches(self):
        self.start("stint-worker", "ocean", "--name", "<b>far", "--min", "2", "--max", "2",
                   "--launch", "true", "--recall", "true")
        [pool] = until("the pool is there", lambda: [
            row for row in command("worker") if "ocean" in row["groups"]])
        self.visit("worker/" + pool["worker_text"])
        self.sees("table[aria-label='Workers'] tr", "pool: 2 queued")
        self.sees("table[aria-label='Launches'] tr", "<b>far/2queued")
        if PICTURES:
            self.browser.picture(f"{PICTURES}/pool.png")

    def test_a_worker_is_drained(self):
        [worker] = until("the worker is there", lambda: [
            row for row in command("worker") if "drained" in row["groups"]])
        self.visit("worker/" + worker["worker_text"])
        self.click("main button", "Drain")
        self.click("dialog button", "Back")
        self.browser.wait("the dialog is closed", NO_DIALOG)
        self.assertIn(worker["worker"], [row["worker"] for row in command("worker")])
        self.click("main button", "Drain")
        self.click("dialog button", "Drain")
        self.sees("#notice", "finishes its tasks")
        until("the worker exits", lambda: worker["worker"] not in
              [row["worker"] for row in command("worker")])

    def test_a_running_task_shows_its_output_and_is_cancelled(self):
        trace = "4bf92f3577b34da6a3ce929d0e0e4736"
        task = command("push", "slow", "x", "--meta", "customer=42",
                       "--meta", f"traceparent=00-{trace}-00f067aa0ba902b7-01")[0]["task"]
        self.visit()
        self.browser.press("/", *str(task), "Enter")
        self.sees("h1", f"Task {task}")
        self.sees("pre", "first line")
        self.sees("dd", "customer=42")
        self.sees("dl div", "Has run for")
        self.assertEqual(self.browser.run("""return taskTable([{ ...answers.task.task, ran: 61000,
            usual: 2000, processor: 250, memory: 3e6 }])[0].querySelector("tbody tr")
            .textContent"""),
                         f"{task}runningx250 % of a core, 3.0 MBslow"
                         f"{command('show', task)[0]['worker']}1for 1 min, usually 2 s")
        self.assertIn("Trace" + trace, self.browser.run(
            "return [...document.querySelectorAll('dl div')].map((row) => row.textContent)"))
        self.click("main button", "Cancel task")
        self.click("dialog button", "Cancel task")
        until("it is cancelled", lambda: command("show", task)[0]["state"] == "cancelled")
        self.sees("main", "cancelled")
        until("its program is stopped", lambda: not any(
            row["held"] for row in command("worker") if "slow" in row["groups"]))

    def test_only_a_running_task_is_asked_for_its_output(self):
        task = command("push", "report", "x", "--delay", "1h")[0]["task"]
        self.addCleanup(command, "cancel", task)
        self.visit()
        self.browser.run("""const ask = get;
                            window.urls = [];
                            get = (...all) => { urls.push(all[0]); return ask(...all); }""")
        self.go(f"task/{task}")
        self.sees("h1", f"Task {task}")
        self.assertEqual({url.split("?")[0] for url in self.browser.run("return urls")
                          if url.startswith("api/task/")}, {f"api/task/{task}"})

    def test_texts_of_users_stay_texts(self):
        pathlib.Path(os.environ["FIXED"]).unlink(missing_ok=True)
        [task] = self.fail_in_mail(EVIL + "x" * 65536)
        shown = EVIL.replace("\u202e", "[U+202E]")
        self.visit(f"task/{task}")
        self.sees("pre", shown)
        for address in "", "group/mail", f"tasks?group=mail&reason={EVIL}", f"group/{EVIL}", \
                f"search?find={EVIL}", "tasks?group=mail", "events", f"events?worker={EVIL}":
            self.visit(address)
            self.assertFalse(self.browser.run("return window.hacked || document.images.length"))
        self.assertNotIn("Security", "".join(self.browser.log()))

    def run_program(self, program, state, *options, attempts=1):
        """Pushes a program for bash, and opens the view of its task when it has this state."""
        task = command("push", "shell", program, "--attempts", attempts, *options)[0]["task"]
        self.addCleanup(subprocess.run, f"stint -q cancel {task}; stint -q drop {task}",
                        shell=True, check=False, stderr=subprocess.DEVNULL)
        until(f"it is {state}", lambda: command("show", task)[0]["state"] == state)
        self.visit(f"task/{task}")
        return task

    def ends_with(self, task, result):
        until("it succeeds", lambda: command("show", task)[0]["state"] == "done")
        self.assertEqual(command("result", task)[0]["result"], result)

    def check_view(self, name):
        self.browser.run(AXE)
        self.look_at(name, 400, "dark")
        self.look_at(name, 1400, "light")

    def test_steps_are_shown_and_a_message_is_sent(self):
        task = self.run_program(f"""
            {{ stint step charge -- echo {shlex.quote(EVIL)}
               stint step long -- seq 1000; stint step none -- true; }} > /dev/null
            stint checkpoint line 17
            stint step boss --message approval
            stint step chief --message approval --within 1d""", "delayed")
        command("send", task, "early", "bird")
        for text in (EVIL.replace("\u202e", "[U+202E]"), "1… (3.9 kB)", "(empty)",
                     "17 (checkpoint)", "waits for the message approval",
                     "bird (message, not taken yet)"):
            self.sees("table[aria-label=Steps] td", text)
        self.assertFalse(self.browser.run("return window.hacked || document.images.length"))
        self.check_view("steps")
        self.visit("tasks?group=shell")
        self.sees("td", "delayed waits for a message")
        self.visit("group/shell")
        self.sees("li", '1 task waits in step "boss"')
        self.check_view("steps-of-group")
        self.click("li a", f"task {task}")
        self.click("main button", "Send message")
        self.check_view("steps-dialog")
        self.browser.run("window.second = sendButton(arguments[0], answers.task.gates[0])", task)
        self.enter(*"yes")
        self.sees("#notice", "has received the message")
        self.sees("td", "23 h left")
        #  A second person answers the first wait, and not the next one
        self.browser.run("second.click()")
        self.enter(*"too")
        self.sees("#notice", "Nothing had to be changed.")
        self.click("main button", "Send message")
        self.enter(*"-no")
        self.ends_with(task, "yes-no")

    def test_steps_of_children_link_to_their_batch_and_a_wait_is_ended(self):
        task = self.run_program("stint step nap --delay 1d; seq 3 | stint step all --map nobody",
                                "delayed")
        self.click("main button", "End the wait")
        self.enter()
        self.sees("#notice", "The result is recorded.")
        self.sees("dd", "3 of 3 tasks of batch")
        self.check_view("steps-children")
        self.click("td a", "its children")
        self.sees("h1", f"Batch {task}.all")

    def test_steps_run_again_from_one_or_get_their_result(self):
        task = self.run_program("""
            for name in a b c; do stint step $name -- printf $name$STINT_ATTEMPT; done
            stint step d -- false""", "dead")
        self.click_found("the button of step b",
                         "return document.querySelectorAll('table[aria-label=Steps] button')[1]")
        self.sees("dialog", 'Try again from step "b"?')
        self.click("dialog button", "Try again")
        self.sees("td", "c2")
        self.click("main button", "Set a step result")
        self.enter("d", "Tab", *"given")
        self.ends_with(task, "a1b2c2given")

    def test_attempts_and_steps_are_on_a_time_line(self):
        self.run_program("stint step fetch -- true; sleep 0.2; [ $STINT_ATTEMPT = 2 ] || exit 1;"
                         "stint step store -- true; sleep 0.2; exit 65", "dead", attempts=2)
        self.sees("dd", "2, 2 failed, 0 lost")
        rows = self.browser.wait("an answer with exact times of the steps", """draw(true);
            return answers.task.steps.lag < 200
                && [...document.querySelectorAll("[aria-label='Time line'] tbody tr")].map((row) =>
                    [row.cells[0].textContent, row.cells[3].textContent.split(" ")[0],
                        ...["x1", "x2"].map((end) =>
                            parseFloat(row.querySelector("line + line").getAttribute(end)))])""")
        self.assertEqual([row[:2] for row in rows], [
            ["Pushed", ""], ["Attempt 1", "failed"], ["Step fetch", "succeeded"],
            ["Attempt 2", "failed"], ["Step store", "succeeded"], ["Ended", "dead"]])
        pushed, first, fetch, second, store, ended = [row[2:] for row in rows]
        places = [pushed[0], first[0], fetch[0], first[1], second[0], store[0], second[1], ended[0]]
        self.assertEqual([places[0], places[-1], places], [0, 100, sorted(places)])

    def time_line(self):
        """Returns the outcomes on the time line, and the lengths of their bars, by their names."""
        return self.browser.run("""return Object.fromEntries(
            [...document.querySelectorAll("[aria-label='Time line'] tbody tr")].map((row) => {
                const [from, until] = ["x1", "x2"].map((end) =>
                    parseFloat(row.querySelector("line + line").getAttribute(end)));
                return [row.cells[0].textContent, [row.cells[3].textContent, until - from]];
            }))""")

    def has_bars(self, patterns):
        entries = self.time_line()
        for name, pattern in patterns.items():
            self.assertRegex(entries[name][0], pattern)
            self.assertGreater(entries[name][1], 0, name)

    def push_order(self, customer, cities, state):
        """Pushes the workflow of shop.py, and returns its task when it has this state."""
        self.start("env", "-C", "tests/page", sys.executable, "-B", "-m", "stint", "shop")
        command("group", "set", "shop", "max_attempts=1")
        self.addCleanup(command, "group", "purge", "shop")
        call = json.dumps({"function": "order", "args": [4711, cities]})
        task = command("push", "shop", call, "--meta", f"customer={customer}")[0]["task"]
        until(f"it is {state}", lambda: command("show", task)[0]["state"] == state)
        return task

    def follow(self, place, text):
        """Clicks the link in a table that contains a text."""
        self.click_found(text, """return [...document.querySelectorAll(
            `table[aria-label='${arguments[0]}'] tr`)].find((row) =>
                row.textContent.includes(arguments[1]))?.querySelector("a")""", place, text)

    def test_four_actions_lead_from_a_customer_to_the_log_of_the_failed_step_of_a_child(self):
        task = self.push_order("Meyer & Sons", ["Bern", "Atlantis <img src=x>", "Oslo"], "dead")
        for width, scheme in (1400, "light"), (390, "dark"):
            self.browser.look(width, scheme)
            self.visit()
            self.browser.run(AXE)
            self.click_found("the search field", "return find")
            self.browser.press(*"Meyer", "Enter")
            self.sees("td", "customer=Meyer & Sons")
            self.look_at("story-1-search", width, scheme)
            self.follow("Tasks", "order(4711")
            self.sees("table[aria-label='Related tasks']", 'ship("Atlantis <img src=x>")')
            self.has_bars({"Step charge": r"^succeeded after \d",
                           "Wait cool-off": r"^waited [\d.]+ (s|min)$",
                           "Step parcels": r"^failed after \d"})
            self.look_at("story-2-parent", width, scheme)
            self.follow("Related tasks", "Atlantis")
            self.sees("h2", 'Error in step "label"')
            self.sees("pre[aria-label^=Log]", "asking the carrier for a label to Atlantis")
            self.sees("table[aria-label='Related tasks']", f"ParentTask {task} order(4711")
            self.has_bars({"Step pack": r"^succeeded after \d", "Step label": r"^failed after \d"})
            self.assertFalse(self.browser.run("return document.images.length"))
            self.look_at("story-3-child", width, scheme)

    def test_a_workflow_without_a_failure_has_one_attempt_and_keeps_its_relatives(self):
        task = self.push_order("Acme", ["Bern"], "done")
        self.assertGreater(command("show", task)[0]["attempts"], 1)
        after = command("push", "report", "invoice", "--after", task)[0]["task"]
        command("wait", after)
        self.visit(f"task/{after}")
        self.follow("Related tasks", f"DependencyTask {task} order(4711")
        self.sees("dd", "1, 0 failed, 0 lost; resumed")
        self.sees("dd", " with its waits")
        self.has_bars({"Step parcels": r"^waited \d.* for its children$"})
        self.assertNotRegex(self.browser.run("return main.textContent"),
                            r"Ran for|[Aa]ttempt \d|after \d+ attempts")
        self.check_view("story-done")
        self.follow("Related tasks", 'ship("Bern")')
        self.sees("p.call", 'ship("Bern")')
        self.has_bars({"Step label": r"^succeeded after ([3-9]\d\d ms|[\d.]+ (s|min))$"})
        self.follow("Related tasks", "Parent")
        self.sees("h1", f"Task {task}")
        self.go("tasks?group=shop&function=order")
        self.sees(f"tr[data-key='{task}']", " with its waits")
        self.assertEqual(self.browser.run(
            "return main.querySelector('tbody td.number').textContent"), "1")

    def test_the_log_spans_waits_and_a_failed_attempt_has_its_own(self):
        task = self.run_program("""echo "start $STINT_ATTEMPT" >&2; stint step boss --message go
            [ $STINT_ATTEMPT != 2 ] || { echo no ink >&2; exit 1; }
            stint continue 'echo again'""", "delayed", "--backoff", "1ms", attempts=2)
        self.sees("pre[aria-label=Log]", "start 1")
        command("send", task, "go", "yes")
        self.sees("pre[aria-label=Result]", "yes")
        self.sees("table[aria-label='Related tasks']", "Successor")
        self.assertEqual(self.browser.run("""return [...document.querySelectorAll("pre.tail")]
            .map((node) => [node.ariaLabel, node.textContent.trim()])"""),
                         [["Log", "start 1\nstart 3"],
                          ["Log of the failed attempt 1", "start 2\nno ink"]])
        self.assertEqual([self.time_line()[name][0] for name in ("Attempt 1", "Ended")],
                         ["failed with exit 1", "done in attempt 2"])
        self.check_view("story-logs")
        self.follow("Related tasks", "Successor")
        self.sees("pre[aria-label=Result]", "again")

    def test_a_schedule_links_to_its_last_runs(self):
        command("schedule", "set", "ticker", "report", "@every 1s", "tick")
        self.addCleanup(command, "schedule", "remove", "ticker")
        until("it has run three times", lambda: any(
            row["schedule"] == "ticker" and row["runs"] >= 3 for row in command("schedule")))
        command("schedule", "pause", "ticker")
        [runs] = [row["recent"] for row in command("schedule") if row["schedule"] == "ticker"]
        self.assertGreaterEqual(len(runs), 3)
        self.visit("schedules?find=ticker")
        self.assertEqual(self.browser.run("""return [...main.querySelectorAll(
            "tbody td:nth-child(2) a")].map((one) => one.hash)"""),
                         [f"#/task/{run['task']}" for run in runs])
        self.check_view("schedule-runs")

    def test_steps_with_an_unknown_outcome_are_decided(self):
        program = "stint step pay --at-most-once -- sh -c '[ $STINT_ATTEMPT = 2 ] && printf again'"
        task = self.run_program(program, "dead")
        self.sees("td", "begun, without a result")
        self.check_view("steps-unknown")
        self.click("main button", "It has happened")
        self.enter(*"paid")
        self.ends_with(task, "paid")
        task = self.run_program(program, "dead")
        self.click("main button", "It has not")
        self.click("dialog button", "Try again")
        self.ends_with(task, "again")

    def test_steps_go_on_after_a_clean_up_only_on_purpose(self):
        task = self.run_program("stint step room -- printf $STINT_ATTEMPT;"
                                "[ $STINT_ATTEMPT = 2 ]", "dead", "--else", "report undo")
        self.sees("td", "steps may be undone by its clean-up")
        self.click("main button", "Try again")
        self.sees("#notice", "Not done: ")
        self.click("main button", "Continue anyway")
        self.click("dialog button", "Continue")
        self.ends_with(task, "1")

    def test_steps_of_a_finished_task_are_found_by_its_key(self):
        task = self.run_program("stint step charge -- printf paid; stint checkpoint status packed;"
                                "stint step mail -- test $STINT_ATTEMPT = 2", "dead",
                                "--unique", "2027/17")
        self.sees("h2", 'Error in step "mail"')
        command("retry", task)
        self.ends_with(task, "paid")
        self.visit("task/shell/2027/17")
        for place, text in (("h1", f"Task {task}"), ("dd", "2027/17"), ("td", "packed"),
                            ("h2", "Error of an earlier attempt"), ("pre", "stint step charge")):
            self.sees(place, text)
        self.check_view("steps-history")
        self.go("search?find=shell/2027/17")
        self.sees("p", f"Task {task} has this unique key.")
        self.go("search?find=2027/17")
        self.sees("td", "unique key: 2027/17")
        self.go("task/shell/none")
        self.sees("p", "no task of the group has this unique key")

    def test_steps_show_their_failures_and_tries(self):
        worker = subprocess.Popen(["node", "--input-type=module", "-e", """
            import { serve } from "./client/node/stint.mjs";
            const fail = (text) => () => { throw new Error(text); };
            await serve("trips", (trip) => Promise.allSettled([
                trip.first("boss", { yes: { message: "approve" }, no: { message: "reject" } }),
                trip.step("car", fail('no "car"'), { attempts: 2, backoff: "1ms" }),
                trip.step("bus", fail("full ".repeat(99)), { attempts: 2, backoff: "1h" })]));"""])
        self.addCleanup(worker.wait)
        self.addCleanup(worker.terminate)
        task = command("push", "trips", "Rome")[0]["task"]
        self.addCleanup(command, "cancel", task)
        until("it waits", lambda: command("show", task)[0]["state"] == "delayed")
        self.visit(f"task/{task}")
        self.sees("td code", 'no "car"')
        self.sees("td", "all 2 tries failed: ")
        self.sees("td", "try 1 failed, next try in ")
        self.sees("td", "waits for the message approve or reject")
        self.sees("main button", "Skip the step")
        self.check_view("steps-failed")
        self.click("main button", 'Send "reject"')
        self.enter(*"why")
        self.sees("td", "no\u2026")

    def test_steps_come_in_pages(self):
        task = command("push", "nobody", "x", "--delay", "1h")[0]["task"]
        self.addCleanup(command, "cancel", task)
        with stint.Client(timeout=WAIT) as client:
            for at in range(1, 251):
                client.send(task, f"note-{at}", "x")
        self.visit(f"task/{task}")
        names = "return [...document.querySelectorAll('table[aria-label=Steps] tbody th')]" \
                ".map((cell) => cell.textContent)"
        for link, first in ("", 1), ("Next", 101), ("Last", 201), ("First", 1), ("Last", 151):
            if link:
                self.click("main a", link)
            shown = [f"note-{at}" for at in range(first, min(first + 100, 251))]
            until(f"steps from {first} on", lambda shown=shown: self.browser.run(names) == shown)

    def test_the_keyboard_is_sufficient(self):
        self.visit()
        self.browser.press("Tab", "Enter")
        self.assertEqual(self.browser.run("return document.activeElement.nodeName"), "H1")
        self.browser.press("2")
        self.sees("h1", "Groups")
        self.browser.wait("the focus is in the view",
                          "return document.activeElement.nodeName === 'H1'")
        self.browser.press("Tab")
        self.assertNotEqual(self.browser.run(
            "return getComputedStyle(document.activeElement).outlineStyle"), "none")
        self.browser.press("/", *"mail")
        self.browser.wait("only one group is left",
                          "return document.querySelectorAll('tbody tr').length === 1")
        self.browser.press("?")
        self.assertFalse(self.browser.run("return !!document.querySelector('dialog')"))
        self.browser.press("Tab", "?")
        self.sees("dialog", "Shortcuts")
        self.browser.press("Escape")
        self.browser.wait("the dialog is closed", NO_DIALOG)

    def test_the_focus_stays_when_figures_are_renewed(self):
        self.visit("groups?sort=ready")
        self.browser.run("""const link = [...document.querySelectorAll("tbody a")].at(-1);
                            link.focus(); window.kept = link.textContent""")
        for at in range(3):
            command("push", f"waiting{at}", "x")
        self.sees("tbody", "waiting2")
        self.assertTrue(self.browser.run(
            "return document.activeElement.textContent === window.kept"))

    def test_a_silent_broker_is_reported_and_the_figures_stay(self):
        self.visit("groups")
        os.kill(int(os.environ["BROKER"]), signal.SIGSTOP)
        try:
            self.sees("#stale:not([hidden])", "does not answer")
            self.sees("tbody", "mail")
        finally:
            os.kill(int(os.environ["BROKER"]), signal.SIGCONT)
        self.browser.wait("it answers", "return document.querySelector('#stale').hidden")

    def test_a_page_without_stint_web_says_so(self):
        self.visit()
        os.kill(int(os.environ["WEB"]), signal.SIGSTOP)
        try:
            self.sees("#stale:not([hidden])", "stint-web does not answer. These figures are ")
            self.sees("[role=status]", "Updates have stopped")
        finally:
            os.kill(int(os.environ["WEB"]), signal.SIGCONT)
        self.assertEqual(self.browser.wait("the figures are renewed", """
            const says = () => [...document.querySelectorAll("[role=status]")]
                .some((one) => one.textContent === "Updates have resumed");
            if (!says()) return null;
            take({ ...seen, unseen_count: 99 });  // further news must not replace it
            return [says(), document.querySelector("#stale").hidden]"""), [True, True])

    def test_figures_are_renewed_without_the_event_stream(self):
        self.browser.command("Network.enable")
        self.browser.command("Network.setBlockedURLs", urls=["*api/events*"])
        self.addCleanup(self.browser.command, "Network.disable")
        self.visit()
        command("push", "abandoned", "x")
        self.sees("tbody", "abandoned")
        self.assertEqual(self.browser.run("return events.readyState"), 2)

    def test_figures_stay_when_there_were_too_many_requests(self):
        self.visit("groups")
        self.browser.resolve("""(async () => {
            get = async () => { throw Object.assign(new Error("too many"), { status: 429 }); };
            answered -= 60000;
            await refresh(true);
        })()""")
        self.assertIn("mail", self.browser.run("return main.textContent"))
        self.sees("#stale:not([hidden])", "too many. These figures are 1 min old.")

    def test_a_group_shows_durations_and_what_was_not_recorded(self):
        self.visit("group/report")
        self.sees("tbody tr", "Running")
        self.assertRegex(self.browser.run(
            "return document.querySelector('table[aria-label=Durations] td').textContent"),
                         r"^[≤>] \d+ (ms|s|min|h)$")
        self.assertIn("not recorded", self.browser.run(
            "return backlogChart({ ready: [null, 1], retrying: [null, 0], step: 1 }).textContent"))
        self.assertEqual(self.browser.run("""return [
            [0.5, [10, 0, 0]], [0.95, [10, 9, 1]], [0.99, [1, 0, 9]],
        ].map(([part, counts]) => within(part, counts, [1, 3000]))"""),
                         ["≤ 1 ms", "≤ 3 s", "> 3 s"])

    def test_a_hidden_page_asks_for_nothing(self):
        self.visit()
        hide = """Object.defineProperty(document, "hidden",
                                        { value: arguments[0], configurable: true });
                  document.dispatchEvent(new Event("visibilitychange"));
                  return window.asked"""
        self.browser.run("""const ask = fetch;
                            window.asked = 0;
                            fetch = (...request) => { window.asked++; return ask(...request); }""")
        before = self.browser.run(hide, True)
        self.browser.resolve("new Promise((done) => setTimeout(done, 3000))")
        self.assertEqual(self.browser.run("return [asked, events.readyState]"), [before, 2])
        self.browser.run(hide, False)
        self.browser.wait("it asks again", "return asked > arguments[0]", before)

    def look_at(self, name, width, scheme):
        """Checks what an open view must have in any window."""
        with self.subTest(name, width=width, scheme=scheme):
            self.browser.look(width, scheme)
            self.assertLessEqual(
                self.browser.run("return document.documentElement.scrollWidth"), width)
            self.assertEqual(self.browser.resolve(
                f"((thaw) => {FAULTS}.finally(thaw))({FREEZE})"), [])
            self.assertEqual(self.browser.log(), [])
            if PICTURES:
                self.browser.picture(f"{PICTURES}/{name}-{width}-{scheme}.png")

    def test_an_unknown_state_is_not_called_good(self):
        self.visit()
        shown = self.browser.run("""events.close();
            seen = { at: 0, alerts: [], alert_count: 0, broker: { endpoint: "tcp://far:1" } };
            draw(true); return document.querySelector("main").textContent""")
        self.assertEqual(shown, "Waiting for the brokertcp://far:1")

    def test_all_views_fit_and_are_accessible(self):
        pathlib.Path(os.environ["FIXED"]).unlink(missing_ok=True)
        [dead] = self.fail_in_mail("x")
        [worker] = [row["worker_text"] for row in command("worker") if "report" in row["groups"]]
        batch = command("batch")[0]["batch"]
        views = VIEWS + [f"task/{dead}", "group/mail", "tasks?group=mail&state=dead",
                         f"worker/{worker}", f"batch/{batch}"]
        self.visit("locks")
        self.browser.run(AXE)  # takes longer than to check a view with it
        for at, view in enumerate(views):
            name = view.split("?")[0].replace("/", "-") or "overview"
            schemes = ["light", "dark"]
            self.go(view)
            self.look_at(name, 1400, schemes[at % 2])
            self.look_at(name, 400, schemes[1 - at % 2])


class Scale(unittest.TestCase):
    """Comes last: it leaves ten thousand groups."""

    def test_the_first_view_with_ten_thousand_groups(self):
        async def push():
            async with stint.AsyncClient(timeout=WAIT) as client:
                await asyncio.gather(*(client.push(f"tenant{at:05}", "x") for at in range(10000)))

        asyncio.run(push())
        browser = self.browser
        browser.open(PAGE)
        browser.wait("all groups are there",
                     "return document.body.textContent.includes('all 10\u202f')")
        times = []
        for _ in range(5):
            browser.open(PAGE)
            times.append(browser.wait(
                "the view", "return performance.getEntriesByName('first view')[0]?.startTime"))
        print(f"the first view took {sorted(times)[2]:.0f} ms with 10,000 groups")


if __name__ == "__main__":
    unittest.main()
