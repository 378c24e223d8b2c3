#  The matrix of a store's files and their faults, for e2e_store_files.sh.
#  SPDX-License-Identifier: MPL-2.0
"""usage: store_files.py BROKER DIRECTORY...

Each cell damages one file. A single broker must then have every accepted task, or refuse to
start and name the file and a remedy. A cluster must have every accepted task, although only
the damaged member and one other had stored the last ones.
"""

import concurrent.futures
import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import traceback
from pathlib import Path

TIMEOUT = int(os.environ["TEST_TIMEOUT"])
NOBODY = 65534
FILES = ["stint.wal", "data.mdb", "stint.store", "stint.lock", "lock.mdb", "stint.anchor"]
AT_REST = ["missing", "zeroed", "truncated", "older", "foreign", "owner"]
RUNNING = ["missing", "zeroed", "truncated", "older", "replaced"]

#  The files without which a store is refused, by the way in which its broker ended
NEEDED = {
    "killed": {"data.mdb", "stint.wal"},
    "stopped": {"data.mdb"},
    "rebooted": {"data.mdb", "stint.anchor"},
}


def wait(what, condition):
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        assert time.monotonic() < deadline, f"not within {TIMEOUT} s: {what}"
        time.sleep(0.03)


def stint(endpoint, *arguments, timeout=TIMEOUT):
    command = ["stint", "-b", endpoint, "--timeout", f"{timeout}s", *arguments]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def push(endpoint, count, payload="letter"):
    answers = [stint(endpoint, "push", "mail", payload) for _ in range(count)]
    assert all(answer.returncode == 0 for answer in answers), answers
    return {int(answer.stdout) for answer in answers}


def tasks(endpoint):
    answer = stint(endpoint, "--json", "ls", "mail", "-n", "1000")
    assert answer.returncode == 0, answer
    return {json.loads(line)["task"] for line in answer.stdout.splitlines()}


def expect_tasks(endpoint, accepted):
    lost = accepted - tasks(endpoint)
    assert not lost, f"lost {len(lost)} of {len(accepted)} tasks"


def lock_token(endpoint):
    return int(stint(endpoint, "lock", "crane", "--", "printenv", "STINT_TOKEN").stdout)


class Broker:
    def __init__(self, home, name, *options):
        self.store = home / name
        self.endpoint = f"ipc://{home}/{name}.sock"
        self.log_file = home / f"{name}.log"
        self.options = ["--store", self.store, "--listen", self.endpoint, "--liveness", "100",
                        "--keys", home / f"{name}.keys", *options]
        self.process = None

    def launch(self, *options):
        with open(self.log_file, "w") as log:
            self.process = subprocess.Popen([sys.argv[1], *self.options, *options], stdout=log,
                                            stderr=log, user=NOBODY, group=NOBODY, cwd="/")

    def log(self):
        return self.log_file.read_text() if self.process else ""

    def runs(self):
        return self.process.poll() is None

    def logs(self, pattern):
        """Waits for a line in the log. Returns False if the broker ends without one."""
        wait(pattern, lambda: not self.runs() or re.search(pattern, self.log()))
        return bool(re.search(pattern, self.log()))

    def starts(self, *options):
        self.launch(*options)
        return self.logs("broker.ready")

    def end(self, how=signal.SIGKILL):
        if self.process:
            self.process.send_signal(how)
            self.process.wait(TIMEOUT)

    def read(self, file):
        path = self.store / file
        return path.read_bytes() if path.exists() else None


