"""The examples of the Amazon SQS API Reference, version 2012-11-05, in both protocols."""
#  SPDX-License-Identifier: MPL-2.0
#
#  Each test has the parameters of the examples of one page, and expects the fields and digests
#  that the page shows. Addresses, identifiers and times are the server's own. Delays and
#  time-outs that must not end during a test are longer than those of the page.
#
#  Examples that do not apply:
#    AddPermission, RemovePermission               a policy has no effect; see sqs_cases.py
#    SqsManagedSseEnabled is true by default       the store is not encrypted
#    CreateQueue with its parameters in the URL    GET is refused; sent here by POST
from wire import MILLISECONDS, SECONDS, SOME, SQS, UUID, Calls, Like, in_both_protocols

BODY, DIGEST = "This is a test message", "fafb00f5732ab283681e124bf8747ed1"
TAGS = {"QueueType": "Production"}


def texts(stem, count):
    return {f"{stem}_name_{number}": {"DataType": "String", "StringValue": f"{stem}_value_{number}"}
            for number in range(1, count + 1)}


class Examples(Calls):
    def handles(self, count):
        """Returns the handles of new messages that are hidden for 10 minutes."""
        for _ in range(count):
            self.ask("SendMessage", MessageBody=BODY)
        return [message["ReceiptHandle"] for message in self.receive(count, VisibilityTimeout=600)]

    def expect_batch(self, answer, *entries):
        answer["Successful"].sort(key=lambda entry: entry["Id"])
        self.assertEqual(answer, {"Failed": [], "Successful": list(entries)})

    def test_change_message_visibility(self):
        self.assertEqual(self.ask("ChangeMessageVisibility", ReceiptHandle=self.handles(1)[0],
                                  VisibilityTimeout=600), {})
        self.expect_counts(0, 1, 0)

    def test_change_message_visibility_batch(self):
        entries = [{"Id": f"change_visibility_msg_{number}", "ReceiptHandle": handle,
                    "VisibilityTimeout": 450} for number, handle in enumerate(self.handles(2), 1)]
        self.expect_batch(self.ask("ChangeMessageVisibilityBatch", Entries=entries),
                          *({"Id": entry["Id"]} for entry in entries))
        self.expect_counts(0, 2, 0)

    def test_create_queue(self):
        name = self.unique("MyQueue")
        answer = self.call("CreateQueue", QueueName=name, Attributes={"VisibilityTimeout": "40"},
                           tags=TAGS)
        self.assertEqual(answer, {"QueueUrl": Like(f"{SQS}/[0-9]{{12}}/{name}")})
        self.url = answer["QueueUrl"]
        self.assertEqual(self.attribute("VisibilityTimeout"), "40")
        self.assertEqual(self.ask("ListQueueTags"), {"Tags": TAGS})

    def test_create_queue_with_a_delay(self):
        self.url = self.create(self.unique("MyQueue"), DelaySeconds="450")
        self.ask("SendMessage", MessageBody=BODY)
        self.expect_counts(0, 0, 1)

    def test_delete_message(self):
        self.assertEqual(self.ask("DeleteMessage", ReceiptHandle=self.handles(1)[0]), {})
        self.expect_counts(0, 0, 0)

    def test_delete_message_batch(self):
        entries = [{"Id": f"msg{number}", "ReceiptHandle": handle}
                   for number, handle in enumerate(self.handles(2), 1)]
        self.expect_batch(self.ask("DeleteMessageBatch", Entries=entries),
                          {"Id": "msg1"}, {"Id": "msg2"})
        self.expect_counts(0, 0, 0)

    def test_delete_queue(self):
        self.assertEqual(self.ask("DeleteQueue"), {})
        self.assertEqual(self.call("ListQueues", QueueNamePrefix=self.name), {})

    def test_get_all_queue_attributes(self):
        chosen = {"VisibilityTimeout": "60", "MaximumMessageSize": "12345",
                  "ReceiveMessageWaitTimeSeconds": "2",
                  "Policy": '{"Version":"2012-10-17","Statement":[]}',
                  "RedriveAllowPolicy": '{"redrivePermission":"allowAll"}'}
        self.ask("SetQueueAttributes", Attributes=chosen)
        for _ in range(5):
            self.ask("SendMessage", MessageBody=BODY)
        attributes = self.ask("GetQueueAttributes", AttributeNames=["All"])["Attributes"]
        attributes.pop("SqsManagedSseEnabled", None)
        self.assertEqual(attributes, {
            **chosen, "QueueArn": Like(f"arn:aws:sqs:us-east-1:[0-9]{{12}}:{self.name}"),
            "ApproximateNumberOfMessages": "5", "ApproximateNumberOfMessagesNotVisible": "0",
            "ApproximateNumberOfMessagesDelayed": "0", "CreatedTimestamp": SECONDS,
            "LastModifiedTimestamp": SECONDS, "MessageRetentionPeriod": "345600",
            "DelaySeconds": "0"})

    def test_set_and_get_some_queue_attributes(self):
        chosen = {"VisibilityTimeout": "35", "DelaySeconds": "45",
                  "ReceiveMessageWaitTimeSeconds": "20"}
        for name, value in chosen.items():
            self.assertEqual(self.ask("SetQueueAttributes", Attributes={name: value}), {})
        self.assertEqual(self.ask("GetQueueAttributes", AttributeNames=list(chosen)),
                         {"Attributes": chosen})

    def test_get_queue_url(self):
        self.assertEqual(self.call("GetQueueUrl", QueueName=self.name), {"QueueUrl": self.url})

    def test_list_dead_letter_source_queues(self):
        url, _ = self.set_dead_letters("5")
        self.assertEqual(self.call("ListDeadLetterSourceQueues", QueueUrl=url),
                         {"queueUrls": [self.url]})
        self.assertEqual(self.ask("ListDeadLetterSourceQueues").get("queueUrls", []), [])

    def test_list_queues(self):
        urls = [self.url, *(self.create(self.name + end) for end in ("1648169377027", "2"))]
        self.create(f"other-{self.name}")
        self.assertEqual(self.call("ListQueues", QueueNamePrefix=self.name), {"QueueUrls": urls})

    def test_purge_queue(self):
        self.handles(1)
        self.ask("SendMessage", MessageBody=BODY)
        self.assertEqual(self.ask("PurgeQueue"), {})
        self.expect_counts(0, 0, 0)

    def test_receive_message(self):
        for wait in ({}, {"WaitTimeSeconds": 10}):
            sent = self.ask("SendMessage", MessageBody=BODY)
            answer = self.ask("ReceiveMessage", MaxNumberOfMessages=5, VisibilityTimeout=15,
                              AttributeNames=["All"], **wait)
            self.assertEqual(answer, {"Messages": [{
                "Body": BODY, "MD5OfBody": DIGEST, "MessageId": sent["MessageId"],
                "ReceiptHandle": SOME,
                "Attributes": {"SenderId": SOME, "ApproximateReceiveCount": "1",
                               "ApproximateFirstReceiveTimestamp": MILLISECONDS,
                               "SentTimestamp": MILLISECONDS}}]})
            self.ask("DeleteMessage", ReceiptHandle=answer["Messages"][0]["ReceiptHandle"])

    def test_receive_message_with_some_system_attributes(self):
        self.ask("SendMessage", MessageBody=BODY)
        message, = self.receive(1, MessageSystemAttributeNames=["SentTimestamp", "SenderId"])
        self.assertEqual(message["Attributes"], {"SenderId": SOME, "SentTimestamp": MILLISECONDS})

    def test_send_message(self):
        self.assertEqual(
            self.ask("SendMessage", MessageBody=BODY, MessageAttributes=texts("my_attribute", 2)),
            {"MD5OfMessageAttributes": "c48838208d2b4e14e3ca0093a8443f09",
             "MD5OfMessageBody": DIGEST, "MessageId": UUID})

    def test_send_message_with_a_timer(self):
        self.ask("SendMessage", MessageBody=BODY, DelaySeconds=450)
        self.expect_counts(0, 0, 1)

    #  The page's example for JSON shows the digest of another second body than it sends.
    def test_send_message_batch(self):
        self.expect_batch(
            self.ask("SendMessageBatch", Entries=[
                {"Id": "test_msg_001", "MessageBody": "test message body 1"},
                {"Id": "test_msg_002", "MessageBody": "test message body 2", "DelaySeconds": 600,
                 "MessageAttributes": texts("test_attribute", 1)}]),
            {"Id": "test_msg_001", "MessageId": UUID,
             "MD5OfMessageBody": "0e024d309850c78cba5eabbeff7cae71"},
            {"Id": "test_msg_002", "MessageId": UUID,
             "MD5OfMessageBody": "7fb8146a82f95e0af155278f406862c2",
             "MD5OfMessageAttributes": "ba056227cfd9533dba1f72ad9816d233"})
        self.expect_counts(1, 0, 1)

    def test_send_message_batch_with_timers(self):
        self.ask("SendMessageBatch", Entries=[
            {"Id": "test_msg_no_message_timer", "MessageBody": "1"},
            {"Id": "test_msg_delay_450_seconds", "MessageBody": "2", "DelaySeconds": 450},
            {"Id": "test_msg_delay_12_minutes", "MessageBody": "3", "DelaySeconds": 720}])
        self.expect_counts(1, 0, 2)

    def test_tag_and_untag_queue(self):
        self.assertEqual(self.ask("TagQueue", Tags=TAGS), {})
        self.assertEqual(self.ask("ListQueueTags"), {"Tags": TAGS})
        self.assertEqual(self.ask("UntagQueue", TagKeys=list(TAGS)), {})
        self.assertEqual(self.ask("ListQueueTags"), {})

    def test_start_and_list_message_move_tasks(self):
        url, arn = self.set_dead_letters("1")
        self.ask("SendMessage", MessageBody=BODY)
        self.make_dead_letter(url)
        self.assertEqual(self.call("StartMessageMoveTask", SourceArn=arn,
                                   MaxNumberOfMessagesPerSecond=10), {"TaskHandle": SOME})
        self.assertEqual(self.receive(1)[0]["Body"], BODY)

        def moves():
            answer = self.call("ListMessageMoveTasks", SourceArn=arn, MaxResults=5)
            return [{name: str(value) for name, value in move.items()}
                    for move in answer["Results"]]

        self.expect_soon(moves, [{
            "ApproximateNumberOfMessagesMoved": "1", "ApproximateNumberOfMessagesToMove": "1",
            "MaxNumberOfMessagesPerSecond": "10", "SourceArn": arn, "Status": "COMPLETED",
            "StartedTimestamp": MILLISECONDS}])

    def test_cancel_message_move_task(self):
        url, arn = self.set_dead_letters("1")
        for _ in range(30):
            self.call("SendMessageBatch", QueueUrl=url,
                      Entries=[{"Id": str(number), "MessageBody": BODY} for number in range(10)])
        move = self.call("StartMessageMoveTask", SourceArn=arn, MaxNumberOfMessagesPerSecond=1,
                         DestinationArn=self.attribute("QueueArn"))
        self.receive(1, VisibilityTimeout=600)
        (name, moved), = self.call("CancelMessageMoveTask", **move).items()
        self.assertEqual(name, "ApproximateNumberOfMessagesMoved")
        self.assertLess(int(moved), 300)
        self.expect_soon(lambda: self.call("ListMessageMoveTasks", SourceArn=arn)
                         ["Results"][0]["Status"], "CANCELLED")


Json, Query = in_both_protocols(Examples)
