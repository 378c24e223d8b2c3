//  stint_client_schedule: requests about schedules
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_schedule.h"
#include "client/library/stint_client_self.h"
#include "client/library/stint_client_zone.h"

#include <assert.h>
#include <time.h>

stint_status_t
stint_client_find_rule (stint_client_t *self, const char *zone, char *rule)
{
    stint_zone_t parsed;
    *rule = '\0';
    if (!zone || !stint_zone_parse (&parsed, stint_bytes_of (zone)))
        return STINT_OK;
    const char *fault = stint_client_zone_find (zone, (int64_t) time (NULL) * 1000, rule);
    if (*rule)
        return STINT_OK;
    return stint_client_fail (self, STINT_ERR_INVALID, "time zone \"%s\": %s", zone, fault);
}

stint_status_t
stint_client_schedule_set (stint_client_t *self, const stint_schedule_t *schedule)
{
    assert (schedule);
    char zone [STINT_ZONE_OFFSET_SIZE];
    stint_schedule_t normalized = *schedule;
    normalized.zone = stint_client_zone_normalize (schedule->zone, zone);
    return stint_client_schedule_move (self, &normalized, STINT_NEXT_OPEN);
}

stint_status_t
stint_client_schedule_move (stint_client_t *self, const stint_schedule_t *schedule,
                            uint64_t next_at)
{
    int64_t deadline = 0;
    stint_status_t status =
        stint_client_write_schedule (self, schedule, next_at, &deadline);
    return status == STINT_OK ? stint_client_ask (self, STP_ACCEPTED, deadline) : status;
}

stint_status_t
stint_client_write_schedule (stint_client_t *self, const stint_schedule_t *schedule,
                             uint64_t next_at, int64_t *deadline)
{
    assert (self && schedule && schedule->name && schedule->group);
    stint_item_t item = stint_client_item (self, schedule->payload);
    item.delay = 0;
    if (item.body.size > STINT_SCHEDULE_MAX)
        return stint_client_fail (self, STINT_ERR_INVALID,
                                  "the payload of a schedule has at most %d bytes",
                                  STINT_SCHEDULE_MAX);
    char rule [STINT_ZONE_MAX + 1];
    stint_status_t status = stint_client_find_rule (self, schedule->zone, rule);
    if (status != STINT_OK)
        return status;
    const stint_entry_t entries [] = {{schedule->line, "line", schedule->line, 0},
                                      {schedule->zone, "zone", schedule->zone, 0},
                                      {*rule, "rule", rule, 0},
                                      {schedule->missed, "missed", schedule->missed, 0},
                                      {schedule->by, "by", schedule->by, 0},
                                      {next_at != STINT_NEXT_OPEN, "next", NULL, next_at}};
    *deadline = stint_client_request (self, STP_SCHEDULE);
    stint_client_text (self, 'o', "set");
    stint_client_name (self, 'n', schedule->name);
    stint_client_name (self, 'g', schedule->group);
    stint_client_entries (self, entries, sizeof entries / sizeof entries [0]);
    size_t list = stint_write_array_open (stint_client_field (self, 't'));
    stint_wire_put (&self->out, STP_SCHEDULE, &item);
    stint_write_array_close (&self->out, list, 1);
    return STINT_OK;
}

stint_status_t
stint_client_schedule_do (stint_client_t *self, const char *name, const char *what)
{
    assert (self && name && what);
    int64_t deadline = stint_client_request (self, STP_SCHEDULE);
    stint_client_text (self, 'o', what);
    stint_client_name (self, 'n', name);
    return stint_client_ask (self, STP_ACCEPTED, deadline);
}
