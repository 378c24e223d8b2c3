"""What makes room in a full table of the broker."""
#  SPDX-License-Identifier: MPL-2.0

#  begin table full_python: make tables
ADVICE = [
    ["the broker holds as many tasks as its limits/tasks allows",
     "start workers, or delete the tasks of a group, for which an access key needs --manage: "
     "stint group purge GROUP; or raise limits/tasks in the broker's configuration, and "
     "restart it"],
    ["the broker keeps as many unique keys as its limits/tasks allows",
     "wait until the unique_for of keys is over, or stop the workers of a group and delete "
     "the whole group with its tasks and keys, for which an access key needs --manage: stint "
     "group remove --force GROUP; or raise limits/tasks in the broker's configuration, and "
     "restart it"],
    ["tasks wait for as much as the broker's limits/tasks allows",
     "delete the tasks of a group that has blocked tasks, for which an access key needs "
     "--manage: stint group purge GROUP; or raise limits/tasks in the broker's configuration, "
     "and restart it"],
    ["the number of steps has reached limits/tasks",
     "delete the tasks of a group whose tasks have steps, for which an access key needs "
     "--manage: stint group purge GROUP --running; or raise limits/tasks in the broker's "
     "configuration, and restart it"],
    ["the broker holds nearly as many steps as its limits/tasks allows",
     "delete the tasks of a group whose tasks have steps, for which an access key needs "
     "--manage: stint group purge GROUP --running; or raise limits/tasks in the broker's "
     "configuration, and restart it"],
    ["the broker has no room for the batch of the children: see its limits/batches and "
     "limits/groups",
     "let other tasks and their children finish; or raise limits/batches and limits/groups in "
     "the broker's configuration, and restart it"],
    ["the broker has as many groups as its limits/groups allows",
     "delete a group that has no workers, with its tasks, for which an access key needs "
     "--manage: stint group remove --force GROUP; or raise limits/groups in the broker's "
     "configuration, and restart it"],
    ["the broker has as many batches as its limits/batches allows",
     "delete the tasks of a batch that no client awaits, for which an access key needs "
     "--manage: stint batch cancel NAME && stint batch drop NAME; or raise limits/batches in "
     "the broker's configuration, and restart it"],
    ["the broker remembers as many producers as its limits/producers allows",
     "close clients that have pushed, or let them be silent for a minute; or raise "
     "limits/producers in the broker's configuration, and restart it"],
    ["the broker has as many schedules as its limits/schedules allows",
     "remove a schedule: stint schedule remove NAME; or raise limits/schedules in the "
     "broker's configuration, and restart it"],
    ["the number of locks, or of clients that use them, has reached limits/locks",
     "stop clients that use locks, or delete the value of a lock that nobody holds: stint "
     "lock NAME -- stint lock put NAME ''; or raise limits/locks in the broker's "
     "configuration, and restart it"],
    ["the broker has as many connections as its limits/sessions allows",
     "stop clients or workers; or raise limits/sessions in the broker's configuration, and "
     "restart it"],
    ["the broker knows as many workers as its limits/sessions allows",
     "stop workers, or wait until the broker has given up the lost ones; or raise "
     "limits/sessions in the broker's configuration, and restart it"],
    ["as many clients wait for single tasks as the broker's limits/sessions allows",
     "stop clients that wait for single tasks; or raise limits/sessions in the broker's "
     "configuration, and restart it"],
    ["as many takes wait as the broker's limits/sessions allows",
     "stop consumers that wait for tasks over HTTP or SQS; or raise limits/sessions in the "
     "broker's configuration, and restart it"],
    ["a request does not fit into what is left of the broker's limits/memory_budget",
     "push fewer tasks at once, start workers, or delete a group with its tasks and reserved "
     "keys, for which an access key needs --manage: stint group remove --force GROUP; or "
     "raise limits/memory_budget in the broker's configuration, and restart it"],
]
#  end table


def advised(refusal: str) -> str:
    """Returns the text of a refusal, with advice if the cause is a full table."""
    for text, advice in ADVICE:
        if refusal.startswith(text):
            return f"{refusal}; to make room, {advice}"
    return refusal
