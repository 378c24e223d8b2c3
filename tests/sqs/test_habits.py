"""What programs expect of SQS besides its examples, as the tests of moto and LocalStack show."""
#  SPDX-License-Identifier: MPL-2.0
from wire import Calls, Refused, in_both_protocols, post


class Habits(Calls):
    def use_fifo(self):
        self.name = f"{self.unique('queue')}.fifo"
        self.url = self.create(self.name, FifoQueue="true")

    def send_fifo(self, body):
        self.ask("SendMessage", MessageBody=body, MessageGroupId="1", MessageDeduplicationId="same")

    def refusal(self, action, **parameters):
        with self.assertRaises(Refused) as caught:
            self.ask(action, **parameters)
        return caught.exception.args[0]

    def test_the_first_short_poll_of_a_queue_finds_a_message(self):
        for _ in range(10):
            self.setUp()
            self.ask("SendMessage", MessageBody="there")
            self.assertIn("Messages", self.ask("ReceiveMessage"))

    def test_an_empty_list_selects_nothing(self):
        self.ask("SendMessage", MessageBody="plain")
        message, = self.receive(1, AttributeNames=[], MessageAttributeNames=[])
        self.assertEqual(sorted(message), ["Body", "MD5OfBody", "MessageId", "ReceiptHandle"])

    def test_names_of_attributes_can_have_latin_letters(self):
        attributes = {"größe": {"DataType": "Number", "StringValue": "1"}}
        self.ask("SendMessage", MessageBody="named", MessageAttributes=attributes)
        message, = self.receive(1, MessageAttributeNames=["All"])
        self.assertEqual(message["MessageAttributes"], attributes)

    def test_the_header_of_a_trace_becomes_an_attribute(self):
        trace = "Root=1-00000001-000000000000000000000002;Sampled=1"
        post("/", {"Content-Type": "application/x-www-form-urlencoded", "X-Amzn-Trace-Id": trace},
             f"Action=SendMessage&QueueUrl={self.name}&MessageBody=traced")
        message, = self.receive(1, AttributeNames=["AWSTraceHeader"])
        self.assertEqual(message["Attributes"], {"AWSTraceHeader": trace})

    def test_a_deleted_message_has_no_visibility(self):
        self.ask("SendMessage", MessageBody="gone")
        handle = self.receive(1, VisibilityTimeout=600)[0]["ReceiptHandle"]
        self.ask("DeleteMessage", ReceiptHandle=handle)
        self.assertEqual(self.refusal("ChangeMessageVisibility", ReceiptHandle=handle,
                                      VisibilityTimeout=1), "InvalidParameterValue")

    def test_an_unreadable_handle_of_a_move_is_refused(self):
        with self.assertRaisesRegex(Refused, "InvalidParameterValue"):
            self.call("CancelMessageMoveTask", TaskHandle="nonsense")

    def test_a_dead_letter_keeps_its_id(self):
        url, _ = self.set_dead_letters(1)
        sent = self.ask("SendMessage", MessageBody="doomed")
        self.make_dead_letter(url)
        self.url = url
        self.assertEqual(self.receive(1)[0]["MessageId"], sent["MessageId"])

    def test_a_purged_queue_forgets_its_duplicates(self):
        self.use_fifo()
        self.send_fifo("first")
        self.ask("PurgeQueue")
        self.send_fifo("second")
        self.assertEqual(self.receive(1)[0]["Body"], "second")

    def test_a_deleted_queue_forgets_its_duplicates(self):
        self.use_fifo()
        self.send_fifo("first")
        self.ask("DeleteQueue")
        self.create(self.name, FifoQueue="true")
        self.send_fifo("second")
        self.assertEqual(self.receive(1)[0]["Body"], "second")

    def test_a_batch_for_fifo_needs_all_groups_and_ids(self):
        self.use_fifo()
        good = {"Id": "1", "MessageBody": "1", "MessageGroupId": "1", "MessageDeduplicationId": "1"}
        for name in ("MessageGroupId", "MessageDeduplicationId"):
            entries = [good, {"Id": "2", "MessageBody": "2", name: "2"}]
            self.assertEqual(self.refusal("SendMessageBatch", Entries=entries),
                             "InvalidParameterValue")
        self.expect_counts(0, 0, 0)


Json, Query = in_both_protocols(Habits)
