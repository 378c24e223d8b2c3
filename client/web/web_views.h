//  web_views: answers to the questions of visitors, from the broker
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_WEB_VIEWS_H
#define CLIENT_WEB_VIEWS_H

#include <stdio.h>

#include "client/library/stint_client.h"
#include "client/web/api/api.h"
#include "client/web/web_ask.h"

//  HTTP status codes that stand for an error of the broker or of the question.

enum {
    WEB_STATUS_OK = 200,
    WEB_STATUS_BAD = 400,      //  The question makes no sense
    WEB_STATUS_DENIED = 403,   //  The key of stint-web may not do this
    WEB_STATUS_NONE = 404,     //  There is no such task, group ...
    WEB_STATUS_REFUSED = 409,  //  The broker refuses it at the moment
    WEB_STATUS_BROKEN = 502,   //  The broker does not know this question
    WEB_STATUS_GONE = 503,     //  The broker does not answer
    WEB_STATUS_LATE = 504      //  A worker does not answer, or nobody confirms an action
};

//  Returns the HTTP status for a status of the library.
unsigned web_views_status (stint_status_t status);

//  Answers a question or carries out an action: sets the status, the body and its size. If
//  `gone` is true, the broker is known to be unreachable, and is not asked. An action that
//  changes many tasks takes several calls: until the last one, the status is 0.
//
//  The answer to WEB_VIEW_GROUP is only the end of an object, `"gates":[...],"failures":
//  [...]}`, because the thread of the visitors has the rest.
void web_views_answer (web_ask_t *ask, stint_client_t *client, bool gone);

#endif
