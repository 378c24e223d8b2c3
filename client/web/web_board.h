//  web_board: what all visitors see: the latest snapshot, its history and its age
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_WEB_BOARD_H
#define CLIENT_WEB_BOARD_H

#include "client/web/web_ask.h"

typedef struct {
    web_snapshot_t *snapshot;        //  What the broker has told last; null: nothing yet
    web_alerts_t *alerts;            //  What needs a person; null: nothing told yet
    web_history_t *history;          //  The last hour
    web_histograms_t *histograms;    //  Durations; null: nobody has asked for them yet
    const char *endpoint;            //  Endpoint of the broker, or a list
    int64_t began;                   //  When this program was started, as web_board_now
    bool gone;                       //  The broker did not answer the last time
    bool refused;                    //  It did, but refused the question
    char problem [WEB_PROBLEM_MAX];  //  Why there is no answer; "": there is one
} web_board_t;

//  Takes what the keeper has sent: a snapshot, or the reason why there is none.
void web_board_take (web_board_t *self, web_ask_t *ask);

//  Frees the snapshot and the history.
void web_board_clear (web_board_t *self);

//  Returns for how long the broker has not answered, or 0 while it does.
int64_t web_board_stale (const web_board_t *self, int64_t now);

//  Write the answers to api/overview, api/groups, api/history and api/group. `may` is a set
//  of web_do_t. `end` is the end of the object about a group, see web_views_answer.
//  web_board_print_group returns false, and writes nothing, if there is no such group.
void web_board_print (const web_board_t *self, unsigned may, int64_t now, FILE *file);
void web_board_print_groups (const web_board_t *self, const web_want_t *want, FILE *file);
void web_board_print_history (const web_board_t *self, const web_want_t *want, FILE *file);
bool web_board_print_group (const web_board_t *self, const web_want_t *want,
                            stint_bytes_t end, FILE *file);

//  Writes for /readyz what is wrong, one line each. Returns true if nothing is.
bool web_board_ready (const web_board_t *self, int64_t now, FILE *file);

#endif
