"""Checks in the logs of tasks that their steps have kept all promises.

SPDX-License-Identifier: MPL-2.0

usage: steps_judge.py FOLDER

Each task has a log, whose name begins with that of its program in examples/steps. All processes
append to it, so its lines are in the order in which they were written: TIME TASK FENCE WHAT NAME
VALUE. Children write to the log of their parent, and people have the fence 0. WHAT is:

  ask, got          the program asks for a step or a checkpoint, and has got its value
  write, wrote      the same for writing a checkpoint
  returned          a command of stint has failed, and the program has not ended
  run, effect       a service begins, and has had its effect, with the value that it returns
  fail, later       a service fails, before or after its effect, or says that it has done nothing
  push, end         the task was pushed to a group, with a number of lines; it has this result
  sends, sent       a person begins to send a message, and the broker has accepted it
  gives, forgets    a person gives a step its result, or has it run again
  retries           a person retries the dead task

Then it plants faults in these logs, and checks that it finds each of them.
"""
import collections
import datetime
import hashlib
import itertools
import os
import pathlib
import sys
import zoneinfo

Event = collections.namedtuple("Event", "time task fence what name value")

DAY = int(os.environ["DAY_MS"]) / 1000
ROUNDING = 0.005  # seconds: the broker counts milliseconds
TOGETHER = {"users", "orders"}  # steps that run at the same time
USES = "order crawl pages approval poll trip agent nightly monday transfer".split()
WAITS = {"day": (DAY, "late"), "week": (6 * DAY, "no")}  # their times and defaults


def read(file):
    rows = [(line.split(" ", 5) + [""])[:6] for line in file.read_text().splitlines()]
    return [Event(float(time), int(task), int(fence), *rest) for time, task, fence, *rest in rows]


