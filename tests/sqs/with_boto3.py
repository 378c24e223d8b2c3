"""boto3 with its resources, for tests/e2e/e2e_sqs_clients.sh. Errors end the program."""
#  SPDX-License-Identifier: MPL-2.0
import os
import sys

import boto3

from records import bodies, fails_once, record

queue = boto3.resource("sqs", endpoint_url=os.environ["SQS"]).create_queue(
    QueueName="boto3", Attributes={"VisibilityTimeout": "3"})


def attributes(body):
    return {"copy": {"DataType": "Binary", "BinaryValue": b"\0\xff" + body.encode()}}


def send():
    for body in bodies():
        queue.send_message(MessageBody=body, MessageAttributes=attributes(body))
        record("boto3.accepted", body)


def serve():
    while True:
        for message in queue.receive_messages(MaxNumberOfMessages=10, WaitTimeSeconds=20,
                                              AttributeNames=["All"],
                                              MessageAttributeNames=["All"]):
            assert message.message_attributes == attributes(message.body)
            if fails_once(message.body) and message.attributes["ApproximateReceiveCount"] == "1":
                continue  # the message returns after its visibility time-out
            record("boto3.handled", message.body)
            message.delete()


{"send": send, "serve": serve}[sys.argv[1]]()
