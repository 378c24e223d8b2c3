"""The functions of the benchmark as actors of Dramatiq."""
#  SPDX-License-Identifier: MPL-2.0
import os

import dramatiq
from dramatiq.brokers.redis import RedisBroker
from dramatiq.results import Results
from dramatiq.results.backends import RedisBackend

import marks

URL = f"unix://{os.environ['BENCH_REDIS']}"
broker = RedisBroker(url=URL)
broker.add_middleware(Results(backend=RedisBackend(url=URL)))
dramatiq.set_broker(broker)
mark = dramatiq.actor(marks.mark)


@dramatiq.actor(store_results=True)
def echo(number: int) -> int:
    return number
