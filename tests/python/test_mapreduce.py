"""stint.mapreduce: its lines, its errors, and a loop that is left early."""
#  SPDX-License-Identifier: MPL-2.0
import doctest
import os
import pathlib
import tempfile
import unittest

import scene
import stint
from scene import TIMEOUT


class Reducing(unittest.TestCase):

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.file = pathlib.Path(folder.name, "play.txt")
        self.file.write_text("to be or\nnot to be\n")
        self.addCleanup(os.environ.__setitem__, "PATH", os.environ["PATH"])
        os.environ["PATH"] = f"{scene.BIN}:{os.environ['PATH']}"

    def test_lines_of_the_result(self):
        words = stint.mapreduce(str(self.file), map="tr ' ' '\\n'", count=True, local=True,
                                timeout=TIMEOUT)
        self.assertEqual(list(words), [b"be\t2", b"not\t1", b"or\t1", b"to\t2"])
        pairs = stint.mapreduce(str(self.file), join=[str(self.file)], separator=" ", local=True,
                                reduce="join {1} {2}", timeout=TIMEOUT)
        self.assertEqual(list(pairs), [b"not to be to be", b"to be or be or"])

    def test_the_example_is_right(self):
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.file.parent)
        examples = doctest.DocTestFinder().find(stint.mapreduce, globs={"stint": stint})
        self.assertEqual(doctest.DocTestRunner(verbose=False).run(examples[0]), (0, 1))

    def test_errors(self):
        with self.assertRaisesRegex(stint.Error, "exit code 3, attempt 2.*: oops"):
            list(stint.mapreduce(str(self.file), map="echo oops >&2; exit 3", attempts=2,
                                 local=True, timeout=TIMEOUT))

    def test_a_loop_that_is_left(self):
        lines = stint.mapreduce(str(self.file), local=True, timeout=TIMEOUT)
        self.assertEqual(next(lines), b"not to be")
        lines.close()


if __name__ == "__main__":
    unittest.main()
