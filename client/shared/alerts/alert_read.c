//  alert_read: asks the broker for everything that may need a person
//  SPDX-License-Identifier: MPL-2.0

#include "client/shared/alerts/alert.h"

#include <inttypes.h>
#include <string.h>

#include "client/shared/alerts/alert_action.h"
#include "client/shared/alerts/alert_dead.h"
#include "client/shared/alerts/alert_fold.h"
#include "client/shared/alerts/alert_group.h"
#include "client/shared/alerts/alert_long.h"
#include "client/shared/alerts/alert_marks.h"
#include "client/shared/alerts/alert_order.h"
#include "client/shared/alerts/alert_row.h"
#include "client/shared/alerts/alert_table.h"
#include "client/shared/print/answer.h"
#include "client/shared/print/pages.h"
#include "client/shared/print/text.h"
#include "common/proto/stint_cause.h"

#define NAME_SIZE 80   //  Size of a name, with its final null
#define GONE_MS 10000  //  Silence of a standby that may restart
#define FILLED 90      //  A store is nearly full with this percentage
#define REFUSING 99    //  It refuses most tasks with this percentage
#define SCARCE 10      //  A disk is scarce with so many times the reserve
#define BEHIND 1000    //  Blocks that a standby that runs may lack

//  ---------------------------------------------------------------------------------
//  The broker and its cluster

static void
s_take_member (alerts_t *self, stint_bytes_t member, uint64_t spare)
{
    char address [280];
    char span [TEXT_NUMBER_SIZE];
    uint64_t heard = answer_number (member, FIELD_HEARD);
    uint64_t behind = answer_number (member, FIELD_BEHIND);
    char trouble [280];
    bool gone = answer_is (member, FIELD_ROLE, "gone");
    bool late = answer_is (member, FIELD_ROLE, "catching up");
    answer_text (member, FIELD_TROUBLE, trouble, sizeof trouble);
    if (answer_is (member, FIELD_ROLE, "disk full"))  //  An earlier broker tells no more
        snprintf (trouble, sizeof trouble, "has a full disk");
    if (gone   ? answer_has_number (member, FIELD_HEARD) && heard < GONE_MS
        : late ? behind < BEHIND
               : !*trouble)
        return;
    answer_text (member, FIELD_ADDRESS, address, sizeof address);
    alert_t *alert =
        alert_add (self, "standby", spare == 0 ? ALERT_FAILS : ALERT_WAITS, address);
    alert->since_ms = gone ? heard : 0;
    if (gone && heard > 0)
        alert_say (alert, "the broker at %s has been gone for %s", address,
                   text_span ((int64_t) heard, span));
    else if (gone)
        alert_say (alert, "the broker at %s does not run", address);
    else if (late)
        alert_say (alert, "the broker at %s is %" PRIu64 " blocks behind", address, behind);
    else
        alert_say (alert, "the broker at %s %s", address, trouble);
    alert_advise (alert, "", "stint cluster");
}

static void
s_take_cluster (alerts_t *self, stint_bytes_t cluster)
{
    stint_bytes_t members = answer_elements (cluster, FIELD_MEMBERS);
    for (stint_bytes_t member; answer_next (&members, &member);)
        s_take_member (self, member, answer_number (cluster, FIELD_SPARE));
}

//  Reports a store that is nearly as large as its setting allows. A large task is refused
//  earlier than a small one.

static void
s_take_size (alerts_t *self, uint64_t used, uint64_t most)
{
    uint64_t percent = most > 0 ? (uint64_t) (100.0 * (double) used / (double) most) : 0;
    if (percent < FILLED)
        return;
    alert_t *alert =
        alert_add (self, "disk_full", percent < REFUSING ? ALERT_WAITS : ALERT_FAILS, "");
    alert_say (alert,
               "the store has %" PRIu64 " %% of the bytes that store/size_max allows: "
               "ended tasks are evicted, and then tasks that do not fit are refused",
               percent);
}

//  Reports a disk that is full, or that will soon be. The broker can also use the space of
//  deleted tasks in its store, and keeps some space for tasks that it has accepted.

static void
s_take_space (alerts_t *self, stint_bytes_t store)
{
    char shown [TEXT_NUMBER_SIZE];
    char least [TEXT_NUMBER_SIZE];
    uint64_t size = answer_number (store, FIELD_SIZE);
    uint64_t used = answer_number (store, FIELD_BYTES);
    uint64_t needed = answer_number (store, FIELD_NEEDED);
    uint64_t left = answer_number (store, FIELD_FREE) + (size > used ? size - used : 0);
    bool full = self->disk || answer_number (store, FIELD_FULL) > 0;
    if (!full && (left == 0 || left / SCARCE >= needed)) {
        s_take_size (self, used, answer_number (store, FIELD_BYTES_MAX));
        return;
    }
    alert_t *alert = alert_add (self, "disk_full", full ? ALERT_FAILS : ALERT_WAITS, "");
    text_size (left, shown);
    text_size (needed, least);
    if (answer_number (store, FIELD_MISSING) > 0) {
        alert_say (alert, "%s", stint_cause_words (STINT_CAUSE_STORE_MISSING));
        alert_advise_against (alert, "", "store_missing", "");
    }
    else if (full)
        alert_say (alert, "%s", stint_cause_words (STINT_CAUSE_DISK_FULL));
    else
        alert_say (alert,
                   "the disk of the broker's store has only %s left; with less than %s new "
                   "tasks are refused",
                   shown, least);
}

