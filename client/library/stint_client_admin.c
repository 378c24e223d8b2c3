//  stint_client_admin: requests about groups, workers and the cluster
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_admin.h"
#include "client/library/stint_client_self.h"

#include <assert.h>

stint_status_t
stint_client_group_set_by (stint_client_t *self, const char *group,
                           const stint_setting_t *settings, size_t count, const char *by,
                           const char *reason)
{
    int64_t deadline = stint_client_request (self, STP_GROUP);
    stint_client_name (self, 'g', group);
    stint_client_text (self, 'o', "set");
    stint_client_label (self, "a user", by);
    stint_client_text (self, 'm', reason);
    stint_write_map (stint_client_field (self, 'f'), (uint32_t) count);
    for (size_t index = 0; index < count; index++) {
        const stint_setting_t *setting = &settings [index];
        if (setting->value < 0)
            self->refused =
                stint_client_fail (self, STINT_ERR_INVALID, "%s: %lld is below zero",
                                   setting->name, (long long) setting->value);
        stint_write_text (&self->out, setting->name);
        stint_write_number (&self->out, (uint64_t) setting->value);
    }
    return stint_client_ask (self, STP_ACCEPTED, deadline);
}

stint_status_t
stint_client_group_set (stint_client_t *self, const char *group,
                        const stint_setting_t *settings, size_t count)
{
    return stint_client_group_set_by (self, group, settings, count, NULL, NULL);
}

stint_status_t
stint_client_group_remove (stint_client_t *self, const char *group)
{
    int64_t deadline = stint_client_request (self, STP_GROUP);
    stint_client_name (self, 'g', group);
    stint_client_text (self, 'o', "remove");
    return stint_client_ask (self, STP_ACCEPTED, deadline);
}

stint_status_t
stint_client_worker_drain (stint_client_t *self, const char *name, uint64_t number,
                           uint64_t *count)
{
    assert (count);
    *count = 0;
    int64_t deadline = stint_client_request (self, STP_WORKER);
    stint_client_text (self, 'o', "drain");
    stint_client_label (self, "a worker", name);
    stint_client_value (self, 'w', number);
    stint_status_t status = stint_client_ask (self, STP_ACCEPTED, deadline);
    if (status == STINT_OK)
        *count = self->answer->message.count;
    return status;
}

static stint_status_t
s_ask_cluster (stint_client_t *self, const char *operation, const char *address)
{
    assert (address);
    int64_t deadline = stint_client_request (self, STP_CLUSTER);
    stint_client_text (self, 'o', operation);
    stint_client_text (self, 'n', address);
    stint_client_value (self, 'x', self->dealer.any_member);
    return stint_client_ask (self, STP_ACCEPTED, deadline);
}

stint_status_t
stint_client_hand_over (stint_client_t *self, const char *address)
{
    return s_ask_cluster (self, "handover", address);
}

stint_status_t
stint_client_cluster_add (stint_client_t *self, const char *address)
{
    return s_ask_cluster (self, "add", address);
}

stint_status_t
stint_client_cluster_remove (stint_client_t *self, const char *address)
{
    return s_ask_cluster (self, "remove", address);
}
