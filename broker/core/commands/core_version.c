//  core_version: refuses commands whose records an older broker of the cluster cannot read
//  SPDX-License-Identifier: MPL-2.0

#include "broker/core/commands/core_events.h"
#include "broker/core/journal/word.h"
#include "broker/core/policy/scope.h"
#include "broker/core/state/task_meta.h"

#include <string.h>

//  Returns true for a command on timed leases of tasks, or one that asks for a lock with a
//  lease. An older broker could read the record of that lock, but not renew it.

static bool
s_is_lease (const stint_message_t *message)
{
    return message->command == STP_LEASE
           || (message->command == STP_LOCK && word_is (message->operation, "lease"));
}

static const char *
s_too_old (core_t *core, const char *what)
{
    memset (&core->words, 0, sizeof core->words);
    stint_words_add (&core->words, "the broker at ");
    stint_words_add (&core->words, core->oldest);
    stint_words_add (&core->words, " is too old for ");
    stint_words_add (&core->words, what);
    stint_words_add (&core->words, "; upgrade it first");
    return core->words.text;
}

const char *
core_refuse_meta (core_t *core)
{
    return task_meta_may (core) ? NULL : s_too_old (core, "metadata of tasks");
}

const char *
core_refuse_token (core_t *core)
{
    return core_may_write (core, RECORD_TOKEN) ? NULL
                                               : s_too_old (core, "tokens of pushes");
}

const char *
core_refuse_follow (core_t *core)
{
    return core_may_write (core, RECORD_FOLLOW) ? NULL
                                                : s_too_old (core, "unique_then follow");
}

const char *
core_refuse_settings (core_t *core, record_settings_t *settings)
{
    const char *refusal = NULL;
    for (size_t index = 0; index < RECORD_SETTINGS; index++) {
        record_group_t one = RECORD (GROUP);
        one.settings.list [index] = settings->list [index];
        if (core_may_write (core, record_needs (&one.head)))
            continue;
        settings->list [index] = 0;
        refusal = s_too_old (core, record_setting_table [index].name);
    }
    return refusal;
}

bool
core_refuse_record (core_t *core, const record_t *record, effects_t *out)
{
    if (core_may_write (core, RECORD_NEWEST)
        || core_may_write (core, record_needs (record)))
        return false;
    effects_refuse (out, STINT_ERROR_OLD_CLUSTER,
                    s_too_old (core, "an option of this task"))
        ->brief = true;
    return true;
}

bool
core_refuse_newer (core_t *core, const stint_message_t *message, effects_t *out)
{
    stp_command_t command = s_is_lease (message) ? STP_LEASE : message->command;
    if (core_may_write (core, RECORD_NEWEST)
        || core_may_write (core, record_command_needs (command, message->operation)))
        return false;
    const char *text = s_too_old (core, "this command");
    //  Programs of tasks and consumers wait for the upgrade: they must not fail for that
    if (scope_is_program (message) || s_is_lease (message))
        effects_full (out, REFUSAL (OLD_CLUSTER, text))->brief = true;
    else
        effects_refuse (out, STINT_ERROR_OLD_CLUSTER, text)->brief = true;
    return true;
}
