"""Sends or serves with boto3 for tests/e2e/e2e_gateways.sh: gateways_boto3.py send|serve"""
#  SPDX-License-Identifier: MPL-2.0
import concurrent.futures
import itertools
import os
import pathlib
import random
import sys
import time
import uuid

import boto3
import botocore.config
import botocore.exceptions

RECORDS = pathlib.Path(os.environ["RECORDS"])
ROLE = sys.argv[1]

#  Without retries, each record describes one request
sqs = boto3.client("sqs", endpoint_url=os.environ["SQS"], config=botocore.config.Config(
    retries={"max_attempts": 0}, read_timeout=int(os.environ["TEST_TIMEOUT"])))


def now():
    return time.time_ns() // 1000000


def is_told(order):
    return (RECORDS / order).exists()


def call(action, **parameters):
    """Returns the first fields of a call's records, its outcome and its answer."""
    sent, outcome, answer = now(), "ok", {}
    try:
        answer = action(**parameters)
    except botocore.exceptions.ClientError as error:
        print(error, flush=True)
        status = error.response["ResponseMetadata"]["HTTPStatusCode"]
        outcome = "refused" if status < 500 else "unknown"
    except botocore.exceptions.HTTPClientError:
        outcome = "unknown"
    start = f"{uuid.uuid4().hex[:12]} {sent} {now()}"
    if outcome != "ok":
        time.sleep(0.1)
    return start, outcome, answer


def record(*fields):
    with open(RECORDS / "boto3.calls", "a") as file:
        file.write(" ".join(map(str, fields)) + "\n")


def call_batch(verb, action, queue, entries):
    """Makes and records a call with several entries. Returns true if no outcome is unknown."""
    start, outcome, answer = call(action, QueueUrl=queue, Entries=[
        dict(entry, Id=str(at)) for at, entry in enumerate(entries)])
    outcomes = [outcome] * len(entries)
    for failure in answer.get("Failed", []):
        print(failure, flush=True)
        outcomes[int(failure["Id"])] = "refused" if failure["SenderFault"] else "unknown"
    for entry, outcome in zip(entries, outcomes):
        record(start, verb, outcome, *(entry.get(name, "-") for name in
                                       ("MessageBody", "ReceiptHandle", "VisibilityTimeout")))
    return "unknown" not in outcomes


def send(queue):
    """Sends batches of ten. Only a FIFO queue can recognize a batch that is repeated."""
    for batch in itertools.takewhile(lambda _: not is_told("drain"), itertools.count()):
        if queue.endswith(".fifo"):
            group, first = f"boto3-{batch // 3}", batch % 3 * 10
            entries = [{"MessageBody": f"fifo/{group}/{number}", "MessageGroupId": group}
                       for number in range(first, first + 10)]
            while not call_batch("send", sqs.send_message_batch, queue, entries):
                pass
        else:
            call_batch("send", sqs.send_message_batch, queue,
                       [{"MessageBody": f"boto3/{batch}/{number}"} for number in range(10)])
        time.sleep(0.7)


def receive(queue, seconds):
    """Returns the receipts of up to ten messages."""
    start, outcome, answer = call(sqs.receive_message, QueueUrl=queue, MaxNumberOfMessages=10,
                                  WaitTimeSeconds=1, VisibilityTimeout=seconds)
    if outcome != "ok":
        record(start, "receive", outcome, "-", "-", seconds)
    messages = answer.get("Messages", [])
    for message in messages:
        record(start, "receive", "ok", message["Body"], message["ReceiptHandle"], seconds)
    return [{"ReceiptHandle": message["ReceiptHandle"]} for message in messages]


def serve(queue, chance):
    """Extends the time-out of some batches, and abandons the last messages of some."""
    while not is_told("stop"):
        seconds = chance.choice((3, 8))
        receipts = receive(queue, seconds)
        while receipts and not is_told("drain") and chance.random() < 0.4:
            time.sleep(chance.uniform(0, 2))
            call_batch("extend", sqs.change_message_visibility_batch, queue,
                       [dict(receipt, VisibilityTimeout=seconds) for receipt in receipts])
        if receipts and not is_told("drain") and chance.random() < 0.2:
            del receipts[chance.randrange(len(receipts)):]
        while receipts and not call_batch("delete", sqs.delete_message_batch, queue, receipts):
            pass


def run(number):
    queue = f"{os.environ['SQS']}/000000000000/{('jobs', 'jobs.fifo')[number % 2]}"
    try:
        if ROLE == "send":
            send(queue)
        else:
            serve(queue, random.Random(f"{os.environ['SEED']} {number}"))
    except Exception:
        sys.excepthook(*sys.exc_info())
        os._exit(1)  # the other threads would go on


with concurrent.futures.ThreadPoolExecutor(6) as pool:
    pool.map(run, range({"send": 2, "serve": 6}[ROLE]))
