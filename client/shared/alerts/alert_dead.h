//  alert_dead: finds alerts about dead tasks, by the reason of their failure
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_ALERT_DEAD_H
#define CLIENT_ALERT_DEAD_H

#include "client/shared/alerts/alert_list.h"

#define ALERT_REASONS                                                                      \
    4  //  Most alerts of one group; with more reasons, it has a single one

//  Reports dead tasks of a group without their reasons.
void alert_dead (alerts_t *self, const char *group, uint64_t count);

//  Replaces each of these alerts by one for each reason, or makes the reasons its parts
//  if there are more than ALERT_REASONS. Alerts remain as they are if the broker lists no
//  reasons for a group: because it is too old to know any, or because the key may see only
//  its own tasks.
stint_status_t alerts_take_failures (alerts_t *self, stint_client_t *client);

//  Returns true if both alerts are about dead tasks of one group, and one of them is about
//  all reasons. So one may have replaced the other, and neither has ended.
bool alert_covers (const alert_t *self, const alert_t *other);

#endif
