"""What the clients in Python tell tests/e2e/e2e_sqs_clients.sh."""
#  SPDX-License-Identifier: MPL-2.0
import itertools
import os
import pathlib
import time

RECORDS = pathlib.Path(os.environ["RECORDS"])


def bodies():
    """Yields ten bodies a second, until the script wants no more."""
    for number in itertools.count(1):
        if (RECORDS / "stop").exists():
            return
        yield f"{number} {os.environ['TEXT']}"
        time.sleep(0.1)


def fails_once(body):
    return int(body.split()[0]) % 5 == 0


def record(name, body):
    with open(RECORDS / name, "a", encoding="utf-8") as file:
        file.write(f"{body}\n")
