"""The examples that the command line of AWS has for SQS, read from its installed help."""
#  SPDX-License-Identifier: MPL-2.0
#
#  Each example is typed with the door's addresses and with real receipt handles, after the
#  queues and messages that it assumes are made. The output must be the documented one, but for
#  identifiers and times.
import base64
import hashlib
import json
import pathlib
import re
import shlex
import subprocess
import tempfile
import textwrap
import unittest

from wire import MILLISECONDS, PATIENCE, SECONDS, SOME, SQS, UUID, Like, call_json

EXAMPLES = pathlib.Path("/usr/lib/python3/dist-packages/awscli/examples/sqs")
#  Keys have the rights. The moves of messages are in test_reference.py.
LEFT_OUT = re.compile("permission|move-task")
QUEUE_URL = r"https://[a-z0-9.-]+amazonaws\.com/\w+/(\w+)"
HANDLE = r"AQEB\w+\.\.\.\w+=="
BINARY = r'(?<="BinaryValue": ")[^"]*'
OWN = {"MessageId": UUID, "ReceiptHandle": SOME, "SenderId": SOME, "CreatedTimestamp": SECONDS,
       "LastModifiedTimestamp": SECONDS, "SentTimestamp": MILLISECONDS,
       "ApproximateFirstReceiveTimestamp": MILLISECONDS}


def examples(text):
    """Yields the command, the input files and the output of each example in a page."""
    blocks = re.findall(r"([^\n]*)::[ \t]*\n((?:[ \t]+[^\n]*\n|\n)+)", text + "\n")
    found = []
    for title, block in blocks:
        block = textwrap.dedent(block).strip()
        if block.startswith("aws "):
            found.append({"command": block.replace("\\\n", ""), "files": {}, "output": {}})
        elif name := re.search(r"[\w-]+\.json", title):
            found[-1]["files"][name[0]] = block
        elif block.startswith("{"):
            found[-1]["output"] = json.loads(block)
    return found


def encode(match):
    """Encodes a binary value twice: the documented digest is that of its text in base64."""
    return base64.b64encode(base64.b64encode(match[0].encode())).decode()


class CommandLine(unittest.TestCase):
    maxDiff = None

    def create(self, name, **attributes):
        return call_json("CreateQueue", QueueName=name, Attributes=attributes)["QueueUrl"]

    def localize(self, text):
        """Replaces the URLs and ARNs of a text by those of the door, and creates their queues."""
        def arn(match):
            return call_json("GetQueueAttributes", QueueUrl=self.create(match[1]),
                             AttributeNames=["QueueArn"])["Attributes"]["QueueArn"]

        text = re.sub(QUEUE_URL, lambda match: self.create(match[1]), text)
        return re.sub(r"arn:aws:sqs:[\w-]+:\w+:(\w+)", arn, text)

    def receive(self, url, timeout):
        return call_json("ReceiveMessage", QueueUrl=url, WaitTimeSeconds=20,
                         VisibilityTimeout=timeout)["Messages"][0]["ReceiptHandle"]

    def new_handle(self, _):
        url = self.create("MyQueue")
        call_json("SendMessage", QueueUrl=url, MessageBody="held")
        return self.receive(url, 600)

    def prepare(self, page, url, output):
        """Brings about the state that the output of an example shows."""
        def change(url, attributes):
            call_json("SetQueueAttributes", QueueUrl=url, Attributes=attributes)

        if page == "get-queue-attributes":
            change(url, {name: value for name, value in output["Attributes"].items()
                         if name in ("RedrivePolicy", "MaximumMessageSize")})
            if "QueueArn" in output["Attributes"]:  # the page shows that of another queue
                output["Attributes"]["QueueArn"] = Like("arn:aws:sqs:.*:" + url.split("/")[-1])
        for source in output.get("queueUrls", []):
            arn = self.localize(f"arn:aws:sqs:region:account:{url.split('/')[-1]}")
            change(source, {"RedrivePolicy": json.dumps(
                {"deadLetterTargetArn": arn, "maxReceiveCount": 5})})
        if "Tags" in output:
            call_json("TagQueue", QueueUrl=url, Tags=output["Tags"])
        for message in output.get("Messages", []):
            #  The page shows the digest of another body.
            message["MD5OfBody"] = hashlib.md5(message["Body"].encode()).hexdigest()
            call_json("SendMessage", QueueUrl=url, MessageBody=message["Body"], MessageAttributes={
                "City": {"DataType": "String", "StringValue": "Any City"},
                **message["MessageAttributes"]})
            for _ in range(int(message["Attributes"].get("ApproximateReceiveCount", 1)) - 1):
                self.receive(url, 0)

    def comparable(self, value, documented, name=""):
        """Sorts all lists. In documented values, replaces what varies or is abridged."""
        if isinstance(value, dict):
            return {key: self.comparable(member, documented, key) for key, member in value.items()
                    if member != [] and key != "SqsManagedSseEnabled"}
        if isinstance(value, list):
            value.sort(key=lambda entry: entry.get("Id") if isinstance(entry, dict) else entry)
            return [self.comparable(entry, documented) for entry in value]
        if documented and name.startswith("MD5"):
            return Like(value.replace("...", "[0-9a-f]{16}"))
        return OWN.get(name, value) if documented else value

    def type_example(self, page, example, folder):
        for url in call_json("ListQueues").get("QueueUrls", []):
            call_json("DeleteQueue", QueueUrl=url)
        texts = {"command": example["command"], **example["files"]}
        for name, text in texts.items():
            texts[name] = re.sub(HANDLE, self.new_handle, self.localize(text))
            pathlib.Path(folder, name).write_text(re.sub(BINARY, encode, texts[name]))
        output = json.loads(self.localize(json.dumps(example["output"])))
        if page == "create-queue":
            call_json("DeleteQueue", QueueUrl=output["QueueUrl"])
        url = re.search(rf"{SQS}/\S+", texts["command"])
        self.prepare(page, url and url[0], output)

        ended = subprocess.run(
            ["/usr/bin/aws", *shlex.split(texts["command"])[1:], "--endpoint-url", SQS,
             "--output", "json"], cwd=folder, capture_output=True, text=True, timeout=PATIENCE)
        self.assertEqual(ended.returncode, 0, ended.stderr)
        self.assertEqual(self.comparable(json.loads(ended.stdout or "{}"), False),
                         self.comparable(output, True))

    def test_each_example(self):
        count = 0
        for path in sorted(EXAMPLES.glob("*.rst")):
            found = examples(path.read_text())
            self.assertTrue(found, f"no example in {path}")
            for example in found if not LEFT_OUT.search(path.stem) else []:
                with self.subTest(example["command"]), tempfile.TemporaryDirectory() as folder:
                    self.type_example(path.stem, example, folder)
                    count += 1
        self.assertGreater(count, 20)
        print(f"{count} examples of the command line")
