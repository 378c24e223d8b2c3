//  top_table: the rows of a list of the broker, with rates, in any order
//  SPDX-License-Identifier: MPL-2.0
//
//  The same code shows groups, workers and batches: a table of columns says which fields of
//  the broker's answer a row has. Each new sample replaces the previous one, and the
//  difference of their counters is the rate.

#ifndef CLIENT_TOP_TABLE_H
#define CLIENT_TOP_TABLE_H

#include "common/stint.h"

#define TOP_COLUMNS 12  //  Most columns of a table

typedef enum {
    TOP_COUNT,  //  A number
    TOP_SPAN,   //  Milliseconds; 0: nothing
    TOP_RATE    //  Increase of a counter, in tenths per second
} top_kind_t;

typedef struct {
    const char *head;   //  Head of the column, and its name for --sort, in capitals
    const char *field;  //  Name of the field in the answer of the broker
    top_kind_t kind;    //  What the field is
    int width;          //  Width in characters
    int weight;         //  On a narrow screen, columns with the lowest weight are left out
} top_column_t;

typedef struct {
    char name [140];  //  Name of the group or worker, or GROUP/NAME of the batch
    char note [340];  //  Text at the end of the row, such as why it is paused
    uint64_t number;  //  Number of the worker or batch; 0 for groups
    uint64_t values [TOP_COLUMNS];    //  Value of each column
    uint64_t counters [TOP_COLUMNS];  //  For rates: the counter at the time of the sample
} top_row_t;

typedef struct {
    const char *list;             //  Name of the query and of the list in its answer
    const char *head;             //  Head of the first column, which has the names
    const char *note;             //  Head of the last column, which has the notes
    const top_column_t *columns;  //  The other columns; the last one has no head
    void (*describe) (top_row_t *row,
                      stint_bytes_t answer);  //  Completes a row with values

    top_row_t *rows;      //  The rows, in the order of the broker
    size_t count;         //  Number of rows
    top_row_t *before;    //  The rows of the previous sample
    size_t before_count;  //  Number of these rows
    size_t hand;          //  Where the next row is expected among them
    int64_t at;           //  Time of the sample; 0: none
    int64_t before_at;    //  Time of the previous sample; 0: none
    size_t *order;        //  The shown rows: indices into `rows`
    size_t shown;         //  Number of shown rows
} top_table_t;

extern const top_table_t top_groups;   //  An empty table of groups, to be copied
extern const top_table_t top_workers;  //  The same for workers
extern const top_table_t top_batches;  //  The same for batches

//  Begins a new sample, adds the rows of a page of the broker's answer, and ends the
//  sample.
void top_table_begin (top_table_t *self, int64_t now);
void top_table_take (top_table_t *self, stint_bytes_t page);

//  Selects the rows whose name or note contains a text, and sorts them by a column: 0 for
//  the name, 1 for the first of the columns. The largest numbers come first. `backwards`
//  turns the order round.
void top_table_arrange (top_table_t *self, const char *filter, size_t column,
                        bool backwards);

//  Returns the place of a name among the shown rows, or `otherwise` if it is not shown.
size_t top_table_find (const top_table_t *self, const char *name, size_t otherwise);

//  Returns the sum of a column over all rows.
uint64_t top_table_sum (const top_table_t *self, const char *field, top_kind_t kind);

//  Frees the rows.
void top_table_clear (top_table_t *self);

#endif
