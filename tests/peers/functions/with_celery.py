"""The functions of the benchmark as an app of Celery."""
#  SPDX-License-Identifier: MPL-2.0
import os

import celery

import marks

URL = f"redis+socket://{os.environ['BENCH_REDIS']}"
app = celery.Celery("bench", broker=URL, backend=URL)
mark = app.task(marks.mark)


@app.task
def echo(number: int) -> int:
    return number
