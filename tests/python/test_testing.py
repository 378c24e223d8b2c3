"""Tests the private broker of stint.testing."""
#  SPDX-License-Identifier: MPL-2.0
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

import scene
import stint
from scene import TIMEOUT
from stint.testing import private_broker

HOLD = """import os, stint.testing, sys
with stint.testing.private_broker() as endpoint:
    if "fork" in sys.argv and os.fork() == 0:
        sys.stdin.read()
        os._exit(0)
    if "exit" in sys.argv:
        if os.fork() == 0:
            sys.exit()
        os.wait()
    print(endpoint, flush=True)
    sys.stdin.read()
"""


def is_left(endpoint):
    """Tells whether the folder of a broker, or a process that names it, still exists."""
    folder = os.path.dirname(endpoint.removeprefix("ipc://"))
    lines = subprocess.run("cat /proc/[0-9]*/cmdline", shell=True, capture_output=True).stdout
    return os.path.exists(folder) or folder.encode() in lines


class PrivateBroker(unittest.TestCase):

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="stint-python-")
        self.addCleanup(folder.cleanup)
        self.home = pathlib.Path(folder.name)
        variables = mock.patch.dict(os.environ, PATH=f"{scene.BIN}:{os.environ['PATH']}",
                                    STINT_BROKER=f"ipc://{self.home}/none.sock")
        variables.start()
        self.addCleanup(variables.stop)

    def hold(self, *words):
        """Starts a process that has a private broker, and returns it with the endpoint."""
        process = subprocess.Popen([sys.executable, "-c", HOLD, *words], cwd=self.home, text=True,
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.addCleanup(process.communicate, timeout=TIMEOUT)
        endpoint = process.stdout.readline().strip()
        self.assertTrue(endpoint and is_left(endpoint))
        return process, endpoint

    def test_each_broker_is_empty_and_leaves_nothing(self):
        os.environ["STINT_KEY_FILE"] = str(self.home / "production.key")
        before = dict(os.environ)
        with private_broker() as outer, stint.Client(timeout=TIMEOUT) as client:
            client.push("mail", "a")
            with private_broker() as inner, stint.Client(timeout=TIMEOUT) as other:
                other.push("mail", "b")
                self.assertEqual(len(other.ls("mail")), 1)
            self.assertEqual(os.environ["STINT_BROKER"], outer)
        self.assertEqual(dict(os.environ), before)
        scene.until("nothing is left", lambda: not is_left(outer) and not is_left(inner))

    def test_the_broker_ends_with_a_killed_process(self):
        process, endpoint = self.hold()
        process.kill()
        scene.until("nothing is left", lambda: not is_left(endpoint))

    def test_a_forked_child_does_not_keep_the_broker_alive(self):
        process, endpoint = self.hold("fork")
        process.kill()
        scene.until("nothing is left", lambda: not is_left(endpoint))

    def test_the_exit_of_a_forked_child_leaves_the_broker_running(self):
        _, endpoint = self.hold("exit")
        with stint.Client(endpoint, timeout=TIMEOUT) as client:
            self.assertEqual(client.push("idle", "x"), 1)

    def test_a_wrong_flag_is_reported(self):
        with self.assertRaisesRegex(RuntimeError, "(?s)exit code [0-9]+: .*--colour"):
            with private_broker("--colour"):
                pass

    def test_a_missing_program_differs_from_one_for_another_system(self):
        os.environ["PATH"] = str(self.home)
        with self.assertRaisesRegex(FileNotFoundError, "neither in this environment nor in"):
            with private_broker():
                pass
        #  A missing interpreter gives the same error as a missing C library
        (self.home / "stint-broker").write_text("#!/lib/none\n")
        (self.home / "stint-broker").chmod(0o755)
        with self.assertRaisesRegex(RuntimeError, "cannot run on this machine.*glibc"):
            with private_broker():
                pass

    def test_the_broker_of_the_wheel_precedes_one_in_the_path(self):
        (self.home / "stint-broker").symlink_to(shutil.which("false"))
        os.environ["PATH"] = f"{self.home}:{os.environ['PATH']}"
        for prefix, packages in (("target", "."), ("prefix", "lib/python3/site-packages")):
            with self.subTest(prefix):
                tree = self.home / prefix
                shutil.copytree(os.path.dirname(stint.__file__), tree / packages / "stint")
                (tree / "libexec" / "stint").mkdir(parents=True)
                (tree / "bin").symlink_to(scene.BIN)
                os.environ["PYTHONPATH"] = str(tree / packages)
                self.hold()


if __name__ == "__main__":
    unittest.main()
