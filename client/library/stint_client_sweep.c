//  stint_client_sweep: changes all tasks of a selection, in as many requests as that takes
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_sweep.h"

#include "client/library/stint_client_compat.h"
#include "client/library/stint_client_self.h"

#define COMMAND_ROW(name, ...) [STINT_CHANGE_##name] = STP_##name,

stp_command_t
stint_change_command (stint_change_t change)
{
    static const stp_command_t commands [] = {STINT_CHANGES (COMMAND_ROW)};
    return commands [change];
}

int64_t
stint_sweep_write (const stint_sweep_t *self, stint_client_t *client)
{
    const stint_selection_t *selection = &self->selection;
    int64_t deadline = stint_client_request (client, stint_change_command (self->change));
    stint_client_value (client, 'i', selection->task);
    stint_client_name (client, 'n', self->step);
    stint_client_value (client, 'w', self->step ? stint_dealer_random () : 0);
    if (selection->task)
        return deadline;
    stint_client_name (client, 'g', selection->group);
    stint_client_value (client, 'b', selection->batch);
    stint_client_value (client, 'x', self->reason ? STINT_DEAD_FOR : selection->state);
    stint_client_value (client, 'a', selection->after);
    stint_client_value (client, 'k', self->last);
    stint_client_text (client, 'm', self->reason);
    return deadline;
}

stint_status_t
stint_sweep_ask (const stint_sweep_t *self, stint_client_t *client)
{
    stint_status_t status =
        stint_client_ask (client, STP_ACCEPTED, stint_sweep_write (self, client));
    if (status == STINT_ERR_TAKEN)
        return stint_client_fail (client, status, "task %llu has its unique key",
                                  (unsigned long long) client->answer->message.id);
    return status;
}

static bool
s_advance (stint_sweep_t *self, stint_changed_t changed)
{
    self->count += changed.count;
    self->selection.after = changed.after;
    return changed.more && !self->selection.task
           && (!self->last || changed.after < self->last);
}

bool
stint_sweep_read (stint_sweep_t *self, const stint_message_t *accepted)
{
    self->last = self->last ? self->last : accepted->cursor;
    return s_advance (
        self, (stint_changed_t){accepted->count, accepted->id, accepted->state == 1});
}

stint_status_t
stint_sweep_next (stint_sweep_t *self, stint_client_t *client)
{
    const stint_selection_t *selection = &self->selection;
    bool retrying =
        selection->state == STINT_RETRYING && self->change == STINT_CHANGE_CANCEL;
    bool can = true;
    stint_status_t status = STINT_OK;
    if (!selection->task && (!self->last || retrying))
        status = stint_compat_can (client, STINT_CAN_SELECTIONS, &can);
    if (status == STINT_OK && !can && !self->last)
        status = stint_client_find_last (client, selection->group, &self->last);
    if (status != STINT_OK)
        return status;
    if (!can && retrying) {
        stint_changed_t changed = {.after = selection->after};
        status = stint_compat_cancel_retrying (client, selection, self->last, &changed);
        return s_advance (self, changed) && status == STINT_OK ? STINT_ERR_PENDING : status;
    }
    status = stint_sweep_ask (self, client);
    if (status != STINT_OK)
        return status;
    return stint_sweep_read (self, &client->answer->message) ? STINT_ERR_PENDING : STINT_OK;
}

stint_status_t
stint_sweep_all (stint_sweep_t *self, stint_client_t *client)
{
    stint_status_t status = STINT_ERR_PENDING;
    while (status == STINT_ERR_PENDING)
        status = stint_sweep_next (self, client);
    return status;
}
