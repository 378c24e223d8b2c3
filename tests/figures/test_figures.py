"""Compares the figures of the command line, the page and the metrics with those of a model."""
#  SPDX-License-Identifier: MPL-2.0
#
#  tests/e2e/e2e_figures.sh starts stint-web, and sets:
#
#    FOLDER       an empty folder for the store and the logs
#    PAGE         address of stint-web
#    DRIVER_PORT  a free port for chromedriver
#    SEED         seed of the workload
import fcntl
import os
import subprocess
import time
import unittest
from typing import Callable

import readers
import stint
from browser import WAIT, Browser, until
from workload import PROGRAM, WORKERS, Rows, Workload

FOLDER = os.environ["FOLDER"]
SEED = int(os.environ["SEED"])


def differences(shown: Rows, model: Rows) -> list[str]:
    """Returns a sentence for each row that is missing or surplus, and for each wrong figure."""
    return ([f"{key} is missing" for key in model if key not in shown]
            + [f"{key} is surplus" for key in shown if key not in model]
            + [f"{name} of {key} is {value!r} instead of {model[key][name]!r}"
               for key, row in shown.items() if key in model
               for name, value in row.items() if value != model[key][name]])


class Figures(unittest.TestCase):

    def setUp(self) -> None:
        self.patient = True  # until a wait has failed
        self.broker = self.start_broker()
        client = stint.Client(timeout=WAIT)
        self.addCleanup(client.close)
        self.workload = Workload(client, SEED)
        self.model = self.workload.model
        os.environ["GATE"] = f"{FOLDER}/gate"
        self.gate = open(os.environ["GATE"], "w")
        self.addCleanup(self.gate.close)
        fcntl.flock(self.gate, fcntl.LOCK_EX)
        for name, groups in WORKERS.items():
            self.start("stint-worker", ",".join(groups), "--name", name,
                       "--slots", str(self.model.slots[name]), "--exec", PROGRAM)
        browser = Browser(os.environ["DRIVER_PORT"])
        self.addCleanup(browser.close)
        self.page = readers.Page(browser)
        until("stint-web sees the workers",
              lambda: readers.metrics()["all"]["workers"] == len(WORKERS))

    def start(self, *words: str) -> "subprocess.Popen[bytes]":
        with open(f"{FOLDER}/{words[0]}.log", "a") as log:
            program = subprocess.Popen(words, stdout=log, stderr=log)
        self.addCleanup(program.wait)
        self.addCleanup(program.kill)
        return program

    def start_broker(self) -> "subprocess.Popen[bytes]":
        #  stint-web waits only 3 seconds for the broker, which a busy disk could take for an fsync
        return self.start("stint-broker", "--store", f"{FOLDER}/store", "--sync", "none",
                          "--listen", os.environ["STINT_BROKER"], "--liveness", "100")

    def settle(self, read: Callable[[], Rows], model: Rows) -> list[str]:
        """Waits until a reader agrees with the model. Returns the differences that remain."""
        end = time.monotonic() + WAIT
        while (wrong := differences(read(), model)) and self.patient:
            self.patient = time.monotonic() < end
            time.sleep(0.05)
        return wrong

    def rest(self) -> None:
        """Waits until workers and tasks are in the state of the model, which is final."""
        self.assertEqual(self.settle(readers.json_ls, self.model.task_rows()), [])
        self.assertEqual(self.settle(readers.json_worker, self.model.worker_rows()), [])

    def compare(self, moment: str) -> None:
        """The command line must be right at once. stint-web polls the broker, so it may lag."""
        self.rest()
        model, page = self.model, self.page
        groups, totals, tasks = model.group_rows(), model.total_rows(), model.task_rows()
        failures, workers, batches = model.failure_rows(), model.worker_rows(), model.batch_rows()
        dead = {key: row for key, row in failures.items() if row["count"]}
        wrong = {read.__name__: differences(read(), rows) for read, rows in (
            (readers.json_status, groups), (readers.text_status, groups),
            (readers.json_explain, groups), (readers.text_top, groups | totals),
            (readers.text_ls, tasks), (readers.text_worker, workers),
            (readers.json_failures, failures), (readers.text_failures, failures),
            (readers.json_batch, batches), (readers.text_batch, batches))}
        wrong |= {read.__qualname__: self.settle(read, rows) for read, rows in (
            (page.overview, groups | totals), (page.chart, totals), (page.groups, groups | dead),
            (page.tasks, groups | tasks), (page.workers, workers), (page.batches, batches),
            (readers.metrics, groups | totals))}
        lines = [f"{place}: {line}" for place, found in wrong.items() for line in found]
        if lines:
            self.fail("\n".join([f"{moment}, with SEED={SEED}:", *lines]))

    def test_all_places_show_the_figures_of_the_model(self) -> None:
        for step in self.workload.begin, self.workload.hold_up, self.workload.repair:
            step()
            self.rest()
        self.compare("at rest")
        self.broker.kill()
        self.broker.wait()
        crash = time.monotonic()
        self.start_broker()
        until("stint-web sees the new broker", lambda: 0 < readers.series().get(
            "stint_uptime_seconds", 0) < time.monotonic() - crash)
        self.compare("after a crash of the broker")
        self.gate.close()
        self.workload.pass_gate()
        self.compare("after the gate was opened")


if __name__ == "__main__":
    unittest.main()
