//  stint_piece: names a part of a file whose records are the input of one task
//  SPDX-License-Identifier: MPL-2.0
//
//  The text of a piece is one line:
//
//      FROM+SIZE RECORDS LOCATION       67108864+67108864 lines /data/access.log
//
//  FROM and SIZE count bytes of the file as it is stored, even if it is compressed. The
//  size "*" reaches to the end of the file. RECORDS is one of these words, optionally
//  followed by ",header":
//
//      lines     records end in a newline
//      end=HEX   records end in these bytes, for example end=00
//      rows      records are rows of CSV; a quoted field may contain newlines
//      bytes     there are no records: the piece is cut exactly
//
//  LOCATION is an absolute path or a URL.
//
//  A piece may name the version of the file from which it was cut. Its reader then refuses
//  another one, so that the pieces of a file are never of two versions. SIZE is followed by
//  "@" and hexadecimal numbers, the first members of stint_piece_version_t:
//
//      67108864+67108864@c1b2a30.64a3b0f1d2c3a.2f1.64a3b2e4f5061 lines /data/access.log
//
//  Older workers refuse this. The metadata of a task can name the version instead, as
//  "stint.version".
//
//  Pieces are cut without knowledge of the records. A piece that does not begin at 0 skips
//  everything up to the first end of a record at or behind FROM, and every piece continues
//  behind its last byte up to the first end of a record there. Each record is therefore in
//  exactly one piece.

#ifndef STINT_PIECE_H
#define STINT_PIECE_H

#include "common/stint.h"

#include <sys/stat.h>
#include <time.h>

#define STINT_PIECE_REST UINT64_MAX    //  Size of a piece up to the end of the file
#define STINT_PIECE_END_MAX 16         //  Most bytes at the end of a record
#define STINT_PIECE_LOCATION_MAX 4096  //  Most bytes of a location
#define STINT_PIECE_VERSION_SIZE 72    //  Bytes of a version as text, with the final null

//  Bytes of the longest text, with the final null.
#define STINT_PIECE_TEXT_SIZE (STINT_PIECE_LOCATION_MAX + 192)

typedef enum {
    STINT_PIECE_LINES,  //  Records end in `end`
    STINT_PIECE_ROWS,   //  Records are rows of CSV
    STINT_PIECE_BYTES   //  The piece is cut exactly
} stint_piece_records_t;

//  The numbers that identify the content of a file. All are 0 if it is unknown.

typedef struct {
    uint64_t size;    //  Size in bytes
    uint64_t change;  //  Time of the last change in microseconds, or a hash of the name
                      //  that a server gives to the version
    uint64_t file;    //  Number of the file, if it can grow without a new one; or 0
    uint64_t seen;    //  Time at which this was found out; 0 for files at servers
    uint64_t placed;  //  Time since which this file has been at its path; 0: unknown
} stint_piece_version_t;

typedef struct {
    uint64_t from;                      //  First byte
    uint64_t size;                      //  Number of bytes, or STINT_PIECE_REST
    stint_piece_records_t records;      //  How records end
    uint8_t end [STINT_PIECE_END_MAX];  //  STINT_PIECE_LINES: the bytes that end a record
    size_t end_size;                    //  Number of these bytes, at least 1
    bool header;                    //  Every piece also gets the first record of the file
    stint_bytes_t location;         //  Absolute path or URL, without a final null
    stint_piece_version_t version;  //  The file that was cut
} stint_piece_t;

//  Reads the text of a piece. Returns null, or an error message if the text is invalid. The
//  location points into the text.
const char *stint_piece_read (stint_bytes_t text, stint_piece_t *piece);

//  Writes the text of a valid piece, and returns `text`, which must have
//  STINT_PIECE_TEXT_SIZE bytes.
char *stint_piece_write (const stint_piece_t *piece, char *text);

//  Reads the word for RECORDS into the piece, whose version is then unknown. Returns false
//  if the word is invalid.
bool stint_piece_read_records (stint_bytes_t word, stint_piece_t *piece);

//  Returns a time in microseconds. The kernel takes the times of files from
//  CLOCK_REALTIME_COARSE.
uint64_t stint_piece_time (struct timespec time);

//  Returns the version of a file of a file system, without `seen`.
stint_piece_version_t stint_piece_version_of (const struct stat *about);

//  Reads the text of a version, as in "c1b2a30.64a3b0f1d2c3a.2f1.64a3b2e4f5061". Returns
//  false if it is invalid.
bool stint_piece_read_version (stint_bytes_t text, stint_piece_version_t *version);

//  Writes the text of a version, which is empty if the version is unknown. Returns `text`.
char *stint_piece_write_version (const stint_piece_version_t *version,
                                 char text [STINT_PIECE_VERSION_SIZE]);

//  Returns true if a file still has the bytes that it had in an older version: it is the
//  same, or has only grown. A copy on another machine may have another time, if it was
//  there when the older version was seen. A version that is unknown is taken for the same.
bool stint_piece_is_same (const stint_piece_version_t *old,
                          const stint_piece_version_t *now);

//  Returns null, or an error message if a piece cannot have this location.
const char *stint_piece_check_location (stint_bytes_t location);

#endif
