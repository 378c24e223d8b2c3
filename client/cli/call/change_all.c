//  change_all: cancels, retries or deletes all tasks of a selection
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/call/change_all.h"

stint_status_t
change_one (stint_client_t *client, stint_change_t change,
            const stint_selection_t *selection, const char *from, stint_changed_t *changed)
{
    return from ? stint_client_retry_from (client, selection, from, changed)
                : stint_client_change (client, change, selection, changed);
}

stint_status_t
change_all (stint_client_t *client, stint_change_t change, stint_selection_t selection,
            uint64_t last, uint64_t *count)
{
    return change_all_from (client, change, selection, NULL, last, count);
}

stint_status_t
change_all_from (stint_client_t *client, stint_change_t change, stint_selection_t selection,
                 const char *from, uint64_t last, uint64_t *count)
{
    stint_changed_t changed = {.more = true};
    stint_status_t status = STINT_OK;
    while (changed.more && selection.after < last) {
        status = change_one (client, change, &selection, from, &changed);
        if (status != STINT_OK)
            break;
        *count += changed.count;
        selection.after = changed.after;
    }
    return status;
}
