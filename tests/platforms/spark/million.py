"""Parquet to tasks to Parquet, while an executor is killed; prints the figures of the manual."""
#  SPDX-License-Identifier: MPL-2.0
import concurrent.futures
import os
import signal
import threading
import time

import cluster
import scene
from scene import TIMEOUT

WORKER = """import hashlib, stint
app = stint.App("million")
@app.function
async def digest(id, text):
    if id % 9973 == 0:
        raise stint.Refused("unreadable")
    return hashlib.sha256(text.encode()).hexdigest()
app.serve(slots=256)
"""


def show_progress():
    """Prints a dot, because the runner stops a script that prints nothing for long."""
    print(".", end="", flush=True)


class Million:
    """Is mixed with cluster.Session, once for each number of rows."""

    rows = 0

    def sample(self, peaks, over):
        while not over.wait(1):
            for name, pattern in (("executor", r"pyspark\.daemon pyspark\.worker"),
                                  ("planner", r"pyspark\.sql\.worker\.")):
                peaks[name] = max([peaks[name], *map(cluster.peak, cluster.find(pattern))])

    def write_with_a_kill(self, rows):
        """A limit holds both executors in the middle of their partitions until one is killed."""
        def write():
            self.spark.sparkContext.setJobGroup("write", "")
            self.write(rows, "million/rows", function="digest")

        self.client.group.set("million", max_tasks=self.rows // 3)
        self.client.batch.set("million/rows")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            written = pool.submit(write)
            self.follow("pushed", self.rows // 3, written)
            os.kill(cluster.executors()[0], signal.SIGKILL)
            self.assertEqual(self.client.batch.show("million/rows")["done"], 0)
            self.client.group.set("million", max_tasks=0)
            written.result()
        status = self.spark.sparkContext.statusTracker()
        self.assertTrue(any(status.getStageInfo(stage).numFailedTasks
                            for job in status.getJobIdsForGroup("write")
                            for stage in status.getJobInfo(job).stageIds))

    def follow(self, field, goal, job=None):
        """Waits until a count of the batch is at its goal, and fails only if it stands still."""
        def read():
            if job and job.done():
                job.result()
            time.sleep(0.1)
            return self.client.batch.show("million/rows")[field]

        count = 0
        while count < goal:
            scene.until(f"more than {count} are {field}", lambda: read() > count)
            before, count = count, read()
            if count * 10 // goal > before * 10 // goal:
                show_progress()

    def test_a_million_rows_become_tasks_once_and_come_back(self):
        self.spark.range(self.rows, numPartitions=8).selectExpr(
            "id", "concat('page ', id, ' ', repeat('word ', 8 + int(id % 16))) as text"
        ).write.parquet(f"{self.home}/in")
        rows = self.spark.read.parquet(f"{self.home}/in")
        self.run_python(WORKER)
        scene.until("the worker is there", lambda: self.workers("million"))
        peaks, over = {"executor": 0, "planner": 0}, threading.Event()
        threading.Thread(target=self.sample, args=(peaks, over)).start()
        self.addCleanup(over.set)
        failing = -(-self.rows // 9973)

        times = [time.monotonic()]
        self.write_with_a_kill(rows)
        times.append(time.monotonic())
        self.follow("done", self.rows - failing)
        self.client.batch.wait("million/rows", timeout=TIMEOUT)
        times.append(time.monotonic())
        self.load("million/rows").write.parquet(f"{self.home}/out")
        times.append(time.monotonic())
        show_progress()
        peaks.update(broker=cluster.peak(self.broker.pid),
                     driver=cluster.peak(self.spark.sparkContext._gateway.proc.pid))
        over.set()

        self.assertEqual(self.client.batch.show("million/rows")["pushed"], self.rows)
        got = self.spark.read.parquet(f"{self.home}/out").selectExpr(
            "bigint(key)", "string(parse_json(string(result)))", "contains(error, 'unreadable')")
        expected = rows.selectExpr("id", "if(id % 9973 = 0, null, sha2(text, 256))",
                                   "if(id % 9973 = 0, true, null)")
        self.assertEqual((got.count(), expected.exceptAll(got).count()), (self.rows, 0))
        write, run, read = (self.rows / (end - begin) for begin, end in zip(times, times[1:]))
        print(f"\n{self.rows} rows; a second: write {write:.0f}, run {run:.0f}, read {read:.0f};"
              f" peak MiB: broker {peaks['broker']}, Python of an executor {peaks['executor']},"
              f" Python of the driver {peaks['planner']}, JVM of the driver {peaks['driver']}",
              flush=True)
