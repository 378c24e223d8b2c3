//  web_fixture: answers of a broker, for tests of stint-web
//  SPDX-License-Identifier: MPL-2.0

#ifndef WEB_FIXTURE_H
#define WEB_FIXTURE_H

#include "client/web/web_board.h"

//  The numbers of a group in an answer; a test sets those that it needs.

typedef struct {
    const char *name;   //  Name of the group; null ends a list
    uint64_t ready;     //  Ready tasks
    uint64_t oldest;    //  Age of the first of them in milliseconds
    uint64_t pushed;    //  Tasks pushed since the group was created
    uint64_t finished;  //  Tasks that succeeded
} web_fixture_group_t;

//  Creates a snapshot at a time in milliseconds, of a broker that was started as `epoch`.
web_snapshot_t *web_fixture_snapshot (int64_t at, uint64_t epoch,
                                      const web_fixture_group_t *groups);

//  Works like web_fixture_snapshot, and gives the snapshot to a board.
void web_fixture_show (web_board_t *board, int64_t at, uint64_t epoch,
                       const web_fixture_group_t *groups);

#endif
