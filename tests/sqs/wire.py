"""Calls of SQS in both of its protocols, without a client that forgives errors of form."""
#  SPDX-License-Identifier: MPL-2.0
#
#  Requests and answers have the form of the JSON protocol. For the query protocol, a request
#  is written as the examples of the API reference write it: to the path of the queue, without
#  a version, and without a number for a single tag or attribute of a queue.
import http.client
import json
import os
import re
import time
import unittest
import urllib.parse
import xml.etree.ElementTree

import botocore.auth
import botocore.awsrequest
import botocore.credentials

SQS = os.environ["SQS"]
PATIENCE = int(os.environ["TEST_TIMEOUT"])
SPACE = "{http://queue.amazonaws.com/doc/2012-11-05/}"

#  The names that the query protocol has for the entries of lists and maps
LISTS = {"AttributeNames": "AttributeName", "MessageAttributeNames": "MessageAttributeName",
         "MessageSystemAttributeNames": "MessageSystemAttributeName", "TagKeys": "TagKey",
         "Entries": "{}RequestEntry", "Successful": "{}ResultEntry", "Results": "{}ResultEntry",
         "Failed": "BatchResultErrorEntry", "Messages": "Message", "QueueUrls": "QueueUrl",
         "queueUrls": "QueueUrl"}
MAPS = {"Attributes": ("Attribute", "Name"), "MessageAttributes": ("MessageAttribute", "Name"),
        "MessageSystemAttributes": ("MessageSystemAttribute", "Name"), "Tags": ("Tag", "Key"),
        "tags": ("Tag", "Key")}


class Like:
    """Equals each text that matches a pattern."""

    def __init__(self, pattern):
        self.pattern = pattern

    def __eq__(self, text):
        return isinstance(text, str) and bool(re.fullmatch(self.pattern, text))

    def __repr__(self):
        return f"Like({self.pattern!r})"


class Near:
    """Equals a time of the last ten minutes, as a number or a text, in units of a second."""

    def __init__(self, units):
        self.units = units

    def __eq__(self, value):
        return -1 < time.time() - int(value) / self.units < 600