class Log:
    """The events of a task. Each check yields a text for each broken promise."""

    def __init__(self, name, events):
        self.name, self.use, self.events = name, name.partition(".")[0], events
        self.push, self.end = self.first("push"), self.first("end")
        self.got = {event.name: event.value for event in self.all("got") if event.name != "line"}

    def all(self, what, name=None):
        return [event for event in self.events if event.what == what and name in (None, event.name)]

    def first(self, what, name=None):
        return next(iter(self.all(what, name)), None)

    def before(self, one, other):
        return self.events.index(one) < self.events.index(other)

    def faults(self):
        if not self.end:
            return ["the task has not ended"]
        checks = [self.steps, self.attempts, self.result, getattr(self, self.use, list)]
        return [fault for check in checks for fault in check()]

    def steps(self):
        for name, value in self.got.items():
            if any(got.value != value for got in self.all("got", name)):
                yield f"attempts got different results of {name}"
            if name in (*WAITS, "monday", "pages"):
                continue
            makers = [effect.fence for effect in self.all("effect", name) if effect.value == value]
            if any(run.task != self.push.task for run in self.all("run", name)):
                yield f"{name} has run under another number of its task"
            if not makers:
                yield f"no run of {name} has made its result"
            runs = [run.fence for run in self.all("run", name)]
            #  An outdated attempt may be slow to start a command that it has asked for in time
            late = [ask.fence for ask in self.all("ask", name)
                    if self.before(self.first("got", name), ask)]
            if len(set(runs)) < len(runs) or any(
                    run in late or run > max(makers, default=run) for run in runs):
                yield f"{name} has run again although it had a result"

    def attempts(self):
        """A program goes on only with the results of all steps that it has asked for."""
        unanswered, failed = collections.defaultdict(set), set()
        for _, _, fence, what, name, _ in self.events:
            others = unanswered[fence] - (TOGETHER if name in TOGETHER else {name})
            if what == "returned" or what == "got" and (fence, name) in failed or (
                    what in ("ask", "run", "write") and others):
                yield f"a program went on without a result, to: {what} {name}"
            if what in ("ask", "write"):
                unanswered[fence].add(name)
            elif what in ("got", "wrote"):
                unanswered[fence].discard(name)
            elif what in ("fail", "later"):
                failed.add((fence, name))

    def expect(self):
        """Returns the steps that the program must have had, and its result; None for any."""
        got = collections.defaultdict(str, self.got)
        if self.use == "approval" and got["day"] == "late":
            return ["ask", "day", "remind", "week"], got["week"]
        if self.use == "trip" and got["car"] != "none":
            return ["room", "car"], f"{got['room']} {got['car']}"
        if self.use == "agent":
            steps = [f"{kind}-{n}" for n in range(1, 51) for kind in ("think", "tool")]
            asked = list(itertools.takewhile(lambda name: "answer" not in got[name], steps))
            steps = steps[:len(asked) + 1]
            return steps, " ".join([self.name, *(got[name] for name in steps)])
        steps = {"order": "charge mail", "crawl": "", "approval": "ask day", "poll": "submit",
                 "trip": "room car free", "nightly": "users orders report",
                 "monday": "monday report"}.get(self.use, self.use).split()
        return steps, None if self.use == "pages" else got[steps[-1]] if steps else ""

    def result(self):
        steps, result = self.expect()
        if set(steps) != set(self.got):
            yield f"the task had the steps {sorted(self.got)}, and not {sorted(steps)}"
        if result not in (None, self.end.value):
            yield f"the task has the result {self.end.value!r}, and not {result!r}"

    def urls(self):
        return [f"{self.name}/{line}" for line in range(int(self.push.value))]

    def crawl(self):
        for url in self.urls():
            if not self.all("effect", url):
                yield f"{url} was not fetched"
        for got in self.all("got"):
            ask = next(ask for ask in self.all("ask") if ask.fence == got.fence)
            if any(int(wrote.value) > int(got.value or 0) and self.before(wrote, ask)
                   for wrote in self.all("wrote")):
                yield "the checkpoint has gone back"

    def pages(self):
        results, children = self.end.value.split(), collections.defaultdict(set)
        made = {(effect.name, effect.value) for effect in self.all("effect")}
        for run in self.all("run"):
            children[run.name] |= {run.task}
        if any(len(children[url]) != 1 for url in self.urls()):
            yield "a line had no child, or several"
        text = "".join(f"{result}\n" for result in results)
        if (len(results) != len(self.urls()) or not made.issuperset(zip(self.urls(), results))
                or hashlib.md5(text.encode()).hexdigest() != self.got.get("pages")):
            yield "the results are not those of the children in their order"

    def approval(self):
        if not self.explains([name for name in WAITS if name in self.got], self.all("sends")):
            yield "a wait has ended early, has missed a message, or has taken one twice"

    def explains(self, waits, messages):
        """Returns whether each wait has taken the next message, or its default in due time."""
        if not waits:
            return True
        got, (seconds, default) = self.first("got", waits[0]), WAITS[waits[0]]
        due = self.first("ask", waits[0]).time + seconds - ROUNDING
        if (messages and messages[0].value == got.value and self.before(messages[0], got)
                and self.explains(waits[1:], messages[1:])):
            return True
        missed = messages and any(sent.value == messages[0].value and sent.time < due
                                  for sent in self.all("sent"))
        return (got.value == default and got.time >= due and not missed
                and self.explains(waits[1:], messages))

    def poll(self):
        if not self.all("effect", "finished"):
            yield "the task has ended before the other system"

    def monday(self):
        ask, got, gives = (self.first(what, "monday") for what in ("ask", "got", "gives"))
        if not got or gives and self.before(gives, got):
            return
        zone = zoneinfo.ZoneInfo("Europe/Berlin")
        minutes = range(int(ask.time - ROUNDING) // 60 + 1, int(got.time + ROUNDING) // 60 + 1)
        times = [datetime.datetime.fromtimestamp(60 * minute, zone) for minute in minutes]
        if not any(self.name.endswith(".minute") or f"{time:%u %H:%M}" == "1 09:00"
                   for time in times):
            yield "the wait for a time of day has ended early"

    def transfer(self):
        if len(self.all("effect")) > 1:
            yield "the money was sent twice"
        order = [event.what for event in self.events if event.what in ("run", "later", "forgets")]
        if ("run", "run") in zip(order, order[1:]):
            yield "the transfer has run again, and nobody has allowed that"


def changed(log, what, name, /, **values):
    return [event._replace(**values) if (event.what, event.name) == (what, name) else event
            for event in log.events]


def without(log, what, name=None):
    return [event for event in log.events if event not in log.all(what, name)]


def again(log, what, name=None, **values):
    """Returns the events with one of them once more, by default in a new attempt."""
    return log.events + [log.all(what, name)[-1]._replace(**{"fence": 1 << 62, **values})]


#  A program, a fault in one of its logs, and what the judge must say
PLANTED = [
    ("order", lambda log: without(log, "end"), "has not ended"),
    ("order", lambda log: again(log, "run", "charge"), "charge has run again"),
    ("order", lambda log: again(log, "got", "charge", value="other"), "different results"),
    ("order", lambda log: without(log, "effect", "mail"), "no run of mail"),
    ("order", lambda log: changed(log, "run", "mail", what="returned"), "went on"),
    ("order", lambda log: [log.first("got")._replace(what="fail")] + log.events, "went on"),
    ("order", lambda log: changed(log, "run", "mail", task=0), "under another number"),
    ("approval", lambda log: without(log, "got", "ask"), "went on"),
    ("agent", lambda log: changed(log, "end", "result", value="other"), "has the result"),
    ("nightly", lambda log: without(log, "got", "users"), "had the steps"),
    ("crawl", lambda log: without(log, "effect", log.urls()[-1]), "was not fetched"),
    ("crawl", lambda log: log.events + [Event(0, 0, 1, "wrote", "line", "1")] + [
        Event(0, 0, 2, what, "line", "") for what in ("ask", "got")], "gone back"),
    ("pages", lambda log: again(log, "run", task=1 << 62), "no child, or several"),
    ("pages", lambda log: changed(log, "effect", log.urls()[0], name="other"), "their order"),
    ("approval", lambda log: [event._replace(time=0) for event in without(log, "sends")],
     "ended early"),
    ("approval", lambda log: [Event(0, 0, 0, what, "approval", "first")
                              for what in ("sends", "sent")] + log.events, "missed a message"),
    ("poll", lambda log: without(log, "effect", "finished"), "before the other system"),
    ("monday", lambda log: [event._replace(time=30) for event in without(log, "gives")],
     "ended early"),
    ("transfer", lambda log: again(log, "effect"), "sent twice"),
    ("transfer", lambda log: again(log, "run"), "nobody has allowed"),
]


def main():
    logs = [Log(file.name, read(file)) for file in sorted(pathlib.Path(sys.argv[1]).iterdir())]
    faults = [f"{log.name}: {fault}" for log in logs for fault in log.faults()]
    if faults:
        sys.exit("\n".join(faults[:20]))
    examples = {(log.use, log.push.name): log for log in logs}
    if len(examples) != 2 * len(USES):
        sys.exit(f"only these programs have run: {sorted(examples)}")
    for (use, plant, text), group in itertools.product(PLANTED, ["shell", "python"]):
        log = examples[use, group]
        if not any(text in fault for fault in Log(log.name, plant(log)).faults()):
            sys.exit(f"the judge misses a planted fault in {log.name}: {text}")
    count = collections.Counter(event.what for log in logs for event in log.events)
    repeated = sum(len(log.all("run", name)) - len(log.all("fail", name) + log.all("later", name))
                   > 1 for log in logs for name in log.got)
    decided = sum(len(log.all("gives", "transfer")) for log in logs) + count["forgets"]
    print(f"{len(logs)} tasks, {sum(len(log.urls()) for log in logs if log.use == 'pages')}"
          f" children, {sum(len(log.got) for log in logs)} steps ({repeated} ran again after a kill"
          f" before their record), {count['wrote']} checkpoints, {count['sends']} messages,"
          f" {decided} decisions of a person")


if __name__ == "__main__":
    main()
