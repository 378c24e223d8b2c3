//  store_verify: decides whether the files of a store belong together and are complete
//  SPDX-License-Identifier: MPL-2.0

#include "broker/store/store_verify.h"

//  Earlier versions chose odd marks, and did not sync the first page of the log. After a
//  crash, an intact log of theirs may lack its mark.

static bool
s_mark_was_synced (uint64_t mark)
{
    return mark % 2 == 0;
}

static const char *
s_verify_log (const store_files_t *files)
{
    const store_log_t *log = &files->log;
    if (log->missing)
        return "its log stint.wal is missing";
    if (log->resized)
        return "its log stint.wal has the wrong size";
    if (s_mark_was_synced (files->log_mark) && log->mark == 0)
        return "its log stint.wal is blank or has a damaged header";
    if (s_mark_was_synced (files->log_mark) && log->mark && log->mark != files->log_mark)
        return "its log stint.wal is an older copy, or belongs to another store";
    return NULL;
}

const char *
store_verify (const store_files_t *files)
{
    const store_position_t *witness = &files->witness, *found = &files->found;
    if (witness->epoch && found->store && witness->store != found->store)
        return "data.mdb and stint.store belong to different stores";

    //  A witness of an earlier epoch proves nothing: blocks may have been cut since
    bool lacks_blocks = witness->epoch == found->epoch && witness->last > found->last;
    if (witness->epoch > found->epoch || (lacks_blocks && !files->log_mark))
        return "data.mdb is older than stint.store records";
    if (!files->log_mark)
        return NULL;
    const char *fault = s_verify_log (files);
    if (!fault && (lacks_blocks || files->log.synced > found->last))
        return "acknowledged blocks are missing: stint.wal or data.mdb is damaged or an "
               "older copy";
    return fault;
}

const char *
store_verify_doubt (const store_files_t *files)
{
    if (files->log_mark && files->log.mark != files->log_mark)
        return "an earlier version crashed, and stint.wal has no header of that run; if "
               "this file was zeroed or replaced, the last tasks and results are lost";
    if (!files->found.store && files->witness.epoch)
        return "data.mdb is not the file that stint.store records; this is expected only "
               "if an earlier version has restored a backup here";
    if (files->found.store && !files->witness.epoch)
        return "stint.store was missing or damaged; if another file was replaced by an "
               "older copy as well, the last tasks and results are lost";
    return NULL;
}

const char *
store_verify_anchor (const store_position_t *witness, const store_position_t *anchor)
{
    if (!witness->epoch || !anchor->epoch)
        return NULL;
    if (anchor->store != witness->store)
        return "stint.anchor and stint.store belong to different stores";
    if (anchor->epoch < witness->epoch
        || (anchor->epoch == witness->epoch && anchor->anchor < witness->anchor))
        return "stint.anchor is an older copy";
    return NULL;
}