static void
s_take_memory (alerts_t *self, stint_bytes_t store)
{
    char budget [TEXT_NUMBER_SIZE];
    uint64_t level = answer_number (store, FIELD_BUDGET_LEVEL);
    uint64_t most = answer_number (store, FIELD_BUDGET_MAX);
    if (level == 0 || most == 0)
        return;
    text_size (answer_number (store, FIELD_BUDGET), budget);
    alert_say (alert_add (self, "memory", ALERT_WAITS, ""),
               "the broker uses %" PRIu64
               " %% of what its memory budget of %s leaves for tasks and keys: "
               "it %s ended tasks, and refuses a push that could exceed 100 %% (start "
               "workers, delete tasks, or give the broker more memory)",
               answer_number (store, FIELD_BUDGET_USED) * 100 / most, budget,
               level > 1 ? "evicts" : "will soon evict");
}

void
alert_store (alerts_t *self, stint_bytes_t store)
{
    uint64_t stalled_ms = answer_number (store, FIELD_STALLED);
    if (stalled_ms > 0) {
        alert_t *alert = alert_add (self, "disk_stalled", ALERT_FAILS, "");
        alert->since_ms = stalled_ms;
        alert_say (alert, "%s", stint_cause_words (STINT_CAUSE_DISK_STALLED));
    }
    s_take_space (self, store);
    s_take_memory (self, store);
}

void
alerts_take_status (alerts_t *self, stint_bytes_t page)
{
    uint64_t uptime = answer_number (page, FIELD_UPTIME);
    self->young = uptime < ALERT_SETTLED_MS;
    self->hides = answer_number (page, FIELD_HIDES) > 0;
    stint_bytes_t groups = answer_elements (page, FIELD_GROUPS);
    for (stint_bytes_t group; answer_next (&groups, &group);)
        alert_group (self, group, uptime);
    //  Each page describes the broker. Only the last one counts
    if (answer_number (page, FIELD_AFTER) < answer_number (page, FIELD_LAST))
        return;
    s_take_cluster (self, answer_value (page, FIELD_CLUSTER));
    alert_store (self, answer_value (page, FIELD_STORE));
    stint_bytes_t tables = answer_elements (page, FIELD_FULL_TABLES);
    for (stint_bytes_t table; answer_next (&tables, &table);)
        alert_table (self, table);
}

//  ---------------------------------------------------------------------------------
//  All queries

//  Leaves only an alert that the broker cannot be asked.

static stint_status_t
s_fail (alerts_t *self, stint_client_t *client, stint_status_t status)
{
    alerts_begin (self);
    const char *why = stint_client_error (client);
    alert_t *alert = alert_add (self, "broker_gone", ALERT_FAILS, "");
    alert_say (alert, "%s", *why ? why : stint_strerror (status));
    alerts_mark (self, alerts_now (self));
    return status;
}

stint_status_t
alerts_end (alerts_t *self, stint_client_t *client)
{
    static const struct {
        const char *name;
        alert_row_fn *take;
    } lists [] = {{"schedules", alert_schedule},
                  {"batches", alert_batch},
                  {"workers", alert_worker},
                  {"locks", alert_lock}};
    stint_status_t status = alerts_examine (self, client);
    if (status == STINT_OK)
        status = alerts_take_failures (self, client);
    alerts_index (self);
    for (size_t at = 0; at < sizeof lists / sizeof lists [0] && status == STINT_OK; at++)
        status = alerts_ask (self, client, lists [at].name, lists [at].take);
    if (status == STINT_OK)
        status = alerts_examine_long (self, client);
    if (status == STINT_OK)
        status = alerts_read_marks (self, client);
    if (status != STINT_OK)
        return s_fail (self, client, status);
    alerts_fold (self);
    alerts_mark (self, alerts_now (self));
    alerts_sort (self);
    alerts_offer (self);
    return STINT_OK;
}

stint_status_t
alerts_read (alerts_t *self, stint_client_t *client)
{
    pages_t pages = {.client = client, .query = {.what = "status"}};
    alerts_begin (self);
    for (stint_bytes_t page; pages_next (&pages, &page);)
        alerts_take_status (self, page);
    return pages.status == STINT_OK ? alerts_end (self, client)
                                    : s_fail (self, client, pages.status);
}
