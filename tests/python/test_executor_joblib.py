"""The backend of stint for joblib."""
#  SPDX-License-Identifier: MPL-2.0
import multiprocessing
import operator
import os
import signal
import sys
import time
import unittest

import scene
from scene import TIMEOUT

try:
    import joblib
    import stint.joblib  # noqa: F401  registers the backend
except ImportError:
    joblib = None


@unittest.skipUnless(joblib, "joblib is not installed")
class Joblib(scene.Scene):

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        worker = cls.start(sys.executable, "-m", "stint.functions", "numbers", "--slots", 3)
        cls.addClassCleanup(lambda: cls.end(worker, signal.SIGKILL))
        scene.until("there is a worker", lambda: cls.workers(cls, "numbers"))

    def test_results_are_in_order(self):
        calls = (joblib.delayed(pow)(number, 2) for number in range(300))
        with joblib.parallel_backend("stint", group="numbers"):
            results = joblib.Parallel(timeout=TIMEOUT)(calls)
        self.assertEqual(results, [number ** 2 for number in range(300)])

    def test_an_exception_ends_the_remaining_calls(self):
        calls = (joblib.delayed(operator.truediv)(1, 5 - number) for number in range(200))
        with joblib.parallel_backend("stint", group="numbers"):
            self.assertRaises(ZeroDivisionError, joblib.Parallel(timeout=TIMEOUT), calls)
            self.assertEqual(joblib.Parallel(timeout=TIMEOUT)([joblib.delayed(abs)(-1)]), [1])
        scene.until("all tasks have ended", lambda: not self.client.ls("numbers"))

    def test_a_function_cannot_interrupt_or_end_its_caller(self):
        for kind, call in ((KeyboardInterrupt, joblib.delayed(signal.default_int_handler)(2, None)),
                           (SystemExit, joblib.delayed(sys.exit)(0))):
            with joblib.parallel_backend("stint", group="numbers", n_jobs=2):
                with self.assertRaises(BaseException) as caught:
                    joblib.Parallel(timeout=TIMEOUT)([call, call])
            self.assertIsInstance(caught.exception, Exception)
            self.assertIsInstance(caught.exception.__cause__, kind)

    def test_a_time_out_raises_what_other_backends_raise(self):
        sleep = joblib.delayed(time.sleep)
        with joblib.parallel_backend("stint", group="numbers", n_jobs=2):
            parallel = joblib.Parallel(timeout=0.1)
            self.assertRaises(multiprocessing.TimeoutError, parallel, [sleep(3600), sleep(3600)])

    def test_the_number_of_jobs_means_what_it_means_elsewhere(self):
        with joblib.parallel_backend("stint", group="numbers"):
            #  A slot whose call was just stopped does not count
            scene.until("all slots are free", lambda: joblib.effective_n_jobs(-1) == 3)
            self.assertEqual([joblib.effective_n_jobs(count) for count in (-2, 5)], [2, 5])
            self.assertEqual(joblib.Parallel(n_jobs=1)([joblib.delayed(os.getpid)()]),
                             [os.getpid()])

    def test_large_results_are_not_sent_together(self):
        with joblib.parallel_backend("stint", group="numbers") as (backend, _):
            joblib.Parallel(timeout=TIMEOUT)(joblib.delayed(bytes)(5 << 20) for _ in range(3))
            backend._effective_batch_size = 64  # as after many short calls
            self.assertEqual(backend.compute_batch_size(), 1)


if __name__ == "__main__":
    unittest.main()
