"""Stands before the real onnxruntime on Python's path, and observes its sessions.

Each load and each run adds the process's id to a file in $OBSERVED. A run then waits until the
test has created the file "released" there.
"""
#  SPDX-License-Identifier: MPL-2.0
import importlib
import os
import pathlib
import sys
import time

FOLDER = pathlib.Path(os.environ["OBSERVED"])

sys.path.remove(os.path.dirname(__file__))
del sys.modules[__name__]
real = importlib.import_module(__name__)


def note(name: str) -> None:
    with open(FOLDER / name, "a") as file:
        file.write(f"{os.getpid()}\n")


class Observed(real.InferenceSession):
    def __init__(self, *arguments: object) -> None:
        super().__init__(*arguments)
        note("loads")

    def run(self, *arguments: object) -> object:
        note("runs")
        while not (FOLDER / "released").exists():
            time.sleep(0.01)
        return super().run(*arguments)


real.InferenceSession = Observed
