//  stint_full: the broker's refusals for a full table, and what makes room in each table
//  SPDX-License-Identifier: MPL-2.0
//
//  To add a table, add a name here, a row in stint_full.c, a cause in stint_error.h, and a
//  case in broker/core/policy/full_tables.c. Then run `make tables`.

#ifndef STINT_FULL_H
#define STINT_FULL_H

#include "common/stint.h"
#include "common/text/stint_words.h"

typedef enum {
    STINT_FULL_TASKS,
    STINT_FULL_KEYS,
    STINT_FULL_DEPENDENCIES,
    STINT_FULL_STEPS,
    STINT_FULL_CHILDREN,
    STINT_FULL_GROUPS,
    STINT_FULL_BATCHES,
    STINT_FULL_PRODUCERS,
    STINT_FULL_SCHEDULES,
    STINT_FULL_LOCKS,
    STINT_FULL_SESSIONS,
    STINT_FULL_WORKERS,
    STINT_FULL_WATCHES,
    STINT_FULL_TAKES,
    STINT_FULL_MEMORY,
    STINT_FULL_NONE  //  No table; also the number of tables
} stint_full_t;

typedef struct {
    stint_error_cause_t cause;  //  Cause of the refusal
    const char *name;           //  Name of the table in the query `status`, and in alerts
    const char *setting;        //  Setting of the broker that limits the table
    const char *text;           //  Text of the refusal
    const char *early;          //  Text of a refusal that keeps a reserve free; null: none
    const char *remedy;         //  What makes room, as an order to the user
    const char *command;  //  The same for a shell; "": there is no such command. The user
                          //  replaces words in capitals
} stint_full_row_t;

//  Return the row of a table, and the text of its refusal.
const stint_full_row_t *stint_full_row (stint_full_t table);
const char *stint_full_text (stint_full_t table);

//  Return the table with this cause or this name, or STINT_FULL_NONE.
stint_full_t stint_full_of (stint_error_cause_t cause);
stint_full_t stint_full_named (const char *name);

//  Adds the advice for a table to a sentence: its remedy with the command, and the setting
//  to raise otherwise. `between` separates these two.
void stint_full_advise (stint_words_t *out, stint_full_t table, const char *between);

//  Adds only the advice to raise a setting.
void stint_full_advise_raise (stint_words_t *out, const char *setting);

#endif
