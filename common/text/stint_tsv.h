//  stint_tsv: finds the rows of tab-separated values, with or without quoting
//  SPDX-License-Identifier: MPL-2.0
//
//  Most programs write such a table without quoting, so that a quote is text, as in 36".
//  Spreadsheets quote fields as in CSV. Both are read by one rule: quotes count only if
//  they enclose a whole field, in which all other quotes are doubled. Even then they are
//  text if they would hide a tab and join lines that all have the same number of tabs.
//
//  No row is invalid. stint_csv_take divides a row into its fields.

#ifndef STINT_TSV_H
#define STINT_TSV_H

#include "common/text/stint_csv.h"

//  The warning about a row that is `doubtful`.
#define STINT_TSV_DOUBT                                                                    \
    "has a quote that is taken as text, because the lines up to the next quote have the "  \
    "same number of tabs"

//  The position within a row. At the beginning of a row, all members are zero.

typedef struct {
    size_t at;      //  Number of examined bytes; at the end, those before the line end
    size_t open;    //  Offset behind the quote that is open; 0: none is
    bool hides;     //  This quote hides a tab
    bool hidden;    //  A field in quotes has a tab
    bool looked;    //  The lines behind this quote were compared
    bool doubtful;  //  The row could also reach to a quote in a later line
} stint_tsv_t;

//  Finds the end of the row at the beginning of `bytes`. Returns false if the row
//  continues: then pass the same bytes again, followed by new ones. `last` means that no
//  more follow.
bool stint_tsv_find (stint_tsv_t *self, stint_csv_dialect_t dialect, stint_bytes_t bytes,
                     bool last);

//  Returns true if all lines with text have the same number of tabs, and at least one. With
//  `cut`, the last of several lines may be incomplete.
bool stint_tsv_is_even (stint_bytes_t lines, bool cut);

#endif
