"""The data source and the examples of common/docs/spark.md on a real cluster; see ../spark.sh."""
#  SPDX-License-Identifier: MPL-2.0
import collections
import concurrent.futures
import json
import os
import pathlib
import re
import signal
import subprocess
import unittest

import pyarrow
import pyarrow.parquet
from pyspark import TaskContext
from pyspark.sql import functions, types

import cluster
import scene
import stint
from million import Million
from scene import BIN, TIMEOUT
from stint.spark import Stint

ROOT = pathlib.Path(__file__).resolve().parents[3]
PAGE = (ROOT / "common" / "docs" / "spark.md").read_text()


def numbers(spark, count, partitions=2):
    return spark.range(count, numPartitions=partitions)


class Writes(cluster.Session):

    settings = {"spark.task.maxFailures": "2", "spark.sql.session.timeZone": "Asia/Tokyo",
                "spark.sql.execution.arrow.maxRecordsPerBatch": "100"}

    def counts(self, path):
        batch = self.client.batch.show(path)
        return batch["pushed"], batch["sealed"], batch["paused"]

    def payloads(self, path):
        return {task["meta"]["spark.key"]: self.client.payload(task["task"])
                for task in self.client.ls(batch=path, limit=10000)}

    def failing(self, path, count, attempts, key=lambda id, attempt: id):
        """Returns rows whose computation fails when some of them have become tasks."""
        broker = os.environ["STINT_BROKER"]

        def rows(_):
            attempt = TaskContext.get().attemptNumber()
            for id in range(count):
                yield (key(id, attempt),)
            with stint.Client(broker) as client:
                while attempt < attempts:
                    if client.batch.show(path)["pushed"]:
                        raise RuntimeError("planted failure")
                    id += 1
                    yield (key(id % count, attempt),)

        return self.spark.sparkContext.parallelize([0], 1).mapPartitions(rows).toDF("id long")

    def test_a_failed_write_runs_nothing_and_the_next_one_may_have_other_rows(self):
        self.serve("failed", "open('ran', 'ab').write(payload)")
        self.client.batch.set("failed/b", max_failures=7)
        with self.assertRaisesRegex(Exception, "planted failure"):
            self.write(self.failing("failed/b", 5000, 9), "failed/b")
        self.assertEqual(self.client.ls("failed"), [])
        with self.assertRaisesRegex(Exception, "the write of failed/b has failed"):
            self.load("failed/b").collect()
        self.write(numbers(self.spark, 1), "failed/b")
        self.assertEqual(self.client.batch.wait("failed/b", timeout=TIMEOUT)["max_failures"], 7)
        self.assertEqual((self.home / "ran").read_text(), '{"id":0}')

    def test_a_repeated_partition_and_a_repeated_job_add_no_task(self):
        self.write(self.failing("again/b", 5000, 1), "again/b")
        before = self.client.batch.show("again/b")
        self.assertEqual(self.counts("again/b"), (5000, 1, 0))
        self.client.batch.pause("again/b", "by a person")
        self.write(numbers(self.spark, 5000, 3), "again/b")
        self.assertEqual(self.counts("again/b"), (5000, 1, 1))
        self.client.batch.pause("again/b", "Spark has not committed")  # as after a crash in commit
        self.write(numbers(self.spark, 5000), "again/b")
        self.assertEqual(self.counts("again/b"), (5000, 1, 0))
        self.assertEqual(self.client.batch.show("again/b")["last_task"], before["last_task"])

    def test_keys_that_change_in_a_repeated_partition_fail_the_write(self):
        rows = self.failing("moving/b", 5000, 1, lambda id, attempt: id + 10000 * attempt)
        with self.assertRaisesRegex(Exception, "for 5000 rows, and none has run"):
            self.write(rows, "moving/b")
        self.assertEqual(self.client.ls("moving"), [])

    def test_other_rows_need_overwrite(self):
        self.write(numbers(self.spark, 3).selectExpr("id", "'old' as v"), "other/b", payload="v")
        rows = numbers(self.spark, 3).selectExpr("id", "'new' as v")
        with self.assertRaisesRegex(Exception, "other/b has other rows"):
            self.write(rows, "other/b", payload="v")
        self.assertEqual(set(self.payloads("other/b").values()), {b"old"})
        self.write(rows, "other/b", "overwrite", payload="v")
        self.assertEqual(self.payloads("other/b"), dict.fromkeys("012", b"new"))
        self.client.push("merge", "x", after_batch="other/b")
        with self.assertRaisesRegex(Exception, "other tasks depend on it"):
            self.write(rows, "other/b", "overwrite")
        self.assertEqual(len(self.payloads("other/b")), 3)
        self.client.push("other", "x", batch="foreign")
        with self.assertRaisesRegex(Exception, "has tasks that may have run"):
            self.write(rows, "other/foreign")
        self.assertEqual(self.counts("other/foreign"), (1, 0, 0))

    def test_a_batch_whose_tasks_were_deleted_needs_overwrite_and_another_load(self):
        rows = numbers(self.spark, 2)
        self.write(rows, "dropped/b")
        self.client.cancel(batch="dropped/b")
        loaded = [self.load("dropped/b", partial=partial) for partial in (False, True)]
        self.assertEqual([len(results.collect()) for results in loaded], [2, 2])
        self.client.drop(batch="dropped/b", state=None)
        with self.assertRaisesRegex(Exception, "its tasks were deleted"):
            self.write(rows, "dropped/b")
        self.write(rows, "dropped/b", "overwrite")
        self.assertEqual(len(self.payloads("dropped/b")), 2)
        for results in loaded:
            with self.assertRaisesRegex(Exception, "dropped/b was overwritten"):
                results.collect()

    def test_a_stream_is_refused_with_advice(self):
        with self.assertRaisesRegex(Exception, "foreachBatch"):
            self.spark.readStream.format("rate").load().writeStream.format("stint").options(
                key="value", checkpointLocation=str(self.home / "checkpoint")
            ).start("stream/b").awaitTermination(TIMEOUT)

    def test_bad_keys_and_payloads_fail_the_write(self):
        for at, (pattern, key, value) in enumerate((
                ("several rows have the key id = 2,", "if(id = 3, 2, id)", "'x'"),
                ("several rows have the key id = 2,", "if(id = 9, 2, id)", "'x'"),
                ("the key id of a row is null", "nullif(id, 7)", "'x'"),
                ("has more than 512 bytes", "repeat('k', 500 + 2 * int(id))", "'x'"),
                ("id = 7: its payload v is null", "id", "string(nullif(id, 7))"),
                ("id = 7: a payload has at most", "id", "repeat('x', if(id = 7, 68000000, 1))"))):
            rows = numbers(self.spark, 10).selectExpr(f"{key} as id", f"{value} as v")
            with self.subTest(pattern), self.assertRaisesRegex(Exception, pattern):
                self.write(rows, f"bad/{at}", payload="v")
            self.assertEqual(self.counts(f"bad/{at}")[2], 1)

    def test_wrong_options_change_nothing(self):
        rows = numbers(self.spark, 1).selectExpr("id", "1.5 as part", "interval 1 day as span")
        for pattern, path, options in (
                ("as GROUP/NAME, not 'wrong'", "wrong", {}),
                ("no option atempts here, only attempts", "wrong/b", {"atempts": 3}),
                ("must name one of the columns id, part, span, not ID", "wrong/b", {"key": "ID"}),
                ("the key part has the type decimal", "wrong/b", {"key": "part"}),
                ("the column span has the type interval day", "wrong/b", {}),
                ("function or payload", "wrong/b", {"function": "f", "payload": "id"}),
                ("timeout is written as 90s", "wrong/b", {"timeout": "soon"}),
                ("Append. or .Overwrite", "wrong/b", {"mode": "error"})):
            with self.subTest(pattern), self.assertRaisesRegex(Exception, pattern):
                self.write(rows, path, **options)
        self.assertNotIn("wrong", [group["group"] for group in self.client.group.list()])

    def test_columns_become_json(self):
        rows = self.spark.sql("""select date'2026-01-02' as id, 'é' as text, true as flag,
            timestamp'2026-01-02 09:00:00.5' as moment, timestamp_ntz'2026-01-02 09:00' as wall,
            cast(0.00000001 as decimal(20, 10)) as price, x'00ff' as raw, null as nothing,
            array(double('nan'), double('-inf'), 1.5, null) as reals, 9007199254740993 as large,
            named_struct('by', map(date'2026-01-03', array(x'01')), 'n', map(1, 2)) as nested""")
        self.write(rows, "types/b", attempts=3, time_limit="5s")
        self.assertEqual(json.loads(self.payloads("types/b")["2026-01-02"]), {
            "id": "2026-01-02", "text": "é", "flag": True, "wall": "2026-01-02T09:00:00",
            "moment": "2026-01-02T00:00:00.500000+00:00", "price": "0.0000000100", "raw": "AP8=",
            "nothing": None, "reals": ["NaN", "-Infinity", 1.5, None], "large": 9007199254740993,
            "nested": {"by": {"2026-01-03": ["AQ=="]}, "n": {"1": 2}}})
        task, = self.client.ls("types")
        self.assertEqual((task["max_attempts"], task["time_limit"]), (3, 5000))

    def test_a_bulk_function_gets_rows_and_each_has_its_result(self):
        self.write(numbers(self.spark, 200).selectExpr("id", "id % 7 as rest"), "bulk/b",
                   function="divide", attempts=1)
        self.run_python("import stint\napp = stint.App('bulk')\n"
                        "app.bulk(lambda rows: [[row['id'] // row['rest'], len(rows)]"
                        " if row['rest'] else ValueError('zero') for row in rows],"
                        " name='divide', wait='10s')\napp.serve()")
        results = {int(row.key):
                   row.error.splitlines()[0] if row.error else json.loads(row.result)
                   for row in self.load("bulk/b").collect()}
        self.assertEqual(results,
                         {id: [id // (id % 7), 100] if id % 7 else "ValueError: zero"
                          for id in range(200)})

    def test_a_full_group_fails_the_write_and_is_free_again(self):
        self.client.group.set("full", max_tasks=50)
        seconds = 2
        while True:  # a slow machine needs a longer time-out to get to the limit
            with self.assertRaises(Exception) as caught:
                self.write(numbers(self.spark, 200), "full/b", timeout=f"{seconds}s")
            if re.search("max_tasks allows. No task runs before the commit", str(caught.exception)):
                break
            seconds *= 2
            self.assertLess(seconds, TIMEOUT, caught.exception)
        self.assertEqual(self.client.ls("full"), [])

    def test_a_write_whose_batch_is_resumed_fails(self):
        self.client.group.set("resumed", max_tasks=50)
        self.client.batch.set("resumed/b")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            written = pool.submit(self.write, numbers(self.spark, 200), "resumed/b")
            scene.until("rows are pushed", lambda: self.counts("resumed/b")[0] or written.done())
            self.client.batch.resume("resumed/b")
            self.client.group.set("resumed", max_tasks=0)
            self.assertRegex(str(written.exception()), "replaced or resumed during the write")

    def test_no_rows_are_a_complete_batch(self):
        for _ in range(2):
            self.write(numbers(self.spark, 5).where("id < 0"), "empty/b")
        self.assertEqual(self.load("empty/b").collect(), [])
        with self.assertRaisesRegex(Exception, "sealed without tasks"):
            self.write(numbers(self.spark, 5), "empty/b", "overwrite")

    def test_reads_have_odd_keys_binary_results_and_failures(self):
        keys = ["", "a\nb", "100%25", "é\x85", "bad"]
        self.addCleanup(self.end, self.start(
            BIN / "stint-worker", "odd", "--exec",
            r'cat; [ "$STINT_META_SPARK_KEY" != bad ] || { printf "no \377" >&2; exit 65; }'))
        rows = self.spark.createDataFrame([(key, b"\xff" + key.encode()) for key in keys],
                                          "id string, v binary")
        self.write(rows, "odd/b", payload="v")
        got = {row.key: row for row in self.load("odd/b", partitions=50).collect()}
        self.assertEqual({key: (row.state, row.result, row.error) for key, row in got.items()},
                         {**{key: ("done", b"\xff" + key.encode(), None) for key in keys},
                          "bad": ("dead", None, got["bad"].error)})
        self.assertIn("no ", got["bad"].error)
        with self.assertRaisesRegex(Exception, "leave schema.. out"):
            self.spark.read.format("stint").schema("key long").load("odd/b").collect()

    def test_reads_notice_each_missing_result(self):
        tasks = self.client.push_many("gaps", ["x"] * 90, batch="b")
        self.client.cancel(*tasks[:80])
        with self.assertRaisesRegex(Exception, "is not sealed, and 80 of 90 tasks have ended"):
            self.load("gaps/b", wait="10ms").collect()
        self.assertEqual(self.load("gaps/b", wait="0s", partial=True, partitions=9).count(), 80)
        with self.assertRaisesRegex(Exception, "there is no batch gaps/none"):
            self.load("gaps/none").collect()
        for gap in 0, 30, 89:
            tasks = self.client.push_many("gaps", ["x"] * 90, batch=str(gap))
            self.client.batch.seal(f"gaps/{gap}")
            self.client.cancel(*tasks)
            self.client.drop(tasks[gap])
            with self.assertRaisesRegex(Exception, f"at least 1 results of gaps/{gap} are missing"):
                self.load(f"gaps/{gap}", partitions=3).collect()
        rows = self.load("gaps/89", partitions=3, partial=True).select(
            "key", "task", functions.spark_partition_id()).collect()
        self.assertEqual(sorted(map(tuple, rows)),
                         [(None, task, at // 30) for at, task in enumerate(tasks[:89])])

    def test_reads_of_large_results_need_little_memory(self):
        self.serve("large", "return bytes(1 << 20)")
        self.write(numbers(self.spark, 1000), "large/b")  # more than an executor's heap
        sizes = self.load("large/b", partitions=1).selectExpr("sum(length(result))")
        self.assertEqual(sizes.first()[0], 1000 << 20)


class Speculation(scene.Scene):
    """Spark starts a speculative attempt only on another host, so this test makes its calls."""

    def test_attempts_of_a_partition_at_once_and_after_the_commit_push_each_row_once(self):
        schema = types.StructType().add("id", types.LongType())
        rows = pyarrow.table({"id": range(9000)}).to_batches()
        writer = Stint({"path": "twice/b", "key": "id", "timeout": f"{TIMEOUT}s"}).writer(
            schema, False)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            first, second = pool.map(writer.write, [rows, rows])
        self.assertEqual(first, second)
        writer.commit([second])
        with self.assertRaises(stint.Error):
            writer.write(rows)
        writer.abort([])
        batch = self.client.batch.show("twice/b")
        self.assertEqual((batch["pushed"], batch["cancelled"], batch["paused"]), (9000, 0, 0))


class Keys(cluster.Session):

    settings = {"spark.task.maxFailures": "1"}

    @classmethod
    def start_broker(cls):
        subprocess.run("stint -q key init --address tcp://127.0.0.1:5570 && umask 077 &&"
                       " stint -q key new job --push mine > job.key", shell=True, check=True,
                       cwd=cls.home, env={**os.environ, "STINT_KEYS": f"{cls.home}/keys"})
        cls.options = ["--keys", cls.home / "keys", "--listen", "tcp://127.0.0.1:5570"]
        super().start_broker()

    def test_a_key_that_may_only_push_writes_and_reads_but_deletes_nothing(self):
        far = {"broker": "tcp://127.0.0.1:5570", "key_file": f"{self.home}/job.key"}
        self.serve("mine", "return payload")
        rows = numbers(self.spark, 10)
        for _ in range(2):  # the second write repeats the first
            self.write(rows, "mine/b", **far)
        with self.assertRaisesRegex(Exception, "cannot be replaced, so use another name: .*key"):
            self.write(rows, "mine/b", "overwrite", **far)
        self.assertEqual(self.load("mine/b", **far).where("state = 'done'").count(), 10)
        with self.assertRaisesRegex(Exception, "several rows have the key"):
            self.write(rows.union(rows), "mine/twice", **far)
        self.assertEqual(self.client.batch.show("mine/twice")["cancelled"], 10)
        with self.assertRaisesRegex(Exception, "none.key"):
            self.write(rows, "mine/c", key_file=f"{self.home}/none.key")


class Missing(cluster.Session):

    settings = {"spark.task.maxFailures": "1", "spark.executorEnv.PYTHONPATH": "/nowhere"}

    def test_executors_without_the_package_fail_the_write(self):
        with self.assertRaisesRegex(Exception, "No module named 'stint'"):
            self.write(numbers(self.spark, 10), "missing/b")
        batch = self.client.batch.show("missing/b")
        self.assertEqual((batch["pushed"], batch["sealed"]), (0, 0))


class Manual(scene.Scene):

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for text, name in re.findall(r"```python\n(# (\w+\.py)\n.*?)```", PAGE, re.DOTALL):
            (cls.home / name).write_text(text)
        (cls.home / "examples").symlink_to(ROOT / "examples")
        pages = pyarrow.table({"id": range(100), "text": [None] + ["a b " * n for n in range(99)],
                               "language": ["en", "en", "de", "en"] * 25})
        for day in "monday", "tuesday", "friday":
            (cls.home / "pages" / day).mkdir(parents=True)
            for part in 0, 1:
                pyarrow.parquet.write_table(pages.slice(50 * part, 50), row_group_size=7,
                                            where=cls.home / "pages" / day / f"{part}.parquet")
        cls.client.group.set("words", max_attempts=1)

    def start_line(self, line):
        process = self.start("sh", "-c", "exec " + line)
        self.addCleanup(self.end, process)
        return process

    def type_block(self, heading):
        """Runs the commands under a heading, and returns the output of the last one."""
        block = re.search(f"## {heading}\n.*?```sh\n(.*?)```", PAGE, re.DOTALL)[1]
        server, command = block.splitlines()
        self.start_line(server.removesuffix(" &"))
        return self.run_line(command)

    def run_line(self, line, code=0):
        ended = subprocess.run(line, shell=True, cwd=self.home, capture_output=True, text=True,
                               timeout=5 * TIMEOUT)
        self.assertEqual(ended.returncode, code, ended.stdout + ended.stderr[-3000:])
        return ended.stderr if code else ended.stdout

    def check_counts(self, day):
        rows = pyarrow.parquet.read_table(self.home / "counts" / day).sort_by("id").to_pylist()
        self.assertEqual(rows[1:],
                         [{"id": n + 1, "words": 2 * n, "error": None} for n in range(99)])
        self.assertRegex(rows[0]["error"], "^AttributeError")

    def test_the_first_example_and_the_retry_of_its_failed_row(self):
        self.type_block("Write rows and read results")
        self.check_counts("monday")
        retry = re.search("`(stint batch retry .*?)`", PAGE)[1]
        self.run_line(retry.replace("GROUP/NAME", "words/monday"))
        self.assertEqual(self.client.batch.show("words/monday")["retried"], 1)

    def test_a_job_runs_as_a_task(self):
        self.start_line("python3 words.py")
        self.type_block("Spark jobs as tasks")
        self.check_counts("tuesday")

    def test_the_driver_ends_with_its_killed_worker_and_later_attempts_complete_the_job(self):
        """The first attempt is killed in its write, and the second while it waits for results."""
        def kill_worker_when(what, condition):
            worker = self.start_line(line)
            scene.until(what, lambda: condition(self.client.batch.show(path)))
            self.assertEqual(len(cluster.find("^[^ ]*(java|python).*job.py friday")), 2)
            self.end(worker, signal.SIGKILL)
            scene.until("the driver, its helpers and its executors have ended", lambda: not (
                cluster.find(r"job\.py friday|pyspark\.daemon") or cluster.executors()))

        line, path = "stint-worker killed -- spark-submit job.py {}", "words/friday"
        self.client.drop(group="words", state=None)
        self.client.group.set("words", max_tasks=10)
        self.client.batch.set(path)
        task = self.client.push("killed", "friday")
        kill_worker_when("the job writes", lambda batch: batch["pushed"])
        self.client.group.set("words", max_tasks=0)
        kill_worker_when("the job commits", lambda batch: batch["sealed"] and not batch["paused"])
        written = self.client.batch.show(path)
        self.start_line("python3 words.py")
        self.start_line(line)
        self.client.wait(task, timeout=5 * TIMEOUT)
        self.check_counts("friday")
        batch = self.client.batch.show(path)
        self.assertEqual((batch["batch"], batch["pushed"]), (written["batch"], 100))

    def test_row_groups_are_tasks_and_the_refusal_of_parquet_names_the_example(self):
        self.assertEqual(self.type_block("Parquet without Spark"), "75 en\n25 de\n")
        states = collections.Counter(task["state"] for task in self.client.ls("row-groups"))
        self.assertEqual(states, {"done": 16})
        self.assertIn("has no column tongue", self.run_line(
            "python3 examples/parquet/row_groups.py tongue pages/monday/0.parquet", 1))
        for command in "stint map g < FILE", "stint mapreduce --local --map cat --count FILE":
            self.assertIn("examples/parquet/row_groups.py", self.run_line(
                command.replace("FILE", "pages/monday/0.parquet"), 65))


for size in map(int, os.environ.get("ROWS", "100000 1000000").split()):
    globals()[f"Rows{size}"] = type(f"Rows{size}", (Million, cluster.Session), {"rows": size})

if __name__ == "__main__":
    unittest.main()
