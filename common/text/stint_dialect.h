//  stint_dialect: finds out how a table was saved: its separator, row ends and header
//  SPDX-License-Identifier: MPL-2.0
//
//  Clients and workers share these rules. The first row with text decides, so that a pipe
//  need not be read ahead. Bytes within quotes do not count. The separator is the first of:
//
//    - the one that the user has set, or that a line such as "sep=;" names
//    - a tab, because text hardly ever contains one
//    - in a header, the most frequent of comma and semicolon, or else a vertical bar
//    - in another row, a semicolon or vertical bar if each comma may be a part of a text or
//      a number, as in "Rome, Italy" and "1,5"; or else a comma
//
//  If another separator is plausible, too, it is reported as the rival.

#ifndef STINT_DIALECT_H
#define STINT_DIALECT_H

#include "common/text/stint_csv.h"

#define STINT_DIALECT_SEPARATORS 4  //  Comma, semicolon, tab and vertical bar
#define STINT_DIALECT_ABOVE_MAX 20  //  Limit of rows above a header

//  The remedy for a title above the header.
#define STINT_DIALECT_TITLE                                                                \
    "if that is a title, remove it, because the first row must name all columns"

//  The error for a table whose head is `titled`.
#define STINT_DIALECT_TITLED "the first row has a single name; " STINT_DIALECT_TITLE

//  The separators that a row contains. At the beginning of a row, all members are zero.

typedef struct {
    size_t at;                                 //  Number of examined bytes
    bool quoted;                               //  The examined bytes end inside quotes
    bool hidden;                               //  Quotes have hidden a tab
    bool joined;                               //  Quotes have hidden a line end
    bool literal;                              //  Quotes are text: see stint_tsv.h
    bool returns;                              //  The row ends in CR without LF
    size_t count [STINT_DIALECT_SEPARATORS];   //  Number of each separator
    size_t spaced [STINT_DIALECT_SEPARATORS];  //  How many of them a space follows
    size_t firm [STINT_DIALECT_SEPARATORS];    //  How many of them do not look like text
} stint_dialect_signs_t;

//  Examines the row at the beginning of `bytes`, up to 1 MiB. Returns false if the row
//  continues: then pass the same bytes again, followed by new ones. `last` means that no
//  more bytes follow.
bool stint_dialect_examine (stint_dialect_signs_t *signs, stint_bytes_t bytes, bool last);

//  Returns the dialect of an examined row. `asked` is the separator, or 0 if it is unknown.
//  Sets *rival to another plausible separator, or to 0.
stint_csv_dialect_t stint_dialect_choose (const stint_dialect_signs_t *signs, bool header,
                                          char asked, char *rival);

//  Returns the name of a detected separator in the plural, such as "commas".
const char *stint_dialect_name (char separator);

//  Returns a detected separator as it is typed after --separator, such as "';'" or "tab".
const char *stint_dialect_typed (char separator);

//  The following functions take a row without its line end.

//  Returns the separator from a row such as "sep=;", or 0. Excel writes and reads this row
//  at the beginning of a file.
char stint_dialect_told (stint_bytes_t row);

//  Returns true if a row has no text. Spreadsheets save an empty row as its separators.
bool stint_dialect_is_blank (stint_bytes_t row, char separator);

//  The fields of a row, as far as they tell a title from a header.

typedef struct {
    size_t fields;  //  Number of fields
    size_t filled;  //  How many of them contain text
    bool indented;  //  The first one has none
    bool padded;    //  The last of several has none
    bool number;    //  One of them is a number
} stint_dialect_shape_t;

//  Returns the shape of a row.
stint_dialect_shape_t stint_dialect_shape (stint_bytes_t row, char separator);

//  Returns true if a row is probably a title, and the row below it the header.
bool stint_dialect_is_title (stint_dialect_shape_t row, stint_dialect_shape_t below);

//  Returns a warning about the second row with text, as in "is read as data; ...", if it or
//  the first one may be no data; or else null. `apart` means that a blank row is between
//  them.
const char *stint_dialect_doubt (stint_dialect_shape_t first, stint_dialect_shape_t second,
                                 bool header, bool apart);

//  The warning about a row that equals the header, as after files were joined.
#define STINT_DIALECT_REPEATED "repeats the header and is left out"

//  The beginning of a table, for readers that have all of it in memory.

typedef struct {
    stint_csv_dialect_t dialect;  //  Dialect of the first row with text
    char rival;                   //  Another plausible separator, or 0
    size_t begin;                 //  Offset of this row, behind blank ones and "sep=;"
    size_t end;                   //  Offset behind its line end, even if that is missing
    size_t fields;                //  Its number of fields
    bool padded;                  //  It ends in a separator
    bool titled;                  //  It is probably a title
} stint_dialect_head_t;

//  Examines the first bytes of a table, without a byte order mark. `preferred` is the
//  separator if the first row contains it, or if that row is no header and has a single
//  field, and a row below it does; 0: none is preferred.
stint_dialect_head_t stint_dialect_head (stint_bytes_t bytes, bool header, char preferred);

#endif