SOME = Like(".+")
UUID = Like("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
SECONDS, MILLISECONDS = Near(1), Near(1000)


class Refused(Exception):
    """An answer with the status 400. The arguments are the code and the message."""


def post(path, headers, body):
    request = botocore.awsrequest.AWSRequest("POST", SQS + path, headers, body.encode())
    key = botocore.credentials.Credentials(os.environ["AWS_ACCESS_KEY_ID"],
                                           os.environ["AWS_SECRET_ACCESS_KEY"])
    botocore.auth.SigV4Auth(key, "sqs", "us-east-1").add_auth(request)
    connection = http.client.HTTPConnection(urllib.parse.urlsplit(SQS).netloc, timeout=PATIENCE)
    try:
        connection.request("POST", path, request.data, dict(request.headers))
        answer = connection.getresponse()
        body = answer.read()
    finally:
        connection.close()
    assert answer.status in (200, 400), (answer.status, body)
    return answer, body


def call_json(action, **parameters):
    kind = "application/x-amz-json-1.0"
    answer, body = post("/", {"X-Amz-Target": f"AmazonSQS.{action}", "Content-Type": kind},
                        json.dumps(parameters))
    assert answer.headers["Content-Type"] == kind and answer.headers["x-amzn-RequestId"]
    value = json.loads(body or "{}")
    if answer.status == 400:
        raise Refused(answer.headers["x-amzn-query-error"].split(";")[0], value["message"])
    return value


def form(action, prefix, value):
    """Yields the fields of the query protocol for a value."""
    if not isinstance(value, dict):
        yield prefix[:-1], value
        return
    for name, member in value.items():
        if member == []:  # as botocore writes it
            yield prefix + name, ""
            continue
        if name in MAPS:
            name, key = MAPS[name]
            member = [{key: first, "Value": second} for first, second in member.items()]
        elif name in LISTS:
            name = LISTS[name].format(action)
        else:
            yield from form(action, f"{prefix}{name}.", member)
            continue
        bare = len(member) == 1 and name in ("Attribute", "AttributeName", "Tag", "TagKey")
        for number, entry in enumerate(member, 1):
            yield from form(action, f"{prefix}{name}." + ("" if bare else f"{number}."), entry)


def read(action, element):
    """Returns an element of XML in the form of the JSON protocol."""
    if len(element) == 0:
        return element.text or ""
    lists = {LISTS[name].format(action): name for name in ("Failed", "Messages", "Successful")}
    lists.update({"ListQueues": {"QueueUrl": "QueueUrls"},
                  "ListDeadLetterSourceQueues": {"QueueUrl": "queueUrls"},
                  "ListMessageMoveTasks": {f"{action}ResultEntry": "Results"}}.get(action, {}))
    value = {}
    for child in element:
        assert child.tag.startswith(SPACE), child.tag
        name, member = child.tag[len(SPACE):], read(action, child)
        if name in lists:
            value.setdefault(lists[name], []).append(member)
        elif f"{name}s" in MAPS:
            value.setdefault(f"{name}s", {})[member[MAPS[f"{name}s"][1]]] = member["Value"]
        else:
            assert name not in value, f"{name} twice"
            value[name] = member
    return value


def call_query(action, QueueUrl="/", **parameters):
    fields = [("Action", action), *form(action, "", parameters)]
    answer, body = post(urllib.parse.urlsplit(QueueUrl).path,
                        {"Content-Type": "application/x-www-form-urlencoded"},
                        urllib.parse.urlencode(fields))
    root = xml.etree.ElementTree.fromstring(body)
    if answer.status == 400:
        raise Refused(root.findtext("{*}Error/{*}Code"), root.findtext("{*}Error/{*}Message"))
    assert root.tag == f"{SPACE}{action}Response", body
    value = read(action, root)
    assert value.pop("ResponseMetadata") == {"RequestId": SOME}, body
    result = value.pop(f"{action}Result", None) or {}
    assert not value, body
    #  XML cannot show an empty list.
    empty = {"Failed": [], "Successful": []} if action.endswith("Batch") else {}
    return {**empty, **result}


class Calls:
    """A base of tests, each of which has a new queue."""

    maxDiff = None

    def setUp(self):
        self.name = self.unique("queue")
        self.url = self.create(self.name)

    def unique(self, word):
        return f"{word}-{os.urandom(6).hex()}"

    def create(self, name, **attributes):
        return self.call("CreateQueue", QueueName=name, Attributes=attributes)["QueueUrl"]

    def ask(self, action, **parameters):
        """Calls an action for the test's queue, whose URL the examples end with a slash."""
        return self.call(action, QueueUrl=f"{self.url}/", **parameters)

    def attribute(self, name, url=None):
        answer = self.call("GetQueueAttributes", QueueUrl=url or self.url, AttributeNames=[name])
        return answer["Attributes"][name]

    def receive(self, count, **parameters):
        """Waits for some messages, and returns them."""
        messages = []
        while len(messages) < count:
            messages += self.ask("ReceiveMessage", WaitTimeSeconds=20, **parameters,
                                 MaxNumberOfMessages=min(10, count - len(messages)))["Messages"]
        return messages

    def set_dead_letters(self, count):
        """Gives the test's queue a queue for dead letters, and returns its URL and its ARN."""
        url = self.create(self.unique("dead"))
        arn = self.attribute("QueueArn", url)
        policy = json.dumps({"maxReceiveCount": count, "deadLetterTargetArn": arn})
        self.assertEqual(self.ask("SetQueueAttributes", Attributes={"RedrivePolicy": policy}), {})
        return url, arn

    def make_dead_letter(self, url):
        """Receives the only message too often, so that it moves to the queue with this URL."""
        self.receive(1, VisibilityTimeout=0)
        self.expect_soon(lambda: (self.ask("ReceiveMessage"),
                                  self.attribute("ApproximateNumberOfMessages", url)), ({}, "1"))

    def expect_counts(self, ready, hidden, delayed, url=None):
        names = [f"ApproximateNumberOfMessages{end}" for end in ("", "NotVisible", "Delayed")]
        self.expect_soon(lambda: [int(self.attribute(name, url)) for name in names],
                         [ready, hidden, delayed])

    def expect_soon(self, ask, wanted):
        until = time.monotonic() + PATIENCE
        while (got := ask()) != wanted:
            self.assertLess(time.monotonic(), until, f"{got} instead of {wanted}")
            time.sleep(0.02)


def in_both_protocols(tests):
    """Returns two classes of unittest for a class of tests."""
    return [type(name, (tests, unittest.TestCase),
                 {"call": staticmethod(call), "__module__": tests.__module__})
            for name, call in (("Json", call_json), ("Query", call_query))]