class Cell:
    def __init__(self, directory, file, fault, foreign):
        self.home = Path(tempfile.mkdtemp(dir=directory))
        os.chown(self.home, NOBODY, NOBODY)
        self.file, self.fault, self.foreign = file, fault, foreign
        self.older = None
        self.brokers = []

    def broker(self, name, *options):
        self.brokers.append(Broker(self.home, name, *options))
        return self.brokers[-1]

    def close(self):
        for broker in self.brokers:
            broker.end()
        shutil.rmtree(self.home)

    def damage(self, broker):
        path = broker.store / self.file
        if self.fault == "missing":
            path.unlink()
        elif self.fault == "truncated":
            os.truncate(path, min(path.stat().st_size // 2, 9000))
        elif self.fault == "owner":
            os.chown(path, 0, 0)
        elif self.fault == "replaced":
            (self.home / "new").write_bytes(self.foreign[self.file])
            os.chown(self.home / "new", NOBODY, NOBODY)
            os.rename(self.home / "new", path)
        else:
            contents = {"zeroed": bytes(path.stat().st_size), "older": self.older,
                        "foreign": self.foreign[self.file]}
            with open(path, "r+b") as file:
                file.write(contents[self.fault])
                file.truncate()

    def expect_refusal(self, broker):
        line = broker.log().splitlines()[-1]
        assert broker.process.returncode in (74, 78), f"exit code {broker.process.returncode}"
        assert self.file in line and re.search("restore|chown", line), "no file or no remedy"
        return line


def reboot(broker):
    """Makes the anchor look like one from before the machine's last start."""
    anchor = broker.read("stint.anchor")
    if anchor and anchor.startswith(b"anchor"):
        (broker.store / "stint.anchor").write_bytes(anchor[:8] + b"?" + anchor[9:])


def await_anchor(broker):
    """Waits until the anchor has the position that stint.store has."""
    wait("an anchor", lambda: broker.read("stint.store")[:40] in broker.read("stint.anchor"))


def fill(cell, broker, state):
    """Runs the broker, keeps an older copy of the file, and returns the accepted tasks."""
    accepted = set()
    for attempt in itertools.count():
        assert broker.starts()
        accepted |= push(broker.endpoint, 5)
        cell.older = broker.read(cell.file)
        accepted |= push(broker.endpoint, 1, f"the last of run {attempt}.")
        if state == "rebooted":
            await_anchor(broker)
        broker.end(signal.SIGTERM if state == "stopped" else signal.SIGKILL)
        #  After a kill, only the log is to have the last task
        if state != "killed" or b"run %d." % attempt not in broker.read("data.mdb"):
            return accepted


def accept_loss(broker, accepted):
    assert not broker.starts(), "the second start is not refused"
    assert not broker.starts("--accept-loss") and broker.process.returncode == 0
    assert "Later changes are lost" in broker.log()
    assert broker.starts()
    assert min(push(broker.endpoint, 1)) > max(accepted), "a task number is used again"


def alone_at_rest(cell, state):
    broker = cell.broker("store", "--sync", "interval" if state == "rebooted" else "always")
    accepted = fill(cell, broker, state)
    cell.damage(broker)
    reboot(broker)
    if broker.starts():
        expect_tasks(broker.endpoint, accepted)
        return "complete"
    line = cell.expect_refusal(broker)
    if cell.fault == "owner":
        os.chown(broker.store / cell.file, NOBODY, NOBODY)
        assert broker.starts()
        expect_tasks(broker.endpoint, accepted)
    else:
        assert cell.file in NEEDED[state] or (cell.file, cell.fault) == ("stint.store", "foreign")
        #  After a reboot, the head in the anchor does not fit another data.mdb
        if "--accept-loss" in line and (state, cell.file) != ("rebooted", "data.mdb"):
            accept_loss(broker, accepted)
    return "refused"


def await_reaction(cell, broker):
    """Waits for the reaction of a running broker to the damage, where one is promised."""
    unlinked = cell.fault in ("missing", "replaced")
    if (cell.file == "stint.wal" and cell.fault != "older"
            or cell.file == "stint.store" and unlinked):
        assert broker.logs(f"store.rewriting.*{cell.file}")
    elif cell.file == "data.mdb" and unlinked:
        assert broker.logs("store.missing")


def alone_running(cell, _):
    broker = cell.broker("store", "--sync", "interval" if "anchor" in cell.file else "always")
    assert broker.starts()
    accepted = push(broker.endpoint, 5)
    cell.older = broker.read(cell.file)
    accepted |= push(broker.endpoint, 3)
    cell.damage(broker)
    await_reaction(cell, broker)
    if cell.file == "stint.lock":
        second = cell.broker("second")
        assert not second.starts("--store", broker.store) and "is in use" in second.log()
    if cell.file.endswith(".mdb"):
        #  The broker may stop, or refuse this task
        answer = stint(broker.endpoint, "push", "mail", "late", timeout=1)
        accepted |= set(map(int, answer.stdout.split()))
    else:
        accepted |= push(broker.endpoint, 3)
    rewritten = "store.rewriting" in broker.log()
    broker.end()
    if broker.starts():
        expect_tasks(broker.endpoint, accepted)
        return "complete"
    assert not rewritten and cell.file in ("data.mdb", "stint.wal", "stint.anchor")
    cell.expect_refusal(broker)
    return "refused"


def is_healthy(endpoint, members):
    view = stint(endpoint, "--json", "cluster").stdout
    return (all("cluster.leader" in member.log() for member in members)
            and all(view.count(text) == 3 for text in
                    ('"votes":', '"votes":1', '"trouble":""', '"behind":0'))
            and '"changing":0' in view)


def start_cluster(cell, *options):
    links = [cell.home / f"link{number}" for number in range(3)]
    addresses = ",".join(f"ipc://{link}" for link in links)
    members = [cell.broker(name, "--cluster", addresses, *options) for name in "abc"]
    for member, link in zip(members, links):
        member.launch()
        wait("an address", link.exists)
    endpoint = ",".join(member.endpoint for member in members)
    wait("a cluster", lambda: is_healthy(endpoint, members))
    return members, endpoint


def in_cluster(cell, state):
    members, endpoint = start_cluster(cell, "--sync",
                                      "interval" if "anchor" in cell.file else "always")
    intact, damaged, behind = members
    accepted = push(endpoint, 5)
    wait(cell.file, lambda: accepted.update(push(endpoint, 1)) or damaged.read(cell.file))
    cell.older = damaged.read(cell.file)
    wait("replication", lambda: is_healthy(endpoint, members))
    behind.end()
    accepted |= push(endpoint, 5)
    if state == "running":
        cell.damage(damaged)
        await_reaction(cell, damaged)
    damaged.end()
    intact.end()
    if state != "running":
        cell.damage(damaged)

    #  These two are a majority, and must not elect a leader that lacks the last tasks
    behind.launch()
    damaged.launch()
    if not damaged.logs("store.damaged|cluster.leader"):
        assert cell.fault == "owner"
        cell.expect_refusal(damaged)
        os.chown(damaged.store / cell.file, NOBODY, NOBODY)
        damaged.launch()
    intact.launch()
    wait("a healed cluster", lambda: is_healthy(endpoint, members))
    expect_tasks(endpoint, accepted)
    return "healed" if "store.damaged" in damaged.log() else "complete"


def loss_twice(cell, _):
    """The same old journal is put back twice; numbers and tokens must grow all the same."""
    broker = cell.broker("store")
    accepted = fill(cell, broker, "stopped")
    assert not broker.starts("--accept-loss") and "is complete" in broker.log()
    kept, cell.older = set(accepted), broker.read(cell.file)
    assert broker.starts()
    for _ in range(2):
        accepted |= push(broker.endpoint, 3)
        token = lock_token(broker.endpoint)
        broker.end()
        cell.damage(broker)
        accept_loss(broker, accepted)
        expect_tasks(broker.endpoint, kept)
        assert lock_token(broker.endpoint) > token
    return "refused"


def foreign_files(directory):
    """Returns the files of other stores, by name."""
    cell = Cell(directory, "data.mdb", "", {})
    try:
        fill(cell, cell.broker("logged"), "killed")
        fill(cell, cell.broker("anchored", "--sync", "interval"), "rebooted")
        start_cluster(cell)
        return {file: next(filter(None, (broker.read(file) for broker in cell.brokers)))
                for file in [*FILES, "stint.cluster"]}
    finally:
        cell.close()


def matrix():
    """Yields each cell: its test, the state of the broker, the file and the fault."""
    for state, faults in (("killed", AT_REST), ("running", RUNNING)):
        yield from itertools.product([in_cluster], [state], [*FILES, "stint.cluster"], faults)
    yield from itertools.product([alone_running], ["running"], FILES, RUNNING)
    for state in NEEDED:
        absent = "stint.wal" if state == "rebooted" else "stint.anchor"
        files = [file for file in FILES if file != absent]
        yield from itertools.product([alone_at_rest], [state], files, AT_REST)
    yield loss_twice, "killed", "data.mdb", "older"


def run(name, directory, test, state, file, fault, foreign):
    cell = Cell(directory, file, fault, foreign)
    try:
        print(f"{name}: {test(cell, state)}\n", end="", flush=True)
        return True
    except (AssertionError, OSError, ValueError):
        logs = "".join(f"-- {each.store.name}\n{each.log()[-1500:]}" for each in cell.brokers)
        print(f"FAILED {name}: {traceback.format_exc()}{logs}", flush=True)
        return False
    finally:
        cell.close()


def main():
    directories = [Path(directory) for directory in sys.argv[2:]]
    foreign = foreign_files(directories[0])
    runs = []
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        for index, (test, *cell) in enumerate(matrix()):
            turn = (index + index // len(directories)) % len(directories)
            everywhere = os.environ.get("FULL") == "yes"
            for directory in directories if everywhere else [directories[turn]]:
                name = " ".join([directory.name, test.__name__, *cell])
                if re.search(os.environ.get("ONLY", ""), name):
                    runs.append(pool.submit(run, name, directory, test, *cell, foreign))
    passed = sum(each.result() for each in runs)
    print(f"{passed} passed, {len(runs) - passed} failed, 0 skipped")
    return 0 if runs and passed == len(runs) else 1


if __name__ == "__main__":
    sys.exit(main())
