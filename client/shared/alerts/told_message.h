//  told_message: writes the changes of alerts as a message for people and programs
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_TOLD_MESSAGE_H
#define CLIENT_TOLD_MESSAGE_H

#include "client/shared/alerts/told.h"

#define TOLD_LISTED 100  //  Most alerts in a message; it counts all others
#define TOLD_DETAILS_SIZE ((size_t) 64 << 10)  //  Size of `details`, with its final null

typedef struct {
    char text [1100];  //  One line: the most severe change, and how many more there are
    char *details;     //  A line for each alert, and one for each command that helps
    int severity;      //  Highest severity of an alert that has not ended; 0: none
    size_t count;      //  Number of changed alerts
    const told_row_t *rows [TOLD_LISTED];  //  The listed alerts: the most severe first, and
                                           //  last those that have ended
} told_message_t;

//  Writes a message about the rows with an event. Borrows the rows; told_message_clear
//  frees the rest.
void told_message_init (told_message_t *self, const told_t *told);
void told_message_clear (told_message_t *self);

//  Writes the message as a line of JSON. Chat servers accept it, too, because it has
//  `text`.
void told_message_print_json (const told_message_t *self, FILE *file, const char *broker);

#endif
