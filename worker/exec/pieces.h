//  pieces: how a program gets a piece of a file that its task names
//  SPDX-License-Identifier: MPL-2.0
//
//  The payload of such a task is the text of a piece (see stint_piece.h), and its metadata
//  has "stint.piece" with one of these values:
//
//      read    the records of the piece are the standard input of the program
//      list    the task wants a list of pieces; its payload is for stint-data plan
//
//  The worker runs stint-data for both, with the roots under which the files must lie. A
//  worker without roots refuses such tasks, so that nobody can make it read files by a
//  push.

#ifndef WORKER_PIECES_H
#define WORKER_PIECES_H

#include "worker/exec/program.h"

#define PIECES_ROOTS_MAX 64  //  Limit of roots

typedef enum {
    PIECES_NONE,  //  The payload is for the program itself
    PIECES_READ,
    PIECES_LIST
} pieces_t;

//  Returns the kind of a task, by its metadata.
pieces_t pieces_kind (stint_bytes_t meta);

//  Returns false if a worker with these limits must refuse the task.
bool pieces_allowed (stint_bytes_t meta, const program_limits_t *limits);

//  Returns the number of words that pieces_fill writes, 0 without roots.
size_t pieces_words (const program_limits_t *limits);

//  Writes the words that run a program with a piece as its input, in front of the words of
//  the program. The last word but one must become the text of the piece.
void pieces_fill (const program_limits_t *limits, char **words);

//  Returns the words that make a list of pieces, with a null at the end. The caller frees
//  the list, but not the words.
char **pieces_plan (const program_limits_t *limits);

//  Returns the location that the text of a piece contains, or no bytes if it is invalid.
stint_bytes_t pieces_location (stint_bytes_t text);

#endif
