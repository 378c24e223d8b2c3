//  alert_retention: reports groups whose ended tasks are evicted before their time
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/alerts/alert_retention.h"

#include <string.h>

#include "client/shared/alerts/alert_order.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/text.h"
#include "common/text/stint_units.h"

//  Advises to double a limit of the group.

static void
s_advise (alert_t *alert, stint_bytes_t group, const char *name, const char *limit)
{
    char more [STINT_UNITS_SIZE];
    stint_unit_t unit =
        strcmp (limit, "max_bytes") == 0 ? STINT_UNIT_SIZE : STINT_UNIT_COUNT;
    uint64_t value = answer_number (group, limit);
    alert->number = 2 * (value < INT64_MAX / 2 ? value : INT64_MAX / 2);
    alert_advise (alert, "", "stint group set %s %s=%s", name, limit,
                  stint_units_format (unit, (int64_t) alert->number, more));
}

void
alert_retention (alerts_t *self, stint_bytes_t group, const char *name)
{
    char limit [40];
    char kept [TEXT_NUMBER_SIZE];
    char wanted [STINT_UNITS_SIZE];
    if (answer_number (group, FIELD_CUT_ALERT) == 0)
        return;
    bool dead = answer_number (group, FIELD_CUT_DEAD) > 0;
    bool is_own = !strchr (answer_text (group, FIELD_CUT_BY, limit, sizeof limit), '/');
    text_span ((int64_t) answer_number (group, dead ? FIELD_KEPT_DEAD : FIELD_KEPT), kept);
    stint_units_format_duration (
        (int64_t) answer_number (group, dead ? FIELD_KEEP_DEAD : FIELD_KEEP_RESULTS),
        wanted);
    alert_t *alert = alert_add (self, ALERT_RETENTION, ALERT_WAITS, name);
    alert_set (&alert->reason, limit);
    alert_say (alert, "%s of \"%s\" are evicted after %s instead of %s: raise %s %s",
               dead ? "dead tasks" : "results", name, kept, wanted,
               is_own ? "its" : "the broker's", limit);
    if (is_own)
        s_advise (alert, group, name, limit);
}
