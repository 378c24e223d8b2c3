"""Judges the calls that the clients of tests/e2e/e2e_gateways.sh have recorded.

usage: gateways_judge.py FILE...

A line describes a call, or one message of a call that has several:

    CALL SENT ANSWERED VERB OUTCOME MESSAGE RECEIPT SECONDS

CALL is unique, and the times are Unix milliseconds. VERB is send, receive, extend or delete.
OUTCOME is ok, refused (status 4xx) or unknown (5xx, or no answer). SECONDS is the visibility
time-out or lease, and stays the same for a receipt. A field that does not apply is "-". A message
named fifo/GROUP/NUMBER belongs to a message group. The queues must be empty at the end.

A call takes effect at an unknown time between SENT and ANSWERED. So a time-out counts from SENT,
and another delivery from ANSWERED: a delay can hide a fault, but cannot cause a report.

In a standard queue, a receipt still works after its time-out: an extension then changes the
time-out of the later delivery.
"""
#  SPDX-License-Identifier: MPL-2.0
import collections
import fileinput
import itertools
import math
import sys
from dataclasses import dataclass

#  The broker reads its clock once in a turn, and makes up only for turns that take longer than this
TURN_MS = 500
STANDARD = ("boto3/", "node/")  # messages of the standard queue


@dataclass
class Call:
    name: str
    sent: int
    answered: int
    verb: str
    outcome: str
    message: str
    receipt: str
    seconds: str

    def until(self):
        """Returns the earliest end of the time-out that this call has set."""
        return self.sent + int(self.seconds) * 1000 - TURN_MS


class History:
    def __init__(self, lines):
        self.calls = [Call(name, int(sent), int(answered), *rest)
                      for name, sent, answered, *rest in map(str.split, lines)]
        self.deliveries = self.confirmed("receive")
        self.by_message = collections.defaultdict(list)
        self.by_receipt = collections.defaultdict(list)
        messages = {delivery.receipt: delivery.message for delivery in self.deliveries}
        for call in self.calls:
            if call.verb in ("extend", "delete"):
                call.message = messages[call.receipt]
            self.by_message[call.message].append(call)
            self.by_receipt[call.receipt].append(call)

    def confirmed(self, verb, calls=None):
        return [call for call in (self.calls if calls is None else calls)
                if (call.verb, call.outcome) == (verb, "ok")]

    def hidden_until(self, receipt, known_at=math.inf):
        """Returns the end of a receipt's time-out, by the answers that had arrived at a time."""
        own = max(self.confirmed("receive", self.by_receipt[receipt]), key=Call.until)
        others = [call for call in self.by_message[own.message]
                  if call.receipt != receipt and own.message.startswith(STANDARD)]
        #  The extension of another receipt may have shortened the time-out
        latest = min((call.until() for call in others if call.verb == "extend"
                      and call.outcome != "refused" and call.answered >= own.sent),
                     default=math.inf)
        end = min(own.until(), latest)
        for call in sorted(self.confirmed("extend", self.by_receipt[receipt]),
                           key=lambda call: call.answered):
            is_overtaken = call.answered >= end and any(
                other.answered >= end and other.sent <= call.answered
                for other in self.confirmed("receive", others))
            if is_overtaken or call.answered > known_at:
                break
            end = min(max(end, call.until()), latest)
        return end

    def first_delete(self, message, other_than=None):
        """Returns the time from which a delete, except with one receipt, may have taken effect."""
        return min((call.sent for call in self.by_message[message] if call.verb == "delete"
                    and call.outcome != "refused" and call.receipt != other_than), default=math.inf)

    def repeated_deliveries(self):
        """Yields each pair of deliveries of the same message, in both orders."""
        for calls in self.by_message.values():
            yield from itertools.permutations(self.confirmed("receive", calls), 2)

    def message_groups(self):
        """Returns the deliveries of each message group."""
        groups = collections.defaultdict(list)
        for delivery in self.deliveries:
            if delivery.message.startswith("fifo/"):
                groups[delivery.message.rpartition("/")[0]].append(delivery)
        return groups


#  Each rule yields the messages that violate it.

def lost(history):
    for send in history.confirmed("send"):
        if history.first_delete(send.message) == math.inf:
            yield send.message


def never_sent(history):
    for delivery in history.deliveries:
        if not any(call.verb == "send" for call in history.by_message[delivery.message]):
            yield delivery.message


def delivered_within_its_time_out(history):
    for one, other in history.repeated_deliveries():
        if (other.answered < history.hidden_until(one.receipt)
                and one.answered < history.hidden_until(other.receipt)):
            yield one.message


def delivered_after_its_delete(history):
    for delete in history.confirmed("delete"):
        deliveries = history.confirmed("receive", history.by_message[delete.message])
        own, *_ = history.confirmed("receive", history.by_receipt[delete.receipt])
        #  After a delete in time, even a poll that was already open must not get the message
        in_time = delete.answered < history.hidden_until(own.receipt)
        for other in deliveries:
            is_later = other is not own and own.answered < history.hidden_until(other.receipt)
            if other.sent > delete.answered or in_time and is_later:
                yield delete.message


def refused_without_reason(history):
    for call in history.calls:
        if call.outcome != "refused":
            continue
        if call.verb in ("send", "receive"):
            yield call.message
            continue
        #  A delete ends all receipts of its message, but may itself be repeated
        deleted = history.first_delete(call.message, call.verb == "delete" and call.receipt)
        if call.answered < min(history.hidden_until(call.receipt, call.sent), deleted):
            yield call.message


def delivered_out_of_order(history):
    for group, deliveries in history.message_groups().items():
        given = collections.defaultdict(set)  # the earlier messages of each answer
        for delivery in deliveries:
            for number in range(int(delivery.message.rpartition("/")[2])):
                earlier = f"{group}/{number}"
                if (earlier not in given[delivery.name]
                        and delivery.answered < history.first_delete(earlier)):
                    yield delivery.message
            given[delivery.name].add(delivery.message)


def delivered_while_its_group_is_in_flight(history):
    for deliveries in history.message_groups().values():
        ends = [min(history.hidden_until(each.receipt), history.first_delete(each.message))
                for each in deliveries]
        for (one, one_end), (other, other_end) in itertools.combinations(zip(deliveries, ends), 2):
            if (one.name != other.name and one.message != other.message
                    and other.answered < one_end and one.answered < other_end):
                yield other.message


RULES = (lost, never_sent, delivered_within_its_time_out, delivered_after_its_delete,
         refused_without_reason, delivered_out_of_order, delivered_while_its_group_is_in_flight)


def faults(history):
    """Returns the messages that violate a rule, by the names of the violated rules."""
    return {rule.__name__: found for rule in RULES if (found := sorted(set(rule(history))))}


def main():
    history = History(fileinput.input())
    found = faults(history)
    for rule, messages in found.items():
        print(f"{rule.replace('_', ' ')}: {len(messages)} messages, such as {messages[0]}:")
        for call in sorted(history.by_message[messages[0]], key=lambda call: call.sent)[:20]:
            print("   ", *vars(call).values())
    outcomes = collections.Counter(call.outcome for call in history.calls)
    repeated = len(history.deliveries) - len({each.message for each in history.deliveries})
    print(f"{len(history.confirmed('send'))} messages accepted, {repeated} redeliveries,",
          f"{len(history.confirmed('extend'))} extensions, {outcomes['refused']} refusals,",
          f"{outcomes['unknown']} unknown outcomes")
    sys.exit(bool(found))


if __name__ == "__main__":
    main()
