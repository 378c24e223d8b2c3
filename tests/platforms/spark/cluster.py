"""A broker and a session of Spark for each class of tests, and the processes of the cluster."""
#  SPDX-License-Identifier: MPL-2.0
import contextlib
import os
import pathlib
import signal
import subprocess
import unittest.mock

from pyspark import SparkContext
from pyspark.sql import SparkSession

import scene
from scene import TIMEOUT
from stint.spark import Stint


def find(pattern):
    """Returns the processes whose command line matches; the namespace has only ours."""
    found = subprocess.run(["pgrep", "-f", pattern], capture_output=True, text=True)
    return list(map(int, found.stdout.split()))


def executors():
    return find("CoarseGrainedExecutorBackend")


def peak(pid):
    """Returns the peak resident memory of a process in MiB, or 0 if it has ended."""
    with contextlib.suppress(OSError, IndexError):
        return int(pathlib.Path(f"/proc/{pid}/status").read_text().split("VmHWM:")[1].split()[0]
                   ) >> 10
    return 0


class Session(scene.Scene):
    """The JVM of the driver is new for each class, because it inherits $STINT_BROKER."""

    settings = {}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        builder = SparkSession.builder.config(map={"spark.log.level": "OFF", **cls.settings})
        with unittest.mock.patch.dict(os.environ, PYSPARK_SUBMIT_ARGS="pyspark-shell"):
            cls.spark = builder.getOrCreate()
        cls.addClassCleanup(cls.stop_spark)
        cls.spark.dataSource.register(Stint)
        status = cls.spark.sparkContext._jsc.sc().statusTracker()
        scene.until("two executors have joined the driver",
                    lambda: len(status.getExecutorInfos()) == 3)

    @classmethod
    def stop_spark(cls):
        cls.spark.stop()
        gateway, SparkContext._gateway, SparkContext._jvm = SparkContext._gateway, None, None
        gateway.shutdown()
        cls.end(gateway.proc, signal.SIGKILL)
        gateway.proc.stdin.close()
        scene.until("the executors have ended", lambda: not executors())

    def write(self, rows, path, mode="append", **options):
        #  Spark finds the data source through the active session, which another thread lacks
        self.spark._jvm.SparkSession.setActiveSession(self.spark._jsparkSession)
        options = {"key": "id", "timeout": f"{TIMEOUT}s", **options}
        rows.write.format("stint").options(**options).mode(mode).save(path)

    def load(self, path, **options):
        options = {"wait": f"{TIMEOUT}s", "timeout": f"{TIMEOUT}s", **options}
        return self.spark.read.format("stint").options(**options).load(path)
