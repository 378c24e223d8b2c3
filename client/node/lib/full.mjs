//  full: what makes room in a full table of the broker
//  SPDX-License-Identifier: MPL-2.0

//  begin table full_node: make tables
const ADVICE = {
    "full_tasks":
        "start workers, or delete the tasks of a group, for which an access key needs " +
        "--manage: stint group purge GROUP; or raise limits/tasks in the broker's " +
        "configuration, and restart it",
    "full_keys":
        "wait until the unique_for of keys is over, or stop the workers of a group and delete " +
        "the whole group with its tasks and keys, for which an access key needs --manage: " +
        "stint group remove --force GROUP; or raise limits/tasks in the broker's " +
        "configuration, and restart it",
    "full_dependencies":
        "delete the tasks of a group that has blocked tasks, for which an access key needs " +
        "--manage: stint group purge GROUP; or raise limits/tasks in the broker's " +
        "configuration, and restart it",
    "full_steps":
        "delete the tasks of a group whose tasks have steps, for which an access key needs " +
        "--manage: stint group purge GROUP --running; or raise limits/tasks in the broker's " +
        "configuration, and restart it",
    "full_children":
        "let other tasks and their children finish; or raise limits/batches and limits/groups " +
        "in the broker's configuration, and restart it",
    "full_groups":
        "delete a group that has no workers, with its tasks, for which an access key needs " +
        "--manage: stint group remove --force GROUP; or raise limits/groups in the broker's " +
        "configuration, and restart it",
    "full_batches":
        "delete the tasks of a batch that no client awaits, for which an access key needs " +
        "--manage: stint batch cancel NAME && stint batch drop NAME; or raise limits/batches " +
        "in the broker's configuration, and restart it",
    "full_producers":
        "close clients that have pushed, or let them be silent for a minute; or raise " +
        "limits/producers in the broker's configuration, and restart it",
    "full_schedules":
        "remove a schedule: stint schedule remove NAME; or raise limits/schedules in the " +
        "broker's configuration, and restart it",
    "full_locks":
        "stop clients that use locks, or delete the value of a lock that nobody holds: stint " +
        "lock NAME -- stint lock put NAME ''; or raise limits/locks in the broker's " +
        "configuration, and restart it",
    "full_sessions":
        "stop clients or workers; or raise limits/sessions in the broker's configuration, and " +
        "restart it",
    "full_workers":
        "stop workers, or wait until the broker has given up the lost ones; or raise " +
        "limits/sessions in the broker's configuration, and restart it",
    "full_watches":
        "stop clients that wait for single tasks; or raise limits/sessions in the broker's " +
        "configuration, and restart it",
    "full_takes":
        "stop consumers that wait for tasks over HTTP or SQS; or raise limits/sessions in the " +
        "broker's configuration, and restart it",
    "full_memory":
        "push fewer tasks at once, start workers, or delete a group with its tasks and " +
        "reserved keys, for which an access key needs --manage: stint group remove --force " +
        "GROUP; or raise limits/memory_budget in the broker's configuration, and restart it",
};
//  end table

//  Returns the text of a refusal, with advice if its cause is a full table.
export const advised = (text, cause) =>
    (Object.hasOwn(ADVICE, cause) ? `${text}; to make room, ${ADVICE[cause]}` : text);
