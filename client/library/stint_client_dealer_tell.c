//  stint_client_dealer_tell: the state of the connection, and the cause of a failure
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_dealer.h"

#include <stdio.h>
#include <string.h>

bool
stint_dealer_well (stint_dealer_t *self)
{
    if (!self->up || !self->heard)
        return false;
    stint_link_t link = stint_monitor_poll (self->monitor);
    return link != STINT_LINK_FAILED && link != STINT_LINK_LOST;
}

//  Describes a failure that the client has found itself, without libzmq's monitor.

static const char *
s_cause (stint_dealer_t *self, const char *what)
{
    snprintf (self->cause, sizeof self->cause, "%s %s", self->endpoint, what);
    return self->cause;
}

const char *
stint_dealer_cause (stint_dealer_t *self, stint_status_t *status)
{
    *status = self->status ? self->status : STINT_ERR_UNREACHABLE;
    if (!self->socket || self->kept)
        return self->cause;
    *status = STINT_ERR_UNREACHABLE;
    if (self->ignored > 0 && !self->heard)
        return s_cause (self, "answers, but not in the protocol of stint");
    if (stint_monitor_poll (self->monitor) == STINT_LINK_UP)
        return s_cause (self, "is connected, but the broker does not answer");
    *status = stint_monitor_status (self->monitor);
    return stint_monitor_cause (self->monitor);
}

const char *
stint_dealer_hint (const stint_dealer_t *self)
{
    return self->socket && !self->kept ? stint_monitor_hint (self->monitor) : self->hint;
}

void
stint_dealer_keep_cause (stint_dealer_t *self)
{
    if (self->kept)
        return;
    stint_status_t status = STINT_ERR_UNREACHABLE;
    const char *cause = stint_dealer_cause (self, &status);
    if (cause != self->cause)
        snprintf (self->cause, sizeof self->cause, "%s", cause);
    snprintf (self->hint, sizeof self->hint, "%s", stint_monitor_hint (self->monitor));
    self->status = status;
}
