//  web_alerts: what needs a person, for the page and for Prometheus
//  SPDX-License-Identifier: MPL-2.0

#include "client/web/web_alerts.h"

#include <stdlib.h>
#include <string.h>

#include "common/containers/stint_memory.h"

#define LISTED 50  //  Most alerts that visitors get

static int
s_compare (const void *one, const void *other)
{
    const web_alert_t *left = one, *right = other;
    int order = strcmp (left->kind, right->kind);
    return order != 0 ? order : strcmp (left->group, right->group);
}

static void
s_add_window (web_alerts_t *self, const alerts_t *alerts, const alert_mark_t *mark,
              const char *group)
{
    self->windows = stint_grow (self->windows, self->window_count, sizeof *self->windows);
    web_window_t *window = &self->windows [self->window_count++];
    window->of = *group ? "group" : *mark->alert ? "worker" : "broker";
    snprintf (window->group, sizeof window->group, "%s", group);
    window->from = mark->from - alerts->ahead_ms;
    window->until = mark->until - alerts->ahead_ms;
}

//  Adds up the alerts with the same kind and group, except those that maintenance silences.

static void
s_add_up (web_alerts_t *self, const alerts_t *alerts)
{
    const alert_t **list = alerts_single (alerts);
    size_t count = 0;
    for (const alert_t **alert = list; *alert; alert++) {
        const alert_mark_t *mark = (*alert)->maintenance;
        if (!mark)
            list [count++] = *alert;
        else if (*(*alert)->group && !*mark->group)
            s_add_window (self, alerts, mark, (*alert)->group);
    }
    self->rows = stint_make (count + 1, sizeof *self->rows);
    for (size_t at = 0; at < count; at++) {
        web_alert_t *row = &self->rows [at];
        row->kind = list [at]->kind;
        row->tasks = list [at]->count > 0 ? list [at]->count : 1;
        //  Metrics count all failed schedules together
        if (strcmp (row->kind, "schedule") != 0)
            snprintf (row->group, sizeof row->group, "%s", list [at]->group);
    }
    free (list);
    qsort (self->rows, count, sizeof *self->rows, s_compare);
    for (size_t at = 0; at < count; at++) {
        web_alert_t *last = self->rows + self->rows_count;
        if (self->rows_count > 0 && s_compare (last - 1, &self->rows [at]) == 0)
            last [-1].tasks += self->rows [at].tasks;
        else {
            *last = self->rows [at];
            self->rows_count++;
        }
    }
}

web_alerts_t *
web_alerts_new (const alerts_t *alerts)
{
    web_alerts_t *self = stint_make (1, sizeof *self);
    size_t size;
    FILE *file = stint_open_text (&self->json, &size);
    putc ('[', file);
    for (size_t at = 0; at < alerts->count && at < LISTED; at++) {
        if (at > 0)
            putc (',', file);
        alert_print_json (file, &alerts->list [at]);
    }
    putc (']', file);
    fclose (file);
    self->count = (uint32_t) alerts->count;
    for (size_t at = 0; at < alerts->count; at++)
        self->unseen += !alerts->list [at].seen && !alerts->list [at].maintenance;
    self->marked = alerts->marked;
    self->clear = alerts_all_clear (alerts);
    s_add_up (self, alerts);
    for (size_t at = 0; at < alerts->mark_count; at++) {
        if (strcmp (alerts->marks [at].kind, "maintenance") == 0)
            s_add_window (self, alerts, &alerts->marks [at], alerts->marks [at].group);
    }
    return self;
}

void
web_alerts_destroy (web_alerts_t **self_p)
{
    web_alerts_t *self = *self_p;
    if (!self)
        return;
    free (self->json);
    free (self->rows);
    free (self->windows);
    free (self);
    *self_p = NULL;
}
