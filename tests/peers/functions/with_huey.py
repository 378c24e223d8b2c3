"""The functions of the benchmark as tasks of Huey."""
#  SPDX-License-Identifier: MPL-2.0
import os

import huey

import marks

app = huey.RedisHuey("bench", url=f"unix://{os.environ['BENCH_REDIS']}")
mark = app.task()(marks.mark)


@app.task()
def echo(number: int) -> int:
    return number
