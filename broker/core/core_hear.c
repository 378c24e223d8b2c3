//  core_hear: calls the function for each command
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/apply/apply.h"
#include "broker/core/commands/core_events.h"
#include "broker/core/history/policy_messages.h"
#include "broker/core/policy/room.h"
#include "broker/core/policy/session_end.h"

//  Counts a push that was refused, for its group. A push that is refused only because an
//  earlier one was (`sequence`) is not counted: the client repeats it with that one.

static void
s_count_refusal (core_t *core, int64_t now, const stint_message_t *message,
                 const reply_t *reply)
{
    uint32_t group = groups_find (&core->groups, message->group);
    bool follows = reply->command == STP_ERROR && strcmp (reply->code, "sequence") == 0;
    if (group && !follows)
        row_group (core, group)->refused++;
    if (reply->command != STP_FULL)
        return;
    history_note_t note = {.kind = EVENT_LIMIT};
    note.groups = group ? message->group : note.groups;
    history_note (core, now, &note, reply->text);
}

//  Handles a PUSH or BATCH. It may create its group before all checks are done. If the
//  message is refused, the group is deleted again, so that a refused message changes
//  nothing.

static void
s_hear_maker (core_t *core, int64_t now, stint_message_t *message, effects_t *out)
{
    uint32_t groups = core->groups.groups.count;
    if (message->command == STP_PUSH)
        core_on_push (core, now, message, out);
    else
        core_on_batch (core, now, message, out);
    const reply_t *reply = out->count > 0 ? &out->replies [out->count - 1] : NULL;
    if (!reply || (reply->command != STP_ERROR && reply->command != STP_FULL))
        return;
    if (message->command == STP_PUSH)
        s_count_refusal (core, now, message, reply);
    record_t record = {.kind = RECORD_GROUP_GONE};
    record.group = groups_find (&core->groups, message->group);
    if (record.group && core->groups.groups.count > groups)
        apply_now (core, &record);
}

static void
s_hear_bye (core_t *core, int64_t now, stint_message_t *message, effects_t *out)
{
    const session_t *session = row_session (core, out->session);
    uint32_t entry = session->worker ? roster_find (&core->roster, session->worker) : 0;
    (void) message;
    if (entry && core->roster.workers.pool [entry].session == out->session)
        history_worker (core, now, EVENT_LEFT, out->session);
    room_on_bye (core, out->session);
    session_bye (core, out->session, out);
}

static core_on_fn *const s_handlers [] = {
    [STP_PUSH] = s_hear_maker,       [STP_BATCH] = s_hear_maker,
    [STP_COLLECT] = core_on_collect, [STP_CANCEL] = core_on_many,
    [STP_RETRY] = core_on_many,      [STP_DROP] = core_on_many,
    [STP_QUERY] = core_on_query,     [STP_GROUP] = core_on_group,
    [STP_WORKER] = core_on_worker,   [STP_CLUSTER] = core_on_cluster,
    [STP_BACKUP] = core_on_backup,   [STP_SCHEDULE] = core_on_schedule,
    [STP_LOCK] = core_on_lock,       [STP_STEP] = core_on_step,
    [STP_MARK] = core_on_mark,       [STP_READY] = core_on_ready,
    [STP_CREDIT] = core_on_credit,   [STP_RESULT] = core_on_result,
    [STP_RETURN] = core_on_return,   [STP_PROGRESS] = core_on_progress,
    [STP_WRITTEN] = core_on_written, [STP_BYE] = s_hear_bye,
};

//  Returns true when one of the replies after the first `before` accepts the message.

static bool
s_is_accepted (const effects_t *out, size_t before)
{
    for (size_t index = before; index < out->count; index++) {
        const reply_t *reply = &out->replies [index];
        if (reply->command == STP_ACCEPTED && reply->session == out->session)
            return true;
    }
    return false;
}

void
core_hear (core_t *core, int64_t now, stint_message_t *message, effects_t *out)
{
    size_t command = message->command;
    bool known = command < sizeof s_handlers / sizeof *s_handlers && s_handlers [command];
    size_t before = out->count;
    if (known)
        s_handlers [command](core, now, message, out);
    else if (command != STP_HEARTBEAT)
        core_refuse (core, now, out->session, STINT_WIRE_UNKNOWN, message, out);
    if (message->operation.size > 0 && s_is_accepted (out, before))
        history_order (core, now, message);
}
