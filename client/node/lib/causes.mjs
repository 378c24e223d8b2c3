//  causes: the causes of the broker's refusals, which common/PROTOCOL.md explains
//  SPDX-License-Identifier: MPL-2.0

//  begin table causes_node: make tables
const NAMES = [
    "other_protocol", "malformed", "unknown_command", "unknown_operation", "unknown_option",
    "invalid_value", "push_too_large", "dependency", "task_state", "retry_barred", "no_task",
    "no_group", "no_batch", "no_step", "no_schedule", "no_worker", "no_holder", "no_mark",
    "no_token", "no_producer", "restored", "no_right", "lock_held", "lock_lost", "attempt_ended",
    "group_version", "out_of_sequence", "task_ended", "children_gone", "group_has_tasks",
    "group_has_schedule", "group_has_keys", "group_draining", "batch_sealed", "batch_moved",
    "batch_aborted", "key_taken", "token_taken", "step_used", "step_begun", "old_worker",
    "stopping", "old_cluster", "max_tasks", "max_bytes", "key_tasks", "key_bytes", "quota",
    "many_needs", "store_size", "store_missing", "store_unreadable", "disk_full", "disk_slow",
    "disk_stalled", "step_not_ready", "full_tasks", "full_keys", "full_dependencies", "full_steps",
    "full_children", "full_groups", "full_batches", "full_producers", "full_schedules",
    "full_locks", "full_sessions", "full_workers", "full_watches", "full_takes", "full_memory",
    "key_passed",
];
//  end table

export const Cause =
    Object.freeze(Object.fromEntries(NAMES.map((name) => [name.toUpperCase(), name])));
