//  Tests of launch_line: which launch commands become the worker
//  SPDX-License-Identifier: MPL-2.0

#include "worker/pool/launch_line.h"
#include <criterion/criterion.h>
#include <stdlib.h>

Test (launch_line, exec_of_a_program_for_workers_is_the_worker)
{
    static const char *const lines [] = {"exec python3 -m stint jobs:app",
                                         " exec\t/usr/bin/python3.13t w.py >> log 2>&1",
                                         "exec \"$VENV/bin/python\" manage.py stint_worker",
                                         "exec '/opt/my tools/node' worker.mjs",
                                         "exec node_modules/.bin/stint-node jobs.mjs",
                                         "exec stint-worker g --exec cat",
                                         "exec /proc/self/exe"};
    setenv ("VENV", "/opt/venv", 1);
    for (size_t at = 0; at < sizeof lines / sizeof lines [0]; at++)
        cr_expect (launch_line_is_worker (lines [at]), "%s", lines [at]);
}

Test (launch_line, any_other_command_may_start_its_worker_elsewhere)
{
    static const char *const lines [] = {"python3 submit.py",
                                         "exec sbatch job.sh",
                                         "exec srun python3 w.py",
                                         "exec ssh alpha python3 w.py",
                                         "exec docker run -e STINT_POOL_WORKER python",
                                         "exec sh launch.sh",
                                         "exec ./python-on-slurm",
                                         "exec python3 submit.py \"$STINT_LAUNCH\"",
                                         "exec python3 w.py 2>&1 | logger",
                                         "exec python3 w.py &",
                                         "exec $(echo python3) w.py",
                                         "exec 'python3",
                                         "exec /",
                                         "exec ",
                                         "exec",
                                         "execute python3"};
    for (size_t at = 0; at < sizeof lines / sizeof lines [0]; at++)
        cr_expect_not (launch_line_is_worker (lines [at]), "%s", lines [at]);
}
