"""The example of the page on models, in the pool that the page starts."""
#  SPDX-License-Identifier: MPL-2.0
import os
import pathlib
import re
import shlex
import signal
import subprocess
import sys
import unittest

import numpy

import embed
import scene
from scene import TIMEOUT, until

HERE = pathlib.Path(__file__).resolve().parent
PAGE = (HERE.parents[2] / "common" / "docs" / "models.md").read_text()
EXAMPLE = pathlib.Path(embed.__file__)
CALLS = [[f"The cat sleeps for {hours} hours.", f"A kitten takes {hours} naps.",
          f"Interest rates rose by {hours} percent." * hours] for hours in range(1, 25)]


class Pool(scene.Scene):

    def observed(self, name: str) -> list[int]:
        """Returns the id of the process for each of the loads or runs so far."""
        file = self.home / name
        return list(map(int, file.read_text().split())) if file.exists() else []

    def connected(self) -> set[str]:
        """Returns the names of the workers, without the pool's supervisor."""
        return {worker["name"] for worker in self.workers("embed") if not worker.get("pool")}

    def start_pool(self) -> subprocess.Popen[bytes]:
        command = shlex.split(re.search("^stint-worker .*", PAGE, re.M)[0])
        path = os.pathsep.join([str(HERE / "observer"), os.environ["PYTHONPATH"]])
        pool = subprocess.Popen([*command, "--idle", "2s"], cwd=EXAMPLE.parent,
                                env={**os.environ, "PYTHONPATH": path, "OBSERVED": str(self.home)})
        self.addCleanup(self.end, pool)
        self.addCleanup((self.home / "released").touch)
        until("the pool is there", self.client.worker.list)
        return pool

    def test_the_page_shows_the_example(self) -> None:
        shown = re.search("```python\n(.*?)```", PAGE, re.S)[1]
        self.assertEqual(shown, EXAMPLE.read_text().partition("MPL-2.0\n")[2])

    def test_a_caller_loads_no_library_of_the_model(self) -> None:
        source = "import embed, sys; sys.exit('onnxruntime' in sys.modules)"
        subprocess.run([sys.executable, "-c", source], cwd=EXAMPLE.parent, check=True)

    def test_texts_of_single_tasks_share_a_pass(self) -> None:
        (self.home / "released").touch()
        self.addCleanup(embed.app.close)
        before, texts = len(self.observed("runs")), sum(CALLS, [])
        handles = embed.embed_one.push_many([text] for text in texts)
        self.start_pool()
        vectors = [handle.wait(timeout=TIMEOUT) for handle in handles]
        self.assertLess(len(self.observed("runs")) - before, len(texts))
        embed.load()
        numpy.testing.assert_allclose(vectors, embed.embed(texts), rtol=0, atol=1e-5)

    def test_a_pool_grows_survives_a_killed_process_and_shrinks(self) -> None:
        #  With this goal each task asks for a slot
        subprocess.run([*scene.STINT, "-q", "group", "set", "embed", "goal=1ms"], check=True)
        self.addCleanup(embed.app.close)
        pool = self.start_pool()
        self.assertEqual((self.connected(), self.observed("loads")), (set(), []))

        handles = embed.embed.push_many([texts] for texts in CALLS)
        until("three processes are in a task", lambda: len(self.observed("runs")) == 3)
        workers = self.connected()
        self.assertEqual(len(workers), 3)
        os.kill(self.observed("runs")[0], signal.SIGKILL)
        until("a fourth process is in a task", lambda: len(self.observed("runs")) == 4)
        self.assertEqual(self.connected(), workers)

        (self.home / "released").touch()
        vectors = numpy.array([handle.wait(timeout=TIMEOUT) for handle in handles])
        until("the pool is empty", lambda: not self.connected())
        loads, runs = self.observed("loads"), self.observed("runs")
        until("its processes have ended",
              lambda: not any(os.path.exists(f"/proc/{process}") for process in loads))
        self.assertEqual(self.end(pool), 0)
        self.assertEqual(len(loads), 4)
        self.assertCountEqual(loads, set(runs))
        self.assertEqual(len(runs), len(CALLS) + 1)

        embed.load()
        self.assertEqual(vectors.shape, (len(CALLS), 3, 384))
        numpy.testing.assert_allclose(vectors, list(map(embed.embed, CALLS)), rtol=0, atol=1e-6)
        for cat, kitten, interest in vectors:
            self.assertAlmostEqual(cat @ cat, 1, places=5)
            self.assertGreater(cat @ kitten, cat @ interest)


if __name__ == "__main__":
    unittest.main()
