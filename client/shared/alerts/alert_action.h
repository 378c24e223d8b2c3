//  alert_action: decides which actions can help against an alert
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_ALERT_ACTION_H
#define CLIENT_ALERT_ACTION_H

#include "client/shared/alerts/alert_list.h"

//  Sets the actions of all lines and parts, and adds the options of the list to their
//  commands and to the advice.
void alerts_offer (alerts_t *self);

//  Writes the question to ask before an action, which names what it changes and how much,
//  or
//  "" if the action changes nothing. Returns `text`.
char *alert_question (const alert_t *self, const alert_action_t *action,
                      char text [ALERT_TEXT_SIZE]);

#endif
