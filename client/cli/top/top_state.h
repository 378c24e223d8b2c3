//  top_state: what stint top knows of the broker, and what the user has selected
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_TOP_STATE_H
#define CLIENT_TOP_STATE_H

#include "client/cli/top/top_table.h"
#include "client/shared/alerts/alert.h"

#define TOP_NAME_SIZE                                                                      \
    340  //  Size of the name of a row or the id of an alert, with its null

typedef enum {
    TOP_GROUPS,
    TOP_WORKERS,
    TOP_BATCHES,
    TOP_ALERTS,  //  This view has no table
    TOP_VIEWS
} top_view_t;

#define TOP_TABLES TOP_ALERTS

typedef struct {
    top_table_t tables [TOP_TABLES];  //  Groups, workers and batches
    alerts_t alerts;                  //  What needs a person
    char broker [200];                //  Version, uptime and size of the store
    char trouble [300];               //  Why the last query has failed; "": it has not

    top_view_t view;                     //  The present view
    size_t sorts [TOP_TABLES];           //  Column that sorts each table; 0: the name
    bool backwards;                      //  The order is turned round
    char filter [80];                    //  Only rows with this text are shown; "": all
    bool filtering;                      //  The user types the filter
    size_t selected;                     //  Place of the selected row
    char selected_name [TOP_NAME_SIZE];  //  Its name, to find it again; "": none
    size_t first;                        //  Place of the first row on the screen

    char question [400];  //  A question that y answers; "": none
    char message [400];   //  What the last action has done; "": nothing
    char *page;           //  Text about one row that hides the table; null: none
    size_t page_first;    //  Its first line on the screen
} top_state_t;

//  Returns the table of the present view, or null.
top_table_t *top_state_table (top_state_t *self);

//  Returns the selected row or alert, or null.
const top_row_t *top_state_row (const top_state_t *self);
const alert_t *top_state_alert (const top_state_t *self);

//  Returns the number of rows of the present view.
size_t top_state_count (const top_state_t *self);

//  Selects the row at a place, or the last one if there are fewer.
void top_state_select (top_state_t *self, size_t place);

//  Sorts and filters all tables, and finds the selected row again. Call it after each new
//  sample and each change of the view, the order or the filter.
void top_state_arrange (top_state_t *self);

//  Selects a column by its head, in any case, or "name". Returns false if there is none in
//  the present view.
bool top_state_sort_by (top_state_t *self, const char *head);

#endif
