"""The functions of the benchmark as tasks of taskiq, on the streams that its README uses."""
#  SPDX-License-Identifier: MPL-2.0
import os

from taskiq_redis import RedisAsyncResultBackend, RedisStreamBroker

import marks

URL = f"unix://{os.environ['BENCH_REDIS']}"
broker = RedisStreamBroker(URL).with_result_backend(RedisAsyncResultBackend(URL))


@broker.task
async def mark() -> None:
    marks.mark()


@broker.task
async def echo(number: int) -> int:
    return number
