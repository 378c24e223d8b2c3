//  top_state: what stint top knows of the broker, and what the user has selected
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/top/top_state.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

top_table_t *
top_state_table (top_state_t *self)
{
    return self->view < TOP_TABLES ? &self->tables [self->view] : NULL;
}

size_t
top_state_count (const top_state_t *self)
{
    return self->view < TOP_TABLES ? self->tables [self->view].shown : self->alerts.count;
}

const top_row_t *
top_state_row (const top_state_t *self)
{
    if (self->view >= TOP_TABLES || self->selected >= top_state_count (self))
        return NULL;
    const top_table_t *table = &self->tables [self->view];
    return &table->rows [table->order [self->selected]];
}

const alert_t *
top_state_alert (const top_state_t *self)
{
    return self->view == TOP_ALERTS && self->selected < self->alerts.count
               ? &self->alerts.list [self->selected]
               : NULL;
}

void
top_state_select (top_state_t *self, size_t place)
{
    size_t count = top_state_count (self);
    self->selected = place < count ? place : count > 0 ? count - 1 : 0;
    const top_row_t *row = top_state_row (self);
    const alert_t *alert = top_state_alert (self);
    snprintf (self->selected_name, sizeof self->selected_name, "%s",
              row     ? row->name
              : alert ? alert->id
                      : "");
}

//  Returns the place of the selected row or alert, or its last place if it is gone.

static size_t
s_find_selected (const top_state_t *self)
{
    if (self->view < TOP_TABLES)
        return top_table_find (&self->tables [self->view], self->selected_name,
                               self->selected);
    for (size_t at = 0; at < self->alerts.count; at++) {
        if (strcmp (self->alerts.list [at].id, self->selected_name) == 0)
            return at;
    }
    return self->selected;
}

void
top_state_arrange (top_state_t *self)
{
    for (size_t at = 0; at < TOP_TABLES; at++)
        top_table_arrange (&self->tables [at], self->filter, self->sorts [at],
                           self->backwards);
    top_state_select (self, s_find_selected (self));
}

bool
top_state_sort_by (top_state_t *self, const char *head)
{
    const top_table_t *table = top_state_table (self);
    size_t column = 0;
    if (!table)
        return false;
    if (strcasecmp (head, "name") != 0 && strcasecmp (head, table->head) != 0) {
        while (table->columns [column].head
               && strcasecmp (table->columns [column].head, head) != 0)
            column++;
        if (!table->columns [column].head)
            return false;
        column++;
    }
    self->sorts [self->view] = column;
    return true;
}
